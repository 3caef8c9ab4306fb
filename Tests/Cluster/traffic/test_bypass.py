"""With the default settings, new connections avoid the Pods of a failed node long before Kubernetes notices the failure."""

import collections
import contextlib
import re
import signal
import socket
import time

import pytest

from harness import NAMESPACE, faults
from harness.api import metallb_object
from harness.commands import run
from harness.flows import UDP_PORTS, Flows, replying_node
from harness.prometheus import Prometheus
from harness.traffic import Requests, connects, repeating, responding_pod, wait_until_serving
from harness.waiting import seconds_until, wait_until

pytestmark = pytest.mark.release
# The usual outage is 4 s, and other labs on the machine can add to it. Kubernetes needs at least 40 s.
OUTAGE_SECONDS = 10
# How long established UDP flows wait for a node after its failure has been detected.
PATIENCE_SECONDS = 8


def bypassing_nodes(lab):
    return {node for node in lab.nodes if "metallb-bypass" in lab.on(node, "nft list tables")}


def serve_with_bfd(lab, installation):
    """Returns Services with the policy Cluster. The router notices a crash through BFD."""
    lab.api.apply(metallb_object("BFDProfile", "router"))
    services = installation.serve(bgp_policy="Cluster", bfdProfile="router")
    wait_until(lambda: lab.birdc("show bfd sessions").count(" Up ") == len(lab.nodes), "BFD is up")
    return services


def assert_quick_recovery(lab, addresses, node, record_property):
    assert bypassing_nodes(lab) == set()
    with contextlib.ExitStack() as stack:
        clients = {address: stack.enter_context(Requests([address], 10, connects)) for address in addresses}
        with faults.isolated(lab, node):
            wait_until(lambda: set(lab.nodes) - {node} <= bypassing_nodes(lab), "the other nodes bypass the Pod", 30)
            for requests in clients.values():
                requests.wait_for_recovery(30)
            outages = {address: round(requests.outage(), 1) for address, requests in clients.items()}
    record_property("note", f"seconds until the last failed connection: {outages}")
    assert 0 < max(outages.values()) < OUTAGE_SECONDS
    wait_until(lambda: not bypassing_nodes(lab), "the rules are gone", 30)


def serve_udp(lab, installation):
    """Returns the addresses of a UDP Service, their owner, and the two other nodes.

    It is the only Service, so that kube-proxy handles its changes without a pause.
    """
    installation.create_layer2_pool()
    installation.deploy()
    addresses = installation.expose("dns", "layer2", ports=UDP_PORTS)
    owner = lab.default_owner(addresses[0])
    wait_until(lambda: lab.responders(addresses[0]) == {owner}, "the address is announced")
    return addresses, owner, *(node for node in lab.nodes if node != owner)


def test_the_speakers_report_the_bypass_and_handover_as_active_before_any_failure(lab, installation):
    series = 'metallb_node_rules_active{feature=~"Bypass|Handover"}'

    def find(query):
        return sorted((labels["pod"], labels["feature"], labels.get("reason", "")) for labels in prometheus.query(query))

    def are_active():
        pods = sorted(pod["metadata"]["name"] for pod in installation.speakers())
        assert find(series) == find(f"{series} == 1") == [(pod, name, "") for pod in pods for name in ("Bypass", "Handover")]
        return True

    with Prometheus(lab) as prometheus:
        installation.serve()
        wait_until(are_active, "every speaker reports both features as active", 45, 1, AssertionError)
    assert bypassing_nodes(lab) == set()


@pytest.mark.parametrize("nodes", [3, pytest.param(2, marks=[pytest.mark.ci, pytest.mark.lab(nodes=2)])])
def test_both_modes_and_families_recover_without_the_api_server(lab, installation, nodes, record_property):
    services = serve_with_bfd(lab, installation)
    with faults.without_api_server(lab):
        assert_quick_recovery(lab, services.addresses, services.owner, record_property)


@pytest.mark.parametrize("state", ["killed", "paused"])
def test_connections_recover_while_kube_proxy_is_down(lab, installation, state, record_property):
    """K3s runs kube-proxy in the process of its agent, which can be down together with the only server."""
    services = serve_with_bfd(lab, installation)
    with faults.without_kube_proxy(lab) if state == "killed" else faults.paused(lab.node_processes("kube-proxy")):
        assert_quick_recovery(lab, services.addresses, services.owner, record_property)


def test_connections_recover_if_kube_proxy_serves_metrics_only_on_the_address_of_the_node(lab, installation, record_property):
    with faults.changed(
        lambda text: lab.configure_kube_proxy("proxy-settings", text), "metricsBindAddress: NODE_ADDRESS:10249", ""
    ):
        installation.replace_speakers()
        services = serve_with_bfd(lab, installation)
        assert_quick_recovery(lab, services.addresses, services.owner, record_property)


def test_connections_stay_in_their_zone_when_a_node_in_another_zone_fails(lab, installation):
    def set_zones(zones):
        for node in lab.nodes:
            lab.api.patch("Node", node, metadata={"labels": {"topology.kubernetes.io/zone": zones.get(node)}})

    def responding_pods():
        return collections.Counter(map(responding_pod, addresses * 20))

    with faults.changed(set_zones, {node: f"zone-of-{node}" for node in lab.nodes}, {}):
        installation.serve()
        addresses = installation.expose("zonal", "layer2", trafficDistribution="PreferClose")
        owner = lab.wait_for_default_owner(addresses[0])
        expected = {lab.pod_on(owner)["metadata"]["name"]: 40}
        wait_until(lambda: responding_pods() == expected, "kube-proxy follows the hints", 30)
        with faults.isolated(lab, lab.other_node(owner)):
            wait_until(lambda: owner in bypassing_nodes(lab), "the owner bypasses the Pod for the Service without hints", 30)
            assert responding_pods() == expected


@pytest.mark.ci
@pytest.mark.lab(nodes=2)
def test_the_bypass_lasts_while_kube_proxy_still_uses_a_removed_endpoint(lab, installation):
    services = installation.serve()
    failing = lab.other_node(services.owner)
    [pod] = lab.api.list("Pod", labels="app=web", fields=f"spec.nodeName={failing}")

    def ready_nodes():
        slices = lab.api.list("EndpointSlice", labels="kubernetes.io/service-name=web")
        return {endpoint["nodeName"] for item in slices for endpoint in item["endpoints"] if endpoint["conditions"]["ready"]}

    with faults.isolated(lab, failing):
        wait_until(lambda: services.owner in bypassing_nodes(lab), "the owner bypasses the Pod", 30)
        with faults.paused(lab.processes(services.owner, "kube-proxy")), Requests(services.layer2, 10, connects) as requests:
            # Kubernetes does this after 40 to 50 s.
            unready = {"conditions": [{"type": "Ready", "status": "False"}]}
            lab.api.patch("Pod", pod["metadata"]["name"], strategy="strategic-merge", status=unready)
            wait_until(lambda: ready_nodes() == {services.owner}, "the endpoint is removed")
            time.sleep(3)
        assert requests.failures() == []
    wait_until(lambda: len(ready_nodes()) == 2 and not bypassing_nodes(lab), "the node is back")


def test_the_bypass_lasts_as_long_as_kubernetes_has_not_noticed_the_failure(lab, installation):
    services = installation.serve()
    failing = lab.other_node(services.owner)
    with faults.hidden_from_kubernetes(lab, failing), faults.isolated(lab, failing):
        wait_until(lambda: services.owner in bypassing_nodes(lab), "the owner bypasses the Pod", 30)
        with Requests(services.layer2, 10, connects) as requests:
            # Gossip drops its record of the node after 30 s. The owner learns of that with the next change of a member.
            time.sleep(45)
            installation.replace_speakers(*set(lab.nodes) - {services.owner, failing})
            time.sleep(40)
        assert requests.failures() == []


def test_the_last_node_bypasses_two_nodes_that_fail_together(lab, installation):
    """Without contact to any other node, the speaker cannot tell whose failure it is, and gossip decides."""
    services = installation.serve()
    first, second = set(lab.nodes) - {services.owner}
    with Requests(services.layer2, 10, connects) as requests, faults.isolated(lab, first), faults.isolated(lab, second):
        wait_until(lambda: services.owner in bypassing_nodes(lab), "the owner bypasses the Pods", 30)
        requests.wait_for_recovery(30)
        assert 0 < requests.outage() < 2 * OUTAGE_SECONDS


def test_a_reset_from_the_port_of_a_pod_does_not_end_the_bypass(lab, installation):
    """A node that boots sends such resets for the Pods in its host network."""
    services = installation.serve()
    failing = lab.other_node(services.owner)
    rule = f"ip daddr {lab.pod_network(failing)} tcp dport 8080 reject with tcp reset"
    with faults.hidden_from_kubernetes(lab, failing), faults.isolated(lab, failing):
        wait_until(lambda: services.owner in bypassing_nodes(lab), "the owner bypasses the Pod", 30)
        with faults.filtering(lab.netns(services.owner), "output", rule), Requests(services.layer2, 10, connects) as requests:
            time.sleep(5)
        assert requests.failures() == []


@pytest.mark.lab(arguments=("--proxy", "iptables"))
def test_connections_pass_a_forward_policy_of_drop_with_any_masquerade_bit(lab, installation, record_property):
    """Only kube-proxy's rule for its own mark accepts the first packet."""

    def set_policy(policy):
        for node in lab.nodes:
            for program in "iptables", "ip6tables":
                verb = "-A" if policy == "DROP" else "-D"
                lab.on(node, f"{program} -P FORWARD {policy}")
                for network in lab.pod_networks[program == "ip6tables" :: 2]:
                    lab.on(node, f"{program} {verb} FORWARD -s {network} -j ACCEPT")
                for other in lab.nodes:
                    source = lab.host_address(other, 6 if program == "ip6tables" else 4)
                    lab.on(node, f"{program} {verb} FORWARD -s {source} -j ACCEPT")

    with faults.changed(lambda text: lab.configure_kube_proxy("proxy-settings", text), "iptables: {masqueradeBit: 3}", ""):
        services = serve_with_bfd(lab, installation)
        with faults.changed(set_policy, "DROP", "ACCEPT"):
            assert_quick_recovery(lab, services.addresses, services.owner, record_property)


@pytest.mark.lab(arguments=("--proxy", "iptables"))
def test_source_ranges_still_exclude_clients(lab, installation):
    """In iptables mode, kube-proxy excludes a client by not translating its connection."""
    services = installation.serve()
    client = f"{lab.host_address('client')}/32"
    [allowed, _], [excluded, _] = (
        installation.expose(name, "layer2", loadBalancerSourceRanges=[block, "fd00::/128"])
        for name, block in {"allowed": client, "excluded": "203.0.113.0/24"}.items()
    )
    wait_until_serving([allowed])
    with Requests([excluded], 5, connects) as forbidden, faults.isolated(lab, services.owner):
        wait_until_serving([allowed], timeout=25)
        assert excluded in lab.on(lab.other_node(services.owner), "nft list table inet metallb-bypass")
        time.sleep(2)
    assert len(forbidden.failures()) == forbidden.count


def test_a_udp_flow_leaves_the_pod_of_a_failed_node(lab, installation):
    services = installation.serve()
    [address, _] = installation.expose("dns", "layer2", ports=UDP_PORTS)
    owner = lab.default_owner(address)
    failing = lab.other_node(owner)
    [pod] = lab.api.list("Pod", labels="app=web", fields=f"spec.nodeName={failing}")

    def targets():
        return re.findall(r"dport=53 .*?src=(\S+)", lab.on(owner, f"conntrack --dump --proto udp --orig-dst {address}"))

    with contextlib.ExitStack() as stack:
        flows = [stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(40)]
        wait_until(lambda: lab.responders(address) == {owner}, "the address is announced")
        stack.enter_context(repeating(lambda: [flow.sendto(b"x", (address, 53)) for flow in flows], 0.2))
        wait_until(lambda: pod["status"]["podIP"] in targets(), "a flow leads to the Pod")
        with faults.hidden_from_kubernetes(lab, failing), faults.isolated(lab, failing):
            wait_until(lambda: len(now := targets()) == len(flows) and pod["status"]["podIP"] not in now, "all flows move", 15)
    lab.wait_for_default_owner(services.address)


def test_established_udp_flows_keep_their_pod_while_its_node_is_away_for_six_seconds(lab, installation):
    addresses, owner, away, _ = serve_udp(lab, installation)
    with Flows(lab, addresses) as flows:
        assert flows.nodes()[away]
        with faults.isolated(lab, away):
            start = time.monotonic()
            wait_until(lambda: owner in bypassing_nodes(lab), "the owner bypasses the Pod", OUTAGE_SECONDS)
            detection = time.monotonic()
            assert all(map(replying_node, addresses * 15)), "new flows avoid the node"
            time.sleep(max(start + 6 - time.monotonic(), 0))
        time.sleep(max(detection + PATIENCE_SECONDS + 2 - time.monotonic(), 0))
        flows.wait_for_replies()
        assert flows.moves() == {}


def test_established_udp_flows_leave_a_crashed_node_and_then_a_pod_that_turns_unready(lab, installation, record_property):
    addresses, owner, failing, third = serve_udp(lab, installation)
    with Flows(lab, addresses) as flows, faults.hidden_from_kubernetes(lab, failing):
        assert flows.nodes()[failing] and flows.nodes()[third]
        with faults.isolated(lab, failing):
            seconds = seconds_until(lambda: failing not in flows.nodes(), "the flows leave the crashed node", 15)
            record_property("note", f"the flows left the crashed node after {seconds:.1f} s")
            speaker = lab.processes(owner, "speaker")
            with faults.unready(lab, third):
                # kube-proxy deletes the entries of the flows first, so the outdated bypass translates them again.
                with faults.paused(speaker):
                    time.sleep(1)
                with contextlib.suppress(AssertionError):
                    wait_until(lambda: third not in flows.nodes(), "the flows leave the unready Pod", 5)
                time.sleep(1)
                flows.wait_for_replies()
                assert flows.nodes() == {owner: 40}
                assert owner in bypassing_nodes(lab)


@pytest.mark.extensions(failover={"serviceProbes": "Disabled"})
def test_a_node_that_still_answers_is_not_bypassed(lab, installation):
    """Without probes of Services, the speakers take a blocked gossip port for a crash. The Pods admit only their own port."""
    services = installation.serve()
    node, seen = services.owner, set()
    ports = "meta l4proto { tcp, udp } th dport 7946"
    policy = faults.filtering_on_nodes(lab, "forward", "tcp dport 9 drop")
    with policy, repeating(lambda: seen.update(bypassing_nodes(lab)), 0.2):
        with faults.dropping(lab, f"iifname {node} {ports}", f"oifname {node} {ports}"):
            logs = f"kubectl -n {NAMESPACE} logs --selector component=speaker"
            wait_until(lambda: "a node is considered dead" in run(logs), "the speakers give up on the node", interval=0.5)
            time.sleep(5)
        lab.wait_for_default_owner(services.address)
        with faults.paused(lab.processes(node, "kubelet")):
            faults.send(signal.SIGKILL, lab.processes(node, "speaker"))
            time.sleep(10)
        installation.replace_speakers(node)
    assert seen == set()


def test_the_rules_of_a_killed_speaker_expire_and_its_successor_removes_them(lab, installation):
    services = installation.serve()
    node = lab.other_node(services.owner)
    with faults.hidden_from_kubernetes(lab, services.owner), faults.isolated(lab, services.owner):
        wait_until(lambda: node in bypassing_nodes(lab), "the node bypasses the Pod", 30)
        time.sleep(20)
        assert "tcp" in lab.on(node, "nft list set inet metallb-bypass lease"), "the speaker renews the lease"
        with faults.paused(lab.processes(node, "kubelet")):
            faults.send(signal.SIGKILL, lab.processes(node, "speaker"))
            wait_until(lambda: "tcp" not in lab.on(node, "nft list set inet metallb-bypass lease"), "it expires", 20)
        wait_until(lambda: node not in bypassing_nodes(lab), "the new speaker removes the table")


@pytest.mark.extensions(failover={"connections": "Reset"})
def test_reset_turns_the_bypass_off(lab, installation):
    services = installation.serve()
    with faults.isolated(lab, services.owner):
        lab.seconds_until_move(services.address, services.owner)
        time.sleep(3)
        assert bypassing_nodes(lab) == set()
