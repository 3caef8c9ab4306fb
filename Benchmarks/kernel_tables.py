"""Measures a speaker on a node whose kernel tables are ten times as large as usual.

The speaker announces ten Services in layer 2 mode and to one BGP peer. Run it as root, with hack/bench kernel-tables.
"""

import argparse
import contextlib
import signal
import socket
import time
from collections.abc import Callable, Iterable, Iterator

from comparison import Comparison, cpu_seconds, memory_mebibytes, start_control_plane
from harness.commands import network_namespace, run
from harness.speakers import CLIENT_ADDRESS, POOL, SpeakerNetwork
from harness.waiting import wait_until

SERVICES = 10
CHANGES = 50
STARTUP_TIMEOUT = 300
# The speaker reads conntrack and nftables only for these features.
HOST_RULES = ["env", "METALLB_ICMP_REPLIES=Enabled"]

# Adds the entries with the given numbers to a table of the current network namespace.
Fill = Callable[[range], None]


def address(number: int) -> str:
    return f"10.{96 + (number >> 16)}.{number >> 8 & 255}.{number & 255}"


def load(command: str, lines: Iterable[str]) -> None:
    plane.write("batch", "\n".join(lines) + "\n")
    run(f"{command} batch", cwd=plane.directory)


def ip_commands(template: str) -> Fill:
    return lambda numbers: load("ip -batch", (template.format(number=i, address=address(i)) for i in numbers))


def add_rules(numbers: range) -> None:
    rules = (f"add rule ip filler rules ip daddr {address(i)} counter return" for i in numbers)
    load("nft -f", ["add chain ip filler rules", *rules])


def add_connections(numbers: range) -> None:
    run("sysctl -qw net.netfilter.nf_conntrack_udp_timeout=600")
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        for number in numbers:
            sender.sendto(b"", (CLIENT_ADDRESS, 10_000 + number))


# The title, the number of entries, and the speaker's wrapper for each part. Connections come last, because they stay.
PARTS: dict[str, tuple[str, int, Fill, list[str]]] = {
    "empty": ("no additional entries", 0, lambda numbers: None, []),
    "ipvs": ("addresses on kube-ipvs0", 5000, ip_commands("address add {address}/32 dev kube-ipvs0"), []),
    "addresses": ("addresses on another interface", 5000, ip_commands("address add {address}/32 dev dummy0"), []),
    "links": ("veth pairs", 1250, ip_commands("link add cali{number:08x} group 7 type veth peer name cali1{number:08x}"), []),
    "routes": ("routes", 100_000, ip_commands("route add {address} dev dummy0"), []),
    "neighbors": ("neighbors", 10_000, ip_commands("neighbor add {address} lladdr 02:00:00:00:01:01 dev dummy0"), []),
    "host-rules": ("no additional entries, with host rules", 0, lambda numbers: None, HOST_RULES),
    "rules": ("nftables rules, with host rules", 50_000, add_rules, HOST_RULES),
    "connections": ("conntrack entries, with host rules", 50_000, add_connections, HOST_RULES),
}


def on_node() -> contextlib.AbstractContextManager[None]:
    return network_namespace("/run/netns/n1")


@contextlib.contextmanager
def filled(fill: Fill, count: int) -> Iterator[None]:
    with on_node():
        # Bridges stand in for dummy interfaces, which not every kernel has.
        run("ip link add kube-ipvs0 group 7 type bridge; ip link add dummy0 up group 7 type bridge; nft add table ip filler")
        fill(range(count))
    try:
        yield
    finally:
        with on_node():
            run("ip link delete group 7; nft delete table ip filler")


def measure(path: str, part: str) -> dict[str, float]:
    title, count, fill, wrapper = PARTS[part]
    count = count * options.percent // 100
    title = f"{count:,} {title}" if count else title.capitalize()
    with filled(fill, count), network.router():
        speaker = network.start_speaker(path, 1, wrapper=wrapper)
        try:
            wait_until(lambda: network.has_routes(SERVICES), "the router has the routes", STARTUP_TIMEOUT)
            time.sleep(2)
            startup = cpu_seconds(speaker)
            with on_node():
                for number in range(count, count + CHANGES):
                    fill(range(number, number + 1))
                    time.sleep(0.02)
            time.sleep(1)
            return {
                f"{title}: CPU time of the start (s)": startup,
                f"{title}: CPU time of {CHANGES} more entries (s)": cpu_seconds(speaker) - startup,
                f"{title}: peak resident memory (MiB)": memory_mebibytes(speaker, "VmHWM"),
            }
        finally:
            speaker.stop(signal.SIGKILL)


parser = argparse.ArgumentParser(prog="hack/bench kernel-tables", description=__doc__)
parser.add_argument("builds", nargs="+", metavar="NAME=PATH", help="a metallb binary, or a directory with upstream's binaries")
parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS, help="the parts to run (default: all)")
parser.add_argument("--rounds", type=int, default=3, help="the number of runs of each build (default: %(default)s)")
parser.add_argument("--percent", type=int, default=100, help="scales the size of the tables (default: %(default)s)")
options = parser.parse_args()
comparison = Comparison(options.builds)
with start_control_plane(POOL) as plane:
    network = SpeakerNetwork(plane)
    network.create_nodes([1])
    network.create_services(range(SERVICES))
    for name in options.parts:
        comparison.alternate(lambda path, name=name: measure(path, name), options.rounds)
comparison.print_table(f"Median of {options.rounds} rounds")
