"""Installs MetalLB with one installer, runs it, applies it again, uninstalls it and reinstalls it.

    installers.py BINARY BUNDLE INSTALLER NAMESPACE

INSTALLER can also name one of the PROCEDURES from the guide.

The API server in $KUBECONFIG has no nodes, so this script runs the Jobs, the operator and the webhook server. The API
server can never reach the webhooks.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time

program, bundle, installer, namespace = sys.argv[1:]
kubeconfig = os.environ["KUBECONFIG"]
scratch = tempfile.TemporaryDirectory()
os.environ["HOME"] = scratch.name


def run(*command, input=None, check=True):
    result = subprocess.run(command, input=input, text=True, capture_output=True)
    assert not check or result.returncode == 0, f"{' '.join(command)}: {result.stdout}{result.stderr}"
    return result


def kubectl(*arguments, **options):
    return run("kubectl", "-n", namespace, *arguments, **options)


def get(*arguments):
    return json.loads(kubectl("get", "-o", "json", *arguments).stdout)


def wait_until(description, condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {description}"
        time.sleep(0.2)


pod_specs = []


def run_jobs(watch):
    """Runs each Job in place of its Pod, and updates the Job's status."""
    done = set()
    for line in watch.stdout:
        uid, name, pod = line.split(" ", 2)
        if uid in done:
            continue
        done.add(uid)
        pod_specs.append(json.loads(pod))
        run(program, *pod_specs[-1]["containers"][0]["command"][1:], "--namespace", namespace, "--kubeconfig", kubeconfig)
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        conditions = [{"type": kind, "status": "True"} for kind in ("SuccessCriteriaMet", "Complete")]
        status = {"succeeded": 1, "startTime": now, "completionTime": now, "conditions": conditions}
        kubectl("patch", "job", name, "--subresource=status", "--type=merge", "-p", json.dumps({"status": status}))


class Manifest:
    def __init__(self, text, *flags):
        self.text, self.flags = text, flags

    def install(self):
        run("kubectl", "apply", *self.flags, "-f", "-", input=self.text)

    reapply = install

    def uninstall(self):
        run("kubectl", "delete", "-f", "-", input=self.text)
        if "kind: Namespace" in self.text:
            kubectl("create", "namespace", namespace)


class Helm:
    def __init__(self, binary, major):
        assert run(binary, "version", "--short").stdout.startswith(f"v{major}."), f"{binary} is not Helm {major}"
        self.command = [binary, "-n", namespace]

    def install(self, *flags):
        run(*self.command, "install", "metallb", f"{bundle}/chart", "--timeout=2m", *flags)

    def reapply(self):
        run(*self.command, "upgrade", "metallb", f"{bundle}/chart", "--timeout=2m")

    def uninstall(self):
        run(*self.command, "uninstall", "metallb")


def render(*flags):
    return run(program, "render", "install", "--metallb-namespace", namespace, "--no-create-namespace", *flags).stdout


def kustomize():
    directory = pathlib.Path(scratch.name, "overlay")
    shutil.copytree(bundle, directory / "base")
    (directory / "kustomization.yaml").write_text(f"resources: [base]\nnamespace: {namespace}\n")
    return run("kubectl", "kustomize", str(directory)).stdout


INSTALLERS = {
    "manifest": lambda: Manifest(render(), "--server-side"),
    "openshift-manifest": lambda: Manifest(render("--platform", "openshift"), "--server-side"),
    "client-side-manifest": lambda: Manifest(render()),
    "kustomize": lambda: Manifest(kustomize(), "--server-side"),
    "helm3": lambda: Helm("helm3", 3),
    "helm4": lambda: Helm("helm", 4),
}


def is_injected(configuration):
    return all("caBundle" in hook["clientConfig"] for hook in get("validatingwebhookconfiguration", configuration)["webhooks"])


def conversion():
    return get("crd", "bgppeers.metallb.io")["spec"]["conversion"]["webhook"]["clientConfig"]


def run_components():
    """Runs each process until it has written to the installed objects. Both listen on the same port."""
    variables = {"OPERATOR_NAMESPACE": namespace, "CONTROLLER_IMAGE": "metallb:1", "SPEAKER_IMAGE": "metallb:1"}
    installed = get("deployment", "metallb-operator-controller-manager")["spec"]["template"]["spec"]["containers"][0]["env"]
    variables |= {entry["name"]: entry["value"] for entry in installed if entry["name"] == "IMAGE_ARCHITECTURES"}
    for arguments, is_done in [
        (["operator", "--port=0"], lambda: is_injected("metallb-operator-webhook-configuration")),
        (["controller", "--webhook-mode=onlywebhook", "--namespace", namespace],
         lambda: is_injected("metallb-webhook-configuration") and "caBundle" in conversion()),
    ]:
        process = subprocess.Popen([program, *arguments, "--kubeconfig", kubeconfig], env=os.environ | variables)
        try:
            wait_until(f"the {arguments[0]} has injected its CA certificate", is_done)
        finally:
            process.kill()
            process.wait()
    assert conversion()["service"]["namespace"] == namespace, conversion()


def snapshot():
    """Returns the contents of the installed objects, without metadata and status."""
    kinds = "crds,validatingwebhookconfigurations,clusterroles,clusterrolebindings,roles,rolebindings"
    items = get(f"{kinds},deployments,services,secrets,networkpolicies")["items"]
    return {
        (item["kind"], item["metadata"]["name"]): {key: value for key, value in item.items() if key not in ("metadata", "status")}
        for item in items if "metallb" in item["metadata"]["name"] and item.get("type") != "helm.sh/release.v1"
    }


def apply_configuration(check=True):
    objects = [
        ("metallb.io/v1beta1", "IPAddressPool", {"addresses": ["192.0.2.0/28"]}),
        ("metallb.io/v1beta1", "AddressPool", {"protocol": "layer2", "addresses": ["198.51.100.0/28"]}),
        ("metallb.io/v1beta1", "L2Advertisement", None),
        ("metallb.io/v1beta1", "BGPAdvertisement", {}),
        ("metallb.io/v1beta2", "BGPPeer", {"myASN": 64512, "peerASN": 64513, "peerAddress": "192.0.2.254"}),
        ("metallb.io/v1beta1", "MetalLB", None),
        ("v1", "Service", {"type": "LoadBalancer", "ports": [{"port": 80}]}),
    ]
    items = [
        {"apiVersion": version, "kind": kind, "metadata": {"name": "metallb" if kind == "MetalLB" else kind.lower()}}
        | ({} if spec is None else {"spec": spec})
        for version, kind, spec in objects
    ]
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    return kubectl("apply", "--server-side", "--field-manager=user", "-f", "-", input=text, check=check)


def is_edit_rejected():
    patch = json.dumps({"spec": {"addresses": ["192.0.2.0/27"]}})
    result = kubectl("patch", "ipaddresspool", "ipaddresspool", "--dry-run=server", "--type=merge", "-p", patch, check=False)
    return "failed calling webhook" in result.stderr


def is_webhook_active():
    profile = json.dumps({"apiVersion": "metallb.io/v1beta1", "kind": "BFDProfile", "metadata": {"name": "probe"}})
    return "failed calling webhook" in kubectl("create", "--dry-run=server", "-f", "-", input=profile, check=False).stderr


def main():
    *previous, name = installer.split("-then-")
    tool = INSTALLERS[name]()
    (INSTALLERS[previous[0]]() if previous else tool).install()

    # The first configuration needs no Pod, but an edit needs the webhook.
    kubectl("wait", "--for=condition=Established", "crd", "--all")
    wait_until("the API server calls the webhooks", is_webhook_active)
    apply_configuration()
    assert is_edit_rejected()

    run_components()
    wait_until("an unchanged configuration skips the webhooks", lambda: apply_configuration(check=False).returncode == 0)
    assert is_edit_rejected()

    before = snapshot()
    if previous:
        tool.install("--take-ownership")
    tool.reapply()
    after = snapshot()
    changed = [key for key in before if before[key] != after.get(key)]
    assert not changed, [(before[key], after.get(key)) for key in changed]

    pod_specs.extend(item["spec"]["template"]["spec"] for item in get("deployments")["items"])
    for pod in pod_specs:
        assert pod["nodeSelector"]["kubernetes.io/os"] == "linux", pod
        assert "kubernetes.io/arch" in json.dumps(pod["affinity"]), pod

    tool.uninstall()
    tool.install()
    assert conversion()["service"]["namespace"] == namespace, conversion()


def follow_guide(page, heading):
    """Runs the first block of commands in a section of the installation guide."""
    text = pathlib.Path(bundle, "../docs/installation", page).read_text()
    commands = re.search(rf"# {heading}\n.*?```sh\n(.*?)```", text, re.DOTALL)[1]
    run("bash", "-eo", "pipefail", "-c", f'cd; ln -sfn "$0" bundle\n{commands}', bundle)


def restore():
    """Restores a backup over edited resources, and again after the resources were deleted."""
    kinds = "metallbs,ipaddresspools,addresspools,l2advertisements,bgpadvertisements,bgppeers"

    def specs():
        return {item["kind"]: item.get("spec") for item in get(kinds)["items"]}

    kubectl("apply", "--server-side", "-f", f"{bundle}/chart/crds")
    wait_until("the CRDs are served", lambda: apply_configuration(check=False).returncode == 0)
    condition = {"type": "Upgradeable", "status": "True", "reason": "Upgradeable", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}
    status = {"observedGeneration": 1, "conditions": [condition]}
    kubectl("patch", "metallb", "metallb", "--subresource=status", "--type=merge", "-p", json.dumps({"status": status}))
    before = specs()
    follow_guide("upgrade.md", "Before you begin")
    edit = ["patch", "ipaddresspool", "ipaddresspool", "--type=merge", "-p", '{"spec": {"addresses": ["192.0.2.0/27"]}}']
    for change in edit, ["delete", kinds, "--all"]:
        kubectl(*change)
        follow_guide("upgrade.md", "Restore the configuration")
        assert specs() == before, specs()


def second_installation():
    """Checks that `status` reports the damage of a second installation, and that the guide repairs all of it."""
    def conflicts():
        report = json.loads(run(program, "status", "--no-probe", "-o", "json", check=False).stdout)
        return [problem["message"] for problem in report["problems"] if problem["reason"] == "ConflictingInstallation"]

    kubectl("apply", "--server-side", "-f", f"{bundle}/metallb-operator.yaml")
    before = snapshot()
    assert not conflicts()
    second = run(program, "render", "install", "--metallb-namespace", "second-namespace", "--create-namespace").stdout
    Manifest(second, "--server-side").install()
    [message] = conflicts()
    for name in "second-namespace", "metallb-manager-rolebinding", "metallb-webhook-configuration", "metallb-operator-webhook-configuration":
        assert name in message, message
    follow_guide("uninstall.md", "Remove a second installation")
    assert not conflicts()
    after = snapshot()
    assert after == before, [key for key in before | after if before.get(key) != after.get(key)]


def kustomize_chart_upgrade():
    """Renders the chart with kustomize, and changes the Pod of the CRD Job twice."""
    directory = pathlib.Path(scratch.name, "overlay")
    shutil.copytree(f"{bundle}/chart", directory / "charts/metallb")
    for count, values in enumerate([{}, {"image": {"tag": "next"}}, {"crdJob": {"nodeSelector": {"role": "infra"}}}], 1):
        chart = {"name": "metallb", "releaseName": "metallb", "namespace": namespace, "includeCRDs": True, "valuesInline": values}
        (directory / "kustomization.yaml").write_text(json.dumps({"helmCharts": [chart]}))
        text = run("kubectl", "kustomize", "--enable-helm", "--helm-command=helm3", str(directory)).stdout
        apply = ["apply", "--server-side", "--force-conflicts", "-f", "-"]
        if count == 1:
            # The MetalLB resource is rejected until its CRD exists.
            kubectl(*apply, input=text, check=False)
            kubectl("wait", "--for=condition=Complete", "jobs", "--all", "--timeout=2m")
        kubectl(*apply, input=text)
        kubectl("wait", "--for=condition=Complete", "jobs", "--all", "--timeout=2m")
        assert len(pod_specs) == count, pod_specs
        assert conversion()["service"]["namespace"] == namespace, conversion()


PROCEDURES = {"restore": restore, "second-installation": second_installation, "kustomize-chart-upgrade": kustomize_chart_upgrade}

kubectl("create", "namespace", namespace)
template = '{.metadata.uid} {.metadata.name} {.spec.template.spec}{"\\n"}'
with subprocess.Popen(["kubectl", "get", "jobs", "-A", "--watch", "-o", f"jsonpath={template}"], stdout=subprocess.PIPE, text=True) as jobs:
    threading.Thread(target=run_jobs, args=[jobs], daemon=True).start()
    try:
        PROCEDURES.get(installer, main)()
    finally:
        jobs.kill()
