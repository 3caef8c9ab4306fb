"""Problems with a node's service proxy, Pod network or interfaces move an address only if that helps."""

import contextlib
import signal
import time

import pytest

from harness import NAMESPACE, faults
from harness.faults import SECOND_ADDRESS
from harness.installation import WITHOUT_HANDOVER, advertised_pool
from harness.traffic import Requests, Streams, fetch, wait_until_serving
from harness.waiting import seconds_until, wait_until

pytestmark = pytest.mark.release


@contextlib.contextmanager
def without_health_port(lab):
    """Kills kube-proxy, and pauses the shell that would restart it. Its rules stay in the kernel."""
    with faults.paused(lab.node_processes("bash")):
        faults.send(signal.SIGKILL, lab.node_processes("kube-proxy"))
        yield


def keep_only_endpoint_on(lab, node):
    [pod] = lab.api.list("Pod", labels="app=web", fields=f"spec.nodeName={node}")
    lab.api.patch("Pod", pod["metadata"]["name"], metadata={"labels": {"selected": "true"}})
    lab.api.patch("Service", "web", spec={"selector": {"selected": "true"}})
    time.sleep(3)  # kube-proxy does not report when it has applied a change.


@pytest.mark.lab(label="recently booted")
def test_new_speakers_do_not_wait_for_a_proxy_without_a_health_port(lab, services):
    old = set(lab.node_processes("speaker"))
    with without_health_port(lab):
        lab.api.delete("Pod", namespace=NAMESPACE, labels="component=speaker")
        wait_until(lambda: len(set(lab.node_processes("speaker")) - old) == len(lab.nodes), "the new speakers run")
        # A speaker waits for a proxy for up to 90 s.
        assert seconds_until(lambda: fetch(services.address, as_new_client=True), "the new speakers reply") < 15


@pytest.mark.extensions(**WITHOUT_HANDOVER)
def test_a_broken_service_does_not_move_another_service(lab, installation, services):
    with Streams(services.layer2) as streams:
        installation.expose("broken", "layer2", ports=[{"port": 80, "targetPort": 9}])
        time.sleep(2)
        with without_health_port(lab):
            time.sleep(30)
        assert streams.broken() == {}


def test_an_address_returns_to_a_node_only_after_its_proxy(lab, services):
    node = services.owner
    with faults.paused(lab.processes(node, "kube-proxy")):
        with faults.isolated(lab, node):
            faults.send(signal.SIGKILL, lab.processes(node, "speaker"))
            lab.on(node, "nft delete table ip kube-proxy")
            time.sleep(8)
        # The other nodes have to resolve the node again to reach its Pod.
        wait_until_serving([services.address], timeout=3)
        with Requests([services.address]) as requests:
            time.sleep(20)
        assert requests.failures() == []
        faults.send(signal.SIGKILL, lab.processes(node, "kube-proxy"))
    # Without a successful probe, the address would return 90 s after the node.
    assert seconds_until(lambda: lab.responders(services.address) == {node}, "the address returns") < 35


@pytest.mark.extensions(**WITHOUT_HANDOVER)
def test_a_working_node_that_is_briefly_network_unavailable_keeps_its_connections(lab, services):
    with Streams(services.layer2) as streams:
        for node in lab.nodes:
            with faults.network_unavailable(lab, node):
                time.sleep(5)
            time.sleep(1)
        assert streams.broken() == {}


def test_an_address_leaves_a_network_unavailable_node_without_pod_routes(lab, installation, services):
    # These Services still work through the node, and outnumber the Service with the Cluster policy.
    for number in range(3):
        wait_until_serving(installation.expose(f"local-{number}", "layer2", "Local"))
    # New speakers have no probe results from before the Services were ready.
    installation.replace_speakers()
    node = lab.wait_for_default_owner(services.address)
    keep_only_endpoint_on(lab, lab.other_node(node))
    with faults.without_pod_routes(lab, node):
        assert not fetch(services.address)
        with faults.network_unavailable(lab, node):
            # A node that passes its probes keeps the address for 30 s.
            assert seconds_until(lambda: fetch(services.address, 0.2), "the Service is reachable") < 8


def test_an_address_stays_if_its_service_fails_through_every_node(lab, installation, services, arp_replies):
    """The Service still works for processes on the node of its only Pod."""
    broken = lab.other_node(services.owner)
    keep_only_endpoint_on(lab, broken)
    warnings = installation.node_warnings()
    with arp_replies(services.address) as read, faults.filtering(lab.netns(broken), "forward", "drop"):
        time.sleep(20)
        assert not fetch(services.address)
        assert lab.responders(services.address) | set(read()) == {services.owner}
    assert installation.node_warnings() - warnings == set()


@pytest.fixture
def second_owner(lab, installation, services):
    """The owner of an address in the subnet of a second interface, which the advertisement does not list."""
    with faults.second_network(lab):
        lab.api.apply(*advertised_pool("second", SECOND_ADDRESS))
        wait_until_serving(installation.expose("second", "second"))
        time.sleep(6)  # Gossip has to spread the new interfaces.
        [node] = lab.responders(SECOND_ADDRESS, "eth1")
        yield node
        lab.api.delete("Service", "second")


def test_an_address_leaves_a_node_that_loses_its_network(lab, second_owner):
    with faults.link_down(lab, f"{second_owner}-eth1"):
        # Gossip uses the other network, so nothing else would move the address.
        assert seconds_until(lambda: fetch(SECOND_ADDRESS, 0.2, as_new_client=True), "the address is reachable") < 8


def test_a_speaker_restart_loses_nothing_if_interface_names_differ(lab, installation, second_owner):
    """The pool's network is eth2 on the owner and eth1 on the other nodes. The owner's eth1 is on an unrelated network."""
    rename = f"""ip link set eth1 down; ip link set eth1 name eth2 up
        ip link add name eth1 up type veth peer name unrelated netns {lab.netns("switch")}
        ip address add 198.19.0.1/24 dev eth1"""
    with faults.changed(lambda script: lab.on(second_owner, script), rename, "ip link delete eth1"):
        lab.on("switch", "ip link set unrelated up")
        time.sleep(8)
        with faults.without_scheduler(lab):
            installation.delete_speakers(second_owner)
            with Requests([SECOND_ADDRESS], rate=5, connect_timeout=1.5, as_new_client=True) as requests:
                time.sleep(8)
    assert requests.failures() == []


def test_an_address_is_announced_when_its_interface_appears(lab, installation, services):
    speakers = lab.node_processes("speaker")
    pool, advertisement = advertised_pool("late", SECOND_ADDRESS)
    pool["spec"]["addresses"] = [f"{SECOND_ADDRESS}/31"]  # A reassignment must be possible.
    advertisement["spec"]["interfaces"] = ["eth1"]
    lab.api.apply(pool, advertisement)
    assert installation.expose("second", "late") == [SECOND_ADDRESS]
    with faults.second_network(lab):
        time.sleep(5)
        wait_until(lambda: len(lab.responders(SECOND_ADDRESS, "eth1")) == 1, "one node replies")
        wait_until_serving([SECOND_ADDRESS])
        lab.api.delete("Service", "second")
    lab.wait_for_default_owner(services.address)
    assert lab.node_processes("speaker") == speakers


def test_a_pod_on_the_node_does_not_hide_lost_pod_routes(lab, services):
    """The service proxy picks the Pod of each probe at random, so one round could pass by chance."""
    for _ in range(15):
        with faults.without_pod_routes(lab, services.owner), faults.network_unavailable(lab, services.owner):
            # After the first probes, the next one follows 12 s later.
            assert lab.seconds_until_move(services.address, services.owner) < 8
        lab.wait_for_default_owner(services.address)
