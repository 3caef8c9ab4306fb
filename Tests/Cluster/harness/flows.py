"""The client's UDP flows to the Pods of a Service."""

import collections
import contextlib
import select
import socket
from collections.abc import Collection

from harness.commands import network_namespace
from harness.lab import Lab
from harness.traffic import ip_version, repeating
from harness.waiting import wait_until

PORT = 53
TARGET_PORT = 8053
# The `ports` of a Service for `Flows`.
UDP_PORTS = [{"port": PORT, "protocol": "UDP", "targetPort": TARGET_PORT}]


def _open(address):
    return socket.socket(socket.AF_INET6 if ip_version(address) == 6 else socket.AF_INET, socket.SOCK_DGRAM)


def replying_node(address: str, timeout: float = 2) -> str | None:
    """Sends one datagram in a new flow, and returns the node whose Pod replies. The servers run as long as a `Flows` does."""
    with _open(address) as flow, contextlib.suppress(TimeoutError):
        flow.settimeout(timeout)
        flow.sendto(b"x", (address, PORT))
        return flow.recv(64).decode()


class Flows(contextlib.ExitStack):
    """Keeps `count` flows to each address busy. Every Pod of `web` gets a UDP server, which replies with the name of its node."""

    def __init__(self, lab: Lab, addresses: Collection[str], count: int = 20) -> None:
        super().__init__()
        with contextlib.ExitStack() as stack:
            self._servers = {}
            for node in lab.nodes:
                with network_namespace(lab.pod_netns(node)):
                    server = stack.enter_context(_open("::"))
                server.bind(("::", TARGET_PORT))
                self._servers[server] = node
            stack.enter_context(repeating(self._reply, 0))
            for address in addresses:
                wait_until(lambda: {replying_node(address) for _ in range(20)} == set(lab.nodes), f"all Pods serve {address}")
            self._addresses = {stack.enter_context(_open(address)): address for address in [*addresses] * count}
            # For each flow, the nodes that have replied, without consecutive repetitions.
            self._nodes = {flow: [] for flow in self._addresses}
            self._answered = set()
            stack.enter_context(repeating(self._exchange, 0.05))
            self.wait_for_replies()
            self.push(stack.pop_all())

    def _reply(self):
        for server in select.select(self._servers, [], [], 0.2)[0]:
            server.sendto(self._servers[server].encode(), server.recvfrom(64)[1])

    def _exchange(self):
        for flow, address in self._addresses.items():
            with contextlib.suppress(BlockingIOError):
                while node := flow.recv(64, socket.MSG_DONTWAIT).decode():
                    if self._nodes[flow][-1:] != [node]:
                        self._nodes[flow].append(node)
                    self._answered.add(flow)
            flow.sendto(b"x", (address, PORT))

    def wait_for_replies(self) -> None:
        self._answered.clear()
        wait_until(lambda: len(self._answered) == len(self._addresses), "every flow gets a reply", 30)

    def nodes(self) -> collections.Counter[str]:
        """Counts the flows by the node that has replied last."""
        return collections.Counter(nodes[-1] for nodes in self._nodes.values())

    def moves(self) -> collections.Counter[tuple[str, ...]]:
        """Counts the flows that have changed their Pod, by the nodes that have replied in turn."""
        return collections.Counter(tuple(nodes) for nodes in self._nodes.values() if len(nodes) > 1)
