"""Tests `metallb install` and `metallb uninstall`.

    install.py BINARY BUNDLE

The API server in $KUBECONFIG has no kubelets, so this script writes the statuses that `install` waits for.
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

program, bundle = sys.argv[1:]
scratch = tempfile.TemporaryDirectory()
os.environ["HOME"] = scratch.name
NAMESPACE = "metallb-system"
OPERATOR = "metallb-operator-controller-manager"
ADDRESSES = "--addresses=192.0.2.240-192.0.2.250"


def kubectl(*arguments, input=None):
    result = subprocess.run(["kubectl", *arguments], input=input, text=True, capture_output=True)
    assert result.returncode == 0, f"{arguments}: {result.stdout}{result.stderr}"
    return result.stdout


def metallb(*arguments, status, shows="", input=""):
    result = subprocess.run([program, *arguments], input=input, text=True, capture_output=True)
    output = result.stdout + result.stderr
    assert result.returncode == status and shows in output, f"{arguments}: expected {status} and '{shows}', got {result.returncode}\n{output}"
    return output


def manifest(kind, name, namespace=None, labels=None, annotations=None, apiVersion="v1", **fields):
    metadata = {"name": name, "namespace": namespace, "labels": labels, "annotations": annotations}
    return json.dumps({"apiVersion": apiVersion, "kind": kind, "metadata": metadata} | fields)


def workload(kind, name, labels, annotations=None, namespace="default", account="default"):
    pod = {"serviceAccountName": account, "containers": [{"name": "main", "image": "example:1"}]}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    return manifest(kind, name, namespace, labels, annotations, "apps/v1", spec=spec)


def create(text, manager="kubectl-create"):
    kubectl("create", "--field-manager", manager, "-f", "-", input=text)


def create_crd(group, version, kind):
    """Creates a CRD without a schema, unless it exists, and waits until it is served."""
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
            "versions": [{"name": version, "served": True, "storage": True, "schema": schema}]}
    if not kubectl("get", "--ignore-not-found", f"crd/{plural}.{group}"):
        create(manifest("CustomResourceDefinition", f"{plural}.{group}", apiVersion="apiextensions.k8s.io/v1", spec=spec))
    deadline = time.monotonic() + 60
    while plural not in kubectl("api-resources", f"--api-group={group}"):
        assert time.monotonic() < deadline, f"{plural} are not served"
        time.sleep(0.2)


def set_status(name, status):
    kubectl("-n", NAMESPACE, "patch", name, "--subresource=status", "--type=merge", "-p", json.dumps({"status": status}))


def versions(kinds):
    return kubectl("get", "-n", NAMESPACE, kinds, "-o", 'jsonpath={range .items[*]}{.kind}/{.metadata.name} {.metadata.resourceVersion}{"\\n"}{end}')


WITH_CLASS = manifest("MetalLB", "metallb", apiVersion="metallb.io/v1beta1", spec={"loadBalancerClass": "example.org/metallb"})


def test_obstacles():
    """Each obstacle stops the commands before they write, and a clean cluster causes no warning."""
    ours = {"app": "metallb", "component": "operator"}
    chart = {"app.kubernetes.io/name": "metallb", "app.kubernetes.io/component": "speaker"}
    for text, manager, page in [
        (workload("Deployment", "controller", {"app": "metallb", "component": "controller"}), "kubectl", "migration.md"),
        (workload("DaemonSet", "metallb-speaker", chart), "helm", "migration.md"),
        (workload("Deployment", OPERATOR, {"control-plane": "controller-manager"}), "kubectl", "migration.md"),
        (workload("Deployment", OPERATOR, ours, {"meta.helm.sh/release-name": "metallb"}), "helm", "helm.md"),
        (workload("Deployment", "metallb-operator", ours | {"olm.owner": "metallb-operator"}), "olm", "olm.md"),
        (workload("Deployment", OPERATOR, ours), "argocd-controller", "gitops.md"),
        (workload("Deployment", OPERATOR, ours, namespace="kube-system"), "kubectl", "cli.md"),
    ]:
        assert pathlib.Path(bundle, "../docs/installation", page).exists()
        create(text, manager)
        for command in ["install"], ["uninstall", "--yes"]:
            metallb(*command, "--metallb-namespace=default", "--timeout=0", status=2, shows=f"docs/installation/{page}")
        kubectl("delete", "--wait=false", "-f", "-", input=text)

    for text, namespace, message in [
        (manifest("Node", "k3s", annotations={"k3s.io/node-args": '["server"]'}), NAMESPACE, "--disable=servicelb"),
        (manifest("ConfigMap", "kube-proxy", "kube-system", data={"config.conf": "mode: ipvs"}), NAMESPACE, "strictARP"),
        (workload("StatefulSet", "shop", {"app": "shop"}, account="controller"), "default", "uses ServiceAccount controller"),
        (manifest("Namespace", "strict", labels={"pod-security.kubernetes.io/enforce": "baseline"}), "strict", "level baseline"),
    ]:
        create(text)
        metallb("install", ADDRESSES, "--metallb-namespace", namespace, "--timeout=0", status=2, shows=message)
        # None of these prevents an installation in a new namespace, with a class and without a layer 2 pool.
        metallb("install", "--dry-run", "-f", "-", input=WITH_CLASS, status=0)
        kubectl("delete", "--wait=false", "-f", "-", input=text)

    metallb("install", "--as=nobody", status=2, shows="create customresourcedefinitions")
    metallb("uninstall", "--as=nobody", status=2, shows="delete clusterroles")
    metallb("install", "--addresses=192.0.2.9-192.0.2.1", status=64, shows="--addresses:")
    metallb("install", ADDRESSES, "--addresses=192.0.2.0/24", status=64, shows="overlaps")
    metallb("install", "--dry-run", "--addresses=192.0.2.0/24", status=0, shows="includes the address of worker")
    assert "warning" not in metallb("install", "--dry-run", ADDRESSES, status=0)
    assert "metallb" not in kubectl("get", "namespaces,clusterroles", "-o", "name")


def test_architectures():
    metallb("install", "--architecture=arm64", status=2, shows="no node can run the image")
    create(manifest("Node", "arm", labels={"kubernetes.io/arch": "arm64"}))
    metallb("install", "--dry-run", status=0, shows="add --architecture")
    metallb("install", "--dry-run", "--architecture=arm64", status=0, shows="the amd64 nodes cannot run the image")
    kubectl("delete", "node/arm")


def test_install():
    """Each run continues where the previous run timed out, and the last runs change nothing."""
    metallb("install", "--image=misspelled:1", "--architecture=amd64", "--timeout=0", status=2, shows="timed out")
    kubectl("wait", "--for=condition=Established", "--timeout=2m", "crd", "--all")
    kubectl("get", "metallbs,ipaddresspools,l2advertisements,bgpadvertisements")
    metallb("install", "--image=metallb:1", "--timeout=0", status=2, shows="timed out waiting for the operator")
    for name in OPERATOR, "metallb-operator-webhook-server":
        set_status(f"deployment/{name}", {"replicas": 1, "readyReplicas": 1})
    metallb("install", "--timeout=0", status=2, shows="timed out waiting for the controller and the speakers")
    available = {"type": "Available", "status": "True", "reason": "Available", "message": "", "observedGeneration": 1}
    set_status("metallb/metallb", {"conditions": [available | {"lastTransitionTime": "2026-01-01T00:00:00Z"}]})
    assert "192.0.2.11" in metallb("install", status=0, shows="install --addresses FIRST-LAST")
    assert not versions("ipaddresspools")
    metallb("install", ADDRESSES, "--timeout=0", status=2, shows="timed out waiting for the controller to load the pool")
    set_status("ipaddresspool/default", {"assignedIPv4": 0, "assignedIPv6": 0, "availableIPv4": 11, "availableIPv6": 0})

    kinds = "deployments,secrets,roles,validatingwebhookconfigurations,metallbs,ipaddresspools,l2advertisements"
    before = versions(kinds)
    metallb("install", "--image=metallb:1", ADDRESSES, status=0, shows="MetalLB is ready")
    metallb("install", "--image=metallb:2", status=2, shows="upgrade.md")
    metallb("install", "--architecture=amd64", "--architecture=arm64", status=2, shows="upgrade.md")
    metallb("install", "--addresses=192.0.2.128/28", status=2, shows="edit ipaddresspool default")
    metallb("install", "-f", "-", input=WITH_CLASS, status=0, shows="--filename is ignored")
    assert versions(kinds) == before

    # A pool that has moved to BGP is not announced in layer 2 mode again.
    create(manifest("BGPAdvertisement", "routed", NAMESPACE, apiVersion="metallb.io/v1beta1"))
    kubectl("-n", NAMESPACE, "delete", "l2advertisement/default")
    metallb("install", ADDRESSES, status=0)
    assert not versions("l2advertisements")

    # An installation with a ready speaker may serve traffic although it is not available.
    set_status("metallb/metallb", {"conditions": []})
    create(workload("DaemonSet", "speaker", {"metallb.io/inventory": NAMESPACE}, namespace=NAMESPACE, account="speaker"))
    set_status("daemonset/speaker", {"numberReady": 1})
    metallb("install", "--image=metallb:2", "--timeout=0", status=2, shows="upgrade.md")

    # The objects equal the manifest's, and kubectl can upgrade them without a conflict.
    rendered = metallb("render", "install", "--image=metallb:1", "--architecture=amd64", status=0)
    kubectl("diff", "--server-side", "-f", "-", input=rendered)
    deployment = rendered.split("---\n")[-1].replace("metallb:1", "metallb:2")
    kubectl("apply", "--server-side", "--dry-run=server", "-f", "-", input=deployment)


def test_uninstall():
    """No operator runs, so the command must also remove the operator's objects."""
    for name, annotations in ("ours", {"metallb.io/ip-allocated-from-pool": "default"}), ("theirs", None):
        create(manifest("Service", name, NAMESPACE, annotations=annotations, spec={"type": "LoadBalancer", "ports": [{"port": 80}]}))
        set_status(f"service/{name}", {"loadBalancer": {"ingress": [{"ip": "192.0.2.240"}]}})
    create_crd("frrk8s.metallb.io", "v1beta1", "FRRConfiguration")
    # The objects of our speaker, of an upstream speaker, and of a user
    for name, labels in ("metallb-other", {"metallb.io/node": "other"}), ("metallb-worker", None), ("custom", None):
        spec = {"nodeSelector": {"matchLabels": {"kubernetes.io/hostname": "worker"}}}
        create(manifest("FRRConfiguration", name, NAMESPACE, labels, apiVersion="frrk8s.metallb.io/v1beta1", spec=spec))
    configuration = versions("ipaddresspools,bgpadvertisements")
    for reply in "", "\n", "n\n":
        assert "theirs" not in metallb("uninstall", input=reply, status=2, shows=f"{NAMESPACE}/ours")
    assert versions("metallbs")
    metallb("uninstall", input="y\n", status=0, shows="MetalLB is uninstalled")
    assert not versions("metallbs,deployments,daemonsets,roles,rolebindings,secrets,networkpolicies")
    assert "metallb" not in versions("clusterroles,clusterrolebindings,validatingwebhookconfigurations,services")
    assert versions("ipaddresspools,bgpadvertisements") == configuration
    assert versions("frrconfigurations").split()[::2] == ["FRRConfiguration/custom"]
    metallb("uninstall", status=0, shows="not installed")


def test_openshift():
    create_crd("route.openshift.io", "v1", "Route")
    metallb("install", "--timeout=0", status=2, shows="(OpenShift)")
    kubectl("diff", "--server-side", "-f", f"{bundle}/metallb-operator-openshift.yaml")


create(manifest("Node", "worker", labels={"kubernetes.io/arch": "amd64"}, status={"addresses": [{"type": "InternalIP", "address": "192.0.2.11"}]}))
test_obstacles()
test_architectures()
test_install()
test_uninstall()
test_openshift()
