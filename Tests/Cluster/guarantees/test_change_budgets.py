"""Counts the work that everyday changes cause in a speaker. Benchmarks/changes.py measures its CPU time."""

import collections
import contextlib
import pathlib
import re
import time

import pytest

from harness.traffic import connects
from harness.waiting import wait_until

pytestmark = pytest.mark.release
SERVICE_COUNT = 6
# kube-proxy needs two syncs for a new Service.
CHANGE_SECONDS = 2.5
# The last gratuitous frames and checks follow within this time.
SETTLING_SECONDS = 5
# The wakeups of one speaker, in addition to those at rest.
BUDGETS = {"new Service": 68, "deletion": 38}
STATUS = re.compile(r"Name:\t(.*?)\n.*^voluntary_ctxt_switches:\t(\d+)", re.DOTALL | re.MULTILINE)


class Wakeups:
    """Counts how often the threads of the speakers have slept."""

    def __init__(self, lab):
        self.pids = lab.node_processes("speaker")

    def read(self):
        counts = collections.Counter()
        for pid in self.pids:
            for file in pathlib.Path(f"/proc/{pid}/task").glob("*/status"):
                with contextlib.suppress(OSError):
                    name, count = STATUS.search(file.read_text()).groups()
                    counts[file, name] = int(count)
        return counts

    def during(self, changes):
        """Returns the mean of the speakers for each thread name."""
        before, start = self.read(), time.monotonic()
        for number, change in enumerate(changes, 1):
            change()
            time.sleep(max(0, start + number * CHANGE_SECONDS - time.monotonic()))
        time.sleep(SETTLING_SECONDS)
        counts = collections.Counter()
        for (_, name), count in (self.read() - before).items():
            counts[name] += count / len(self.pids) / len(changes)
        return counts


def test_a_change_wakes_a_speaker_only_a_few_times(lab, installation, record_property):
    installation.serve()
    time.sleep(15)
    wakeups, numbers = Wakeups(lab), range(SERVICE_COUNT)
    delays = []

    def create(number):
        address, start = lab.address(5 + number), time.monotonic()
        installation.create_service(f"new-{number}", "layer2", "Cluster", loadBalancerIP=address)
        wait_until(lambda: connects(address, timeout=0.01), f"{address} accepts a connection", interval=0.002)
        delays.append(round(time.monotonic() - start, 2))

    rest = wakeups.during([lambda: None for _ in numbers])
    counts = {
        "new Service": wakeups.during([lambda number=number: create(number) for number in numbers]),
        "deletion": wakeups.during([lambda number=number: lab.api.delete("Service", f"new-{number}") for number in numbers]),
    }
    totals = {change: round(count.total() - rest.total()) for change, count in counts.items()}
    threads = {change: {name: round(value) for name, value in (count - rest).items()} for change, count in counts.items()}
    record_property("note", f"wakeups: {totals}, by thread: {threads}; seconds to the first reply: {delays}")
    assert all(totals[change] <= budget for change, budget in BUDGETS.items()), threads
