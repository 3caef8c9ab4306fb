"""Installs, reapplies, uninstalls and reinstalls MetalLB with the real installers. The webhooks are never reachable."""

import json
import shutil
import signal

import pytest

from harness import ADDRESS_RECORD, NAMESPACE, ROOT, guide, installers
from harness.api import API_ERRORS, LOAD_BALANCER_SPEC, metallb_object, new_object
from harness.commands import attempt, run
from harness.data_planes import check_automatic_form
from harness.installation import operator_manifest
from harness.installers import CHART, OPERATOR, Helm, Manifest, environment, objects, pod_spec, run_jobs
from harness.waiting import wait_until

pytestmark = [pytest.mark.ci, pytest.mark.control_plane(controllers=True)]

OPERATOR_WEBHOOKS = "metallb-operator-webhook-configuration"
CONFIGURATION_WEBHOOKS = "metallb-webhook-configuration"
CONFIGURATION = [
    metallb_object("IPAddressPool", "pool", addresses=["192.0.2.0/28"]),
    metallb_object("AddressPool", "legacy", protocol="layer2", addresses=["198.51.100.0/28"]),
    metallb_object("BGPAdvertisement", "empty-spec"),
    metallb_object("BGPPeer", "router", myASN=64512, peerASN=64513, peerAddress="192.0.2.254"),
    new_object("metallb.io/v1beta1", "L2Advertisement", "no-spec"),
    new_object("metallb.io/v1beta1", "MetalLB", "metallb"),
]
SERVICE = new_object("v1", "Service", "web", spec={"type": "LoadBalancer", "ports": [{"port": 80}]})
EDITED_POOL = metallb_object("IPAddressPool", "pool", addresses=["192.0.2.0/27"])
CI_INSTALLERS = ["helm4"]
RELEASE_INSTALLERS = [
    "manifest",
    "openshift-manifest",
    "client-side-manifest",
    "kustomize",
    "helm3",
    "manifest-then-helm3",
    "manifest-then-helm4",
]


@pytest.fixture
def namespace():
    return NAMESPACE


@pytest.fixture
def api(empty_control_plane, namespace):
    empty_control_plane.api.apply(new_object("v1", "Namespace", namespace))
    return empty_control_plane.api


@pytest.fixture
def installer_named(control_plane, namespace, tmp_path):
    def create(name):
        if name.startswith("helm"):
            return Helm(control_plane, namespace, major=int(name[-1]))
        if name == "kustomize":
            shutil.copytree(ROOT / "bundle", tmp_path / "base")
            (tmp_path / "kustomization.yaml").write_text(f"resources: [base]\nnamespace: {namespace}\n")
            return Manifest(run(["kubectl", "kustomize", tmp_path]))
        platform = "--platform openshift" if name == "openshift-manifest" else ""
        text = run(f"metallb render install --metallb-namespace {namespace} --no-create-namespace {platform}")
        return Manifest(text, is_server_side=name != "client-side-manifest")

    return create


def needs_webhook(api, namespace, *items, **options):
    """Applies objects in a namespace, and returns whether an unreachable webhook prevented it."""
    try:
        api.apply(*(item | {"metadata": item["metadata"] | {"namespace": namespace}} for item in items), **options)
    except API_ERRORS as error:
        if "failed calling webhook" not in str(error):
            raise
        return True
    return False


def conversion_webhook(api):
    return api.get("CustomResourceDefinition", "bgppeers.metallb.io")["spec"]["conversion"]["webhook"]["clientConfig"]


def inject_certificates(control_plane, namespace):
    """Runs the operator and the webhook server until they have written to the installed objects. They use the same port."""
    api = control_plane.api

    def is_injected(name):
        process.require_running()
        return all("caBundle" in hook["clientConfig"] for hook in api.get("ValidatingWebhookConfiguration", name)["webhooks"])

    architectures = environment(api.get("Deployment", OPERATOR, namespace))["IMAGE_ARCHITECTURES"]
    with control_plane.start_operator(OPERATOR_NAMESPACE=namespace, IMAGE_ARCHITECTURES=architectures) as process:
        wait_until(lambda: is_injected(OPERATOR_WEBHOOKS), "the operator has injected its CA")
        process.stop(signal.SIGKILL)
    command = ["metallb", "controller", "--webhook-mode=onlywebhook", "--namespace", namespace]
    with control_plane.start("webhook-server", command) as process:
        wait_until(lambda: is_injected(CONFIGURATION_WEBHOOKS), "the webhook server has injected its CA")
        wait_until(lambda: "caBundle" in conversion_webhook(api), "the conversion webhook has a CA")
        process.stop(signal.SIGKILL)


def findings(reason, namespace=NAMESPACE):
    problems = json.loads(attempt(f"metallb status --no-probe --metallb-namespace {namespace} -o json").stdout)["problems"]
    return [problem["message"] for problem in problems if problem["reason"] == reason]


def snapshot(api, namespace=NAMESPACE):
    """Returns the contents of the installed objects, without metadata and status."""
    found = objects(api, ["CustomResourceDefinition", *installers.CLUSTER_KINDS, *installers.NAMESPACED_KINDS], namespace)
    return {key: found[key] | {"metadata": None, "status": None} for key in found if "metallb" in key and "sh.helm" not in key}


@pytest.mark.parametrize("namespace", ["load-balancer", pytest.param(NAMESPACE, marks=pytest.mark.release)])
@pytest.mark.parametrize("names", CI_INSTALLERS + [pytest.param(name, marks=pytest.mark.release) for name in RELEASE_INSTALLERS])
def test_installer_applies_metallb_again_without_a_conflict_or_a_change(control_plane, api, installer_named, names, namespace):
    installer, *successors = map(installer_named, names.split("-then-"))
    installer.install()

    # The first configuration needs no Pod, but an edit needs the webhook.
    api.wait_for_crds()
    probe = metallb_object("BFDProfile", "probe")
    wait_until(lambda: needs_webhook(api, namespace, probe, dry_run="All"), "the API server calls the webhooks")
    assert not needs_webhook(api, namespace, *CONFIGURATION, SERVICE)
    assert needs_webhook(api, namespace, EDITED_POOL, dry_run="All")

    inject_certificates(control_plane, namespace)
    assert conversion_webhook(api)["service"]["namespace"] == namespace
    wait_until(lambda: not needs_webhook(api, namespace, *CONFIGURATION, SERVICE), "unchanged objects skip the webhooks")
    assert needs_webhook(api, namespace, EDITED_POOL, dry_run="All")

    before = snapshot(api, namespace)
    if successors:
        [installer] = successors
        installer.install("--take-ownership", "--skip-crds")
    installer.upgrade()
    after = snapshot(api, namespace)
    assert {key: after.get(key) for key in before} == before
    assert not api.get("MetalLB", "metallb", namespace).get("spec")
    assert not findings("IncompleteInstallation", namespace)

    for pod in map(pod_spec, [*installer.jobs, *api.list("Deployment", namespace)]):
        assert pod["nodeSelector"]["kubernetes.io/os"] == "linux"
        assert "kubernetes.io/arch" in json.dumps(pod["affinity"])

    installer.uninstall()
    installer.install(*["--skip-crds"] * len(successors))
    assert conversion_webhook(api)["service"]["namespace"] == namespace


@pytest.mark.release
@pytest.mark.parametrize("name", ["helm4", "manifest", "openshift-manifest"])
def test_the_installed_operator_can_switch_the_automatic_marking_of_pods(control_plane, api, installer_named, name):
    installer_named(name).install()
    check_automatic_form(control_plane)


def test_status_compares_a_renamed_installation_by_its_own_names(api, tmp_path):
    shutil.copytree(ROOT / "bundle", tmp_path / "base")
    (tmp_path / "kustomization.yaml").write_text("{resources: [base], namespace: edge, namePrefix: a-, nameSuffix: -z}")
    Manifest(run(["kubectl", "kustomize", tmp_path])).install()
    assert not findings("IncompleteInstallation", "edge")
    api.delete("RoleBinding", "a-metallb-operator-speaker-z", "edge")
    assert findings("IncompleteInstallation", "edge") == ["RoleBinding a-metallb-operator-speaker-z is missing"]


def test_guide_restores_edited_and_deleted_resources_from_a_backup(api, tmp_path):
    kinds = [item["kind"] for item in CONFIGURATION]
    restore = guide.commands("docs/operations/production.md", "Restore")

    def specs():
        return {key: item.get("spec") for key, item in objects(api, kinds).items()}

    run(f"kubectl apply --server-side -f {CHART}/crds")
    api.wait_for_crds()
    api.apply(*CONFIGURATION)
    before = specs()
    ingress = [{"hostname": "example.com"}, {"ip": "192.0.2.1"}, {"ip": "2001:db8::1"}]
    with api.applied(*(new_object("v1", "Service", name, spec=LOAD_BALANCER_SPEC) for name in ("dns", "pending", "web"))):
        for name, entries in ("dns", ingress), ("web", [{"ip": "192.0.2.2"}]):
            api.patch("Service", name, status={"loadBalancer": {"ingress": entries}})
        run(guide.commands("docs/operations/production.md", "Back up"), cwd=tmp_path)

    api.patch("IPAddressPool", "pool", spec=EDITED_POOL["spec"])
    run(restore, cwd=tmp_path)
    assert specs() == before

    for kind in kinds:
        api.delete(kind)
    assert not specs()
    run(restore, cwd=tmp_path)
    assert specs() == before
    addresses = api.get("ConfigMap", ADDRESS_RECORD, NAMESPACE)["data"]
    assert addresses == {"default.dns": "192.0.2.1,2001:db8::1", "default.web": "192.0.2.2"}


@pytest.mark.release
def test_guide_restores_every_address_on_a_new_cluster_with_the_pools_in_helm_values(control_plane, api, tmp_path):
    page = "docs/operations/production.md"
    # No new Service could get most of these addresses, because of the rank of their pool or its autoAssign.
    pools = {
        "reserved": {"addresses": ["192.0.2.0/28"], "serviceAllocation": {"namespaces": ["default"]}},
        "open": {"addresses": ["192.0.2.16/28"]},
        "retired": {"addresses": ["192.0.2.32/28"], "autoAssign": False},
    }
    addresses = {f"s{index}": [f"192.0.2.{44 - 5 * index}"] for index in range(9)}
    services = [new_object("v1", "Service", name, spec=LOAD_BALANCER_SPEC) for name in addresses]
    run(f"kubectl apply --server-side -f {CHART}/crds")
    api.wait_for_crds()
    api.apply(*CONFIGURATION)
    with api.applied(*services):
        for name, [address] in addresses.items():
            api.patch("Service", name, status={"loadBalancer": {"ingress": [{"ip": address}]}})
        run(guide.commands(page, "Back up"), cwd=tmp_path)
    installers.remove_everything(api)

    run(guide.sections(page)["Restore"][0], cwd=tmp_path)
    values = {f"configuration.ipaddresspools.{name}.spec": spec for name, spec in pools.items()}
    command = ["metallb", "controller", "--webhook-mode=disabled", "--port=0", "--namespace", NAMESPACE]
    with api.applied(*services[:5]):
        Helm(control_plane).install(values=values)
        with control_plane.start("controller", command):
            assert [api.wait_for_addresses(name) for name in list(addresses)[:5]] == list(addresses.values())[:5]
        # The second controller has only the record that the first one has rewritten.
        with api.applied(*services[5:]), control_plane.start("controller", command):
            assert {name: api.wait_for_addresses(name) for name in addresses} == addresses


def test_status_reports_the_damage_of_a_second_installation_and_the_guide_repairs_it(api):
    Manifest(operator_manifest()).install()
    before = snapshot(api)
    assert not findings("ConflictingInstallation")

    Manifest(run("metallb render install --metallb-namespace second-namespace --create-namespace")).install()
    [message] = findings("ConflictingInstallation")
    for name in "second-namespace", "metallb-manager-rolebinding", CONFIGURATION_WEBHOOKS, OPERATOR_WEBHOOKS:
        assert name in message

    run(guide.commands("docs/installation/uninstall.md", "Remove a second installation"))
    assert not findings("ConflictingInstallation")
    assert snapshot(api) == before


@pytest.mark.release
def test_kustomize_upgrades_the_chart_although_the_pod_of_a_job_is_immutable(api, tmp_path):
    shutil.copytree(CHART, tmp_path / "charts/metallb")
    apply = "kubectl kustomize --enable-helm --helm-command=helm3 | kubectl apply --server-side --force-conflicts -f -"
    chart = {"name": "metallb", "releaseName": "metallb", "namespace": NAMESPACE, "includeCRDs": True}
    for values in {}, {"image": {"tag": "next"}}, {"crdJob": {"nodeSelector": {"role": "infra"}}}:
        (tmp_path / "kustomization.yaml").write_text(json.dumps({"helmCharts": [chart | {"valuesInline": values}]}))
        if not values:
            # The MetalLB resource is rejected until its CRD exists.
            attempt(apply, cwd=tmp_path)
            api.wait_for_crds()
        run(apply, cwd=tmp_path)
        assert len(run_jobs(api)) == 1
        assert conversion_webhook(api)["service"]["namespace"] == NAMESPACE
