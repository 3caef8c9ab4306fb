"""The status objects outlive a speaker's Pod while it is replaced, but not for longer. The garbage collector is real."""

import collections
import contextlib
import json
import time

import pytest

from harness import NAMESPACE, faults
from harness.api import metallb_object
from harness.commands import Background, run
from harness.waiting import seconds_until, wait_until

pytestmark = pytest.mark.release

SERVICE_STATUSES = ["ServiceL2Status", "ServiceBGPStatus"]
# The kinds that the speakers write, or that the controller writes in response.
REPORTS = [*SERVICE_STATUSES, "ConfigurationState", "BGPPeer", "Event"]
NODE = "node-2"


def announce(installation, count, placement="Hash"):
    """Announces Services from every node over BGP, and from NODE on layer 2."""
    api = installation.api
    installation.create_bgp_pool()
    selectors = [{"matchLabels": {"kubernetes.io/hostname": NODE}}]
    api.apply(
        metallb_object(
            "L2Advertisement", "bgp", ipAddressPools=["bgp"], nodeSelectors=selectors, extensions={"placement": placement}
        )
    )
    installation.deploy(replicas=1)
    for index in range(count):
        installation.create_service(f"web-{index}", "bgp", ipFamilyPolicy="SingleStack")

    def events():
        return len(api.list("Event", "default", fields="reason=nodeAssigned"))

    nodes = len(installation.lab.nodes)
    wait_until(lambda: statuses(api) == [count, count] and events() >= count * (nodes + 1), "all is reported", 240, 1)


def statuses(api):
    """The number of NODE's status objects of each kind."""
    return [sum("status" in item for item in api.list(kind, NAMESPACE, f"metallb.io/node={NODE}")) for kind in SERVICE_STATUSES]


@contextlib.contextmanager
def counting_writes(api):
    """Yields a counter, which has the number of MetalLB's writes of each kind once the block has ended."""
    writes = collections.Counter()
    with contextlib.ExitStack() as stack:
        watches = {}
        for kind in REPORTS:
            path = api.path(kind, None, "", "v1" if kind == "Event" else None)
            version = api.request("GET", path, limit=1)["metadata"]["resourceVersion"]
            command = ["kubectl", "get", "--raw", f"{path}?watch=true&resourceVersion={version}"]
            watches[kind] = stack.enter_context(Background(command))
        yield writes
        for kind, watch in watches.items():
            for change in map(json.loads, watch.read()):
                print(kind, change["type"], change["object"].get("message", ""))
                writes[kind] += kind != "Event" or "metallb" in change["object"]["source"].get("component", "")


@pytest.mark.timeout(900)
@pytest.mark.parametrize("count, placement", [pytest.param(20, "Hash", marks=pytest.mark.ci), (200, "Hash"), (20, "Balanced")])
def test_a_replacement_writes_nothing_for_unchanged_services(lab, installation, count, placement, record_property):
    announce(installation, count, placement)
    with counting_writes(lab.api) as writes:
        installation.replace_speakers(NODE)
        [pod] = installation.speakers(NODE)

        def is_adopted():
            owners = lab.api.get("ConfigurationState", f"speaker-{NODE}")["metadata"]["ownerReferences"]
            return [owner["uid"] for owner in owners] == [pod["metadata"]["uid"]]

        wait_until(is_adopted, "the new speaker owns the state")
        lab.wait_for_routes(lab.api.wait_for_addresses("web-0"))
        # The release run also waits until the controller would have given up on the replacement.
        time.sleep(5 if count == 20 else 35)
    record_property("note", f"{writes.total()} writes: {dict(+writes)}")
    assert statuses(lab.api) == [count, count]
    assert [writes[kind] for kind in SERVICE_STATUSES] == [0, 0]
    assert writes.total() <= 10


def test_a_change_during_the_replacement_is_reported(lab, installation):
    announce(installation, 2)
    with faults.without_scheduler(lab):
        installation.delete_speakers(NODE)
        lab.api.delete("Service", "web-0")
    wait_until(lambda: statuses(lab.api) == [1, 1], "only the remaining Service has statuses", 25)
    lab.api.delete("MetalLB", "metallb")
    wait_until(lambda: statuses(lab.api) == [0, 0], "uninstalling deletes the statuses", 25)


def test_statuses_are_not_counted_and_then_deleted_if_no_replacement_starts(lab, installation):
    announce(installation, 1)
    with faults.without_scheduler(lab):
        installation.delete_speakers(NODE)
        wait_until(lambda: lab.api.list("Pod", NAMESPACE, "component=speaker", "status.phase=Pending"), "a Pod is pending")
        assert NODE not in installation.cli.attempt("status services").stdout.partition("web-0")[2].splitlines()[0]
        assert statuses(lab.api) == [1, 1]
        assert seconds_until(lambda: statuses(lab.api) == [0, 0], "the statuses are deleted") < 40
    wait_until(lambda: statuses(lab.api) == [1, 1], "the late speaker reports again")


def test_statuses_are_deleted_when_the_speaker_leaves_its_node(lab, installation):
    announce(installation, 1)
    run(f"kubectl taint node {NODE} example.org/retired:NoExecute")
    try:
        wait_until(lambda: not installation.speakers(NODE), "the speaker is gone")
        assert seconds_until(lambda: statuses(lab.api) == [0, 0], "the statuses are deleted") < 15
    finally:
        run(f"kubectl taint node {NODE} example.org/retired-")
