"""Replaces a stand-in for upstream's chart with each installer. Flux is imitated with the steps of helm-controller 1.6."""

import base64
import contextlib
import json
import os
import pathlib

import pytest
import yaml

from harness import NAMESPACE, ROOT, UPSTREAM, guide
from harness.api import API_ERRORS, new_object
from harness.argocd import Repository, argo_cd
from harness.commands import attempt, run
from harness.installation import Services
from harness.installers import CHART, CLUSTER_KINDS, account_binding, objects, pod_spec, values_file
from harness.lab import OLDER_MANIFEST_VERSION
from harness.round_trip import RoundTrip
from harness.traffic import wait_until_serving
from harness.waiting import wait_until, wait_until_empty

CRD = "CustomResourceDefinition"
OLD_IMAGE = f"localhost/metallb:v{OLDER_MANIFEST_VERSION}"
NEW_IMAGE = "localhost/metallb:new"
# Only the speakers need node-2.
VALUES = {"image.tag": "new", "controller.nodeSelector": {"kubernetes.io/hostname": "node-1"}}
UPGRADE = f"upgrade metallb {CHART} -n {NAMESPACE} -f migration.yaml --wait --cleanup-on-fail"
APPLY_ONE_CRD = guide.commands("docs/installation/migration.md", "Helm").split(" &&")[0]
# Helm's command line has a fixed field manager, which must also own the CRDs.
FLUX_UPGRADE = (
    f"kubectl apply --server-side --force-conflicts --field-manager=helm -f {CHART}/crds; helm {UPGRADE} --force-conflicts"
)
# The binary, the upgrade, and what follows a failed upgrade.
HELM_INSTALLERS = {
    "helm3": ("helm3", f"{APPLY_ONE_CRD}; helm3 {UPGRADE} --atomic", ""),
    "helm4": ("helm", f"{APPLY_ONE_CRD}; helm {UPGRADE} --rollback-on-failure", ""),
    "flux": ("helm", FLUX_UPGRADE, ""),
    "flux-rollback": ("helm", FLUX_UPGRADE, f"helm rollback metallb -n {NAMESPACE} --force-conflicts --wait"),
}


def definitions_in(*files):
    items = [item for file in files for item in yaml.load_all(file.read_text(), yaml.CSafeLoader)]
    return {item["metadata"]["name"]: item for item in items if item and item["kind"] == CRD}


def has_webhook(definition):
    return "webhook" in definition["spec"].get("conversion", {})


def inject_authority(api, definitions, certificate):
    """Like upstream's controller, becomes the owner of each `caBundle`."""
    patch = {"spec": {"conversion": {"webhook": {"clientConfig": {"caBundle": base64.b64encode(certificate).decode()}}}}}
    for name in (name for name, definition in definitions.items() if has_webhook(definition)):
        api.request("PATCH", api.path(CRD, name), patch, content_type="application/merge-patch+json", field_manager="controller")


def stand_in_definitions():
    """Returns our versions of the CRDs that upstream 0.15 has."""
    definitions = definitions_in(*(ROOT / "crds").glob("*.yaml"))
    absent = ("addresspools.", "metallbs.")
    return {
        name: item for name, item in definitions.items() if item["spec"]["group"] == "metallb.io" and not name.startswith(absent)
    }


def upstream_manifests():
    yield pytest.param(None, id="stand-in", marks=pytest.mark.ci)
    if directory := os.environ.get("METALLB_UPSTREAM_MANIFESTS"):
        for file in sorted(pathlib.Path(directory).glob("*.yaml")):
            yield pytest.param(file, id=file.stem, marks=pytest.mark.release)
    for file in sorted(UPSTREAM.glob("**/metallb-native.yaml")) if UPSTREAM else []:
        yield pytest.param(file, id=file.parent.name, marks=pytest.mark.upstream)


@pytest.mark.parametrize("manifest", list(upstream_manifests()))
def test_flux_applies_the_crds_over_upstreams_and_again_in_a_later_upgrade(empty_control_plane, manifest):
    api = empty_control_plane.api
    old = definitions_in(manifest) if manifest else stand_in_definitions()
    new = definitions_in(*(CHART / "crds").glob("*.yaml"))

    def rejected_crds():
        rejected = []
        for name, definition in new.items():
            try:
                api.apply(definition, manager="helm-controller")
            except API_ERRORS:
                rejected.append(name)
        return rejected

    def run_hook():
        run("metallb install-crds --namespace load-balancer")
        conversions = {name: api.get(CRD, name)["spec"]["conversion"] for name in new}
        [(name, webhook)] = [(name, item["webhook"]) for name, item in conversions.items() if item["strategy"] != "None"]
        assert (name, webhook["clientConfig"]["service"]["namespace"]) == ("bgppeers.metallb.io", "load-balancer")

    api.apply(*old.values(), manager="helm-controller")
    inject_authority(api, old, (empty_control_plane.directory / "tls.crt").read_bytes())
    # For upstream 0.13 and its operator, the preview and the guide ask for client-side apply, which skips existing CRDs.
    exceptions = [name for name in old.keys() & {"addresspools.metallb.io"} if has_webhook(old[name])]
    assert rejected_crds() == exceptions
    run_hook()
    assert rejected_crds() == []
    run_hook()


def write_stand_in_chart(directory):
    """Writes a chart with upstream's name, labels and CRD templates. Its Pods run our binary."""
    (directory / "templates").mkdir(parents=True)
    (directory / "Chart.yaml").write_text("{apiVersion: v2, name: metallb, version: 0.15.3}")
    account = "metallb-components"
    items = [
        *stand_in_definitions().values(),
        new_object("v1", "ServiceAccount", account, NAMESPACE),
        account_binding(account, "cluster-admin", account, NAMESPACE),
    ]
    text = run("metallb render workloads").replace("value: controller", "value: metallb-controller")
    text = text.replace("app=metallb,component=", "app.kubernetes.io/component=")
    for item in yaml.safe_load_all(text):
        name = item["metadata"]["name"]
        item["metadata"]["labels"] = {"helm.sh/chart": "metallb-0.15.3"}
        if item["kind"] in ("Deployment", "DaemonSet"):
            labels = {"app.kubernetes.io/name": "metallb", "app.kubernetes.io/component": name}
            item["metadata"]["name"] = f"metallb-{name}"
            item["spec"]["selector"]["matchLabels"] = item["spec"]["template"]["metadata"]["labels"] = labels
            pod_spec(item)["serviceAccountName"] = account
            pod_spec(item)["containers"][0]["image"] = OLD_IMAGE
        if item["kind"] in ("Deployment", "DaemonSet", "ConfigMap"):
            items.append(item)
    (directory / "templates/all.yaml").write_text("\n---\n".join(map(json.dumps, items)))


def set_new_image(lab, node, is_present):
    [pid] = lab.processes(node, "containerd")
    arguments = f"tag --force {OLD_IMAGE}" if is_present else "remove"
    run(f"ctr --address /proc/{pid}/root/run/containerd/containerd.sock -n k8s.io images {arguments} {NEW_IMAGE}")


class HelmInstaller:
    def __init__(self, trip, name):
        self.trip = trip
        self.binary, self.upgrade, self.remediation = HELM_INSTALLERS[name]

    def install(self):
        self.trip.run(f"{self.binary} install metallb upstream -n {NAMESPACE} --wait")

    def fail_to_migrate(self):
        result = attempt(f"{self.upgrade} --timeout=40s", cwd=self.trip.directory)
        assert result.returncode != 0 and "UPGRADE FAILED" in result.stderr, result
        self.trip.run(self.remediation)

    def migrate(self):
        self.trip.run(self.upgrade)

    def uninstall(self):
        self.trip.run(f"{self.binary} uninstall metallb -n {NAMESPACE}")


class ArgoCDInstaller(Repository):
    def commit(self, chart, namespace=NAMESPACE):
        helm = {"releaseName": "metallb", "valueFiles": ["migration.yaml"]}
        spec = {
            "project": "default",
            "source": {"repoURL": f"file://{self.directory}", "path": "metallb", "helm": helm},
            "destination": {"server": "https://kubernetes.default.svc", "namespace": namespace},
            "syncPolicy": {"automated": {"prune": True, "selfHeal": True}},
        }
        self.api.apply(new_object("argoproj.io/v1alpha1", "Application", "metallb-chart", "argocd", spec=spec))
        self.run(f"rm -rf metallb; cp -r {chart} metallb; cp migration.yaml metallb")
        self.push()

    def install(self):
        self.commit("upstream")
        self.migrate()

    def fail_to_migrate(self):
        self.commit(CHART)
        wait_until(lambda: self.api.list("Pod", NAMESPACE, "component=crds", "status.phase=Failed"), "the hook fails")

    def migrate(self):
        self.wait_for_sync("chart")


@pytest.fixture
def trip(empty_lab, tmp_path):
    return RoundTrip(empty_lab, tmp_path)


@pytest.fixture
def installer(trip, name, keep_on_failure):
    with contextlib.ExitStack() as stack:
        if name in HELM_INSTALLERS:
            yield HelmInstaller(trip, name)
        else:
            stack.enter_context(argo_cd(trip.api, trip.directory))
            repository = ArgoCDInstaller(trip.api, trip.directory)
            keep_on_failure(repository)
            yield repository


@pytest.mark.release
@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    "name",
    [
        *(pytest.param(name, marks=pytest.mark.lab(nodes=2, label="failed migration")) for name in HELM_INSTALLERS),
        # No release exists that the test could uninstall, so this case needs its own lab.
        pytest.param("argocd", marks=pytest.mark.lab(nodes=2, label="failed migration with Argo CD")),
    ],
)
def test_a_migration_that_fails_on_one_node_keeps_serving_and_can_be_repeated(lab, trip, installer, name):
    api = trip.api
    write_stand_in_chart(trip.directory / "upstream")
    (trip.directory / "migration.yaml").write_text(values_file(VALUES))
    set_new_image(lab, "node-1", True)
    set_new_image(lab, "node-2", False)
    trip.follow("helm", "Create the namespace")
    installer.install()
    if name.startswith("flux"):
        inject_authority(api, stand_in_definitions(), api.get("ConfigMap", "kube-root-ca.crt")["data"]["ca.crt"].encode())
    trip.create_layer2_pool()
    trip.deploy()
    services = Services(trip.expose("web", "layer2"), [], trip.announcing_node())
    wait_until_serving(services.addresses)

    with trip.guarded():
        with trip.outage(services, at_most=0):
            installer.fail_to_migrate()
        assert "node node-2 cannot run the image" in run(f"kubectl -n {NAMESPACE} logs -l component=crds --ignore-errors")
    trip.assert_serving(services)

    with trip.guarded():
        set_new_image(lab, "node-2", True)
        installer.migrate()
        trip.wait_until_available()
    assert not api.find("DaemonSet", "metallb-speaker", NAMESPACE)
    lab.owner(services.address)

    def leftovers():
        found = objects(api, [*CLUSTER_KINDS, "ServiceAccount", "Role", "RoleBinding", "Deployment", "DaemonSet", "Job", "Pod"])
        return [key for key in found if "metallb" in key or key.startswith("Pod/")]

    if name in HELM_INSTALLERS:
        installer.uninstall()
        wait_until_empty(leftovers, "everything is removed")
        assert api.find("IPAddressPool", "layer2")


@pytest.mark.release
@pytest.mark.lab(nodes=1, label="chart with Argo CD")
@pytest.mark.parametrize("name", ["argocd"])
def test_argo_cd_leaves_the_conversion_webhook_in_the_namespace_of_the_release(trip, installer):
    namespace = "load-balancer"
    peer = {"spec": {"myASN": 64512, "peerASN": 64513, "peerAddress": "192.0.2.1"}}
    (trip.directory / "migration.yaml").write_text(values_file({"configuration.bgppeers.router": peer}))
    trip.api.apply(new_object("v1", "Namespace", namespace, labels={"pod-security.kubernetes.io/enforce": "privileged"}))
    installer.commit(CHART, namespace)
    installer.wait_for_sync("chart")
    path = trip.api.path("BGPPeer", "router", namespace, "metallb.io/v1beta1")
    wait_until(lambda: trip.api.request("GET", path), "the peer is converted", tolerating=API_ERRORS)
    assert "argocd-controller" not in [
        entry["manager"] for entry in trip.api.get(CRD, "bgppeers.metallb.io")["metadata"]["managedFields"]
    ]
