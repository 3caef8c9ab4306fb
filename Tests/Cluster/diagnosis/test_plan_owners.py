"""`plan -f` treats a field that a file omits as the tool does that applied the object."""

import json

import pytest
import yaml

from harness import NAMESPACE
from harness.api import metallb_object, new_object
from harness.appliers import APPLIERS, Applier
from harness.commands import attempt, run

pytestmark = pytest.mark.ci
LABELS = {"app": "web", "track": "stable"}
POD = {"containers": [{"name": "web", "image": "web:1"}], "nodeSelector": {"rack": "a"}}
WORKLOAD = {"selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": POD}}
PORTS = [{"name": "a", "port": 80}, {"name": "b", "port": 443}]
ALLOCATION = {"priority": 1, "serviceSelectors": [{"matchLabels": {"lan": "yes"}}]}
OBJECTS = {
    "pool": metallb_object("IPAddressPool", "office", addresses=["192.0.2.0/28"], serviceAllocation=ALLOCATION),
    "spare": metallb_object("IPAddressPool", "spare", addresses=["192.0.2.16/28"]),
    "advertisement": metallb_object(
        "L2Advertisement", "lan", ipAddressPools=["spare"], ipAddressPoolSelectors=[{"matchLabels": {"lan": "yes"}}]
    ),
    "service": new_object(
        "v1",
        "Service",
        "web",
        "default",
        labels={"lan": "yes"},
        spec={"type": "LoadBalancer", "selector": LABELS, "externalTrafficPolicy": "Local", "ports": PORTS},
    ),
    "backend": new_object("apps/v1", "Deployment", "web", "default", spec=WORKLOAD),
    "component": new_object("apps/v1", "DaemonSet", "exporter", NAMESPACE, spec=WORKLOAD),
}
OBJECTS["pool"]["metadata"]["labels"] = {"lan": "yes"}
# The path of a field that the file drops, and the result of the plan.
OMISSIONS = [
    (("advertisement", "spec", "ipAddressPoolSelectors"), 2, "NotAnnounced"),
    (("pool", "metadata", "labels"), 2, "NotAnnounced"),
    (("service", "metadata", "labels"), 2, "Changes"),
    (("service", "spec", "ports", 1), 1, "spec.ports"),
    (("service", "spec", "selector", "track"), 1, "spec.selector"),
    (("backend", "spec", "template", "spec", "nodeSelector"), 1, "Pods of Deployment"),
    (("pool", "spec", "serviceAllocation"), 0, ""),
]


@pytest.fixture(scope="module")
def installed(shared_control_plane):
    plane = shared_control_plane
    plane.install_crds()
    plane.create_node("node", "192.0.2.100")
    plane.create_pod("speaker-1", "node", "192.0.2.100")
    for arguments in (
        "clusterrole read --verb=get,list --resource='*.*'",
        "clusterrolebinding read --clusterrole=read --user=reader",
    ):
        run(f"kubectl --kubeconfig {plane.kubeconfig} --cache-dir {plane.directory}/cache create {arguments}")


@pytest.fixture
def api(installed, control_plane, monkeypatch):
    monkeypatch.setenv("METALLB_NAMESPACE", NAMESPACE)
    yield control_plane.api
    for item in OBJECTS.values():
        control_plane.api.delete(item["kind"], item["metadata"]["name"], item["metadata"]["namespace"])
    control_plane.api.delete("Secret", labels="owner=helm")


def dump(objects):
    return yaml.safe_dump_all(json.loads(json.dumps(item)) for item in objects.values())


def assign_address(api):
    api.patch("Service", "web", status={"loadBalancer": {"ingress": [{"ip": "192.0.2.3"}]}})


def install(api, name, directory):
    applier = Applier(name, directory)
    applier.file.write_text(dump(OBJECTS))
    applier.apply()
    assign_address(api)
    return applier


def without(*path):
    objects = parent = json.loads(json.dumps(OBJECTS))
    for key in path[:-1]:
        parent = parent[key]
    del parent[path[-1]]
    return objects


def expect(objects, status, text="", *options):
    result = attempt(["metallb", "plan", "-f", "-", *options], input=dump(objects))
    assert result.returncode == status and text in " ".join(result.stdout.split()), result.stdout + result.stderr
    return result.stdout


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[] if name in ("flux", "helm3") else pytest.mark.release) for name in APPLIERS]
)
def test_plan_removes_what_the_applier_would_remove(api, tmp_path, name):
    applier = install(api, name, tmp_path)
    expect(OBJECTS, 0)
    for path, status, text in OMISSIONS:
        objects = without(*path)
        expect(objects, status, text)
        # Without a dry run, the defaults that Helm 3 owns in MetalLB's DaemonSet would count as a change.
        expect({path[0]: objects[path[0]]}, status, text, "--as=reader")
    applier.file.write_text(dump(without(*OMISSIONS[0][0])))
    applier.apply()
    assert api.get("L2Advertisement", "lan")["spec"] == {"ipAddressPools": ["spare"]}


@pytest.mark.parametrize(("name", "status"), [("server-side", 0), ("flux", 1), ("helm3", 1)])
def test_a_manual_edit_is_verified_only_if_the_applier_keeps_it(api, tmp_path, name, status):
    install(api, name, tmp_path)
    api.patch("Service", "web", metadata={"annotations": {"example.org/written-by": "a controller"}})
    expect(OBJECTS, 0)
    run("kubectl annotate service web metallb.io/loadBalancerIPs=192.0.2.3")
    expect(OBJECTS, status, "has set metadata.annotations.metallb.io/loadBalancerIPs of Service" if status else "")


def test_helm_3_may_keep_an_edited_value_of_a_custom_resource(api, tmp_path):
    applier = install(api, "helm3", tmp_path)
    api.patch("IPAddressPool", "office", spec={"addresses": ["192.0.2.0/29"]})
    expect(OBJECTS, 1, "has set spec.addresses of IPAddressPool")
    applier.apply()
    assert api.get("IPAddressPool", "office")["spec"]["addresses"] == ["192.0.2.0/29"]


def test_a_field_that_two_appliers_own_is_not_verified(api, tmp_path):
    install(api, "flux", tmp_path)
    api.apply(OBJECTS["advertisement"], manager="argocd-controller")
    expect(OBJECTS, 0)
    expect(without(*OMISSIONS[0][0]), 1, "has set spec.ipAddressPoolSelectors of L2Advertisement")


def test_a_field_of_an_unknown_tool_is_not_verified(api):
    for item in OBJECTS.values():
        path = api.path(item["kind"], None, item["metadata"]["namespace"])
        if item["kind"] != "DaemonSet":
            api.request("POST", path, item, field_manager="terraform")
    assign_address(api)
    expect(without("component"), 0)
    for path, _, _ in OMISSIONS:
        expect({path[0]: without(*path)[path[0]]}, 1, "terraform has set")


@pytest.mark.parametrize(
    ("manager", "section", "key"),
    [
        ("kustomize-controller", "labels", "kustomize.toolkit.fluxcd.io/namespace"),
        ("argocd-controller", "annotations", "argocd.argoproj.io/tracking-id"),
        ("argocd-controller", "labels", "app.kubernetes.io/instance"),
    ],
)
def test_the_markers_of_a_gitops_tool_are_no_change(api, manager, section, key):
    item = OBJECTS["component"]
    api.apply(item | {"metadata": item["metadata"] | {section: {key: "a"}}}, manager=manager)
    expect({"component": item}, 0)


@pytest.mark.parametrize(("field", "text"), [("autoAsign", "spec.autoAsign"), ("autoAssign", "expected boolean")])
def test_server_side_apply_rejects_an_invalid_field(api, field, text):
    pool = OBJECTS["pool"]
    api.apply(pool)
    assert "hunter2" not in expect({"pool": pool | {"spec": pool["spec"] | {field: "hunter2"}}}, 2, text)
