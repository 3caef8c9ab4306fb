"""Installs, upgrades and uninstalls the Helm chart."""

import json
import signal

import pytest
import yaml

from harness import NAMESPACE, ROOT, guide
from harness.api import metallb_object, new_object, plural, schemaless_crd
from harness.cli import CLI
from harness.commands import Background, run
from harness.installers import CHART, OPERATOR, WEBHOOK_SERVER, Helm, environment, limit_range, node_affinity, pod_spec, workload
from harness.waiting import wait_until

pytestmark = pytest.mark.ci

POOL = metallb_object("IPAddressPool", "gold", addresses=["192.0.2.0/28"])
CRD_KIND = "apiextensions.k8s.io/CustomResourceDefinition"
FRR_CRD = "frrconfigurations.frrk8s.metallb.io"
TOLERATIONS = [{"operator": "Exists"}]
UNREACHABLE = {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 5}


@pytest.fixture
def api(empty_control_plane):
    return empty_control_plane.api


@pytest.fixture
def helm(control_plane, api):
    api.apply(new_object("v1", "Namespace", NAMESPACE))
    return Helm(control_plane)


def test_helm_installs_upgrades_rolls_back_and_uninstalls_the_chart(api, helm, subtests):
    with subtests.test("the values of upstream's chart take effect"):
        values = {
            "loadBalancerClass": "example.org/lb",
            "controller": {"logLevel": "debug", "image": {"tag": "v0.15.3"}},
            "speaker": {"nodeSelector": {"role": "edge"}, "tolerations": TOLERATIONS},
            "tls.minVersion": "VersionTLS12",
        }
        helm.install(values=values)
        api.apply(POOL)
        placement = {"nodeSelector": {"role": "edge"}, "speakerTolerations": TOLERATIONS}
        assert api.get("MetalLB", "metallb")["spec"] == {"loadBalancerClass": "example.org/lb", "logLevel": "debug"} | placement
        variables = environment(api.get("Deployment", OPERATOR, NAMESPACE))
        assert variables["TLS_MIN_VERSION"] == "VersionTLS12"
        assert variables["CONTROLLER_IMAGE"] == variables["SPEAKER_IMAGE"]

    limits = {"cpu": "1", "memory": "100Mi"}
    role = {"key": "role", "operator": "Exists"}
    by_name = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["edge"]}]}
    values = {
        "image.architectures": ["arm64"],
        "controller": {"tolerations": TOLERATIONS, "nodeSelector": {"role": "infra"}, "resources": {"limits": limits}},
        "operator.affinity": node_affinity({"matchExpressions": [role]}, by_name, {}),
        "webhookServer": {"nodeSelector": {}, "priorityClassName": "high"},
        "crds.validationFailurePolicy": "Ignore",
        "prometheus.serviceMonitor": {"enabled": True, "speaker": {"additionalLabels": {"release": "monitoring"}}},
    }
    helm.upgrade(values=values)
    operator = api.get("Deployment", OPERATOR, NAMESPACE)
    pods = [pod_spec(item) for item in (operator, api.get("Deployment", WEBHOOK_SERVER, NAMESPACE), helm.jobs[-1])]

    with subtests.test("every Pod has the controller's placement and resources, unless it has its own"):
        linux = {"kubernetes.io/os": "linux"}
        assert [pod["tolerations"] for pod in pods] == [[*TOLERATIONS, UNREACHABLE]] * 3
        assert [pod["containers"][0]["resources"]["limits"] for pod in pods] == [limits] * 3
        assert [pod["nodeSelector"] for pod in pods] == [linux | {"role": "infra"}, linux, linux | {"role": "infra"}]
        assert [pod.get("priorityClassName") for pod in pods] == [None, "high", None]

    with subtests.test("every Pod requires the image's architecture"):
        arm64 = {"key": "kubernetes.io/arch", "operator": "In", "values": ["arm64"]}
        on_arm64 = {"matchExpressions": [arm64]}
        assert pods[0]["affinity"] == node_affinity({"matchExpressions": [role, arm64]}, by_name | on_arm64, {})
        assert pods[1]["affinity"] == pods[2]["affinity"] == node_affinity(on_arm64)
        assert environment(operator)["IMAGE_ARCHITECTURES"] == "arm64"

    with subtests.test("an upgrade changes the monitors' labels and the failure policy"):
        assert environment(operator)["MONITOR_LABELS"] == "app.kubernetes.io/name=metallb,release=monitoring"
        webhooks = api.get("ValidatingWebhookConfiguration", "metallb-webhook-configuration")["webhooks"]
        assert {webhook["failurePolicy"] for webhook in webhooks} == {"Ignore"}

    with subtests.test("no network policy selects other Pods"):
        selectors = [policy["spec"]["podSelector"]["matchLabels"] for policy in api.list("NetworkPolicy", NAMESPACE)]
        assert selectors and all("metallb" in " ".join(labels.values()) for labels in selectors)

    with subtests.test("a rollback restores the previous values"):
        helm.upgrade(values={"spec.logLevel": "warn"})
        assert api.get("MetalLB", "metallb")["spec"] == {"logLevel": "warn"}
        helm.run("rollback")
        assert api.get("MetalLB", "metallb")["spec"]["controllerNodeSelector"] == {"role": "infra"}

    with subtests.test("the advice for a deleted MetalLB resource restores its settings"):
        spec = api.get("MetalLB", "metallb")["spec"]
        api.delete("MetalLB", "metallb")
        api.patch("Deployment", OPERATOR, NAMESPACE, status={"replicas": 1, "readyReplicas": 1})
        problems = CLI().report("status --no-probe")["problems"]
        [problem] = [problem for problem in problems if "waiting for a MetalLB resource" in problem["message"]]
        helm.finish(problem["fixes"][0])
        assert api.get("MetalLB", "metallb")["spec"] == spec

    with subtests.test("uninstalling removes the operator and keeps the pools"):
        helm.uninstall()
        assert not api.list("Deployment", NAMESPACE)
        assert api.find("IPAddressPool", "gold")


def test_upgrade_of_a_release_that_owns_its_crds_keeps_them_the_pools_and_the_bgp_backend(api, helm, tmp_path):
    """The old chart resembles upstream's, whose CRDs are templates that Helm would delete."""
    templates = tmp_path / "old/templates"
    templates.mkdir(parents=True)
    (tmp_path / "old/Chart.yaml").write_text("{apiVersion: v2, name: old, version: 0.15.3}")
    for name in "ipaddresspools.yaml", "frrconfigurations.yaml":
        definition = yaml.load((ROOT / "crds" / name).read_text(), yaml.CSafeLoader)
        (templates / name).write_text(json.dumps(definition | {"metadata": {"name": definition["metadata"]["name"]}}))
    backend = {"name": "METALLB_BGP_TYPE", "value": "frr-k8s"}
    speaker = workload("DaemonSet", "old-speaker", {"app.kubernetes.io/component": "speaker"}, env=[backend])
    (templates / "speaker.yaml").write_text(json.dumps(speaker))
    helm.run("install", templates.parent)
    # Helm needs this CRD before it runs the hook that applies the others.
    run(f"kubectl apply --server-side --field-manager=helm -f {CHART}/crds/metallbs.yaml")
    api.wait_for_crds()
    # A chart that wraps upstream's may also contain the pools.
    (templates / "pool.yaml").write_text(json.dumps(POOL))
    helm.run("upgrade", templates.parent)
    with pytest.raises(AssertionError, match="IPAddressPool gold belongs to this release"):
        helm.upgrade()
    run(f"kubectl -n {NAMESPACE} annotate ipaddresspool gold helm.sh/resource-policy=keep")
    with pytest.raises(AssertionError, match="the values under metallb"):
        helm.upgrade(values={"metallb.loadBalancerClass": "example.org/metallb"})

    helm.upgrade()

    assert api.find("IPAddressPool", "gold")
    resource = api.get("MetalLB", "metallb")
    assert resource["metadata"]["annotations"]["meta.helm.sh/release-name"] == "metallb"
    assert resource["spec"] == {"bgpBackend": "frr-k8s"}
    for name in "ipaddresspools.metallb.io", "frrconfigurations.frrk8s.metallb.io":
        assert "deletionTimestamp" not in api.get("CustomResourceDefinition", name)["metadata"]


@pytest.mark.parametrize(
    "metadata, is_kept",
    [
        ({"annotations": {"argocd.argoproj.io/tracking-id": f"lb:{CRD_KIND}:{NAMESPACE}/{FRR_CRD}"}}, True),
        ({"annotations": {"argocd.argoproj.io/tracking-id": f"frr:{CRD_KIND}:other/{FRR_CRD}"}}, False),
        ({"labels": {"app.kubernetes.io/instance": "lb"}}, True),
    ],
)
def test_the_hook_keeps_argo_cd_from_pruning_the_crds_of_frr_k8s(api, metadata, is_kept):
    api.apply(schemaless_crd("frrk8s.metallb.io/v1beta1", "FRRConfiguration") | {"metadata": {"name": FRR_CRD} | metadata})
    run(f"metallb install-crds --namespace {NAMESPACE} --kubeconfig {api.kubeconfig}")
    annotations = api.get("CustomResourceDefinition", FRR_CRD)["metadata"].get("annotations", {})
    assert ("Prune=false" in annotations.values()) == is_kept


def test_only_the_first_installation_exempts_the_configuration_from_mandatory_webhooks(api, helm):
    specs = {
        "IPAddressPool": {"addresses": ["192.0.2.0/24", "2001:db8::/32"]},
        "BGPPeer": {"myASN": 4200000000, "peerASN": 64513, "peerAddress": "198.51.100.1"},
        "Community": {"communities": [{"name": "backup", "value": "64512:1"}]},
    } | dict.fromkeys(["L2Advertisement", "BGPAdvertisement", "BFDProfile"], {})
    values = {"crds.validationFailurePolicy": "Fail"}
    for kind, spec in specs.items():
        values[f"configuration.{plural(kind)}"] = {"a": {"spec": spec, "labels": {"team": "network"}}, "removed": None}

    helm.install("--no-hooks", values=values)
    assert "objectSelector" in run(f"helm get manifest metallb --namespace {NAMESPACE}")
    for kind in specs:
        assert [item["metadata"]["labels"]["team"] for item in api.list(kind)] == ["network"]

    upgraded = helm.upgrade("--no-hooks", "--dry-run=server", values=values)
    assert "failurePolicy" in upgraded and "objectSelector" not in upgraded


def test_the_chart_leaves_the_default_requests_to_a_limit_range(api, helm):
    with api.applied(limit_range({"memory": "256Mi"})):
        helm.install()
        for pod in map(pod_spec, [*helm.jobs, *api.list("Deployment", NAMESPACE)]):
            api.apply(new_object("v1", "Pod", "sample", NAMESPACE, spec=pod), dry_run="All")
            assert pod["containers"][0]["resources"] == {"requests": {"cpu": "50m"}}


@pytest.mark.release
def test_the_guide_unlocks_a_release_after_an_interrupted_rollback(api, helm):
    helm.install()
    helm.upgrade(values={"spec.logLevel": "warn"})
    # Nothing runs the hook, so Helm waits until it is killed.
    with Background(["helm", "-n", NAMESPACE, "rollback", "metallb"]) as rollback:
        wait_until(lambda: api.list("Secret", NAMESPACE, "status=pending-rollback"), "the rollback has started")
        rollback.stop(signal.SIGKILL)
    with pytest.raises(AssertionError, match="another operation"):
        helm.upgrade()
    run(guide.commands("docs/installation/migration.md", "Resume an interrupted migration"))
    helm.upgrade()
