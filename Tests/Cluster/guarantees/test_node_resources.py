"""Tests the speaker with a low memory limit, a slow disk, a full log pipe, and hundreds of cores."""

import fcntl
import gzip
import json
import os
import re

import pytest

from harness import BINARIES, RELEASE_BINARIES, ROOT
from harness.commands import Background, run
from harness.limits import SmallNode, disk_waits, many_cores
from harness.speakers import SmallCluster, SpeakerNetwork, create_configuration, descriptor_count, find_owners, process_status
from harness.waiting import wait_until

DEBUG = BINARIES / "metallb"
RELEASE = RELEASE_BINARIES / "metallb"
pytestmark = pytest.mark.control_plane(lan="198.51.100.1/24")


@pytest.fixture
def network(control_plane):
    create_configuration(control_plane)
    network = SpeakerNetwork(control_plane)
    network.create_nodes([1, 2, 3])
    return network


def provoke_arp_replies(cluster):
    """Sends many requests, and returns how many replies node 1 has sent in total."""
    owned = [address for address, nodes in find_owners(cluster.addresses, wait=0.1).items() if 1 in nodes]
    for _ in range(10):
        find_owners(owned[:1] * 200, wait=0.05)
    return cluster.network.metric(1, "metallb_layer2_responses_sent")


@pytest.mark.ci
def test_a_speaker_keeps_working_while_nobody_reads_its_log(network, tmp_path):
    os.mkfifo(pipe := tmp_path / "log")
    with open(pipe, "r+b", buffering=0) as stalled_reader, SmallCluster(network, DEBUG) as cluster:
        stalled_reader.write(b"\n" * fcntl.fcntl(stalled_reader, fcntl.F_GETPIPE_SZ))
        # At this level, the threads for ARP and gossip also log.
        with network.start_speaker(DEBUG, 1, ["--log-level=debug"], ["sh", "-c", f'exec "$@" >{pipe}', "sh"]) as speaker:
            cluster.wait_for_speaker(speaker, timeout=60)
            # Each reply logs a line, and these lines overflow the speaker's queue of 2 MiB.
            wait_until(lambda: provoke_arp_replies(cluster) > 15_000, "the speaker has sent many replies", 400, interval=0)
            with Background(["cat", pipe]) as reader:
                reader.wait_for_output("dropped log lines")
                assert speaker.stop() == 0
                reader.wait_for_output("withdrew all announcements")
                messages = [json.loads(line)["msg"] for line in reader.read() if line]
    assert messages[0] == "starting"
    assert "member joined" in messages


@pytest.mark.release
@pytest.mark.needs("release-build")
@pytest.mark.parametrize("locked_bytes", [8 << 20, 64 << 10])
def test_a_speaker_works_in_24_mebibytes_whether_or_not_it_may_lock_pages(network, locked_bytes):
    with SmallCluster(network, RELEASE, bfd_interval=300) as cluster, SmallNode(RELEASE, 24, locked_bytes=locked_bytes) as node:
        with network.start_speaker(node.path, 1, wrapper=node.wrapper) as speaker:
            cluster.wait_for_speaker(speaker, timeout=30)
            for _ in range(10):
                cluster.exercise()
            assert "from Up to Down" not in cluster.bird.output
            assert ("cannot lock" in speaker.output) == (locked_bytes < 8 << 20)


@pytest.mark.release
@pytest.mark.needs("release-build")
def test_bfd_gossip_and_arp_do_not_wait_for_the_disk(network):
    with SmallCluster(network, RELEASE, bfd_interval=300) as cluster, SmallNode(RELEASE, 64, disk_megabytes_per_second=5) as node:
        with network.start_speaker(node.path, 1, wrapper=node.wrapper) as speaker:
            cluster.wait_for_speaker(speaker)
            before = disk_waits(speaker)
            assert [cluster.drops_bfd_after_eviction(node) for _ in range(5)] == [False] * 5
            waiting = {name for name, count in disk_waits(speaker).items() if count > before.get(name, 0)}
            assert waiting, "no pages were evicted"
            time_critical = {"bfd", "gossip", "layer2"}
            assert time_critical <= before.keys() - waiting, "the function order may be stale: run hack/bench function-order"


@pytest.mark.release
@pytest.mark.needs("release-build")
def test_time_critical_libc_functions_are_locked_for_every_processor():
    """glibc selects an implementation at startup, and the profile has only the one for Valgrind's processor."""
    order = gzip.decompress((ROOT / "hack/lib/function-order.gz").read_bytes()).decode()
    prefixes = tuple(re.findall(r"^(__[a-z\d]+_)(?:avx|fma|sse)", order.partition("locked_code_end")[0], re.MULTILINE))
    assert prefixes
    symbols = re.findall(r"^(\w+) [tT] (\w+)$", run(f"nm --no-sort {RELEASE}.debug"), re.MULTILINE)
    addresses = {name: int(address, 16) for address, name in symbols}
    locked = range(addresses["locked_code_start"], addresses["locked_code_end"])
    assert [name for name, address in addresses.items() if name.startswith(prefixes) and address not in locked] == []


@pytest.mark.release
@pytest.mark.needs("release-build")
@pytest.mark.timeout(1800)  # On a busy machine, creating the Services can take ten minutes.
def test_memory_does_not_peak_while_several_speakers_write_thousands_of_statuses(network):
    with SmallCluster(network, RELEASE, services=5000) as cluster, network.start_speaker(RELEASE, 1) as speaker:
        for kind in "ServiceL2Status", "ServiceBGPStatus":
            network.wait_for_statuses(speaker, kind, 5000, timeout=240)
        peak_mebibytes = [process_status(process, "VmHWM") / 1024 for process in (speaker, *cluster.others)]
        assert max(peak_mebibytes) < 80


@pytest.mark.release
@pytest.mark.needs("release-build")
def test_a_speaker_has_few_threads_on_384_cores(network):
    with SmallCluster(network, RELEASE, bfd_interval=300) as cluster:
        with network.start_speaker(RELEASE, 1, wrapper=many_cores(384)) as speaker:
            cluster.wait_for_speaker(speaker)
            cluster.exercise()
            assert process_status(speaker, "Threads") <= 32
            assert descriptor_count(speaker) <= 100
