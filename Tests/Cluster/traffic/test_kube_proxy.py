"""A new address waits for kube-proxy's rules, and the wait takes few requests."""

import contextlib
import http.server
import ipaddress
import re
import socket
import threading
import time
import urllib.request

import pytest

from harness import faults
from harness.commands import network_namespace
from harness.data_planes import MOVED_METRICS_ADDRESS
from harness.lab import ROUTED
from harness.traffic import repeating, wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.release

# The release workflow also runs the smoke tests on the oldest Kubernetes.
PROXY_MODES = [
    pytest.param("default", marks=[pytest.mark.smoke, pytest.mark.lab(nodes=2)]),
    pytest.param("iptables", marks=pytest.mark.lab(arguments=("--proxy", "iptables"))),
]
SETTINGS = {
    "default": "",
    "oversized": f"metricsBindAddress: {MOVED_METRICS_ADDRESS}",
    "closed": f"metricsBindAddress: {MOVED_METRICS_ADDRESS}",
    "long-pause": "nftables: {minSyncPeriod: 10s}",
}


@pytest.fixture
def pools(installation):
    installation.create_layer2_pool()
    installation.create_bgp_pool()
    installation.deploy()


@contextlib.contextmanager
def counting_datagrams(lab, addresses):
    """Yields a function that returns, for each address, how many datagrams the nodes have translated and how many they have not."""

    def count():
        listings = [lab.on(node, f"nft list table {table}") for node, table in tables.items()]
        totals = [sum(map(int, column)) for column in zip(*(re.findall(r"counter packets (\d+)", text) for text in listings))]
        return dict(zip(addresses, zip(totals[0::2], totals[1::2])))

    rules = [
        f"meta l4proto udp ct original ip daddr {address} ip daddr {operator} {address} counter"
        for address in addresses
        for operator in ("!=", "")
    ]
    with faults.filtering_on_nodes(lab, "prerouting", *rules, priority=0) as tables:
        yield count


def lost_senders(lab, installation, offset, converts):
    """Assigns four addresses to which a device already sends. Returns those for which a datagram arrived before the rules.

    If `converts` is true, each Service starts as a ClusterIP Service. Its endpoints then stay the same, so kube-proxy never clears
    the conntrack entry of such a datagram.
    """
    routed = ipaddress.ip_network(ROUTED[4])
    policies = {
        address: policy
        for index, policy in enumerate(["Cluster", "Local"], start=offset)
        for address in (lab.address(index), str(routed[index]))
    }

    def apply(address, **spec):
        name = "syslog-" + address.replace(".", "-")
        installation.create_service(name, ports=[{"port": 514, "protocol": "UDP"}], ipFamilyPolicy="SingleStack", **spec)
        return name

    if converts:
        names = [apply(address, type="ClusterIP", policy=None) for address in policies]
        for node in lab.nodes:
            wait_until(lambda: f"{names[-1]}/udp/__" in lab.on(node, "nft list table ip kube-proxy"), f"{node} has the endpoints")
    with (
        socket.socket(type=socket.SOCK_DGRAM) as sender,
        counting_datagrams(lab, policies) as count,
        repeating(lambda: [sender.sendto(b"log", (address, 514)) for address in policies], 0.05),
    ):
        for address, policy in policies.items():
            apply(address, policy=policy, loadBalancerIP=address)
        wait_until(lambda: all(map(any, count().values())), "a datagram for each address reaches a node")
        return [address for address, (_, untranslated) in count().items() if untranslated]


@pytest.mark.parametrize("mode", PROXY_MODES)
def test_no_datagram_reaches_a_node_before_its_rules(lab, installation, pools, mode):
    assert lost_senders(lab, installation, 20, converts=False) == []


class OversizedMetrics(http.server.BaseHTTPRequestHandler):
    """Serves kube-proxy's pages as a K3s server does, which spends 0.3 s on adding the API server's 4.5 MB of metrics."""

    def do_GET(self):
        with urllib.request.urlopen(f"http://{MOVED_METRICS_ADDRESS}{self.path}") as response:
            body = response.read()
        if self.path == "/metrics":
            self.server.metrics_requests += 1
            time.sleep(0.3)
            body = b"apiserver_request_total 1\n" * 175_000 + body
        self.send_response(200)
        self.end_headers()
        with contextlib.suppress(ConnectionError):
            self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def oversized_metrics(lab, node):
    def serve():
        with network_namespace(lab.netns(node)):
            server.serve_forever()

    with network_namespace(lab.netns(node)):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 10249), OversizedMetrics)
    server.metrics_requests = 0
    with server:
        threading.Thread(target=serve).start()
        try:
            yield server
        finally:
            server.shutdown()


@pytest.mark.lab(nodes=2)
@pytest.mark.parametrize("setting", SETTINGS)
def test_no_udp_sender_is_lost_when_a_service_becomes_a_load_balancer(lab, installation, pools, setting):
    with contextlib.ExitStack() as stack:
        stack.enter_context(faults.changed(lambda text: lab.configure_kube_proxy("proxy-settings", text), SETTINGS[setting], ""))
        servers = [stack.enter_context(oversized_metrics(lab, node)) for node in lab.nodes if setting == "oversized"]
        assert [
            address for offset in range(20, 30, 2) for address in lost_senders(lab, installation, offset, converts=True)
        ] == []
        assert all(server.metrics_requests == 1 for server in servers)


def test_only_the_owner_asks_kube_proxy_and_needs_no_metrics(lab, installation, pools):
    def requests_for(path):
        return f"tcp[(tcp[12] >> 4) * 4 + 4 : 4] = 0x{path[:4].encode().hex()}"

    packets = f"(dst port 10249 and {requests_for('/metrics')}) or (dst port 10256 and {requests_for('/healthz')})"
    counts = []
    with contextlib.ExitStack() as stack:
        captures = {node: stack.enter_context(lab.capturing(node, "-i", "lo", packets)) for node in lab.nodes}
        for number in range(10):
            [address] = installation.expose(f"web-{number}", ipFamilyPolicy="SingleStack")
            wait_until_serving([address])
            requests = {node: read() for node, read in captures.items()}
            owned = requests.pop(lab.default_owner(address))
            assert not any(requests.values())
            counts.append((sum(".10249:" in line for line in owned), len(owned)))
    print("requests for the metrics, and all requests:", counts)
    # A speaker's first wait reads the metrics, and a slow sync takes one more request for every 50 ms.
    metrics, total = min(counts)
    assert metrics == 0 and 1 <= total <= 5
