"""Tests that replies leave through the network that the request came from. See "Second network" in docs/development/lab.md."""

import re

import pytest

from harness.commands import attempt, network_namespace, run
from harness.faults import excluded, ip_entry, link_down, sysctl
from harness.installation import WITHOUT_HANDOVER, Installation
from harness.traffic import Streams, connect, fetch, wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.release

EXTENSIONS = {"returnPaths": {"mode": "Enabled"}, "icmpReplies": "Enabled"}
# The Services are named after their external traffic policy.
SERVICES = ["cluster", "local"]


def set_up(lab, cleanup):
    installation = Installation(lab, extensions=EXTENSIONS)
    run("kubectl apply -f $LAB_SECOND_NETWORK_MANIFEST")
    installation.deploy()
    for name in SERVICES:
        installation.expose(name, "second", name.title(), ipFamilyPolicy="RequireDualStack")
    return installation


def with_proxy(mode):
    return pytest.param(mode, marks=pytest.mark.lab(nodes=2, arguments=("--second-network", "--proxy", mode)))


@pytest.fixture(params=[with_proxy("nftables"), with_proxy("iptables")], autouse=True)
def installation(lab):
    installation = lab.share(set_up)
    wait_for_replies(lab)
    return installation


def addresses(lab, services=SERVICES):
    return [address for service in services for address in lab.api.wait_for_addresses(service)]


def wait_for_replies(lab, host="remote-client"):
    targets = addresses(lab)
    with network_namespace(lab.netns(host)):
        wait_until_serving(targets, 60)


def return_paths(lab):
    """Returns the rules, routes and tables of return paths on all nodes."""
    state = "".join(lab.on(node, "ip rule; ip -6 rule; ip route show table all; nft list tables") for node in lab.nodes)
    return re.findall(r".*(?:table 201|lookup 201|fwmark|return-path).*", state)


def test_without_gateways_only_the_second_network_gets_replies(lab):
    targets = addresses(lab)
    with lab.api.patched("L2Advertisement", "second", extensions=None):
        with network_namespace(lab.netns("remote-client")):
            wait_until(lambda: not any(map(fetch, targets)), "the remote client gets no replies", 30)
        wait_for_replies(lab, "firewall")


@pytest.mark.parametrize("service", SERVICES)
def test_remote_client_gets_replies_after_a_failover_and_the_return(lab, installation, service):
    owners = {name: installation.announcing_node(name) for name in SERVICES}
    with link_down(lab, f"{owners[service]}-2"):
        wait_until(lambda: installation.announcing_node(service) != owners[service], "the other node takes over", 60)
        wait_for_replies(lab)
    wait_until(lambda: all(installation.announcing_node(name) == owners[name] for name in SERVICES), "the addresses return")
    wait_for_replies(lab)


def test_replies_of_host_rules_use_the_return_path(lab):
    for address in addresses(lab, ["cluster"]):
        with network_namespace(lab.netns("remote-client")):
            wait_until(lambda: attempt(f"ping -c1 -W1 {address}").returncode == 0, f"{address} responds to ping", 60)
            with pytest.raises(ConnectionRefusedError):
                connect(address, 81, 2)


def test_connections_that_are_handed_over_keep_their_return_path(lab, installation):
    owner = installation.announcing_node("cluster")
    successor = lab.other_node(owner)
    targets = addresses(lab, ["cluster"])
    for address in targets:
        wait_until(lambda: re.search(f"{address} .*: goto policy", lab.on(successor, "nft list ruleset")), "handover is ready")
    with network_namespace(lab.netns("remote-client")):
        streams = Streams(targets)
    with streams, excluded(lab, owner):
        wait_until(lambda: installation.announcing_node("cluster") == successor, "the address moves")
        # Each check needs a new line from the server, so the streams must work for at least seven seconds.
        for _ in range(30):
            assert not streams.broken()
    wait_until(lambda: installation.announcing_node("cluster") == owner, "the address returns")


def test_bgp_peer_is_the_return_path_to_a_client_without_a_route(lab, installation):
    def responds(source):
        return attempt(f"curl -sf --max-time 2 --interface {source} http://{address}/", netns=lab.netns("router")).returncode == 0

    client = "198.19.0.2"
    installation.create_bgp_pool(dualStackAddressFamily=None)
    [address] = installation.expose("routed", "bgp", ipFamilyPolicy="SingleStack")
    with (
        ip_entry(lab, "router", "address", f"{client}/32 dev lo"),
        ip_entry(lab, "node-1", "route", f"blackhole {client}"),
        ip_entry(lab, "node-2", "route", f"blackhole {client}"),
    ):
        wait_until(lambda: responds(lab.host_address("router")), "the router gets replies")
        assert not responds(client)
        # The peer stays, so that later tests also cover the removal of its path.
        lab.api.patch("BGPPeer", "router", spec={"extensions": {"returnPath": "Peer"}})
        wait_until(lambda: all(responds(client) for _ in range(10)), "the client gets replies")


def test_reverse_path_filter_is_reported_and_works_with_src_valid_mark(lab):
    with sysctl(lab, "node-1", "net.ipv4.conf.eth1.rp_filter", 1):
        lab.api.wait_for_event("NoReturnPath", 'node "node-1" drops requests')
        with sysctl(lab, "node-1", "net.ipv4.conf.eth1.src_valid_mark", 1):
            wait_for_replies(lab)


def test_paths_stay_while_the_speakers_restart(lab, installation):
    before = return_paths(lab)
    installation.delete_speakers()
    assert before and return_paths(lab) == before
    installation.wait_until_available()
    wait_for_replies(lab)


def test_paths_need_no_other_feature_and_are_removed_when_disabled_or_uninstalled(lab, installation):
    lab.stop_sharing()
    installation.set_extensions(returnPaths={"mode": "Disabled"})
    wait_until(lambda: not return_paths(lab), "disabling removes the paths", 60)
    lab.api.wait_for_event("NoReturnPath", "no effect while return paths are disabled")
    installation.set_extensions(returnPaths={"mode": "Enabled"}, icmpReplies=None, **WITHOUT_HANDOVER)
    wait_for_replies(lab)
    lab.api.delete("MetalLB", "metallb")
    wait_until(lambda: not return_paths(lab), "uninstalling removes the paths")
