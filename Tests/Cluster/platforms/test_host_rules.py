"""Tests how addresses with `icmpReplies` appear to a client on the link, and to the client `far` behind a router.

far ── (MTU 1400) router ── switch ── client, nodes
"""

import itertools
import pathlib
import re
import timeit

import pytest

from harness.commands import attempt, network_namespace, run
from harness.faults import changed, ip_entry, sysctl
from harness.installation import WITHOUT_HANDOVER, Installation
from harness.network import bring_up
from harness.traffic import Streams, connect, fetch, wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.ci

FAR_SUBNETS = {4: "203.0.113.0/24", 6: "2001:db8::/64"}
# The kubelet listens on the last of these ports.
CLOSED_PORTS = [22, 81, 10250]


def set_up(lab, cleanup):
    installation = Installation(lab)
    far = pathlib.Path(lab.netns("far")).name
    run(f"ip netns add {far}")
    cleanup.callback(run, f"ip -n {far} link delete eth0; ip netns delete {far}")
    lab.on("router", f"ip link add far mtu 1400 type veth peer name eth0 mtu 1500 netns {far}")
    lab.on("router", bring_up("far", "203.0.113.1/24", "2001:db8::1/64"))
    lab.on("far", bring_up("eth0", "203.0.113.2/24", "2001:db8::2/64"))
    lab.on("far", "ip route add default via 203.0.113.1; ip route add ::/0 via 2001:db8::1")
    for node, (version, subnet) in itertools.product(lab.nodes, FAR_SUBNETS.items()):
        cleanup.enter_context(ip_entry(lab, node, "route", f"{subnet} via {lab.host_address('router', version)}"))
    # Disable redirects, as the guide recommends. They would exhaust the ICMP rate limit for a busy client on the link.
    for node, interface in itertools.product(lab.nodes, ["all", "eth0"]):
        cleanup.enter_context(sysctl(lab, node, f"net.ipv4.conf.{interface}.send_redirects", 0))
    # Keep the neighbor entries of addresses that no node announces.
    for host, version in itertools.product(["client", "router"], FAR_SUBNETS):
        cleanup.enter_context(sysctl(lab, host, f"net.ipv{version}.neigh.eth0.delay_first_probe_time", 60))
    installation.create_layer2_pool()
    installation.create_bgp_pool()
    installation.deploy(replicas=2)
    layer2 = installation.expose("web", ipFamilyPolicy="SingleStack") + installation.expose("both")
    routed = installation.expose("routed", "bgp", ipFamilyPolicy="SingleStack")
    lab.wait_for_routes(routed)
    wait_until_serving(layer2 + routed)
    return installation


@pytest.fixture
def installation(lab):
    return lab.share(set_up)


@pytest.fixture
def address(lab, installation):
    """The address of the Service `web`, with host rules."""
    installation.set_extensions(icmpReplies="Enabled")
    wait_for_ping(lab, "client", lab.address())
    return lab.address()


def pings(lab, host, address, *options):
    return attempt(["ping", "-c1", "-W0.5", *options, address], netns=lab.netns(host)).returncode == 0


def wait_for_ping(lab, host, address, *options, succeeds=True):
    description = f"a ping from {host} to {address} {'succeeds' if succeeds else 'fails'}"
    wait_until(lambda: pings(lab, host, address, *options) == succeeds, description, 60)


def connection_error(lab, host, address, port=80, timeout=0.5):
    try:
        with network_namespace(lab.netns(host)), connect(address, port, timeout):
            return None
    except OSError as error:
        return type(error)


def assert_refused(lab, host, address, port):
    def try_to_connect():
        assert connection_error(lab, host, address, port, timeout=20) is ConnectionRefusedError

    # If the first SYN were dropped, the client would repeat it after one second.
    assert min(timeit.repeat(try_to_connect, number=1, repeat=5)) < 0.5


def has_table(lab, node):
    return "table inet metallb" in lab.on(node, "nft list tables").splitlines()


def downloads(lab, host, address):
    url = f"http://[{address}]/large" if ":" in address else f"http://{address}/large"
    return attempt(["curl", "-gsf", "--max-time", 5, url], netns=lab.netns(host)).returncode == 0


def traceroute_ends_at_node(lab, host, address):
    hops = [line.split()[1] for line in lab.on(host, f"traceroute -n -q1 -N1 -m3 -w0.5 {address}").splitlines()[1:]]
    return len(set(hops)) == len(hops) <= 2 and hops[-1] != "*"


def set_proxy_mode(lab, mode):
    def has_mode(node):
        return attempt("curl -s http://127.0.0.1:10249/proxyMode", netns=lab.netns(node)).stdout == mode

    def has_rules(node):
        return re.search(f"default/routed|{routed}.*KUBE-", attempt("nft list ruleset", netns=lab.netns(node)).stdout)

    [routed] = lab.api.wait_for_addresses("routed")
    if not all(map(has_mode, lab.nodes)):
        lab.configure_kube_proxy("proxy-mode", mode)
    wait_until(lambda: all(has_mode(node) and has_rules(node) for node in lab.nodes), f"kube-proxy uses {mode}", interval=0.3)


def test_running_ping_gets_replies_once_rules_are_enabled(lab, installation):
    installation.set_extensions(icmpReplies=None)
    # With a fixed identifier, conntrack treats all requests as one connection, and reuses its decision for the first request.
    assert not pings(lab, "client", lab.address(), "-e1")
    lab.api.patch("MetalLB", "metallb", spec={"extensions": {"icmpReplies": "Enabled"}})
    wait_for_ping(lab, "client", lab.address(), "-e1")
    for port in CLOSED_PORTS:
        assert_refused(lab, "client", lab.address(), port)
    assert fetch(lab.address(), connect_timeout=5)


def check_open_services(lab, addresses):
    for host, address in itertools.product(["client", "far"], addresses):
        wait_for_ping(lab, host, address)
        wait_until(lambda: downloads(lab, host, address), f"{host} downloads from {address}", 60)
        for port in CLOSED_PORTS:
            assert_refused(lab, host, address, port)
        # The kernel limits ICMP errors to one per second.
        wait_until(lambda: traceroute_ends_at_node(lab, host, address), f"traceroute from {host} to {address} ends", 60)


def check_source_ranges(lab, addresses):
    spec = {"loadBalancerSourceRanges": list(FAR_SUBNETS.values())}
    with lab.api.patched("Service", "both", **spec), lab.api.patched("Service", "routed", **spec):
        for address in addresses:
            wait_for_ping(lab, "client", address, succeeds=False)
            wait_until(lambda: connection_error(lab, "client", address) is TimeoutError, f"{address} ignores the client", 60)
            wait_for_ping(lab, "far", address)
            wait_until(lambda: downloads(lab, "far", address), f"far downloads from {address}", 60)
            assert_refused(lab, "far", address, 81)


def check_without_endpoints(lab, addresses):
    spec = {"selector": {"app": "none"}}
    with lab.api.patched("Service", "both", **spec), lab.api.patched("Service", "routed", **spec):
        for host, address in itertools.product(["client", "far"], addresses):
            wait_until(lambda: connection_error(lab, host, address) is ConnectionRefusedError, f"{address} refuses {host}", 60)
            wait_for_ping(lab, host, address, succeeds=False)
    wait_for_ping(lab, "far", addresses[-1])


@pytest.mark.parametrize("mode", ["nftables", pytest.param("iptables", marks=pytest.mark.release)])
def test_rules_follow_the_services_and_break_no_stream(lab, address, mode):
    layer2 = lab.api.wait_for_addresses("both")
    routed = lab.api.wait_for_addresses("routed")
    # So many streams reuse earlier source ports. The entry of a failed attempt would send the new SYN the same way.
    lab.forget_connections()
    with Streams([address], 1000, slow=True) as streams:
        with changed(lambda value: set_proxy_mode(lab, value), mode, "nftables"):
            check_open_services(lab, layer2 + routed)
            check_source_ranges(lab, layer2 + routed)
            check_without_endpoints(lab, layer2)
        assert not streams.broken()


def test_gather_includes_the_rules(lab, address, tmp_path):
    [routed] = lab.api.wait_for_addresses("routed")
    run("metallb gather --output-file case.tar", cwd=tmp_path)
    rules = run("tar -xOf case.tar --wildcards '*/rules/node-1.txt'", cwd=tmp_path)
    assert f"ports4: {routed} protocol 6 port 80" in rules.splitlines()


def test_deleted_rules_are_restored_and_reported(lab, address):
    owner = lab.owner(address)
    lab.on(owner, "nft delete table inet metallb")
    # The periodic renewal would take up to 20 seconds.
    wait_until(lambda: has_table(lab, owner), "the table is restored", timeout=10)
    lab.api.wait_for_event("HostRulesRemoved", owner)


def test_address_without_pods_ignores_ping_and_refuses_connections(lab, address):
    with lab.api.patched("Deployment", "web", replicas=0):
        wait_for_ping(lab, "client", address, "-e2", succeeds=False)
        wait_until(lambda: connection_error(lab, "client", address) is ConnectionRefusedError, "connections are refused")
        assert_refused(lab, "client", address, 80)
    wait_until_serving([address])


@pytest.mark.parametrize("extensions", [{}, WITHOUT_HANDOVER], ids=["default", "without_handover"])
def test_disabling_removes_the_rules(lab, installation, address, extensions, request):
    """Without handover, the new speakers lack NET_ADMIN, so only the old ones can remove the rules."""
    request.addfinalizer(lambda: installation.set_extensions(failover=None))
    installation.set_extensions(**extensions)
    assert all(has_table(lab, node) for node in lab.nodes)
    lab.api.patch("MetalLB", "metallb", spec={"extensions": {"icmpReplies": None}})
    wait_until(lambda: not any(has_table(lab, node) for node in lab.nodes), "no node has the table", interval=0.5)
