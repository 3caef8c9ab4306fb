"""`plan -f` and `plan --delete` for every kind of input, against an API server without speakers."""

import json

import pytest
import yaml

from harness import NAMESPACE, ROOT, guide
from harness.api import LOAD_BALANCER_SPEC, metallb_object, new_object, schemaless_crd
from harness.commands import attempt, run
from harness.installation import operator_manifest
from harness.installers import workload

pytestmark = [pytest.mark.ci, pytest.mark.usefixtures("cluster")]
DNS = [{"name": "tcp", "port": 53, "protocol": "TCP"}, {"name": "udp", "port": 53, "protocol": "UDP"}]
LABELS = {"app": "web"}
STATIC = {"name": "a", "port": 80, "nodePort": 30080}
RACK = {"nodeSelector": {"rack": "b"}}
BASELINE = {"pod-security.kubernetes.io/enforce": "baseline"}
RBAC = "rbac.authorization.k8s.io/v1"
LEGACY = "address-pools: [{name: old, protocol: layer2, addresses: [10.8.0.0/28]}]"


def pool(name="gold", **spec):
    return metallb_object("IPAddressPool", name, **({"addresses": ["192.0.2.0/28"]} | spec))


def service(name="web", namespace="shop", address=None, **spec):
    annotations = {"service.cilium.io/affinity": "local"} | ({"metallb.io/loadBalancerIPs": address} if address else {})
    spec = LOAD_BALANCER_SPEC | {"selector": LABELS, "ports": DNS} | spec
    return new_object("v1", "Service", name, namespace, annotations=annotations, spec=spec)


def static(port=None, **spec):
    """Returns a Service without a selector."""
    item = service("static", **({"ports": [STATIC | (port or {})], "externalIPs": ["203.0.113.99"]} | spec))
    del item["spec"]["selector"]
    return item


def marked(section, key):
    item = service()
    item["metadata"].setdefault(section, {})[key] = "other"
    return item


def account(*pull_secrets):
    return new_object("v1", "ServiceAccount", "web", "shop", imagePullSecrets=[{"name": name} for name in pull_secrets])


def widget(**spec):
    return new_object("example.org/v1", "Widget", "a", "shop", spec=spec)


def widget_crd(*fields):
    definition = schemaless_crd("example.org/v1", "Widget")
    spec = {"type": "object", "properties": {field: {"type": "integer"} for field in fields}}
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"] = {"type": "object", "properties": {"spec": spec}}
    return definition


def backend(image="web:1", namespace="shop", pod=None, **spec):
    template = {"metadata": {"labels": LABELS}, "spec": {"containers": [{"name": "web", "image": image}]} | (pod or {})}
    return new_object(
        "apps/v1", "Deployment", "web", namespace, spec={"selector": {"matchLabels": LABELS}, "template": template} | spec
    )


def edge(**fields):
    """Returns the Deployment of a Service with `externalTrafficPolicy: Local`."""
    return backend(namespace="edge", **({"replicas": 2} | fields))


def speaker(**pod):
    item = workload("DaemonSet", "speaker", {"app": "metallb", "component": "speaker"}, NAMESPACE)
    item["spec"]["template"]["spec"] |= pod
    return item


def peer(**spec):
    return metallb_object("BGPPeer", "router", myASN=64500, peerASN=64512, peerAddress="10.0.0.1", **spec)


def secret(name, **data):
    return new_object("v1", "Secret", name, NAMESPACE, stringData=data)


def config_map(name, namespace=NAMESPACE, **data):
    return new_object("v1", "ConfigMap", name, namespace, data=data)


INSTALLED = [
    new_object("v1", "Namespace", "shop"),
    pool(),
    metallb_object("L2Advertisement", "gold", ipAddressPools=["gold"]),
    peer(passwordSecret={"name": "bgp"}),
    secret("bgp", password="hunter2"),
    secret("memberlist", secretkey="old"),
    config_map("metallb-excludel2", list="a"),
    speaker(),
    service(),
    static(),
    backend(),
    new_object("v1", "Namespace", "edge"),
    service(namespace="edge", externalTrafficPolicy="Local"),
    edge(),
    account("a"),
    widget_crd("size"),
]


def shipped(*kinds):
    return [item for item in yaml.load_all(operator_manifest(), yaml.CSafeLoader) if item["kind"] in kinds]


@pytest.fixture(scope="module")
def installed(shared_control_plane):
    """The objects of INSTALLED, with a field that `kubectl patch` has set, and two users who may only read."""
    plane = shared_control_plane
    plane.install_crds()
    plane.define("helm.toolkit.fluxcd.io/v2", "HelmRelease")
    plane.define("policy.networking.k8s.io/v1alpha1", "AdminNetworkPolicy", "Cluster")
    plane.create_node("node", "192.0.2.100")
    plane.create_pod("speaker-1", "node", "192.0.2.100")
    kubectl = f"kubectl --kubeconfig {plane.kubeconfig} --cache-dir {plane.directory}/cache"
    run(f"{kubectl} apply -f -", input=yaml.safe_dump_all(INSTALLED))
    for name, namespace, address in ("web", "shop", "192.0.2.3"), ("static", "shop", "192.0.2.4"), ("web", "edge", "192.0.2.5"):
        plane.api.patch("Service", name, namespace, status={"loadBalancer": {"ingress": [{"ip": address}]}})
    plane.api.patch("IPAddressPool", "gold", spec={"serviceAllocation": {"namespaces": ["shop", "edge", "new"]}})
    rules = [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list"]}]
    plane.api.apply(new_object(RBAC, "ClusterRole", "read", rules=rules))
    run(f"{kubectl} create clusterrolebinding read --clusterrole=read --user=reader")
    plane.api.apply(*shipped("ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding", "ServiceAccount"))
    run(f"{kubectl} create clusterrolebinding view --clusterrole=metallb-tools-view --user=viewer")


@pytest.fixture
def cluster(installed, control_plane, monkeypatch):
    monkeypatch.setenv("METALLB_NAMESPACE", NAMESPACE)


def plan(items, *options):
    result = attempt(["metallb", "plan", "-f", "-", *options], input=yaml.safe_dump_all(items))
    return result.returncode, result.stdout + result.stderr


def case(name, items, status, text):
    return pytest.param(items, status, text, id=name)


FORECASTS = [
    case("unchanged", INSTALLED, 0, "No Service would lose its address or its announcement"),
    case("pinned outside", [pool(), service(address="203.0.113.7")], 2, "Loses"),
    case("pinned elsewhere", [service(address="192.0.2.9")], 2, "192.0.2.9"),
    case("no load balancer", [service(type="ClusterIP", allocateLoadBalancerNodePorts=None)], 2, "Loses"),
    case("removed ports", [service(ports=[{"name": "web", "port": 80}])], 1, "spec.ports"),
    case("other proxy", [marked("labels", "service.kubernetes.io/service-proxy-name")], 1, "service-proxy-name"),
    case("proxy setting", [marked("annotations", "service.cilium.io/node")], 1, "service.cilium.io/node"),
    case("headless label", [marked("labels", "service.kubernetes.io/headless")], 1, "kubernetes.io/headless"),
    case("internal policy", [service(internalTrafficPolicy="Local")], 1, "spec.internalTrafficPolicy"),
    case("external IPs", [static(externalIPs=["203.0.113.98"])], 1, "spec.externalIPs"),
    case("node ports", [static({"nodePort": 30081})], 1, "spec.ports"),
    case("port name", [static({"name": "b"})], 1, "spec.ports"),
    case(
        "harmless annotation",
        [marked("annotations", "example.org/owner")],
        0,
        "No Service would lose its address or its announcement",
    ),
    case("new service", [service("more")], 0, "Gains"),
    case("patched field", [service("more", "default")], 2, "would get no address"),
    case("changed pool keeps patched field", [pool(avoidBuggyIPs=True), service("more", "default")], 2, "would get no address"),
    case("new namespace", [new_object("v1", "Namespace", "new"), service("more", "new")], 0, "Gains"),
    case(
        "field no longer applied",
        [metallb_object("L2Advertisement", "gold", ipAddressPoolSelectors=[{"matchLabels": LABELS}])],
        2,
        "NotAnnounced",
    ),
    case("speakers", [speaker(nodeSelector={"rack": "a"})], 1, "changing DaemonSet"),
]
REJECTIONS = [
    case(
        "unknown field",
        [metallb_object("AddressPool", "old", protocol="layer2", addresses=["10.9.0.0/28"], tolerations=[])],
        2,
        "spec.tolerations",
    ),
    case("unknown field in a patch", [peer(password="hunter2", port=1)], 2, 'unknown field "spec.port"'),
    case("invalid name", [pool("Silver", addresses=["10.9.0.0/28"])], 2, "metadata.name"),
    case("wrong type", [pool(addresses="192.0.2.0/28")], 2, "spec.addresses"),
    case("immutable field", [service(clusterIP="10.96.9.9", clusterIPs=["10.96.9.9"])], 2, "spec.clusterIPs"),
    case("misspelled group", [pool() | {"apiVersion": "metalb.io/v1beta1"}], 2, "has no kind IPAddressPool"),
    case("no kind", [{"apiVersion": "v1", "metadata": {"name": "a"}}], 2, "kind is missing"),
    case("missing namespace", [service("more", "new")], 2, "not found"),
    case("invalid unrelated object", [config_map("settings", "shop") | {"date": {}}], 2, 'unknown field "date"'),
    case("invalid unrelated patch", [account("a") | {"secret": []}], 2, 'unknown field "secret"'),
    case("unrelated object without its namespace", [config_map("new", "shop"), config_map("a", "new")], 2, "not found"),
    case("field that the CRD lacks", [widget_crd("size"), widget(weight=1)], 2, "spec.weight"),
]
OTHER_KINDS = [
    case(
        "unrelated",
        [config_map("settings", "shop", a="b"), backend("web:2")],
        0,
        "ConfigMap shop/settings and Deployment shop/web",
    ),
    case("unrelated patch", [account("b")], 0, "ServiceAccount shop/web"),
    case("unrelated in a new namespace", [new_object("v1", "Namespace", "new"), config_map("a", "new")], 0, "ConfigMap new/a"),
    case("field that the file adds to the CRD", [widget_crd("size", "weight"), widget(weight=1)], 0, "not checked Widget"),
    case(
        "reference to a new object",
        [
            new_object("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=1),
            new_object("v1", "Pod", "a", "default", spec=backend()["spec"]["template"]["spec"] | {"priorityClassName": "urgent"}),
        ],
        0,
        "not checked Pod",
    ),
    case("policy", [new_object("policy.networking.k8s.io/v1alpha1", "AdminNetworkPolicy", "a")], 1, "creating AdminNetwork"),
    case("no replicas", [backend(replicas=0)], 1, "may lose the Pods"),
    case("gossip key", [secret("memberlist", secretkey="new")], 1, "changing Secret"),
    case("excluded interfaces", [config_map("metallb-excludel2", list="b")], 1, "changing ConfigMap"),
    case("node", [new_object("v1", "Node", "node", labels={"rack": "a"})], 1, "changing Node node"),
    case("helm", [new_object("helm.toolkit.fluxcd.io/v2", "HelmRelease", "metallb", "shop")], 1, "rendered manifests"),
    case("twice", [pool(autoAssign=False), pool()], 1, "different versions"),
    case("new image of a Local Service", [edge(image="web:2")], 0, "not checked: the effect of Deployment edge/web"),
    case("more Pods of a Local Service", [edge(replicas=3)], 0, "not checked"),
    case("fewer Pods of a Local Service", [edge(replicas=1)], 1, "Pods of Deployment edge/web"),
    case("Pods of a Local Service move", [edge(pod=RACK)], 1, "Pods of Deployment edge/web"),
    case("other Pods move", [backend(pod=RACK)], 0, "not checked"),
    case("Pods move and become Local", [backend(pod=RACK), service(externalTrafficPolicy="Local")], 1, "Pods of Deployment"),
    case("Pods may fit no node", [backend(pod=RACK, strategy={"type": "Recreate"})], 1, "Pods of Deployment shop/web"),
    case("Pod Security", [new_object("v1", "Namespace", NAMESPACE, labels=BASELINE)], 1, "pod-security.kubernetes.io/enforce"),
    case("Pod Security of a Service", [new_object("v1", "Namespace", "shop", labels=BASELINE)], 1, "of Namespace shop"),
    case("other namespace label", [new_object("v1", "Namespace", "shop", labels={"team": "a"})], 0, "No Service would lose"),
]


@pytest.mark.parametrize(("items", "status", "text"), FORECASTS + REJECTIONS + OTHER_KINDS)
def test_plan_previews_a_file(items, status, text):
    actual, output = plan(items)
    assert actual == status and text in output, output
    assert "hunter2" not in output and ("No Service would lose" in output) == (status == 0)


@pytest.mark.parametrize(("items", "status", "text"), FORECASTS)
def test_a_user_who_may_not_write_gets_the_same_forecast(items, status, text):
    actual, output = plan(items, "--as", "reader")
    assert actual == status and text in output, output
    assert ("the API server has not checked" in output) == (items is not INSTALLED)


@pytest.mark.parametrize(
    ("items", "status", "text"),
    [
        case("legacy", [config_map("config", config=LEGACY)], 0, "No Service would lose its address or its announcement"),
        case(
            "listed kinds",
            shipped("ClusterRole", "RoleBinding", "ServiceAccount"),
            0,
            "No Service would lose its address or its announcement",
        ),
        case("changed role", [item | {"rules": []} for item in shipped("Role")], 1, "changing Role"),
        case("new image", [edge(image="web:2")], 0, "not checked"),
        case("Pods move", [edge(pod=RACK)], 1, "Pods of Deployment edge/web"),
        case("unreadable", [secret("pull", token="a")], 0, "not checked Secret"),
        case("unknown field", [pool(autoAsign=False)], 2, "spec.autoAsign: unknown field"),
        case("unknown field of an old version", [peer(vrfs=[]) | {"apiVersion": "metallb.io/v1beta1"}], 2, "spec.vrfs"),
    ],
)
def test_the_shipped_role_is_enough_to_plan(items, status, text):
    actual, output = plan(items, "--as", "viewer")
    assert actual == status and text in output, output


@pytest.mark.parametrize(("separator", "status"), [("---\n", 0), ("--- # next\r\n", 0), ("--- ", 2)])
def test_plan_accepts_flow_style_only_if_kubectl_does(separator, status):
    text = separator.join(yaml.safe_dump(item, default_flow_style=True) for item in (pool(), service()))
    assert (attempt("kubectl apply --dry-run=server -f -", input=text).returncode == 0) == (status == 0)
    result = attempt("metallb plan -f -", input=text)
    assert result.returncode == status and ("after ---" in result.stdout) == (status == 2), result


@pytest.mark.parametrize(
    ("selection", "status", "text"),
    [
        ("ipaddresspools,l2advertisements", 2, "NotAnnounced"),
        ("bgppeers", 0, "No Service would lose its address or its announcement"),
        ("daemonsets", 1, "deleting DaemonSet"),
        ("crd ipaddresspools.metallb.io", 1, "deleting CustomResourceDefinition"),
        ("nodes", 1, "--drain"),
        ("namespace shop", 2, "Loses"),
        (f"namespace {NAMESPACE}", 2, "would remove MetalLB"),
        ("clusterrole read", 0, "not checked"),
    ],
)
def test_plan_accepts_the_names_that_kubectl_prints(selection, status, text):
    for quote in '"', "":
        result = attempt(f"metallb plan --delete {quote}$(kubectl get -n {NAMESPACE} {selection} -o name){quote} 2>&1")
        assert result.returncode == status and text in result.stdout, result.stdout


def test_plan_reads_all_objects_that_jq_prints():
    text = "".join(json.dumps(item, indent=2) + "\n" for item in (pool(), service(address="203.0.113.7")))
    assert len(run("kubectl apply --dry-run=server -o name -f -", input=text).split()) == 2
    result = attempt("metallb plan -f -", input=text)
    assert result.returncode == 2 and "Loses" in result.stdout, result


@pytest.mark.parametrize("name", ["kustomization.yaml", "kustomization.yml", "Kustomization"])
def test_plan_names_the_command_that_builds_a_kustomization(tmp_path, name):
    directory = tmp_path / "my config"
    directory.mkdir()
    (directory / name).write_text("resources: [pool.yaml]")
    (directory / "pool.yaml").write_text(yaml.safe_dump(pool(addresses=["198.51.100.0/28"])))
    command = f"kubectl kustomize '{directory}' | metallb plan -f -"
    for path in directory, directory / name:
        result = attempt(["metallb", "plan", "--allow-unverified", "-f", path])
        assert result.returncode == 1 and command in result.stderr, result
    assert attempt(command).returncode == 2


@pytest.mark.parametrize(("communities", "status"), [([], 0), (["65535:666"], 1)])
def test_a_second_advertisement_adds_its_communities_to_a_route(control_plane, communities, status):
    with control_plane.api.applied(metallb_object("BGPAdvertisement", "first")):
        actual, output = plan([metallb_object("BGPAdvertisement", "second", communities=communities)])
    assert actual == status and ("other communities" in output) == bool(status), output


def test_the_gitops_guide_checks_the_pools(tmp_path):
    page = "docs/installation/gitops.md"
    run(f"ln -s '{ROOT}'/{{bundle,samples}} .; {guide.commands(page, 'Customize with kustomize')}", cwd=tmp_path)
    directory = tmp_path / "metallb/config"
    (directory / "kustomization.yaml").write_text((directory / "kustomization.yaml").read_text().replace("]", ", pool.yaml]"))
    (directory / "pool.yaml").write_text(yaml.safe_dump(pool(addresses=["198.51.100.0/28"])))
    result = attempt(guide.commands(page, "Check changes before you merge"), cwd=tmp_path)
    assert result.returncode == 2 and "198.51.100.0" in result.stdout, result


def test_plan_changes_nothing(control_plane):
    def versions():
        kinds = "IPAddressPool", "Service", "Secret", "Namespace"
        return [item["metadata"]["resourceVersion"] for kind in kinds for item in control_plane.api.list(kind, "")]

    before = versions()
    items = [pool(autoAssign=False), service("more"), secret("bgp", password="new"), new_object("v1", "Namespace", "new")]
    status, output = plan(items, "--delete", "svc/shop/web", "-o", "json")
    assert status == 2 and [row["change"] for row in json.loads(output)["changes"]] == ["Loses"], output
    assert versions() == before
