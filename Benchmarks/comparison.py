"""What scale.py and rest.py share: a control plane without kubelets, and a table that compares several builds."""
import contextlib
import http.client
import json
import os
import pathlib
import re
import ssl
import statistics
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
BINARIES = ROOT / ".build/kubernetes/bin"
NAMESPACE, SERVER = "metallb-system", "198.51.100.1"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MERGE_PATCH = "application/merge-patch+json"


def require_isolation():
    if b"hack/isolate" not in pathlib.Path("/proc/1/cmdline").read_bytes():
        sys.exit("error: run this script as root, with hack/isolate")


def enter_work_directory():
    require_isolation()
    os.chdir(os.environ["TMPDIR"])


def shell(command):
    return subprocess.run(["sh", "-ec", command], check=True, stdout=subprocess.PIPE, text=True).stdout


def spawn(arguments, log, environment=None):
    with open(log, "w") as file:
        return subprocess.Popen(arguments, stdout=file, stderr=subprocess.STDOUT, env={"PATH": os.environ["PATH"]} | (environment or {}))


class API:
    """A client that reuses its connection."""

    def __init__(self):
        self.connection = http.client.HTTPSConnection(SERVER, 6443, context=ssl._create_unverified_context(), timeout=120)

    def __call__(self, method, path, body=None, content_type="application/json"):
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        self.connection.request(method, path, text and text.encode(), {"Authorization": "Bearer token", "Content-Type": content_type})
        response = self.connection.getresponse()
        data = response.read()
        if response.status >= 300:
            raise OSError(f"{method} {path}: {response.status} {data[:1000]}")
        return json.loads(data) if data.startswith(b"{") else data


def start_control_plane():
    """Starts etcd and the API server, which it returns. The address SERVER must exist."""
    shell("""echo token,admin,admin,system:masters >tokens
        openssl genrsa -out key 2048 2>/dev/null""")
    pathlib.Path("secretkey").write_text("k" * 32)
    pathlib.Path("kubeconfig").write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "c",
        "clusters": [{"name": "c", "cluster": {"server": f"https://{SERVER}:6443", "insecure-skip-tls-verify": True}}],
        "users": [{"name": "u", "user": {"token": "token"}}],
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}]}))
    spawn([BINARIES / "etcd", "--data-dir=etcd", "--unsafe-no-fsync"], "etcd.log")
    server = spawn([
        BINARIES / "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=certs", "--token-auth-file=tokens",
        f"--advertise-address={SERVER}", "--disable-admission-plugins=ServiceAccount", "--service-cluster-ip-range=10.96.0.0/16",
        "--service-account-issuer=x", "--service-account-key-file=key", "--service-account-signing-key-file=key"], "apiserver.log")
    for _ in range(240):
        with contextlib.suppress(OSError):
            API()("GET", "/readyz")
            return server
        time.sleep(0.5)
    sys.exit("error: the API server did not start")


def create_resource(api, kind, name, spec, version="v1beta1"):
    """Creates one of MetalLB's custom resources, and returns its path."""
    path = f"/apis/metallb.io/{version}/namespaces/{NAMESPACE}/{kind.lower()}s"
    api("POST", path, {"apiVersion": f"metallb.io/{version}", "kind": kind, "metadata": {"name": name}, "spec": spec})
    return f"{path}/{name}"


def create_definitions(api, directory):
    """Creates the CRDs in a directory, without their conversion webhooks."""
    for file in directory.glob("*.yaml"):
        without_conversion = re.sub(r"(?ms)^  conversion:.*?(?=^  \w|\Z)", "", file.read_text())
        api("POST", DEFINITIONS, without_conversion, "application/yaml")


def install_metallb(api, addresses):
    """Creates the namespace, the CRDs, the gossip key, and a pool named "pool" that is advertised in layer 2."""
    api("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
    create_definitions(api, ROOT / "crds")
    time.sleep(3)  # The API server establishes the CRDs.
    create_resource(api, "IPAddressPool", "pool", {"addresses": [addresses]})
    create_resource(api, "L2Advertisement", "pool", {})
    api("POST", f"/api/v1/namespaces/{NAMESPACE}/secrets", {"metadata": {"name": "memberlist"}, "stringData": {"secretkey": "k" * 32}})


def create_pod(api, name, component, node, address):
    pods = f"/api/v1/namespaces/{NAMESPACE}/pods"
    api("POST", pods, {"metadata": {"name": name, "labels": {"app": "metallb", "component": component}},
                       "spec": {"nodeName": node, "containers": [{"name": component, "image": "x"}]}})
    status = {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "conditions": [{"type": "Ready", "status": "True"}]}
    api("PATCH", f"{pods}/{name}/status", {"status": status}, MERGE_PATCH)


def component_command(path, component):
    """Returns the command of a component, for a `metallb` binary or a directory with upstream's binaries."""
    return [f"{path}/{component}"] if os.path.isdir(path) else [path, component]


def component_environment(pod, address, has_gossip):
    environment = {
        "METALLB_NAMESPACE": NAMESPACE, "METALLB_BGP_TYPE": "native", "METALLB_HOST": address, "METALLB_POD_NAME": pod,
        "METALLB_DEPLOYMENT": "controller", "METALLB_ML_SECRET_NAME": "memberlist", "METALLB_ML_LABELS": "app=metallb,component=speaker"}
    if has_gossip:
        environment |= {"METALLB_ML_BIND_ADDR": address, "METALLB_ML_BIND_PORT": "7946", "METALLB_ML_SECRET_KEY_PATH": os.getcwd()}
    return environment


def cpu_seconds(*processes):
    # This is the clock that clock_getcpuclockid(3) returns. The times in /proc have a resolution of only 10 ms.
    return sum(time.clock_gettime(~process.pid << 3 | 2) for process in processes)


def memory_mebibytes(process, field):
    return int(re.search(rf"{field}:\s+(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())[1]) / 1024


def private_mebibytes(process):
    return memory_mebibytes(process, "RssAnon")


class Comparison:
    """Collects the results of several builds, which are given as NAME=PATH."""

    def __init__(self, builds):
        self.paths = {name: os.path.abspath(path) for name, path in (build.split("=", 1) for build in builds)}
        self.rows = {}

    def alternate(self, measure, rounds, names=None):
        """Calls `measure` with each path in turn. It returns a dictionary from the titles of rows to values."""
        for name in list(self.paths if names is None else names) * rounds:
            for row, value in measure(self.paths[name]).items():
                print(f"{name}: {row}: {value:.2f}", file=sys.stderr, flush=True)
                self.rows.setdefault(row, {}).setdefault(name, []).append(value)

    def print_table(self, title):
        """Prints the median of each result."""
        print(f"| {title} | {' | '.join(self.paths)} |")
        print("| --- " * (len(self.paths) + 1) + "|")
        for row, values in self.rows.items():
            print(f"| {row} |", " | ".join(f"{statistics.median(values[name]):.2f}" if name in values else "not run" for name in self.paths), "|")
