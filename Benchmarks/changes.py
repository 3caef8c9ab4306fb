"""Measures the CPU time that everyday changes of a cluster cost MetalLB, kube-proxy and the API server.

Parts:
  services  A load balancer is created, loses an endpoint and is deleted, on three nodes with kube-proxy.
  others    The other everyday changes, on the same nodes.
  sizes     Changes among few and many load balancers, with one speaker and without kube-proxy or the operator.

Run it as root and on an idle machine, with hack/bench changes. Each value is saved in .build/changes.json immediately.
"""

import argparse
import contextlib
import itertools
import os
import re
import socket
import statistics
import time

from bulk import store_services
from comparison import OURS, THEIRS, Comparison, UpstreamChart, cpu_clock, start_control_plane, write_results
from harness import BINARIES, NAMESPACE, ROOT, UPSTREAM
from harness.api import new_object
from harness.commands import CommandError, run
from harness.installation import Installation
from harness.lab import ROUTED, Lab, LabOptions
from harness.speakers import POOL, SpeakerNetwork, component_environment, find_owners, node_address, service_address
from harness.waiting import wait_until

PARTS = ["services", "others", "sizes"]
# The pool, the traffic policy and the protocols of each kind of Service.
CASES = {
    "Layer 2, Cluster": ("layer2", "Cluster", ["TCP"]),
    "Layer 2, Local": ("layer2", "Local", ["TCP"]),
    "BGP, Cluster": ("bgp", "Cluster", ["TCP"]),
    "BGP, Local": ("bgp", "Local", ["TCP"]),
    "Layer 2, Cluster, UDP": ("layer2", "Cluster", ["TCP", "UDP"]),
}
SPEAKER = "Speaker (ms)"
PROXY = "kube-proxy (ms)"
CONTROLLER = "Controller (ms)"
OPERATOR = "Operator and webhooks (ms)"
WEBHOOKS = "Webhook server (ms)"
API_SERVER = "API server (ms)"
# kube-proxy syncs at most once per second. A change can need a second sync, which must not delay the next change.
PROXY_SECONDS = 2.2
# A speaker checks a changed Service again after 2 seconds.
CHECK_SECONDS = 2.3
# A new speaker postpones some decisions for this long.
STARTUP_SECONDS = 10
# With more Services, upstream's controller would take most of the benchmark's time.
UPSTREAM_CONTROLLER_LIMIT = 1000


class Meter:
    """Measures the CPU time that processes use in addition to their usage at rest. `pids` maps column titles to process IDs."""

    def __init__(self, pids, rest_seconds):
        self.pids = {title: group for title, group in pids.items() if group}
        self.wait_until_idle(1)
        # The median leaves out rare work, such as garbage collection and kube-proxy's periodic sync.
        samples = [self.rates(rest_seconds / 3) for _ in range(3)]
        self.rest = {title: statistics.median(sample[title] for sample in samples) for title in self.pids}

    def read(self):
        """Returns milliseconds. For the components that run on every node, these are the mean of the nodes."""
        return {
            title: 1000 * sum(map(cpu_clock, group)) / (len(group) if title in (SPEAKER, PROXY) else 1)
            for title, group in self.pids.items()
        }

    def rates(self, seconds):
        before = self.read()
        time.sleep(seconds)
        return {title: (value - before[title]) / seconds for title, value in self.read().items()}

    def wait_until_idle(self, seconds):
        def is_idle():
            rates = self.rates(seconds)
            return rates[SPEAKER] + rates.get(CONTROLLER, 0) < 30

        wait_until(is_idle, "MetalLB uses less than 3% of a core", timeout=300, interval=0)

    @contextlib.contextmanager
    def measuring(self, seconds=CHECK_SECONDS):
        """Yields a dictionary, which has the costs after the block. Measures for at least `seconds`, and until MetalLB is idle."""
        idle_seconds = 0.3
        costs = {}
        start = time.monotonic()
        before = self.read()
        yield costs
        time.sleep(max(0, start + seconds - idle_seconds - time.monotonic()))
        self.wait_until_idle(idle_seconds)
        elapsed = time.monotonic() - start
        for title, value in self.read().items():
            costs[title] = max(0, value - before[title] - self.rest[title] * elapsed)
        if PROXY in costs:
            costs["Speaker plus kube-proxy (ms)"] = costs[SPEAKER] + costs[PROXY]

    def measure(self, change, seconds=CHECK_SECONDS):
        with self.measuring(seconds) as costs:
            change()
        return costs


def is_selected(title):
    return re.search(options.changes, title)


def mean(samples):
    return {title: statistics.mean(sample[title] for sample in samples) for title in samples[0]}


def repeat(measure):
    """Returns the mean costs of each change in one round. `measure` returns costs by change."""
    samples = [measure() for _ in range(options.count)]
    return {change: mean([sample[change] for sample in samples]) for change in samples[0]}


def add_address(api, pool):
    addresses = api.get("IPAddressPool", pool)["spec"]["addresses"]
    api.patch("IPAddressPool", pool, spec={"addresses": [*addresses, f"203.0.113.{2 * len(addresses)}/32"]})


def label(api, kind, name, value):
    api.patch(kind, name, metadata={"labels": {"benchmark": value}})


def come_and_go(api, item, seconds):
    with api.applied(item):
        time.sleep(seconds)
    time.sleep(seconds)


def everyday_changes(api, value, node, service, pool):
    """Returns the changes that need no kubelet, by title. Each round needs another `value`."""
    other = new_object("v1", "Service", "other", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]})
    heartbeat = {"conditions": [{"type": "Ready", "lastHeartbeatTime": time.strftime("%FT%TZ", time.gmtime())}]}

    def cordon():
        for is_cordoned in True, None:
            api.patch("Node", node, spec={"unschedulable": is_cordoned})
            time.sleep(1)

    return {
        "A ClusterIP Service comes and goes": lambda: come_and_go(api, other, 1.1),
        "A load balancer is annotated": lambda: api.patch("Service", service, metadata={"annotations": {"benchmark": value}}),
        "A Namespace is labeled": lambda: label(api, "Namespace", "default", value),
        "A Secret is created in MetalLB's namespace": lambda: api.apply(new_object("v1", "Secret", value, NAMESPACE)),
        "A Node reports its status": lambda: api.patch("Node", node, strategy="strategic-merge", status=heartbeat),
        "A Node is labeled": lambda: label(api, "Node", node, value),
        "An address is added to a pool": lambda: add_address(api, pool),
        "A Node is cordoned and uncordoned": cordon,
    }


# With kube-proxy


def wait_for_handshake(address):
    """Opens a new connection every few milliseconds, so that the result does not depend on retransmissions.

    The speaker's gratuitous ARP packet completes the client's pending neighbor entry.
    """

    def connects():
        with socket.create_connection((address, 80), 0.003):
            return True

    wait_until(connects, f"{address} accepts a connection", timeout=30, interval=0.002, tolerating=OSError)


class LabChanges:
    """Installs a build on a lab, with one Service in each mode."""

    def __init__(self, lab, is_upstream):
        self.lab = lab
        self.api = lab.api
        self.numbers = itertools.count()
        self.installation = UpstreamChart(lab, uses_frr_k8s=False) if is_upstream else Installation(lab)
        start = time.monotonic()
        self.installation.serve(holdTime=None, extensions=None)
        self.pods = {pod["spec"]["nodeName"]: pod["metadata"]["name"] for pod in self.api.list("Pod")}
        # The kernel would send the client's queued packets on the CPU time of the speaker that resolves their address.
        run("sysctl -qw net.ipv4.neigh.eth0.unres_qlen=1 net.ipv4.conf.{all,eth0}.accept_redirects=0")
        # A request fits in one segment.
        rules = """add table inet requests; add chain inet requests out { type filter hook output priority 0; }
            add rule inet requests out tcp dport { 10249, 10256 } tcp flags & psh == psh counter"""
        for node in lab.nodes:
            lab.on(node, ["nft", rules])
        time.sleep(max(0, start + STARTUP_SECONDS - time.monotonic()))
        self.meter = None

    def find_processes(self):
        pids = {CONTROLLER: [], OPERATOR: [], API_SERVER: self.lab.processes("control", "kube-apiserver"), SPEAKER: []}
        for pod in self.api.list("Pod", NAMESPACE):
            title = {"speaker": SPEAKER, "controller": CONTROLLER}.get(pod["spec"]["containers"][0]["name"], OPERATOR)
            pids[title] += self.lab.pod_processes(pod)
        pids[PROXY] = self.lab.node_processes("kube-proxy")
        assert [len(pids[title]) for title in (CONTROLLER, API_SERVER, SPEAKER, PROXY)] == [1, 1, 3, 3], pids
        return pids

    def proxy_requests(self):
        tables = [self.lab.on(node, ["nft", "list table inet requests"]) for node in self.lab.nodes]
        return statistics.mean(int(re.search(r"packets (\d+)", table)[1]) for table in tables)

    def measure(self, change, seconds):
        before = self.proxy_requests()
        return self.meter.measure(change, seconds) | {"Requests to kube-proxy": self.proxy_requests() - before}

    def service_lifetime(self, pool, policy, protocols):
        number = next(self.numbers)
        name = f"new-{number}"
        index = 5 + number % 30
        address = self.lab.address(index) if pool == "layer2" else ROUTED[4].replace("0/24", str(index))
        ports = [{"name": protocol.lower(), "protocol": protocol, "port": 80, "targetPort": 8080} for protocol in protocols]
        for pod in self.pods.values():
            label(self.api, "Pod", pod, name)
        run(["ip", "neighbour", "flush", "to", address])
        delay = {}

        def create():
            start = time.monotonic()
            self.installation.create_service(
                name, pool, policy, loadBalancerIP=address, selector={"benchmark": name}, ports=ports
            )
            wait_for_handshake(address)
            delay["Time to the first reply (ms)"] = 1000 * (time.monotonic() - start)

        owner_pod = self.pods[self.lab.default_owner(address)]
        return {
            "new Service": self.measure(create, PROXY_SECONDS) | delay,
            "endpoint change": self.measure(lambda: label(self.api, "Pod", owner_pod, None), PROXY_SECONDS / 2),
            "deletion": self.measure(lambda: self.api.delete("Service", name), PROXY_SECONDS),
        }

    def services(self):
        for _ in range(options.rounds):
            self.meter = Meter(self.find_processes(), rest_seconds=6)
            yield "One second at rest", self.meter.rest
            creations = []
            for case in filter(is_selected, CASES):
                changes = repeat(lambda: self.service_lifetime(*CASES[case]))
                yield from ((f"{case}: {change}", costs) for change, costs in changes.items())
                creations.append(changes["new Service"])
            if len(creations) == len(CASES):
                yield "Mean of all new Services", mean(creations)

    def others(self):
        self.meter = Meter(self.find_processes(), rest_seconds=6)
        for number in range(options.rounds):
            changes = self.other_changes(f"{number}")
            for title in filter(is_selected, changes):
                yield title, self.measure(changes[title], 1)

    def other_changes(self, value):
        container = {"name": "web", "image": "docker.io/lab/echo:1"}
        pod = new_object("v1", "Pod", "other", spec={"containers": [container], "terminationGracePeriodSeconds": 1})
        communities = {"communities": [f"64512:{value}"]}
        return everyday_changes(self.api, value, self.lab.nodes[0], "web", "layer2") | {
            "A BGP community is added": lambda: self.api.patch("BGPAdvertisement", "bgp", spec=communities),
            "An unrelated Pod comes and goes": lambda: come_and_go(self.api, pod, 2),
        }


def compare_labs(parts):
    """Runs a lab for each build. They take turns after every change, because the speed of a machine drifts."""
    with contextlib.ExitStack() as stack:
        installations = {}
        for name, path in paths.items():
            is_upstream = os.path.isdir(path)
            lab = stack.enter_context(Lab(LabOptions(arguments=() if is_upstream else ("--metallb", path))))
            with lab.as_client():
                installations[name] = LabChanges(lab, is_upstream)
        for part in parts:
            steps = {name: getattr(changes, part)() for name, changes in installations.items()}
            for name in itertools.cycle(steps):
                with installations[name].lab.as_client():
                    if not (result := next(steps[name], None)):
                        break
                add_result(name, part, *result)


# Without kube-proxy


def wait_for_last_gratuitous_arp(network: SpeakerNetwork) -> None:
    """With many addresses, the repetitions go on for up to a minute. They must not count as the speaker's usage at rest."""

    def count() -> float:
        return network.metric(1, "metallb_layer2_gratuitous_sent")

    def has_finished() -> bool:
        before = count()
        time.sleep(2)
        return 0 < before == count()

    wait_until(has_finished, "the speaker has sent its last gratuitous ARP", timeout=300, interval=0, tolerating=CommandError)


def measure_size(network, size, path, rounds):
    plane = network.plane
    api = plane.api
    has_controller = size <= UPSTREAM_CONTROLLER_LIMIT or not os.path.isdir(path)
    numbers = itertools.count(size)

    def service_lifetime():
        number = next(numbers)
        name = f"s{number}"
        with meter.measuring() as creation:
            api.apply(new_object("v1", "Service", name, spec={"type": "LoadBalancer", "ports": [{"port": 80}]}))
            plane.create_endpoint(name, "10.63.0.1", "n1")
            if not has_controller:
                api.patch("Service", name, status={"loadBalancer": {"ingress": [{"ip": service_address(number)}]}})
        assert all(find_owners(api.wait_for_addresses(name), 0.1).values()), f"{name} is not announced"
        return {
            "new Service": creation,
            "endpoint change": meter.measure(lambda: plane.create_endpoint(name, "10.63.0.2", "n1")),
            "deletion": meter.measure(lambda: network.delete_services([number])),
        }

    def node_lifetime():
        return {
            "a Node without a speaker comes": meter.measure(lambda: plane.create_node("other", node_address(2))),
            "a Node without a speaker goes": meter.measure(lambda: api.delete("Node", "other")),
        }

    def others():
        changes = everyday_changes(api, f"{time.time_ns()}", "n1", "s0", "pool")
        return {title[0].lower() + title[1:]: meter.measure(change, 1) for title, change in changes.items()}

    groups = {"Service": service_lifetime}
    if size == max(options.sizes):
        groups["Node"] = node_lifetime
        groups["others"] = others
    api.patch("IPAddressPool", "pool", spec={"addresses": [POOL]})
    with contextlib.ExitStack() as stack:
        start = time.monotonic()
        speaker = stack.enter_context(network.start_speaker(path, 1))
        pids = {CONTROLLER: [], WEBHOOKS: [], API_SERVER: [plane.api_server.pid], SPEAKER: [speaker.pid]}
        if has_controller:
            arguments = ["--webhook-mode", "disabled"]
            environment = component_environment("controller", node_address(3), has_gossip=False)
            pids[CONTROLLER] = [stack.enter_context(network.start(path, "controller", 3, arguments, environment)).pid]
        # Upstream's controller serves the webhooks itself.
        if not os.path.isdir(path):
            pids[WEBHOOKS] = [stack.enter_context(network.start_webhook_server(path, 4)).pid]
            stack.enter_context(api.applied(network.webhook_configuration(4)))
        wait_until(lambda: all(find_owners([service_address(size - 1)], 0.2).values()), "the speaker announces")
        network.wait_for_statuses(speaker, "ServiceL2Status", size, timeout=300)
        wait_for_last_gratuitous_arp(network)
        time.sleep(max(0, start + STARTUP_SECONDS - 3 - time.monotonic()))
        meter = Meter(pids, rest_seconds=6)
        service_lifetime()  # The first change runs code for the first time.
        for group in list(filter(is_selected, groups)) * rounds:
            for change, costs in repeat(groups[group]).items():
                yield "sizes", f"{size:,} Services: {change}", costs


def compare_sizes():
    with start_control_plane(POOL) as plane:
        network = SpeakerNetwork(plane)
        network.create_nodes([1])
        for node in 3, 4:
            network.add_host(f"n{node}", node_address(node))
        plane.create_pod("controller", "n1", node_address(3), "controller")
        endpoints = [{"addresses": ["10.64.0.1"], "nodeName": "n1", "conditions": {"ready": True}}]
        for previous, size in itertools.pairwise([0, *sorted(options.sizes)]):
            store_services(plane, {number: service_address(number) for number in range(previous, size)}, lambda _: endpoints)
            # The builds take turns only with the smallest size, where a start is quick and the results are closest.
            turns = options.rounds if previous == 0 else 1
            for name in list(paths) * turns:
                for result in measure_size(network, size, paths[name], options.rounds // turns):
                    add_result(name, *result)


# Results


def add_result(name, part, change, costs):
    for quantity, value in costs.items():
        tables[part].add(name, f"{change}: {quantity}", round(value, 2))
    write_results(ROOT / ".build/changes.json", {part: table.rows for part, table in tables.items()})


def parse_options():
    parser = argparse.ArgumentParser(
        prog="hack/bench changes", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "builds",
        nargs="*",
        default=[f"{OURS}={BINARIES}/metallb"],
        metavar="NAME=PATH",
        help="a metallb binary (default: this project's); set METALLB_UPSTREAM to add upstream",
    )
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS, help="the parts to run (default: all)")
    parser.add_argument(
        "--changes",
        default="",
        metavar="REGEX",
        help='selects cases of the part services ("BGP, Local"), titles of others, and "Service", "Node" or "others" in sizes',
    )
    parser.add_argument("--rounds", type=int, default=3, help="the number of rounds (default: %(default)s)")
    parser.add_argument("--count", type=int, default=1, help="a round is the mean of this many changes (default: %(default)s)")
    parser.add_argument(
        "--sizes",
        nargs="+",
        type=int,
        default=[10, 1000, 3000],
        metavar="COUNT",
        help="the numbers of Services; only the largest also gets the other changes (default: 10 1000 3000)",
    )
    parser.add_argument("--samples", action="store_true", help="print the value of each round instead of a table")
    result = parser.parse_args()
    if not all(os.path.isfile(build.partition("=")[2]) for build in result.builds):
        parser.error("each build must be given as NAME=PATH, with the path of a metallb binary")
    return result


def main():
    if lab_parts := [part for part in options.parts if part != "sizes"]:
        compare_labs(lab_parts)
    if "sizes" in options.parts:
        compare_sizes()
    for part, table in tables.items():
        table.report(part, as_samples=options.samples)


options = parse_options()
builds = options.builds + ([f"{THEIRS}={UPSTREAM}"] if UPSTREAM else [])
tables = {part: Comparison(builds) for part in options.parts}
paths = Comparison(builds).paths
main()
