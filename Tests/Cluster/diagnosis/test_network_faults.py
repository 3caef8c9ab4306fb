"""Breaks the network in one way, and checks that every run of `metallb explain` names the cause.

    client ── lan ─┬─ eth0 router eth1 ─┬─ second (198.18.0.0/24)
                   └─ eth0 nodes  eth1 ─┘

Each Service is named after its pool. node-1 announces all layer 2 addresses, and the Pods run on node-1 and node-2.
"""

import concurrent.futures
import ipaddress
import json
import re

import pytest

from harness import ROOT
from harness.api import metallb_object, new_object
from harness.commands import run
from harness.faults import (
    SECOND_ADDRESS,
    changed,
    filtering,
    ip_entry,
    router_without_ipv6,
    second_network,
    sysctl,
    unschedulable,
)
from harness.installation import Installation
from harness.lab import ROUTED
from harness.traffic import wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.ci

SECOND_SUBNET = "198.18.0.0/24"
FLOATING_ADDRESS = "198.19.1.1"
# `explain` would point out that the lab's usual prefix is a documentation range.
BGP_PREFIX = "198.19.2.0/24"
# A source address for which the nodes have only their default route, which leads nowhere.
REMOTE_CLIENT = "198.19.0.2"


def set_up(lab, cleanup):
    installation = Installation(lab)
    cleanup.enter_context(second_network(lab, "router"))
    for prefix, gateway in {SECOND_SUBNET: "router", BGP_PREFIX: "router", FLOATING_ADDRESS: "node-1"}.items():
        cleanup.enter_context(ip_entry(lab, "client", "route", f"{prefix} via {lab.host_address(gateway)}"))
    installation.create_bgp_pool()
    lab.api.patch("IPAddressPool", "bgp", spec={"addresses": [BGP_PREFIX, ROUTED[6]]})
    owner = [{"matchLabels": {"kubernetes.io/hostname": "node-1"}}]
    pools = {
        "layer2": (list(lab.ranges.values()), {}),
        "second": ([f"{SECOND_ADDRESS}/32"], {"interfaces": ["eth1"]}),
        "elsewhere": (["198.18.0.201/32"], {"interfaces": ["eth0"]}),
        "floating": ([f"{FLOATING_ADDRESS}/32"], {"extensions": {"addressResolution": "Disabled"}}),
    }
    for name, (addresses, options) in pools.items():
        lab.api.apply(metallb_object("IPAddressPool", name, addresses=addresses))
        lab.api.apply(metallb_object("L2Advertisement", name, ipAddressPools=[name], nodeSelectors=owner, **options))
    with unschedulable("node-3"):
        installation.deploy("web", 2)
        installation.deploy("ipv4", 1, args=["--host", "0.0.0.0"])
    installation.expose("elsewhere", "elsewhere")
    working = [address for pool in ("layer2", "bgp", "second", "floating") for address in installation.expose(pool, pool)]
    wait_until_serving(working + installation.expose("ipv4", "layer2", app="ipv4")[:1])
    installation.wait_until_available()
    return installation


@pytest.fixture
def installation(lab):
    return lab.share(set_up)


@pytest.fixture(params=[pytest.param(1, id="once"), pytest.param(10, id="repeatedly", marks=pytest.mark.release)])
def expect(request, installation):
    """A function that checks the result of `explain`, and its first failed check or else the first check of the step.

    The result "partial" stands for a fault that affects only some endpoints. The Service is then broken only if the command's own
    connection failed.
    """

    def expect(service, result, step, reason=None, *mentions):
        if result == "works":
            # The speakers need a few probes to detect that a node has recovered from the previous fault.
            installation.cli.attempt(f"explain {service} --wait 1m")
        for _ in range(request.param):
            report = installation.cli.report(f"explain {service}")
            checks = report["checks"]
            failed = [check for check in checks if check["state"] == "failed"]
            cause, *_ = failed or [check for check in checks if check["check"] == step]
            is_connected = all(check["state"] == "ok" for check in checks if check["check"] == "localConnection")
            partial_result = "unclear" if is_connected else "broken"
            assert (cause["check"], cause.get("reason")) == (step, reason)
            assert report["result"] == (partial_result if result == "partial" else result)
            for mention in mentions:
                assert mention in json.dumps(cause)

    return expect


@pytest.mark.parametrize("service", ["layer2", "bgp"])
def test_healthy_service_works(expect, service):
    expect(service, "works", "pods", None, "4 endpoints")


def test_floating_address_works(expect):
    expect("floating", "works", "forwarding")


def test_finds_announcement_on_another_network(expect):
    expect("elsewhere", "broken", "neighborResolution", "OutsideSubnet", "eth1", "spec.interfaces")


def test_only_pool_outside_all_subnets_gets_a_warning(installation):
    # The warning names the first misplaced range, so it also shows that the subnet of the second interface is accepted.
    pool = json.dumps(metallb_object("AddressPool", "new", protocol="layer2", addresses=["198.18.0.208/28", "198.19.3.0/28"]))
    warning = "198.19.3.15 is outside the nodes' subnets"
    wait_until(lambda: warning in run("kubectl create --dry-run=server -f - 2>&1", input=pool), "admission warns", interval=1)
    wait_until(
        lambda: "OutsideSubnet" not in str(installation.cli.report("status")), "status accepts the routed and floating pools"
    )


def test_status_accepts_address_that_other_software_announces(lab, installation):
    def states():
        return [row["state"] for row in installation.cli.report("status services external")]

    with lab.api.applied(metallb_object("IPAddressPool", "external", addresses=["198.19.4.1/32"])):
        [address] = installation.expose("external", "external")
        wait_until(lambda: states() == ["notAnnounced"], "status reports the unreachable Service")
        with ip_entry(lab, "client", "route", f"{address} via {lab.host_address('node-1')}"):
            wait_until(lambda: states() == ["assigned"], "status accepts the reachable Service")
        lab.api.delete("Service", "external")


def test_finds_router_that_does_not_negotiate_ipv6(lab, installation, expect):
    ipv4, ipv6 = lab.api.wait_for_addresses("bgp")
    with router_without_ipv6(lab):
        lab.wait_for_routes([ipv6], 0)
        lab.wait_for_routes([ipv4])
        installation.cli.attempt("peers --wait 1m")
        expect("bgp", "broken", "peer", "FamilyNotCarried", ipv6, "did not negotiate IPv6")
        assert not re.search(f"advertised .*{ipv6}", installation.cli.attempt("explain bgp --no-probe").stdout)
        installation.cli.wait_for_problem("FamilyNotCarried", ipv6)
    lab.wait_for_routes([ipv6, ipv4])


def test_finds_unused_route(lab, expect):
    with filtering(lab.netns("router"), "forward", f"ip daddr {BGP_PREFIX} drop"):
        expect("bgp", "unclear", "localConnection", "RouteNotAccepted")


def test_finds_stateful_firewall(lab, expect):
    with filtering(lab.netns("router"), "forward", "ct state invalid drop"):
        expect("bgp", "broken", "localConnection", "StalledAfterHandshake", "stateful firewall")


def test_finds_reply_on_another_network(lab, expect):
    with (
        ip_entry(lab, "router", "route", f"{REMOTE_CLIENT} via {lab.host_address('client')}"),
        ip_entry(lab, "client", "address", f"{REMOTE_CLIENT}/32 dev lo"),
        ip_entry(lab, "client", "route", f"{SECOND_ADDRESS} via {lab.host_address('router')} src {REMOTE_CLIENT}"),
    ):
        expect("second", "broken", "reply", "ReturnPath", REMOTE_CLIENT, "on eth1", "on eth0", "extensions.returnPath.gateways")
        # The main routing table stays the same when a conntrack mark selects the route.
        mark = f"ct direction reply ct original ip daddr {SECOND_ADDRESS} meta mark set meta mark or 0x80"
        with (
            ip_entry(lab, "node-1", "rule", "fwmark 0x80/0x80 table 177"),
            ip_entry(lab, "node-1", "route", "default via 198.18.0.1 table 177"),
            filtering(lab.netns("node-1"), "prerouting", mark),
        ):
            expect("second", "works", "forwarding", None, "eth1")


def test_finds_reverse_path_filter(lab, expect):
    with sysctl(lab, "node-1", "net.ipv4.conf.eth1.rp_filter", 1):
        expect("second", "broken", "forwarding", "ReversePathFilter", "on eth1", "uses eth0")


def test_finds_disabled_forwarding(lab, installation, expect):
    with sysctl(lab, "node-1", "net.ipv4.conf.eth1.forwarding", 0):
        expect("second", "broken", "forwarding", "ForwardingDisabled", "eth1/forwarding")
    with sysctl(lab, "node-1", "net.ipv6.conf.all.forwarding", 0):
        expect("layer2", "broken", "forwarding", "ForwardingDisabled", "net.ipv6.conf.all.forwarding")
        installation.cli.wait_for_problem("ForwardingDisabled", "IP forwarding is off on node-1")
    assert "ForwardingDisabled" not in str(installation.cli.report("status"))


def test_firewall_that_admits_only_clients_is_a_warning(lab, expect):
    with filtering(lab.netns("node-1"), "prerouting", f"ip saddr {SECOND_SUBNET} ip daddr {SECOND_ADDRESS} drop", priority="raw"):
        expect("second", "works", "connection", "NoReply", "warning", "node-1")


def test_finds_icmp_rejection(lab, expect):
    # Like firewalld, the rule rejects only the traffic for Pods on other nodes.
    with filtering(lab.netns("node-1"), "forward", "iifname eth1 oifname eth0 ct state new reject with icmpx admin-prohibited"):
        expect("second", "partial", "forwarding", "FirewallRejects", "administratively prohibited", "firewalld")


def untranslated(lab, hook, match=f"ip daddr {SECOND_ADDRESS}"):
    return filtering(lab.netns("node-1"), hook, f"{match} notrack", priority="raw")


def test_finds_missing_proxy_rules(lab, expect):
    with untranslated(lab, "prerouting"), untranslated(lab, "output"):
        expect("second", "broken", "forwarding", "NotTranslated")


def test_finds_causes_without_kube_proxy(lab, installation, expect):
    with filtering(lab.netns("node-1"), "output", "tcp dport 10249 reject with tcp reset"):
        # A speaker remembers kube-proxy's mode, so only a new speaker fails to detect it.
        installation.replace_speakers("node-1")
        expect("second", "works", "forwarding")
        with sysctl(lab, "node-1", "net.ipv4.conf.eth1.forwarding", 0):
            expect("second", "broken", "forwarding", "NoReply", "on eth1", "saw no reply")
        # This imitates Cilium: its interface exists, and the packets that arrive on eth1 are not translated.
        with (
            ip_entry(lab, "node-1", "link", "cilium_host type bridge"),
            changed(lambda verb: lab.on("node-1", f"ip address {verb} 198.18.0.2/24 dev eth1"), "delete", "add"),
            untranslated(lab, "prerouting", "iifname eth1"),
        ):
            expect("second", "broken", "forwarding", "InterfaceWithoutAddress", "Cilium", "eth1")


def test_reports_cilium_agent_that_is_not_ready(lab, expect):
    container = {"name": "cilium-agent", "image": "docker.io/lab/echo:1", "readinessProbe": {"tcpSocket": {"port": 1}}}
    spec = {"nodeName": "node-1", "containers": [container], "terminationGracePeriodSeconds": 0}
    with lab.api.applied(new_object("v1", "Pod", "cilium", spec=spec)):
        expect("layer2", "works", "dataPlane", "ProxyNotReady", "Cilium")


def test_finds_one_unreachable_pod(lab, expect):
    [pod] = lab.api.list("Pod", labels="app=web", fields="spec.nodeName=node-2")
    with filtering(lab.netns("node-2"), "forward", f"ip daddr {pod['status']['podIP']} drop"):
        expect("layer2", "partial", "pods", "EndpointUnreachable", pod["metadata"]["name"], "1 of 2")


def test_finds_pods_that_listen_only_on_ipv4(expect):
    expect("ipv4", "broken", "pods", "FamilyNotServed", "listens only on IPv4")


def documented_ufw_commands(lab):
    """Yields the guide's commands for both IP families, with the lab's subnets."""
    page = (ROOT / "docs/configuration/host-firewalls.md").read_text()
    addresses = lab.api.list("Pod", labels="app=web")[0]["status"]["podIPs"]
    for pod, (version, pod_length, node_length) in zip(addresses, [(4, 16, 24), (6, 32, 64)], strict=True):
        subnets = {"10.244.0.0/16": (pod["ip"], pod_length), "192.0.2.0/24": (lab.address(version=version), node_length)}
        for command, example, rest in re.findall(r"(?m)^sudo (ufw .* )([\d.]+/\d+)(.*)", page):
            yield f"{command}{ipaddress.ip_network(subnets[example], strict=False)}{rest}"


def test_finds_ufw_and_the_guide_repairs_it(lab, expect, tmp_path):
    def on_all_nodes(commands):
        # Each node has its own copy of the configuration, in a private mount namespace.
        script = "; ".join(["mount --bind $0 /etc/ufw", "mount -t tmpfs tmpfs /run", *commands])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda node: lab.on(node, ["unshare", "--mount", "sh", "-ec", script, tmp_path / node]), lab.nodes))

    for node in lab.nodes:
        # Without sysctl.conf, ufw leaves nothing behind that affects later tests.
        run(f"cp -a /etc/ufw {node}; : >{node}/sysctl.conf", cwd=tmp_path)
    input_rules = [command for command in documented_ufw_commands(lab) if "route" not in command]
    with changed(on_all_nodes, [*input_rules, "ufw allow 80/tcp", "ufw --force enable"], ["ufw disable"]):
        expect("layer2", "broken", "forwarding", "FirewallDrops", "ufw route allow")
        on_all_nodes(command for command in documented_ufw_commands(lab) if "route" in command)
        expect("layer2", "works", "forwarding")
