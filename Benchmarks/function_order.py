"""Runs a speaker under Callgrind, and writes the functions that it has used to hack/lib/function-order.gz.

Run it with `hack/bench function-order`. The argument is a release binary with symbols.
"""

import gzip
import re
import signal
import sys
import time

from comparison import start_control_plane
from harness import ROOT
from harness.api import metallb_object, new_object
from harness.commands import CommandError, run
from harness.faults import paused
from harness.speakers import POOL, SmallCluster, SpeakerNetwork
from harness.waiting import wait_until

CALLGRIND = "valgrind --tool=callgrind --fair-sched=yes --demangle=no --compress-strings=no"
# The start routine of every NetworkThread, which includes the threads for BFD, gossip and layer 2.
TIME_CRITICAL_ENTRY = "run_thread"
IPV6_ADDRESS = "2001:db8::100"


def announce_ipv6_address(plane):
    run("ip address add 2001:db8::1/64 dev lan nodad; ip -n n1 address add 2001:db8::11/64 dev eth0 nodad")
    spec = {"type": "LoadBalancer", "ipFamilies": ["IPv6"], "externalTrafficPolicy": "Local", "ports": [{"port": 80}]}
    plane.api.apply(metallb_object("IPAddressPool", "ipv6", addresses=[f"{IPV6_ADDRESS}/128"]))
    plane.api.apply(new_object("v1", "Service", "ipv6", spec=spec))
    plane.api.patch("Service", "ipv6", status={"loadBalancer": {"ingress": [{"ip": IPV6_ADDRESS}]}})
    plane.create_endpoint("ipv6", "fd00::1", "n1")
    resolve = f"ping -c 1 -W 1 {IPV6_ADDRESS} || ip neighbour show {IPV6_ADDRESS}"
    wait_until(lambda: "REACHABLE" in run(resolve), "node 1 replies to NDP")


def cause_failures(cluster, binary):
    restarting, crashing = cluster.others
    restarting.stop()
    cluster.network.start_speaker(binary, 2)
    run("ip link set n3-eth0 nomaster")
    crashing.stop(signal.SIGKILL)
    with paused([cluster.bird.pid]):
        time.sleep(10)
    run("ip link set n3-eth0 master lan; ip link set n1-eth0 down; sleep 1; ip link set n1-eth0 up")
    cluster.network.start_speaker(binary, 3)


def run_speaker(plane, binary, options):
    network = SpeakerNetwork(plane)
    network.create_nodes([1, 2, 3])
    with SmallCluster(network, binary, bfd_interval=300) as cluster:
        with network.start_speaker(binary, 1, wrapper=[*CALLGRIND.split(), *options]) as speaker:
            cluster.wait_for_speaker(speaker, timeout=300)
            wait_until(lambda: network.probe(1, "/readyz", timeout=30), "the speaker is ready", tolerating=CommandError)
            cluster.exercise(timeout=60)
            announce_ipv6_address(plane)
            run("ip -n n1 link add name veth0 up type veth peer name eth1; sleep 2; ip -n n1 link delete veth0")
            plane.api.patch("Node", "n2", metadata={"labels": {"changed": "true"}})
            cause_failures(cluster, binary)
            cluster.wait_for_speaker(speaker)
            time.sleep(60)  # Periodic work runs at least once a minute.
            speaker.require_running()


def profile(*options):
    """Returns the names of the functions that Callgrind has recorded with these options."""
    with start_control_plane(POOL) as plane:
        binary = plane.directory / "metallb"
        run(["llvm-objcopy", "--strip-debug", sys.argv[1], binary])
        run_speaker(plane, binary, options)
        [output] = plane.directory.glob("callgrind.out.*")
        # Callgrind names a function without a symbol by its address, and marks recursive calls with an apostrophe.
        return set(re.findall(r"^fn=([^\d(][^'\n]*)", output.read_text(), re.M))


def main():
    # One run with a profile for each thread would not do: Valgrind merges threads that run one after another.
    time_critical = profile(f"--toggle-collect={TIME_CRITICAL_ENTRY}")
    assert time_critical, f"no thread has run {TIME_CRITICAL_ENTRY}"
    order = [*sorted(time_critical), "locked_code_end", *sorted(profile() - time_critical)]
    (ROOT / "hack/lib/function-order.gz").write_bytes(gzip.compress("\n".join(order).encode() + b"\n", mtime=0))
    print(f"The speaker has run {len(order)} functions, {len(time_critical)} of them on time-critical threads.")


main()
