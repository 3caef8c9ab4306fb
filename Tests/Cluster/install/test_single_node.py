"""On a cluster with one node, no other speaker makes up for a node that does not announce."""

import pytest
import yaml

from harness import NAMESPACE, faults
from harness.api import condition, metallb_object, new_object
from harness.commands import attempt, run
from harness.traffic import wait_until_serving
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.lab(nodes=1)]
INVALID_PEER = metallb_object("BGPPeer", "typo", myASN=64513, peerASN=64512, peerAddress="192.0.2.99", bfdProfile="missing")


def test_a_control_plane_node_announces_despite_the_exclusion_label(lab, installation):
    [node] = lab.nodes

    def label(value):
        labels = dict.fromkeys([faults.EXCLUSION_LABEL, "node-role.kubernetes.io/control-plane"], value)
        lab.api.patch("Node", node, metadata={"labels": labels})

    lab.api.delete("MetalLB", "metallb")
    wait_until(lambda: not lab.api.list("DaemonSet", NAMESPACE), "the speakers are gone")
    with faults.changed(label, "", None):
        run("kubectl apply -f samples/metallb.yaml")
        installation.wait_until_available()
        installation.create_layer2_pool()
        installation.deploy()
        address = installation.expose("web", "layer2")[0]
        wait_until(lambda: lab.responders(address) == {node}, "the node replies to ARP", 20)
        wait_until_serving([address])
        assert "Control plane nodes announce" in attempt("metallb status --no-probe").stdout
        # The node is now a labeled worker.
        lab.api.patch("Node", node, metadata={"labels": {"node-role.kubernetes.io/control-plane": None}})
        wait_until(lambda: not lab.responders(address), "the node stops replying")


def test_a_typo_in_the_configmap_is_denied(lab, installation):
    def dry_run(name, key):
        document = {key: [{"name": "legacy", "protocol": "layer2", "addresses": [lab.ranges[4]]}]}
        item = new_object("v1", "ConfigMap", name, NAMESPACE, data={"config": yaml.safe_dump(document)})
        return attempt("kubectl apply --dry-run=server -f -", input=yaml.safe_dump(item))

    assert dry_run("config", "adress-pools").returncode != 0
    assert dry_run("config", "address-pools").returncode == 0
    assert dry_run("other", "adress-pools").returncode == 0
    # The installer does not own the fields that the webhook server has added.
    run("kubectl apply --server-side -f -", input=lab.installed_manifest)
    assert dry_run("config", "adress-pools").returncode != 0


def test_a_rollout_that_waits_for_an_invalid_peer_names_it(lab, installation):
    installation.create_bgp_pool()
    installation.deploy()
    installation.expose("routed", "bgp")
    lab.api.apply(INVALID_PEER)
    lab.api.patch("MetalLB", "metallb", spec={"logLevel": "debug"})

    def message():
        return condition(lab.api.get("MetalLB", "metallb"), "Progressing").get("message", "")

    wait_until(lambda: f"BGPPeer {NAMESPACE}/typo" in message(), "the condition names the peer", 45)
    lab.api.delete("BGPPeer", "typo")
    installation.wait_until_available()


def test_routes_for_frr_k8s_stay_current_while_a_rollout_waits_for_an_invalid_peer(lab, installation):
    """Only the speaker's FRRConfiguration is checked, so frr-k8s does not have to run."""

    def wait_for_routes(addresses):
        def routes():
            routers = [router for item in lab.api.list("FRRConfiguration") for router in item["spec"]["bgp"].get("routers", [])]
            return {prefix.partition("/")[0] for router in routers for prefix in router.get("prefixes", [])}

        wait_until(lambda: routes() == set(addresses), f"frr-k8s is told to announce {addresses}", 30)

    run("kubectl apply --server-side -f crds/frrconfigurations.yaml -f crds/frrnodestates.yaml")
    lab.api.wait_for_crds()
    lab.api.patch("MetalLB", "metallb", spec={"bgpBackend": "frr-k8s-external", "frrk8sConfig": {"namespace": NAMESPACE}})
    installation.wait_until_available()
    installation.create_bgp_pool()
    installation.deploy()
    wait_for_routes(installation.expose("old", "bgp"))
    lab.api.apply(INVALID_PEER)
    installation.delete_speakers()
    addresses = installation.expose("new", "bgp")
    lab.api.delete("Service", "old")
    wait_for_routes(addresses)
