"""An API server with RBAC and an audit log. There is no kubelet, so `Pod` runs each workload in a network namespace."""
import contextlib
import functools
import http.client
import itertools
import json
import os
import pathlib
import ssl
import sys
import time

from permissions import Request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "Benchmarks"))
from comparison import BINARIES, MERGE_PATCH, NAMESPACE, ROOT, enter_work_directory, shell, spawn  # noqa: E402

NODE = "node-1"
SERVER = "198.18.0.1"
# This limit, in seconds, only ends a step that would never succeed.
TIME_LIMIT = 300
processes = {}


def start(name, command, environment=None):
    processes[name] = spawn(command, f"{name}.log", environment)


@functools.cache
def parse_event(line):
    event = json.loads(line)
    return event["auditID"], Request.parse(event)


def requests():
    """Returns the requests of MetalLB's accounts so far, and fails if RBAC or an admission plugin has forbidden any."""
    # The last line may be incomplete, and a watch is logged both when it starts and when it ends.
    found = list(dict(map(parse_event, pathlib.Path("audit").read_text().split("\n")[:-1])).values())
    forbidden = {request for request in found if request.status == 403}
    assert not forbidden, f"forbidden requests: {forbidden}"
    return found


def wait_until(description, condition):
    """Polls a condition until it holds, and returns its value. An OSError counts as false."""
    deadline = time.monotonic() + TIME_LIMIT
    detail = ""
    while time.monotonic() < deadline:
        try:
            if value := condition():
                return value
        except OSError as error:
            detail = f": {error}"
        requests()
        for name, process in processes.items():
            assert process.poll() is None, f"{name} has exited"
        time.sleep(0.5)
    raise AssertionError(f"timed out waiting until {description}{detail}")


def send(method, path, body=None, content_type="application/json", server=f"{SERVER}:6443"):
    """Sends a request as an administrator."""
    with contextlib.closing(http.client.HTTPSConnection(server, context=ssl._create_unverified_context(), timeout=60)) as connection:
        connection.request(method, path, body and json.dumps(body), {"Authorization": "Bearer admin", "Content-Type": content_type})
        response = connection.getresponse()
        text = response.read().decode()
    if response.status >= 300:
        raise OSError(text)
    return json.loads(text) if text.startswith("{") else text


def api(method, path, *arguments):
    """Repeats a request until it succeeds, because its CRD, webhook or object may not be ready yet."""
    return wait_until(f"{method} {path} succeeds", lambda: send(method, path, *arguments))


def patch(path, **fields):
    return api("PATCH", path, fields, MERGE_PATCH)


def plural(kind):
    return kind.lower()[:-1] + "ies" if kind.endswith("y") else kind.lower().removesuffix("s") + "s"


def path_of(version, kind, name, namespace=NAMESPACE):
    scope = f"/namespaces/{namespace}" if namespace else ""
    return f"/{'apis' if '/' in version else 'api'}/{version}{scope}/{plural(kind)}/{name}"


def apply(version, kind, name, namespace=NAMESPACE, metadata=None, **fields):
    """Creates or updates an object, and returns its path."""
    path = path_of(version, kind, name, namespace)
    body = {"apiVersion": version, "kind": kind, "metadata": {"name": name} | (metadata or {})} | fields
    api("PATCH", f"{path}?fieldManager=test&force=true", body, "application/apply-patch+yaml")
    return path


def define(group, kind, scope="Cluster"):
    """Creates a CRD without a schema in place of another project's API."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    apply("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural(kind)}.{group}", None, spec={
        "group": group, "scope": scope, "names": {"kind": kind, "plural": plural(kind)},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]})
    wait_until(f"{kind} is served", lambda: kind in str(send("GET", f"/apis/{group}/v1")) and group in str(send("GET", "/apis")))


def install(manifest):
    """Applies a manifest from bundle/, and returns its objects."""
    command = f"{BINARIES}/kubectl --kubeconfig admin.kubeconfig --cache-dir cache apply --server-side --validate=false -o json"
    return json.loads(shell(f"{command} -f {ROOT}/bundle/{manifest}"))["items"]


def write_kubeconfig(name, token):
    pathlib.Path(f"{name}.kubeconfig").write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "test",
        "clusters": [{"name": "test", "cluster": {"server": f"https://{SERVER}:6443", "insecure-skip-tls-verify": True}}],
        "users": [{"name": "test", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))


def start_control_plane():
    enter_work_directory()
    shell(f"""ip link add switch address 02:00:00:00:00:01 up type bridge
        ip address add {SERVER}/24 dev switch
        echo admin,admin,admin,system:masters >tokens
        openssl genrsa -out key 2048 2>/dev/null
        openssl rand -hex 16 | tr -d '\\n' >secretkey
        touch audit""")
    write_kubeconfig("admin", "admin")
    pathlib.Path("policy").write_text(json.dumps({
        "apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
        "rules": [{"level": "Metadata", "userGroups": [f"system:serviceaccounts:{NAMESPACE}"]}]}))
    start("etcd", [BINARIES / "etcd", "--data-dir=etcd", "--unsafe-no-fsync"])
    start("apiserver", [
        BINARIES / "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=certs", "--token-auth-file=tokens",
        f"--advertise-address={SERVER}", "--service-cluster-ip-range=10.96.0.0/16", "--enable-aggregator-routing", "--allow-privileged",
        "--authorization-mode=RBAC", "--enable-admission-plugins=OwnerReferencesPermissionEnforcement",
        "--audit-policy-file=policy", "--audit-log-path=audit",
        "--service-account-issuer=test", "--service-account-key-file=key", "--service-account-signing-key-file=key"])
    api("GET", "/readyz")


def set_endpoint(service, address, port):
    apply("discovery.k8s.io/v1", "EndpointSlice", service, metadata={"labels": {"kubernetes.io/service-name": service}}, addressType="IPv4",
          ports=[{"name": "", "port": port}], endpoints=[{"addresses": [address], "nodeName": NODE, "conditions": {"ready": True}}])


def mark_rolled_out(path):
    workload = send("GET", path)
    fields = {"Deployment": "replicas updatedReplicas readyReplicas availableReplicas",
              "DaemonSet": "desiredNumberScheduled currentNumberScheduled updatedNumberScheduled numberReady numberAvailable"}
    counts = dict.fromkeys(fields[workload["kind"]].split(), workload["spec"].get("replicas", 1))
    status = counts | {"observedGeneration": workload["metadata"]["generation"]}
    return send("PATCH", f"{path}/status", {"status": status}, MERGE_PATCH)


def owned_by(owner):
    reference = {key: owner[key] for key in ("apiVersion", "kind")} | {key: owner["metadata"][key] for key in ("name", "uid")}
    return {"ownerReferences": [reference | {"controller": True}]}


class Pod:
    """Runs the first container of a workload, with its arguments, its environment and a token that is bound to its Pod."""

    hosts = itertools.count(2)

    def __init__(self, binary, workload_path, **variables):
        workload = api("GET", workload_path)
        template = workload["spec"]["template"]
        container = template["spec"]["containers"][0]
        account = template["spec"]["serviceAccountName"]
        host = next(self.hosts)
        self.name = f"{account}-{host}"
        self.address = f"198.18.0.{host}"
        self.metrics_port = next(port["containerPort"] for port in container["ports"] if port["name"] == "metricshttps")
        # A speaker waits for a service proxy at startup, and recognizes Cilium by its interface.
        shell(f"""ip netns add {self.name}
            ip link add pod{host} up master switch type veth peer name eth0 netns {self.name}
            ip -n {self.name} address add {self.address}/24 dev eth0
            ip -n {self.name} link set eth0 up
            ip -n {self.name} link set lo up
            ip -n {self.name} link add cilium_host type bridge""")
        self.path = apply("v1", "Pod", self.name, metadata=template["metadata"] | owned_by(workload), spec=template["spec"] | {"nodeName": NODE})
        patch(f"{self.path}/status", status={"phase": "Running", "podIP": self.address, "conditions": [{"type": "Ready", "status": "True"}]})
        binding = {"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": self.name}}}
        write_kubeconfig(self.name, api("POST", path_of("v1", "ServiceAccount", f"{account}/token"), binding)["status"]["token"])

        fields = {"metadata.name": self.name, "metadata.namespace": NAMESPACE, "spec.nodeName": NODE, "spec.serviceAccountName": account,
                  "status.hostIP": self.address, "status.podIP": self.address}
        environment = {}
        for variable in container["env"]:
            field = variable.get("valueFrom", {}).get("fieldRef")
            environment[variable["name"]] = fields[field["fieldPath"]] if field else variable.get("value", "")
        # There are no volumes.
        environment |= {"KUBECONFIG": f"{self.name}.kubeconfig", "METALLB_NAMESPACE": NAMESPACE, "METALLB_ML_SECRET_KEY_PATH": os.getcwd()}
        arguments = [argument for argument in container["args"] if not argument.startswith("--metrics-cert-dir")]
        command = container["command"][0].lstrip("/").replace("manager", "operator")
        start(self.name, ["ip", "netns", "exec", self.name, binary, command, *arguments], environment | variables)
        wait_until(f"{workload_path} is rolled out", lambda: mark_rolled_out(workload_path))

    def metrics(self):
        return wait_until(f"{self.name} serves metrics", lambda: send("GET", "/metrics", server=f"{self.address}:{self.metrics_port}"))

    def stop(self):
        process = processes.pop(self.name)
        process.terminate()
        process.wait(TIME_LIMIT)
        with contextlib.suppress(OSError):
            send("DELETE", f"{self.path}?gracePeriodSeconds=0")
