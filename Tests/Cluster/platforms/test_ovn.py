"""Runs the controller and three speakers on a model of OpenShift's network. ovn-node.sh describes a node.

The nodes are in 192.168.0.0/24, which sorts after the masquerade address. Their second interface is in 192.168.1.0/24. Instead of
a tunnel to the Service's endpoint, every node has a copy of that Pod, which replies with the name of the node.
"""

import contextlib
import json
import pathlib
import sys
import time

import pytest

from harness import NAMESPACE
from harness.commands import run
from harness.data_planes import OVN_LOCAL, OVN_SHARED, publish_gateway_mode, wait_for_data_plane
from harness.faults import changed, excluded, filtering
from harness.network import on
from harness.traffic import connect
from platforms import common
from platforms.common import (
    advertise,
    cached_mac,
    create_service,
    eventually,
    exchange,
    has_received_probes,
    wait_for_icmp_replies,
)

ROUTER = "192.168.0.1"
SECOND_ROUTER = "192.168.1.1"
WEB = "192.168.0.100"
SECOND = "192.168.1.100"
REMOTE_CLIENT = "203.0.113.1"
POD = "10.128.0.3"
SERVER = """import socketserver, sys
class Handler(socketserver.BaseRequestHandler):
    def handle(self):
        while self.request.recv(1):
            self.request.sendall(sys.argv[1].encode())
socketserver.ThreadingTCPServer(("", 8080), Handler).serve_forever()"""

pytestmark = [
    pytest.mark.ci,
    pytest.mark.control_plane(lan=f"{ROUTER}/24"),
    pytest.mark.needs("packages:openvswitch-switch ovn-central ovn-host ethtool"),
]


class Node:
    """Stands in for ovnkube and the kubelet."""

    def __init__(self, plane, number):
        self.plane = plane
        self.number = number
        self.name = f"node-{number}"
        self.address = f"192.168.0.1{number}"
        self.mac_address = f"02:00:00:00:00:0{number}"
        self.features = ""
        plane.create_node(self.name, self.address)
        self.publish_gateway_mode("shared")
        self.create_pod()

    def create_pod(self):
        self.plane.create_pod(self.name, self.name, self.address, workload=self.plane.api.get("DaemonSet", "speaker", NAMESPACE))

    def model(self, command, arguments=""):
        on(self.name, f"{pathlib.Path(__file__).parent}/ovn-node.sh {command} {self.plane.directory / self.name} {arguments}")

    def power_on(self):
        network = self.plane.network
        network.add_host(self.name)
        network.add_host(f"pod-{self.name}")
        network.connect(self.name, f"{self.address}/24", mac=self.mac_address)
        network.connect(self.name, f"192.168.1.1{self.number}/24", switch="second", interface="eth1")
        run(f"ethtool -K {self.name}-eth0 tx off; ethtool -K {self.name}-eth1 tx off")
        self.model("bridge", f"eth0 {ROUTER}")
        on(self.name, "sysctl -qw net.ipv4.conf.eth1.forwarding=1")

    def power_off(self):
        run(f"ip link delete {self.name}-eth0; ip link delete {self.name}-eth1")
        self.plane.network.remove_host(self.name)
        self.plane.network.remove_host(f"pod-{self.name}")
        run(["rm", "-r", self.plane.directory / self.name])

    def start_ovn(self):
        self.plane.start(f"pod-{self.name}", [sys.executable, "-c", SERVER, self.name], host=f"pod-{self.name}")
        self.model("ovn", ROUTER)
        self.model("pod", f"pod-{self.name} {POD}")
        for address in WEB, SECOND:
            self.model("service", f"{address}:80 {POD}:8080")

    def publish_gateway_mode(self, mode):
        publish_gateway_mode(self.plane.api, self.name, mode, **{"mac-address": self.mac_address})

    def start_speaker(self):
        command = f"env {self.features} {common.speaker_command(self.name, self.address)}"
        self.speaker = self.plane.start(f"speaker-{self.number}", command.split(), host=self.name)

    def wait_for_speaker(self):
        eventually(lambda: on(self.name, "curl -sf -m 5 -w ready http://127.0.0.1:17472/readyz"), f"{self.name} is ready")

    @contextlib.contextmanager
    def replacing_speaker(self):
        """Replaces the speaker's Pod as a rolling update does. The body runs while the node has no speaker."""
        self.plane.api.delete("Pod", self.name, NAMESPACE)
        self.speaker.stop()
        try:
            yield
        finally:
            self.plane.api.delete("Pod", self.name, NAMESPACE, grace_period_seconds=0)
            self.create_pod()
            self.start_speaker()
            self.wait_for_speaker()


@pytest.fixture(scope="module")
def running_nodes(shared_control_plane):
    plane = shared_control_plane
    env = {"KUBECONFIG": plane.kubeconfig, "HOME": plane.directory}
    plane.network.add_switch("second", f"{SECOND_ROUTER}/24", mac="02:00:00:00:01:01")
    plane.install_crds()
    run(f"metallb render workloads --metallb-namespace {NAMESPACE} | kubectl create --validate=false -f -", env=env)
    nodes = [Node(plane, number) for number in (1, 2, 3)]
    plane.create_pod("controller", "node-2", nodes[1].address, workload=plane.api.get("Deployment", "controller", NAMESPACE))
    plane.mark_rolled_out("DaemonSet", "speaker", nodes=len(nodes))
    plane.mark_rolled_out("Deployment", "controller")
    plane.start("controller", common.CONTROLLER.split())
    for step in Node.power_on, Node.start_ovn, Node.start_speaker:
        for node in nodes:
            step(node)
    return nodes


@pytest.fixture
def features():
    """The speakers' environment variables. Tests override this fixture with `with_features`."""
    return ""


with_features = pytest.mark.parametrize("features", [common.FEATURES], ids=["optional-features"])


@pytest.fixture(autouse=True)
def nodes(control_plane, running_nodes, features):
    """The three nodes. The first serves the Service `web`."""
    for node in running_nodes:
        node.wait_for_speaker()
        if node.features != features:
            with node.replacing_speaker():
                node.features = features
    expose(control_plane, "web", WEB)
    wait_until_served_by("node-1")
    return running_nodes


def expose(plane, name, address):
    advertise(plane.api, name, extensions={})
    create_service(plane, name, [address], [POD], "node-2", {80: 8080})


def serving_node(address=WEB, source="", timeout=2):
    with connect(address, 80, timeout, source) as connection:
        return exchange(connection)


def wait_until_served_by(*names):
    eventually(lambda: serving_node() in names, f"{' or '.join(names)} serves the address")


def return_path(api, name, gateway):
    extensions = {"returnPath": {"gateways": [f"{gateway}/24"]}}
    return changed(lambda value: advertise(api, name, extensions=value), extensions, {})


def asks_for_local_mode(api, feature=""):
    """Returns whether a speaker warns that a feature needs local gateway mode."""
    lines = json.dumps(api.list("ConfigurationState"), indent=0).splitlines()
    return any(feature in line and "routingViaHost" in line for line in lines)


def wait_for_statuses():
    eventually(lambda: run("metallb explain default/web --no-probe"), "the status objects are written")


def test_explain_always_finds_the_service_healthy():
    wait_for_statuses()
    for _ in range(10):
        run("metallb explain default/web")


def test_the_speakers_report_the_data_plane(control_plane):
    wait_for_data_plane(control_plane.api, OVN_SHARED)


def test_status_accepts_forwarding_on_single_interfaces(nodes):
    wait_for_statuses()
    assert {on(node.name, "sysctl -n net.ipv4.ip_forward") for node in nodes} == {"0\n"}
    assert json.loads(run("metallb status -o json"))["problems"] == []


def test_address_returns_to_a_rebooted_node_only_after_ovn_has_started(nodes):
    owner = nodes[0]
    owner.power_off()
    try:
        wait_until_served_by("node-2", "node-3")
    finally:
        owner.power_on()
        owner.start_speaker()
    try:
        owner.wait_for_speaker()
        # The node gossips and can reply to ARP requests, but serves nothing.
        for _ in range(30):
            assert cached_mac(WEB) != owner.mac_address
            assert serving_node(timeout=15)
            time.sleep(0.5)
    finally:
        owner.start_ovn()
    wait_until_served_by("node-1")


def test_address_and_connection_stay_while_the_speaker_is_replaced(nodes):
    with connect(WEB, 80, 30) as connection:
        assert exchange(connection) == "node-1"
        with nodes[0].replacing_speaker():
            run(f"ip neighbour flush to {WEB}")
            assert serving_node(timeout=15) == "node-1"
        assert exchange(connection) == "node-1"


@with_features
def test_address_replies_to_ping_and_refuses_closed_ports():
    wait_for_icmp_replies([WEB])


@with_features
def test_return_path_works_on_a_second_interface(control_plane):
    api = control_plane.api
    run(f"ip address add {REMOTE_CLIENT}/32 dev lo")
    expose(control_plane, "second", SECOND)
    # Like a stateful firewall, the first router drops the replies to requests that it has not seen.
    with filtering(None, "input", f"iifname lan ip saddr {SECOND} drop"):
        eventually(lambda: serving_node(SECOND), "the second network is served")
        with pytest.raises(TimeoutError):
            serving_node(SECOND, REMOTE_CLIENT)
        with return_path(api, "second", SECOND_ROUTER):
            eventually(lambda: serving_node(SECOND, REMOTE_CLIENT), "the remote client is served")
            # OVN-Kubernetes gives this mark to the packets of its eighth user-defined network.
            assert "br-ex" in on("node-1", f"ip route get {REMOTE_CLIENT} mark 0x1008")
            assert not asks_for_local_mode(api, "returnPath")
    api.delete("Service", "second")


@with_features
def test_handover_and_return_path_on_br_ex_need_local_gateway_mode(control_plane, nodes):
    def set_gateway_mode(mode):
        for node in nodes:
            node.model(f"{mode}-gateway")
            node.publish_gateway_mode(mode)

    api = control_plane.api
    with return_path(api, "web", ROUTER), contextlib.ExitStack() as cleanup:
        eventually(lambda: asks_for_local_mode(api, "Service traffic of br-ex"), "there is a warning about the return path")
        # Handover is on by default, so it stays inactive without a warning.
        assert not asks_for_local_mode(api, "handover")
        assert not any("metallb-handover" in on(node.name, "nft list tables") for node in nodes)
        cleanup.enter_context(changed(set_gateway_mode, "local", "shared"))
        eventually(lambda: not asks_for_local_mode(api), "the warnings are gone")
        wait_for_data_plane(api, OVN_LOCAL)
        rule = f"dup to {nodes[0].address}"
        for node in nodes[1:]:
            eventually(lambda: rule in on(node.name, "nft list table ip metallb-handover"), f"{node.name} forwards packets")
        for node in nodes:
            eventually(lambda: has_received_probes(on(node.name, "nft list counters")), f"probes reach {node.name}")
        connection = cleanup.enter_context(connect(WEB, 80, 30))
        assert exchange(connection) == "node-1"
        with excluded(control_plane, "node-1"):
            wait_until_served_by("node-2", "node-3")
            assert exchange(connection) == "node-1"
            wait_for_icmp_replies([WEB])
