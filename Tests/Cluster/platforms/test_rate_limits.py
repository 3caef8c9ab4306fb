"""Runs the controller with an API server that limits the rate of requests."""

import collections
import itertools
import json
import time

import pytest

from guarantees.proxy import Proxy, Rule
from harness import BINARIES, UPSTREAM
from harness.api import LOAD_BALANCER_SPEC, new_object
from harness.speakers import component_command, component_environment, create_configuration
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.control_plane(lan="198.51.100.1/24")]

RETRY_AFTER_SECONDS = 2


class Throttling(Rule):
    """Rejects the first attempt of each write, and records the times of all attempts."""

    def __init__(self):
        status = {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "TooManyRequests", "code": 429}
        super().__init__("answer", [], value=(429, json.dumps(status).encode(), [f"Retry-After: {RETRY_AFTER_SECONDS}"]))
        self.times = collections.defaultdict(list)

    def selects(self, client, line):
        # Independent reads and access reviews can have the same first line.
        if line.startswith("GET") or "accessreviews" in line:
            return False
        self.times[line].append(time.monotonic())
        return len(self.times[line]) == 1


@pytest.mark.parametrize(
    "path", [pytest.param(BINARIES / "metallb", id="ours"), pytest.param(UPSTREAM, id="upstream", marks=pytest.mark.upstream)]
)
def test_the_controller_repeats_no_write_before_retry_after(control_plane, path):
    assert path, "set METALLB_UPSTREAM to a directory with upstream's controller binary"
    create_configuration(control_plane)
    control_plane.create_pod("controller", "node", control_plane.address, "controller")
    control_plane.api.apply(new_object("v1", "Service", "web", spec=LOAD_BALANCER_SPEC))
    throttling = Throttling()

    def delays():
        times = throttling.times.copy()
        return {line: later - first for line in times for first, later in itertools.pairwise(times[line][:2])}

    with Proxy(control_plane, ["controller"]) as proxy, proxy.applying(throttling):
        environment = component_environment("controller", control_plane.address, has_gossip=False)
        environment["KUBECONFIG"] = control_plane.write_kubeconfig("proxied", server=proxy.urls["controller"])
        with control_plane.start("controller", [*component_command(path, "controller"), "--webhook-mode=disabled"], environment):
            control_plane.api.wait_for_addresses("web")
            wait_until(lambda: any("/events" in line for line in delays()), "the creation of an Event is repeated")
    assert any("/services/web" in line for line in delays())
    assert {line: delay for line, delay in delays().items() if delay < RETRY_AFTER_SECONDS} == {}
