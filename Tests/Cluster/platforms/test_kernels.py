"""Runs the speaker and the controller on the kernels of Debian releases, on the kinds of interfaces that servers have.

emulation.py describes the cluster. The tests of a kernel share one boot, and none asserts how long anything takes.
"""

import contextlib
import platform
import re

import pytest

from harness.commands import attempt, run
from harness.control_plane import ControlPlane
from harness.faults import changed, excluded, filtering
from harness.network import on
from harness.traffic import connect, fetch
from platforms import emulation
from platforms.common import CONTROLLER, cached_mac, eventually, exchange, wait_for_icmp_replies
from platforms.emulation import BOND, BRIDGE, CLUSTER, OVS, PLAIN, VLAN, VLAN_ON_BOND, VLAN_ON_BRIDGE, VRF, router

pytestmark = [
    pytest.mark.release,
    pytest.mark.needs("emulator"),
    pytest.mark.skipif(platform.machine() != "x86_64", reason="needs an amd64 machine"),
]

SUITES = [pytest.param(suite, marks=pytest.mark.needs(f"kernel:{suite}")) for suite in ("bookworm", "bullseye", "trixie")]


@pytest.fixture(scope="module", params=SUITES)
def machine(request, isolation):
    with ControlPlane(lan=CLUSTER.cidrs(1)[0]) as plane:
        yield emulation.Guest(plane, request.param)


@pytest.fixture
def guest(machine, keep_on_failure):
    keep_on_failure(machine.plane)
    if not machine.is_ready:
        machine.boot()
    return machine


@pytest.fixture(params=["sysctl", "kernel-parameter"])
def guest_without_ipv6(request, machine, keep_on_failure):
    """A machine that also runs the only controller."""
    request.addfinalizer(machine.power_off)
    if request.param == "sysctl":
        request.getfixturevalue("guest")
        machine.controller.stop()
        machine.stop("speaker")
        machine.run("sysctl -qw net.ipv6.conf.all.disable_ipv6=1")
        machine.start("speaker", emulation.speaker(1))
    else:
        keep_on_failure(machine.plane)
        machine.boot(has_ipv6=False)
    machine.start("controller", CONTROLLER)
    yield machine
    # The controller releases its Lease, so that the next one does not have to wait.
    machine.stop("controller")


def wait_until_served(addresses, node="node-1"):
    def server(address):
        if fetch(address, connect_timeout=2, as_new_client=True):
            return "node-2" if cached_mac(address).startswith(emulation.NODE_2_MAC_PREFIX) else "node-1"

    for address in addresses:
        eventually(lambda: server(address) == node, f"{node} serves {address}")


def unplugged(guest, nic):
    return changed(lambda has_carrier: guest.set_carrier(nic, has_carrier), False, True)


def check_failover(guest, uplink, addresses):
    wait_until_served(addresses)
    with unplugged(guest, uplink):
        wait_until_served(addresses, "node-2")
    wait_until_served(addresses)


def has_session(guest):
    return "Established" in guest.plane.birdc("show protocols node")


def tables(guest):
    return set(re.findall(r"metallb\S*", guest.run("nft list tables")))


def in_ipvs_mode(guest):
    def restart_kube_proxy(mode):
        guest.stop("kube-proxy")
        guest.run("nft list tables | sed '/metallb/d; s/^/delete /' | nft -f -")
        guest.run("modprobe -a ip_vs ip_vs_rr dummy" if mode == "ipvs" else "ip link delete kube-ipvs0; ipvsadm --clear")
        guest.start("kube-proxy", emulation.kube_proxy(1, mode))

    return changed(restart_kube_proxy, "ipvs", "iptables")


def test_request_on_a_vlan_gets_no_reply_on_its_parent(guest):
    tagged = guest.expose(VLAN)
    untagged = guest.expose(PLAIN)
    wait_until_served(tagged + untagged)
    assert "Sent 1 " in attempt(["arping", "-c", 1, "-w", 1, "-I", VLAN.switch, untagged[0]]).stdout
    # ndisc6 would take a gratuitous advertisement on the parent's network for a response.
    with filtering(None, "input", f"iifname {PLAIN.switch} icmpv6 type nd-neighbor-advert drop"):
        solicitation = attempt(["ndisc6", "-1", "-r", 1, "-w", 100, untagged[1], VLAN.switch], env={"LC_ALL": "C"})
    assert "No response" in solicitation.stdout
    # The speaker handles the frames of a socket in order, so it has handled these requests once it has replied to later ones.
    wait_until_served(untagged + tagged)
    assert guest.untagged_replies == []


def test_return_path_serves_a_vlan_on_which_the_node_has_no_address(guest):
    clients = ["203.0.113.2", "2001:db8:113::2"]
    # The router is strict about ARP, and drops replies that arrive on another network.
    run(
        f"ip address add {clients[0]} dev lo; ip address add {clients[1]} dev lo; sysctl net.ipv4.conf.{VLAN.switch}.arp_ignore=2"
    )
    rules = [f"iifname != {VLAN.switch} tcp sport 80 {ip} daddr {client} drop" for ip, client in zip(["ip", "ip6"], clients)]
    without_addresses = changed(guest.run, f"ip address flush dev {VLAN.interface} scope global", VLAN.bring_up())
    with filtering(None, "input", *rules), without_addresses:
        addresses = guest.expose(VLAN, 104, returnPath={"gateways": VLAN.cidrs(1)})
        for address, client in zip(addresses, clients):
            eventually(lambda: fetch(address, 2, source=client), f"the client behind the router gets a reply from {address}")
        wait_until_served(addresses)

        guest.expose(VLAN, 104)
        eventually(lambda: "return-path" not in guest.run("nft list tables"), "the speaker removes the return paths")
        for address, client in zip(addresses, clients):
            assert not fetch(address, 2, source=client)


def test_new_mac_address_of_a_bond_is_announced(guest):
    addresses = guest.expose(BOND) + guest.expose(VLAN_ON_BOND)
    wait_until_served(addresses)
    old = cached_mac(addresses[0])
    with unplugged(guest, guest.run("cat /sys/class/net/bond0/bonding/active_slave").strip()):
        eventually(lambda: old not in map(cached_mac, addresses), "the speaker announces the MAC address of the other port")
        wait_until_served(addresses)


def test_addresses_leave_a_bridge_without_an_uplink(guest):
    check_failover(guest, "eth4", guest.expose(BRIDGE) + guest.expose(VLAN_ON_BRIDGE))


def test_addresses_leave_open_vswitch_without_an_uplink(guest):
    start = f"""modprobe openvswitch; mkdir -p /run/openvswitch; ovsdb-tool create /run/openvswitch/conf.db
        ovsdb-server /run/openvswitch/conf.db --remote=punix:/run/openvswitch/db.sock --detach --pidfile
        ovs-vswitchd --detach --pidfile
        ip link set eth5 up; ovs-vsctl add-br br-ex -- add-port br-ex eth5; {OVS.bring_up()}"""
    with changed(guest.run, start, "kill $(cat /run/openvswitch/*.pid)"):
        check_failover(guest, "eth5", guest.expose(OVS))


def test_vrf_works_when_it_is_created_late_and_recreated(guest):
    def warnings():
        return str(guest.plane.api.get("ConfigurationState", "speaker-node-1").get("status", {}).get("conditions"))

    # These are the routes that the guide describes.
    create = f"""ip link add red up type vrf table 10; ip link set eth6 master red; {VRF.bring_up()}
        ip route add 10.244.1.0/24 dev veth0 vrf red; ip route add fd00:244:1::/64 dev veth0 vrf red
        ip route add 198.18.5.0/24 dev red; ip route add fd00:5::/64 dev eth6"""
    delete = (
        "ip link set eth6 down; ip address flush eth6; ip route flush table 10; ip -6 route flush table 10; ip link delete red"
    )
    addresses = guest.expose(VRF)
    with router(guest.plane, VRF, vrf="red", bfdProfile="slow"):
        eventually(lambda: "the VRF red does not exist" in warnings(), "the speaker reports the missing VRF")
        for _ in range(2):
            with changed(guest.run, create, delete):
                eventually(lambda: has_session(guest) and " Up " in guest.plane.birdc("show bfd sessions"), "BGP and BFD are up")
                eventually(lambda: "VRF" not in warnings(), "the warning is gone")
                wait_until_served(addresses)
            eventually(lambda: not has_session(guest), "the router closes the session")


def test_addresses_reply_to_ping_and_refuse_closed_ports(guest):
    addresses = guest.expose(PLAIN)
    wait_until_served(addresses)
    wait_for_icmp_replies(addresses)


def test_connections_survive_a_handover_in_both_directions(guest):
    def has_rules(node):
        command = "nft list table ip metallb-handover; nft list table ip6 metallb-handover"
        rules = guest.run(command) if node == "node-1" else on(node, command)
        return all(f"{address} expires" in rules for address in addresses)

    def connect_before_moving_to(node):
        eventually(lambda: has_rules(node), f"{node} has handover rules")
        connections.extend(cleanup.enter_context(connect(address, 7, 120)) for address in addresses)
        assert set(map(exchange, connections)) == {"x"}

    addresses = guest.expose(PLAIN)
    connections = []
    wait_until_served(addresses)
    with contextlib.ExitStack() as cleanup:
        connect_before_moving_to("node-2")
        with excluded(guest.plane, "node-1"):
            wait_until_served(addresses, "node-2")
            assert set(map(exchange, connections)) == {"x"}
            connect_before_moving_to("node-1")
        wait_until_served(addresses)
        assert set(map(exchange, connections)) == {"x"}


def test_in_ipvs_mode_the_tables_are_removed_and_addresses_still_move(guest):
    addresses = guest.expose(PLAIN) + guest.expose(VLAN_ON_BOND)
    eventually(lambda: tables(guest) == {"metallb", "metallb-handover"}, "the speaker has its tables")
    with in_ipvs_mode(guest):
        for address in addresses:
            eventually(lambda: address in guest.run("ip address show kube-ipvs0"), f"IPVS has {address}")
        eventually(lambda: not tables(guest), "the speaker removes its tables")
        wait_until_served(addresses)
        check_failover(guest, "eth1", addresses[:2])


def test_components_work_without_ipv6(guest_without_ipv6):
    guest = guest_without_ipv6
    # The controller in this machine must assign the address.
    guest.plane.api.delete("Service", f"web-{VLAN_ON_BOND.number}-108")
    addresses = guest.expose(VLAN_ON_BOND, 108, families=1)
    with router(guest.plane, PLAIN):
        wait_until_served(addresses)
        wait_for_icmp_replies(addresses)
        for port in 9120, 9121, 17473:
            eventually(lambda: connect(CLUSTER.addresses(11)[0], port, 5), f"port {port} is open").close()
        eventually(lambda: has_session(guest), "the router connects to the speaker")
