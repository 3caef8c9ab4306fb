"""Runs speakers of different releases together, while a client counts the nodes that reply for each address."""

import concurrent.futures
import contextlib
import dataclasses
import hashlib
import socket
import threading
import time

import pytest

from harness import BINARIES, MIGRATED_VERSIONS, NAMESPACE, PREVIOUS_BINARY, upstream_directory
from harness.api import new_object
from harness.cli import CLI
from harness.commands import CommandError
from harness.speakers import SpeakerNetwork, create_configuration, find_owners, node_address
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.control_plane(lan="198.51.100.1/24")]

OURS = BINARIES / "metallb"
NODES = (1, 2, 3)
# It has the length of a generated secret, so every release pads or hashes it.
SECRET = "bWl4ZWQtc3BlYWtlcnMtMQ"
# Gossip drops a member that it cannot reach after about six seconds.
OBSERVATION_SECONDS = 8
# When an address moves, the previous owner replies until it receives an announcement of the new owner, for at most this long.
TRANSFER_SECONDS = 3


@pytest.fixture
def network(control_plane):
    create_configuration(control_plane)
    control_plane.write("gossip/secretkey", SECRET)
    network = SpeakerNetwork(control_plane)
    network.create_nodes(NODES)
    return network


def start_speaker(network, path, node, arguments=()):
    """Waits for the gossip port, because upstream's speakers that start together can miss each other for a minute."""
    speaker = network.start_speaker(path, node, arguments)

    def is_listening():
        speaker.require_running()
        socket.create_connection((node_address(node), 7946)).close()
        return True

    wait_until(is_listening, f"the speaker on node {node} gossips", tolerating=OSError)
    return speaker


def elected_owner(address):
    return min(NODES, key=lambda node: hashlib.sha256(f"n{node}#{address}".encode()).digest())


@dataclasses.dataclass
class AddressSeconds:
    in_transfer: float = 0
    with_two_owners: float = 0
    without_owner: float = 0


@contextlib.contextmanager
def counting_owners(addresses):
    total = AddressSeconds()
    is_done = threading.Event()

    def count():
        overlaps = dict.fromkeys(addresses, 0)
        while not is_done.is_set():
            start = time.monotonic()
            replies = find_owners(addresses, 0.2)
            seconds = time.monotonic() - start
            for address, nodes in replies.items():
                if not nodes:
                    total.without_owner += seconds
                elif len(nodes) == 1:
                    overlaps[address] = 0
                elif overlaps[address] < TRANSFER_SECONDS:
                    overlaps[address] += seconds
                    total.in_transfer += seconds
                else:
                    total.with_two_owners += seconds

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        counter = pool.submit(count)
        try:
            yield total
        finally:
            is_done.set()
        counter.result()


@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    "other",
    [
        *(pytest.param(upstream_directory(version), id=version, marks=pytest.mark.upstream) for version in MIGRATED_VERSIONS),
        pytest.param(PREVIOUS_BINARY, id="older-binary", marks=pytest.mark.needs("previous-release")),
    ],
)
def test_addresses_keep_one_owner_while_speakers_are_replaced_in_both_directions(network, other, record_property):
    assert other, "set METALLB_UPSTREAM to a directory with upstream's speaker binary"
    addresses = network.create_services(range(12))
    owners = {address: {elected_owner(address)} for address in addresses}
    assert set.union(*owners.values()) == set(NODES)
    speakers = {node: start_speaker(network, other, node) for node in NODES}
    wait_until(lambda: find_owners(addresses) == owners, "each address has its elected owner")

    for direction, path in (f"from {other.name}", OURS), (f"to {other.name}", other):
        changed = set()
        with counting_owners(addresses) as total:
            for node in NODES:
                speakers[node].stop()
                speakers[node] = start_speaker(network, path, node)
                # Other speakers can reply for a node whose speaker is restarting, so ARP does not show that it is back.
                wait_until(
                    lambda: network.metric(node, "metallb_speaker_announced"),
                    f"the speaker on node {node} announces",
                    interval=0.5,
                    tolerating=CommandError,
                )
                time.sleep(OBSERVATION_SECONDS)
                changed |= {address for address, nodes in find_owners(addresses).items() if nodes != owners[address]}
        result = (
            f"{direction}: {total.with_two_owners:.1f} address-seconds with two owners, {total.without_owner:.1f} with none, "
            f"{len(changed)} of {len(addresses)} addresses with other owners; two nodes replied for {total.in_transfer:.1f} during transfers"
        )
        record_property("note", result)
        assert not changed, result
        assert total.with_two_owners == 0, result
        # Twelve addresses move once, and each would have no owner for six seconds if a leave message were lost.
        assert total.without_owner < 10, result


def test_status_reports_different_secrets_instead_of_a_blocked_port(network):
    network.create_services(range(3))
    labels = {"app": "metallb", "component": "speaker"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "speaker", "image": "none"}]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    network.api.apply(new_object("apps/v1", "DaemonSet", "speaker", NAMESPACE, labels, spec=spec))
    network.plane.mark_rolled_out("DaemonSet", "speaker", nodes=len(NODES))
    network.plane.write("other/secretkey", SECRET[::-1])
    for node in 1, 2:
        start_speaker(network, OURS, node)
    cli = CLI()

    def partitions():
        return [problem for problem in cli.report("status")["problems"] if problem["reason"] == "SpeakersPartitioned"]

    with start_speaker(network, OURS, 3, ["--ml-secret-key-path=other"]):
        [problem] = wait_until(partitions, "status reports the partition", 60, interval=2)
        assert "gossip key" in problem["message"] and "n3" in problem["message"]
        assert "7946" not in str(problem)
    start_speaker(network, OURS, 3)
    wait_until(lambda: not partitions(), "status no longer reports the partition", 60, interval=2)
