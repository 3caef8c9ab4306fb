"""Makes the nodes of a lab look as if they had another data plane, and observes the automatic form of `failedNodePods`."""

import contextlib
import json
import time
from collections.abc import Iterator

from harness import NAMESPACE, faults
from harness.aliases import JSONObject
from harness.api import API, API_ERRORS, condition, metallb_object, new_object, owned_by
from harness.commands import run
from harness.control_plane import ControlPlane
from harness.installers import environment
from harness.lab import Lab
from harness.waiting import wait_until

# The values of `dataPlane` in a speaker's report.
CILIUM = "Cilium"
OVN_SHARED = "OVNSharedGateway"
OVN_LOCAL = "OVNLocalGateway"
# The speakers do not look for kube-proxy on this port.
MOVED_METRICS_ADDRESS = "127.0.0.1:20249"
# How long a new speaker waits for kube-proxy before it reports Cilium.
PROXY_WAIT_SECONDS = 30
# The kinds of the objects named `metallb-node-failure` that let the controller mark Pods.
MARKING_KINDS = ["ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding", "ClusterRoleBinding"]


@contextlib.contextmanager
def interface_on_nodes(lab: Lab, name: str) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for node in lab.nodes:
            stack.enter_context(faults.ip_entry(lab, node, "link", f"{name} type bridge"))
        yield


def publish_gateway_mode(api: API, node: str, mode: str | None, bridge: str = "br-ex", **fields: str) -> None:
    """Annotates a Node as ovnkube does. None removes the annotation."""
    value = mode and json.dumps({"default": {"mode": mode, "interface-id": f"{bridge}_{node}"} | fields})
    api.patch("Node", node, metadata={"annotations": {"k8s.ovn.org/l3-gateway-config": value}})


@contextlib.contextmanager
def imitating(lab: Lab, data_plane: str) -> Iterator[None]:
    """Gives every node the signs of Cilium's kube-proxy replacement or of OVN-Kubernetes.

    kube-proxy still forwards the traffic, but the speakers cannot find it, so only a change of the endpoints avoids a failed Pod.
    A speaker remembers that it has seen kube-proxy, so start or replace the speakers within the block.
    """

    def configure_kube_proxy(text: str) -> None:
        lab.configure_kube_proxy("proxy-settings", text)

    def publish(mode: str | None) -> None:
        for node in lab.nodes:
            publish_gateway_mode(lab.api, node, mode, "eth0")

    with contextlib.ExitStack() as stack:
        stack.enter_context(faults.changed(configure_kube_proxy, f"metricsBindAddress: {MOVED_METRICS_ADDRESS}", ""))
        stack.enter_context(interface_on_nodes(lab, "cilium_host" if data_plane == CILIUM else "ovn-k8s-mp0"))
        if data_plane != CILIUM:
            stack.enter_context(faults.changed(publish, {OVN_SHARED: "shared", OVN_LOCAL: "local"}[data_plane], None))
        yield


def failover_reports(api: API) -> list[JSONObject]:
    """Returns `status.extensions.failover` of each speaker. It is empty if the speaker has not reported it."""
    states = api.list("ConfigurationState", labels="metallb.io/component-type=speaker")
    return [state.get("status", {}).get("extensions", {}).get("failover", {}) for state in states]


def wait_for_data_plane(api: API, data_plane: str, speakers: int = 3) -> None:
    """Waits until all speakers have started, and report a data plane whose name starts with `data_plane`."""

    def is_reported() -> bool:
        reports = failover_reports(api)
        matches = [report.get("dataPlane", "").startswith(data_plane) and report["bypass"] != "Starting" for report in reports]
        assert matches == [True] * speakers, reports
        return True

    wait_until(is_reported, f"the speakers report {data_plane}", 2 * PROXY_WAIT_SECONDS, 0.5, AssertionError)


def marking_objects(api: API) -> dict[str, str]:
    """Returns the UID of each existing object that lets the controller mark Pods, by kind."""
    found = {kind: api.find(kind, "metallb-node-failure") for kind in MARKING_KINDS}
    return {kind: item["metadata"]["uid"] for kind, item in found.items() if item}


def wait_for_marking(api: API, form: str | None) -> None:
    """Waits until the operator has deployed the form `Automatic` or `MarkNotReady`, or has removed all of it for None."""

    def is_deployed() -> bool:
        controller = api.find("Deployment", "controller", NAMESPACE)
        assert controller
        state = environment(controller).get("METALLB_FAILED_NODE_PODS"), controller["spec"]["replicas"], [*marking_objects(api)]
        assert state == ((form, 2, MARKING_KINDS) if form else (None, 1, [])), controller["metadata"].get("annotations")
        return True

    wait_until(is_deployed, f"the marking of Pods is {form or 'off'}", 2 * PROXY_WAIT_SECONDS, 0.5, AssertionError)


def wait_for_controllers(api: API, form: str | None) -> None:
    """Like `wait_for_marking`, but also waits for the rollout, and for the exit of the previous controllers."""
    wait_for_marking(api, form)
    run(f"kubectl -n {NAMESPACE} rollout status deployment/controller --timeout=3m")
    count = 2 if form else 1
    wait_until(lambda: len(api.list("Pod", NAMESPACE, "component=controller")) == count, "the old controllers are gone")
    wait_until(lambda: leading_controller(api), "a controller is the leader")


def leading_controller(api: API) -> JSONObject | None:
    """Returns the Pod of the controller that holds the Lease."""
    holders = " ".join(lease["spec"].get("holderIdentity", "") for lease in api.list("Lease", NAMESPACE))
    return next((pod for pod in api.list("Pod", NAMESPACE, "component=controller") if pod["metadata"]["name"] in holders), None)


def check_automatic_form(plane: ControlPlane) -> None:
    """Checks that an installed operator can add and remove the automatic form with the permissions of its ServiceAccount.

    No speaker runs, so this function writes their reports.
    """
    api = plane.api

    def report(data_plane: str, bypass: str) -> None:
        for pod in api.list("Pod", NAMESPACE, "component=speaker"):
            node = pod["spec"]["nodeName"]
            labels = {"metallb.io/component-type": "speaker", "metallb.io/node-name": node}
            state = new_object("metallb.io/v1beta1", "ConfigurationState", f"speaker-{node}", NAMESPACE, labels)
            state["metadata"] |= owned_by(pod | {"apiVersion": "v1", "kind": "Pod"})
            api.apply(state)
            failover = {"dataPlane": data_plane, "bypass": bypass, "detectionTime": "4s"}
            api.patch("ConfigurationState", f"speaker-{node}", status={"result": "Valid", "extensions": {"failover": failover}})

    def roll_out(kind: str, name: str) -> JSONObject:
        return wait_until(lambda: plane.mark_rolled_out(kind, name, nodes=3), f"{name} is deployed", 60, tolerating=API_ERRORS)

    nodes = {f"node-{number}": f"192.0.2.{number}" for number in (1, 2, 3)}
    for node, address in nodes.items():
        plane.create_node(node, address)
    api.wait_for_crds()
    api.apply(metallb_object("MetalLB", "metallb"))
    with plane.start_operator(KUBECONFIG=plane.write_kubeconfig("operator", "manager-account")):
        roll_out("Deployment", "controller")
        speakers = roll_out("DaemonSet", "speaker")
        for node, address in nodes.items():
            plane.create_pod(f"speaker-{node}", node, address, workload=speakers)
        wait_for_marking(api, None)
        report(OVN_SHARED, "NoKubeProxy")
        wait_for_marking(api, "Automatic")
        # The rollout is still incomplete, and must keep one of the two controllers.
        wait_until(lambda: "controller" in condition(api.get("MetalLB", "metallb"), "Progressing")["message"], "it rolls out")
        time.sleep(2)
        assert api.get("Deployment", "controller", NAMESPACE)["spec"]["strategy"]["rollingUpdate"]["maxUnavailable"] == 1
        roll_out("Deployment", "controller")
        report("KubeProxyNftables", "Active")
        wait_for_marking(api, None)
