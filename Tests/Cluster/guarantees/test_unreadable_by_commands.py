"""No command treats what it cannot read as absent.

Each command first runs undisturbed, which shows the kinds that it requests. It then runs once for each kind and each way to be
unreadable. A proxy records the writes instead of storing them, so all runs see the same cluster.
"""

import concurrent.futures
import contextlib
import dataclasses
import functools
import http.server
import json
import re
import ssl
import threading
import urllib.error
import urllib.request

import pytest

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
    "plan --drain second",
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
RESOURCE_PATH = re.compile(r"/(?:api|apis/[^/]+)/[^/]+/(?:namespaces/[^/]+/)?([^/?]+)")
CLAIM = re.compile(
    r"not (?:installed|found|deployed|working)|is (?:missing|invalid)|does not (?:exist|belong|announce)|unhealthy|fix: \w+ \w+"
    r"|\b[Nn]o (?:[\w-]+ ){1,3}(?:exists|found|(?:is|are) configured|selects)"
)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        code, content = self.server.respond(self.command, self.path, self.headers, body)
        with contextlib.suppress(OSError):
            self.send_response(code)
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = respond


class ReadOnlyProxy(http.server.ThreadingHTTPServer):
    """Serves one run of a command, and makes one kind unreadable. `cache` holds the responses of the API server."""

    request_queue_size = 128
    tls = ssl._create_unverified_context()

    def __init__(self, plane, cache, kind, fault):
        super().__init__(("127.0.0.1", 0), Handler)
        self.plane, self.cache, self.kind, self.fault = plane, cache, kind, fault
        self.kinds, self.writes, self.rejected_writes, self.damaged = set(), set(), set(), set()
        self.has_ended = threading.Event()

    def respond(self, method, path, headers, body):
        kind = (match := RESOURCE_PATH.match(path)) and match[1]
        fault = self.fault if kind and kind == self.kind else None
        if fault == "not served":
            if method != "GET" and "dryRun" not in path:
                self.rejected_writes.add((method, path, body))
            return 404, b"404 page not found"
        if method != "GET":
            return self.write(method, path, headers, body)
        self.kinds |= {kind} - {None}
        if fault == "stalled":
            self.has_ended.wait()
        if fault == "forbidden":
            return 403, json.dumps({"kind": "Status", "code": 403, "message": f'User "test" cannot list "{kind}"'}).encode()
        if kind == "pods" and any(method == "DELETE" for method, *_ in self.writes):
            return 200, b'{"items": []}'
        code, content = self.forward(method, path, headers, body)
        return code, self.damage(content, "metallb.io/" in path) if fault == "undecodable" and code == 200 else content

    def write(self, method, path, headers, body):
        if "dryRun" not in path and "/selfsubject" not in path:
            self.writes.add((method, path, body))
            if method == "DELETE":
                return 200, b"{}"
            path += "&dryRun=All" if "?" in path else "?dryRun=All"
        return self.forward(method, path, headers, body)

    def forward(self, method, path, headers, body):
        accepted = ",".join(entry for entry in headers["Accept"].split(",") if "protobuf" not in entry)
        key = method, path, accepted, body
        if key not in self.cache:
            fields = {"Authorization": "Bearer admin", "Accept": accepted, "Content-Type": headers.get("Content-Type", "")}
            request = urllib.request.Request(f"https://127.0.0.1:{self.plane.port}{path}", body or None, fields, method=method)
            try:
                response = urllib.request.urlopen(request, context=self.tls)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                self.cache[key] = response.status, response.read()
        return self.cache[key]

    def damage(self, content, is_custom):
        """Gives a field of the first object the wrong type. The API server validates the spec of a built-in kind."""
        with contextlib.suppress(json.JSONDecodeError):
            document = json.loads(content)
            for item in document.get("items", [document])[:1]:
                field = "metadata.generation" if not is_custom else "spec" if "spec" in item else "status"
                (item if is_custom else item["metadata"])[field.split(".")[-1]] = "text"
                if is_custom:
                    self.damaged.add(f"{item['kind']} {NAMESPACE}/{item['metadata']['name']}: {field}")
            return json.dumps(document).encode()
        return content


@dataclasses.dataclass
class Run:
    status: int
    output: str
    proxy: ReadOnlyProxy


class Cluster:
    def __init__(self, plane):
        self.plane = plane
        self.cache = {}
        self.undisturbed_run = functools.cache(self.run)

    def run(self, command, kind=None, fault=None):
        with ReadOnlyProxy(self.plane, self.cache, kind, fault) as proxy:
            threading.Thread(target=proxy.serve_forever, args=[0.02]).start()
            try:
                port = proxy.server_address[1]
                kubeconfig = self.plane.write_kubeconfig(f"kubeconfig-{port}", server=f"http://127.0.0.1:{port}")
                options = "" if "install-crds" in command else f"--request-timeout {5 if fault == 'stalled' else 60}s"
                result = attempt(f"metallb {command} --kubeconfig {kubeconfig} {options} 2>&1", cwd=self.plane.directory)
            finally:
                proxy.has_ended.set()
                proxy.shutdown()
        output = " ".join(result.stdout.split())
        return Run(result.returncode, re.sub(r" --(kubeconfig|request-timeout) \S+| \(for \w+\)", "", output), proxy)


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
        new_object("gateway.networking.k8s.io/v1", "Gateway", "shop", spec={}),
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
    if extra := (run.proxy.writes | run.proxy.rejected_writes) - healthy.proxy.writes:
        yield f"writes {sorted(write[:2] for write in extra)}"
    if run.status == 0 and run.proxy.writes != healthy.proxy.writes:
        yield "succeeds without all of its writes"
    if claims := set(CLAIM.findall(run.output)) - set(CLAIM.findall(healthy.output)):
        yield f"claims {sorted(claims)}"
    if run.status not in (healthy.status, 1) and "timed out waiting" not in run.output:
        yield f"exits with {run.status} instead of {healthy.status}"
    if (run.status, run.output) != (healthy.status, healthy.output) and not names_kind:
        yield "does not name the kind"
    if command == "status --no-probe" and not all(text in run.output for text in run.proxy.damaged):
        yield f"does not report {run.proxy.damaged}"


def check(cluster, command, fault, kinds=None):
    healthy = cluster.undisturbed_run(command)
    assert healthy.status == (2 if "--delete" in command else 0), healthy.output
    kinds = kinds or sorted(healthy.proxy.kinds)
    assert healthy.proxy.kinds.issuperset(kinds)
    with concurrent.futures.ThreadPoolExecutor(8 if fault == "stalled" else 2) as pool:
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
