"""A proxy that injects faults between the components and the API server."""

import asyncio
import concurrent.futures
import contextlib
import dataclasses
import functools
import json
import random
import re
import socket
import ssl
import threading
import time


@dataclasses.dataclass(eq=False)
class Rule:
    """A fault for a share of the requests whose first line matches. `value` is an HTTP status or a delay in seconds."""

    action: str
    clients: list
    pattern: str = ""
    share: float = 1
    value: float = 0

    def selects(self, client, line):
        return client in self.clients and re.search(self.pattern, line) and random.random() < self.share


class Proxy(contextlib.ExitStack):
    """Forwards plain HTTP/1.1 requests. Each client has its own entry in `urls`, and in `requests` for their first lines."""

    def __init__(self, plane, clients):
        super().__init__()
        self.disturbed_requests = 0
        self.requests = {name: [] for name in clients}
        self._rules = []
        self._frozen_at = {}
        self._server = {"host": plane.address, "port": plane.port, "ssl": ssl._create_unverified_context()}
        listeners = {name: self.enter_context(socket.create_server((plane.address, 0))) for name in clients}
        self.urls = {name: f"http://{plane.address}:{listener.getsockname()[1]}" for name, listener in listeners.items()}
        done = threading.Event()

        async def listen():
            for name, listener in listeners.items():
                await asyncio.start_server(functools.partial(self._serve, name), sock=listener)
            await asyncio.to_thread(done.wait)

        self.callback(self.enter_context(concurrent.futures.ThreadPoolExecutor(1)).submit(asyncio.run, listen()).result)
        self.callback(done.set)

    @contextlib.contextmanager
    def applying(self, rule):
        self._rules.append(rule)
        try:
            yield
        finally:
            self._rules.remove(rule)

    def apply(self, rule, seconds):
        with self.applying(rule):
            time.sleep(seconds)

    def freeze(self, clients):
        """Drops all further data on the open connections of the clients."""
        self._frozen_at |= dict.fromkeys(clients, time.monotonic())

    async def _serve(self, name, reader, writer):
        opened = time.monotonic()
        loses_response = False
        server_writer = None
        writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

        def is_frozen():
            return self._frozen_at.get(name, 0) > opened

        async def relay(server_reader):
            with contextlib.suppress(OSError):
                while (data := await server_reader.read(1 << 16)) and not loses_response:
                    if not is_frozen():
                        writer.write(data)
            if not is_frozen():
                writer.close()

        with contextlib.suppress(OSError, asyncio.IncompleteReadError, asyncio.CancelledError):
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                length = re.search(rb"(?i)\r\ncontent-length: *(\d+)", head)
                request = head + await reader.readexactly(int(length[1]) if length else 0)
                line = head.split(b"\r\n")[0].decode()
                self.requests[name].append(line)
                rule = next((rule for rule in list(self._rules) if rule.selects(name, line)), None)
                action = rule and rule.action
                self.disturbed_requests += bool(rule)
                if is_frozen():
                    continue
                if action == "reject":
                    writer.write(_rejection(rule.value))
                    continue
                if action == "garble":
                    writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 7\r\n\r\n<html>\n")
                    continue
                if action in ("slow", "hold"):
                    await asyncio.sleep(rule.value)
                    while action == "hold" and rule in self._rules:
                        await asyncio.sleep(0.2)
                    if reader.at_eof():  # Like the API server, abandon a request whose client has gone.
                        break
                loses_response = action == "lose"
                if not server_writer:
                    server_reader, server_writer = await asyncio.open_connection(**self._server)
                    relaying = asyncio.create_task(relay(server_reader))
                server_writer.write(request)
        writer.close()
        if server_writer:
            server_writer.transport.abort()
            relaying.cancel()


def _rejection(code):
    message = 'User "test" cannot access this resource: injected fault' if code == 403 else "injected fault"
    body = json.dumps({"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "message": message})
    return f"HTTP/1.1 {code} Fault\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
