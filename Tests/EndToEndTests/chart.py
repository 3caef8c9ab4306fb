"""Tests the Helm chart with Helm's own library. The API server has no nodes, so this script runs the Jobs.

    chart.py KUBECONFIG BINARY CHART
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time

import helm_python as helm
import yaml
from kubernetes import client, config, dynamic

kubeconfig, program, chart = sys.argv[1:]
config.load_kube_config(kubeconfig)
NAMESPACE, RELEASE = "metallb-system", "metallb"
objects = client.CustomObjectsApi()
extensions = client.ApiextensionsV1Api()
core = client.CoreV1Api()
jobs = client.BatchV1Api()


def metallb():
    return objects.get_namespaced_custom_object("metallb.io", "v1beta1", NAMESPACE, "metallbs", "metallb")


def pools():
    found = objects.list_namespaced_custom_object("metallb.io", "v1beta1", NAMESPACE, "ipaddresspools")
    return [pool["metadata"]["name"] for pool in found["items"]]


def pod_of(deployment):
    return client.AppsV1Api().read_namespaced_deployment(deployment, NAMESPACE).spec.template.spec


def operator_variables():
    return {entry.name: entry.value for entry in pod_of("metallb-operator-controller-manager").containers[0].env}


job_pods = []


def run_jobs():
    """Runs each Job in place of its Pod, and updates the Job's status."""
    done = set()
    while True:
        for job in jobs.list_namespaced_job(NAMESPACE).items:
            if job.metadata.uid in done:
                continue
            job_pods.append(job.spec.template.spec)
            command = job.spec.template.spec.containers[0].command
            assert command[0] == "/metallb", command
            subprocess.run(
                [program, *command[1:], "--namespace", NAMESPACE, "--kubeconfig", kubeconfig],
                check=True, stdout=subprocess.DEVNULL)
            now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
            conditions = [
                {"type": kind, "status": "True", "lastTransitionTime": now, "lastProbeTime": now}
                for kind in ("SuccessCriteriaMet", "Complete")
            ]
            status = {"succeeded": 1, "startTime": now, "completionTime": now, "conditions": conditions}
            jobs.patch_namespaced_job_status(job.metadata.name, NAMESPACE, {"status": status})
            done.add(job.metadata.uid)
        time.sleep(0.1)


findings = helm.lint(chart)
# Severity 1 is informational: Helm recommends an icon.
faults = [message for message in findings["messages"] if message["severity"] > 1]
assert not faults and not findings["errors"], json.dumps(findings, indent=2)


def nested(values):
    """Converts values that are keyed by path to the nested form of a values file."""
    tree = {}
    for path, value in values.items():
        *groups, name = path.split(".")
        place = tree
        for group in groups:
            place = place.setdefault(group, {})
        place[name] = value
    return tree


# With the schema, Helm rejects a typo before it installs anything.
for path, value in {
    "speaker.nodeSelectr": {"role": "edge"}, "spec.logLevl": "debug", "spec.logLevel": "loud", "replicas": "two",
    "controller.resources.limit": {"cpu": 1}, "prometheus.metricsPort": 99999, "image.repository": "",
    "operator.resources.limit": {"cpu": 1}, "crds.validationFailurePolicy": "Never",
}.items():
    errors = " ".join(helm.lint(chart, nested({path: value}))["errors"])
    assert path.split(".")[-1] in errors, f"{path}={value}: {errors}"
# A top-level key may only hold a YAML anchor.
findings = helm.lint(chart, {"commonTolerations": [{"operator": "Exists"}]})
assert not findings["errors"], findings["errors"]

core.create_namespace({"metadata": {"name": NAMESPACE}})
threading.Thread(target=run_jobs, daemon=True).start()
releases = helm.Config(kubeconfig_path=kubeconfig, namespace=NAMESPACE)

# Migrate from the manifest to the chart. Both have the same content, so there are no conflicts. `helm install --take-ownership`
# adds the ownership metadata itself, but the library cannot.
kinds = dynamic.DynamicClient(client.ApiClient())
manifest = subprocess.run([program, "render", "install"], check=True, stdout=subprocess.PIPE, text=True).stdout
for document in yaml.safe_load_all(manifest):
    metadata = document["metadata"]
    metadata["labels"] = metadata.get("labels", {}) | {"app.kubernetes.io/managed-by": "Helm"}
    metadata["annotations"] = metadata.get("annotations", {}) | {
        "meta.helm.sh/release-name": RELEASE, "meta.helm.sh/release-namespace": NAMESPACE}
    kinds.resources.get(api_version=document["apiVersion"], kind=document["kind"]).server_side_apply(
        body=document, name=metadata["name"], namespace=metadata.get("namespace"), field_manager="kubectl")
releases.install(chart, RELEASE, timeout=60)
assert not metallb().get("spec"), metallb()["spec"]
releases.uninstall(RELEASE, timeout=60)

# Install on a new cluster. The values of upstream's chart take effect.
values = {
    "loadBalancerClass": "example.org/lb",
    "controller": {"logLevel": "debug", "image": {"tag": "v0.15.3"}},
    "speaker": {"nodeSelector": {"role": "edge"}, "tolerations": [{"key": "a", "operator": "Exists"}]},
    "tls": {"minVersion": "VersionTLS12"},
}
releases.install(chart, RELEASE, values, timeout=60)
assert metallb()["spec"] == {
    "loadBalancerClass": "example.org/lb", "logLevel": "debug", "nodeSelector": {"role": "edge"},
    "speakerTolerations": [{"key": "a", "operator": "Exists"}],
}, metallb()["spec"]
variables = operator_variables()
assert variables["TLS_MIN_VERSION"] == "VersionTLS12", variables
assert variables["CONTROLLER_IMAGE"] == variables["SPEAKER_IMAGE"], variables
pool = {"apiVersion": "metallb.io/v1beta1", "kind": "IPAddressPool", "metadata": {"name": "gold"}}
pool["spec"] = {"addresses": ["192.0.2.0/28"]}
objects.create_namespaced_custom_object("metallb.io", "v1beta1", NAMESPACE, "ipaddresspools", pool)

# Every Pod gets the controller's placement and resources, unless it has its own values.
limits = {"limits": {"cpu": "1", "memory": "100Mi"}}


def affinity(*terms):
    return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": list(terms)}}}


role = {"key": "role", "operator": "Exists"}
by_name = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["edge"]}]}
values = {
    "image": {"architectures": ["arm64"]},
    "controller": {"tolerations": [{"operator": "Exists"}], "nodeSelector": {"role": "infra"}, "resources": limits},
    "operator": {"affinity": affinity({"matchExpressions": [role]}, by_name, {})},
    "webhookServer": {"nodeSelector": {}, "priorityClassName": "high"},
    "crds": {"validationFailurePolicy": "Ignore"},
    "prometheus": {"serviceMonitor": {"enabled": True, "speaker": {"additionalLabels": {"release": "monitoring"}}}},
}
releases.upgrade(chart, RELEASE, values, reset_values=True, timeout=60)
placed = [pod_of("metallb-operator-controller-manager"), pod_of("metallb-operator-webhook-server"), job_pods[-1]]
for pod in placed:
    assert [toleration.operator for toleration in pod.tolerations] == ["Exists"], pod
    assert pod.containers[0].resources.limits == limits["limits"], pod
linux = {"kubernetes.io/os": "linux"}
assert [pod.node_selector for pod in placed] == [linux | {"role": "infra"}, linux, linux | {"role": "infra"}], placed
assert [pod.priority_class_name for pod in placed] == [None, "high", None], placed
arm64 = {"key": "kubernetes.io/arch", "operator": "In", "values": ["arm64"]}
on_arm64 = {"matchExpressions": [arm64]}
affinities = [client.ApiClient().sanitize_for_serialization(pod.affinity) for pod in placed]
assert affinities == [affinity({"matchExpressions": [role, arm64]}, by_name | on_arm64, {}), affinity(on_arm64), affinity(on_arm64)], affinities
assert operator_variables()["IMAGE_ARCHITECTURES"] == "arm64"
assert operator_variables()["MONITOR_LABELS"] == "release=monitoring"
registration = client.AdmissionregistrationV1Api().read_validating_webhook_configuration("metallb-webhook-configuration")
assert {webhook.failure_policy for webhook in registration.webhooks} == {"Ignore"}, registration
# No policy selects other Pods in the namespace.
for policy in client.NetworkingV1Api().list_namespaced_network_policy(NAMESPACE).items:
    assert any("metallb" in value for value in (policy.spec.pod_selector.match_labels or {}).values()), policy

# Upgrade to another version, and roll back.
releases.upgrade(chart, RELEASE, {"spec": {"logLevel": "warn"}}, reset_values=True, timeout=60)
assert metallb()["spec"] == {"logLevel": "warn"}, metallb()["spec"]
releases.rollback(RELEASE, timeout=60)
assert metallb()["spec"]["controllerNodeSelector"] == {"role": "infra"}

# Uninstalling removes the operator and keeps the user's configuration.
releases.uninstall(RELEASE, timeout=60)
assert pools() == ["gold"]

# A release that owns its CRDs, as those of upstream's chart do: an upgrade to this chart keeps them. It also keeps
# the BGP backend, which the values do not specify.
definition = extensions.read_custom_resource_definition("ipaddresspools.metallb.io")
definition = client.ApiClient().sanitize_for_serialization(definition)
definition["metadata"] = {
    "name": definition["metadata"]["name"], "labels": {"app.kubernetes.io/managed-by": "Helm"},
    "annotations": {"meta.helm.sh/release-name": "old", "meta.helm.sh/release-namespace": NAMESPACE},
}
definition.pop("status")
extensions.patch_custom_resource_definition(
    definition["metadata"]["name"], {"metadata": definition["metadata"] | {
        "annotations": definition["metadata"]["annotations"] | {"helm.sh/resource-policy": None}}})
with tempfile.TemporaryDirectory() as folder:
    old = pathlib.Path(folder, "old")
    (old / "templates").mkdir(parents=True)
    (old / "Chart.yaml").write_text("apiVersion: v2\nname: old\nversion: 0.15.3\n")
    (old / "templates" / "definition.yaml").write_text(json.dumps(definition))
    (old / "templates" / "frr-k8s.yaml").write_text(pathlib.Path(chart, "../../crds/frrconfigurations.yaml").read_text())
    labels = {"app.kubernetes.io/component": "speaker"}
    container = {"name": "speaker", "image": "speaker", "env": [{"name": "METALLB_BGP_TYPE", "value": "frr-k8s"}]}
    (old / "templates" / "speaker.yaml").write_text(json.dumps({
        "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "old-speaker"},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}},
    }))
    releases.install(str(old), "old", timeout=60)
    releases.upgrade(chart, "old", timeout=60)
assert pools() == ["gold"]
assert metallb()["metadata"]["annotations"]["meta.helm.sh/release-name"] == "old"
assert metallb()["spec"] == {"bgpBackend": "frr-k8s"}, metallb()["spec"]
assert not extensions.read_custom_resource_definition("frrconfigurations.frrk8s.metallb.io").metadata.deletion_timestamp
print("chart: all steps passed", flush=True)
# Helm's library has threads that may crash the interpreter during a normal exit.
os._exit(0)
