"""Bridges and network namespaces, for tests that run components without a lab."""

import collections
import contextlib
import socket
import struct
import time
from collections.abc import Collection

from harness.commands import is_isolated, network_namespace, run

ETHERTYPE_ARP = 0x0806
SO_RCVBUFFORCE = 33


def bring_up(interface: str, *addresses: str) -> str:
    """Returns the commands that bring an interface up with addresses in CIDR notation."""
    commands = [f"ip address add {address} dev {interface} {'nodad' if ':' in address else ''}" for address in addresses]
    return "; ".join([f"ip link set {interface} up", *commands])


def on(host: str, command: str) -> str:
    return run(["ip", "netns", "exec", host, "bash", "-euo", "pipefail", "-c", command])


class Network(contextlib.ExitStack):
    """Moves this thread to a new network namespace. Closing it removes all switches and hosts, and kills the hosts' processes."""

    def __init__(self) -> None:
        super().__init__()
        assert is_isolated(), "run this as root, under hack/lib/isolate"
        self.add_host("switches")
        self.enter_context(network_namespace("/run/netns/switches"))
        # Without a name, the namespace disappears with its last process.
        run("ip netns delete switches; sysctl -qew net.bridge.bridge-nf-call-ip{,6}tables=0")

    def add_switch(self, name: str, *addresses: str, mac: str = "02:00:00:00:01:00") -> None:
        """Creates a bridge, on which this process has the addresses."""
        run(f"ip link add name {name} address {mac} type bridge; {bring_up(name, *addresses)}")

    def add_host(self, name: str) -> None:
        run(f"ip netns add {name}; ip -n {name} link set lo up")
        self.callback(self.remove_host, name)

    def remove_host(self, name: str) -> None:
        run(f"if [ -e /run/netns/{name} ]; then kill -KILL $(ip netns pids {name}) || true; ip netns delete {name}; fi")

    def connect(self, host: str, *addresses: str, mac: str | None = None, switch: str = "lan", interface: str = "eth0") -> None:
        """Connects a host to a switch, whose port is named HOST-INTERFACE."""
        peer = f"name {interface} netns {host}" + (f" address {mac}" if mac else "")
        run(f"ip link add name {host}-{interface} master {switch} up type veth peer {peer}")
        on(host, bring_up(interface, *addresses))


def arp_responders(addresses: Collection[str], source: str, wait: float = 1.0) -> dict[str, set[bytes]]:
    """Sends an ARP request for each address on the switch `lan`, and returns the MAC addresses in the replies by address."""
    found = collections.defaultdict(set)
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as link:
        link.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 24)
        link.bind(("lan", ETHERTYPE_ARP))
        link.settimeout(0.02)
        mac = link.getsockname()[4]
        header = b"\xff" * 6 + mac + struct.pack("!HHHBBH", ETHERTYPE_ARP, 1, 0x0800, 6, 4, 1) + mac + socket.inet_aton(source)
        for address in addresses:
            link.send(header + bytes(6) + socket.inet_aton(address))
            time.sleep(0.002)  # The bridge copies each request to every node, and drops what does not fit in its queue.
        end = time.monotonic() + wait
        while time.monotonic() < end:
            with contextlib.suppress(TimeoutError):
                destination, operation, sender_mac, sender = struct.unpack_from("!6s14xH6s4s", link.recv(100))
                if destination == mac and operation == 2:
                    found[socket.inet_ntoa(sender)].add(sender_mac)
    return {address: found[address] for address in addresses}
