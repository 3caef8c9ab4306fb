"""Exceeds the limits on gossip, on other programs' responses and on Services, while the components run under caps.

Four rows of the guide's table have Swift tests on a virtual clock instead. They limit what a component sends, and reaching them
takes no memory, so a cap would show nothing:

- `ReplyRateLimitTests`: the kernel drops ARP requests before a test machine reaches the rate, and the table has a fixed size.
- `QueryRateLimiterTests` and `EventCorrelatorTests`: exact counts need control of time, and the windows last for minutes.
- `ServiceBGPStatusLimitTests`: the limit protects the API server, and a speaker reads only the number of objects.
"""

import contextlib
import http.server
import re
import select
import shutil
import socket
import ssl
import struct
import threading

import pytest

from harness import NAMESPACE
from harness.api import LOAD_BALANCER_SPEC, ingress_addresses, metallb_object, new_object
from harness.commands import CommandError, network_namespace, run
from harness.limits import caps
from harness.network import on
from harness.speakers import (
    CLIENT_ADDRESS,
    METRICS_PORT,
    SpeakerNetwork,
    component_environment,
    create_configuration,
    find_owners,
    node_address,
    service_address,
)
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.control_plane(lan="198.51.100.1/24")]

MIB = 1 << 20
GOSSIP = (node_address(1), 7946)
# The types of memberlist's messages.
ALIVE, COMPOUND, USER, COMPRESSED = b"\x04", b"\x07", b"\x08", b"\x09"
UNENCRYPTED = {"METALLB_ML_SECRET_KEY_PATH": ""}


@pytest.fixture
def network(control_plane, request):
    """A network with one node, whose speaker runs under the caps. An indirect parameter adds environment variables."""
    create_configuration(control_plane)
    network = SpeakerNetwork(control_plane)
    network.create_nodes([1])
    environment = component_environment("speaker-1", node_address(1), has_gossip=True) | {"METALLB_NODE_NAME": "n1"}
    environment |= getattr(request, "param", {})
    speaker = network.start(shutil.which("metallb"), "speaker", 1, ["--port", METRICS_PORT], environment, caps())
    wait_until(lambda: socket.create_connection(GOSSIP).close() or True, "gossip starts", tolerating=OSError)
    yield network
    speaker.require_running()


def start_controller(network):
    network.add_host("n2", node_address(2))
    environment = component_environment("controller", node_address(2), False)
    network.start(shutil.which("metallb"), "controller", 2, ["--webhook-mode=disabled"], environment, caps())


@contextlib.contextmanager
def serving(server):
    threading.Thread(target=server.serve_forever, args=[0.02]).start()
    with server:
        try:
            yield
        finally:
            server.shutdown()


def metric(network, name):
    return network.metric(1, f"metallb_memberlist_{name}")


def test_a_speaker_limits_gossip_over_tcp(network):
    def closed_count(sizes, sent, expected, hosts=1):
        """Starts an encrypted message of each size, and returns the number of closed connections once it is high enough."""
        wait_until(lambda: metric(network, "streams_open") == 0, "no connection is open", tolerating=CommandError)
        with contextlib.ExitStack() as stack:
            closed = select.poll()
            for number, size in enumerate(sizes):
                connection = stack.enter_context(socket.create_connection(GOSSIP, source_address=(sources[number % hosts], 0)))
                closed.register(connection, select.POLLRDHUP)
                with contextlib.suppress(ConnectionError):
                    connection.sendall(struct.pack(">BI", 10, size - 5).ljust(sent, b"x"))
            wait_until(lambda: len(closed.poll(0)) >= expected, "the speaker closes a connection")
            return len(closed.poll(0))

    sources = [f"198.18.2.{number}" for number in range(1, 9)]
    for address in sources:
        run(f"ip address add {address}/16 dev lan")
    # Without the limits, all connections would time out, starting with the first.
    assert closed_count([4 * MIB, 4 * MIB, 4 * MIB + 1], sent=5, expected=1) == 1
    assert closed_count([4 * MIB] * 5, sent=4 * MIB - 1, expected=1) < 5
    assert closed_count([MIB] * (16 + 4), sent=5, expected=4) == 4
    assert closed_count([MIB] * (64 + 4), sent=5, expected=4, hosts=8) == 4


def packed(**fields):
    """Returns a MessagePack map of numbers and bytes."""

    def encode(value):
        return struct.pack(">BH", 0xCD, value) if isinstance(value, int) else struct.pack(">BH", 0xDA, len(value)) + value

    return bytes([0x80 + len(fields)]) + b"".join(encode(key.encode()) + encode(value) for key, value in fields.items())


def compound(parts):
    return COMPOUND + struct.pack(f">B{len(parts)}H", len(parts), *map(len, parts)) + b"".join(parts)


def compressed(count):
    """Returns a user message of count * (count + 1) / 2 bytes. Each LZW code repeats the byte once more than the last."""
    bits = position = 0
    for index, code in enumerate([256, USER[0], *range(258, 257 + count), 257]):
        bits |= code << position
        position += (256 + index).bit_length()
    return COMPRESSED + packed(Algo=0, Buf=bits.to_bytes(position // 8 + 1, "little"))


def send_until(network, datagrams, reason):
    """Sends the datagrams until the speaker counts another ignored message for the reason."""
    name = f'ignored_total{{reason="{reason}"}}'
    before = wait_until(lambda: [metric(network, name)], "the speaker serves metrics", tolerating=CommandError)[0]

    def send():
        for datagram in datagrams():
            sender.sendto(datagram, GOSSIP)
        return metric(network, name) > before

    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        wait_until(send, f"a message is ignored as {reason}", 60)


@pytest.mark.parametrize("network", [UNENCRYPTED], indirect=True)
def test_a_speaker_limits_the_expansion_of_a_datagram(network):
    def nested(depth):
        return compound([nested(depth - 1)]) if depth else USER

    # 723 codes are just below 256 KiB. The speaker ignores a user message only after it has decoded it.
    send_until(network, lambda: [compressed(723)], "userMessage")
    send_until(network, lambda: [compressed(724)], "tooLarge")
    send_until(network, lambda: [compound([compressed(3800)] * 10)], "tooLarge")
    send_until(network, lambda: [nested(4)], "userMessage")
    send_until(network, lambda: [nested(5)], "nestedTooDeep")


@pytest.mark.parametrize("network", [UNENCRYPTED], indirect=True)
def test_a_speaker_limits_the_number_of_members(network):
    fields = {"Addr": socket.inet_aton(CLIENT_ADDRESS), "Port": 7946, "Incarnation": 1, "Vsn": bytes([1, 5, 2, 0, 0, 0])}
    messages = (ALIVE + packed(Node=f"member-{number}".encode(), **fields) for number in range(1_000_000))
    send_until(network, lambda: [compound([next(messages) for _ in range(250)]) for _ in range(4)], "tooManyMembers")
    # Members that do not respond are declared dead, but stay in the table for a while.
    assert 9_900 < metric(network, "members") <= 10_000


def test_a_metrics_page_of_kube_proxy_above_1_mib_is_not_requested_again(network):
    sizes = [MIB, MIB, 1024 * MIB]
    requested = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            size = 0
            if self.path == "/metrics":
                size = sizes[min(len(requested), 2)]
                requested.append(size)
            self.send_response(200)
            self.end_headers()
            with contextlib.suppress(ConnectionError):
                self.wfile.writelines([b"#" * (MIB - 1) + b"\n"] * (size // MIB))

    with network_namespace("/run/netns/n1"):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 10249), Handler)
    with serving(server):
        for number in range(6):
            (address,) = network.create_services([number])
            wait_until(lambda: find_owners([address], 0.2).get(address), "the speaker announces the address")
    assert requested == sizes


@pytest.mark.parametrize("network", [{"METALLB_ICMP_REPLIES": "Enabled"}], indirect=True)
def test_an_address_with_too_many_ports_or_source_ranges_gets_no_rules(network):
    def has_rules():
        rules = on("n1", "nft list ruleset")
        return [bool(re.search(rf"{re.escape(service_address(number))}\b", rules)) for number in range(4)]

    specs = [{"ports": [{"name": f"p{port}", "port": port + 1} for port in range(count)]} for count in (1024, 1025)]
    specs += [{"loadBalancerSourceRanges": [f"10.{n >> 8}.{n & 255}.0/25" for n in range(count)]} for count in (256, 257)]
    addresses = network.create_services(range(4))
    for number, spec in enumerate(specs):
        network.api.patch("Service", f"s{number}", spec=spec)
    wait_until(lambda: has_rules() == [True, False, True, False], "only the addresses within the limits have rules")
    wait_until(lambda: all(map(find_owners(addresses).get, addresses)), "all addresses are announced")


def test_the_controller_limits_the_addresses_of_a_service(network):
    def create_service(name, **annotations):
        annotations = {f"metallb.io/{key.replace('_', '-')}": value for key, value in annotations.items()}
        api.apply(new_object("v1", "Service", name, annotations=annotations, spec=LOAD_BALANCER_SPEC))

    api = network.api
    external = [f"100.64.{number >> 8}.{number & 255}" for number in range(10_000)]
    api.apply(new_object("v1", "Service", "external", spec={"ports": [{"port": 80}], "externalIPs": external}))
    api.apply(metallb_object("IPAddressPool", "external", addresses=["100.64.0.0-100.64.0.64"], autoAssign=False))
    create_service("next", address_pool="external")
    create_service("most", addresses="16")
    create_service("more", addresses="17")
    start_controller(network)
    assert api.wait_for_addresses("next") == ["100.64.0.64"]
    assert len(api.wait_for_addresses("most")) == 16
    api.wait_for_event("LoadBalancerFailed", "between 1 and 16")
    assert ingress_addresses(api.get("Service", "more")) == []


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
    server = http.server.ThreadingHTTPServer((control_plane.address, 0), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    control_plane.enter_context(serving(server))
    url = f"https://{control_plane.address}:{server.server_port}/"
    data = {"url": url, "ca.crt": (directory / "ca.crt").read_text()}
    api.apply(
        new_object("v1", "Secret", "hook", NAMESPACE, type="metallb.io/floating-ip-hook", stringData=data),
        metallb_object("L2Advertisement", "pool", extensions={"floatingIPHook": {"url": url, "secretName": "hook"}}),
        new_object("v1", "Service", "web", spec=LOAD_BALANCER_SPEC),
    )
    control_plane.create_endpoint("web", "10.64.0.1", "n1")
    start_controller(network)
    wait_until(lambda: states() == [("Calling", True)], "the call fails")
    sizes.append(16 * 1024)
    wait_until(lambda: states() == [("Accepted", False)], "the call is accepted")
