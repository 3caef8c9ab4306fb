"""Runs all components under the ServiceAccounts of the shipped manifests, and checks the API server's audit log.

No request may be forbidden, and every permission must be used or be exempt in permissions.py.
"""

import collections
import itertools
import json
import re
import time

import pytest

from guarantees import permissions
from harness import NAMESPACE
from harness.api import API_ERRORS, metallb_object, new_object, owned_by, plural
from harness.commands import CommandError, run
from harness.control_plane import container_command
from harness.network import on
from harness.waiting import wait_until, wait_until_empty

pytestmark = [pytest.mark.ci, pytest.mark.control_plane(lan="198.18.0.1/24", arguments=["--enable-aggregator-routing"])]

NODE = "node-1"
# The status of the DaemonSet has this number, because the controller may not mark Pods with fewer speakers.
SPEAKER_COUNT = 3
SERVICE_COUNT = 50
# The number of seconds without a request that counts as rest. A poll with a longer interval is not detected.
REST_DURATION = 32
# How often a watch may be renewed during that time. A watch of an optional API that is not installed is retried with a backoff.
WATCH_LIMIT = 5
RBAC = "rbac.authorization.k8s.io/v1"
PEER = {"myASN": 64500, "peerASN": 64501, "peerAddress": "198.18.0.1"}
BIRD_CONFIGURATION = """router id 198.18.0.1; protocol device {}
    protocol bgp { local as 64501; neighbor range 198.18.0.0/24 as 64500; ipv4 { import all; export none; }; }"""
Pod = collections.namedtuple("Pod", "name address metrics_port process")


class Cluster:
    """Runs workloads in network namespaces, and reads their requests from the audit log."""

    def __init__(self, plane):
        self.plane = plane
        self.api = plane.api
        self.pods = []
        self._hosts = itertools.count(2)
        self._lines_read = 0
        self._requests = {}
        plane.create_node(NODE)

    def requests(self):
        """Returns the requests so far. Fails if one was forbidden, or if a component has exited."""
        for line in (self.plane.directory / "audit.log").read_text().split("\n")[self._lines_read : -1]:
            self._lines_read += 1
            event = json.loads(line)
            request = permissions.Request.parse(event)
            if request.status == 403:
                pytest.fail(f"forbidden: {request}")
            # A watch is logged both when it starts and when it ends.
            self._requests[event["auditID"]] = request
        for pod in self.pods:
            pod.process.require_running()
        return list(self._requests.values())

    def counts(self):
        return collections.Counter(f"{request.account} {request.verb} {request.resource}" for request in self.requests())

    def expect(self, *entries):
        wait_until_empty(lambda: permissions.expand(*entries) - set(self.counts()), f"the log has {entries}")

    def retry(self, request, *arguments, **options):
        """Repeats a request until it succeeds, because its CRD, webhook or object may not be ready yet."""

        def attempt():
            self.requests()
            return request(*arguments, **options) or True

        return wait_until(attempt, f"{request.__name__} succeeds", interval=0.3, tolerating=API_ERRORS)

    def configure(self, kind, name, **spec):
        self.retry(self.api.apply, metallb_object(kind, name, **spec))

    def start(self, kind, workload_name, **variables):
        """Runs the first container of a workload, with its arguments, its environment and a token that is bound to its Pod."""
        workload = self.retry(self.api.get, kind, workload_name, NAMESPACE)
        spec = workload["spec"]["template"]["spec"]
        container = spec["containers"][0]
        account = spec["serviceAccountName"]
        number = next(self._hosts)
        name = f"{account}-{number}"
        address = f"198.18.0.{number}"
        host = f"pod{number}"
        self.plane.network.add_host(host)
        self.plane.network.connect(host, f"{address}/24")
        # A speaker waits for a service proxy at startup, and recognizes Cilium by its interface.
        on(host, "ip link add cilium_host type bridge")
        self.plane.create_pod(name, NODE, address, workload=workload)

        command, env = container_command(workload, name, NODE, address)
        env["KUBECONFIG"] = self.plane.write_kubeconfig(name, account, pod=name)
        port = next(port["containerPort"] for port in container["ports"] if port["name"] == "metricshttps")
        self.pods.append(Pod(name, address, port, self.plane.start(name, command, env | variables, host)))
        self.retry(self.plane.mark_rolled_out, kind, workload_name, nodes=SPEAKER_COUNT)
        return self.pods[-1]

    def start_operator(self, **variables):
        operator = self.start("Deployment", "metallb-operator-controller-manager", **variables)
        webhook_server = self.start("Deployment", "metallb-operator-webhook-server")
        for service, pod in ("metallb-operator-webhook-service", operator), ("metallb-webhook-service", webhook_server):
            self.plane.create_endpoint(service, pod.address, NODE, [{"name": "", "port": 9443}], NAMESPACE)

    def stop(self, *pods):
        for pod in reversed(pods):
            self.pods.remove(pod)
            pod.process.stop()
            self.api.delete("Pod", pod.name, NAMESPACE, grace_period_seconds=0)

    def roll_out_until(self, request):
        """Reports all workloads as rolled out until the speakers use frr-k8s, and the operator has sent a request."""

        def is_done():
            for kind in "Deployment", "DaemonSet":
                for workload in self.api.list(kind, NAMESPACE):
                    self.plane.mark_rolled_out(kind, workload["metadata"]["name"], nodes=SPEAKER_COUNT)
            return self.counts()[request] and "frr-k8s" in str(self.api.get("DaemonSet", "speaker", NAMESPACE)["spec"])

        wait_until(is_done, f"the log has {request}", interval=0.5, tolerating=API_ERRORS)

    def wait_for_rest(self):
        """Waits for a period in which the components only renew their Leases and watches."""
        times = []

        def recent_requests():
            now = time.monotonic()
            found = [request for request in self.requests() if request.resource != "leases"]
            times.extend([now] * (len(found) - len(times)))
            recent = collections.Counter(request for request, seen in zip(found, times) if now - seen < REST_DURATION)
            return {request for request, count in recent.items() if not request.is_for_watch or count > WATCH_LIMIT}

        wait_until_empty(recent_requests, "the requests stop", 240)


def install(manifest):
    return json.loads(run(f"kubectl apply --server-side --validate=false -o json -f bundle/{manifest}"))["items"]


def metrics(pod):
    command = f"curl -sSfk -H 'Authorization: Bearer admin' https://{pod.address}:{pod.metrics_port}/metrics"
    return wait_until(lambda: run(command), f"{pod.name} serves metrics", interval=0.5, tolerating=CommandError)


def check_startup_and_rest(cluster):
    """Starts the controller and a speaker with existing Services."""
    spec = {"type": "LoadBalancer", "ports": [{"port": 80}]}
    for number in range(SERVICE_COUNT):
        cluster.plane.create_endpoint(f"web-{number}", "10.244.0.2", NODE)
        cluster.api.apply(new_object("v1", "Service", f"web-{number}", spec=spec))
    cluster.configure("MetalLB", "metallb")
    cluster.configure("IPAddressPool", "pool", addresses=["198.18.0.128/26"])
    cluster.configure("L2Advertisement", "all")
    controller = cluster.start("Deployment", "controller")
    wait_until(lambda: cluster.counts()["controller update services/status"] >= SERVICE_COUNT, "all Services have addresses")
    speaker = cluster.start("DaemonSet", "speaker")
    wait_until(lambda: cluster.counts()["speaker update servicel2statuses/status"] >= SERVICE_COUNT, "all are announced")

    # Count the reconciles now, because timers add to them. The speaker also counts the events for each address and status write.
    # Rounding down leaves room for work that does not depend on the number of Services.
    for pod, limit in (controller, 1), (speaker, 4):
        reconciles = float(re.search(r"\nmetallb_k8s_client_updates_total (\S+)", metrics(pod))[1])
        assert reconciles // SERVICE_COUNT <= limit, pod.name
    cluster.wait_for_rest()
    writes = "controller update services/status", "speaker create servicel2statuses", "speaker update servicel2statuses/status"
    limits = dict.fromkeys(permissions.expand(*writes, "controller,speaker create events"), 1)
    for request, count in cluster.counts().items():
        assert request.endswith("leases") or count // SERVICE_COUNT <= limits.get(request, 0), request


def configure_every_kind(cluster):
    api = cluster.api
    cluster.configure("BFDProfile", "fast")
    selectors = {"namespaceSelectors": [{"matchLabels": {"team": "edge"}}]}
    gateways = {"serviceAllocation": selectors, "extensions": {"announceForClasses": ["example.org/gateway"]}}
    for kind, spec, edit in [
        ("Community", {}, {"communities": [{"name": "edge", "value": "64500:1"}]}),
        ("L2Advertisement", {}, {"ipAddressPools": ["pool"]}),
        ("BGPAdvertisement", {}, {"ipAddressPools": ["pool"]}),
        ("BGPPeer", PEER, {"holdTime": "30s"}),
        ("AddressPool", {"protocol": "layer2", "addresses": ["198.18.0.192/28"]}, {"autoAssign": False}),
        ("IPAddressPool", {"addresses": ["198.18.0.208/28"]}, gateways),
    ]:
        cluster.configure(kind, kind.lower(), **spec)
        # The operator removes this annotation from an edited resource that has no conflict.
        cluster.retry(
            api.patch, kind, kind.lower(), spec=edit, metadata={"annotations": {"metallb.io/lost-conflict": f"{kind}/a"}}
        )
        cluster.expect(f"manager-account patch {plural(kind)}")
    api.patch("IPAddressPool", "pool", spec={"avoidBuggyIPs": True, "extensions": {"retainFor": "1h", "localSharing": "Enabled"}})
    cluster.expect("controller patch configmaps", "speaker watch namespaces")
    api.delete("Service", "web-0")
    api.delete("BGPPeer", "bgppeer")
    cluster.expect("speaker delete servicel2statuses")


def imitate_openshift(plane):
    for kind in "PodMonitor", "ServiceMonitor", "PrometheusRule":
        plane.define("monitoring.coreos.com/v1", kind)
    for kind in "APIServer", "ClusterOperator", "Infrastructure":
        plane.define("config.openshift.io/v1", kind, "Cluster")
    for group, kind in ("operator", "Network"), ("route", "Route"), ("security", "SecurityContextConstraints"):
        plane.define(f"{group}.openshift.io/v1", kind, "Cluster")
    plane.define("k8s.ovn.org/v1", "EgressIP", "Cluster")
    plane.api.apply(new_object("operator.openshift.io/v1", "Network", "cluster"))


def create_upstream_leftovers(api):
    rules = [{"apiGroups": ["metallb.io"], "resources": ["bgppeers"], "verbs": ["get"]}]
    api.apply(new_object(RBAC, "Role", "controller", NAMESPACE, rules=rules))
    subjects = [{"kind": "ServiceAccount", "name": "controller", "namespace": NAMESPACE}]
    for kind, name, namespace in ("Role", "controller", NAMESPACE), ("ClusterRole", "metallb-system:controller", None):
        api.apply(new_object(RBAC, f"{kind}Binding", name, namespace, subjects=subjects, roleRef={"kind": kind, "name": name}))
    account = new_object("v1", "ServiceAccount", "metrics-reader", NAMESPACE)
    account["metadata"] |= owned_by(api.get("MetalLB", "metallb"))
    api.apply(account)


def use_optional_features(cluster):
    """Returns the binding that the operator creates for the handling of failed nodes."""
    cluster.start_operator(DEPLOY_PODMONITORS="true", DEPLOY_PROMETHEUSRULES="true")
    extensions = {"failover": {"detection": "Fast", "failedNodePods": "MarkNotReady"}}
    cluster.retry(cluster.api.patch, "MetalLB", "metallb", spec={"bgpBackend": "frr-k8s", "extensions": extensions})

    def find_binding():
        cluster.retry(cluster.plane.mark_rolled_out, "DaemonSet", "speaker", nodes=SPEAKER_COUNT)
        return cluster.api.find("ClusterRoleBinding", "metallb-node-failure")

    binding = wait_until(find_binding, "the operator has created the binding", interval=0.5)
    cluster.roll_out_until("manager-account delete rolebindings")
    cluster.expect("manager-account patch podmonitors,prometheusrules,validatingwebhookconfigurations")
    cluster.stop(*cluster.pods)
    return binding


def switch_bgp_backends(cluster):
    """Changes to OpenShift's frr-k8s, lets a native speaker take over its session, and removes the peer."""
    api = cluster.api
    cluster.start_operator(DEPLOY_FRRK8S_FROM_CNO="true")
    spec = {"bgpBackend": "frr-k8s-external", "frrk8sConfig": {"namespace": NAMESPACE}}
    cluster.retry(api.patch, "MetalLB", "metallb", spec=spec)
    cluster.roll_out_until("manager-account delete validatingwebhookconfigurations")
    speaker = cluster.start("DaemonSet", "speaker")
    controller = cluster.start("Deployment", "controller")
    cluster.expect("speaker create frrconfigurations")
    cluster.configure("BGPPeer", "bgppeer", **PEER)
    cluster.expect("speaker update frrconfigurations", "controller create secrets")
    cluster.expect("manager-account patch networks,servicemonitors")
    cluster.stop(speaker)

    cluster.plane.start_bird(BIRD_CONFIGURATION)
    speaker = cluster.start("DaemonSet", "speaker", METALLB_BGP_TYPE="native")
    cluster.expect("speaker delete frrconfigurations", "speaker update bgpsessionstates/status,servicebgpstatuses/status")
    wait_until(lambda: " 1/1 " in run(f"kubectl -n {NAMESPACE} get bgppeers"), "the peer shows its session", interval=0.5)
    api.delete("BGPPeer", "bgppeer")
    api.delete("Service", "web-1")
    cluster.expect("speaker delete bgpsessionstates,servicebgpstatuses", "controller watch egressips,infrastructures")
    cluster.stop(controller, speaker)


def test_components_use_exactly_their_permissions_and_send_no_requests_at_rest(control_plane):
    api = control_plane.api
    cluster = Cluster(control_plane)
    granted = permissions.granted(install("metallb-operator.yaml"))
    cluster.start_operator()
    check_startup_and_rest(cluster)
    configure_every_kind(cluster)
    for pod in cluster.pods:
        metrics(pod)
    cluster.stop(*cluster.pods)

    imitate_openshift(control_plane)
    objects = install("metallb-operator-openshift.yaml")
    create_upstream_leftovers(api)
    api.delete("Secret", namespace=NAMESPACE)
    objects.append(use_optional_features(cluster))
    switch_bgp_backends(cluster)
    labels = {"metallb.io/node": "removed"}
    api.apply(new_object("frrk8s.metallb.io/v1beta1", "FRRConfiguration", "metallb-removed", NAMESPACE, labels))
    cluster.configure("BGPPeer", "bgppeer", **PEER)
    api.delete("MetalLB", "metallb")

    granted |= permissions.granted(objects)
    assert permissions.EXEMPT <= set(map(str, granted)), "an exemption matches no permission"
    wait_until_empty(lambda: permissions.unused(granted, cluster.requests()), "every permission is used")
