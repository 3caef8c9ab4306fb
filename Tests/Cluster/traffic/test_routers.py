"""The files in samples/routers with the routers of Debian 12 and 13, which all peer with the same nodes at the same time.

Pass `-s` to see the times for docs/configuration/routers.md.
"""

import collections
import concurrent.futures
import contextlib
import logging
import re
import signal
import time

import pytest
import yaml

from harness import ROOT, faults
from harness.api import metallb_object
from harness.installation import WITHOUT_HANDOVER, Installation
from harness.routers import ROUTERS, SAMPLES
from harness.traffic import Requests, Streams, connects, ip_version, repeating, wait_until_serving
from harness.waiting import wait_until, wait_until_empty

pytestmark = [
    pytest.mark.release,
    pytest.mark.lab(label="routers"),
    pytest.mark.needs("router:bookworm-frr", "router:trixie-frr"),
    pytest.mark.needs("router:bookworm-bird2", "router:trixie-bird2", "router:trixie-bird3"),
]
each_node = pytest.mark.parametrize("node", ["node-1", "node-2", "node-3"])

HOLD_TIME = 9
DEFAULT_SCAN_TIME = 60
# The fallbacks are BIRD's default scan time, and the hold timer, which expires 6 to 9 s after a crash.
REPAIR_LIMIT = DEFAULT_SCAN_TIME / 10


class Network:
    """A dual-stack Service for each router, which the client reaches only through that router."""

    def __init__(self, lab, cleanup):
        self.lab = lab
        self.installation = Installation(lab, extensions=WITHOUT_HANDOVER)
        self.routers = [kind(lab, cleanup, name, number) for number, (name, kind) in enumerate(ROUTERS.items(), 5)]
        self.installation.create_bgp_pool()
        self.installation.deploy()
        profile, peer, *_ = yaml.safe_load_all((ROOT / "samples/bgp.yaml").read_text())
        lab.api.apply(profile)
        self.addresses = {}
        for router in self.routers:
            spec = lab.api.get("BGPPeer", "router")["spec"] | peer["spec"] | {"peerAddress": router.addresses[4]}
            lab.api.apply(metallb_object("BGPPeer", router.name, **spec))
            self.addresses[router] = self.installation.expose(router.name, "bgp", "Local")
            for address in self.addresses[router]:
                route = f"{address} via {router.addresses[ip_version(address)]}"
                cleanup.enter_context(faults.ip_entry(lab, "client", "route", route))

    def next_hops(self, router):
        return router.next_hops(self.addresses[router])

    def wait_for_next_hops(self, nodes):
        def differences():
            return [(router.title, hops) for router in self.routers for hops in self.next_hops(router) if hops != set(nodes)]

        wait_until_empty(differences, f"all routers forward to {nodes}")

    def wait_until_healthy(self):
        self.wait_for_next_hops(self.lab.nodes)
        for router in self.routers:
            wait_until(lambda: router.bfd_sessions() == len(self.lab.nodes), f"BFD is up on {router.title}", interval=1)
            wait_until_serving(self.addresses[router])

    def age_routes(self):
        """Lets the routes outlive the hold time, and BIRD's next scan of the kernel's table."""
        protocols = re.findall(r"(?ms)^protocol kernel.*?^}", (SAMPLES / "bird.conf").read_text())
        settings = [re.search(r"scan time (\d+)", protocol) for protocol in protocols]
        time.sleep(max(HOLD_TIME, *(int(setting[1]) if setting else DEFAULT_SCAN_TIME for setting in settings)) + 1)


class Observation(contextlib.ExitStack):
    """Records each router's next hops, and opens connections through it. Times are in seconds since the start."""

    def __init__(self, network):
        super().__init__()
        self.network = network
        self.samples = {router: [] for router in network.routers}
        self.requests = {router: self.enter_context(Requests(network.addresses[router], 10, connects)) for router in self.samples}
        self.start = time.monotonic()
        for router in network.routers:
            self.enter_context(repeating(lambda router=router: self._sample(router), 0.1))

    def _sample(self, router):
        hops = self.network.next_hops(router)
        self.samples[router].append((time.monotonic() - self.start, hops))

    def wait_for_client(self):
        for requests in self.requests.values():
            requests.wait_for_recovery(10)

    def dropped_nodes(self, router):
        """Returns the nodes that were missing from a route at any time."""
        return {node for _, routes in self.samples[router] for hops in routes for node in set(self.network.lab.nodes) - hops}

    def removal_time(self, router, node):
        """Returns when the node left the routes of both IP versions for the last time."""
        samples = self.samples[router]
        last_seen = max((second for second, routes in samples if node in set.union(*routes)), default=0)
        return next(second for second, _ in samples if second > last_seen)


@pytest.fixture(scope="module")
def table():
    """Collects durations by event and router, and prints their ranges."""
    results = collections.defaultdict(lambda: collections.defaultdict(list))
    yield results
    for event, row in results.items():
        print(f"\n{event}:", *(f"{title}: {min(times):.1f} to {max(times):.1f} s" for title, times in row.items()), sep="\n  ")


@pytest.fixture
def network(lab, keep_on_failure):
    network = lab.share(Network)
    for router in network.routers:
        keep_on_failure(router)
    network.wait_until_healthy()
    network.age_routes()
    # A reused source port must not lead to a Pod that an earlier drain has deleted.
    lab.forget_connections()
    yield network
    network.wait_until_healthy()


def crash(network, node):
    """Finds the processes before the fault starts, so that the search does not count as repair time."""
    speaker = network.lab.processes(node, "speaker")
    kubelet = network.lab.processes(node, "kubelet")

    @contextlib.contextmanager
    def crashed():
        with faults.paused(kubelet), faults.isolated(network.lab, node):
            faults.send(signal.SIGKILL, speaker)
            yield

    return crashed()


@contextlib.contextmanager
def drain(network, node):
    api = network.lab.api
    with faults.changed(lambda value: api.patch("Node", node, spec={"unschedulable": value}), True, None):
        api.delete("Pod", labels="app=web", field_selector=f"spec.nodeName={node}")
        yield


@contextlib.contextmanager
def removal(network, node):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda router: router.remove(node), network.routers))
    yield
    for router in network.routers:
        router.restore()


@each_node
@pytest.mark.parametrize("event", [crash, drain, removal])
def test_every_router_stops_using_only_the_lost_node(lab, network, table, event, node):
    connections = {router: router.connections(excluding=node) for router in network.routers}
    prepared_event = event(network, node)
    with contextlib.ExitStack() as fault, Observation(network) as observation:
        fault.enter_context(prepared_event)
        network.wait_for_next_hops(set(lab.nodes) - {node})
        observation.wait_for_client()
    for router in network.routers:
        seconds = observation.removal_time(router, node)
        failures = observation.requests[router].failures()
        logging.info("%s removed %s after %.1f s; failed connections: %s", router.title, node, seconds, failures)
        table[event.__name__][router.title].append(seconds)
        assert observation.dropped_nodes(router) == {node}, router.title
        # A session can restart between two samples of the routes.
        assert len(router.connections(excluding=node) & connections[router]) == 2, router.title
        assert seconds < REPAIR_LIMIT, router.title
        assert all(second < REPAIR_LIMIT for second, _ in failures), router.title


@each_node
def test_every_router_keeps_forwarding_while_a_speaker_restarts(lab, network, node):
    # BIRD 2.0.12 ends a graceful restart when BFD goes down.
    [forgetful] = [router for router in network.routers if router.name == "bookworm-bird2"]
    addresses = [address for router in network.routers if router != forgetful for address in network.addresses[router]]
    with Streams(addresses, 6) as streams, Observation(network) as observation:
        with faults.without_scheduler(lab):
            network.installation.delete_speakers(node)
            time.sleep(3)  # Longer than the BFD detection time.
        network.wait_until_healthy()
        observation.wait_for_client()
        broken = streams.broken()
    dropped = {router.title: nodes for router in network.routers if (nodes := observation.dropped_nodes(router))}
    assert dropped == {forgetful.title: {node}}
    assert broken == {}
    for router in network.routers:
        assert observation.requests[router].failures() == [], router.title


def test_packet_loss_moves_no_connection_to_another_node(lab, network):
    """A retransmission timeout changes the hash of the client's socket and its IPv6 flow label."""
    with Streams(network.addresses[network.routers[0]]) as streams:
        faults.isolate_for(lab, "client", 1)
        assert streams.broken() == {}
