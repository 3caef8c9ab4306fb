"""Measures what the speakers and the controller cost in a large cluster in which few Services are load balancers.

Usage: hack/bench scale NAME=PATH...

PATH is a `metallb` binary, or a directory with upstream's `controller` and `speaker` binaries. The cluster has 2,000 Nodes and
10,000 Services with 15 endpoints each, of which 100 are load balancers. To save time, the objects are written directly to etcd.
"""

import contextlib
import json
import os
import socket
import statistics
import sys
import time
import uuid

from bulk import TIME, clone, store, store_services
from comparison import Comparison, cpu_seconds, private_mebibytes, start_control_plane
from harness.commands import run
from harness.network import ETHERTYPE_ARP
from harness.speakers import component_command, component_environment

NODE_ADDRESS = "198.51.100.2"
SERVICES, LOAD_BALANCERS, NODES, SPEAKERS = 10_000, 100, 2_000, 50
ROUNDS = 3
ARP_SENDER_ADDRESS = slice(28, 32)


def create(kind, name, labels=None, **fields):
    return plane.api.request("POST", plane.api.path(kind), {"metadata": {"name": name, "labels": labels}} | fields)


def create_nodes():
    details = {
        "reason": "Kubelet",
        "message": "kubelet reports its status",
        "lastHeartbeatTime": TIME,
        "lastTransitionTime": TIME,
    }
    kinds = "MemoryPressure", "DiskPressure", "PIDPressure", "Ready"
    images = [f"registry.example.org/team/app{i}" for i in range(25)]
    status = {
        "addresses": [{"type": "InternalIP", "address": NODE_ADDRESS}],
        "capacity": {"cpu": "64", "memory": "256Gi", "pods": "110"},
        "conditions": [{"type": kind, "status": str(kind == "Ready")} | details for kind in kinds],
        "images": [{"names": [f"{image}@sha256:{'0' * 64}", f"{image}:v1"], "sizeBytes": 10**8} for image in images],
    }
    labels = {"kubernetes.io/os": "linux", "kubernetes.io/hostname": "n1", "topology.kubernetes.io/zone": "a"}
    first = create("Node", "n1", labels, status=status)
    nodes = {}
    for i in range(2, NODES + 1):
        node = nodes[f"minions/n{i}"] = clone(first, f"n{i}")
        node["status"]["addresses"][0]["address"] = f"10.1.{i // 250}.{i % 250 + 1}"
    store(plane, nodes)


def endpoint(service, index):
    pod = f"s{service}-7fcc9c5bdb-{index:05}"
    return {
        "addresses": [f"10.{64 + index}.{service // 250}.{service % 250 + 1}"],
        "nodeName": f"n{(service * 15 + index) % NODES + 1 if index else 1}",
        "zone": "a",
        "conditions": {"ready": True, "serving": True, "terminating": False},
        "targetRef": {"kind": "Pod", "namespace": "default", "name": pod, "uid": str(uuid.uuid4())},
    }


def create_services(numbers):
    addresses = {i: f"198.51.100.{100 + i}" if i < LOAD_BALANCERS else None for i in numbers}
    store_services(plane, addresses, lambda service: [endpoint(service, index) for index in range(15)])


def received_megabytes():
    return json.loads(run("ip -n node -stats -json link show eth0"))[0]["stats64"]["rx"]["bytes"] / 1e6


def wait_until_idle(*processes):
    while True:
        cpu, received = cpu_seconds(*processes), received_megabytes()
        time.sleep(4)
        for process in processes:
            process.require_running()
        if cpu_seconds(*processes) - cpu < 0.06 * len(processes) and received_megabytes() - received < 0.05:
            return


@contextlib.contextmanager
def running(path, component, count=1):
    """Runs processes in the node's namespace, and waits until they are idle. A single speaker also runs gossip."""
    command = component_command(path, component)
    if component == "controller":
        command += ["--webhook-mode", "disabled"]
    environment = component_environment(component, NODE_ADDRESS, has_gossip=count == 1)
    processes = []
    for i in range(count):
        ports = ["--port", 7472 + i] + ([] if count == 1 else ["--health-probe-port", 17472 + i])
        variables = environment | {"METALLB_NODE_NAME": f"n{i + 1}"}
        processes.append(plane.start(f"{component}-{i}", command + ports, variables, host="node"))
    try:
        time.sleep(4)
        wait_until_idle(*processes)
        yield processes[0]
    finally:
        for process in processes:
            process.process.terminate()
        for process in processes:
            process.process.wait()


def change_unrelated_objects():
    def replace(path, field, value):
        patch = [{"op": "replace", "path": field, "value": value}]
        plane.api.request("PATCH", path, patch, content_type="application/json-patch+json")

    uid = str(uuid.uuid4())
    for i in range(2_000):
        replace(plane.api.path("EndpointSlice", f"s{LOAD_BALANCERS + i}"), "/endpoints/3/targetRef/uid", uid)
        if i % 4 == 0:
            now = time.strftime("%FT%TZ", time.gmtime())
            replace(f"/api/v1/nodes/n{i // 4 + 2}/status", "/status/conditions/3/lastHeartbeatTime", now)


def announcement_delay(address):
    """Creates a load balancer with an endpoint and an address, and returns the milliseconds until the speaker announces it."""
    name = f"new-{uuid.uuid4()}"
    endpoints = [{"addresses": ["10.63.0.1"], "nodeName": "n1", "conditions": {"ready": True}}]
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as listener:
        listener.bind(("lan", ETHERTYPE_ARP))
        listener.settimeout(30)
        plane.api.request("GET", "/version")  # Opens the connection.
        start = time.monotonic()
        create("Service", name, spec={"type": "LoadBalancer", "ports": [{"port": 80}]})
        create("EndpointSlice", name, {"kubernetes.io/service-name": name}, addressType="IPv4", endpoints=endpoints)
        plane.api.patch("Service", name, status={"loadBalancer": {"ingress": [{"ip": address}]}})
        while listener.recv(100)[ARP_SENDER_ADDRESS] != socket.inet_aton(address):
            pass
        delay = time.monotonic() - start
    plane.api.delete("Service", name)
    plane.api.delete("EndpointSlice", name)
    time.sleep(1)  # The speaker withdraws the address.
    return delay * 1000


def idle_cost(speaker):
    """Returns the speaker's private memory in MiB, and its CPU time in 30 idle seconds."""
    cpu = cpu_seconds(speaker)
    time.sleep(30)
    return private_mebibytes(speaker), cpu_seconds(speaker) - cpu


def measure_small(path):
    with running(path, "speaker") as speaker:
        memory, cpu = idle_cost(speaker)
    return {
        "Speaker with a tenth of the other Services: private memory (MiB)": memory,
        "Speaker with a tenth of the other Services: CPU time in 30 idle seconds (s)": cpu,
    }


def measure_large(path):
    results, start = {}, received_megabytes()
    with running(path, "speaker") as speaker:
        cpu, received = cpu_seconds(speaker), received_megabytes()
        results["Speaker startup: data received (MB)"] = received - start
        results["Speaker startup: CPU time (s)"] = cpu
        results["Speaker: private memory (MiB)"], results["Speaker: CPU time in 30 idle seconds (s)"] = idle_cost(speaker)
        cpu, received = cpu_seconds(speaker), received_megabytes()
        change_unrelated_objects()
        wait_until_idle(speaker)
        results["2,000 unrelated EndpointSlice changes and 500 node heartbeats: CPU time (s)"] = cpu_seconds(speaker) - cpu
        results["The same changes: data received (MB)"] = received_megabytes() - received
        # Ten Services would count as a burst, after which the speaker stops filtering EndpointSlices.
        results["Time to announce a new Service (ms)"] = statistics.median(
            announcement_delay(f"198.51.100.{i}") for i in range(210, 219)
        )
    start = received_megabytes()
    with running(path, "controller"):
        results["Controller startup: data received (MB)"] = received_megabytes() - start
    return results


def measure_many(path):
    cpu = cpu_seconds(plane.api_server)
    with running(path, "speaker", SPEAKERS):
        return {f"Startup of {SPEAKERS} speakers: CPU time of the API server (s)": cpu_seconds(plane.api_server) - cpu}


def main():
    comparison = Comparison(sys.argv[1:])
    plane.network.add_host("node")
    plane.network.connect("node", f"{NODE_ADDRESS}/24")
    for component in "speaker", "controller":
        plane.create_pod(component, "n1", NODE_ADDRESS, component)
    create_nodes()
    tenth = LOAD_BALANCERS + (SERVICES - LOAD_BALANCERS) // 10
    create_services(range(tenth))
    comparison.alternate(measure_small, 1)
    create_services(range(tenth, SERVICES))
    comparison.alternate(measure_large, ROUNDS)
    # Fifty of upstream's speakers would need about 15 GB of memory.
    comparison.alternate(measure_many, 1, [name for name, path in comparison.paths.items() if not os.path.isdir(path)])
    comparison.print_table(f"{SERVICES:,} Services, {LOAD_BALANCERS} load balancers, {NODES:,} Nodes")


if len(sys.argv) < 2 or not all("=" in argument for argument in sys.argv[1:]):
    sys.exit(__doc__)
with start_control_plane("198.51.100.100-198.51.100.250") as plane:
    main()
