"""Damages a running installation. Either it restores itself, or `status` names the damage and `install` repairs it."""

import itertools
import re

import pytest
import yaml

from harness import ADDRESS_RECORD, NAMESPACE
from harness.api import API_ERRORS, condition
from harness.commands import run
from harness.faults import EXCLUSION_LABEL
from harness.installation import operator_manifest, outdated_pool_crd
from harness.installers import NAMESPACED_KINDS, OPERATOR, is_unused, objects, remove_unused_parts
from harness.waiting import wait_until

pytestmark = pytest.mark.ci
SPEAKER_ROLE = f"{NAMESPACE}:metallb-operator-speaker"
SAMPLE = [
    f"ClusterRoleBinding/{SPEAKER_ROLE}",
    "CustomResourceDefinition/communities.metallb.io",
    "ServiceAccount/manager-account",
]


def manifest_objects():
    """Returns KIND/NAME for each object, except for the Namespace, whose deletion uninstalls MetalLB, and the webhooks' Secrets."""
    items = yaml.load_all(operator_manifest(), yaml.CSafeLoader)
    return [f"{item['kind']}/{item['metadata']['name']}" for item in items if item["kind"] not in ("Namespace", "Secret")]


def assert_healthy_after_a_restart(installation, address):
    installation.replace_speakers()
    installation.lab.owner(address)
    assert "IncompleteInstallation" not in installation.cli.expect("status --wait 2m -o json")


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("keys", [SAMPLE, pytest.param(manifest_objects(), marks=pytest.mark.release)], ids=["sample", "all"])
def test_status_names_each_deleted_object_of_the_manifest_and_install_restores_it(lab, installation, keys):
    api = lab.api
    address = installation.serve_samples()
    for key in itertools.filterfalse(is_unused, keys):
        kind, name = key.split("/")
        api.delete(kind, name, NAMESPACE)
        wait_until(lambda: not api.find(kind, name, NAMESPACE), f"{key} is gone")
        finding = "the operator is not deployed" if name == OPERATOR else f"{kind} {name} is missing"
        report = installation.cli.report("status --no-probe")
        assert any(finding in problem["message"] for problem in report["problems"])
        assert report["result"] == "broken" or key not in SAMPLE

        output = run(f"metallb install --addresses {lab.ranges[4]}")
        assert len(re.findall(r"restored |applied the manifest", output)) == 1, output
        assert api.find(kind, name, NAMESPACE)
    assert api.wait_for_addresses("web") == [address]
    assert_healthy_after_a_restart(installation, address)


@pytest.mark.release
def test_an_installation_starts_and_serves_without_its_unused_parts(lab, installation):
    try:
        remove_unused_parts(lab.api)
        run(f"kubectl -n {NAMESPACE} delete pods --all")
        run(f"kubectl -n {NAMESPACE} rollout status deployment --timeout=3m")
        lab.api.patch("MetalLB", "metallb", spec={"logLevel": "debug"})
        installation.wait_until_available()
        installation.serve_samples()
        installation.cli.wait_for("status", "is healthy\n")
        assert "restored" not in installation.cli.expect("install", "MetalLB is ready.")
    finally:
        installation.apply_manifest(operator_manifest())


@pytest.mark.parametrize(
    "addresses, warning, result",
    [
        ("198.19.3.0/28", "outside the nodes' subnets", "looksHealthy"),
        pytest.param("2001:db8:99::/120", "reserved for documentation", "works", marks=pytest.mark.release),
    ],
)
def test_a_pool_that_may_be_unreachable_is_accepted_but_not_called_ready(installation, addresses, warning, result):
    cli = installation.cli
    assert "is ready." not in cli.wait_for(f"install --addresses {addresses}", warning)
    assert "healthy" not in cli.wait_for("status", warning)
    assert cli.report("status")["result"] == result


@pytest.mark.release
def test_every_other_object_is_restored_without_help(lab, installation):
    api = lab.api
    address = installation.serve_samples()
    kinds = [*NAMESPACED_KINDS, "ConfigMap", "Lease", "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"]
    keys = objects(api, kinds).keys() - manifest_objects() - {f"ConfigMap/{ADDRESS_RECORD}"}
    assert {"DaemonSet/speaker", "Secret/metallb-memberlist"} < keys
    for key in sorted(keys):
        kind, name = key.split("/")

        def uid():
            return api.get(kind, name, NAMESPACE)["metadata"]["uid"]

        original = wait_until(uid, f"{key} exists", tolerating=API_ERRORS)
        api.delete(kind, name, NAMESPACE)
        wait_until(lambda: uid() != original, f"{key} is restored", tolerating=API_ERRORS)
        installation.wait_until_available()
    assert_healthy_after_a_restart(installation, address)


@pytest.mark.release
def test_overwritten_objects_and_excluded_nodes_are_reported_with_a_fix_that_works(lab, installation, subtests):
    api = lab.api
    cli = installation.cli
    installation.create_layer2_pool()

    def stored_extensions():
        pool = api.get("IPAddressPool", "layer2")
        pool["spec"]["extensions"] = {"retainFor": "1h"}
        return api.request("PUT", api.path("IPAddressPool", "layer2"), pool, dry_run="All")["spec"].get("extensions")

    with subtests.test("another installer overwrites objects"):
        installation.deploy(replicas=1)
        address = installation.expose("web")[0]
        # Upstream's manifests have a CRD, a Service and a role with these names. test_upstream_overwrite.py applies them.
        api.apply(outdated_pool_crd())
        wait_until(lambda: not stored_extensions(), "the API server drops the extensions", tolerating=API_ERRORS)
        # Any write stores the empty status, which then outlasts the repair of the CRD.
        assert api.patch("IPAddressPool", "layer2", metadata={"labels": {"edited": "true"}})["status"] == {}
        installation.replace_speakers()
        lab.owner(address)
        api.patch("Service", "metallb-webhook-service", NAMESPACE, spec={"selector": {"app": None, "component": "controller"}})
        rules = api.get("ClusterRole", "metallb-manager-role")["rules"]
        api.patch("ClusterRole", "metallb-manager-role", rules=[rule for rule in rules if rule["resources"] != ["nodes"]])

        wait_until(lambda: condition(api.get("MetalLB", "metallb"), "Degraded")["reason"] == "OutdatedCRDs", "it is degraded", 30)
        problems = [problem for problem in cli.report("status")["problems"] if problem["reason"] == "IncompleteInstallation"]
        assert [problem["fixes"] for problem in problems] == [["metallb install"]] * 3
        for mention in "ipaddresspools.metallb.io", "metallb-webhook-service lacks the selector", "permission to list nodes":
            assert mention in str(problems)
        assert cli.expect("install").count("restored ") == 3
        assert wait_until(stored_extensions, "the API server keeps the extensions", tolerating=API_ERRORS)
        assert condition(api.get("MetalLB", "metallb"), "Degraded")["status"] == "False"
        api.delete("Service", "web")
        wait_until(lambda: api.get("IPAddressPool", "layer2")["status"].get("assignedIPv4") == 0, "the pool counts its addresses")

    with subtests.test("every node has the exclusion label"):
        run(f"kubectl label nodes --all {EXCLUSION_LABEL}=")
        output = cli.expect("install", "no node may announce", status=2)
        assert "is ready." not in output
        run(re.search("fix: (.*)", output)[1])
        cli.expect("install", "MetalLB is ready.")
