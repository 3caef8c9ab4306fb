"""By default, open connections survive when their traffic moves to another node."""

import contextlib
import ipaddress
import json
import select
import socket
import statistics
import time

import pytest

from harness import faults
from harness.api import new_object
from harness.commands import attempt, network_namespace, run
from harness.installation import WITHOUT_HANDOVER
from harness.traffic import Requests, Streams, connect, fetch, ip_keyword, ip_version, wait_until_serving
from harness.waiting import seconds_until, wait_until

pytestmark = pytest.mark.release
with_fast_detection = pytest.mark.extensions(failover={"detection": "Fast"})
IPTABLES = pytest.mark.lab(arguments=("--proxy", "iptables"))
in_both_proxy_modes = pytest.mark.parametrize("proxy", ["nftables", pytest.param("iptables", marks=IPTABLES)])


def report(arguments):
    return json.loads(attempt(f"metallb {arguments} -o json").stdout or "{}")


def is_covered(service):
    return any(
        check["check"] == "handover" and check["state"] == "ok" for check in report(f"explain {service}").get("checks", [])
    )


def held_connections(node):
    return report(f"plan --drain {node}").get("heldConnections")


def tracked_connections(lab, node, address):
    options = f"--family ipv{ip_version(address)} --proto tcp --state ESTABLISHED --orig-dst {address}"
    return len(lab.on(node, f"conntrack --dump {options}").splitlines())


def cached_owners(lab, services):
    return set(map(lab.cached_owner, services.layer2))


def seconds_until_reset(streams, count):
    """Returns 30 or more if a stream stalls."""
    start = time.monotonic()
    assert streams.broken(patience=30).total() == count
    return time.monotonic() - start


@contextlib.contextmanager
def idle_connections(addresses, count):
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(connect(address, 80, 30)) for address in addresses * count]


def hanging(connections, seconds):
    """Sends a request on each connection, and counts those that get neither a response nor a reset in time."""
    deadline = time.monotonic() + seconds
    waiting = set(connections)
    for connection in connections:
        connection.sendall(b"GET / HTTP/1.1\r\nHost: test\r\n\r\n")
    while waiting and (ready := select.select(waiting, [], [], max(deadline - time.monotonic(), 0))[0]):
        waiting -= set(ready)
    return len(waiting)


@contextlib.contextmanager
def manual_service(lab, installation, name, **spec):
    """Yields the addresses of a Service with the policy Local, and a function that replaces its endpoints.

    The function takes ready Pods, and terminating Pods that still serve. Unlike in a rollout, the test decides when they change.
    """
    addresses = installation.expose(name, "layer2", "Local", selector=None, **spec)
    labels = {"kubernetes.io/service-name": name}

    def set_endpoints(ready, terminating=()):
        for version in map(ip_version, addresses):
            endpoints = [
                {
                    "addresses": [entry["ip"] for entry in pod["status"]["podIPs"] if ip_version(entry["ip"]) == version],
                    "nodeName": pod["spec"]["nodeName"],
                    "conditions": {"ready": pod in ready, "serving": True, "terminating": pod in terminating},
                }
                for pod in [*ready, *terminating]
            ]
            fields = {"addressType": f"IPv{version}", "endpoints": endpoints, "ports": [{"name": "http", "port": 8080}]}
            lab.api.apply(new_object("discovery.k8s.io/v1", "EndpointSlice", f"{name}-{version}", labels=labels, **fields))

    try:
        yield addresses, set_endpoints
    finally:
        lab.api.delete("EndpointSlice", labels=f"kubernetes.io/service-name={name}")


@contextlib.contextmanager
def drained(lab, services):
    """Moves all traffic off the owner, and back at the end of the block."""
    with faults.excluded(lab, services.owner):
        lab.wait_for_routes(services.routed, len(lab.nodes) - 1)
        wait_until(lambda: services.owner not in cached_owners(lab, services), "the addresses leave")
        yield
    lab.wait_for_routes(services.routed)
    wait_until(lambda: cached_owners(lab, services) == {services.owner}, "the addresses return")


@pytest.fixture
def services(installation, policy):
    services = installation.serve(policy, "Local" if policy == "Cluster" else "Cluster")
    if installation.implementation == "ours":
        assert list(map(ip_version, services.addresses)) == [4, 6, 4, 6]
        wait_until(lambda: is_covered("web") and is_covered("routed"), "explain reports that handover covers the Services")
    return services


@pytest.mark.extensions(**WITHOUT_HANDOVER)
def test_without_handover_a_drain_resets_the_connections_of_the_node(lab, installation):
    services = installation.serve("Local")
    with Streams(services.layer2, 20) as streams, drained(lab, services):
        assert streams.broken() == dict.fromkeys(services.layer2, 20)


def test_behind_an_anti_spoofing_filter_a_drain_resets_connections_instead_of_stalling_them(lab, installation):
    with faults.anti_spoofing(lab):
        services = installation.serve("Local")
        time.sleep(12)  # A path fails after 10 s without a probe.
        with Streams(services.layer2, 20) as streams, drained(lab, services):
            assert seconds_until_reset(streams, 40) < 10
        assert not is_covered("web") and not is_covered("routed")
    wait_until(lambda: is_covered("web"), "handover covers the Service", interval=3)


@pytest.mark.parametrize(
    "policy", [pytest.param("Cluster", marks=pytest.mark.ci), "Local", pytest.param("Cluster", marks=IPTABLES, id="iptables")]
)
def test_a_drain_and_the_return_of_the_node_reset_no_connection(lab, services):
    node = services.owner
    with contextlib.ExitStack() as stack:
        before = stack.enter_context(Streams(services.addresses))
        held = sum(tracked_connections(lab, node, address) for address in services.addresses)
        with drained(lab, services):
            assert before.broken() == {}
            wait_until(lambda: held_connections(node) == held, f"plan reports {held} connections")
            assert attempt(f"metallb plan --drain {node} --wait 0").returncode == 3
            assert before.broken() == {}
            before.close()
            run(f"metallb plan --drain {node} --wait 2m")
            during = stack.enter_context(Streams(services.addresses))
        time.sleep(1)
        assert during.broken() == {}


@with_fast_detection
@in_both_proxy_modes
def test_connections_survive_when_the_owner_is_wrongly_declared_dead(lab, services, proxy):
    delays = []
    with Streams(services.layer2, 50) as streams:
        for seconds in 2, 2, 2, 2, 2, 7:
            with faults.isolated(lab, services.owner):
                delays.append(seconds_until(lambda: services.owner not in cached_owners(lab, services), "the addresses leave", 7))
                time.sleep(max(seconds - delays[-1], 0))
            lab.wait_for_default_owner(services.address)
            time.sleep(3)
            assert streams.broken() == {}, f"after {seconds} s of silence"
    # Standard detection never takes less than 3 s.
    assert statistics.median(delays) < 2


def test_connections_survive_a_move_to_a_node_with_time_wait_entries_for_their_ports(lab, services):
    for port, address in enumerate(services.layer2 * 50, 29000):
        with socket.create_connection((address, 80), 30, ("", port)) as connection:
            # The server closes first, so that the client can reuse the port.
            connection.sendall(b"GET / HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n")
            connection.makefile().read()
    with contextlib.ExitStack() as stack:
        with drained(lab, services):
            time.sleep(3)
            streams = stack.enter_context(Streams(services.layer2, 50, first_port=29000))
        time.sleep(3)
        assert streams.broken() == {}


def test_connections_survive_a_speaker_that_stops_for_longer_than_its_rules_last(lab, installation, services):
    with Streams(services.addresses, slow=True) as streams, faults.without_scheduler(lab):
        installation.delete_speakers(services.owner)
        time.sleep(130)
        assert services.owner not in cached_owners(lab, services)
        assert streams.broken() == {}


def test_connections_do_not_wait_for_a_node_that_has_shut_down(lab, services):
    with Streams(services.layer2, 20) as streams, faults.powered_off(lab, services.owner):
        # A node that disappears without notice keeps its place for more than 11 s.
        assert (seconds := seconds_until_reset(streams, 40)) < 8
        print(f"the connections were reset after {seconds:.1f} s")
    lab.wait_for_default_owner(services.address)


def test_the_connections_of_a_crashed_owner_end_within_15_seconds(lab, services, record_property):
    """Linux retransmits after about 13 and 27 s, so the other nodes must have stopped waiting before the first of these."""
    with idle_connections(services.layer2, 20) as connections, faults.isolated(lab, services.owner):
        start = time.monotonic()
        assert hanging(connections, 35) == 0
        seconds = time.monotonic() - start
    record_property("note", f"the last connection ended after {seconds:.1f} s")
    assert seconds < 15
    lab.wait_for_default_owner(services.address)


@IPTABLES
def test_the_idle_connection_of_a_pod_does_not_hang_after_losing_its_conntrack_entry(lab, services):
    """The node translates its Pods' connections itself, so no other node can have their entries."""
    node = lab.other_node(services.owner)
    with network_namespace(lab.pod_netns(node)), idle_connections(services.layer2, 20) as connections:
        for address in services.layer2:
            assert tracked_connections(lab, node, address) == 20
            lab.on(node, f"conntrack --delete --family ipv{ip_version(address)} --orig-dst {address}")
        assert hanging(connections, 5) == 0


@with_fast_detection
@in_both_proxy_modes
def test_a_dead_node_takes_only_its_own_connections_with_it(lab, services, proxy):
    node = lab.nodes[0]
    with Streams(services.routed, 50) as streams:
        shares = {address: tracked_connections(lab, node, address) for address in services.routed}
        with faults.isolated(lab, node):
            lab.wait_for_routes(services.routed, len(lab.nodes) - 1)
            time.sleep(2)
            assert streams.broken(patience=5) == shares


def test_handover_is_not_reported_while_a_node_bypasses_netfilter(lab, services):
    """Rewrites Service traffic at a node's interface, as Cilium does."""
    node = lab.other_node(services.owner)
    assert held_connections(node) is not None
    rules = [
        f"{ip_keyword(address)} daddr {address} {ip_keyword(address)} daddr set {lab.host_address('client', ip_version(address))}"
        for address in services.addresses
    ]
    with faults.filtering(lab.netns(node), "ingress device eth0", *rules, family="netdev"):
        wait_until(lambda: not is_covered("web") and held_connections(node) is None, "the reports change", 120, interval=3)


@pytest.mark.parametrize(
    ("interface", "lookup", "survives"),
    [("eth0", "saddr . mark . iif", True), ("eth1", "saddr . mark", True), ("eth1", "saddr . mark . iif", False)],
    ids=["one_network", "loose", "strict"],
)
def test_the_report_matches_the_effect_of_an_ipv6_reverse_path_filter(lab, services, interface, lookup, survives):
    """Uses the rules of firewalld's `IPv6_rpfilter`. The client is its own router, so that it can choose the node."""
    address = services.routed[1]
    source = "2001:db8:113::2"
    rules = ["icmpv6 type nd-neighbor-solicit accept", f"meta nfproto ipv6 fib {lookup} oif missing drop"]

    def through_node(number):
        return faults.ip_entry(
            lab, "client", "route", f"{address} via fe80::a{number} dev {interface} src {source} metric {number}"
        )

    with faults.filtering_on_nodes(lab, "prerouting", *rules, priority=10), contextlib.ExitStack() as stack:
        stack.enter_context(faults.second_network(lab))
        stack.enter_context(faults.address_on(lab, "client", f"{source}/128 nodad"))
        for number, host in enumerate(["client", *lab.nodes]):
            stack.enter_context(faults.ip_entry(lab, host, "address", f"fe80::a{number}/64 dev {interface} nodad"))
        for node in lab.nodes:
            stack.enter_context(faults.ip_entry(lab, node, "route", f"{source} via fe80::a0 dev {interface}"))
        with through_node(2), Streams([address]) as streams:
            time.sleep(35)  # With a strict filter, the speakers look up their clients every 30 s.
            assert streams.broken() == {}
            with through_node(1):
                time.sleep(1)
                assert streams.broken(patience=10) == ({} if survives else {address: 30})
            wait_until(lambda: is_covered("routed") == survives, "explain agrees with the client", 30, interval=3)
    wait_until(lambda: is_covered("routed"), "handover covers the Service again", interval=3)


@in_both_proxy_modes
def test_downloads_complete_over_a_path_with_a_smaller_mtu(lab, services, proxy):
    """The ICMP errors must come from beyond the ECMP router, so the client becomes the router of a remote network."""
    create = """sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
        ip netns add remote
        ip link add name remote up type veth peer name eth0 netns remote
        ip address add 192.0.2.1/32 dev remote
        ip address add fe80::1/64 dev remote nodad
        ip -n remote link set lo up
        ip -n remote link set eth0 up
        ip -n remote route add default via 192.0.2.1 dev eth0 onlink
        ip -n remote -6 route add default via fe80::1 dev eth0"""
    delete = "ip link delete remote; ip netns delete remote; sysctl -qw net.ipv4.ip_forward=0 net.ipv6.conf.all.forwarding=0"
    with faults.changed(run, create, delete):
        for address, network in zip(services.routed, map(ipaddress.ip_network, ["198.19.14.0/24", "2001:db8:1400::/64"])):
            for host in "router", *lab.nodes:
                lab.on(host, f"ip route replace {network} via {lab.host_address('client', network.version)}")
            run(f"ip route add {network} dev remote mtu lock 1400")
            host, flags = (f"[{address}]", "nodad") if network.version == 6 else (address, "")
            # Each download has a new source address, because a Pod caches the path MTU of each client.
            for source in (network[number] for number in range(1, 13)):
                run(f"ip -n remote address add {source} dev eth0 {flags}")
                run(f"ip netns exec remote curl -gsf --max-time 10 --interface {source} -o /dev/null http://{host}/large")


def test_a_rolling_update_of_local_pods_loses_no_request(lab, installation, services):
    """The BGP Service has a UDP port, and the layer 2 Service shares its addresses with a UDP Service."""
    layer2, routed = installation.serve_from_two_nodes()
    quic = {"name": "quic", "protocol": "UDP", "port": 443}
    lab.api.patch("Service", "rolling-bgp", spec={"ports": [*lab.api.get("Service", "rolling-bgp")["spec"]["ports"], quic]})
    installation.create_service("quic", "layer2", "Local", app="rolling", ports=[quic])
    sharing = {"metallb.io/allow-shared-ip": "rolling", "metallb.io/loadBalancerIPs": ",".join(layer2)}
    for name in "rolling-layer2", "quic":
        lab.api.patch("Service", name, metadata={"annotations": sharing})
    wait_until(lambda: lab.api.wait_for_addresses("quic") == layer2, "the Services share their addresses")
    lab.wait_for_routes(routed, 2)
    wait_until_serving(layer2 + routed)
    time.sleep(5)
    with Requests(layer2 + routed, rate=40, connect_timeout=30, timeout=10, duration=1) as requests:
        installation.replace_both_pods()
    assert requests.failures() == [], f"of {requests.count} requests"


def test_a_gateway_that_learns_from_packets_finds_the_owner_after_an_update(lab, installation, services, record_property):
    """The old node answers its connections after the owner's last announcement, and so takes the gateway's entry back."""

    def is_learned(node):
        return set(map(lab.cached_owner, addresses)) == {node}

    with manual_service(lab, installation, "learned") as (addresses, set_endpoints):
        old_node = lab.default_owner(addresses[0])
        new_node = lab.other_node(old_node)
        old, new = lab.pod_on(old_node), lab.pod_on(new_node)
        set_endpoints([old, new])
        wait_until_serving(addresses)
        lab.wait_for_default_owner(addresses[0])
        wait_until(lambda: is_covered("learned"), "handover covers the Service")
        with faults.learning_gateway(addresses), Requests(addresses, 10) as requests:
            with Streams(addresses, 2):
                set_endpoints([new], terminating=[old])
                wait_until(lambda: installation.announcing_node("learned") == new_node, "the addresses move", 30)
                time.sleep(7)  # The announcements take 5 s.
                wait_until(lambda: is_learned(old_node), "the old node has spoken last", 10)
            set_endpoints([new])
            time.sleep(6)
            failures = requests.failures()
            record_property("note", f"{len(failures)} of {requests.count} requests failed")
            assert len(failures) <= 10
            assert is_learned(new_node) and all(map(fetch, addresses))


def test_an_address_returns_to_a_replaced_pod_only_after_kube_proxy_has_synced(lab, installation, services):
    """The new Pod becomes ready just as the old one exits, so the node has an endpoint all the time."""
    installation.deploy("successor")
    with manual_service(lab, installation, "replaced", ipFamilyPolicy="SingleStack") as ([address], set_endpoints):
        node = lab.default_owner(address)
        other_node = lab.other_node(node)
        old, new, other = lab.pod_on(node), lab.pod_on(node, "successor"), lab.pod_on(other_node)
        set_endpoints([old, other])
        wait_until_serving([address])
        lab.wait_for_default_owner(address)
        wait_until(lambda: is_covered("replaced"), "handover covers the Service")
        set_endpoints([other], terminating=[old])
        lab.seconds_until_move(address, node)
        time.sleep(2)  # kube-proxy pauses for a second after each sync.
        exited = f"ip daddr {old['status']['podIP']} tcp dport 8080 reject with tcp reset"
        with faults.filtering(lab.netns(node), "forward", exited), Requests([address], 20) as requests:
            # A speaker waits for kube-proxy for at most 2 s.
            with faults.paused(lab.processes(node, "kube-proxy")):
                set_endpoints([new, other])
                time.sleep(0.8)
                early_owner = lab.cached_owner(address)
            wait_until(lambda: lab.cached_owner(address) == node, "the address returns", 30)
            requests.wait_for_recovery(20)
        assert (early_owner, requests.failures()) == (other_node, [])
