"""Measures what clients lose when a node crashes or shuts down, or when an ingress controller is updated, and what a replaced
or idle speaker costs.

Each implementation runs on its own lab, with its default settings and the default timers of Kubernetes. Run it as root and on an idle
machine, with hack/bench recovery. Set METALLB_UPSTREAM to add upstream.
"""

import argparse
import contextlib
import datetime
import ipaddress
import json
import math
import socket
import time
from collections.abc import Iterator

from comparison import OURS, THEIRS, Comparison, UpstreamChart, cpu_clock
from harness import BINARIES, NAMESPACE, UPSTREAM, faults, reports
from harness.aliases import JSONObject
from harness.api import condition, metallb_object, new_object
from harness.commands import run
from harness.data_planes import CILIUM, OVN_SHARED, imitating, marking_objects, wait_for_controllers, wait_for_data_plane
from harness.installation import Installation
from harness.lab import Lab, LabOptions
from harness.traefik import use_local_binary
from harness.traffic import Requests, Streams, fetch, last_failures, wait_until_serving
from harness.waiting import wait_until

Rows = Iterator[tuple[str, float]]
REPLACED_SERVICES = 79
BYPASSED_SERVICES = 3000
CRASH = "The owner crashes, policy Cluster"


def replacements(installation: Installation) -> Rows:
    api, count = installation.api, REPLACED_SERVICES
    reports.announce(installation, count)
    for _ in range(options.rounds):
        with reports.counting_writes(api) as writes:
            installation.replace_speakers(reports.NODE)
            time.sleep(20)
            wait_until(lambda: reports.statuses(api) == [count, count], "the speaker has reported", interval=1)
        yield f"A speaker with {count} Services is replaced: writes of statuses and events", writes.total()
    api.delete("L2Advertisement", "bgp")
    for index in range(count):
        api.delete("Service", f"web-{index}")


def idle_periods(lab: Lab) -> Rows:
    """Unlike in rest.py, the nodes run kube-proxy, so connection handover is active."""
    speakers = lab.node_processes("speaker")
    time.sleep(60)  # Handover's probes become rare.
    for _ in range(options.rounds):
        before = sum(map(cpu_clock, speakers))
        time.sleep(30)
        yield "A speaker is idle for 30 seconds: CPU time (ms)", 1000 * (sum(map(cpu_clock, speakers)) - before) / len(speakers)


def deploy_traefik(installation: Installation, replicas: int = 2) -> None:
    """Runs Pods of Traefik with HTTP/3 on port 8443, and an Ingress for the Service `web`."""
    run("""kubectl create clusterrolebinding traefik --clusterrole=cluster-admin --serviceaccount=default:default
        kubectl create ingress web --rule='/*=web:80'""")
    entry_points = ["web.address=:8080", "quic.address=:8443", "quic.http3=true", "quic.http.tls=true"]
    pod: JSONObject = {"containers": [{}]}
    use_local_binary(pod)
    installation.deploy(
        "rolling",
        replicas,
        volumes=pod["volumes"],
        **pod["containers"][0],
        args=["--providers.kubernetesingress", "--global.checknewversion=false", *(f"--entrypoints.{x}" for x in entry_points)],
        lifecycle={"preStop": {"sleep": {"seconds": 5}}},
    )


def negotiates_quic(address: str) -> bool:
    """Returns whether a server responds to a QUIC packet with an unknown version (RFC 9000, section 6)."""
    with contextlib.suppress(OSError), socket.socket(type=socket.SOCK_DGRAM) as flow:
        flow.settimeout(0.9)
        flow.sendto(bytes.fromhex("c0 1a2a3a4a 08 0102030405060708 00").ljust(1200, b"\0"), (address, 443))
        return bool(flow.recv(1500))
    return False


def rolling_updates(installation: Installation) -> Rows:
    deploy_traefik(installation)
    tcp = {"name": "http", "port": 80, "targetPort": 8080}
    udp = {"name": "quic", "port": 443, "targetPort": 8443, "protocol": "UDP"}
    addresses = {
        (mode, kind): installation.expose(f"rolling-{pool}-{len(ports)}", pool, "Local", app="rolling", ports=ports)[0]
        for mode, pool in {"layer 2": "layer2", "BGP": "bgp"}.items()
        for kind, ports in {"": [tcp], " with HTTP/3": [tcp, udp]}.items()
    }
    for _ in range(options.rounds):
        installation.lab.wait_for_routes([address for (mode, _), address in addresses.items() if mode == "BGP"], 2)
        wait_until_serving(addresses.values())
        time.sleep(5)
        clients = {}
        with contextlib.ExitStack() as stack:
            for (mode, kind), address in addresses.items():
                row = f"Rolling update, policy Local, {mode}{kind}: failed"
                clients[f"{row} connections (%)"] = stack.enter_context(
                    Requests([address], connect_timeout=30, timeout=10, duration=1)
                )
                if kind:
                    clients[f"{row} UDP flows (%)"] = stack.enter_context(Requests([address], send=negotiates_quic))
            installation.replace_both_pods()
        for row, requests in clients.items():
            yield row, 100 * len(requests.failures()) / requests.count
    run("kubectl delete deployment/rolling ingress/web clusterrolebinding/traefik")


def wait_until_ready(lab: Lab, address: str) -> None:
    def are_pods_ready() -> bool:
        return all(condition(pod, "Ready").get("status") == "True" for pod in lab.api.list("Pod", ""))

    wait_until(are_pods_ready, "all Pods are ready", interval=1)
    wait_until_serving([address])
    time.sleep(10)


def wait_until_healthy(lab: Lab, address: str) -> str:
    """Returns the owner of the address."""
    wait_until_ready(lab, address)
    return lab.wait_for_default_owner(address)


def outage(requests: Requests) -> float:
    try:
        requests.wait_for_recovery()
    except AssertionError:
        return math.inf
    return requests.outage()


def crashes(lab: Lab, address: str) -> Rows:
    for _ in range(options.rounds):
        with faults.isolated(lab, node := wait_until_healthy(lab, address)), Requests([address]) as requests:
            yield "The owner crashes: another node has the address (s)", lab.seconds_until_move(address, node)
            yield f"{CRASH}: last failed connection (s)", outage(requests)
            yield f"{CRASH}: failed connections, at 20 per second", len(requests.failures())


def shutdowns(lab: Lab, address: str) -> Rows:
    for _ in range(options.rounds):
        node = wait_until_healthy(lab, address)
        with Streams([address]) as streams:
            start = time.monotonic()
            with faults.powered_off(lab, node):
                streams.broken(patience=120)
                yield "The owner starts an orderly shutdown: its last connection is reset (s)", time.monotonic() - start


def crashes_without_control_plane(installation: Installation) -> Rows:
    """Serves from a StatefulSet on two nodes. Neither the API server nor the controller manager responds."""
    lab, api = installation.lab, installation.api
    address = installation.serve().address
    spec = api.get("Deployment", "web")["spec"]
    api.delete("Deployment", "web")
    api.apply(
        new_object("apps/v1", "StatefulSet", "web", "default", spec={k: spec[k] for k in ("replicas", "selector", "template")})
    )
    run("kubectl rollout status statefulset/web --timeout=3m")
    for _ in range(options.rounds):
        node = wait_until_healthy(lab, address)
        with faults.without_api_server(lab), faults.isolated(lab, node), Requests([address]) as requests:
            yield "The owner crashes, with two nodes, a StatefulSet and no control plane: last failure (s)", outage(requests)


def logged_at(log: str, message: str) -> float:
    [*_, line] = (line for line in log.splitlines() if message in line)
    return datetime.datetime.fromisoformat(json.loads(line)["ts"]).timestamp()


def cpu_during(pid: int, seconds: float) -> float:
    before = cpu_clock(pid)
    time.sleep(seconds)
    return cpu_clock(pid) - before


def wait_until_idle(pid: int) -> None:
    wait_until(lambda: cpu_during(pid, 3) < 0.06, "the speaker uses less than 2% of a core", timeout=600, interval=0)


def large_bypasses(installation: Installation) -> Rows:
    lab, api = installation.lab, installation.api
    [address, _] = api.wait_for_addresses("web")
    network = ipaddress.ip_network("100.64.0.0/20")
    api.apply(
        metallb_object("IPAddressPool", "many", addresses=[str(network)]),
        metallb_object("BGPAdvertisement", "many", ipAddressPools=["many"], aggregationLength=network.prefixlen),
    )
    [template] = [
        item for item in api.list("EndpointSlice", labels="kubernetes.io/service-name=web") if item["addressType"] == "IPv4"
    ]
    fields = {name: template[name] for name in ("addressType", "endpoints", "ports")}
    # Each Service has nine Pods, of which only two exist.
    for number in range(7):
        node = lab.nodes[number % 2]
        fields["endpoints"].append(
            {"addresses": [str(ipaddress.ip_network(lab.pod_network(node))[200 + number])], "nodeName": node}
        )
    for name in (f"many-{index}" for index in range(BYPASSED_SERVICES)):
        installation.create_service(
            name, "many", selector=None, ipFamilyPolicy="SingleStack", allocateLoadBalancerNodePorts=False
        )
        labels = {"kubernetes.io/service-name": name}
        api.apply(new_object("discovery.k8s.io/v1", "EndpointSlice", name, "default", labels, **fields))
    api.wait_for_addresses(name)
    for _ in range(options.rounds):
        node = wait_until_healthy(lab, address)
        other = lab.other_node(node)
        [speaker] = lab.pod_processes(installation.speakers(other)[0])
        wait_until_idle(speaker)
        with faults.isolated(lab, node):
            yield f"With {BYPASSED_SERVICES:,} Services: CPU time in the 10 seconds after a crash (s)", cpu_during(speaker, 10)
            time.sleep(5)
            yield f"With {BYPASSED_SERVICES:,} Services: CPU use while the bypass lasts (%)", 100 * cpu_during(speaker, 16) / 16
            # With this many rules of kube-proxy, `nft` takes too long to observe the table's creation.
            log = run(f"kubectl -n {NAMESPACE} logs --since=1m {installation.speakers(other)[0]['metadata']['name']}")
            seconds = logged_at(log, "keeping new connections away from the Pods") - logged_at(log, "is considered dead")
            yield f"With {BYPASSED_SERVICES:,} Services: from a crash's detection until the bypass is in place (s)", seconds
            assert lab.on(other, "nft list map inet metallb-bypass frontends4").count("goto") >= BYPASSED_SERVICES


def wait_out_flapping(lab: Lab) -> None:
    """The controller marks no Pod of a node that fails again within a minute of its return."""
    if marking_objects(lab.api):
        time.sleep(60)


def crash_cost(lab: Lab, title: str, address: str, node: str | None = None) -> Rows:
    """Crashes a node, by default the owner of the address."""
    for _ in range(options.rounds):
        wait_out_flapping(lab)
        wait_until_ready(lab, address)
        with faults.isolated(lab, node or lab.wait_for_default_owner(address)):
            yield f"Last failed connection after a crash: {title} (s)", last_failures([address], fetch_quickly)[address]


def fetch_quickly(address: str) -> bool:
    """A proxy accepts the connection even if its backend is unreachable, so the response needs a deadline too."""
    return fetch(address, timeout=0.9)


def pauses(lab: Lab, title: str, address: str) -> Rows:
    for _ in range(options.rounds):
        wait_out_flapping(lab)
        node = wait_until_healthy(lab, address)
        with Requests([address]) as requests:
            with faults.paused(lab.processes(node)):
                faults.isolate_for(lab, node, 6)
            wait_until_healthy(lab, address)
        yield f"The owner pauses for 6 s, {title}: failed connections, at 20 per second", len(requests.failures())


def ingress_crashes(installation: Installation) -> Rows:
    """The node that crashes has a backend, but not the Pod of Traefik, which owns the address."""
    lab = installation.lab
    deploy_traefik(installation, 1)
    [address, _] = installation.expose("ingress", "layer2", "Local", app="rolling")
    [pod] = lab.api.list("Pod", labels="app=rolling")
    node = lab.other_node(pod["spec"]["nodeName"])
    yield from crash_cost(lab, "through Traefik", address, node)
    if installation.implementation == "ours":
        installation.set_extensions(failover={"failedNodePods": "MarkNotReady"})
        wait_for_controllers(lab.api, "MarkNotReady")
        yield from crash_cost(lab, "through Traefik, with MarkNotReady", address, node)
        installation.set_extensions(failover=None)
        wait_for_controllers(lab.api, None)
    run("kubectl delete service/ingress deployment/rolling ingress/web clusterrolebinding/traefik")


def crash_costs(installation: Installation) -> Rows:
    """Measures the table of the README. The Services have the policy Cluster, except for that of Traefik."""
    lab = installation.lab
    services = installation.serve(bgp_policy="Cluster", holdTime=None, extensions=None)
    yield from crash_cost(lab, "kube-proxy, layer 2", services.address)
    yield from crash_cost(lab, "BGP with default timers", services.routed[0], services.owner)
    # Other Services must not have the Pods, as with a real ingress controller.
    lab.api.delete("Service", "routed")
    lab.api.delete("Service", "web")
    installation.create_service("web", policy=None, type="ClusterIP")
    yield from ingress_crashes(installation)
    [address, _] = installation.expose("web", "layer2")
    for title, data_plane in {"OVN-Kubernetes' signs": OVN_SHARED, "Cilium's signs": CILIUM}.items():
        with imitating(lab, data_plane):
            installation.replace_speakers()
            if installation.implementation == "ours":
                wait_for_data_plane(lab.api, data_plane)
                wait_for_controllers(lab.api, "Automatic")
            if data_plane == OVN_SHARED:
                yield from pauses(lab, f"with {title}", address)
            yield from crash_cost(lab, f"{title}, layer 2", address)
        wait_until_ready(lab, address)


def install(lab: Lab, name: str) -> Installation:
    return UpstreamChart(lab, uses_frr_k8s=False) if name == THEIRS else Installation(lab)


def measure(name: str) -> Rows:
    parts = options.parts
    if set(parts) - {"setups", "bypass"}:
        with Lab() as lab, lab.as_client():
            installation = install(lab, name)
            yield from replacements(installation) if "replacement" in parts else ()
            address = installation.serve(holdTime=None, extensions=None).address
            yield from idle_periods(lab) if "rest" in parts else ()
            yield from rolling_updates(installation) if "update" in parts else ()
            yield from crashes(lab, address) if "crash" in parts else ()
            yield from shutdowns(lab, address) if "shutdown" in parts else ()
    if "setups" in parts:
        with Lab() as lab, lab.as_client():
            yield from crash_costs(install(lab, name))
    if name == OURS and "bypass" in parts:
        with Lab(LabOptions(nodes=2)) as lab, lab.as_client():
            installation = Installation(lab)
            yield from crashes_without_control_plane(installation)
            yield from large_bypasses(installation)


PARTS = ["replacement", "rest", "update", "crash", "shutdown", "setups", "bypass"]
parser = argparse.ArgumentParser(prog="hack/bench recovery", description=__doc__)
parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS, help="the parts to run (default: all)")
parser.add_argument("--rounds", type=int, default=3, help="the number of rounds (default: %(default)s)")
parser.add_argument("--samples", action="store_true", help="print the value of each round instead of a table")
options = parser.parse_args()
table = Comparison([f"{OURS}={BINARIES}/metallb"] + ([f"{THEIRS}={UPSTREAM}"] if UPSTREAM else []))
for name in table.paths:
    for row, value in measure(name):
        table.add(name, row, round(value, 2))
table.report("recovery", as_samples=options.samples)
