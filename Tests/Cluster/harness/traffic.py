"""The client's traffic to the lab's HTTP server: single requests, open connections and a steady rate of new connections."""

import collections
import concurrent.futures
import contextlib
import errno
import fcntl
import itertools
import math
import re
import resource
import socket
import struct
import termios
import threading
import time
from collections.abc import Callable, Collection, Iterator
from typing import Any

from harness.commands import run
from harness.waiting import wait_until

# Some faults filter lower ports. Higher ones are for the kernel, and for tests that choose their own.
_SOURCE_PORTS = itertools.cycle(range(11000, 29000))


def ip_version(address: str) -> int:
    return 6 if ":" in address else 4


def ip_keyword(address: str) -> str:
    """Returns the name of the address's protocol in nftables rules."""
    return "ip6" if ":" in address else "ip"


def connect(address: str, port: int, timeout: float, source: str = "") -> socket.socket:
    """Opens a TCP connection from a port that has not been used recently.

    A SYN that reaches a node before kube-proxy's rules leaves a conntrack entry without NAT for two minutes. If the kernel chose the
    same port again, that connection would fail with "No route to host" (see findings/early-syn-blocks-its-port.sh).
    """
    while True:
        try:
            return socket.create_connection((address, port), timeout, (source, next(_SOURCE_PORTS)))
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise


def fetch(
    address: str,
    connect_timeout: float = 0.9,
    timeout: float = 5,
    as_new_client: bool = False,
    port: int = 80,
    duration: float = 0,
    source: str = "",
) -> bool:
    """Returns whether one HTTP request succeeds. A new client has to resolve the address with ARP or NDP first.

    The kernel completes a handshake however busy the server is, and repeats a SYN after one second. The default
    `connect_timeout` therefore detects one lost packet, while `timeout` tolerates a slow server. The connection is open for at least
    `duration` seconds.
    """
    if as_new_client:
        run(["ip", "neighbour", "flush", "to", address])
    with contextlib.suppress(OSError), connect(address, port, connect_timeout, source) as connection:
        connection.settimeout(timeout)
        time.sleep(duration)
        connection.sendall(b"GET / HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n")
        return connection.recv(4096).startswith(b"HTTP/1.1 200")
    return False


def connects(address: str, timeout: float = 0.9) -> bool:
    """Returns whether the first SYN is accepted. Unlike a request, a handshake cannot be reset by a move of the address."""
    with contextlib.suppress(OSError), connect(address, 80, timeout):
        return True
    return False


def responding_pod(address: str) -> str | None:
    with contextlib.suppress(OSError), connect(address, 80, 5) as connection:
        connection.sendall(b"GET / HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n")
        return re.search(r"pod ([\w-]+)", connection.makefile().read())[1]
    return None


def wait_until_serving(addresses: Collection[str], timeout: float = 120) -> None:
    for address in addresses:
        # Several attempts reach every node and every Pod.
        wait_until(lambda: all(fetch(address) for _ in range(20)), f"{address} responds", timeout)


@contextlib.contextmanager
def repeating(action: Callable[[], object], interval: float) -> Iterator[None]:
    """Calls `action` every `interval` seconds in the background. Its error is raised at the end of the block."""
    done = threading.Event()

    def repeat():
        while not done.wait(interval):
            action()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        result = pool.submit(repeat)
        try:
            yield
        finally:
            done.set()
        result.result()


class _Stream:
    def __init__(self, address: str, path: str, source_port: int) -> None:
        self.address = address
        self.is_closed = False
        self.has_new_data = False
        self.socket = socket.create_connection((address, 80), 30, ("", source_port)) if source_port else connect(address, 80, 30)
        # Closing sends a reset, which also ends the connection in the node's conntrack table.
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.socket.sendall(f"GET {path} HTTP/1.1\r\nHost: test\r\n\r\n".encode())
        assert self.socket.recv(4096).startswith(b"HTTP/1.1 200"), f"cannot open a stream to {address}"
        self.socket.setblocking(False)

    def receive(self) -> None:
        try:
            self.is_closed |= not self.socket.recv(1 << 20)
            self.has_new_data = True
        except BlockingIOError:
            pass
        except OSError:
            self.is_closed = True

    def send(self) -> None:
        """Discards what has arrived, and sends an empty line, which an HTTP server ignores (RFC 9112, section 2.2)."""
        self.receive()
        self.has_new_data = False
        with contextlib.suppress(OSError):
            self.socket.send(b"\r\n")

    def works(self) -> bool:
        self.receive()
        is_acknowledged = fcntl.ioctl(self.socket, termios.TIOCOUTQ, bytes(4)) == bytes(4)
        return self.has_new_data and is_acknowledged and not self.is_closed


class Streams(contextlib.ExitStack):
    """Holds `count` connections to each address, for at most the server's limit of ten minutes.

    Both sides send several times per second, so even a brief move delivers packets to a node that does not track their connection.
    More than 200 such streams overload the server; `slow` streams send every two seconds. `first_port` fixes the source ports.
    """

    def __init__(self, addresses: Collection[str], count: int = 30, slow: bool = False, first_port: int = 0) -> None:
        super().__init__()
        assert addresses and count
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        path = "/stream?slow" if slow else "/stream"
        self._lock = threading.RLock()
        self._streams = [
            _Stream(address, path, first_port and port) for port, address in enumerate([*addresses] * count, first_port)
        ]
        for stream in self._streams:
            self.enter_context(stream.socket)
        self.enter_context(repeating(self._send, 2 if slow else 0.1))

    def _send(self):
        with self._lock:
            for stream in self._streams:
                stream.send()

    def broken(self, patience: float = 30) -> collections.Counter[str]:
        """Counts the broken streams by address. The result is empty if all work.

        A stream is broken if it was reset or closed, or if it carries no new data in both directions within `patience` seconds.
        """
        with self._lock:
            self._send()
            with contextlib.suppress(AssertionError):
                wait_until(
                    lambda: all(stream.works() or stream.is_closed for stream in self._streams), "the streams respond", patience
                )
            return collections.Counter(stream.address for stream in self._streams if not stream.works())


class Requests(contextlib.ExitStack):
    """Opens `rate` connections per second, to the addresses in turn. `options` are passed to `send`."""

    def __init__(self, addresses: Collection[str], rate: int = 20, send: Callable[..., object] = fetch, **options: Any) -> None:
        super().__init__()
        self._attempts = []
        start = time.monotonic()
        targets = itertools.cycle(addresses)
        pool = self.enter_context(concurrent.futures.ThreadPoolExecutor(10 * rate))

        def request():
            address = next(targets)
            self._attempts.append((time.monotonic() - start, address, pool.submit(send, address, **options)))

        request()
        self.enter_context(repeating(request, 1 / rate))

    @property
    def count(self) -> int:
        return len(self._attempts)

    def failures(self) -> list[tuple[float, str]]:
        """Returns the start, in seconds since the first request, and the address of each failed request."""
        return [(round(start, 2), address) for start, address, result in list(self._attempts) if not result.result()]

    def outage(self) -> float:
        """Returns the seconds from the first failed request to the request after the last failed one."""
        attempts = list(self._attempts)
        failed = [index for index, (_, _, result) in enumerate(attempts) if not result.result()]
        if not failed:
            return 0
        assert failed[-1] + 1 < len(attempts), "the outage has not ended"
        return attempts[failed[-1] + 1][0] - attempts[failed[0]][0]

    def wait_for_recovery(self, successes: int = 60) -> None:
        """Waits until that many requests in a row, all started after this call, have succeeded."""
        first = self.count

        def has_recovered():
            recent = self._attempts[first:][-successes:]
            return len(recent) == successes and all(result.result() for _, _, result in recent)

        wait_until(has_recovered, "requests succeed again")


def last_failures(addresses: Collection[str], send: Callable[..., object] = connects) -> dict[str, float]:
    """Opens connections until all addresses work again. Returns when the last failed one to each has started, in seconds from now.

    The result is 0 if none has failed, and infinite if the failures last for two minutes.
    """
    begin = time.monotonic()
    with Requests(addresses, 10 * len(addresses), send) as requests:
        try:
            requests.wait_for_recovery(60 * len(addresses))
            end = math.inf
        except AssertionError:
            end = time.monotonic() - begin - 10
    last = dict.fromkeys(addresses, 0.0) | {address: start for start, address in requests.failures()}
    return {address: start if start < end else math.inf for address, start in last.items()}
