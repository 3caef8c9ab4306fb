"""Runs Helm and kubectl against a control plane without nodes, and removes what they have installed."""

import functools
import json
import re
import time
from collections.abc import Iterable
from typing import Any

from harness import NAMESPACE, ROOT
from harness.aliases import Argument, Command, JSONObject, Labels
from harness.api import API, API_ERRORS, new_object
from harness.commands import Background, run
from harness.control_plane import ControlPlane
from harness.waiting import wait_until

CHART = ROOT / "bundle/chart"
OPERATOR = "metallb-operator-controller-manager"
WEBHOOK_SERVER = "metallb-operator-webhook-server"
# The built-in kinds that an installation consists of.
CLUSTER_KINDS = ["ValidatingWebhookConfiguration", "ClusterRole", "ClusterRoleBinding"]
NAMESPACED_KINDS = ["Deployment", "DaemonSet", "Role", "RoleBinding", "Secret", "NetworkPolicy", "Service"]


def values_file(values: JSONObject) -> str:
    """Returns the text of a values file. A key of `values` can be a path, such as `speaker.logLevel`."""
    tree = {}
    for path, value in values.items():
        *groups, name = path.split(".")
        functools.reduce(lambda parent, group: parent.setdefault(group, {}), groups, tree)[name] = value
    return json.dumps(tree)


def node_affinity(*terms: JSONObject) -> JSONObject:
    return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": list(terms)}}}


def pod_spec(workload: JSONObject) -> JSONObject:
    return workload["spec"]["template"]["spec"]


def environment(workload: JSONObject) -> dict[str, str | None]:
    return {entry["name"]: entry.get("value") for entry in pod_spec(workload)["containers"][0]["env"]}


def workload(
    kind: str,
    name: str,
    labels: Labels,
    namespace: str | None = None,
    annotations: dict[str, str] | None = None,
    account: str = "default",
    **container: Any,
) -> JSONObject:
    pod = {"serviceAccountName": account, "containers": [{"name": "main", "image": "example:1"} | container]}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    return new_object("apps/v1", kind, name, namespace, labels, annotations, spec=spec)


def account_binding(
    name: str, role: str, account: str, namespace: str, labels: Labels | None = None, kind: str = "ClusterRoleBinding"
) -> JSONObject:
    """Returns a binding of a ClusterRole to a ServiceAccount."""
    subjects = [{"kind": "ServiceAccount", "name": account, "namespace": namespace}]
    reference = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role}
    scope = namespace if kind == "RoleBinding" else None
    return new_object("rbac.authorization.k8s.io/v1", kind, name, scope, labels, subjects=subjects, roleRef=reference)


def limit_range(minimum: dict[str, str]) -> JSONObject:
    return new_object("v1", "LimitRange", "minimum", NAMESPACE, spec={"limits": [{"type": "Container", "min": minimum}]})


def objects(api: API, kinds: Iterable[str], namespace: str = NAMESPACE) -> dict[str, JSONObject]:
    """Returns the objects of several kinds by KIND/NAME."""
    return {f"{kind}/{item['metadata']['name']}": item for kind in kinds for item in api.list(kind, namespace)}


def report_condition(api: API, name: str) -> None:
    """Sets a condition of a new MetalLB resource, in place of the operator."""
    condition = {"type": name, "status": "True", "reason": name, "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}
    generation = {"observedGeneration": 1}
    api.patch("MetalLB", "metallb", status=generation | {"conditions": [condition | generation]})


def run_jobs(api: API, namespace: str = NAMESPACE) -> list[JSONObject]:
    """Runs the command of each unfinished Job in place of its Pod, and returns those Jobs."""
    jobs = api.list("Job", namespace, fields="status.successful=0")
    for job in jobs:
        binary, *arguments = pod_spec(job)["containers"][0]["command"]
        assert binary == "/metallb"
        run(["metallb", *arguments, "--namespace", namespace, "--kubeconfig", api.kubeconfig])
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        conditions = [{"type": name, "status": "True"} for name in ("SuccessCriteriaMet", "Complete")]
        status = {"succeeded": 1, "startTime": now, "completionTime": now, "conditions": conditions}
        api.patch("Job", job["metadata"]["name"], namespace, status=status)
    return jobs


def k3s_annotations(*arguments: str) -> dict[str, str]:
    """Returns the annotations of the Node of a K3s server."""
    return {"k3s.io/node-args": json.dumps(["server", *arguments])}


def is_unused(key: str) -> bool:
    """Returns whether an installation with default settings can do without the manifest's object KIND/NAME."""
    return bool(re.search("^NetworkPolicy/|frr-k8s|metrics-reader|metallb-tools|node-failure|prometheus-k8s", key))


def remove_unused_parts(api: API) -> None:
    """Deletes the objects and the RBAC rules that an installation with default settings does not need."""
    unused_rule = re.compile(
        r"frrconfigurations|frrnodestates|frr-k8s|egressips|infrastructures|podmonitors|\['metallb-node-failure'\]"
    )
    for key, item in objects(api, ["ServiceAccount", *NAMESPACED_KINDS, *CLUSTER_KINDS]).items():
        kind, name = key.split("/")
        if is_unused(key) and key != "NetworkPolicy/controller":
            api.delete(kind, name, NAMESPACE)
        elif "rules" in item and "metallb" in name:
            api.patch(kind, name, NAMESPACE, rules=[rule for rule in item["rules"] if not unused_rule.search(str(rule))])


def remove_everything(api: API) -> None:
    """Deletes all nodes, CRDs and installations, which takes much less time than starting another control plane."""

    def is_removed():
        for kind in *CLUSTER_KINDS, "Node":
            api.delete(kind, labels="!kubernetes.io/bootstrapping")
        definitions = api.list("CustomResourceDefinition")
        # Deleting the whole collection would leave the custom resources in etcd.
        for definition in definitions:
            api.delete("CustomResourceDefinition", definition["metadata"]["name"])
        names = [item["metadata"]["name"] for item in api.list("Namespace")]
        namespaces = [name for name in names if name != "default" and not name.startswith("kube-")]
        for namespace in namespaces:
            # The namespace controller would wait five seconds before it does the same.
            api.delete("Namespace", namespace)
            for kind in *NAMESPACED_KINDS, "ServiceAccount", "ConfigMap", "Job", "Lease", "Event":
                api.delete(kind, namespace=namespace)
            api.request("PUT", api.path("Namespace", namespace) + "/finalize", new_object("v1", "Namespace", namespace))
        return not namespaces and not definitions

    wait_until(is_removed, "the previous test's objects are gone", interval=0.3, tolerating=API_ERRORS)


class Helm:
    """Manages the release `metallb`. `jobs` lists the hook Jobs that have run."""

    def __init__(self, control_plane: ControlPlane, namespace: str = NAMESPACE, major: int = 4) -> None:
        self.control_plane = control_plane
        self.namespace = namespace
        self.binary = {3: "helm3", 4: "helm"}[major]
        self.jobs = []
        assert run([self.binary, "version", "--short"]).startswith(f"v{major}.")

    def run(self, verb: str, *arguments: Argument, values: JSONObject | None = None) -> str:
        options = ["--values", self.control_plane.write("values.json", values_file(values))] if values else []
        return self.finish([self.binary, verb, "metallb", *arguments, "--namespace", self.namespace, *options])

    def finish(self, command: Command) -> str:
        """Runs a command and its hooks, and returns its output."""
        with Background(command) as helm:

            def has_exited():
                self.jobs += run_jobs(self.control_plane.api, self.namespace)
                return helm.process.poll() is not None

            wait_until(has_exited, f"{command} exits", timeout=240, interval=0.2)
        assert helm.process.returncode == 0, helm.output
        return helm.output

    def install(self, *flags: Argument, values: JSONObject | None = None) -> str:
        return self.run("install", CHART, *flags, values=values)

    def upgrade(self, *flags: Argument, values: JSONObject | None = None) -> str:
        return self.run("upgrade", CHART, *flags, values=values)

    def uninstall(self) -> None:
        self.run("uninstall")


class Manifest:
    """Manages an installation with kubectl, through the same methods as `Helm`."""

    jobs = ()

    def __init__(self, text: str, is_server_side: bool = True) -> None:
        self.text = text
        self.flags = ["--server-side"] if is_server_side else []

    def install(self) -> None:
        run(["kubectl", "apply", *self.flags, "-f", "-"], input=self.text)

    upgrade = install

    def uninstall(self) -> None:
        run("kubectl delete -f -", input=self.text)
