"""Runs the components with an API server and a gateway that limit the rate of what they receive."""

import collections
import itertools
import json
import time

import pytest

from guarantees.proxy import Proxy, Rule
from harness import BINARIES, UPSTREAM
from harness.api import LOAD_BALANCER_SPEC, new_object
from harness.commands import run
from harness.speakers import SpeakerNetwork, component_command, component_environment, create_configuration, find_owners
from harness.waiting import wait_until, wait_until_empty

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


def test_a_gateway_that_polices_arp_keeps_no_entry_for_a_dead_node(control_plane):
    create_configuration(control_plane)
    network = SpeakerNetwork(control_plane)
    network.create_nodes([1, 2])
    addresses = network.create_services(range(500))
    for node in 1, 2:
        network.start_speaker(BINARIES / "metallb", node)

    def addresses_of_node_2():
        owners = find_owners(addresses)
        is_settled = set(map(frozenset, owners.values())) == {frozenset({1}), frozenset({2})}
        return is_settled and [address for address in addresses if owners[address] == {2}]

    wait_until(addresses_of_node_2, "both nodes announce addresses", 120)
    time.sleep(12)  # The gratuitous frames of the start end.
    moving = wait_until(addresses_of_node_2, "each address has one owner")
    assert len(moving) > 200
    # The gateway sends no traffic, so only a gratuitous frame can update an entry.
    entries = (f"neighbor replace {address} dev lan lladdr 02:00:00:00:00:02 nud stale\n" for address in moving)
    run("ip -batch -", input="".join(entries))
    run("""nft 'add table arp gateway; add chain arp gateway in { type filter hook input priority 0; }
        add rule arp gateway in limit rate over 500/second burst 200 packets drop'""")
    control_plane.network.remove_host("n2")

    def stale_entries():
        macs = {entry["dst"]: entry.get("lladdr") for entry in json.loads(run("ip -json -4 neighbor show dev lan"))}
        return [address for address in moving if macs.get(address) != "02:00:00:00:00:01"]

    wait_until(lambda: stale_entries() != moving, "node 1 takes over", interval=0.5)
    # The frames end after ten seconds. An entry that they have missed would stay until it expires.
    wait_until_empty(stale_entries, "the gateway has the new owner of every address", 30)
