"""Measures the CPU time of every command that reads a cluster, on a small cluster and on one that is ten times as large.

The small cluster has 50 Nodes with two BGP peers each, 100 pools and 20 load balancers, which are announced in layer 2 mode and
over BGP. No speaker runs, so the commands send no probes. To save time, the objects are written directly to etcd.
"""

import argparse
import json
import math
import pathlib
import re
import resource
import shlex

import yaml

from bulk import clone, store, store_services
from harness import NAMESPACE
from harness.aliases import JSONObject
from harness.api import metallb_object
from harness.commands import CommandError, attempt
from harness.control_plane import ControlPlane

NODES, POOLS, SERVICES = 50, 100, 20
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
COMMANDS = [
    "status --no-probe",
    "status nodes --no-probe",
    "status pools --no-probe",
    "status services -A --no-probe",
    "explain s0 --no-probe",
    "explain node/n0 --no-probe",
    "explain pool/pool --no-probe",
    "peers --no-probe",
    "plan -f unchanged-pools.yaml",
    "plan -f new-pool.yaml",
    "plan -f changed-pools.yaml",
    "plan -f changed-peer.yaml",
    "plan -f changed-peers.yaml",
    "plan --delete ipaddresspool/pool",
    "plan --drain n0",
    "plan --migrate",
    "rebalance",
    "convert --from-cluster",
    "gather --output-file gather.tar",
    "install --dry-run",
    "uninstall",
]


def pool(number: int, **spec: object) -> JSONObject:
    name = f"pool-{number}" if number else "pool"
    return metallb_object("IPAddressPool", name, addresses=[f"100.{64 + number // 256}.{number % 256}.0/24"], **spec)


def peer(number: int, **spec: object) -> JSONObject:
    selectors = [{"matchLabels": {"kubernetes.io/hostname": f"n{number // 2}"}}]
    address = f"10.2.{number // 250}.{number % 250 + 1}"
    fields = {"myASN": 64500, "peerASN": 64512, "peerAddress": address, "nodeSelectors": selectors}
    return metallb_object("BGPPeer", f"peer-{number}", **fields, **spec)


def store_resources(plane: ControlPlane, items: list[JSONObject]) -> None:
    """Stores MetalLB resources as `kubectl apply` would. The first item provides the metadata that the API server adds."""
    path = plane.api.path(items[0]["kind"], version=items[0]["apiVersion"])
    template = plane.api.request("POST", path, items[0])
    objects = {}
    for item in items:
        name = item["metadata"]["name"]
        stored = objects[f"metallb.io/{path.rpartition('/')[2]}/{NAMESPACE}/{name}"] = clone(template, name)
        stored |= {key: value for key, value in item.items() if key != "metadata"}
        stored["metadata"]["annotations"] = {LAST_APPLIED: json.dumps(item)}
    store(plane, objects, settles=False)


def store_nodes(plane: ControlPlane, count: int) -> None:
    """Stores Nodes, each with a speaker Pod."""
    plane.create_node("n0", "10.1.0.1")
    plane.create_pod("speaker-0", "n0", "10.1.0.1")
    first_node = plane.api.get("Node", "n0")
    first_pod = plane.api.get("Pod", "speaker-0", NAMESPACE)
    objects = {}
    for number in range(1, count):
        name = f"n{number}"
        node = objects[f"minions/{name}"] = clone(first_node, name)
        node["metadata"]["labels"]["kubernetes.io/hostname"] = name
        node["status"]["addresses"][0]["address"] = f"10.1.{number // 250}.{number % 250 + 1}"
        pod = objects[f"pods/{NAMESPACE}/speaker-{number}"] = clone(first_pod, f"speaker-{number}")
        pod["spec"]["nodeName"] = name
    store(plane, objects, settles=False)


def status_object(kind: str, service: int, node: int, **status: object) -> JSONObject:
    fields = {"node": f"n{node}", "serviceName": f"s{service}", "serviceNamespace": "default"}
    return metallb_object(kind, f"s{service}-n{node}") | {"status": fields | status}


def create_cluster(plane: ControlPlane, factor: int) -> None:
    """Creates the objects, and writes the files that `COMMANDS` names."""
    nodes, pools, services = NODES * factor, range(POOLS * factor), range(SERVICES * factor)
    plane.install_crds()
    plane.api.apply(metallb_object("L2Advertisement", "all"), metallb_object("BGPAdvertisement", "all"))
    store_nodes(plane, nodes)
    store_resources(plane, [pool(number) for number in pools])
    store_resources(plane, [peer(number) for number in range(2 * nodes)])
    store_resources(plane, [status_object("ServiceL2Status", number, number % nodes) for number in services])
    routes = [
        status_object("ServiceBGPStatus", number, node, peers=[f"peer-{2 * node}"]) for number in services for node in (0, 1)
    ]
    store_resources(plane, routes)
    endpoints = [{"addresses": ["10.64.0.1"], "nodeName": "n0", "conditions": {"ready": True}}]
    store_services(plane, {number: f"100.64.0.{number + 1}" for number in services}, lambda _: endpoints)
    files = {
        "unchanged-pools": [pool(number) for number in pools],
        "new-pool": [pool(len(pools))],
        "changed-pools": [pool(number, autoAssign=False) for number in pools],
        "changed-peer": [peer(0, peerPort=1179)],
        "changed-peers": [peer(number, holdTime="30s") for number in range(2 * nodes)],
    }
    for name, items in files.items():
        plane.write(f"{name}.yaml", yaml.safe_dump_all(items))


def cpu_seconds(plane: ControlPlane, command: list[str], timeout: float) -> tuple[float, str]:
    """Returns the CPU time of a command, which is infinite after a timeout, and its exit status."""

    def used() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    pathlib.Path(plane.directory, "gather.tar").unlink(missing_ok=True)
    start = used()
    environment = {"KUBECONFIG": plane.kubeconfig, "METALLB_NAMESPACE": NAMESPACE}
    try:
        result = attempt([*command, "--request-timeout=2m"], timeout=timeout, cwd=plane.directory, env=environment)
    except CommandError:
        return math.inf, "timeout"
    return used() - start, str(result.returncode)


def main() -> None:
    parser = argparse.ArgumentParser(prog="hack/bench commands", description=__doc__)
    parser.add_argument("--match", default="", help="run only the commands that match this regular expression")
    parser.add_argument("--timeout", type=float, default=60, help="seconds after which a command is stopped (default: 60)")
    arguments = parser.parse_args()
    results: dict[str, list[tuple[float, str]]] = {command: [] for command in COMMANDS if re.search(arguments.match, command)}
    for factor in (1, 10):
        with ControlPlane() as plane:
            create_cluster(plane, factor)
            for command, samples in results.items():
                samples.append(cpu_seconds(plane, ["metallb", *shlex.split(command)], arguments.timeout))
    print("| Command | Small, CPU seconds | Tenfold, CPU seconds | Growth | Exit statuses |\n|---|---|---|---|---|")
    for command, ((small, small_status), (large, large_status)) in results.items():
        print(f"| `{command}` | {small:.2f} | {large:.2f} | {large / small:.0f}× | {small_status}, {large_status} |")


if __name__ == "__main__":
    main()
