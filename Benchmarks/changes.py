"""Measures the CPU time that everyday changes of a cluster cost a speaker and kube-proxy.

Parts:
  services  Load balancers are created, lose an endpoint and are deleted, on three nodes with kube-proxy.
  sizes     The same among few and many load balancers, with one speaker and without kube-proxy.

One change is below the noise, so each value is the mean of a batch. Run this benchmark as root and on an idle machine, with
hack/bench changes.
"""

import argparse
import contextlib
import functools
import itertools
import os
import re
import socket
import statistics
import time

from bulk import store_services
from comparison import OURS, THEIRS, Comparison, UpstreamChart, cpu_clock, start_control_plane
from harness import BINARIES, UPSTREAM
from harness.api import new_object
from harness.commands import CommandError, run
from harness.installation import Installation
from harness.lab import ROUTED, Lab, LabOptions
from harness.speakers import POOL, SpeakerNetwork, find_owners, service_address
from harness.waiting import wait_until

PARTS = ["services", "sizes"]
# The pool, the traffic policy, the protocols and the IP version of each kind of Service.
CASES = {
    "Layer 2, Cluster": ("layer2", "Cluster", ["TCP"], 4),
    "Layer 2, Local, IPv6": ("layer2", "Local", ["TCP"], 6),
    "Layer 2, Cluster, UDP": ("layer2", "Cluster", ["TCP", "UDP"], 4),
    "BGP, Local": ("bgp", "Local", ["TCP"], 4),
}
SPEAKER = "Speaker (ms)"
PROXY = "kube-proxy (ms)"
BOTH = "Speaker plus kube-proxy (ms)"
# kube-proxy pauses for a second after each sync. A new Service needs two syncs, and the next one must not meet their pause.
CREATION_SECONDS = 2.6
CHANGE_SECONDS = 1.3
# The last gratuitous frames and checks follow a change within this time.
SETTLING_SECONDS = 5
# This is the interval of the periodic work of kube-proxy and of connection handover.
REST_SECONDS = 30
# A new speaker postpones some decisions for this long.
STARTUP_SECONDS = 10


class Meter:
    """Measures the CPU time that processes use in addition to their usage at rest. `pids` maps column titles to process IDs."""

    def __init__(self, pids):
        self.pids = pids
        self.rest = dict.fromkeys(pids, 0)

    def read(self):
        """Returns the mean of each group of processes, in milliseconds."""
        return {title: 1000 * statistics.mean(map(cpu_clock, group)) for title, group in self.pids.items()}

    def start(self):
        self.start_time, self.before = time.monotonic(), self.read()

    def finish_rest(self):
        elapsed = time.monotonic() - self.start_time
        self.rest = {title: (value - self.before[title]) / elapsed for title, value in self.read().items()}

    def finish(self, count):
        """Returns the cost of each of `count` changes."""
        elapsed = time.monotonic() - self.start_time
        return {title: (value - self.before[title] - self.rest[title] * elapsed) / count for title, value in self.read().items()}


def measure_rest(meters):
    for meter in meters:
        meter.start()
    time.sleep(REST_SECONDS)
    for meter in meters:
        meter.finish_rest()


def measure_batch(meters, changes, interval, count):
    """Calls each of `changes` once in every interval, with the number of that interval. Returns the costs for each meter."""
    for meter in meters:
        meter.start()
    for number in range(count):
        for change in changes:
            start = time.monotonic()
            change(number)
            time.sleep(max(0, start + interval / len(changes) - time.monotonic()))
    time.sleep(SETTLING_SECONDS)
    return [meter.finish(count) for meter in meters]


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
    """Installs a build on a lab, with one Service in each mode. Its changes take the number of a Service in the batch."""

    def __init__(self, lab, is_upstream):
        self.lab = lab
        self.api = lab.api
        if options.proxy_mode:
            lab.configure_kube_proxy("proxy-mode", options.proxy_mode)
        self.installation = UpstreamChart(lab, uses_frr_k8s=False) if is_upstream else Installation(lab)
        self.installation.serve(holdTime=None, extensions=None)
        self.pods = {pod["spec"]["nodeName"]: pod["metadata"]["name"] for pod in self.api.list("Pod")}
        # The kernel would send the client's queued packets on the CPU time of the speaker that resolves their address.
        run("sysctl -qw net.ipv{4,6}.neigh.eth0.unres_qlen=1 net.ipv4.conf.{all,eth0}.accept_redirects=0")
        speakers = [pid for pod in self.installation.speakers() for pid in lab.pod_processes(pod)]
        self.meter = Meter({SPEAKER: speakers, PROXY: lab.node_processes("kube-proxy")})
        assert list(map(len, self.meter.pids.values())) == [3, 3], self.meter.pids

    def prepare(self, case):
        self.pool, self.policy, self.protocols, self.version = CASES[case]
        self.delays = []
        self.addresses = [
            self.lab.address(index, self.version) if self.pool == "layer2" else ROUTED[4].replace("0/24", str(index))
            for index in range(5, 5 + options.count)
        ]
        for pod in self.pods.values():
            self.api.patch("Pod", pod, metadata={"labels": {f"new-{number}": "true" for number in range(options.count)}})
        self.lab.on("client", "ip neighbour flush all")

    def create(self, number):
        ports = [{"name": protocol.lower(), "protocol": protocol, "port": 80, "targetPort": 8080} for protocol in self.protocols]
        name, address = f"new-{number}", self.addresses[number]
        spec = {"loadBalancerIP": address, "ipFamilies": [f"IPv{self.version}"], "selector": {name: "true"}, "ports": ports}
        with self.lab.as_client():
            start = time.monotonic()
            self.installation.create_service(name, self.pool, self.policy, **spec)
            wait_for_handshake(address)
            self.delays.append(1000 * (time.monotonic() - start))

    def remove_endpoint(self, number):
        """With the policy Local, this moves a layer 2 address."""
        pod = self.pods[self.lab.default_owner(self.addresses[number])]
        self.api.patch("Pod", pod, metadata={"labels": {f"new-{number}": None}})

    def delete(self, number):
        self.api.delete("Service", f"new-{number}")


def compare_labs():
    """Runs a lab for each build. They take turns after every change, because the speed of a machine drifts."""
    steps = {
        "new Service": (LabChanges.create, CREATION_SECONDS),
        "endpoint change": (LabChanges.remove_endpoint, CHANGE_SECONDS),
        "deletion": (LabChanges.delete, CHANGE_SECONDS),
    }
    with contextlib.ExitStack() as stack:
        labs = {}
        for name, path in table.paths.items():
            is_upstream = os.path.isdir(path)
            lab = stack.enter_context(Lab(LabOptions(arguments=() if is_upstream else ("--metallb", path))))
            with lab.as_client():
                labs[name] = LabChanges(lab, is_upstream)
        meters = [lab.meter for lab in labs.values()]
        time.sleep(60)  # Handover's probes become rare.
        for _ in range(options.rounds):
            measure_rest(meters)
            for name, lab in labs.items():
                add_result(name, "One second at rest", with_sum(lab.meter.rest))
            for case in (case for case in CASES if re.search(options.cases, case)):
                for lab in labs.values():
                    lab.prepare(case)
                time.sleep(CHANGE_SECONDS)
                for title, (change, interval) in steps.items():
                    changes = [functools.partial(change, lab) for lab in labs.values()]
                    for name, costs in zip(labs, measure_batch(meters, changes, interval, options.count)):
                        delay = {"Time to the first reply (ms)": statistics.median(labs[name].delays)}
                        add_result(name, f"{case}: {title}", with_sum(costs) | (delay if title == "new Service" else {}))


def with_sum(costs):
    return {SPEAKER: costs[SPEAKER], BOTH: costs[SPEAKER] + costs[PROXY]}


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


def measure_size(network, size, path):
    """The benchmark assigns the addresses, because upstream's controller would take most of the time."""
    plane = network.plane
    api = plane.api
    count = 3 * options.count

    def create(number):
        name = f"s{size + number}"
        api.apply(new_object("v1", "Service", name, spec={"type": "LoadBalancer", "ports": [{"port": 80}]}))
        plane.create_endpoint(name, "10.63.0.1", "n1")
        api.patch("Service", name, status={"loadBalancer": {"ingress": [{"ip": service_address(size + number)}]}})

    with network.start_speaker(path, 1) as speaker:
        wait_until(lambda: all(find_owners([service_address(size - 1)], 0.2).values()), "the speaker announces")
        network.wait_for_statuses(speaker, "ServiceL2Status", size, timeout=300)
        wait_for_last_gratuitous_arp(network)
        time.sleep(STARTUP_SECONDS)
        meters = [Meter({SPEAKER: [speaker.pid]})]
        measure_rest(meters)
        for _ in range(options.rounds):
            yield "new Service", *measure_batch(meters, [create], 0.5, count)
            assert all(find_owners([service_address(size + count - 1)], 0.1).values()), "the last Service is not announced"
            yield "deletion", *measure_batch(meters, [lambda number: network.delete_services([size + number])], 0.5, count)


def compare_sizes():
    with start_control_plane(POOL) as plane:
        network = SpeakerNetwork(plane)
        network.create_nodes([1])
        endpoints = [{"addresses": ["10.64.0.1"], "nodeName": "n1", "conditions": {"ready": True}}]
        for previous, size in itertools.pairwise([0, *sorted(options.sizes)]):
            store_services(plane, {number: service_address(number) for number in range(previous, size)}, lambda _: endpoints)
            for name, path in table.paths.items():
                for change, costs in measure_size(network, size, path):
                    add_result(name, f"{size:,} Services: {change}", costs)


# Results


def add_result(name, change, costs):
    for quantity, value in costs.items():
        table.add(name, f"{change}: {quantity}", round(value, 2))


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
        "--cases", default="", metavar="REGEX", help=f"selects among the cases of the part services: {list(CASES)}"
    )
    parser.add_argument("--proxy-mode", choices=["iptables", "nftables"], help="the mode of kube-proxy (default: nftables)")
    parser.add_argument("--rounds", type=int, default=3, help="the number of rounds (default: %(default)s)")
    parser.add_argument("--count", type=int, default=6, help="the number of changes in a batch (default: %(default)s)")
    parser.add_argument(
        "--sizes",
        nargs="+",
        type=int,
        default=[10, 3000],
        metavar="COUNT",
        help="the numbers of Services (default: 10 3000)",
    )
    parser.add_argument("--samples", action="store_true", help="print the value of each round instead of a table")
    result = parser.parse_args()
    if not all(os.path.isfile(build.partition("=")[2]) for build in result.builds):
        parser.error("each build must be given as NAME=PATH, with the path of a metallb binary")
    return result


options = parse_options()
table = Comparison(options.builds + ([f"{THEIRS}={UPSTREAM}"] if UPSTREAM else []))
if "services" in options.parts:
    compare_labs()
if "sizes" in options.parts:
    compare_sizes()
table.report("changes", as_samples=options.samples)
