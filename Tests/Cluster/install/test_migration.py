"""Migrates from upstream's controller and speakers."""

import concurrent.futures
import json
import random
import time

import pytest
import yaml

from harness import MIGRATED_VERSIONS, NAMESPACE
from harness.api import ingress_addresses, metallb_object
from harness.commands import Background, attempt, run
from harness.faults import paused
from harness.installation import operator_manifest
from harness.traffic import fetch, wait_until_serving
from harness.waiting import wait_until

pytestmark = [
    pytest.mark.upstream,
    pytest.mark.parametrize("implementation", ["upstream"]),
    pytest.mark.parametrize("upstream_version", MIGRATED_VERSIONS),
]

# Keeps Kubernetes from replacing speakers, so that a rollout advances only when the test deletes a Pod.
ROLLOUT_HOLD = """
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: {name: hold-rollout}
  spec:
    matchConstraints:
      objectSelector: {matchLabels: {component: speaker}}
      resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE]}]
    validations: [{expression: "!request.userInfo.username.endsWith(':daemon-set-controller')"}]
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata: {name: hold-rollout}
  spec: {policyName: hold-rollout, validationActions: [Deny]}
"""
STABLE_SERVICES = [f"stable-{number}" for number in range(10)]


def announcements(api):
    """Returns the Service, the addresses and the node of each ServiceL2Status."""
    addresses = {service["metadata"]["name"]: ingress_addresses(service) for service in api.list("Service")}
    statuses = [item["status"] for item in api.list("ServiceL2Status") if item.get("status")]
    return sorted((status["serviceName"], addresses[status["serviceName"]], status["node"]) for status in statuses)


@pytest.fixture
def announced(lab, installation):
    """Upstream's announcements of twelve Services."""
    addresses = [installation.serve_samples()]
    for number in range(11):
        addresses += installation.expose(f"web-{number}", ipFamilyPolicy="SingleStack")
    wait_until_serving(addresses)
    # Upstream's speakers that start together can miss each other, and then form separate groups until their next attempt.
    expected = sorted(([address], lab.default_owner(address)) for address in addresses)
    wait_until(lambda: sorted(item[1:] for item in announcements(lab.api)) == expected, "each address has its default owner")
    return announcements(lab.api)


def assert_unchanged(lab, announced):
    """Asserts that each address is reachable, and that only its original node replies to ARP."""
    wait_until(lambda: announcements(lab.api) == announced, "the Services have their original addresses and nodes")
    # After a move, the previous owner replies until it receives the next announcement, for at most three seconds.
    time.sleep(3)
    owners = {address: {node} for _, [address], node in announced}
    with concurrent.futures.ThreadPoolExecutor(len(owners)) as pool:
        for _ in range(5):
            assert dict(zip(owners, pool.map(lab.responders, owners))) == owners
    assert [address for address in owners if not fetch(address, connect_timeout=5, as_new_client=True)] == []


def test_services_keep_their_address_and_node_in_a_migration_and_a_rollback(lab, installation, announced):
    for implementation in "ours", "upstream":
        installation.upgrade(operator_manifest(implementation))
        assert_unchanged(lab, announced)


def test_in_a_mixed_cluster_each_address_has_one_responder_and_is_reachable(lab, installation, announced):
    assert {node for _, _, node in announced} == set(lab.nodes)
    with lab.api.applied(*yaml.safe_load(ROLLOUT_HOLD)):
        image = installation.start_upgrade(operator_manifest())
        for count, node in enumerate(lab.nodes[:-1], 1):
            installation.replace_speakers(node)
            assert_unchanged(lab, announced)
            is_ours = {pod["spec"]["nodeName"]: pod["spec"]["containers"][0]["image"] == image for pod in installation.speakers()}
            assert is_ours == {node: node in lab.nodes[:count] for node in lab.nodes}


def annotate(api, service, key, value):
    api.patch("Service", service, metadata={"annotations": {f"metallb.io/{key}": value}})


def create_service(installation, rng, name, family_policy="SingleStack"):
    installation.create_service(name, ipFamilyPolicy=family_policy, ports=[{"port": rng.randint(80, 82), "targetPort": 8080}])


def change_a_service(installation, rng):
    api = installation.api
    name = f"random-{rng.randrange(40)}"
    changes = [
        lambda: api.delete("Service", name),
        lambda: api.patch("Service", name, spec={"externalTrafficPolicy": rng.choice(["Cluster", "Local"])}),
        lambda: annotate(api, name, "address-pool", rng.choice([None, "default", "second"])),
        lambda: annotate(api, name, "allow-shared-ip", rng.choice([None, "a", "b"])),
        lambda: annotate(api, name, "loadBalancerIPs", rng.choice([None, f"203.0.113.{rng.randint(100, 110)}"])),
    ]
    change = rng.choice(changes)
    if api.find("Service", name):
        change()
    else:
        create_service(installation, rng, name, rng.choice(["SingleStack", "SingleStack", "PreferDualStack", "RequireDualStack"]))


def inject_differences(lab):
    """Requests another address for half of the stable Services, and reports another node for the rest."""
    for number, name in enumerate(STABLE_SERVICES[:5]):
        annotate(lab.api, name, "loadBalancerIPs", f"203.0.113.{200 + number}")
    for old in lab.api.list("ServiceL2Status"):
        if old.get("status", {}).get("serviceName") in STABLE_SERVICES[5:]:
            name = old["metadata"]["name"]
            node = lab.other_node(old["status"]["node"])
            # The node of a status is immutable.
            lab.api.delete("ServiceL2Status", name)
            lab.api.apply(old | {"metadata": {"name": name, "labels": old["metadata"]["labels"] | {"metallb.io/node": node}}})
            lab.api.patch("ServiceL2Status", name, status=old["status"] | {"node": node})


def is_documented(api, change):
    """Upstream assigns no address to a PreferDualStack Service that requests a single address. We assign that address."""
    service = api.get("Service", change["name"])
    requested = service["metadata"].get("annotations", {}).get("metallb.io/loadBalancerIPs")
    return service["spec"]["ipFamilyPolicy"] == "PreferDualStack" and not change["before"] and requested in change["after"]


def wait_for_differences(api, kubeconfig, services):
    def plan_matches():
        report = json.loads(attempt(["metallb", "plan", "--migrate", "--kubeconfig", kubeconfig, "-o", "json"]).stdout)
        changes = [change for change in report["addressChanges"] if not is_documented(api, change)]
        assert sorted(entry["name"] for entry in changes + report["moves"]) == services, report
        assert not report["rejections"]
        return report["announced"] >= len(STABLE_SERVICES)

    wait_until(plan_matches, "upstream has caught up", interval=1, tolerating=AssertionError)


def test_a_migration_plan_reports_only_the_injected_differences_and_writes_nothing(lab, installation, tmp_path):
    installation.serve_samples()
    lab.api.apply(metallb_object("IPAddressPool", "second", addresses=["203.0.113.0/24", "2001:db8:1::/120"]))
    lab.api.patch("L2Advertisement", "default", spec={"ipAddressPools": None})
    rng = random.Random(1)
    for name in STABLE_SERVICES:
        create_service(installation, rng, name)
    kubeconfig = tmp_path / "kubeconfig"
    kubeconfig.write_text("""{current-context: proxy, contexts: [{name: proxy, context: {cluster: proxy, user: none}}],
        clusters: [{name: proxy, cluster: {server: "http://127.0.0.1:8001"}}], users: [{name: none, user: {}}]}""")
    run("ip neighbour flush all")
    # The kernel replies to ARP and solicits routers by itself.
    unexpected = f"outbound and not host {lab.host_address('control')} and not arp[7] = 2 and not dst ff02::2"
    with (
        Background("exec kubectl proxy --reject-methods=POST,PUT,PATCH,DELETE -v=3") as proxy,
        lab.capturing("client", "-i", "eth0", unexpected) as frames,
    ):
        proxy.wait_for_output("Starting to serve")
        for _ in range(10):
            for _ in range(100):
                change_a_service(installation, rng)
            wait_for_differences(lab.api, kubeconfig, [])
        # Upstream must not repair the differences.
        pods = lab.api.list("Pod", NAMESPACE, "component in (controller, speaker)")
        with paused([pid for pod in pods for pid in lab.pod_processes(pod)]):
            inject_differences(lab)
            wait_for_differences(lab.api, kubeconfig, STABLE_SERVICES)
        assert frames() == []
    assert "accepting GET" in proxy.output
    assert "rejecting" not in proxy.output
    lab.api.delete("ServiceL2Status")  # The injected objects have no owner, so nothing else removes them.
