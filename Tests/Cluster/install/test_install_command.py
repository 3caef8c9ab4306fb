"""Tests `metallb install` and `metallb uninstall`. No Pods run, so the tests write the statuses that `install` waits for."""

import json
import re

import pytest
import yaml

from harness import NAMESPACE, ROOT
from harness.api import metallb_object, new_object
from harness.commands import attempt, run
from harness.faults import EXCLUSION_LABEL
from harness.installers import (
    CLUSTER_KINDS,
    NAMESPACED_KINDS,
    OPERATOR,
    WEBHOOK_SERVER,
    account_binding,
    k3s_annotations,
    limit_range,
    objects,
    pod_spec,
    remove_unused_parts,
    report_condition,
    workload,
)
from harness.openshift import MICROSHIFT
from harness.releases import VERSION
from harness.waiting import wait_until

pytestmark = [pytest.mark.ci, pytest.mark.control_plane(controllers=True)]

SCC = "security.openshift.io/v1", "SecurityContextConstraints", "Cluster"
ADDRESSES = "--addresses=192.0.2.240-192.0.2.250"
WITH_CLASS = json.dumps(new_object("metallb.io/v1beta1", "MetalLB", "metallb", spec={"loadBalancerClass": "example.org/metallb"}))
SPEAKERS = workload("DaemonSet", "speaker", {"metallb.io/inventory": NAMESPACE}, NAMESPACE, account="speaker")
OUR_LABELS = {"app": "metallb", "component": "operator"}
CHART_LABELS = {"app.kubernetes.io/name": "metallb", "app.kubernetes.io/component": "speaker"}
# The page that the commands refer to, a field manager, and a workload.
OTHER_INSTALLATIONS = [
    ("migration.md", "kubectl", workload("Deployment", "controller", {"app": "metallb", "component": "controller"})),
    ("migration.md", "helm", workload("DaemonSet", "metallb-speaker", CHART_LABELS)),
    ("migration.md", "kubectl", workload("Deployment", OPERATOR, {"control-plane": "controller-manager"})),
    ("helm.md", "helm", workload("Deployment", OPERATOR, OUR_LABELS, annotations={"meta.helm.sh/release-name": "metallb"})),
    ("olm.md", "olm", workload("Deployment", "metallb-operator-controller", OUR_LABELS | {"olm.owner": "metallb-operator"})),
    ("gitops.md", "argocd-controller", workload("Deployment", OPERATOR, OUR_LABELS)),
    ("cli.md", "kubectl", workload("Deployment", OPERATOR, OUR_LABELS, "kube-system")),
]
K3S = new_object("v1", "Node", "k3s", annotations=k3s_annotations())
K3S_WITHOUT_SERVICELB = new_object("v1", "Node", "k3s", annotations=k3s_annotations("--disable", "servicelb"))
# A message, the namespace to install in, and the object that prevents it.
OBSTACLES = [
    ("--disable=servicelb", NAMESPACE, K3S),
    ("MicroShift", NAMESPACE, MICROSHIFT),
    ("strictARP", NAMESPACE, new_object("v1", "ConfigMap", "kube-proxy", "kube-system", data={"config.conf": "mode: ipvs"})),
    ("uses ServiceAccount controller", "default", workload("StatefulSet", "shop", {"app": "shop"}, account="controller")),
    ("level baseline", "shop", new_object("v1", "Namespace", "shop", labels={"pod-security.kubernetes.io/enforce": "baseline"})),
]


@pytest.fixture
def api(empty_control_plane):
    empty_control_plane.create_node("worker", "192.0.2.11")
    return empty_control_plane.api


def metallb(arguments, status=0, input=""):
    """Checks the exit status of a command, and returns both of its outputs."""
    result = attempt(f"metallb {arguments} 2>&1", input)
    assert result.returncode == status, result.stdout
    return result.stdout


def versions(api, *kinds):
    return {key: item["metadata"]["resourceVersion"] for key, item in objects(api, kinds).items()}


def assert_nothing_is_installed(api):
    assert not [key for key in objects(api, ["Namespace", "CustomResourceDefinition", *CLUSTER_KINDS]) if "metallb" in key]


@pytest.mark.parametrize("page, manager, item", OTHER_INSTALLATIONS)
def test_commands_leave_another_installation_alone(api, page, manager, item):
    assert (ROOT / "docs/installation" / page).exists()
    binding = account_binding("other", "metallb-manager-role", "manager-account", item["metadata"].get("namespace", "default"))
    with api.applied(item, binding, manager=manager):
        for command in "install", "uninstall --yes":
            assert f"docs/installation/{page}" in metallb(f"{command} --metallb-namespace=default --timeout=0", status=2)
        assert api.list(item["kind"], "")
    assert_nothing_is_installed(api)


@pytest.mark.parametrize("message, namespace, item", OBSTACLES)
def test_obstacle_stops_only_an_installation_that_it_affects(api, message, namespace, item):
    with api.applied(item):
        assert message in metallb(f"install {ADDRESSES} --metallb-namespace={namespace} --timeout=0", status=2)
        # This installation has a new namespace, a class, and no layer 2 pool.
        metallb("install --dry-run -f -", input=WITH_CLASS)
    assert_nothing_is_installed(api)


@pytest.mark.parametrize(
    "arguments, status, message",
    [
        ("install --as=nobody", 2, "create customresourcedefinitions"),
        ("uninstall --as=nobody", 2, "delete clusterroles"),
        ("install --architecture=arm64", 2, "no node can run the image"),
        ("install --addresses=192.0.2.9-192.0.2.1", 64, "--addresses:"),
        (f"install {ADDRESSES} --addresses=192.0.2.0/24", 64, "overlaps"),
        ("install --dry-run --addresses=192.0.2.0/24", 0, "includes the address of worker"),
    ],
)
def test_commands_check_permissions_and_arguments_before_they_write(api, arguments, status, message):
    assert message in metallb(arguments, status)
    assert_nothing_is_installed(api)


@pytest.mark.parametrize(
    "entry, service_class, annotations, status, is_listed",
    [
        ({"ip": "192.0.2.11"}, None, None, 2, True),
        ({"hostname": "lb.example.org"}, None, None, 2, True),
        ({"ip": "192.0.2.99"}, None, {"metallb.io/ip-allocated-from-pool": "deleted"}, 0, True),
        ({"ip": "192.0.2.240"}, None, None, 0, False),
        ({"ip": "192.0.2.11"}, "example.org/other", None, 0, False),
    ],
)
def test_install_lists_the_services_that_would_lose_an_address(api, entry, service_class, annotations, status, is_listed):
    spec = {"type": "LoadBalancer", "loadBalancerClass": service_class, "ports": [{"port": 80}]}
    with api.applied(new_object("v1", "Service", "router", annotations=annotations, spec=spec)):
        api.patch("Service", "router", status={"loadBalancer": {"ingress": [entry]}})
        output = metallb(f"install {ADDRESSES} {'--timeout=0' if status else '--dry-run'}", status)
        assert ("default/router" in output) == is_listed
        assert_nothing_is_installed(api)
        if status:
            assert "no conflicting" not in output
            assert "The checks passed" in run(re.search("echo .*", output)[0] + " --dry-run")
            run(re.search("kubectl .* patch service .*", output)[0])
            metallb(f"install {ADDRESSES} --dry-run")


def test_install_distinguishes_a_leftover_address_from_a_running_load_balancer(api, subtests):
    service_lb = workload("DaemonSet", "svclb-router", {"svccontroller.k3s.cattle.io/svcname": "router"}, "kube-system")
    service = new_object("v1", "Service", "router", spec={"type": "LoadBalancer", "ports": [{"port": 80}]})
    keep, replace = "install --filename", "patch service router"
    for name, platform, address, advice in [
        ("ServiceLB is disabled", [K3S_WITHOUT_SERVICELB], "192.0.2.11", []),
        ("the address is not from ServiceLB", [K3S_WITHOUT_SERVICELB], "192.0.2.99", [keep, replace]),
        ("ServiceLB's Pods remain", [K3S_WITHOUT_SERVICELB, service_lb], "192.0.2.11", [keep]),
        ("ServiceLB is enabled", [K3S], "192.0.2.11", [keep]),
        ("MicroShift", [MICROSHIFT], "192.0.2.11", [keep]),
    ]:
        with subtests.test(name), api.applied(service, *platform):
            api.patch("Service", "router", status={"loadBalancer": {"ingress": [{"ip": address}]}})
            output = metallb(f"install {ADDRESSES} --dry-run", status=2 if advice else 0)
            assert f"default/router ({address})" in output
            assert [command for command in (keep, replace) if command in output] == advice
            assert api.wait_for_addresses("router") == [address]


@pytest.fixture
def existing_namespace(api):
    api.apply(new_object("v1", "Namespace", NAMESPACE))
    wait_until(lambda: api.find("ServiceAccount", "default", NAMESPACE), "the namespace has its ServiceAccount")


@pytest.mark.parametrize("minimum, has_requests", [({"memory": "64Mi"}, True), ({"memory": "256Mi", "cpu": "200m"}, False)])
def test_install_creates_pods_that_a_limit_range_admits(api, existing_namespace, minimum, has_requests):
    with api.applied(limit_range(minimum)):
        assert "applied the manifest" in metallb("install --timeout=0", status=2)
        for name in OPERATOR, WEBHOOK_SERVER:
            pod = pod_spec(api.get("Deployment", name, NAMESPACE))
            api.apply(new_object("v1", "Pod", name, NAMESPACE, spec=pod), dry_run="All")
            assert bool(pod["containers"][0]["resources"]) == has_requests


@pytest.mark.parametrize("resource, message", [("limits.memory", "the operator's Pods"), ("services", "rejects Service")])
def test_install_changes_nothing_if_admission_rejects_a_dry_run(api, existing_namespace, resource, message):
    limits = {resource: "0"}
    with api.applied(new_object("v1", "ResourceQuota", "quota", NAMESPACE, spec={"hard": limits})):
        api.patch("ResourceQuota", "quota", NAMESPACE, status={"hard": limits, "used": limits})
        assert message in metallb("install --timeout=0", status=2)
    assert not api.list("CustomResourceDefinition")


def test_api_server_applies_the_permissions_of_the_impersonated_user_and_group(api):
    command = "metallb convert --from-cluster --metallb-namespace default --as jane"
    assert 'User "jane" cannot' in attempt(command).stderr
    assert "jane" not in attempt(f"{command} --as-group system:masters").stderr


def test_dry_run_in_a_suitable_cluster_has_no_warning(api):
    assert "warning" not in metallb(f"install --dry-run {ADDRESSES}")
    assert_nothing_is_installed(api)


def test_install_warns_about_nodes_that_may_not_run_the_image(api):
    api.apply(new_object("v1", "Node", "arm", labels={"kubernetes.io/arch": "arm64"}))
    assert "add --architecture" in metallb("install --dry-run")
    assert "the amd64 nodes cannot run the image" in metallb("install --dry-run --architecture=arm64")


def test_install_warns_about_the_exclusion_label_unless_the_operator_will_exempt_the_nodes(api):
    api.patch("Node", "worker", metadata={"labels": {EXCLUSION_LABEL: ""}})
    assert "no node may announce" in metallb("install --dry-run")
    api.patch("Node", "worker", metadata={"labels": {"node-role.kubernetes.io/control-plane": ""}})
    explicit = metallb_object("MetalLB", "metallb", extensions={"exclusionLabelPolicy": "Honor"})
    assert "no node may announce" in metallb("install --dry-run -f -", input=json.dumps(explicit))
    assert "no node may announce" not in metallb("install --timeout=0 -f -", status=2, input=WITH_CLASS)
    api.wait_for_crds()
    metallb("install --timeout=0 -f -", status=2, input=WITH_CLASS)
    assert api.get("MetalLB", "metallb")["spec"] == {"loadBalancerClass": "example.org/metallb"}


def test_install_continues_after_a_timeout_and_can_be_repeated(control_plane, api, subtests):
    assert "timed out" in metallb("install --image=misspelled:1 --architecture=amd64 --timeout=0", status=2)
    api.wait_for_crds()
    assert "timed out waiting for the operator" in metallb("install --image=metallb:1 --timeout=0", status=2)
    for name in OPERATOR, WEBHOOK_SERVER:
        control_plane.mark_rolled_out("Deployment", name)
    assert "timed out waiting for the controller and the speakers" in metallb("install --timeout=0", status=2)
    report_condition(api, "Available")
    advice = metallb("install --timeout=0")
    assert "install --addresses FIRST-LAST" in advice and "192.0.2.11" in advice
    assert not api.list("IPAddressPool")
    assert "timed out waiting for the controller to load the pool" in metallb(f"install {ADDRESSES} --timeout=0", status=2)
    api.patch("IPAddressPool", "default", status={"observedGeneration": 1, "availableIPv4": 11})

    with subtests.test("a complete installation is not changed"):
        kinds = [*NAMESPACED_KINDS, "ValidatingWebhookConfiguration", "MetalLB", "IPAddressPool", "L2Advertisement"]
        before = versions(api, *kinds)
        assert "L2Advertisement/default" in before
        # The conditions are faked, and the final check notices that nothing runs.
        assert "MetalLB is installed, but" in metallb(f"install --image=metallb:1 {ADDRESSES} --timeout=0")
        assert "upgrade.md" in metallb("install --image=metallb:2", status=2)
        assert "upgrade.md" in metallb("install --architecture=amd64 --architecture=arm64", status=2)
        assert "edit ipaddresspool default" in metallb("install --addresses=192.0.2.128/28", status=2)
        assert "--filename is ignored" in metallb("install --timeout=0 -f -", input=WITH_CLASS)
        assert versions(api, *kinds) == before

    with subtests.test("a pool that has moved to BGP is not announced in layer 2 mode again"):
        api.apply(metallb_object("BGPAdvertisement", "routed"))
        api.delete("L2Advertisement", "default")
        metallb(f"install {ADDRESSES} --timeout=0")
        assert not api.list("L2Advertisement")

    with subtests.test("an unavailable installation with a ready speaker keeps its image"):
        api.patch("MetalLB", "metallb", status={"conditions": []})
        api.apply(SPEAKERS)
        api.patch("DaemonSet", "speaker", NAMESPACE, status={"numberReady": 1})
        assert "upgrade.md" in metallb("install --image=metallb:2 --timeout=0", status=2)

    with subtests.test("the objects equal the manifest's, also after a repair, and kubectl can upgrade them without a conflict"):
        api.delete("Deployment", OPERATOR, NAMESPACE)
        assert "applied the manifest" in metallb("install --timeout=0", status=2)
        manifest = run("metallb render install --image=metallb:1 --architecture=amd64")
        run("kubectl diff --server-side -f -", input=manifest)
        deployment = manifest.split("---\n")[-1]
        assert "metallb:1" in deployment
        run("kubectl apply --server-side --dry-run=server -f -", input=deployment.replace("metallb:1", "metallb:2"))


def test_uninstall_asks_first_and_keeps_only_the_configuration(control_plane, api, subtests):
    """No operator runs, so the command must also remove the operator's objects."""
    wait_until(lambda: "waiting for the operator" in metallb("install --timeout=0", status=2), "the manifest is applied")
    api.wait_for_crds()
    pool = metallb_object("IPAddressPool", "default", addresses=["192.0.2.240/28"])
    settings = {"logLevel": "debug", "extensions": {"failover": {"drainOn": ["Cordoned"]}}}
    api.apply(metallb_object("MetalLB", "metallb", **settings), SPEAKERS, pool, metallb_object("BGPAdvertisement", "routed"))
    for name, annotations in ("ours", {"metallb.io/ip-allocated-from-pool": "default"}), ("theirs", None):
        spec = {"type": "LoadBalancer", "ports": [{"port": 80}]}
        api.apply(new_object("v1", "Service", name, NAMESPACE, annotations=annotations, spec=spec))
        api.patch("Service", name, NAMESPACE, status={"loadBalancer": {"ingress": [{"ip": "192.0.2.240"}]}})
    control_plane.define("frrk8s.metallb.io/v1beta1", "FRRConfiguration")
    # The objects of our speaker, of an upstream speaker, and of a user.
    for name, labels in ("metallb-other", {"metallb.io/node": "other"}), ("metallb-worker", None), ("custom", None):
        spec = {"nodeSelector": {"matchLabels": {"kubernetes.io/hostname": "worker"}}}
        api.apply(new_object("frrk8s.metallb.io/v1beta1", "FRRConfiguration", name, NAMESPACE, labels, spec=spec))
    configuration = versions(api, "IPAddressPool", "BGPAdvertisement")

    for reply in "", "\n", "n\n":
        prompt = metallb("uninstall", status=2, input=reply)
        assert f"{NAMESPACE}/ours" in prompt and "theirs" not in prompt
        assert yaml.safe_load(re.search(r"(?ms)^apiVersion:.*?^$", prompt)[0])["spec"] == settings
    assert api.list("MetalLB")

    assert "MetalLB is uninstalled" in metallb("uninstall", input="y\n")
    remaining = objects(api, ["MetalLB", "FRRConfiguration", *NAMESPACED_KINDS])
    assert set(remaining) == {"Service/ours", "Service/theirs", "FRRConfiguration/custom"}
    assert not [key for key in objects(api, CLUSTER_KINDS) if "metallb" in key]
    assert versions(api, "IPAddressPool", "BGPAdvertisement") == configuration
    assert "not installed" in metallb("uninstall")

    with subtests.test("on OpenShift, the next installation equals the manifest for OpenShift"):
        control_plane.define(*SCC)
        assert "(OpenShift)" in metallb("install --timeout=0", status=2)
        run("kubectl diff --server-side -f bundle/metallb-operator-openshift.yaml")


@pytest.mark.parametrize("is_generated", [True, False], ids=["generated", "provided"])
def test_uninstall_deletes_a_generated_gossip_key_without_the_garbage_collector(api, is_generated):
    wait_until(lambda: "waiting for the operator" in metallb("install --timeout=0", status=2), "the manifest is applied")
    secret = new_object("v1", "Secret", "metallb-memberlist", NAMESPACE)
    if is_generated:
        # The garbage collector skips an owner whose API it has not discovered, as it does shortly after an installation.
        owner = {"apiVersion": "metallb.io/v0", "kind": "MetalLB", "name": "metallb", "uid": "undiscovered"}
        secret["metadata"]["ownerReferences"] = [owner]
    api.apply(secret)

    metallb("uninstall --yes")
    assert (api.find("Secret", "metallb-memberlist", NAMESPACE) is None) == is_generated


@pytest.mark.release
def test_install_repairs_only_its_own_version_whatever_the_image_is_called(api, subtests):
    metallb("install --timeout=0", status=2)
    api.wait_for_crds()

    for suffix in f":v{VERSION}-1", ":v9.0.0", f"@sha256:{'0' * 64}", ":stable":
        with subtests.test(suffix):
            run(f"kubectl -n {NAMESPACE} set image deployment/{OPERATOR} manager=metallb{suffix}")
            api.delete("ClusterRoleBinding", "metallb-manager-rolebinding")
            assert "restored ClusterRoleBinding" in metallb("install --timeout=0", status=2)

    def assert_nothing_changes(version, options=""):
        api.patch("ClusterRole", "metallb-manager-role", rules=[{"apiGroups": ["future"], "resources": ["*"], "verbs": ["get"]}])
        before = versions(api, "ClusterRole", "MetalLB")
        output = metallb(f"install --timeout=0 {options}", status=2, input=WITH_CLASS)
        assert versions(api, "ClusterRole", "MetalLB") == before
        assert f"the installed version is {version}" in output and "Nothing was changed" in output

    for version, options in (None, ""), ("0.99.0", ""), ("9.0.0", ""), ("9.0.0", "-f -"), ("9.0.0", "--image=metallb:2"):
        with subtests.test(f"version {version} {options}"):
            for name in OPERATOR, WEBHOOK_SERVER:
                api.patch("Deployment", name, NAMESPACE, metadata={"labels": {"metallb.io/version": version}})
            assert_nothing_changes(version or "unknown", options)

    with subtests.test("the operator of another version was deleted"):
        api.delete("Deployment", OPERATOR, NAMESPACE)
        assert_nothing_changes("9.0.0")


def test_the_route_api_alone_is_not_openshift(control_plane, api):
    control_plane.define("route.openshift.io/v1", "Route")
    assert "OpenShift" not in metallb("install --timeout=0", status=2)
    assert "runAsUser" in pod_spec(api.get("Deployment", OPERATOR, NAMESPACE))["securityContext"]


def test_removed_parts_are_reported_only_once_something_uses_them(control_plane, api):
    control_plane.define(*SCC)
    metallb("install --timeout=0", status=2)
    api.wait_for_crds()
    api.apply(metallb_object("MetalLB", "metallb"))
    # No operator serves the webhook.
    webhooks = api.get("ValidatingWebhookConfiguration", "metallb-operator-webhook-configuration")["webhooks"]
    api.patch(
        "ValidatingWebhookConfiguration",
        "metallb-operator-webhook-configuration",
        webhooks=[webhook | {"rules": []} for webhook in webhooks],
    )
    remove_unused_parts(api)
    assert "restored" not in metallb("install --timeout=0", status=2)

    def report():
        problems = json.loads(attempt("metallb status --no-probe -o json").stdout)["problems"]
        return "\n".join(problem["message"] for problem in problems if problem["reason"] == "IncompleteInstallation")

    def configure(**spec):
        api.patch("MetalLB", "metallb", spec=spec)

    deny_all = new_object("networking.k8s.io/v1", "NetworkPolicy", "deny-all", NAMESPACE, spec={"podSelector": {}})
    previous = report()
    assert not previous
    for finding, use in {
        "metallb-tools-view": lambda: run("kubectl create clusterrolebinding jane --clusterrole=metallb-tools-view --user=jane"),
        "NetworkPolicy metallb-operator": lambda: api.apply(deny_all),
        "egressips": lambda: control_plane.define("k8s.ovn.org/v1", "EgressIP"),
        "metrics-reader": lambda: run(f"kubectl -n {NAMESPACE} set env deployment/{OPERATOR} DEPLOY_PODMONITORS=true"),
        "prometheus-k8s": lambda: control_plane.define("monitoring.coreos.com/v1", "ServiceMonitor"),
        "metallb-node-failure": lambda: configure(extensions={"failover": {"failedNodePods": "MarkNotReady"}}),
        "frr-k8s-daemon": lambda: configure(bgpBackend="frr-k8s"),
    }.items():
        assert finding not in previous
        use()
        previous = report()
        assert finding in previous
    metallb("install --timeout=0", status=2)
    assert not report()


@pytest.mark.release
def test_on_openshift_a_repair_keeps_the_ports_of_the_kubernetes_manifest(control_plane, api):
    control_plane.define(*SCC)
    run("sed '/runAsUser:/d; /fsGroup:/d' bundle/metallb-operator.yaml | kubectl apply --server-side -f -")
    original = pod_spec(api.get("Deployment", OPERATOR, NAMESPACE))
    api.delete("Deployment", OPERATOR, NAMESPACE)
    assert "applied the manifest" in metallb("install --timeout=0", status=2)
    assert pod_spec(api.get("Deployment", OPERATOR, NAMESPACE)) == original | {"securityContext": {"runAsNonRoot": True}}
