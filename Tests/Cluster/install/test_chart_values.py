"""Passes the values of upstream's chart to this chart, and checks each rendered object with a server-side dry run."""

import functools
import json
import pathlib
import shutil

import pytest
import yaml

from harness import NAMESPACE, ROOT, UPSTREAM
from harness.commands import attempt, run
from harness.installers import CHART, OPERATOR, environment, node_affinity, values_file
from harness.releases import VERSION

pytestmark = pytest.mark.ci

TEMPLATE = ["helm", "template", "metallb", CHART, "--namespace", NAMESPACE, "--values", "-"]
KNOWN = json.loads((CHART / "files/values.json").read_text())
IMAGE = f"localhost/metallb:v{VERSION}"
IGNORED = {path: row["default"] for path, row in KNOWN.items() if "reason" in row}
RESTRICTIONS = [path for path, row in KNOWN.items() if row.get("isRestriction")]

LABELS = {"team": "network"}
SCRAPE_ANNOTATIONS = {"prometheus.io/scrape": "true", "prometheus.io/port": "9120", "prometheus.io/scheme": "https"}
RESOURCES = {"limits": {"cpu": 1, "memory": "100Mi"}}
TOLERATIONS = [{"key": "edge", "operator": "Exists"}]
CIPHER = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
DIGEST = "sha256:" + "a" * 64
BLOCKS = ["192.0.2.0/24", "2001:db8::/32"]


def same(*values):
    return [(value, value) for value in values]


def starts_with(prefix):
    return lambda text: text.startswith(prefix)


def ends_with(suffix):
    return lambda text: text.endswith(suffix)


def has_policy(policy):
    """The failure policy applies to creations and changes, but never to deletions, the MetalLB resource or the ConfigMap."""

    def expected(hook):
        if hook["name"] == "configmapvalidationwebhook.metallb.io":
            return "Ignore"
        [rule] = hook["rules"]
        return "Ignore" if "DELETE" in rule["operations"] or rule["resources"] == ["metallbs"] else policy

    return lambda items: all(hook["failurePolicy"] == expected(hook) for item in items.values() for hook in item["webhooks"])


def subjects(name="prometheus", namespace="monitoring"):
    return [{"kind": "ServiceAccount", "name": name, "namespace": namespace}]


PROMETHEUS_SUBJECTS = "RoleBinding.metallb-prometheus.subjects"
PORT = [(7000, "7000"), ("7000", "7000")]
SECONDS = [(60, "60s"), ("60", "60s"), (1000000, "1000000s"), ("1m", "1m")]
QUANTITIES = [(RESOURCES, RESOURCES), ({"requests": {"cpu": 0.5}}, {"requests": {"cpu": "0.5"}})]
POD_LABELS = [(LABELS, LABELS), ({"a": 1, "b": True}, {"a": "1", "b": "true"})]
DENY_ALL = {"podSelector": {}, "policyTypes": ["Egress", "Ingress"]}
FLAG = [(True, "true"), (False, None)]
REPOSITORY = [("example.org/mirror", starts_with("example.org/mirror:"))]
TAG = [("9.1.0", ends_with(":9.1.0")), (9, ends_with(":9")), (DIGEST, ends_with(f"@{DIGEST}"))]

# For each supported value: upstream's default, the setting that it affects, and pairs of an input and its result.
SUPPORTED = {
    "imagePullSecrets": ([], "ServiceAccount.speaker.imagePullSecrets", same([{"name": "registry"}])),
    "loadBalancerClass": ("", "spec.loadBalancerClass", same("example.org/lb")),
    "configInline": ({}, "ConfigMap.config.data.config", [({"peers": []}, starts_with("peers: []"))]),
    "crds.validationFailurePolicy": ("Fail", "ValidatingWebhookConfiguration", [("Ignore", has_policy("Ignore"))]),
    "tls.cipherSuites": ("", "env.TLS_CIPHER_SUITES", [(CIPHER, CIPHER), ([CIPHER], CIPHER)]),
    "tls.curvePreferences": ("", "env.TLS_CURVE_PREFERENCES", [("29,23", "29,23"), ([29, 23], "29,23"), (29, "29")]),
    "tls.minVersion": ("", "env.TLS_MIN_VERSION", same("VersionTLS12")),
    "controller.tlsCipherSuites": ("", "env.TLS_CIPHER_SUITES", same(CIPHER)),
    "controller.tlsMinVersion": ("VersionTLS12", "env.TLS_MIN_VERSION", same("VersionTLS13")),
    "prometheus.metricsPort": (9120, "env.METRICS_PORT", PORT),
    "prometheus.scrapeAnnotations": (False, "spec.speakerConfig.annotations", [(True, SCRAPE_ANNOTATIONS), (False, None)]),
    "prometheus.rbacPrometheus": (True, PROMETHEUS_SUBJECTS, [(True, subjects()), (False, None)]),
    "prometheus.serviceAccount": ("", PROMETHEUS_SUBJECTS, [("other", subjects(name="other")), ("", None)]),
    "prometheus.namespace": ("", PROMETHEUS_SUBJECTS, [("other", subjects(namespace="other")), ("", None)]),
    "prometheus.podMonitor.enabled": (False, "env.DEPLOY_PODMONITORS", FLAG),
    "prometheus.serviceMonitor.enabled": (False, "env.DEPLOY_SERVICEMONITORS", FLAG),
    "prometheus.prometheusRule.enabled": (False, "env.DEPLOY_PROMETHEUSRULES", FLAG),
    "prometheus.prometheusRule.additionalLabels": ({}, "env.PROMETHEUSRULE_LABELS", [(LABELS, "team=network")]),
    "networkpolicies.enabled": (False, "env.DISABLE_NETWORK_POLICIES", [(False, "true"), (True, None)]),
    "networkpolicies.defaultDeny": (False, "NetworkPolicy.metallb-default-deny.spec", [(True, DENY_ALL), (False, None)]),
    "networkpolicies.apiPort": (6443, "env.KUBERNETES_API_PORT", PORT),
    "controller.nodeSelector": ({}, "spec.controllerNodeSelector", same(LABELS)),
    "speaker.nodeSelector": ({}, "spec.nodeSelector", same(LABELS)),
    "speaker.enabled": (True, "spec.extensions.speakers", [(False, "Disabled")]),
    "speaker.gratuitousARPInterval": (0, "spec.speakerGratuitousARPInterval", SECONDS),
    "speaker.ignoreExcludeLB": (False, "env.IGNORE_EXCLUDE_LB", FLAG),
    "speaker.memberlist.mlBindPort": (7946, "env.MEMBER_LIST_BIND_PORT", PORT),
    "speaker.frr.enabled": (False, "spec.bgpBackend", [(True, "frr")]),
    "speaker.frr.metricsPort": (9121, "env.FRR_METRICS_PORT", PORT),
    "speaker.frr.resources": ({}, "spec.extensions.sidecarResources", same(RESOURCES)),
    "frrk8s.enabled": (True, "spec.bgpBackend", [(True, "frr-k8s"), (False, None)]),
    "frrk8s.external": (False, "spec.bgpBackend", [(True, "frr-k8s-external")]),
    "frrk8s.namespace": ("", "spec.frrk8sConfig.namespace", same("frr")),
    "frrk8s.secretPassthrough": (False, "spec.frrk8sConfig.secretPassthrough", same(True)),
    "frr-k8s.frrk8s.image.repository": ("quay.io/metallb/frr-k8s", "env.FRRK8S_IMAGE", REPOSITORY),
    "frr-k8s.frrk8s.image.tag": (None, "env.FRRK8S_IMAGE", TAG),
}
for group in "frr-k8s", "frr-k8s.frrk8s":
    SUPPORTED[f"{group}.alwaysBlock"] = ("", "spec.frrk8sConfig.alwaysBlock", [(BLOCKS, BLOCKS), (", ".join(BLOCKS), BLOCKS)])
for group, tag in ("speaker", "10.5.3"), ("frr-k8s.frrk8s", "10.4.3"):
    SUPPORTED[f"{group}.frr.image.repository"] = ("quay.io/frrouting/frr", "env.FRR_IMAGE", REPOSITORY)
    SUPPORTED[f"{group}.frr.image.tag"] = (tag, "env.FRR_IMAGE", TAG)
for key, alerts in {
    "staleConfig": "MetalLBStaleConfig",
    "configNotLoaded": "MetalLBConfigNotLoaded",
    "bgpSessionDown": "MetalLBBGPSessionDown",
    "addressPoolExhausted": "MetalLBAddressPoolExhausted",
    "addressPoolUsage": ",".join(f"MetalLBAddressPoolUsage{percent}Percent" for percent in (75, 85, 95)),
}.items():
    SUPPORTED[f"prometheus.prometheusRule.{key}.enabled"] = (True, "env.DISABLED_ALERTS", [(False, alerts), (True, None)])
for name in "Exhausted", "Usage":
    variable = f"env.{name.upper()}_ALERT_EXCLUDE_POOLS"
    SUPPORTED[f"prometheus.prometheusRule.addressPool{name}.excludePools"] = ("", variable, same(r"[ab]|rack-\d+"))
for monitor in "podMonitor", "serviceMonitor":
    for group in "", ".controller", ".speaker":
        SUPPORTED[f"prometheus.{monitor}{group}.additionalLabels"] = ({}, "env.MONITOR_LABELS", [(LABELS, "team=network")])
for name in "controller", "speaker":
    SUPPORTED |= {
        f"{name}.logLevel": ("info", "spec.logLevel", same("all", "debug", "warn", "error", "none")),
        f"{name}.image.repository": (f"quay.io/metallb/{name}", f"env.{name.upper()}_IMAGE", REPOSITORY),
        f"{name}.image.tag": (None, f"env.{name.upper()}_IMAGE", [("v0.15.3", IMAGE), (DIGEST, IMAGE)]),
        f"{name}.labels": ({}, f"spec.extensions.{name}Labels", POD_LABELS),
        f"{name}.tolerations": ([], f"spec.{name}Tolerations", same(TOLERATIONS)),
        f"{name}.affinity": ({}, f"spec.{name}Config.affinity", same(node_affinity({"matchExpressions": TOLERATIONS}))),
        f"{name}.resources": ({}, f"spec.{name}Config.resources", QUANTITIES),
        f"{name}.podAnnotations": ({}, f"spec.{name}Config.annotations", same(LABELS)),
        f"{name}.priorityClassName": ("", f"spec.{name}Config.priorityClassName", same("high")),
        f"{name}.runtimeClassName": ("", f"spec.{name}Config.runtimeClassName", same("runc")),
        f"{name}.livenessProbe.port": (17472, "env.OPERAND_LIVENESS_PORT", PORT),
        f"{name}.readinessProbe.port": (17472, "env.OPERAND_LIVENESS_PORT", PORT),
    }
SINGLE_VALUES = [(path, setting, *pair) for path, (_, setting, pairs) in SUPPORTED.items() for pair in pairs]


@pytest.fixture(scope="module")
def render(shared_control_plane):
    """A function that returns the objects by kind and name, the MetalLB `spec`, and the operator's variables as `env`."""
    shared_control_plane.install_crds(CHART / "crds")

    @functools.cache
    def validate(document):
        if item := yaml.load(document, yaml.CSafeLoader):
            shared_control_plane.api.apply(item, dry_run="All")
            if item["kind"] == "MetalLB":
                # This command also applies the rules of the operator's webhook.
                validate_all(run("metallb render workloads -f -", input=document))
        return item

    def validate_all(manifest):
        return [item for item in map(validate, manifest.split("\n---\n")) if item]

    def render(values):
        result = {}
        for item in validate_all(run(TEMPLATE, input=values_file(values))):
            result.setdefault(item["kind"], {})[item["metadata"]["name"]] = item
        return result | {"env": environment(result["Deployment"][OPERATOR]), "spec": result["MetalLB"]["metallb"]["spec"]}

    return render


def leaves(tree, prefix=""):
    """Yields the path of each value, without descending into the values that the chart lists."""
    for key, value in tree.items():
        if isinstance(value, dict) and value and prefix + key not in KNOWN:
            yield from leaves(value, f"{prefix}{key}.")
        else:
            yield prefix + key


def test_every_value_has_a_test():
    own = leaves(yaml.safe_load((CHART / "values.yaml").read_text()))
    assert not set(KNOWN) - {*SUPPORTED, *IGNORED, *own}, "add these values to SUPPORTED"


@pytest.mark.parametrize(
    "path, setting, value, expected",
    [pytest.param(*case, id=case[0], marks=pytest.mark.release if index % 6 else ()) for index, case in enumerate(SINGLE_VALUES)],
)
def test_supported_value_takes_effect(render, path, setting, value, expected):
    prerequisites = {"prometheus.podMonitor.enabled": True} if "podMonitor" in path else {}
    if setting == PROMETHEUS_SUBJECTS:
        prerequisites["prometheus"] = {"podMonitor": {"enabled": True}, "serviceAccount": "prometheus", "namespace": "monitoring"}
    result = render(prerequisites | {path: value})
    actual = functools.reduce(lambda parent, key: (parent or {}).get(key), setting.split("."), result)
    assert expected(actual) if callable(expected) else actual == expected, actual


def test_upstream_defaults_select_this_image_and_frr_k8s(render):
    result = render(IGNORED | {path: default for path, (default, *_) in SUPPORTED.items()})
    assert result["spec"] == {"bgpBackend": "frr-k8s", "logLevel": "info"}
    assert result["env"]["CONTROLLER_IMAGE"] == result["env"]["SPEAKER_IMAGE"] == IMAGE
    assert result["env"]["FRR_IMAGE"].endswith(":10.4.3")
    assert not {"FRRK8S_IMAGE", "KUBERNETES_API_PORT"} & set(result["env"])
    assert has_policy("Fail")(result["ValidatingWebhookConfiguration"])


@pytest.mark.upstream
@pytest.mark.parametrize(
    "directory",
    ["chart", *(f"releases/{version}" for version in run(". hack/lib/versions; echo $EARLIER_UPSTREAM_VERSIONS").split())],
)
def test_the_unchanged_values_of_an_upstream_release_select_this_image_and_their_backend(render, directory):
    values = yaml.safe_load((UPSTREAM / directory / "values.yaml").read_text())
    result = render(values)
    assert result["env"]["CONTROLLER_IMAGE"] == result["env"]["SPEAKER_IMAGE"] == IMAGE
    frr_k8s, frr = values.get("frrk8s", {}).get("enabled"), values["speaker"]["frr"]["enabled"]
    assert result["spec"].get("bgpBackend") == ("frr-k8s" if frr_k8s else "frr" if frr else None)


@pytest.mark.upstream
def test_the_unchanged_values_of_upstreams_subchart_change_nothing(render):
    [subchart] = UPSTREAM.glob("chart/charts/frr-k8s-*.tgz")
    assert render({"frr-k8s": yaml.safe_load(run(["helm", "show", "values", subchart]))}) == render({})


def test_null_values_leave_the_spec_empty(render):
    assert render(dict.fromkeys(SUPPORTED))["spec"] == {}


def test_ignored_values_of_any_type_change_nothing(render):
    unchanged = render({})
    for value in None, False, 1, "text", [LABELS], LABELS:
        assert render(dict.fromkeys(IGNORED.keys() - RESTRICTIONS, value)) == unchanged, value


def test_restrictions_that_the_chart_cannot_apply_fail_with_the_reason(render):
    stricter = {bool: False, str: "192.0.2.1", dict: {"seccompProfile": {"type": "RuntimeDefault"}}}
    result = attempt(TEMPLATE, values_file({path: stricter[type(IGNORED[path])] for path in RESTRICTIONS}))
    assert result.returncode != 0
    assert [path for path in RESTRICTIONS if f"{path}: {KNOWN[path]['reason']}" not in result.stderr] == []
    # Upstream's guide for OpenShift clears these members.
    cleared = {"controller.securityContext": {"runAsUser": None, "fsGroup": None, "runAsNonRoot": True}}
    assert render(dict.fromkeys(RESTRICTIONS) | cleared) == render({})


@pytest.mark.parametrize("group", ["speaker", "frr-k8s.frrk8s"])
def test_frr_may_have_only_the_capabilities_that_the_operator_gives_it(group):
    pods = yaml.safe_load_all(run("metallb render workloads -f samples/metallb-frr-k8s.yaml"))
    [pod] = [
        item["spec"]["template"]["spec"] for item in pods if (item["kind"], item["metadata"]["name"]) == ("DaemonSet", "frr-k8s")
    ]
    [context] = [container["securityContext"] for container in pod["containers"] if container["name"] == "frr"]
    path = f"{group}.frr.securityContext"
    run(TEMPLATE, input=values_file({path: context}))
    context["capabilities"]["add"].remove("SYS_ADMIN")
    assert path in attempt(TEMPLATE, values_file({path: context})).stderr


def test_more_verbose_log_level_wins(render):
    values = {"speaker.gratuitousARPInterval": 60, "controller.logLevel": "warn", "speaker.logLevel": "info"}
    assert render(values)["spec"] == {"speakerGratuitousARPInterval": "60s", "logLevel": "info"}


def test_extensions_from_several_values_are_merged(render):
    failover = {"detection": "Standard"}
    values = {"speaker.enabled": False, "speaker.labels": LABELS, "spec.extensions.failover": failover}
    assert render(values)["spec"]["extensions"] == {"speakers": "Disabled", "speakerLabels": LABELS, "failover": failover}


def test_disabling_both_frr_backends_selects_the_native_backend(render):
    assert render({"speaker.frr.enabled": False, "frrk8s.enabled": False})["spec"]["bgpBackend"] == "native"


def test_sample_values_and_converted_vendor_packs_take_effect(render):
    def render_pack(name):
        return render(yaml.safe_load(run(f"metallb convert -f samples/values/pack-{name}.yaml")))

    assert render(yaml.safe_load((ROOT / "samples/values/chart.yaml").read_text()))["spec"]["bgpBackend"] == "native"
    assert render_pack("airgap")["spec"] == {}
    assert "192.168.250.48-192.168.250.55" in render_pack("manifest")["ConfigMap"]["config"]["data"]["config"]
    result = render_pack("chart")
    assert result["spec"]["bgpBackend"] == "frr"
    assert result["IPAddressPool"]["first-pool"]["spec"]["addresses"] == ["192.168.10.0/24"]
    assert result["L2Advertisement"]["default"]["spec"]["ipAddressPools"] == ["first-pool"]


@pytest.mark.parametrize(
    "values",
    [
        {"speaker.nodeSelectr": {"role": "edge"}},
        {"spec.logLevl": "debug"},
        {"spec.logLevel": "loud"},
        {"replicas": "two"},
        {"controller.resources.limit": {"cpu": 1}},
        {"operator.resources.limit": {"cpu": 1}},
        {"prometheus.metricsPort": 99999},
        {"image.repository": ""},
        {"crds.validationFailurePolicy": "Never"},
        {"speaker.gratuitousARPInterval": -1},
        {"configuration.l2advertisements.a.spec.ipAdressPools": []},
        {"rbac.create": False},
        {"networkpolicies.enabled": False, "networkpolicies.defaultDeny": True},
        {"speaker.frr.enabled": True, "frrk8s.enabled": True},
        {"prometheus.podMonitor.enabled": True, "prometheus.serviceMonitor.enabled": True},
    ],
    ids=",".join,
)
def test_invalid_values_are_rejected_by_name(values):
    result = attempt(TEMPLATE, values_file(values))
    assert result.returncode != 0
    for path in values:
        assert path.split(".")[-1] in result.stderr


def test_unknown_top_level_key_is_accepted_because_it_can_hold_a_yaml_anchor():
    run(TEMPLATE, input=values_file({"commonTolerations": TOLERATIONS}))


def test_linters_accept_the_chart():
    run(["helm", "lint", "--strict", CHART])
    settings = pathlib.Path(shutil.which("ct")).resolve().parents[1] / "etc"
    files = f"--lint-conf {settings}/lintconf.yaml --chart-yaml-schema {settings}/chart_schema.yaml"
    run(f"ct lint --charts bundle/chart --validate-maintainers=false {files}")


def test_everything_that_the_hook_job_needs_is_an_earlier_hook():
    objects = yaml.safe_load_all(run([*TEMPLATE, "--show-only", "templates/crds.yaml"], input="networkpolicies: {enabled: true}"))
    weights = {item["kind"]: item["metadata"].get("annotations", {}).get("helm.sh/hook-weight") for item in objects}
    prerequisites = ["ServiceAccount", "ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding", "NetworkPolicy"]
    assert weights == dict.fromkeys(prerequisites, "-2") | {"Job": "-1"}


@pytest.mark.parametrize("backend, count", [("native", 0), ("frr", 1), ("frr-k8s", 2), ("frr-k8s-external", 0)])
def test_the_hook_job_checks_the_images_of_the_backend(backend, count):
    values = {"spec": {"bgpBackend": backend}, "environment": {"FRR_IMAGE": "mirror/frr:1"}}
    objects = yaml.safe_load_all(run([*TEMPLATE, "--show-only", "templates/crds.yaml"], input=yaml.safe_dump(values)))
    [job] = [item for item in objects if item["kind"] == "Job"]
    _, *images = job["spec"]["template"]["spec"]["containers"][0]["args"]
    assert len(images) == count
    assert ("--node-check-image=mirror/frr:1" in images) == (count > 0)
