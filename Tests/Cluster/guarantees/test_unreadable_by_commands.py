"""No command treats what it cannot read as absent.

Each command first runs undisturbed, which shows the kinds that it requests. It then runs once for each kind and each way to be
unreadable. A proxy turns the writes into dry runs, so all runs see the same cluster.
"""

import concurrent.futures
import dataclasses
import functools
import json
import re
import threading
from collections.abc import Callable

import pytest

from guarantees.proxy import Proxy, Rule
from harness import NAMESPACE
from harness.api import metallb_object, new_object
from harness.commands import attempt
from harness.installers import OPERATOR, WEBHOOK_SERVER, report_condition, workload
from harness.waiting import wait_until

pytestmark = pytest.mark.control_plane()

COMMANDS = [
    "status --no-probe",
    "status pools spare --no-probe",
    "status services -A --no-probe",
    "explain web --no-probe",
    "explain legacy --no-probe",
    "explain 192.0.2.241 --no-probe",
    "explain pool/spare --no-probe",
    "explain node/second --no-probe",
    "explain gateway/shop --no-probe",
    "peers router --no-probe",
    "plan --delete ipaddresspool/default --delete bgppeer/router",
    "plan --drain second --allow-unverified",
    "plan --migrate",
    "rebalance --yes",
    "convert --from-cluster",
    "gather --output-file gather.tar",
    "install --addresses 192.0.2.240/29 --timeout 0",
    "uninstall --yes --timeout 0",
    f"install-crds --namespace {NAMESPACE}",
]
FAULTS = ["forbidden", "not served", "undecodable", "stalled"]
# The cases that CI runs.
SAMPLE = [
    ("status", "ipaddresspools", "not served"),
    ("peers", "bfdprofiles", "undecodable"),
    ("plan --delete", "bgppeers", "forbidden"),
    ("convert", "addresspools", "not served"),
    ("install", "l2advertisements", "not served"),
    ("uninstall", "daemonsets", "not served"),
]
RESOURCE_PATH = re.compile(r" /(?:api|apis/[^/]+)/[^/ ]+/(?:namespaces/[^/ ]+/)?([^/? ]+)")
CLIENT = "command"
CLAIM = re.compile(
    r"not (?:installed|found|deployed|working)|is (?:missing|invalid)|does not (?:exist|belong|announce)|unhealthy|fix: \w+ \w+"
    r"|\b[Nn]o (?:[\w-]+ ){1,3}(?:exists|found|(?:is|are) configured|selects)"
)


def kind_of(line):
    match = RESOURCE_PATH.search(line)
    return match and match[1]


@dataclasses.dataclass(eq=False)
class RuleIf(Rule):
    condition: Callable = None

    def selects(self, client, line):
        return self.condition(line)


@dataclasses.dataclass
class Run:
    """One run of a command, in which one kind can be unreadable."""

    kind: str | None
    fault: str | None
    status: int = 0
    output: str = ""
    kinds: set = dataclasses.field(default_factory=set)
    attempts: set = dataclasses.field(default_factory=set)
    damaged: set = dataclasses.field(default_factory=set)
    damaged_name: str | None = None

    @property
    def writes(self):
        return {(line, body) for line, body in self.attempts if self.fault != "not served" or kind_of(line) != self.kind}

    def rules(self, proxy):
        def is_affected(line):
            return kind_of(line) == self.kind and (line.startswith("GET") or self.fault == "not served")

        def awaits_deleted_pods(line):
            return kind_of(line) == "pods" and any(request.startswith("DELETE") for request in proxy.requests[CLIENT])

        faults = {
            "forbidden": RuleIf("reject", [], value=403, condition=is_affected),
            "not served": RuleIf("answer", [], value=(404, b"404 page not found"), condition=is_affected),
            "undecodable": RuleIf(
                "edit", [], value=self.damage, condition=lambda line: is_affected(line) and "/log?" not in line
            ),
            "stalled": RuleIf("hold", [], condition=is_affected),
        }
        no_pods = RuleIf("answer", [], value=(200, b'{"items": []}'), condition=awaits_deleted_pods)
        return [faults[self.fault], no_pods] if self.fault else [no_pods]

    def damage(self, item):
        """Gives a field of the first object the wrong type. The API server validates the spec of a built-in kind."""
        name = item["metadata"]["name"]
        self.damaged_name = self.damaged_name or name
        if name != self.damaged_name:
            return
        if "metallb.io/" in item.get("apiVersion", ""):
            field = "spec" if "spec" in item else "status"
            item[field] = "text"
            self.damaged.add(f"{item['kind']} {NAMESPACE}/{name}: {field}")
        else:
            item["metadata"]["generation"] = "text"


class Cluster:
    def __init__(self, plane):
        self.plane = plane
        self.undisturbed_run = functools.cache(self.run)
        self._startup_lock = threading.Lock()

    def run(self, command, kind=None, fault=None):
        run = Run(kind, fault)
        with Proxy(self.plane, [CLIENT], is_dry_run=True) as proxy:
            for rule in run.rules(proxy):
                proxy.enter_context(proxy.applying(rule))
            url = proxy.urls[CLIENT]
            kubeconfig = self.plane.write_kubeconfig(f"kubeconfig-{url.rpartition(':')[2]}", server=url)
            options = "" if "install-crds" in command else f"--request-timeout {15 if fault == 'stalled' else 60}s"
            line = f"metallb {command} --kubeconfig {kubeconfig} {options} 2>&1"
            result = self._attempt_in_turn(line, proxy) if fault == "stalled" else attempt(line, cwd=self.plane.directory)
        run.status = result.returncode
        run.output = re.sub(r" --(kubeconfig|request-timeout) \S+| \(for \w+\)", "", " ".join(result.stdout.split()))
        run.kinds = {kind_of(line) for line in proxy.requests[CLIENT] if line.startswith("GET")} - {None}
        run.attempts = {(line, body) for line, body in proxy.attempts[CLIENT] if not re.search("dryRun|/selfsubject", line)}
        return run

    def _attempt_in_turn(self, line, proxy):
        """Lets the next command start when this one waits only for the stalled kind. In a burst, other kinds would time out too."""

        def is_idle():
            return future.done() or (proxy.disturbed_requests > 0 and not proxy.is_waiting_for_server())

        with concurrent.futures.ThreadPoolExecutor(1) as pool, self._startup_lock:
            future = pool.submit(attempt, line, cwd=self.plane.directory)
            wait_until(is_idle, "the command waits only for the stalled kind", timeout=60, interval=0.2)
        return future.result()


@pytest.fixture(scope="module")
def cluster(shared_control_plane):
    """A healthy installation, except that `install` has a ClusterRoleBinding to repair and `install-crds` a CRD to keep."""
    plane, api = shared_control_plane, shared_control_plane.api
    plane.create_node("first", "192.0.2.11")
    plane.create_node("second", "192.0.2.12")
    install = f"metallb install --timeout=0 --kubeconfig {plane.kubeconfig}"
    wait_until(lambda: "waiting for the operator" in attempt(install).stdout, "the manifest is applied")
    api.wait_for_crds()
    # Nothing serves the webhooks.
    for item in api.list("ValidatingWebhookConfiguration"):
        webhooks = [webhook | {"failurePolicy": "Ignore"} for webhook in item["webhooks"]]
        api.patch("ValidatingWebhookConfiguration", item["metadata"]["name"], webhooks=webhooks)
    api.patch("CustomResourceDefinition", "bgppeers.metallb.io", spec={"conversion": None})
    for kind in "FRRConfiguration", "BGPSessionState":
        plane.define("frrk8s.metallb.io/v1beta1", kind)
    plane.define("gateway.networking.k8s.io/v1", "Gateway")
    release = {"annotations": {"meta.helm.sh/release-namespace": NAMESPACE}}
    api.patch("CustomResourceDefinition", "frrconfigurations.frrk8s.metallb.io", metadata=release)
    for kind, name in ("Deployment", "controller"), ("DaemonSet", "speaker"):
        labels = {"app": "metallb", "component": name, "metallb.io/inventory": NAMESPACE}
        api.apply(workload(kind, name, labels, NAMESPACE, account=name))
    for name in OPERATOR, WEBHOOK_SERVER, "controller":
        plane.mark_rolled_out("Deployment", name)
    plane.mark_rolled_out("DaemonSet", "speaker", nodes=2)
    plane.create_pod("controller", "first", "10.244.0.2", "controller")
    plane.create_pod("speaker-first", "first", "192.0.2.11")
    plane.create_pod("speaker-second", "second", "192.0.2.12")
    report_condition(api, "Available")
    old_pool = {"name": "old", "protocol": "layer2", "addresses": ["192.0.2.232/30"]}
    api.apply(
        metallb_object("IPAddressPool", "default", addresses=["192.0.2.240/29"]),
        metallb_object("IPAddressPool", "spare", addresses=["192.0.2.248/30"]),
        metallb_object("AddressPool", "legacy", protocol="layer2", addresses=["192.0.2.224/29"]),
        metallb_object("L2Advertisement", "default", ipAddressPools=["default"]),
        metallb_object("BGPAdvertisement", "routed", ipAddressPools=["spare"], communities=["local"]),
        metallb_object("Community", "names", communities=[{"name": "local", "value": "64512:1"}]),
        metallb_object("BFDProfile", "fast", detectMultiplier=3),
        metallb_object("BGPPeer", "router", myASN=64512, peerASN=64513, peerAddress="192.0.2.1", bfdProfile="fast"),
        new_object("frrk8s.metallb.io/v1beta1", "FRRConfiguration", "metallb-first", NAMESPACE, {"metallb.io/node": "first"}),
        new_object("v1", "ConfigMap", "config", NAMESPACE, data={"config": json.dumps({"address-pools": [old_pool]})}),
        new_object("gateway.networking.k8s.io/v1", "Gateway", "shop", spec={"addresses": [{"value": "192.0.2.240"}]}),
        new_object("metallb.io/v1beta1", "ConfigurationState", "controller", NAMESPACE),
    )
    api.patch("IPAddressPool", "default", status={"observedGeneration": 1, "availableIPv4": 7})
    for node in "first", "second":
        status = {"node": node, "peer": "192.0.2.1", "bgpStatus": "Established"}
        api.apply(new_object("frrk8s.metallb.io/v1beta1", "BGPSessionState", node, NAMESPACE, status=status))
    for name, address, pool in ("web", "192.0.2.240", "default"), ("legacy", "192.0.2.224", "legacy"):
        labels = {"gateway.networking.k8s.io/gateway-name": "shop"} if name == "web" else None
        spec = {"type": "LoadBalancer", "ports": [{"port": 80}]}
        api.apply(new_object("v1", "Service", name, None, labels, {"metallb.io/ip-allocated-from-pool": pool}, spec=spec))
        api.patch("Service", name, status={"loadBalancer": {"ingress": [{"ip": address}]}})
        plane.create_endpoint(name, "10.244.0.9", "first")
        labels = {"metallb.io/node": "second", "metallb.io/service-name": name, "metallb.io/service-namespace": "default"}
        api.apply(new_object("metallb.io/v1beta1", "ServiceL2Status", name, NAMESPACE, labels))
    for service in api.list("Service", NAMESPACE):
        plane.create_endpoint(service["metadata"]["name"], "10.244.0.3", namespace=NAMESPACE)
    api.patch("ClusterRoleBinding", "metallb-manager-rolebinding", subjects=[])
    api.wait_for_crds()
    return Cluster(plane)


def violations(command, kind, run, healthy):
    """Compares a run in which a kind was unreadable with the undisturbed run."""
    # A command that is about one pool names that pool instead of its kind.
    pattern = r"\b" + re.sub("(ie|e)?s$", "", kind) + ('|cannot read pool "' if kind.endswith("addresspools") else "")
    names_kind = re.search(pattern, run.output, re.IGNORECASE)
    if extra := run.attempts - healthy.writes:
        yield f"writes {sorted(line for line, _ in extra)}"
    if run.status == 0 and run.writes != healthy.writes:
        yield "succeeds without all of its writes"
    if claims := set(CLAIM.findall(run.output)) - set(CLAIM.findall(healthy.output)):
        yield f"claims {sorted(claims)}"
    if run.status not in (healthy.status, 1) and "timed out waiting" not in run.output:
        yield f"exits with {run.status} instead of {healthy.status}"
    if (run.status, run.output) != (healthy.status, healthy.output) and not names_kind:
        yield "does not name the kind"
    if command == "status --no-probe" and not all(text in run.output for text in run.damaged):
        yield f"does not report {run.damaged}"


def check(cluster, command, fault, kinds=None):
    healthy = cluster.undisturbed_run(command)
    assert healthy.status == (2 if "--delete" in command else 0), healthy.output
    kinds = kinds or sorted(healthy.kinds)
    assert healthy.kinds.issuperset(kinds)
    with concurrent.futures.ThreadPoolExecutor(len(kinds) if fault == "stalled" else 2) as pool:
        runs = list(pool.map(lambda kind: cluster.run(command, kind, fault), kinds))
    failures = [
        f"{kind}: {'; '.join(found)}\n    {run.output}"
        for kind, run in zip(kinds, runs)
        if (found := list(violations(command, kind, run, healthy)))
    ]
    if failures:
        pytest.fail("\n".join([f"undisturbed: {healthy.output}", *failures]), pytrace=False)


@pytest.mark.release
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("command", COMMANDS)
def test_command_draws_no_conclusion_from_any_unreadable_kind(cluster, command, fault):
    check(cluster, command, fault)


@pytest.mark.ci
@pytest.mark.parametrize("prefix, kind, fault", SAMPLE)
def test_command_draws_no_conclusion_from_an_unreadable_kind(cluster, prefix, kind, fault):
    check(cluster, next(command for command in COMMANDS if command.startswith(f"{prefix} ")), fault, [kind])


@pytest.mark.ci
def test_undecodable_pool_hides_no_other_pool(cluster):
    for command in "status pools spare", "explain pool/spare", "explain legacy":
        run = cluster.run(f"{command} --no-probe", "ipaddresspools", "undecodable")
        assert re.search("[Pp]ool (spare has|legacy)", run.output), run.output
        assert f"IPAddressPool {NAMESPACE}/default: spec" in run.output


@pytest.mark.ci
def test_status_shows_what_the_components_report_about_an_undecodable_resource(cluster):
    api = cluster.plane.api
    original = api.get("MetalLB", "metallb")["status"]["conditions"]
    degraded = original[0] | {"type": "Degraded", "reason": "LaterReason", "message": "from the operator"}
    api.patch("MetalLB", "metallb", status={"conditions": [degraded]})
    problem = {"severity": "Error", "reason": "LaterReason", "message": "from the controller"}
    api.patch("ConfigurationState", "controller", status={"problems": [problem]})
    try:
        run = Cluster(cluster.plane).run("status --no-probe", "metallbs", "undecodable")
    finally:
        api.patch("MetalLB", "metallb", status={"conditions": original})
        api.patch("ConfigurationState", "controller", status={"problems": None})
    assert run.status == 2, run.output
    for text in "(LaterReason): from the operator", "from the controller", f"MetalLB {NAMESPACE}/metallb: spec":
        assert text in run.output
