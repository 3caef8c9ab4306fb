"""The status objects outlive a speaker's Pod while it is replaced, but not for longer. The garbage collector is real."""

import time

import pytest

from harness import NAMESPACE, faults
from harness.api import metallb_object
from harness.commands import run
from harness.reports import NODE, SERVICE_STATUSES, announce, counting_writes, statuses
from harness.waiting import seconds_until, wait_until

pytestmark = pytest.mark.release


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


def test_a_withdrawal_is_reported_before_the_new_speaker_has_a_session(lab, installation):
    announce(installation, 2)
    with faults.dropping(lab, f"iifname {NODE} tcp dport 179"):
        installation.replace_speakers(NODE)
        lab.api.delete("Service", "web-0")
        wait_until(lambda: statuses(lab.api) == [1, 1], "only the remaining Service has statuses", 15)


def test_a_new_speaker_does_not_wait_for_a_peer_that_no_longer_gets_the_routes(lab, installation):
    announce(installation, 1)
    lab.api.patch("BGPAdvertisement", "bgp", spec={"peers": ["router"]})
    lab.api.apply(metallb_object("BGPPeer", "former", myASN=64513, peerASN=64512, peerAddress=lab.host_address("client")))

    def current():
        [item] = lab.api.list("ServiceBGPStatus", NAMESPACE, f"metallb.io/node={NODE}")
        return item

    with faults.without_scheduler(lab):
        installation.delete_speakers(NODE)
        lab.api.patch("ServiceBGPStatus", current()["metadata"]["name"], status={"peers": ["former", "router"]})
    wait_until(lambda: current()["status"]["peers"] == ["router"], "the status has only the current peer", 25)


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
