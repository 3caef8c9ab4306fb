"""Follows the procedures from upstream's older documentation that docs/reference/differences.md lists as working unchanged."""

import os
import re

import pytest
import yaml

from harness import NAMESPACE, ROOT, guide
from harness.api import condition, ingress_addresses, metallb_object, new_object
from harness.cli import CLI
from harness.commands import run
from harness.installation import operator_manifest
from harness.openshift import ASSIGNED_UID, simulated_openshift
from harness.traffic import Requests, Streams, wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.release


def test_on_openshift_the_kubernetes_manifest_works_without_uids_and_with_a_granted_scc(empty_lab, tmp_path):
    lab = empty_lab
    api = lab.api
    install, grant = guide.sections("docs/installation/openshift.md")["Use the Kubernetes manifest"]

    def rejection():
        degraded = condition(api.get("MetalLB", "metallb"), "Degraded")
        return degraded.get("status") == "True" and degraded

    with simulated_openshift(lab, tmp_path) as platform:
        run("kubectl apply --server-side -f -", input=platform)
        lab.installed_manifest = platform + operator_manifest()
        api.wait_for_crds()
        run(install.replace("registry.example.org/metallb", "localhost"))
        run("kubectl apply -f samples/metallb.yaml")
        degraded = wait_until(rejection, "the operator reports a problem")
        assert degraded["reason"] == "PodsRejected"
        assert grant.splitlines()[0] in degraded["message"] and "metallb-operator-openshift.yaml" in degraded["message"]
        api.wait_for_event("PodsRejected")
        for event in api.list("Event", NAMESPACE, fields="reason=PodsRejected"):
            assert grant.splitlines()[0] in event["message"]
        run(grant)

    assert not api.list("SecurityContextConstraints")
    for pod in api.list("Pod", NAMESPACE):
        expected = 0 if pod["spec"].get("hostNetwork") else ASSIGNED_UID
        assert {os.stat(f"/proc/{pid}").st_uid for pid in lab.pod_processes(pod)} == {expected}, pod["metadata"]["name"]
    api.apply(metallb_object("AddressPool", "doc-example", protocol="layer2", addresses=[lab.ranges[4]]))
    run(["kubectl", "apply", "-f", ROOT / "samples/service.yaml"])
    wait_until_serving(api.wait_for_addresses("web"))
    assert "IncompleteInstallation" not in CLI().expect("status --wait 1m -o json")


def test_the_oldest_configmap_format_configures_pools_peers_and_communities(lab, installation, subtests):
    api = lab.api

    def configure(sandbox):
        document = {
            "peers": [{"peer-address": lab.host_address("router"), "peer-asn": 64512, "my-asn": 64513}],
            "communities": {"vpn-only": "1234:1"},
            "address-pools": [
                {"name": "production", "cidr": ["198.51.100.64/30"], "advertisements": [{"aggregation-length": 32}]},
                {"name": "sandbox", "cidr": [sandbox], "advertisements": [{"communities": ["vpn-only"]}]},
            ],
        }
        return new_object("v1", "ConfigMap", "config", NAMESPACE, data={"config": yaml.safe_dump(document)})

    def wait_for_sandbox(address):
        wait_until(lambda: ingress_addresses(api.get("Service", "sandbox")) == [address], f"the sandbox has {address}")
        lab.wait_for_routes([address], 1)
        wait_until_serving([address])

    installation.deploy(replicas=1)
    with api.applied(configure("198.51.100.128/28")):
        with subtests.test("with the policy Cluster, every node advertises a requested address"):
            assert installation.expose("shop", loadBalancerIP="198.51.100.66") == ["198.51.100.66"]
            lab.wait_for_routes(["198.51.100.66"])
            wait_until_serving(["198.51.100.66"])

        with subtests.test("an address that is in use or in no pool causes a warning"):
            for name, address in ("used", "198.51.100.66"), ("outside", "198.51.100.1"):
                installation.create_service(name, loadBalancerIP=address)
                api.wait_for_event("AllocationFailed", fields=f"type=Warning,involvedObject.name={name}")

        with subtests.test("with the policy Local, one node advertises an address of the requested pool with its community"):
            installation.create_service("sandbox", policy="Local", ipFamilyPolicy="SingleStack")
            api.patch("Service", "sandbox", metadata={"annotations": {"metallb.universe.tf/address-pool": "sandbox"}})
            wait_for_sandbox("198.51.100.128")
            assert "(1234,1)" in lab.birdc("show route 198.51.100.128/32 all")

        with subtests.test("restarting the workloads after a change is harmless"):
            api.apply(configure("198.51.100.160/28"))
            run(f"kubectl -n {NAMESPACE} rollout restart deploy/controller ds/speaker")
            installation.wait_until_available()
            wait_for_sandbox("198.51.100.160")


def test_the_commands_in_the_help_of_convert_replace_addresspools_without_a_lost_request(lab, installation):
    api = lab.api
    api.apply(
        metallb_object("AddressPool", "layer2", protocol="layer2", addresses=[lab.ranges[4]]),
        metallb_object("AddressPool", "bgp", protocol="bgp", addresses=["198.51.100.64/30"], autoAssign=False),
        metallb_object("BGPPeer", "router", myASN=64513, peerASN=64512, peerAddress=lab.host_address("router")),
    )
    installation.deploy()
    addresses = [installation.expose(pool, pool, ipFamilyPolicy="SingleStack")[0] for pool in ("layer2", "bgp")]
    lab.wait_for_routes(addresses[1:])
    wait_until_serving(addresses)
    commands = re.search(r"(?s)# Replace the AddressPools.*?\n(.*?)\n\s*\n", run("COLUMNS=200 metallb convert --help"))[1]
    with Streams(addresses) as streams, Requests(addresses, connect_timeout=3, timeout=30) as requests:
        run(commands)
        wait_until(lambda: "addresses" not in api.get("ConfigMap", "config", NAMESPACE)["data"]["config"], "no old pool remains")
        installation.cli.expect("status --wait 1m")
        assert not streams.broken()
    assert not requests.failures()
    assert not api.list("AddressPool")
    assert [api.wait_for_addresses(pool)[0] for pool in ("layer2", "bgp")] == addresses
