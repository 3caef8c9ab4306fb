"""On OVN-Kubernetes and Cilium, where the bypass cannot run, the controller marks the Pods of a failed node by default."""

import contextlib
import time

import pytest

from harness import NAMESPACE, faults
from harness.api import condition, new_object
from harness.data_planes import (
    CILIUM,
    OVN_SHARED,
    PROXY_WAIT_SECONDS,
    imitating,
    interface_on_nodes,
    leading_controller,
    marking_objects,
    wait_for_controllers,
    wait_for_data_plane,
)
from harness.flows import UDP_PORTS, Flows, replying_node
from harness.traffic import Requests, connects, last_failures, wait_until_serving
from harness.waiting import wait_until, wait_until_empty

pytestmark = pytest.mark.release
# The promise of docs/operations/failover.md. Kubernetes needs at least 40 s.
OUTAGE_SECONDS = 7
# The additional wait for a Pod behind a UDP port.
PATIENCE_SECONDS = 8
PAUSE_SECONDS = 6


@pytest.fixture
def data_plane():
    """The speakers recognize OVN-Kubernetes sooner than Cilium. With None, the lab is unchanged."""
    return OVN_SHARED


@pytest.fixture(autouse=True)
def imitation(lab, data_plane):
    with imitating(lab, data_plane) if data_plane else contextlib.nullcontext():
        yield


def serve(installation):
    """Returns the addresses of the Service `web` once the automatic form is active."""
    installation.create_layer2_pool()
    installation.deploy()
    addresses = installation.expose("web")
    wait_for_controllers(installation.api, "Automatic")
    wait_until_serving(addresses)
    return addresses


def unready_pods(lab):
    """Returns the app and the node of each Pod in the default namespace that is not ready."""
    pods = [pod for pod in lab.api.list("Pod") if condition(pod, "Ready").get("status") != "True"]
    return {(pod["metadata"]["labels"]["app"], pod["spec"]["nodeName"]) for pod in pods}


def wait_for_recovery(lab, addresses):
    """Returns the owner of the addresses."""
    wait_until_empty(lambda: unready_pods(lab), "all Pods are ready", 60)
    wait_until_serving(addresses)
    return lab.wait_for_default_owner(addresses[0])


def controller_deployment(lab):
    return lab.api.get("Deployment", "controller", NAMESPACE)


def marking_state(lab):
    """The result changes if the automatic form is switched, however briefly."""
    return controller_deployment(lab)["metadata"]["generation"], marking_objects(lab.api)


def speaker_containers(installation):
    return {status["containerID"] for pod in installation.speakers() for status in pod["status"]["containerStatuses"]}


@pytest.mark.parametrize("data_plane", [OVN_SHARED, CILIUM])
def test_connections_recover_after_a_crash_of_the_owner_and_of_the_leader(lab, installation, data_plane, record_property):
    speakers = speaker_containers(installation)
    wait_for_data_plane(lab.api, data_plane)
    addresses = serve(installation)
    assert speaker_containers(installation) == speakers
    assert lab.api.get("DaemonSet", "speaker", NAMESPACE)["metadata"]["generation"] == 1

    outages = {}
    for role in "owner", "leader":
        owner = wait_for_recovery(lab, addresses)
        wait_for_controllers(lab.api, "Automatic")
        node = owner if role == "owner" else leading_controller(lab.api)["spec"]["nodeName"]
        with faults.hidden_from_kubernetes(lab, node), faults.isolated(lab, node):
            outages[role] = max(last_failures(addresses).values())
            assert unready_pods(lab) == {("web", node)}
    record_property("note", f"seconds until the last failed connection: {outages}")
    assert all(0 < seconds <= OUTAGE_SECONDS for seconds in outages.values()), outages
    wait_for_recovery(lab, addresses)


@pytest.mark.ci
def test_only_stateless_pods_behind_a_load_balancer_with_the_policy_cluster_are_marked(lab, installation):
    addresses = serve(installation)
    for app in "internal", "local":
        installation.deploy(app, resources={})
    installation.deploy("stateful", volumes=[{"name": "data", "hostPath": {"path": "/tmp"}}], resources={})
    installation.create_service("internal", policy=None, app="internal", type="ClusterIP")
    installation.expose("local", policy="Local", app="local")
    installation.expose("stateful", app="stateful")
    node = wait_for_recovery(lab, addresses)

    with faults.hidden_from_kubernetes(lab, node), faults.isolated(lab, node):
        message = f"node {node} has failed: new connections are no longer sent to web-"
        for mention in message, "metallb.io/keep-ready", "Keep":
            lab.api.wait_for_event("NodeFailure", mention, "involvedObject.name=web")
        wait_until_serving(addresses)
        assert unready_pods(lab) == {("web", node)}
    wait_for_recovery(lab, addresses)


def test_a_pod_behind_a_udp_port_is_marked_later_and_the_forecast_includes_the_wait(lab, installation, record_property):
    """The Pods are also behind the TCP Service `web`, which therefore waits too."""
    addresses = serve(installation)
    [udp_address, _] = installation.expose("dns", ports=UDP_PORTS)
    [node, *_] = set(lab.nodes) - {wait_for_recovery(lab, addresses), lab.default_owner(udp_address)}

    def send(address):
        return replying_node(address, 0.9) if address == udp_address else connects(address)

    with Flows(lab, [udp_address]) as flows:
        forecasts = {name: installation.cli.report(f"explain {name}")["failover"] for name in ("web", "dns")}
        with faults.hidden_from_kubernetes(lab, node), faults.isolated(lab, node):
            outages = dict(zip(forecasts, last_failures([addresses[0], udp_address], send).values()))
            flows.wait_for_replies()
            assert node not in flows.nodes()
    record_property("note", f"seconds until the last failure: {outages}")
    for name, forecast in forecasts.items():
        assert PATIENCE_SECONDS < outages[name] <= forecast["seconds"] <= OUTAGE_SECONDS + PATIENCE_SECONDS, outages
        assert forecast["limit"] == "patience"
    wait_for_recovery(lab, addresses)


def test_a_pause_of_a_node_costs_no_more_than_with_keep_and_leaves_every_pod_ready(lab, installation, record_property):
    def pause(node):
        with Requests(addresses, 40) as requests:
            with faults.paused(lab.processes(node)):
                faults.isolate_for(lab, node, PAUSE_SECONDS)
            # This includes the return of the address and of the Pod.
            time.sleep(15)
            wait_for_recovery(lab, addresses)
        return len(requests.failures())

    addresses = serve(installation)
    owner = wait_for_recovery(lab, addresses)
    nodes = [owner, lab.other_node(owner)]
    automatic = list(map(pause, nodes))
    installation.set_extensions(failover={"failedNodePods": "Keep"})
    wait_for_controllers(lab.api, None)
    wait_for_recovery(lab, addresses)
    kept = list(map(pause, nodes))
    record_property("note", f"failed requests for the owner and for another node: {automatic}, and {kept} with Keep")
    # Chance decides how many requests go to the node's Pod. The standard deviation of the difference is 10.
    assert all(ours <= control + 35 for ours, control in zip(automatic, kept)), (automatic, kept)


@pytest.mark.parametrize("data_plane", [CILIUM])
def test_only_the_settings_switch_the_automatic_form(lab, installation, subtests):
    api = lab.api
    wait_for_controllers(api, "Automatic")

    with subtests.test("a restart of all speakers changes nothing"):
        before = marking_state(lab)
        installation.replace_speakers()
        time.sleep(PROXY_WAIT_SECONDS + 5)
        wait_for_data_plane(api, CILIUM)
        assert marking_state(lab) == before

    with subtests.test("Keep turns it off without a restart of a speaker"):
        speakers = speaker_containers(installation)
        with api.patched("MetalLB", "metallb", extensions={"failover": {"failedNodePods": "Keep"}}):
            wait_for_controllers(api, None)
        wait_for_controllers(api, "Automatic")
        assert speaker_containers(installation) == speakers

    for settings in {"connections": "Reset"}, {"detection": "GossipOnly"}:
        with subtests.test(f"{settings} turns it off"):
            with api.patched("MetalLB", "metallb", extensions={"failover": settings}):
                wait_for_controllers(api, None)
                installation.wait_until_available()
            installation.wait_until_available()
            wait_for_controllers(api, "Automatic")

    with subtests.test("deleting the MetalLB resource removes it"):
        api.delete("MetalLB", "metallb")
        wait_until_empty(lambda: marking_objects(api), "the permission and the policy are gone")
        wait_until(lambda: not api.list("Pod", NAMESPACE, "component=controller"), "the controllers are gone")


@pytest.mark.parametrize("data_plane", [None])
def test_cilium_next_to_kube_proxy_turns_nothing_on_even_while_kube_proxy_restarts(lab, installation):
    before = marking_state(lab)
    with interface_on_nodes(lab, "cilium_host"):
        installation.replace_speakers()
        # With a Service, the speakers also probe whether its traffic reaches netfilter.
        installation.serve()
        wait_for_data_plane(lab.api, "KubeProxy")
        with faults.without_kube_proxy(lab):
            time.sleep(PROXY_WAIT_SECONDS + 10)
        wait_for_data_plane(lab.api, "KubeProxy")
    wait_for_controllers(lab.api, None)
    assert marking_state(lab) == before
    assert "metallb.io/marking-inactive" not in controller_deployment(lab)["metadata"]["annotations"]


@pytest.mark.extensions(failover={"failedNodePods": "Keep"})
def test_a_quota_with_one_spare_pod_stalls_neither_form(lab, installation):
    api = lab.api

    def assert_rolls_out(form, log_level):
        wait_for_controllers(api, form)
        api.patch("MetalLB", "metallb", spec={"logLevel": log_level})
        installation.wait_until_available()
        wait_for_controllers(api, form)
        assert condition(api.get("MetalLB", "metallb"), "PlatformSupported").get("status") != "False"

    def inactive_reason():
        return controller_deployment(lab)["metadata"]["annotations"].get("metallb.io/marking-inactive")

    installation.create_layer2_pool()
    hard = {"pods": str(len(api.list("Pod", NAMESPACE)) + 1)}
    with api.applied(new_object("v1", "ResourceQuota", "pods", NAMESPACE, spec={"hard": hard})):
        wait_until(lambda: api.get("ResourceQuota", "pods", NAMESPACE)["status"], "the quota is in effect")
        installation.set_extensions(failover=None)
        wait_until(lambda: inactive_reason() == "Quota", "the automatic form is inactive", 60)
        assert installation.cli.report("status")["problems"] == []
        assert_rolls_out(None, "debug")

        installation.set_extensions(failover={"failedNodePods": "MarkNotReady"})
        assert_rolls_out("MarkNotReady", "info")
        installation.set_extensions(failover=None)
    wait_for_controllers(api, "Automatic")
    assert inactive_reason() is None
