"""A Kubernetes control plane without nodes. Tests run the components as processes, and write the statuses themselves."""

import base64
import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import tempfile
from collections.abc import Iterable, Sequence

import yaml

from harness import NAMESPACE, ROOT
from harness.aliases import Argument, Environment, JSONObject
from harness.api import API, API_ERRORS, new_object, owned_by, schemaless_crd
from harness.commands import Background, attempt, run
from harness.faults import paused
from harness.network import Network
from harness.waiting import wait_until

READY = [{"type": "Ready", "status": "True"}]
_CONTROLLERS = "namespace-controller,garbage-collector-controller,serviceaccount-controller,clusterrole-aggregation-controller"
# As under a company PKI, the cluster's CA is an intermediate one, and its root is in no bundle.
_CERTIFICATES = """
new() { name=$1; shift; openssl req -x509 -nodes -subj /CN=$name -keyout $name.key -out $name.crt "$@"; }
new company -newkey ec -pkeyopt ec_paramgen_curve:P-256
new ca -newkey ec -pkeyopt ec_paramgen_curve:P-256 -CA company.crt -CAkey company.key
new tls -newkey rsa:2048 -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:$ADDRESS
"""
_FILES = {
    "tokens": "admin,admin,admin,system:masters",
    "gossip/secretkey": "k" * 32,
    # As on OpenShift, Pod Security enforces `restricted` in namespaces without a label.
    "admission.yaml": """
        apiVersion: apiserver.config.k8s.io/v1
        kind: AdmissionConfiguration
        plugins:
        - name: PodSecurity
          configuration:
            apiVersion: pod-security.admission.config.k8s.io/v1
            kind: PodSecurityConfiguration
            defaults: {enforce: restricted, enforce-version: latest}
            exemptions: {usernames: [admin]}""",
    "audit.yaml": f"""
        apiVersion: audit.k8s.io/v1
        kind: Policy
        omitStages: [RequestReceived]
        rules:
        - level: Metadata
          userGroups: ["system:serviceaccounts:{NAMESPACE}"]""",
}


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as listeners:
        return [listeners.enter_context(socket.create_server(("", 0))).getsockname()[1] for _ in range(count)]


def gossip_environment(address: str) -> dict[str, Argument]:
    """Returns the variables with which a speaker joins the others whose Pods were created with `create_pod`."""
    variables = {"BIND_ADDR": address, "BIND_PORT": 7946, "LABELS": "app=metallb,component=speaker", "SECRET_KEY_PATH": "gossip"}
    return {f"METALLB_ML_{name}": value for name, value in variables.items()}


def container_command(workload: JSONObject, pod: str, node: str, address: str) -> tuple[list[str], dict[str, str]]:
    """Returns the command and the environment with which `ControlPlane.start` runs the first container of a workload."""
    spec = workload["spec"]["template"]["spec"]
    container = spec["containers"][0]
    account = spec["serviceAccountName"]
    fields = dict(name=pod, namespace=NAMESPACE, nodeName=node, serviceAccountName=account, hostIP=address, podIP=address)
    fields["labels['pod-template-hash']"] = "5f8d7c9b6"
    env = {}
    for variable in container["env"]:
        field = variable.get("valueFrom", {}).get("fieldRef")
        env[variable["name"]] = fields[field["fieldPath"].split(".")[1]] if field else variable.get("value", "")
    # There are no volumes.
    env |= {"METALLB_NAMESPACE": NAMESPACE, "METALLB_ML_SECRET_KEY_PATH": "gossip"}
    arguments = [argument for argument in container["args"] if not argument.startswith("--metrics-cert-dir")]
    return ["metallb", container["command"][0].lstrip("/").replace("manager", "operator"), *arguments], env


class ControlPlane(contextlib.ExitStack):
    """etcd and a dual-stack API server with RBAC. Closing it kills every process that it has started.

    - `controllers` also runs the controllers for namespaces, garbage collection, ServiceAccounts and aggregated roles.
    - `lan`, an address in CIDR notation, creates `network` and listens on its switch `lan` instead of loopback. It needs root.
    - `arguments` are additional arguments of the API server.
    - `gogc` is the API server's GOGC. With Go's default of 100, garbage collection takes much of its CPU time.

    `directory` is the working directory of all processes. It contains their logs, the administrator's `kubeconfig`,
    `ca.crt`, the `tls.crt` and `tls.key` that it has issued for `address`, and `audit.log` with the requests of MetalLB's ServiceAccounts.
    """

    def __init__(
        self, controllers: bool = False, lan: str | None = None, arguments: Sequence[Argument] = (), gogc: int = 400
    ) -> None:
        super().__init__()
        self.address = lan.split("/")[0] if lan else "127.0.0.1"
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self._arguments = [*arguments] + ([] if controllers else ["--disable-admission-plugins=ServiceAccount"])
        self._gogc = gogc
        try:
            if lan:
                self.network = self.enter_context(Network())
                self.network.add_switch("lan", lan)
            self.port, self.etcd_port, self._peer_port = free_ports(3)
            self.start_etcd()
            for name, text in _FILES.items():
                self.write(name, text)
            run(_CERTIFICATES, cwd=self.directory, env={"ADDRESS": self.address})
            self.kubeconfig = self.write_kubeconfig("kubeconfig")
            self.api = API(self.kubeconfig)
            self.start_api_server()
            if controllers:
                options = "--kubeconfig=kubeconfig --leader-elect=false --secure-port=0 --kube-api-qps=200 --kube-api-burst=200"
                self.start("kube-controller-manager", f"kube-controller-manager {options} --controllers={_CONTROLLERS}".split())
                wait_until(lambda: self.api.find("ServiceAccount", "default"), "the controllers run")
        except BaseException:
            self.close()
            raise

    def write(self, name: str, text: str) -> str:
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return str(path)

    def write_kubeconfig(self, name: str, account: str | None = None, pod: str | None = None, server: str | None = None) -> str:
        """Returns the path of a kubeconfig for the administrator, or for a ServiceAccount whose token can be bound to a Pod."""
        token = "admin"
        if account:
            spec = {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": pod}} if pod else {}
            path = self.api.path("ServiceAccount", account, NAMESPACE)
            token = self.api.request("POST", f"{path}/token", {"spec": spec})["status"]["token"]
        authority = base64.b64encode((self.directory / "ca.crt").read_bytes()).decode()
        cluster = {"server": server or f"https://{self.address}:{self.port}", "certificate-authority-data": authority}
        entries = {"cluster": cluster, "user": {"token": token}, "context": {"cluster": "test", "user": "test"}}
        lists = {f"{kind}s": [{"name": "test", kind: entry}] for kind, entry in entries.items()}
        return self.write(name, json.dumps({"apiVersion": "v1", "kind": "Config", "current-context": "test"} | lists))

    def start(
        self, name: str, arguments: Sequence[Argument], env: Environment | None = None, host: str | None = None
    ) -> Background:
        """Starts a process that logs to NAME.log, optionally on a host of `network`. It inherits only PATH and TMPDIR."""
        variables = {"PATH": os.environ["PATH"], "TMPDIR": tempfile.gettempdir(), "KUBECONFIG": "kubeconfig"} | (env or {})
        # Unlike nsenter, this command also mounts the host's /sys.
        prefix = ["ip", "netns", "exec", host] if host else []
        command = [*prefix, "env", "-i", *(f"{key}={value}" for key, value in variables.items()), *arguments]
        process = Background(command, self.directory / f"{name}.log", cwd=self.directory)
        self.callback(process.stop, signal.SIGKILL)
        return process

    def start_operator(self, **variables: str) -> Background:
        """Starts the operator with administrator permissions, and with placeholder images for the workloads."""
        defaults = {"OPERATOR_NAMESPACE": NAMESPACE, "CONTROLLER_IMAGE": "metallb:1", "SPEAKER_IMAGE": "metallb:1"}
        return self.start("operator", ["metallb", "operator", "--port=0"], defaults | variables)

    def take_snapshot(self) -> None:
        with paused([self.etcd.pid]):
            run("cp -a --sparse=always etcd snapshot", cwd=self.directory)

    def restore_snapshot(self) -> None:
        """Restarts etcd from the snapshot, which sets the resource versions back. The caller must start the API server again."""
        self.api_server.stop(signal.SIGKILL)
        self.etcd.stop(signal.SIGKILL)
        run("rm -r etcd; mv snapshot etcd", cwd=self.directory)
        self.start_etcd()

    def start_etcd(self) -> None:
        url = f"http://127.0.0.1:{self.etcd_port}"
        urls = f"--listen-client-urls={url} --advertise-client-urls={url} --listen-peer-urls=http://127.0.0.1:{self._peer_port}"
        self.etcd = self.start("etcd", f"etcd --data-dir=etcd --unsafe-no-fsync {urls}".split())

    def start_api_server(self) -> None:
        command = f"""kube-apiserver --etcd-servers=http://127.0.0.1:{self.etcd_port} --secure-port={self.port}
            --bind-address={self.address} --advertise-address={self.address} --service-cluster-ip-range=10.96.0.0/16,fd96::/108
            --tls-cert-file=tls.crt --tls-private-key-file=tls.key --token-auth-file=tokens --authorization-mode=RBAC
            --service-account-issuer=test --service-account-key-file=tls.key --service-account-signing-key-file=tls.key
            --enable-admission-plugins=OwnerReferencesPermissionEnforcement --admission-control-config-file=admission.yaml
            --allow-privileged --audit-policy-file=audit.yaml --audit-log-path=audit.log"""

        def start() -> None:
            self.api_server = self.start("kube-apiserver", command.split() + self._arguments, {"GOGC": self._gogc})

        def is_ready():
            if self.api_server.process.poll() is not None:
                # If a Service is created during its first check of the cluster IPs, the server exits a minute later.
                if "unable to perform initial IP and Port allocation check" in self.api_server.output:
                    start()
                self.api_server.require_running()
            socket.create_connection((self.address, self.port)).close()
            return self.api.request("GET", "/readyz") and self.api.request("GET", "/api/v1/namespaces/default")

        start()
        wait_until(is_ready, "the API server is ready", 240, interval=0.2, tolerating=(OSError, *API_ERRORS))

    def start_bird(self, configuration: str) -> Background:
        return self.start("bird", ["bird", "-f", "-c", self.write("bird.conf", configuration), "-s", "bird.socket"])

    def birdc(self, command: str) -> str:
        return run(["birdc", "-s", "bird.socket", command], cwd=self.directory)

    def _create_crds(self, definitions):
        self.api.apply(*definitions)
        for spec in (definition["spec"] for definition in definitions):
            kind = spec["names"]["kind"]
            for version in (f"{spec['group']}/{entry['name']}" for entry in spec["versions"] if entry["served"]):
                wait_until(lambda: self._serves(version, kind), f"{version} {kind} is served", tolerating=API_ERRORS)

    def _serves(self, version, kind):
        # Without a limit, the first request for a kind is rejected for a second while its cache is filled.
        return self.api.request("GET", self.api.path(kind, version=version), limit=1)

    def install_crds(self, directory: pathlib.Path = ROOT / "crds") -> None:
        """Creates MetalLB's namespace, and its CRDs without their conversion webhooks."""
        self.api.apply(new_object("v1", "Namespace", NAMESPACE))
        definitions = [yaml.load(file.read_text(), yaml.CSafeLoader) for file in directory.glob("*.yaml")]
        for definition in definitions:
            definition["spec"].pop("conversion", None)
        self._create_crds(definitions)

    def define(self, api_version: str, kind: str, scope: str = "Namespaced") -> None:
        self._create_crds([schemaless_crd(api_version, kind, scope)])

    def create_node(self, name: str, *addresses: str) -> None:
        labels = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
        self.api.apply(new_object("v1", "Node", name, labels=labels))
        entries = [{"type": "InternalIP", "address": address} for address in addresses]
        self.api.patch("Node", name, status={"addresses": entries, "conditions": READY})

    def create_pod(
        self, name: str, node: str, address: str, component: str = "speaker", workload: JSONObject | None = None
    ) -> None:
        """Creates a ready Pod in MetalLB's namespace: from the template of a workload, or else a placeholder for a component."""
        spec = workload["spec"]["template"]["spec"] if workload else {"containers": [{"name": component, "image": "none"}]}
        pod = new_object("v1", "Pod", name, NAMESPACE, {"app": "metallb", "component": component}, spec=spec | {"nodeName": node})
        if workload:
            pod["metadata"] |= workload["spec"]["template"]["metadata"] | owned_by(workload)
        self.api.apply(pod)
        self.api.patch("Pod", name, NAMESPACE, status={"phase": "Running", "podIP": address, "conditions": READY})

    def create_endpoint(
        self,
        service: str,
        address: str,
        node: str | None = None,
        ports: Iterable[JSONObject] = ({"name": "", "port": 80},),
        namespace: str = "default",
    ) -> None:
        """Sets the only endpoint of a Service in the IP family of the address."""
        family = "IPv6" if ":" in address else "IPv4"
        endpoint = {"addresses": [address], "conditions": {"ready": True}} | ({"nodeName": node} if node else {})
        fields = {"labels": {"kubernetes.io/service-name": service}, "addressType": family, "endpoints": [endpoint]}
        name = f"{service}-{family.lower()}"
        self.api.apply(new_object("discovery.k8s.io/v1", "EndpointSlice", name, namespace, ports=list(ports), **fields))

    def mark_rolled_out(self, kind: str, name: str, namespace: str = NAMESPACE, nodes: int = 1) -> JSONObject:
        """Reports all Pods of a Deployment or DaemonSet as updated and ready."""
        fields = {
            "Deployment": "replicas updatedReplicas readyReplicas availableReplicas",
            "DaemonSet": "desiredNumberScheduled currentNumberScheduled updatedNumberScheduled numberReady numberAvailable",
        }
        workload = self.api.get(kind, name, namespace)
        counts = dict.fromkeys(fields[kind].split(), workload["spec"].get("replicas", nodes))
        return self.api.patch(kind, name, namespace, status=counts | {"observedGeneration": workload["metadata"]["generation"]})

    def save_diagnostics(self, directory: pathlib.Path) -> None:
        for log in self.directory.glob("*.log"):
            shutil.copy(log, directory)
        attempt(["metallb", "gather", "--output-file", directory / "gather.tar"], env={"KUBECONFIG": self.kubeconfig}, timeout=60)
