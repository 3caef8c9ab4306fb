#!/usr/bin/env python3
"""Runs all components under the ServiceAccounts of the shipped manifests, and checks the API server's audit log.

    hack/isolate Tests/EndToEndTests/Audit/scenario.py BINARY

No request may be forbidden, and every permission must be used or be exempt in permissions.py. The scenario also counts the
requests at startup and at rest.
"""
import collections
import os
import pathlib
import re
import sys
import time

sys.dont_write_bytecode = True
import permissions
from cluster import (
    NAMESPACE, NODE, Pod, api, apply, define, install, mark_rolled_out, owned_by, patch, path_of, plural, requests, set_endpoint,
    start, start_control_plane, wait_until)

BINARY = os.path.abspath(sys.argv[1])
SERVICE_COUNT = 50
# The number of seconds without a request that counts as rest. A poll with a longer interval is not detected.
REST_DURATION = 32
# How often a watch may be renewed during that time. A watch of an optional API that is not installed is retried with a backoff.
WATCH_LIMIT = 5
V1BETA1 = "metallb.io/v1beta1"
RBAC = "rbac.authorization.k8s.io/v1"
PEER = {"myASN": 64500, "peerASN": 64501, "peerAddress": "198.18.0.1"}
METALLB = path_of(V1BETA1, "MetalLB", "metallb")
CONTROLLER = path_of("apps/v1", "Deployment", "controller")
SPEAKER = path_of("apps/v1", "DaemonSet", "speaker")


def counts():
    return collections.Counter(f"{request.account} {request.verb} {request.resource}" for request in requests())


def wait_until_empty(description, find):
    def is_empty():
        if found := find():
            raise OSError(", ".join(sorted(found)))
        return True
    wait_until(description, is_empty)


def expect(*entries):
    wait_until_empty("these requests are sent", lambda: permissions.expand(*entries) - set(counts()))


def start_installation(**operator_variables):
    operator = Pod(BINARY, path_of("apps/v1", "Deployment", "metallb-operator-controller-manager"), **operator_variables)
    webhook_server = Pod(BINARY, path_of("apps/v1", "Deployment", "metallb-operator-webhook-server"))
    set_endpoint("metallb-operator-webhook-service", operator.address, 9443)
    set_endpoint("metallb-webhook-service", webhook_server.address, 9443)
    return [operator, webhook_server]


def create_service(name):
    set_endpoint(name, "10.244.0.2", 80)
    return apply("v1", "Service", name, spec={"type": "LoadBalancer", "ports": [{"port": 80}]})


def wait_for_rest():
    """Waits for a period in which the components only renew their Leases and watches."""
    times = []

    def recent_requests():
        now = time.monotonic()
        found = [request for request in requests() if request.resource != "leases"]
        times.extend([now] * (len(found) - len(times)))
        recent = collections.Counter(request for request, seen in zip(found, times) if now - seen < REST_DURATION)
        return {str(request) for request, count in recent.items() if not request.is_for_watch or count > WATCH_LIMIT}
    wait_until_empty("these requests stop", recent_requests)


def check_startup_and_rest():
    """Starts the controller and a speaker with existing Services, and returns their Pods."""
    apply(V1BETA1, "MetalLB", "metallb")
    apply(V1BETA1, "IPAddressPool", "pool", spec={"addresses": ["198.18.0.128/26"]})
    apply(V1BETA1, "L2Advertisement", "all")
    for number in range(SERVICE_COUNT):
        create_service(f"web-{number}")
    controller = Pod(BINARY, CONTROLLER)
    wait_until("all Services have addresses", lambda: counts()["controller update services/status"] >= SERVICE_COUNT)
    speaker = Pod(BINARY, SPEAKER)
    wait_until("all Services are announced", lambda: counts()["speaker update servicel2statuses/status"] >= SERVICE_COUNT)
    # Count the reconciles now, because timers add to them.
    found = {}
    for name, pod in ("controller", controller), ("speaker", speaker):
        found[f"{name} reconciles"] = float(re.search(r"\nmetallb_k8s_client_updates_total (\S+)", pod.metrics())[1])
    wait_for_rest()
    found |= {name: count for name, count in counts().items() if not name.endswith("leases")}
    limits = dict.fromkeys(permissions.expand(
        "controller update services/status", "controller,speaker create events", "speaker create servicel2statuses",
        "speaker update servicel2statuses/status"), 1)
    # The speaker's counter also includes the events for each address and status write, whose batching depends on timing.
    limits |= {"controller reconciles": 1, "speaker reconciles": 4}
    # Rounding down leaves room for work that does not depend on the number of Services.
    excess = {name: count for name, count in found.items() if count // SERVICE_COUNT > limits.get(name, 0)}
    print(f"work for {SERVICE_COUNT} Services:", {name: found.get(name) for name in sorted(limits)})
    assert not excess, f"too much work for {SERVICE_COUNT} Services: {excess}"
    return [speaker, controller]


def configure_every_kind():
    apply(V1BETA1, "BFDProfile", "fast")
    gateways = {"serviceAllocation": {"namespaceSelectors": [{"matchLabels": {"team": "edge"}}]},
                "extensions": {"announceForClasses": ["example.org/gateway"]}}
    for version, kind, spec, edit in [
        ("v1beta1", "Community", {}, {"communities": [{"name": "edge", "value": "64500:1"}]}),
        ("v1beta1", "L2Advertisement", {}, {"ipAddressPools": ["pool"]}),
        ("v1beta1", "BGPAdvertisement", {}, {"ipAddressPools": ["pool"]}),
        ("v1beta2", "BGPPeer", PEER, {"holdTime": "30s"}),
        ("v1beta1", "AddressPool", {"protocol": "layer2", "addresses": ["198.18.0.192/28"]}, {"autoAssign": False}),
        ("v1beta1", "IPAddressPool", {"addresses": ["198.18.0.208/28"]}, gateways),
    ]:
        # The operator removes this annotation from an edited resource that has no conflict.
        path = apply(f"metallb.io/{version}", kind, kind.lower(), spec=spec)
        patch(path, spec=edit, metadata={"annotations": {"metallb.io/lost-conflict": "true"}})
        expect(f"manager-account patch {plural(kind)}")
    patch(path_of(V1BETA1, "IPAddressPool", "pool"), spec={"avoidBuggyIPs": True, "extensions": {"retainFor": "1h", "localSharing": "Enabled"}})
    expect("controller patch configmaps", "speaker watch namespaces")
    api("DELETE", path_of("v1", "Service", "web-0"))
    api("DELETE", path_of("metallb.io/v1beta2", "BGPPeer", "bgppeer"))
    expect("speaker delete servicel2statuses")


def create_upstream_leftovers():
    subjects = [{"kind": "ServiceAccount", "name": "controller", "namespace": NAMESPACE}]
    apply(RBAC, "Role", "controller", rules=[{"apiGroups": ["metallb.io"], "resources": ["bgppeers"], "verbs": ["get"]}])
    apply(RBAC, "RoleBinding", "controller", subjects=subjects, roleRef={"kind": "Role", "name": "controller"})
    name = "metallb-system:controller"
    apply(RBAC, "ClusterRoleBinding", name, None, subjects=subjects, roleRef={"kind": "ClusterRole", "name": name})
    owned = owned_by(api("GET", METALLB))
    apply("v1", "ServiceAccount", "metrics-reader", metadata=owned)


def run_native_bgp():
    """Runs a speaker that takes over its session from frr-k8s, and then removes the peer."""
    pathlib.Path("bird.conf").write_text("""router id 198.18.0.1; protocol device {}
        protocol bgp { local as 64501; neighbor range 198.18.0.0/24 as 64500; ipv4 { import all; export none; }; }""")
    start("bird", ["bird", "-f", "-c", "bird.conf", "-s", "bird.socket"])
    speaker = Pod(BINARY, SPEAKER, METALLB_BGP_TYPE="native")
    expect("speaker delete frrconfigurations", "speaker update bgpsessionstates/status,servicebgpstatuses/status")
    api("DELETE", path_of("metallb.io/v1beta2", "BGPPeer", "bgppeer"))
    api("DELETE", path_of("v1", "Service", "web-1"))
    expect("speaker delete bgpsessionstates,servicebgpstatuses")
    speaker.stop()


def run_on_kubernetes():
    """Runs the default installation, and returns its permissions."""
    objects = install("metallb-operator.yaml")
    pods = start_installation()
    pods = check_startup_and_rest() + pods
    configure_every_kind()
    for pod in pods:
        pod.metrics()
        pod.stop()
    return permissions.granted(objects)


def run_on_openshift():
    """Runs an installation with the optional features and APIs, removes it, and returns its permissions."""
    for kind in "PodMonitor", "ServiceMonitor", "PrometheusRule":
        define("monitoring.coreos.com", kind, "Namespaced")
    for kind in "APIServer", "ClusterOperator", "Infrastructure":
        define("config.openshift.io", kind)
    define("k8s.ovn.org", "EgressIP")
    define("operator.openshift.io", "Network")
    define("route.openshift.io", "Route")
    define("security.openshift.io", "SecurityContextConstraints")
    apply("operator.openshift.io/v1", "Network", "cluster", None)
    objects = install("metallb-operator-openshift.yaml")
    create_upstream_leftovers()
    for secret in api("GET", path_of("v1", "Secret", ""))["items"]:
        api("DELETE", path_of("v1", "Secret", secret["metadata"]["name"]))

    installation = start_installation(DEPLOY_PODMONITORS="true", DEPLOY_PROMETHEUSRULES="true")
    patch(METALLB, spec={"bgpBackend": "frr-k8s", "extensions": {"failover": {"detection": "Fast", "failedNodePods": "MarkNotReady"}}})
    objects.append(api("GET", path_of(RBAC, "ClusterRoleBinding", "metallb-node-failure", None)))

    def roll_out():
        for kind in "Deployment", "DaemonSet":
            for workload in api("GET", path_of("apps/v1", kind, ""))["items"]:
                mark_rolled_out(path_of("apps/v1", kind, workload["metadata"]["name"]))
        return "frr-k8s" in str(api("GET", SPEAKER)["spec"]) and counts()["manager-account delete rolebindings"]
    wait_until("the workloads use frr-k8s", roll_out)
    expect("manager-account patch podmonitors,prometheusrules,validatingwebhookconfigurations")
    for pod in installation:
        pod.stop()

    start_installation(DEPLOY_FRRK8S_FROM_CNO="true")
    patch(METALLB, spec={"bgpBackend": "frr-k8s-external", "frrk8sConfig": {"namespace": NAMESPACE}})
    wait_until("the operator removes frr-k8s", lambda: roll_out() and counts()["manager-account delete validatingwebhookconfigurations"])
    speaker = Pod(BINARY, SPEAKER)
    controller = Pod(BINARY, CONTROLLER)
    expect("speaker create frrconfigurations")
    apply("metallb.io/v1beta2", "BGPPeer", "bgppeer", spec=PEER)
    expect("speaker update frrconfigurations", "controller create secrets", "manager-account patch networks,servicemonitors")
    speaker.stop()
    run_native_bgp()
    expect("controller watch egressips,infrastructures")
    controller.stop()
    apply("frrk8s.metallb.io/v1beta1", "FRRConfiguration", "metallb-removed", metadata={"labels": {"metallb.io/node": "removed"}})
    api("DELETE", METALLB)
    return permissions.granted(objects)


try:
    start_control_plane()
    node = apply("v1", "Node", NODE, None, metadata={"labels": {"kubernetes.io/hostname": NODE}})
    patch(f"{node}/status", status={"conditions": [{"type": "Ready", "status": "True"}]})
    granted = run_on_kubernetes() | run_on_openshift()
    wait_until_empty("these permissions are used", lambda: permissions.unused(granted, requests()))
    print(f"checked {len(granted)} permissions against {len(requests())} requests")
except AssertionError:
    for log in sorted(pathlib.Path().glob("*.log")):
        print(f"{log}:", *log.read_text().splitlines()[-10:], sep="\n  ")
    raise
