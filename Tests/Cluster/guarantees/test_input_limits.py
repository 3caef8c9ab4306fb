"""Exceeds the limits on files, API responses and HTTP requests, which must not exhaust memory or CPU time.

`test_network_limits.py` covers the other rows of the guide's table.
"""

import collections
import contextlib
import http.client
import http.server
import itertools
import json
import resource
import select
import socket
import ssl
import threading
import zlib

import pytest

from harness import NAMESPACE
from harness.api import metallb_object
from harness.commands import attempt, run
from harness.control_plane import free_ports
from harness.limits import caps
from harness.waiting import wait_until

pytestmark = pytest.mark.ci

MIB = 1 << 20
POOL = json.dumps(metallb_object("AddressPool", "office", protocol="layer2", addresses=["192.0.2.0/28"]))


def capped(command, directory, **options):
    result = attempt([*caps(**options), "bash", "-c", command], cwd=directory)
    assert result.returncode in (0, 1, 64), result
    return result


def aliases(levels):
    return "a0: &a0 x\n" + "".join(f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 10)}]\n" for n in range(1, levels + 1))


@pytest.mark.parametrize(
    "command",
    [
        "metallb convert -f large.yaml",
        "metallb plan -f large.yaml",
        "metallb install -f large.yaml",
        "metallb status --kubeconfig large.yaml",
        "yes | metallb convert -f -",
        "metallb convert -f parts",
    ],
)
def test_input_above_32_mib_is_rejected_before_it_is_parsed(tmp_path, command):
    capped("truncate -s 10G large.yaml; mkdir parts; truncate -s 20M parts/{1..100}.yaml", tmp_path)
    assert "larger than 32 MiB" in capped(command, tmp_path).stderr


def test_a_file_of_32_mib_is_read(tmp_path):
    (tmp_path / "file.yaml").write_text(f"{POOL}\n#".ljust(32 * MIB, "x"))
    assert "192.0.2.0/28" in capped("metallb convert -f file.yaml", tmp_path).stdout


EXPANDING = {
    "nested lists": ("[" * MIB, "512 levels"),
    "nested mappings": ("{a: " * MIB, "512 levels"),
    "nested aliases": ("a0: &a0 x\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}]\n" for n in range(600)), "512 levels"),
    "aliases of aliases": (aliases(12), "500000 values"),
    "aliases in many documents": (f"---\n{aliases(4)}" * 1000, "500000 values"),
    "aliases of a long string": (f"- &a {'x' * MIB}\n" + "- *a\n" * 10_000, "500000 values"),
    "nested merge keys": ("{<<: " * 400 + json.dumps(dict.fromkeys(range(10_000))) + "}" * 400, "500000 values"),
}


@pytest.mark.parametrize("name", EXPANDING)
def test_yaml_that_would_expand_without_bounds_is_rejected(tmp_path, name):
    text, message = EXPANDING[name]
    (tmp_path / "file.yaml").write_text(text)
    assert message in capped("metallb convert -f file.yaml", tmp_path).stderr
    assert message in capped("metallb convert --only-data -f file.yaml", tmp_path).stderr


@contextlib.contextmanager
def api_server(directory, chunks, user=None):
    """Responds with the chunks, or with those that a function returns for the request. Writes `kubeconfig` for this server."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            body = chunks(self) if callable(chunks) else chunks
            self.end_headers()
            with contextlib.suppress(ConnectionError):
                self.wfile.writelines(body)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        # Credentials are sent only over TLS.
        cluster = {"server": f"{'https' if user else 'http'}://127.0.0.1:{server.server_port}"}
        entries = {"cluster": cluster, "user": user or {}, "context": {"cluster": "test", "user": "test"}}
        lists = {f"{kind}s": [{"name": "test", kind: entry}] for kind, entry in entries.items()}
        (directory / "kubeconfig").write_text(json.dumps({"current-context": "test"} | lists))
        try:
            yield
        finally:
            server.shutdown()


READ_CLUSTER = "metallb convert --from-cluster --metallb-namespace lb --kubeconfig kubeconfig --request-timeout 2m"


def test_the_output_of_a_credential_plugin_is_limited(tmp_path):
    plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": "yes", "interactiveMode": "Never"}
    with api_server(tmp_path, [], user={"exec": plugin}):
        assert str(MIB) in capped(READ_CLUSTER, tmp_path).stderr


def test_deeply_nested_json_in_a_response_is_ignored(tmp_path):
    with api_server(tmp_path, [b'{"metadata": {}, "items": [], "deep": ', b"[" * MIB, b"]" * MIB, b"}"]):
        assert "found no MetalLB ConfigMap" in capped(READ_CLUSTER, tmp_path).stderr


@pytest.mark.release
def test_a_response_above_512_mib_is_rejected(tmp_path):
    with api_server(tmp_path, itertools.repeat(b" " * MIB)):
        assert f"larger than {512 * MIB} bytes" in capped(READ_CLUSTER, tmp_path, mebibytes=2048).stderr


def queued_bytes(port):
    sockets = run(f"ss -Htn state established 'sport = :{port} or dport = :{port}'").splitlines()
    return sum(int(size) for line in sockets for size in line.split()[:2])


@pytest.mark.release
def test_the_servers_of_the_controller_limit_requests_and_connections(isolation, control_plane):
    control_plane.install_crds()
    webhook_port, (metrics_port,) = 9443, free_ports(1)
    options = f"--namespace={NAMESPACE} --webhook-mode=onlywebhook --disable-cert-rotation --cert-dir=. --port={metrics_port}"
    controller = control_plane.start("controller", [*caps(), "metallb", "controller", *options.split()])
    context = ssl.create_default_context(cafile=control_plane.directory / "ca.crt")
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN

    def admission_status(size, path="/validate-metallb-io-v1beta1-ipaddresspool"):
        controller.require_running()
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", webhook_port, context=context, timeout=60)) as client:
            # The server may respond and close the connection before it has received the whole body.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
                client.request("POST", path, b" " * size, {"Content-Type": "application/json"})
            return client.getresponse().status

    assert wait_until(lambda: admission_status(8 * MIB), "the webhook responds", tolerating=OSError) == 400
    assert admission_status(8 * MIB + 1) == 413
    assert [admission_status(16 * MIB + excess, "/convert") for excess in (0, 1)] == [400, 413]
    with contextlib.ExitStack() as stack:
        # Twelve conversion requests fill the memory for requests, and none of them is ever completed.
        head = f"POST /convert HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: {16 * MIB}\r\n\r\n"
        clients = [socket.create_connection(("127.0.0.1", webhook_port)) for _ in range(13)]
        clients = [stack.enter_context(context.wrap_socket(client, server_hostname="127.0.0.1")) for client in clients]
        request = head.encode().ljust(16 * MIB)
        for client in clients[:12]:
            client.sendall(request)
        # Two requests that the server is reading at the same time could both be rejected.
        wait_until(lambda: queued_bytes(webhook_port) == 0, "the server has read twelve requests")
        with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
            clients[12].sendall(request)
        statuses = [client.recv(12)[9:] for client in clients]
        assert sorted(statuses) == [b"408"] * 12 + [b"503"]
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    for port, hosts, limit in (webhook_port, 1, 500), (webhook_port, 4, 1000), (metrics_port, 1, 32), (metrics_port, 8, 128):
        with contextlib.ExitStack() as stack:
            closed = select.poll()
            for number in range(limit + 100):
                client = socket.create_connection(("127.0.0.1", port), source_address=(f"127.0.0.{number % hosts + 1}", 0))
                closed.register(stack.enter_context(client), select.POLLRDHUP)
            # Idle connections are closed only after a minute.
            wait_until(lambda: len(closed.poll(0)) >= 100, "the excess connections are closed", 30)
    assert admission_status(0) == 400


@contextlib.contextmanager
def webhook_server(control_plane, respond):
    """Runs the webhook server under the caps, against a mock API server."""
    directory = control_plane.directory / "mock"
    directory.mkdir()
    with api_server(directory, respond):
        options = f"--namespace={NAMESPACE} --webhook-mode=onlywebhook --disable-cert-rotation --cert-dir=. --port=0"
        command = [*caps(), "metallb", "controller", *options.split()]
        yield control_plane.start("controller", command, {"KUBECONFIG": directory / "kubeconfig"})


@pytest.mark.release
@pytest.mark.parametrize("excess", [0, 1])
def test_a_watch_restarts_after_an_event_above_16_mib(isolation, control_plane, excess):
    versions = []

    def respond(request):
        path = request.path
        if "watch=" not in path:
            return [b'{"metadata": {"resourceVersion": "1"}, "items": []}']
        if "/bfdprofiles" not in path:
            return []
        versions.append(path.split("resourceVersion=")[1].split("&")[0])
        event = {"type": "BOOKMARK", "object": {"metadata": {"resourceVersion": "2"}}}
        return [json.dumps(event).encode().ljust(16 * MIB + excess), b"\n"]

    with webhook_server(control_plane, respond) as controller:
        wait_until(lambda: controller.require_running() or len(versions) > 1, "the watch restarts")
    assert versions[1] == ("1" if excess else "2")


@pytest.mark.release
def test_a_list_above_64_mib_is_read_again_without_compression(isolation, control_plane):
    compressor = zlib.compressobj(1, wbits=31)
    bomb = [compressor.compress(b" " * MIB) for _ in range(512)] + [compressor.flush()]
    encodings = collections.defaultdict(list)

    def respond(request):
        if "watch=" in request.path:
            return []
        is_compressed = "gzip" in request.headers.get("Accept-Encoding", "")
        encodings[request.path].append(is_compressed)
        if not is_compressed:
            return [b'{"metadata": {"resourceVersion": "1"}, "items": []}']
        request.send_header("Content-Encoding", "gzip")
        return bomb

    with webhook_server(control_plane, respond) as controller:
        wait_until(lambda: controller.require_running() or [True, False] in encodings.values(), "the list is read again")
