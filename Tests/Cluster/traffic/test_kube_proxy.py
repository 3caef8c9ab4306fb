"""A new address waits for kube-proxy's rules, and the wait takes few requests."""

import contextlib
import ipaddress
import re
import socket
import time

import pytest

from harness import faults
from harness.lab import ROUTED
from harness.traffic import repeating, wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.release

# The release workflow also runs the smoke tests on the oldest Kubernetes.
PROXY_MODES = [
    pytest.param("default", marks=[pytest.mark.smoke, pytest.mark.lab(nodes=2)]),
    pytest.param("iptables", marks=pytest.mark.lab(arguments=("--proxy", "iptables"))),
]
# The longest wait, in seconds.
TIMEOUT = 2


@pytest.fixture
def pools(installation):
    installation.create_layer2_pool()
    installation.create_bgp_pool()
    installation.deploy()


@contextlib.contextmanager
def counting_datagrams(lab, address):
    """Yields a function that returns how many datagrams for an address the nodes have translated, and how many they have not."""

    def count():
        listings = "".join(lab.on(node, f"nft list table {table}") for node, table in tables.items())
        counts = list(map(int, re.findall(r"counter packets (\d+)", listings)))
        return sum(counts[0::2]), sum(counts[1::2])

    rules = [f"meta l4proto udp ct original ip daddr {address} ip daddr {operator} {address} counter" for operator in ("!=", "")]
    with contextlib.ExitStack() as stack:
        tables = {
            node: stack.enter_context(faults.filtering(lab.netns(node), "prerouting", *rules, priority=0)) for node in lab.nodes
        }
        yield count


@pytest.mark.parametrize("mode", PROXY_MODES)
def test_no_datagram_reaches_a_node_before_its_rules(lab, installation, pools, mode):
    routed = ipaddress.ip_network(ROUTED[4])
    cases = [(lab.address(20), "Cluster"), (lab.address(21), "Local"), (str(routed[20]), "Cluster"), (str(routed[21]), "Local")]
    for number, (address, policy) in enumerate(cases):
        with (
            socket.socket(type=socket.SOCK_DGRAM) as sender,
            counting_datagrams(lab, address) as count,
            repeating(lambda: sender.sendto(b"log", (address, 514)), 0.05),
        ):
            start = time.monotonic()
            ports = [{"port": 514, "protocol": "UDP"}]
            installation.create_service(f"syslog-{number}", policy=policy, loadBalancerIP=address, ports=ports)
            wait_until(lambda: any(count()), "a datagram reaches a node")
            _, untranslated = count()
            may_have_timed_out = time.monotonic() - start >= TIMEOUT
            assert untranslated == 0 or may_have_timed_out, (address, policy)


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
