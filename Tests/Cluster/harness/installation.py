"""Installs MetalLB on a lab, and creates pools and Services."""

import dataclasses
import os
import re
import signal
from collections.abc import Iterable
from typing import Any

import yaml

from harness import ADDRESS_RECORD, NAMESPACE, ROOT, UPSTREAM
from harness.aliases import JSONObject
from harness.api import API_ERRORS, condition, metallb_object
from harness.cli import CLI
from harness.commands import run
from harness.faults import EXCLUSION_LABEL, send
from harness.lab import ROUTED, Lab
from harness.traffic import wait_until_serving
from harness.waiting import wait_until

# The range in the samples and the guide, which stands for the user's addresses.
EXAMPLE_RANGE = "192.0.2.240-192.0.2.250"
# The `spec.extensions` for tests that detect a move by its resets, which connection handover would prevent.
WITHOUT_HANDOVER = {"failover": {"connections": "Reset"}}
# The webhooks reject the deletion of an object that an earlier kind in this list refers to.
CONFIGURATION_KINDS = [
    "L2Advertisement",
    "BGPAdvertisement",
    "BGPPeer",
    "BFDProfile",
    "IPAddressPool",
    "AddressPool",
    "Community",
]


def operator_manifest(implementation: str = "ours") -> str:
    """Returns the shipped manifest. For `upstream`, the operator deploys the upstream release of the current lab."""
    manifest = (ROOT / "bundle/metallb-operator.yaml").read_text()
    if implementation == "upstream":
        assert UPSTREAM, "set METALLB_UPSTREAM to a directory with upstream's controller and speaker binaries"
        for component in "controller", "speaker":
            image = f"localhost/{component}:{os.environ['LAB_UPSTREAM_VERSION']}"
            manifest, count = re.subn(rf"(name: {component.upper()}_IMAGE\n *value: ).*", rf"\g<1>{image}", manifest)
            assert count == 1
        manifest = re.sub(r"( *)- name: SPEAKER_IMAGE", r'\1- {name: UPSTREAM_IMAGES, value: "true"}\n\g<0>', manifest)
    return manifest


def advertised_pool(name: str, address: str) -> tuple[JSONObject, JSONObject]:
    """Returns a pool with one IPv4 address, and its L2Advertisement."""
    pool = metallb_object("IPAddressPool", name, addresses=[f"{address}/32"], autoAssign=False)
    return pool, metallb_object("L2Advertisement", name, ipAddressPools=[name])


def outdated_pool_crd() -> JSONObject:
    """Returns a CRD for IPAddressPools that, like upstream's before 0.15, has no extensions and no fields in its status."""
    definition = yaml.safe_load((ROOT / "crds/ipaddresspools.yaml").read_text())
    fields = definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]
    del fields["spec"]["properties"]["extensions"]
    fields["status"] = {"type": "object"}
    return definition


def reset(lab: Lab, keeps_operator: bool) -> None:
    """Removes what the previous test left in the cluster, the router and the client."""
    lab.stop_sharing()
    api = lab.api
    for node in lab.nodes:
        api.patch("Node", node, metadata={"labels": {EXCLUSION_LABEL: None}}, spec={"unschedulable": None})
    wait_until(lambda: all(condition(node, "Ready")["status"] == "True" for node in api.list("Node")), "all nodes are ready")
    api.delete("Service", labels="provider!=kubernetes")
    api.delete("Deployment")
    api.delete("MetalLB")
    if keeps_operator:
        for kind in CONFIGURATION_KINDS:
            wait_until(lambda: api.delete(kind) or not api.list(kind), f"no {kind} remains", tolerating=API_ERRORS)
        for kind in "DaemonSet", "ServiceL2Status", "ServiceBGPStatus":
            wait_until(lambda: not api.list(kind, NAMESPACE), f"no {kind} remains")
        wait_until(lambda: not api.list("Pod", NAMESPACE, "component in (speaker, controller)"), "the workloads are gone")
        api.delete("ConfigMap", ADDRESS_RECORD, NAMESPACE)
        # A fault of the previous test can have stopped the operator or the webhook server.
        wait_until(
            lambda: all(item["status"].get("readyReplicas") for item in api.list("Deployment", NAMESPACE)), "the operator runs"
        )
    elif api.list("CustomResourceDefinition") or api.find("Namespace", NAMESPACE):
        # Kubernetes deletes a namespace much sooner if its Pods are already gone.
        for kind in "Deployment", "DaemonSet":
            api.delete(kind, namespace=NAMESPACE)
        run("kubectl delete --ignore-not-found --wait=false -f -", input=lab.installed_manifest or operator_manifest())
        api.delete("CustomResourceDefinition")
        wait_until(lambda: not (api.find("Namespace", NAMESPACE) or api.list("CustomResourceDefinition")), "MetalLB is gone", 180)
    if not keeps_operator:
        lab.installed_manifest = None
    wait_until(lambda: not api.list("Pod"), "the Pods of the previous test are gone")
    for namespace in "default", NAMESPACE:
        api.delete("Event", namespace=namespace)
    lab.forget_connections()
    lab.birdc('restart "bgp*"')
    run("ip neighbour flush all")


@dataclasses.dataclass
class Services:
    """The addresses of the Services `web` (layer 2) and `routed` (BGP), IPv4 first."""

    layer2: list
    routed: list
    # The node that announces the layer 2 addresses while all nodes are healthy.
    owner: str

    @property
    def address(self) -> str:
        return self.layer2[0]

    @property
    def addresses(self) -> list[str]:
        return self.layer2 + self.routed


class Installation:
    """A new controller and new speakers, without pools or Services. Use it within `Lab.as_client`.

    Installing the operator takes longer than most tests, so an operator from the same manifest is reused.
    """

    speaker_labels = "component=speaker"
    speaker_workload = "daemonset/speaker"

    def __init__(
        self, lab: Lab, implementation: str = "ours", extensions: JSONObject | None = None, manifest: str | None = None
    ) -> None:
        self.attach(lab, implementation)
        manifest = manifest or operator_manifest(implementation)
        reset(lab, keeps_operator=lab.installed_manifest == manifest)
        if not lab.installed_manifest:
            self.apply_manifest(manifest)
        resource = yaml.safe_load((ROOT / "samples/metallb.yaml").read_text())
        self.api.apply(resource | ({"spec": {"extensions": extensions}} if extensions else {}))
        self.wait_until_available()

    def attach(self, lab: Lab, implementation: str) -> None:
        """Initializes the object without installing anything."""
        self.lab = lab
        self.api = lab.api
        self.cli = CLI()
        self.implementation = implementation

    def apply_manifest(self, manifest: str) -> None:
        """Installs or replaces the operator, and waits for it and its webhooks."""
        run("kubectl apply --server-side --force-conflicts -f -", input=manifest)
        self.lab.installed_manifest = manifest
        run(f"kubectl -n {NAMESPACE} rollout status deployment --timeout=3m")

    def start_upgrade(self, manifest: str) -> str:
        """Replaces the operator, waits until it has set the images of both workloads, and returns the speaker's image."""
        self.apply_manifest(manifest)
        for kind, name in ("Deployment", "controller"), ("DaemonSet", "speaker"):
            image = re.search(rf"name: {name.upper()}_IMAGE\n *value: (.*)", manifest)[1]

            def has_image():
                return self.api.get(kind, name, NAMESPACE)["spec"]["template"]["spec"]["containers"][0]["image"] == image

            wait_until(has_image, f"the {name} has the image {image}", 240)
        return image

    def upgrade(self, manifest: str) -> None:
        self.start_upgrade(manifest)
        self.wait_until_available()

    def wait_for_pods(self) -> None:
        run(f"kubectl -n {NAMESPACE} rollout status deployment,daemonset --timeout=4m")

    def wait_until_available(self) -> None:
        """Waits until the operator has applied the current MetalLB resource, and the workloads have rolled out."""

        def is_available():
            resource = self.api.get("MetalLB", "metallb")
            available = condition(resource, "Available")
            return available.get("status") == "True" and available["observedGeneration"] == resource["metadata"]["generation"]

        wait_until(is_available, "MetalLB is available", 180)
        run(f"kubectl -n {NAMESPACE} rollout status daemonset/speaker deployment/controller --timeout=3m")

    def set_extensions(self, **fields: Any) -> None:
        self.api.patch("MetalLB", "metallb", spec={"extensions": fields})
        self.wait_until_available()

    def create_layer2_pool(self) -> None:
        self.api.apply(
            metallb_object("IPAddressPool", "layer2", addresses=list(self.lab.ranges.values())),
            metallb_object("L2Advertisement", "layer2", ipAddressPools=["layer2"]),
        )

    def create_bgp_pool(self, **peer: Any) -> None:
        """Creates the pool `bgp` and the peer `router`. `peer` overrides fields of the BGPPeer."""
        spec = {"myASN": 64513, "peerASN": 64512, "holdTime": "9s", "peerAddress": self.lab.host_address("router")}
        prefixes = [ROUTED[4]]
        # Upstream's native backend has neither IPv6 nor graceful restart.
        if self.implementation == "ours":
            prefixes.append(ROUTED[6])
            # A busy machine can take longer than the default restart time to start a Pod.
            spec |= {"dualStackAddressFamily": True, "extensions": {"gracefulRestartTime": "45s"}}
        self.api.apply(
            metallb_object("IPAddressPool", "bgp", addresses=prefixes, avoidBuggyIPs=True, autoAssign=False),
            metallb_object("BGPAdvertisement", "bgp", ipAddressPools=["bgp"]),
            metallb_object("BGPPeer", "router", **{name: value for name, value in (spec | peer).items() if value is not None}),
        )

    def serve_from_two_nodes(self) -> tuple[list[str], list[str]]:
        """Deploys two Pods behind Services with the policy `Local`. Returns their layer 2 addresses and their BGP addresses."""
        self.deploy("rolling", 2, lifecycle={"preStop": {"sleep": {"seconds": 5}}})
        layer2, routed = (self.expose(f"rolling-{pool}", pool, "Local", app="rolling") for pool in ("layer2", "bgp"))
        return layer2, routed

    def replace_both_pods(self) -> None:
        """Updates the Deployment of `serve_from_two_nodes`. On three nodes, nodes then lose their last Pod."""
        run("kubectl rollout restart deployment/rolling; kubectl rollout status deployment/rolling --timeout=3m")
        wait_until(lambda: len(self.api.list("Pod", labels="app=rolling")) == 2, "the old Pods are gone")

    def deploy(
        self, name: str = "web", replicas: int | None = None, volumes: Iterable[JSONObject] = (), **container: Any
    ) -> None:
        """Runs the lab's HTTP server, with at most one Pod on each node and by default on all. Waits until the Pods are ready."""
        selector = {"matchLabels": {"app": name}}
        anti_affinity = [{"labelSelector": selector, "topologyKey": "kubernetes.io/hostname"}]
        defaults = {
            "name": "web",
            "image": "docker.io/lab/echo:1",
            "args": ["--host", "::"],
            # Without a request, the server would be the first process to be starved of CPU time.
            "resources": {"requests": {"cpu": "200m"}},
            "readinessProbe": {"httpGet": {"port": 8080}, "periodSeconds": 1, "timeoutSeconds": 30},
        }
        pod = {
            "containers": [defaults | container],
            "volumes": list(volumes),
            "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": anti_affinity}},
        }
        spec = {
            "replicas": replicas or len(self.lab.nodes),
            "selector": selector,
            "strategy": {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": pod},
        }
        self.api.apply({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec})
        run(f"kubectl rollout status deployment/{name} --timeout=3m")

    def create_service(
        self, name: str, pool: str | None = None, policy: str | None = "Cluster", app: str = "web", **spec: Any
    ) -> None:
        """Creates a load balancer for the Deployment `app`. `spec` overrides fields of the Service."""
        defaults = {
            "type": "LoadBalancer",
            "selector": {"app": app},
            "externalTrafficPolicy": policy,
            "ipFamilyPolicy": "SingleStack" if "loadBalancerIP" in spec else "PreferDualStack",
            "ports": [{"name": "http", "port": 80, "targetPort": 8080}],
        }
        metadata = {"name": name, "annotations": {"metallb.io/address-pool": pool} if pool else {}}
        self.api.apply({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": defaults | spec})

    def expose(self, name: str, *arguments: str | None, **options: Any) -> list[str]:
        """Like `create_service`, but waits for the addresses and returns them."""
        self.create_service(name, *arguments, **options)
        return self.api.wait_for_addresses(name)

    def serve(self, layer2_policy: str = "Cluster", bgp_policy: str = "Local", **peer: Any) -> Services:
        """Creates both pools with one Service each and a Pod on each node, and returns once the client reaches all addresses."""
        self.create_layer2_pool()
        self.create_bgp_pool(**peer)
        self.deploy()
        layer2 = self.expose("web", "layer2", layer2_policy)
        routed = self.expose("routed", "bgp", bgp_policy)
        self.lab.wait_for_routes(routed)
        wait_until_serving(layer2 + routed)
        return Services(layer2, routed, self.lab.wait_for_default_owner(layer2[0]))

    def serve_samples(self) -> str:
        """Applies the sample pool `default` and the sample Service `web`, and returns its address once the client reaches it."""
        run(
            "kubectl apply -f -",
            input=(ROOT / "samples/ipaddresspool.yaml").read_text().replace(EXAMPLE_RANGE, self.lab.ranges[4]),
        )
        run(r"""sed '/image: /a\        resources: {requests: {cpu: 200m}}' samples/service.yaml | kubectl apply -f -
            kubectl rollout status deployment/web --timeout=3m""")
        [address] = self.api.wait_for_addresses("web")
        wait_until_serving([address])
        return address

    def announcing_node(self, service: str = "web") -> str:
        """Waits until exactly one node reports that it announces a layer 2 Service, and returns that node."""

        def only_node():
            statuses = self.api.list("ServiceL2Status", labels=f"metallb.io/service-name={service}")
            return len(statuses) == 1 and statuses[0].get("status", {}).get("node")

        return wait_until(only_node, f"one node announces {service}")

    def speakers(self, node: str | None = None) -> list[JSONObject]:
        return self.api.list("Pod", NAMESPACE, self.speaker_labels, node and f"spec.nodeName={node}")

    def _ready_containers(self, node):
        statuses = [status for pod in self.speakers(node) for status in pod["status"].get("containerStatuses", [])]
        return {status["containerID"] for status in statuses if status["ready"]}

    def delete_speakers(self, node: str | None = None) -> None:
        """Deletes the speaker Pod of one node or of all nodes, and waits until it is gone."""
        run(["kubectl", "-n", NAMESPACE, "delete", "pods", *(pod["metadata"]["name"] for pod in self.speakers(node))])

    def replace_speakers(self, node: str | None = None) -> None:
        """Like `delete_speakers`, but also waits until the new speakers are ready."""
        self.delete_speakers(node)
        count = 1 if node else len(self.lab.nodes)
        wait_until(lambda: len(self._ready_containers(node)) == count, "the new speakers are ready")

    def roll_speakers(self) -> None:
        run(f"kubectl -n {NAMESPACE} rollout restart {self.speaker_workload}")
        run(f"kubectl -n {NAMESPACE} rollout status {self.speaker_workload} --timeout=3m")

    def crash_speaker(self, node: str) -> None:
        """Kills a speaker, and waits until the kubelet has restarted it."""
        old = wait_until(lambda: self._ready_containers(node), f"the speaker on {node} is ready")
        # A router discards the routes of a speaker that restarts again before its End-of-RIB (RFC 4724, section 4.2).
        wait_until(lambda: "graceful restart active" not in self.lab.birdc("show protocols all"), "earlier restarts are complete")
        send(signal.SIGKILL, self.lab.processes(node, "speaker"))
        wait_until(lambda: self._ready_containers(node) - old, f"the speaker on {node} is back")

    def node_warnings(self) -> set[tuple[str, str, str]]:
        """Returns the Warning events about nodes. A repeated event is a new element, so subtract an earlier result."""
        warnings = set()
        for event in self.api.list("Event", "", fields="type=Warning"):
            source = event.get("reportingComponent") or event["source"].get("component", "")
            is_about_node = event["involvedObject"]["kind"] == "Node" or event["reason"] in ("NodeFailure", "SplitBrain")
            if "metallb" in source and is_about_node:
                warnings.add((event["reason"], event["message"], event["metadata"]["resourceVersion"]))
        return warnings
