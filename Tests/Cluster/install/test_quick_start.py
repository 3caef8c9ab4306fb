"""The smoke tests: install MetalLB, expose a Service from an AddressPool, do the same as on OpenShift, and uninstall."""

import os

import pytest

from harness import ADDRESS_RECORD, IMAGE_ARCHIVE, NAMESPACE, ROOT, guide
from harness.commands import run
from harness.installation import EXAMPLE_RANGE, Installation
from harness.openshift import ASSIGNED_UID, REQUIRED_SCC, simulated_openshift
from harness.traffic import fetch, wait_until_serving
from harness.waiting import wait_until

pytestmark = [pytest.mark.smoke, pytest.mark.lab(nodes=2)]
QUICK_START = "docs/getting-started/quick-start.md"


def object_names():
    """Returns the objects of every kind in MetalLB's namespace or in no namespace, except those that Kubernetes records."""
    kinds = "$(kubectl api-resources --verbs=list -o name | grep -vE '^(events|ipaddresses|componentstatuses)\\b' | paste -sd,)"
    return {line.split()[0] for line in run(f"kubectl -n {NAMESPACE} get --no-headers {kinds}").splitlines() if line}


def expose_service(lab):
    run(guide.commands("README.md", "Expose a Service").replace(EXAMPLE_RANGE, lab.ranges[4]))
    assert lab.api.wait_for_addresses("web") == [lab.address()]
    wait_until_serving([lab.address()])
    wait_until(lambda: len(lab.responders(lab.address())) == 1, "exactly one node replies to ARP", 30)


def test_the_readme_installs_metallb_exposes_a_service_and_leaves_nothing_behind(empty_lab):
    lab = empty_lab
    _build_image, install = guide.sections("README.md")["Install on a cluster"]
    install_operator, create_resource, wait = install.partition("kubectl apply -f samples/metallb.yaml")
    run(install_operator)
    wait_until(lambda: lab.api.list("Lease", NAMESPACE), "the operator is the leader")
    # The operator creates the first ConfigMap for its webhook server.
    original = object_names() | {"configmap/metallb-tls-config", f"configmap/{ADDRESS_RECORD}"}
    run(create_resource + wait)
    speakers = lab.node_processes("speaker")
    assert len(speakers) == len(lab.nodes)
    for pid in speakers:
        is_packaged_image = os.path.exists(f"/proc/{pid}/root/usr/share/metallb/contents.spdx.json")
        assert is_packaged_image == bool(IMAGE_ARCHIVE), "the image in METALLB_IMAGE_ARCHIVE needs the name in the manifest"

    expose_service(lab)
    guide.assert_readme_shows("Expose a Service", guide.with_example_address(run("kubectl get service web"), lab.address()))
    assert object_names() - original >= {"deployment.apps/controller", "daemonset.apps/speaker"}

    # The reader continues with the quick start, while the README's pool and Service still exist.
    run(guide.commands(QUICK_START, "Keep an existing pool"))
    run(guide.commands(QUICK_START, "4. Create a Service"))
    assert not lab.api.list("IPAddressPool", NAMESPACE)
    assert lab.api.wait_for_addresses("web") == [lab.address()]

    def nothing_remains():
        assert object_names() - original == set()
        return True

    run(guide.commands("README.md", "Uninstall"))
    wait_until(lambda: not lab.node_processes("speaker"), "the speakers have exited")
    wait_until(nothing_remains, "only the operator remains", interval=1, tolerating=AssertionError)


def test_on_openshift_pods_run_as_an_assigned_user_and_serve_until_the_resource_is_deleted(lab, tmp_path):
    with simulated_openshift(lab, tmp_path) as platform:
        Installation(lab, manifest=platform + (ROOT / "bundle/metallb-operator-openshift.yaml").read_text())
    expose_service(lab)

    unprivileged = lab.api.list("Pod", NAMESPACE, "component!=speaker")
    assert len(unprivileged) == 3
    for pod in unprivileged:
        assert {os.stat(f"/proc/{pid}").st_uid for pid in lab.pod_processes(pod)} == {ASSIGNED_UID}, pod["metadata"]["name"]
        assert pod["spec"]["securityContext"]["fsGroup"] == ASSIGNED_UID

    speaker = lab.api.get("DaemonSet", "speaker", NAMESPACE)["spec"]["template"]
    name = speaker["metadata"]["annotations"][REQUIRED_SCC]
    constraints = lab.api.get("SecurityContextConstraints", name)
    assert constraints["allowHostNetwork"] and constraints["allowHostPorts"]
    assert constraints["allowedCapabilities"] == speaker["spec"]["containers"][0]["securityContext"]["capabilities"]["add"]
    run(f"kubectl -n {NAMESPACE} auth can-i use securitycontextconstraints/{name} --as system:serviceaccount:{NAMESPACE}:speaker")

    # Unlike in the README, the Service and the pool remain.
    run(guide.commands("docs/installation/uninstall.md", "Remove the controller and the speakers"))
    wait_until(lambda: not lab.api.list("SecurityContextConstraints"), "the SCC is gone")
    wait_until(lambda: not lab.api.list("Pod", NAMESPACE, "component in (speaker, controller)"), "the Pods are gone")
    assert not lab.responders(lab.address())
    assert not fetch(lab.address(), as_new_client=True)
