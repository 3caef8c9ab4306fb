"""`plan --migrate` reports the objects that select a name, a label, an annotation or a port that a migration changes."""

import json

import pytest
import yaml

from harness import NAMESPACE, UPSTREAM
from harness.api import metallb_object, new_object
from harness.commands import attempt, run
from harness.installers import pod_spec, workload
from harness.prometheus import HTTPS, MONITORING_API, MONITORING_KINDS, alert, pod_monitor, service_monitor
from harness.waiting import wait_until

pytestmark = pytest.mark.ci
RBAC = "rbac.authorization.k8s.io"
CHART = {"helm.sh/chart": "metallb-0.15.3"}
KEPT = {"app.kubernetes.io/name": "metallb", "app.kubernetes.io/component": "controller"}
LOST = KEPT | {"app.kubernetes.io/instance": "lb"}
ANNOTATIONS = {"prometheus.io/scrape": "true", "prometheus.io/port": "7472"}
NO_SPEAKERS = metallb_object("MetalLB", "metallb", extensions={"speakers": "Disabled"})


def controller(name, labels, annotations=None, port="monitoring"):
    """By default, the controller serves plain HTTP, as upstream did before 0.16."""
    item = workload("Deployment", name, labels, NAMESPACE, account=name, ports=[{"name": port, "containerPort": 7472}])
    item["spec"]["template"]["metadata"]["annotations"] = annotations
    pod_spec(item)["containers"][0]["name"] = "controller"
    return item


def service(selector, port, labels=None, annotations=None):
    spec = {"selector": selector, "ports": [{"name": "metrics", "port": 80, "targetPort": port}]}
    return new_object("v1", "Service", None, NAMESPACE, labels, annotations, spec=spec)


def budget(labels, namespace=NAMESPACE):
    return new_object("policy/v1", "PodDisruptionBudget", None, namespace, spec={"selector": {"matchLabels": labels}})


def autoscaler(name):
    spec = {"targetRef": {"kind": "Deployment", "name": name}}
    return new_object("autoscaling.k8s.io/v1", "VerticalPodAutoscaler", None, NAMESPACE, spec=spec)


def policy(labels, port):
    spec = {"podSelector": {"matchLabels": labels}, "ingress": [{"ports": [{"port": port}]}]}
    return new_object("networking.k8s.io/v1", "NetworkPolicy", None, NAMESPACE, spec=spec)


def egress_policy(labels, namespace=NAMESPACE, **port):
    peer = {
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
        "podSelector": {"matchLabels": labels},
    }
    return new_object("networking.k8s.io/v1", "NetworkPolicy", None, spec={"egress": [{"to": [peer], "ports": [port]}]})


def binding(kind, *accounts, namespace=NAMESPACE, role="view"):
    subjects = [{"kind": "ServiceAccount", "name": name, "namespace": namespace} for name in accounts]
    return new_object(
        f"{RBAC}/v1", kind, None, roleRef={"apiGroup": RBAC, "kind": "ClusterRole", "name": role}, subjects=subjects
    )


def named(name, item, **metadata):
    return item | {"metadata": item["metadata"] | {"name": name} | metadata}


OLD_SERVICE = "lb-controller-monitor-service"
INSTALLATIONS = {
    "chart": [
        named("lb-controller", controller("lb-controller", LOST), labels=CHART),
        named(OLD_SERVICE, service(LOST, 7472, {"name": OLD_SERVICE, "app.kubernetes.io/name": "metallb"})),
        named("lb-controller-monitor", service_monitor({"name": OLD_SERVICE}, port="metrics"), namespace=NAMESPACE, labels=CHART),
        named("lb-controller", binding("ClusterRoleBinding", "lb-controller"), labels=CHART),
    ],
    "manifest": [controller("controller", KEPT)],
    "https": [controller("controller", KEPT, port="metricshttps")],
}
# For each origin: a part of the expected advice, an object that would break, and similar objects that would not.
CASES = {
    "chart": [
        ("select app.kubernetes.io/name=metallb", service(LOST, 7472), service(KEPT, 7472), service(None, 7472)),
        ("metricshttps/7472", service(KEPT, "monitoring"), service({"app": "other"}, "monitoring")),
        ("HTTPS and a bearer token", service(KEPT, 7472, annotations=ANNOTATIONS)),
        ("no longer select", budget(LOST), budget(KEPT), budget(LOST, "default")),
        ("use the name controller", autoscaler("lb-controller"), autoscaler("other")),
        ("no longer select", policy(LOST, 7472), policy(KEPT, 7472), policy({}, 22)),
        ("metricshttps/7472", policy(KEPT, "monitoring")),
        ("no longer select", egress_policy(LOST), egress_policy(KEPT), egress_policy(LOST, "other")),
        (
            "ServiceAccount controller",
            binding("RoleBinding", "lb-controller"),
            binding("RoleBinding", "lb-controller", "controller"),
        ),
        (
            "ServiceAccount controller",
            binding("ClusterRoleBinding", "lb-controller"),
            binding("ClusterRoleBinding", "lb-controller", namespace="other"),
        ),
        ("no longer select", pod_monitor(LOST, portNumber=7472), pod_monitor(LOST, "other", portNumber=7472)),
        ("HTTPS and a bearer token", pod_monitor(KEPT, portNumber=7472), pod_monitor(KEPT, port="metricshttps", **HTTPS)),
        ("select name=controller-monitor-service", service_monitor({"name": OLD_SERVICE}, port="metrics")),
        ("match controller-monitor-service", alert(f'up{{service="{OLD_SERVICE}"}}'), alert('up{job=~".*metallb.*"} == 0')),
        ("match metricshttps", alert("up{job='metallb', endpoint='metrics'}"), alert('up{job="other",endpoint="metrics"}')),
        ("such as controller-", alert(r'a{b="}"} + c{pod=~"lb-\\w{10}-.*"}'), alert('c{namespace="other",pod=~"lb-.*"}')),
        (
            "match controller",
            alert("a{deployment=`lb-controller`}"),
            alert('a{deployment=~"(lb-)?controller"}'),
            alert('a{pod=~"("}'),
        ),
    ],
    "manifest": [
        ("metricshttps/9120", service(KEPT, 7472, {"team": "network"}), service(KEPT, 9120)),
        ("update that Service", service_monitor({"team": "network"}, port="metrics"), service_monitor({"team": "other"})),
        ("metricshttps/9120", pod_monitor(KEPT, port="monitoring"), pod_monitor(KEPT, port="other")),
        ("metricshttps/9120", egress_policy(KEPT, port=7472), egress_policy(KEPT, port=7000, endPort=9999), policy(KEPT, 7472)),
    ],
    "https": [
        ("self-signed", pod_monitor(KEPT, port="metricshttps", scheme="https"), pod_monitor(KEPT, port="metricshttps", **HTTPS))
    ],
}


@pytest.fixture(scope="module")
def kinds(shared_control_plane):
    shared_control_plane.install_crds()
    shared_control_plane.define("autoscaling.k8s.io/v1", "VerticalPodAutoscaler")
    shared_control_plane.define("helm.toolkit.fluxcd.io/v2", "HelmRelease")
    shared_control_plane.define("argoproj.io/v1alpha1", "Application")
    for kind in MONITORING_KINDS:
        shared_control_plane.define(MONITORING_API, kind)


@pytest.fixture
def api(kinds, control_plane):
    return control_plane.api


def plan(resource=NO_SPEAKERS, *options):
    """Returns the exit status and the report. By default, the resource has no speakers, like the installations above."""
    command = ["metallb", "plan", "--migrate", "--metallb-namespace", NAMESPACE, "-o", "json", "--request-timeout=1m", *options]
    result = attempt(command + (["-f", "-"] if resource else []), input=json.dumps(resource))
    assert result.stdout, result.stderr
    return result.returncode, json.loads(result.stdout)


@pytest.mark.parametrize("origin", CASES)
def test_only_the_objects_that_would_stop_matching_are_reported(api, origin):
    cases = CASES[origin]
    working = [named(f"works-{row}-{column}", item) for row, case in enumerate(cases) for column, item in enumerate(case[2:])]
    broken = [named(f"breaks-{row}", case[1]) for row, case in enumerate(cases)]
    resource = None if origin == "chart" else NO_SPEAKERS
    with api.applied(*INSTALLATIONS[origin], *working):
        status, report = plan(resource)
        assert status == 0, report
        with api.applied(*broken):
            status, report = plan(resource)
    assert status == 2
    for row, (advice, *_) in enumerate(cases):
        assert advice in " ".join(line for line in report["brokenReferences"] if f"breaks-{row} " in line), cases[row]
    assert [line for line in report["brokenReferences"] if "breaks-" not in line.split()[1]] == []


@pytest.mark.parametrize(
    "bgp, backend",
    [
        ([], "native"),
        ([metallb_object("BGPPeer", "router", myASN=64512, peerASN=64513, peerAddress="192.0.2.1")], "frr-k8s"),
        ([new_object("frrk8s.metallb.io/v1beta1", "FRRConfiguration", "own", NAMESPACE, spec={})], "frr-k8s"),
    ],
)
def test_a_switch_of_the_chart_keeps_its_settings_and_the_backend_in_use_but_no_extra_alert(api, bgp, backend):
    arguments = ["--ignore-exclude-lb", "--lb-class=a", "--ml-bindport=7000", "--ml-bindaddr=status.podIP", "--ml-labels=a=b"]
    variables = [
        {"name": "METALLB_BGP_TYPE", "value": "frr-k8s"},
        {"name": "METALLB_ML_SECRET_KEY", "valueFrom": {"secretKeyRef": {"name": "gossip", "key": "secretkey"}}},
    ]
    speaker = workload("DaemonSet", "lb-speaker", LOST | {"app.kubernetes.io/component": "speaker"}, NAMESPACE, env=variables)
    pod = pod_spec(speaker)
    pod["containers"][0] |= {"name": "speaker", "image": "speaker", "args": arguments, "resources": {"limits": {"cpu": "1"}}}
    pod |= {"hostNetwork": True, "tolerations": [{"operator": "Exists"}], "imagePullSecrets": [{"name": "registry"}]}
    spec = {"groups": [{"rules": [{"alert": "MetalLBStaleConfig"}, {"alert": "Custom"}]}]}
    rules = new_object(MONITORING_API, "PrometheusRule", "lb", NAMESPACE, CHART, spec=spec)
    with api.applied(*INSTALLATIONS["chart"], speaker, rules, *bgp):
        _, report = plan(None)
    assert report["lostSettings"] == ["PrometheusRule lb has the rule Custom (the operator has no equivalent)"]
    assert not report.get("suggestedResource")
    rendered = run("helm template bundle/chart -f -", input=json.dumps(report["suggestedValues"]))
    assert f"bgpBackend: {backend}\n" in rendered
    assert 'value: "7472"' in rendered


def test_the_settings_of_the_installer_that_endanger_a_switch_of_the_chart_are_named(api):
    def release(name="lb", **upgrade):
        return new_object("helm.toolkit.fluxcd.io/v2", "HelmRelease", name, "default", spec={"upgrade": upgrade})

    def application(name="lb", **policy):
        return new_object("argoproj.io/v1alpha1", "Application", name, "default", spec={"syncPolicy": policy})

    flux = {"labels": CHART | {"helm.toolkit.fluxcd.io/name": "lb", "helm.toolkit.fluxcd.io/namespace": "default"}}
    old_flux = {"labels": flux["labels"] | {"helm.sh/chart": "metallb-0.13.12"}}
    argo = {"labels": CHART, "annotations": {"argocd.argoproj.io/tracking-id": f"lb:apps/Deployment:{NAMESPACE}/lb-controller"}}
    old_argo = {"labels": CHART | {"app.kubernetes.io/instance": "default_lb"}}
    retries = {"retries": 3}
    cases = [
        (flux, release(cleanupOnFail=True, remediation=retries), "cleanupOnFail remediation"),
        (
            flux,
            release(disableHooks=True, remediation={"remediateLastFailure": True}, crds="Skip"),
            "disableHooks remediation crds",
        ),
        (flux, release(remediation=retries, strategy={"name": "RetryOnFailure"}, crds="CreateReplace"), ""),
        (flux, release("other", cleanupOnFail=True), ""),
        (old_flux, release(), "serverSideApply"),
        (old_flux, release(serverSideApply="disabled"), ""),
        (argo, application(automated={}, syncOptions=["PruneLast=true"]), "automated syncOptions"),
        (argo, application(automated={"prune": True}), ""),
        (argo, application("other", automated={}), ""),
        (old_argo, application(automated={}), "automated"),
    ]
    for metadata, installer, fields in cases:
        deployment = controller("lb-controller", LOST)
        deployment["metadata"] |= metadata
        with api.applied(deployment, installer, manager="helm-controller"):
            status, report = plan(None)
        assert [line.split()[2].split(".")[-1] for line in report["installerSettings"]] == fields.split(), installer
        assert status == (2 if fields else 0)


def test_annotations_for_plain_http_are_reported_until_they_are_turned_off(api):
    with api.applied(controller("controller", KEPT, ANNOTATIONS)):
        status, report = plan()
        assert status == 2
        resource = report["suggestedResource"]
        annotations = resource["spec"]["controllerConfig"]["annotations"]
        assert annotations == ANNOTATIONS | {"prometheus.io/port": "9120", "prometheus.io/scheme": "https"}
        [problem] = plan(resource)[1]["brokenReferences"]
        assert "HTTPS on port 9120" in problem
        annotations |= ANNOTATIONS
        assert "would not listen on port 7472" in plan(resource)[1]["brokenReferences"][0]
        annotations["prometheus.io/scrape"] = "false"
        assert plan(resource)[0] == 0


@pytest.mark.parametrize("label", ["olm.owner", "olm.operatorframework.io/owner-name"])
def test_under_olm_the_operator_is_renamed_and_the_old_bundle_is_not_reported(api, label):
    name = "metallb-operator-controller-manager"
    operator = workload("Deployment", name, {"control-plane": "controller-manager"}, NAMESPACE)
    old_bundle = [named(name, operator, labels={label: "metallb"}), named("bundled", autoscaler(name), labels={label: "metallb"})]
    with api.applied(*INSTALLATIONS["manifest"], *old_bundle, named("own", autoscaler(name))):
        [problem] = plan()[1]["brokenReferences"]
    assert "/own " in problem
    assert "use the name metallb-operator-controller)" in problem


def test_a_kind_that_cannot_be_read_makes_the_result_inconclusive(api, control_plane):
    groups = ["", "apps", "policy", "metallb.io", "discovery.k8s.io", "networking.k8s.io", "autoscaling.k8s.io", RBAC]
    role = new_object(
        f"{RBAC}/v1", "ClusterRole", "user", rules=[{"apiGroups": groups, "resources": ["*"], "verbs": ["get", "list"]}]
    )
    account = new_object("v1", "ServiceAccount", "user", NAMESPACE)
    with api.applied(
        *INSTALLATIONS["manifest"], role, account, named("user", binding("ClusterRoleBinding", "user", role="user"))
    ):
        kubeconfig = control_plane.write_kubeconfig("user", account="user")
        wait_until(
            lambda: attempt(f"kubectl --kubeconfig {kubeconfig} get --raw /api/v1/nodes").returncode == 0, "the role applies"
        )
        status, report = plan(NO_SPEAKERS, "--kubeconfig", kubeconfig)
        # The user may not read HelmReleases and Applications either, but these are optional.
        api.delete("Deployment", "controller", NAMESPACE)
        with api.applied(*INSTALLATIONS["chart"]):
            assert plan(None, "--kubeconfig", kubeconfig)[1]["unreadable"] == report["unreadable"]
    assert status == 1
    assert report["unreadable"] == [f"cannot read {kind.lower()}s: permission denied" for kind in MONITORING_KINDS]


@pytest.mark.upstream
@pytest.mark.parametrize(
    "installer",
    [
        *(
            f"cat manifests/metallb-{name}.yaml"
            for name in ("native", "frr", "frr-k8s", "native-prometheus", "frr-prometheus", "frr-k8s-prometheus")
        ),
        *(
            f"helm template lb chart -n {NAMESPACE} --set prometheus.serviceAccount=a,prometheus.namespace=b,{values}"
            for values in (
                "networkpolicies.enabled=true,prometheus.scrapeAnnotations=true",
                "prometheus.serviceMonitor.enabled=true,prometheus.prometheusRule.enabled=true,frr-k8s.prometheus.serviceMonitor.enabled=true",
                "prometheus.podMonitor.enabled=true,frrk8s.enabled=false,speaker.frr.enabled=true",
            )
        ),
    ],
)
def test_the_objects_of_upstreams_installers_are_not_reported(api, installer):
    skipped = ("CustomResourceDefinition", "Namespace", "ValidatingWebhookConfiguration")
    items = [
        item for item in yaml.load_all(run(installer, cwd=UPSTREAM), yaml.CSafeLoader) if item and item["kind"] not in skipped
    ]
    for item in items:
        item["metadata"]["namespace"] = NAMESPACE
    with api.applied(*items):
        resource = plan(None)[1].get("suggestedResource")
        advice = [line.rpartition("(")[2] for line in plan(resource)[1]["brokenReferences"]]
    # Only the manifest's monitor for frr-k8s has no successor.
    assert advice == (["enable the operator's monitors)"] if "frr-k8s-prometheus" in installer else [])
