"""Addresses leave a node that has failed, and stay on a node that is only briefly unreachable."""

import contextlib
import itertools
import signal
import time

import pytest

from harness import NAMESPACE, faults
from harness.api import API_ERRORS, condition, ingress_addresses
from harness.commands import Background, run
from harness.installation import WITHOUT_HANDOVER
from harness.traffic import Requests, Streams, wait_until_serving
from harness.waiting import seconds_until, wait_until

pytestmark = pytest.mark.release
# Heartbeats detect a failure in under 4 s. Gossip alone takes about 6 s.
FAILOVER_SECONDS = 5
# Without a withdrawal, a route stays for the hold time of 9 s or the restart time of 45 s.
WITHDRAWAL_SECONDS = 5


@pytest.mark.parametrize("durations", [pytest.param([1], marks=pytest.mark.ci, id="1s"), pytest.param([2, 3], id="2s-3s")])
@pytest.mark.extensions(**WITHOUT_HANDOVER)
def test_a_short_outage_of_the_owner_resets_no_connection(lab, services, durations):
    with Streams(services.addresses) as streams:
        for seconds in durations:
            faults.isolate_for(lab, services.owner, seconds)
            time.sleep(4)
            assert lab.owner(services.address) == services.owner
            assert streams.broken() == {}, f"after {seconds} s"


@pytest.mark.lab(nodes=2)
def test_one_of_two_nodes_claims_no_address_of_the_other_when_the_switch_restarts(lab, services, arp_replies):
    with arp_replies(services.address) as read_replies:
        # This outlasts the tolerated outage, but not gossip's timeout.
        with faults.link_down(lab, "node-1"), faults.link_down(lab, "node-2"):
            time.sleep(4.3)
        time.sleep(3)
        assert set(read_replies()) == {services.owner}


@pytest.mark.extensions(**WITHOUT_HANDOVER)
def test_a_short_partition_between_two_nodes_resets_no_connection(lab, services):
    with Streams(services.layer2) as streams:
        for other in set(lab.nodes) - {services.owner}:
            with faults.partitioned(lab, services.owner, other):
                time.sleep(1)
            time.sleep(5)
        assert streams.broken() == {}


@pytest.mark.parametrize("has_address", [pytest.param(False, marks=pytest.mark.ci, id="plain"), pytest.param(True, id="bound")])
def test_an_address_moves_when_its_node_crashes(lab, services, has_address):
    with contextlib.ExitStack() as stack:
        if has_address:
            stack.enter_context(faults.address_on(lab, services.owner, f"{services.address}/32"))
            time.sleep(10)
        with faults.isolated(lab, services.owner):
            assert lab.seconds_until_move(services.address, services.owner) < FAILOVER_SECONDS
            [successor] = lab.responders(services.address)
            assert {lab.owner(address) for address in services.layer2} == {successor}
    lab.wait_for_default_owner(services.address)


@pytest.mark.parametrize("policy", ["Local"])
def test_an_address_leaves_a_node_that_shuts_down(lab, services):
    with Requests([services.address]) as requests, faults.shut_down(lab, services.owner):
        requests.wait_for_recovery(120)
        # Failure detection would take more than 3 s.
        assert requests.outage() < 2.5
        assert lab.owner(services.address) != services.owner
    lab.wait_for_default_owner(services.address)


@pytest.mark.parametrize("policy", ["Local"])
def test_an_address_leaves_a_node_whose_processes_hang(lab, services):
    with Requests([services.address]) as requests, faults.paused(lab.processes(services.owner)):
        requests.wait_for_recovery()
        # Gossip takes about 6 s. The wait for a restarting speaker takes 30 s.
        assert 0 < requests.outage() < 11


def test_a_speaker_withdraws_its_routes_without_the_api_server(lab, services):
    node = lab.nodes[0]
    with faults.without_api_server(lab), faults.paused(lab.processes(node, "kubelet")):
        faults.send(signal.SIGTERM, lab.processes(node, "speaker"))
        assert seconds_until(lambda: lab.next_hops(services.routed[0]) == 2, "the route is gone") < WITHDRAWAL_SECONDS


@pytest.mark.parametrize("policy", ["Local"])
def test_a_node_that_shuts_down_without_the_api_server_gives_up_all_addresses(lab, services, arp_replies):
    with arp_replies(services.address) as read, faults.without_api_server(lab), faults.shut_down(lab, services.owner):
        with Background(["arping", "-b", "-I", "eth0", services.address]):
            assert seconds_until(lambda: lab.next_hops(services.routed[0]) == 2, "the route is gone") < WITHDRAWAL_SECONDS
            time.sleep(5)
        after_move = list(itertools.dropwhile(lambda node: node == services.owner, read()))
    assert after_move
    assert services.owner not in after_move
    lab.wait_for_default_owner(services.address)


def is_pod_ready(lab, node):
    [pod] = lab.api.list("Pod", labels="app=web", fields=f"spec.nodeName={node}")
    return condition(pod, "Ready")["status"] == "True"


@pytest.mark.ci
@pytest.mark.extensions(failover={"detection": "Fast", "failedNodePods": "MarkNotReady"})
def test_the_pods_of_a_dead_node_are_marked_as_not_ready(lab, installation):
    services = installation.serve()
    node = services.owner
    assert len({pod["spec"]["nodeName"] for pod in lab.api.list("Pod", NAMESPACE, "component=controller")}) == 2

    # Only MetalLB can take the Pod out of the Service.
    with faults.hidden_from_kubernetes(lab, node), faults.link_down(lab, node):
        # Without the setting, Kubernetes takes 40 to 50 s.
        assert seconds_until(lambda: not is_pod_ready(lab, node), "the Pod is not ready") < 25
        assert condition(lab.api.get("Node", node), "Ready")["status"] == "True"
        wait_until_serving(services.layer2)
        message = f"{node} has failed: new connections are no longer sent to web-"
        wait_until(lambda: message in run("metallb explain web --history"), "the history shows the failure")
    wait_until(lambda: is_pod_ready(lab, node), "the Pod is ready again", 60)


@pytest.mark.timeout(900)
@pytest.mark.extensions(failover={"failedNodePods": "MarkNotReady"})
def test_the_pods_are_marked_soon_after_any_node_crashes(lab, installation):
    """Two of the three nodes run a controller, so one crash hits the leader."""
    services = installation.serve()
    for node in lab.nodes:
        with faults.hidden_from_kubernetes(lab, node), faults.isolated(lab, node):
            # Other labs on the machine can add a second or two to the usual 5 s.
            assert seconds_until(lambda: not is_pod_ready(lab, node), "the Pod is not ready") < 10
        wait_until(lambda: is_pod_ready(lab, node), "the Pod is ready again", 60)
        lab.wait_for_routes(services.routed)
        lab.wait_for_default_owner(services.address)
        installation.wait_until_available()


def test_addresses_are_assigned_and_edits_accepted_soon_after_the_node_of_our_deployments_crashes(
    lab, installation, record_property
):
    api = lab.api
    node, *others = lab.nodes
    installation.create_layer2_pool()
    with contextlib.ExitStack() as stack:
        for other in others:
            stack.enter_context(faults.unschedulable(other))
        run(f"kubectl -n {NAMESPACE} delete pods --selector component!=speaker")
        run(f"kubectl -n {NAMESPACE} rollout status deployment --timeout=3m")
    assert {pod["spec"]["nodeName"] for pod in api.list("Pod", NAMESPACE, "component!=speaker")} == {node}
    installation.expose("before")

    def is_edit_accepted():
        with contextlib.suppress(*API_ERRORS):
            return api.patch("IPAddressPool", "layer2", spec={"avoidBuggyIPs": True})

    with faults.isolated(lab, node):
        start = time.monotonic()
        installation.create_service("after")
        assert not is_edit_accepted()
        # With Kubernetes' default toleration, both take more than five minutes.
        wait_until(lambda: ingress_addresses(api.get("Service", "after")), "the Service has an address")
        wait_until(is_edit_accepted, "the edit is accepted")
        seconds = time.monotonic() - start
    record_property("note", f"both worked again after {seconds:.0f} s")
    assert seconds < 90


@pytest.mark.upstream
@pytest.mark.parametrize("implementation", ["upstream"])
def test_upstream_speakers_under_our_operator_take_over_from_a_dead_node(lab, services):
    with faults.link_down(lab, services.owner):
        wait_until(lambda: not is_pod_ready(lab, services.owner), "the Pod is not ready")
        wait_until_serving(services.addresses)
        assert lab.owner(services.address) != services.owner
    wait_until(lambda: is_pod_ready(lab, services.owner), "the Pod is ready again")
