"""Exceeds the limits on the input of commands and of the components, which must not exhaust their memory or CPU time."""

import contextlib
import http.client
import http.server
import itertools
import json
import select
import shutil
import socket
import ssl
import struct
import threading

import pytest

from harness import NAMESPACE
from harness.api import LOAD_BALANCER_SPEC, metallb_object, new_object
from harness.commands import attempt
from harness.control_plane import free_ports
from harness.speakers import SpeakerNetwork, component_environment, create_configuration, node_address
from harness.waiting import wait_until

pytestmark = pytest.mark.ci

MIB = 1 << 20
POOL = json.dumps(metallb_object("AddressPool", "office", protocol="layer2", addresses=["192.0.2.0/28"]))


def caps(mebibytes=384):
    """Returns a prefix for a command whose processes crash if they use more memory, or more than a minute of CPU time."""
    return ["prlimit", f"--data={mebibytes * MIB}", "--cpu=60"]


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
    """Responds with the chunks, or with those that a function returns for the path. Writes `kubeconfig` for this server."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            with contextlib.suppress(ConnectionError):
                self.wfile.writelines(chunks(self.path) if callable(chunks) else chunks)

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
    for port, limit in ((webhook_port, 500), (metrics_port, 32)):
        with contextlib.ExitStack() as stack:
            closed = select.poll()
            for _ in range(limit + 100):
                closed.register(stack.enter_context(socket.create_connection(("127.0.0.1", port))), select.POLLRDHUP)
            # Idle connections are closed only after a minute.
            wait_until(lambda: len(closed.poll(0)) >= 100, "the excess connections are closed", 30)
    assert admission_status(0) == 400


@pytest.mark.release
@pytest.mark.parametrize("excess", [0, 1])
def test_a_watch_restarts_after_an_event_above_16_mib(isolation, control_plane, excess):
    versions = []

    def respond(path):
        if "watch=" not in path:
            return [b'{"metadata": {"resourceVersion": "1"}, "items": []}']
        if "/bfdprofiles" not in path:
            return []
        versions.append(path.split("resourceVersion=")[1].split("&")[0])
        event = {"type": "BOOKMARK", "object": {"metadata": {"resourceVersion": "2"}}}
        return [json.dumps(event).encode().ljust(16 * MIB + excess), b"\n"]

    directory = control_plane.directory / "mock"
    directory.mkdir()
    with api_server(directory, respond):
        options = f"--namespace={NAMESPACE} --webhook-mode=onlywebhook --disable-cert-rotation --cert-dir=. --port=0"
        command = [*caps(), "metallb", "controller", *options.split()]
        controller = control_plane.start("controller", command, {"KUBECONFIG": directory / "kubeconfig"})
        wait_until(lambda: controller.require_running() or len(versions) > 1, "the watch restarts")
    assert versions[1] == ("1" if excess else "2")


@pytest.fixture
def network(control_plane):
    """A network with one node, whose speaker runs under the caps."""
    create_configuration(control_plane)
    network = SpeakerNetwork(control_plane)
    network.create_nodes([1])
    speaker = network.start_speaker(shutil.which("metallb"), 1, wrapper=caps())
    yield network
    speaker.require_running()


@pytest.mark.release
@pytest.mark.control_plane(lan="198.51.100.1/24")
def test_a_speaker_limits_gossip_over_tcp(network):
    def closed_count(sizes, sent, expected):
        """Starts an encrypted message of each size, and returns the number of closed connections once it is high enough."""
        with contextlib.ExitStack() as stack:
            closed = select.poll()
            for size in sizes:
                connection = stack.enter_context(socket.create_connection((node_address(1), 7946)))
                closed.register(connection, select.POLLRDHUP)
                with contextlib.suppress(ConnectionError):
                    connection.sendall(struct.pack(">BI", 10, size - 5).ljust(sent, b"x"))
            wait_until(lambda: len(closed.poll(0)) >= expected, "the speaker closes a connection")
            return len(closed.poll(0))

    wait_until(lambda: socket.create_connection((node_address(1), 7946)).close() or True, "gossip starts", tolerating=OSError)
    # Without the limits, all connections would time out, starting with the first.
    assert closed_count([4 * MIB, 4 * MIB, 4 * MIB + 1], sent=5, expected=1) == 1
    assert closed_count([4 * MIB] * 5, sent=4 * MIB - 1, expected=1) < 5


@pytest.mark.release
@pytest.mark.control_plane(lan="198.51.100.1/24")
def test_a_floating_ip_response_above_16_kib_fails(network, control_plane):
    sizes = [16 * 1024 + 1]

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            body = b" " * sizes[-1]
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def states():
        status = api.get("L2Advertisement", "pool").get("status", {})
        return [(entry["state"], "message" in entry) for entry in status.get("extensions", {}).get("floatingIPs", [])]

    api, directory = control_plane.api, control_plane.directory
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(directory / "tls.crt", directory / "tls.key")
    server = control_plane.enter_context(http.server.ThreadingHTTPServer((control_plane.address, 0), Handler))
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, args=[0.02]).start()
    control_plane.callback(server.shutdown)
    url = f"https://{control_plane.address}:{server.server_port}/"
    data = {"url": url, "ca.crt": (directory / "ca.crt").read_text()}
    api.apply(
        new_object("v1", "Secret", "hook", NAMESPACE, type="metallb.io/floating-ip-hook", stringData=data),
        metallb_object("L2Advertisement", "pool", extensions={"floatingIPHook": {"url": url, "secretName": "hook"}}),
        new_object("v1", "Service", "web", spec=LOAD_BALANCER_SPEC),
    )
    control_plane.create_endpoint("web", "10.64.0.1", "n1")
    network.add_host("n2", node_address(2))
    environment = component_environment("controller", node_address(2), False)
    network.start(shutil.which("metallb"), "controller", 2, ["--webhook-mode=disabled"], environment, caps())
    wait_until(lambda: states() == [("Calling", True)], "the call fails")
    sizes.append(16 * 1024)
    wait_until(lambda: states() == [("Accepted", False)], "the call is accepted")
