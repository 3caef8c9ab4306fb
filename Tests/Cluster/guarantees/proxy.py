"""A proxy that injects faults between the components and the API server."""

import asyncio
import collections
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
from collections.abc import Callable

from harness import NAMESPACE
from harness.control_plane import free_ports

# A dry run that the API server has accepted. `result` is the object in its response.
Write = collections.namedtuple("Write", "method path result")
_LAST_CHUNK = b"0\r\n\r\n"


@dataclasses.dataclass(eq=False)
class Rule:
    """A fault for a share of the requests whose first line matches.

    `value` is an HTTP status or a delay in seconds. For the action `answer`, it is a status, a body and optional header lines.
    For `edit`, it is a function that changes each object in the response.
    """

    action: str
    clients: list
    pattern: str = ""
    share: float = 1
    value: float | tuple | Callable = 0

    def selects(self, client, line):
        return client in self.clients and re.search(self.pattern, line) and random.random() < self.share


class Proxy(contextlib.ExitStack):
    """Forwards plain HTTP/1.1 requests. With `is_dry_run`, the API server checks all writes but does not store them.

    Each client has its own entry in `urls`, and in `requests` for their first lines. With `is_dry_run`, `attempts` has the first line
    and the body of each write, and `writes` has the accepted ones. Like a load balancer, the proxy closes a connection that has had no
    traffic for `idle_timeout` seconds.
    """

    def __init__(self, plane, clients, is_dry_run=False, idle_timeout=None):
        super().__init__()
        self.disturbed_requests = 0
        self.requests = {name: [] for name in clients}
        self.attempts = {name: [] for name in clients}
        self.writes = {name: [] for name in clients}
        self._is_dry_run = is_dry_run
        self._idle_timeout = idle_timeout
        # The first line of each open watch, by the function that ends the watch.
        self._watches = {name: {} for name in clients}
        # The client connections whose request the API server has not answered yet.
        self._unanswered = set()
        self._rules = []
        self._frozen_at = {}
        self._server = {"host": plane.address, "port": plane.port, "ssl": ssl._create_unverified_context()}
        listeners = {name: self.enter_context(socket.create_server((plane.address, 0))) for name in clients}
        self.urls = {name: f"http://{plane.address}:{listener.getsockname()[1]}" for name, listener in listeners.items()}
        done = threading.Event()

        async def listen():
            self._loop = asyncio.get_running_loop()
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

    def is_waiting_for_server(self):
        return bool(self._unanswered)

    def watches(self, client):
        """Returns the first lines of the client's open watches."""
        return list(self._watches[client].values())

    def end_watches(self, client, pattern):
        """Ends the matching watches as the API server does after their timeout, so that the client requests them again."""

        async def end_all():
            for end, line in list(self._watches[client].items()):
                if re.search(pattern, line):
                    end()

        asyncio.run_coroutine_threadsafe(end_all(), self._loop).result()

    async def _serve(self, name, reader, writer):
        opened = time.monotonic()
        line = rule = action = server_writer = idle_timer = None
        writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

        def is_frozen():
            return self._frozen_at.get(name, 0) > opened

        def record_traffic():
            nonlocal idle_timer
            if idle_timer:
                idle_timer.cancel()
            if self._idle_timeout:
                idle_timer = self._loop.call_later(self._idle_timeout, lambda: is_frozen() or writer.close())

        def send(data):
            if not is_frozen() and not writer.is_closing():
                record_traffic()
                writer.write(data)

        def disconnect_server():
            nonlocal server_writer
            self._unanswered.discard(writer)
            self._watches[name].pop(end_watch, None)
            if server_writer:
                server_writer.transport.abort()
                relaying.cancel()
            server_writer = None

        def end_watch():
            disconnect_server()
            send(_LAST_CHUNK)

        async def relay(server_reader):
            with contextlib.suppress(OSError, asyncio.IncompleteReadError):
                while (head := await server_reader.readuntil(b"\r\n\r\n")) and action != "lose":
                    self._unanswered.discard(writer)
                    method, path, _ = line.split()
                    is_accepted = head.startswith(b"HTTP/1.1 2")
                    if is_accepted and "watch=true" in path:
                        self._watches[name][end_watch] = line
                    parts = _body(head, server_reader)
                    if is_accepted and self._is_dry_run and method != "GET":
                        parts = _recorded(parts, lambda result: self.writes[name].append(Write(method, path, result)))
                    if is_accepted and action == "edit":
                        parts = _edited(parts, rule.value, lambda: rule in self._rules)
                    send(re.sub(rb"(?i)\r\ncontent-length: *\d+", b"\r\nTransfer-Encoding: chunked", head))
                    async for part in parts:
                        send(b"%x\r\n%b\r\n" % (len(part), part))
                    self._watches[name].pop(end_watch, None)
                    send(_LAST_CHUNK)
            if not is_frozen():
                writer.close()

        with contextlib.suppress(OSError, asyncio.IncompleteReadError, asyncio.CancelledError):
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                body = await reader.readexactly(_content_length(head) or 0)
                line = head.split(b"\r\n")[0].decode()
                record_traffic()
                self.requests[name].append(line)
                is_dry_run = self._is_dry_run and not line.startswith("GET")
                if is_dry_run:
                    self.attempts[name].append((line, body))
                rule = next((rule for rule in list(self._rules) if rule.selects(name, line)), None)
                action = rule and rule.action
                self.disturbed_requests += bool(rule)
                if is_frozen():
                    continue
                if action == "reject":
                    writer.write(_rejection(rule.value))
                    continue
                if action in ("answer", "echo"):
                    writer.write(_response(200, body) if action == "echo" else _response(*rule.value))
                    continue
                if action in ("slow", "hold"):
                    await asyncio.sleep(rule.value)
                    while action == "hold" and rule in self._rules:
                        await asyncio.sleep(0.2)
                    if reader.at_eof():  # Like the API server, abandon a request whose client has gone.
                        break
                if action == "edit":
                    head = _accepting_json(head)
                if is_dry_run:
                    head, body = _as_dry_run(_accepting_json(head), body)
                # Like kubectl, the commands send no credentials over plain HTTP.
                if b"\r\nauthorization:" not in head.lower():
                    head = head.replace(b"\r\n", b"\r\nAuthorization: Bearer admin\r\n", 1)
                self._unanswered.add(writer)
                if not server_writer:
                    server_reader, server_writer = await asyncio.open_connection(**self._server)
                    relaying = asyncio.create_task(relay(server_reader))
                server_writer.write(head + body)
        writer.close()
        disconnect_server()


@contextlib.contextmanager
def running_controller(plane, **options):
    """Runs a controller behind a proxy, and yields its process and the proxy."""
    with Proxy(plane, ["controller"], **options) as proxy:
        kubeconfig = plane.write_kubeconfig("controller.kubeconfig", server=proxy.urls["controller"])
        flags = f"--namespace={NAMESPACE} --webhook-mode=disabled --port=0 --health-probe-port={free_ports(1)[0]}"
        with plane.start("controller", ["metallb", "controller", *flags.split()], {"KUBECONFIG": kubeconfig}) as process:
            yield process, proxy


def _content_length(head):
    length = re.search(rb"(?i)\r\ncontent-length: *(\d+)", head)
    return length and int(length[1])


def _accepting_json(head):
    return head.replace(b"application/vnd.kubernetes.protobuf,", b"").replace(b": gzip\r", b": identity\r")


def _as_dry_run(head, body):
    method, path, rest = head.split(b" ", 2)
    # The API server ignores the query of a deletion that has options in its body.
    if method == b"DELETE" and body:
        body = json.dumps(json.loads(body) | {"dryRun": ["All"]}).encode()
        rest = re.sub(rb"(?i)(?<=\r\ncontent-length:) *\d+", b" %d" % len(body), rest)
    return b"%b %b%bdryRun=All %b" % (method, path, b"&" if b"?" in path else b"?", rest), body


async def _body(head, reader):
    """Yields the body of a response in parts, none of which is empty."""
    length = _content_length(head)
    if length is None:
        while size := int(await reader.readuntil(b"\r\n"), 16):
            yield (await reader.readexactly(size + 2))[:-2]
        await reader.readuntil(b"\r\n")
    elif length:
        yield await reader.readexactly(length)


async def _recorded(parts, record):
    body = b"".join([part async for part in parts])
    record(json.loads(body))
    yield body


async def _edited(parts, edit, is_active):
    """Changes the objects in a JSON response, in which each line is an object, a list or a watch event."""
    rest = b""
    async for part in parts:
        *lines, rest = (rest + part).split(b"\n")
        for line in lines:
            value = json.loads(line)
            for item in value.get("items", [value.get("object", value)]) or []:
                if is_active() and item["metadata"].get("name"):
                    edit(item)
            yield json.dumps(value).encode() + b"\n"


def _rejection(code):
    message = 'User "test" cannot access this resource: injected fault' if code == 403 else "injected fault"
    body = json.dumps({"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "message": message})
    return _response(code, body.encode())


def _response(code, body, headers=()):
    lines = [f"HTTP/1.1 {code} Injected", "Content-Type: application/json", f"Content-Length: {len(body)}", *headers]
    return "\r\n".join([*lines, "", ""]).encode() + body
