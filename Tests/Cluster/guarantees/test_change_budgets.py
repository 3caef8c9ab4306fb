"""Counts the work that everyday changes cause in a speaker. Benchmarks/changes.py measures its CPU time."""

import collections
import contextlib
import pathlib
import re
import time

import pytest

from harness import reports
from harness.commands import Background
from harness.lab import ROUTED
from harness.traffic import connects
from harness.waiting import wait_until

pytestmark = pytest.mark.release
SERVICE_COUNT = 6
# kube-proxy needs two syncs for a new Service.
CHANGE_SECONDS = 2.6
# The last gratuitous frames and checks follow within this time.
SETTLING_SECONDS = 5
QUANTITIES = "wakeups", "nftables commits", "gossip messages", "requests to kube-proxy", "writes to the API server"
# The QUANTITIES that a creation, an endpoint change and a deletion may cause, as the mean of three speakers and in addition to
# their work at rest.
BUDGETS = {
    ("layer2", "Cluster", 4, "TCP"): [(55, 1, 7, 1.5, 1.5), (10, 0.3, 1, 0.3, 0.1), (32, 0.4, 1, 0.3, 0.5)],
    ("layer2", "Local", 6, "TCP"): [(55, 1, 7, 1.5, 1.5), (55, 1.7, 11, 0.3, 1.5), (42, 0.6, 4, 0.3, 0.5)],
    ("layer2", "Cluster", 4, "TCP UDP"): [(55, 1, 7, 2, 1.5), (10, 0.3, 1, 0.3, 0.1), (32, 0.4, 1, 0.3, 0.5)],
    ("bgp", "Local", 4, "TCP"): [(65, 3, 10, 3.5, 3.5), (18, 0.3, 1, 0.3, 0.5), (42, 0.4, 1, 0.3, 0.9)],
}
# A request to kube-proxy fits in one segment.
COUNTERS = """add table inet budgets; flush table inet budgets; add chain inet budgets out { type filter hook output priority 0; }
    add rule inet budgets out udp dport 7946 counter
    add rule inet budgets out tcp dport { 10249, 10256 } tcp flags & psh == psh counter"""


class Work:
    """Counts the QUANTITIES on all nodes."""

    def __init__(self, installation, stack):
        self.lab = lab = installation.lab
        self.pids = [pid for pod in installation.speakers() for pid in lab.pod_processes(pod)]
        for node in lab.nodes:
            lab.on(node, ["nft", COUNTERS])
            stack.callback(lab.on, node, "nft delete table inet budgets")
        self.monitors = [stack.enter_context(Background(["nft", "monitor"], netns=lab.netns(node))) for node in lab.nodes]

    def read(self):
        """The keys are a quantity and its source, because a thread's count disappears when it exits."""
        counts = collections.Counter()
        for file in (file for pid in self.pids for file in pathlib.Path(f"/proc/{pid}/task").glob("*/status")):
            with contextlib.suppress(OSError):
                counts["wakeups", file] = int(re.search(r"(?m)^voluntary_ctxt_switches:\t(\d+)", file.read_text())[1])
        for node, monitor in zip(self.lab.nodes, self.monitors, strict=True):
            monitor.require_running()
            # The monitor shows the name of the thread.
            counts["nftables commits", node] = len(re.findall(r"new generation .*\(nftables\)", monitor.output))
            packets = re.findall(r"packets (\d+)", self.lab.on(node, "nft list table inet budgets"))
            counts["gossip messages", node], counts["requests to kube-proxy", node] = map(int, packets)
        return counts

    def of(self, change):
        """Returns the QUANTITIES for one speaker and one call of `change`."""
        with reports.counting_writes(self.lab.api) as writes:
            before, start = self.read(), time.monotonic()
            for number in range(SERVICE_COUNT):
                change(number)
                time.sleep(max(0, start + (number + 1) * CHANGE_SECONDS - time.monotonic()))
            time.sleep(SETTLING_SECONDS)
            differences = self.read() - before
        totals = collections.Counter({"writes to the API server": writes.total()})
        for (quantity, _), count in differences.items():
            totals[quantity] += count
        return [totals[quantity] / len(self.pids) / SERVICE_COUNT for quantity in QUANTITIES]


def changes(installation, pool, policy, version, protocols):
    lab, api = installation.lab, installation.api
    pods = {pod["spec"]["nodeName"]: pod["metadata"]["name"] for pod in api.list("Pod")}
    for pod in pods.values():
        api.patch("Pod", pod, metadata={"labels": {f"new-{number}": "true" for number in range(SERVICE_COUNT)}})

    def address(number):
        return lab.address(5 + number, version) if pool == "layer2" else ROUTED[4].replace("0/24", str(5 + number))

    def create(number):
        spec = {"loadBalancerIP": address(number), "ipFamilies": [f"IPv{version}"], "selector": {f"new-{number}": "true"}}
        ports = [{"name": name.lower(), "protocol": name, "port": 80, "targetPort": 8080} for name in protocols.split()]
        installation.create_service(f"new-{number}", pool, policy, ports=ports, **spec)
        # Each earlier attempt would wake the speakers with a request for the address.
        time.sleep(1.5)
        wait_until(lambda: connects(address(number)), f"{address(number)} accepts a connection")

    def remove_endpoint(number):
        api.patch("Pod", pods[lab.default_owner(address(number))], metadata={"labels": {f"new-{number}": None}})

    return {"creation": create, "endpoint change": remove_endpoint, "deletion": lambda n: api.delete("Service", f"new-{n}")}


@pytest.mark.timeout(900)
def test_everyday_changes_stay_within_their_budgets(installation, record_property):
    installation.serve(holdTime=None)
    time.sleep(45)  # Handover's probes become rare.
    exceeded = []
    with contextlib.ExitStack() as stack:
        work = Work(installation, stack)
        rest = work.of(lambda _: None)
        for case, budgets in BUDGETS.items():
            for (title, change), limits in zip(changes(installation, *case).items(), budgets, strict=True):
                counts = [round(count - base, 1) for count, base in zip(work.of(change), rest, strict=True)]
                record_property("note", f"{case}, {title}: {counts}")
                rows = zip(QUANTITIES, counts, limits, strict=True)
                exceeded += [f"{case}, {title}: {count} {name}, not {budget}" for name, count, budget in rows if count > budget]
    assert not exceeded
