"""No event costs more traffic than the guide promises, than upstream_losses.tsv records, or than our_losses.tsv records.

With METALLB_UPDATE_GOLDEN=1, each test first rewrites its row in the table of the implementation that it runs.
"""

import fcntl
import itertools
import os
import pathlib
import statistics

import pytest

from traffic.events import CLUSTERS, FILTERS, STREAMS, Event, Loss

DIRECTORY = pathlib.Path(__file__).parent
TABLES = {"ours": DIRECTORY / "our_losses.tsv", "upstream": DIRECTORY / "upstream_losses.tsv"}
IS_RECORDING = os.environ.get("METALLB_UPDATE_GOLDEN") == "1"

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
    # Sites that can drop what connection handover forwards, or what the bypass translates.
    ([3], ["label", "drain"], ["one"], [4], FILTERS),
    ([3], ["carrier"], ["one"], [10], FILTERS),
]
EVENTS = list(
    dict.fromkeys([*REGRESSIONS, *POSTPONED, *(Event(*values) for line in MATRIX for values in itertools.product(*line))])
)


def case(event, tier):
    name = f"{event}-regression-{REGRESSIONS[event]}" if event in REGRESSIONS else str(event)
    labs = [] if event.nodes == 3 else [pytest.mark.lab(nodes=event.nodes)]
    return pytest.param(event, id=name, marks=[getattr(pytest.mark, tier), *labs])


def read_rows(table):
    return {name: cells for name, *cells in map(str.split, table.read_text().splitlines()[1:])}


def recorded(implementation, event):
    cells = (cell.split("/") for cell in read_rows(TABLES[implementation])[str(event)])
    return {name: Loss(int(streams), float(seconds)) for name, (streams, seconds) in zip(STREAMS, cells, strict=True)}


def record(implementation, event, losses):
    table = TABLES[implementation]
    with table.open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        rows = read_rows(table) | {str(event): map(str, losses.values())}
        lines = [["event", *STREAMS], *([name, *rows[name]] for name in sorted(map(str, EVENTS)) if name in rows)]
        table.write_text("".join("\t".join(line) + "\n" for line in lines))


def ends_with_two_owners(event):
    """Whether two nodes briefly reply after all links return. That breaks the streams whose packets arrive meanwhile."""
    return event.scope == "all" and event.fault == "carrier" and event.seconds >= 6


def is_random(event):
    """Whether a race decides if streams break."""
    # Each speaker sees the Nodes change one after another, and may announce an address in between.
    changes_all_nodes = event.scope == "all" and event.fault == "label"
    return changes_all_nodes or ends_with_two_owners(event)


def measure(lab, implementation, event):
    """Returns the Loss of each Service. A random event runs three times: the worst is recorded, and the median is returned."""

    def combine(function):
        return {service: Loss(*map(function, zip(*(run[service] for run in runs)))) for service in STREAMS}

    cluster = lab.share(CLUSTERS[implementation])
    runs = [cluster.measure(event) for _ in range(3 if is_random(event) else 1)]
    print("row:", event, *combine(max).values())
    if IS_RECORDING:
        record(implementation, event, combine(max))
    return combine(statistics.median)


def is_promised_no_reset(event, service):
    """The promises of docs/operations/failover.md."""
    if event.then or event.setting:
        return False
    if event.fault in ("carrier", "second_carrier", "blocked_port", "lost_address"):
        return event.seconds <= 3
    if event.fault in ("crash", "restart"):
        return event.seconds < (15 if service.startswith("bgp") else 30)
    return event.fault in ("api_server", "blocked_gossip", "unavailable")


def with_noise(service, loss):
    """Chance decides how many streams use a certain node or Pod, but one broken stream is more than none."""
    return Loss(loss.streams and loss.streams + STREAMS[service] // 2, 1.25 * loss.seconds + 2)


def leaves_failed_link(event, service):
    """Whether the address leaves a single failed node or link, which it does after 3.5 s."""
    fault = event.then or event.fault
    loses_link = fault in ("carrier", "blocked_port") or (fault, service) == ("second_carrier", "second")
    return loses_link and not service.startswith("bgp") and event.scope == "one" and event.seconds > 3


def upstream_limit(event, service, upstream):
    """Allows as much as upstream loses. The three exceptions are the trade-offs in docs/operations/failover.md."""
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
    if leaves_failed_link(event, service) and not upstream.streams:
        # The move resets the streams, but must end the outage.
        return Loss(STREAMS[service], min(seconds, 6))
    return Loss(streams, seconds)


def limit(event, service):
    """Returns the largest acceptable loss."""
    upstream = upstream_limit(event, service, recorded("upstream", event)[service])
    ours = with_noise(service, recorded("ours", event)[service])
    if is_promised_no_reset(event, service):
        streams = 0
    elif leaves_failed_link(event, service) or ends_with_two_owners(event):
        # Streams survive only by chance, if the address is back with its owner before TCP retransmits.
        streams = upstream.streams
    else:
        streams = min(upstream.streams, ours.streams)
    # The phase of the probes decides when a postponed move ends, so one recorded duration is no limit.
    seconds = upstream.seconds if event in POSTPONED else min(upstream.seconds, ours.seconds)
    return Loss(streams, 2 * seconds if REGRESSIONS.get(event) in IN_CI else seconds)


def assert_within_limits(losses, event):
    excess = []
    for service, ours in losses.items():
        most = limit(event, service)
        print(line := f"{service}: {ours}, limit {most}")
        if ours.streams > most.streams or ours.seconds > most.seconds:
            excess.append(line)
    assert not excess, "broken streams/seconds of failed connections"


@pytest.mark.parametrize("event", [case(event, "ci" if REGRESSIONS.get(event) in IN_CI else "release") for event in EVENTS])
def test_no_more_is_lost_than_with_upstream(lab, event):
    assert_within_limits(measure(lab, "ours", event), event)


@pytest.mark.parametrize("event", [case(event, "upstream") for event in EVENTS])
def test_upstream_is_measured_and_its_improvements_are_reported(lab, event, record_property):
    losses = measure(lab, "upstream", event)
    for service, loss in recorded("upstream", event).items():
        if loss.seconds > with_noise(service, losses[service]).seconds:
            record_property("note", f"{service}: upstream lost {losses[service]}, but the table has {loss}; record it again")
