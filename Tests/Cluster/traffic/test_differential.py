"""No event costs more traffic than it does with upstream, whose results are in upstream_losses.tsv.

With METALLB_UPDATE_GOLDEN=1, each test with upstream first rewrites its own row of that table.
"""

import fcntl
import functools
import itertools
import os
import pathlib

import pytest

from traffic.events import STREAMS, Cluster, Event, Loss

TABLE = pathlib.Path(__file__).with_name("upstream_losses.tsv")
CLUSTERS = {name: functools.partial(Cluster, implementation=name) for name in ("ours", "upstream")}

REGRESSIONS = {
    Event(3, "carrier", "all", 4): "switch_restarts",
    Event(3, "second_carrier", "staggered", 8): "ports_return_one_by_one",
    Event(3, "taint", "one", 17): "taint_evicts_the_speaker",
    Event(2, "kill", "one", 20): "kubernetes_is_killed",
    Event(3, "address_elsewhere", "one", 6, "vlan"): "another_node_gains_an_address",
    Event(3, "restart", "one", 8, "renamed_vlan"): "interface_names_differ",
    Event(3, "lost_pod_routes", "one", 16, "host_backends"): "probes_miss_the_pod_network",
    Event(3, "lost_ipv6_address", "one", 0.2): "duplicate_address_detection",
    Event(3, "balanced", "one", 8, "renamed_vlan", then="restart"): "recorded_owner_has_other_interface_names",
}
# A node fails while a move is postponed. The values are the additional seconds of failed connections.
POSTPONED = {
    Event(3, "restart", "one", 10, then="carrier"): 4,
    Event(3, "blocked_gossip", "one", 10, then="carrier"): 4,
    Event(3, "crash", "one", 22, then="kill"): 16,
    # A probe can reach the node's own Pod. Two thirds of the connections then fail until 30 s after the first fault.
    Event(3, "unavailable", "one", 40, then="lost_pod_routes"): 16,
}
# A busy machine prolongs a fault, which breaks no stream in these events. Their outages get a more generous limit.
IN_CI = {"ports_return_one_by_one", "another_node_gains_an_address"}
# Each line stands for all combinations of its node counts, faults, scopes and durations. The durations surround the tolerated
# outage (3 to 3.5 s), memberlist's timeout (about 6 s), BGP's restart time (15 s) and the wait for a speaker (30 s).
MATRIX = [
    ([3, 2], ["carrier"], ["one", "all"], [2, 4, 10]),
    ([3, 2], ["carrier"], ["all"], [6]),
    ([3, 2], ["blocked_port"], ["one", "all"], [2, 4]),
    ([3, 2], ["second_carrier"], ["one", "staggered"], [8]),
    ([3, 2], ["carrier", "restart"], ["turns"], [2]),
    ([3, 2], ["crash", "reboot"], ["one"], [10]),
    ([3, 2], ["router"], ["one", "all"], [4]),
    ([3, 2], ["label", "drain"], ["one"], [4]),
    ([2], ["second_carrier", "lost_address"], ["one", "all", "turns"], [2]),
    ([2], ["lost_address"], ["one", "all"], [5]),
    ([2], ["api_server", "unavailable"], ["one", "all"], [4]),
    ([2], ["crash", "restart"], ["all"], [2]),
    ([2], ["taint", "shutdown"], ["one"], [4]),
    ([2], ["label"], ["all", "turns"], [2]),
    ([3], ["blocked_gossip", "kill"], ["one"], [10]),
    ([2], ["restart"], ["one"], [20, 33]),
    ([2], ["taint", "drain", "kill", "reboot"], ["all", "turns"], [4]),
    ([3], ["second_carrier"], ["staggered"], [4], [""], ["new_speaker"]),
    ([3], ["taint", "reboot"], ["all", "turns"], [4]),
]
EVENTS = list(
    dict.fromkeys([*REGRESSIONS, *POSTPONED, *(Event(*values) for line in MATRIX for values in itertools.product(*line))])
)


def case(event, tier):
    name = f"{event}-regression-{REGRESSIONS[event]}" if event in REGRESSIONS else str(event)
    labs = [] if event.nodes == 3 else [pytest.mark.lab(nodes=event.nodes)]
    return pytest.param(event, id=name, marks=[getattr(pytest.mark, tier), *labs])


def read_rows():
    return {name: cells for name, *cells in map(str.split, TABLE.read_text().splitlines()[1:])}


def recorded(event):
    cells = (cell.split("/") for cell in read_rows()[str(event)])
    return {name: Loss(int(streams), float(seconds)) for name, (streams, seconds) in zip(STREAMS, cells, strict=True)}


def record(event, losses):
    with TABLE.open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        rows = read_rows() | {str(event): map(str, losses.values())}
        lines = [["event", *STREAMS], *([name, *rows[name]] for name in sorted(map(str, EVENTS)) if name in rows)]
        TABLE.write_text("".join("\t".join(line) + "\n" for line in lines))


def with_noise(service, loss):
    """Chance decides how many streams use a certain node or Pod, but one broken stream is more than none."""
    return Loss(loss.streams and loss.streams + STREAMS[service] // 2, 1.25 * loss.seconds + 2)


def limit(event, service, upstream):
    """Returns the largest acceptable loss. The three exceptions are the trade-offs in docs/operations/failover.md."""
    is_routed = service.startswith("bgp")
    fails_without_speaker = event in POSTPONED and event.fault in ("crash", "restart")
    if is_routed and (event.fault in ("kill", "reboot") or fails_without_speaker):
        # The router sends the node its share of the traffic until the restart time expires.
        # The restart time is 15 s, and the lab's router takes up to 18 s to remove the route.
        share = 1 if event.scope == "turns" else 1 / event.nodes
        return with_noise(service, Loss(upstream.streams, upstream.seconds + 18 * share))
    streams, seconds = with_noise(service, upstream)
    if event in POSTPONED:
        return Loss(streams, seconds + POSTPONED[event] / (event.nodes if is_routed else 1))
    loses_link = event.fault in ("carrier", "blocked_port") or (event.fault, service) == ("second_carrier", "second")
    if not is_routed and loses_link and event.scope == "one" and event.seconds > 3 and not upstream.streams:
        # An address leaves a single failed node or link after 3.5 s. That resets its streams, but must end the outage.
        return Loss(STREAMS[service], min(seconds, 6))
    return Loss(streams, 2 * seconds if REGRESSIONS.get(event) in IN_CI else seconds)


@pytest.mark.parametrize("event", [case(event, "ci" if REGRESSIONS.get(event) in IN_CI else "release") for event in EVENTS])
def test_no_more_is_lost_than_with_upstream(lab, event):
    losses = lab.share(CLUSTERS["ours"]).measure(event)
    excess = []
    for service, upstream in recorded(event).items():
        ours, most = losses[service], limit(event, service, upstream)
        print(line := f"{service}: {ours}, upstream {upstream}, limit {most}")
        if ours.streams > most.streams or ours.seconds > most.seconds:
            excess.append(line)
    assert not excess, "broken streams/seconds of failed connections"


@pytest.mark.parametrize("event", [case(event, "upstream") for event in EVENTS])
def test_upstream_is_measured_and_its_improvements_are_reported(lab, event, record_property):
    losses = lab.share(CLUSTERS["upstream"]).measure(event)
    if os.environ.get("METALLB_UPDATE_GOLDEN") == "1":
        record(event, losses)
    for service, loss in recorded(event).items():
        if loss.seconds > with_noise(service, losses[service]).seconds:
            record_property("note", f"{service}: upstream lost {losses[service]}, but {TABLE.name} has {loss}; record it again")
