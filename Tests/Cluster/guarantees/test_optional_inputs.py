"""Starts every component with all of its optional inputs broken, and then repairs them without a restart."""

import contextlib
import select
import shutil
import socket

import pytest
import yaml

from guarantees.proxy import Proxy, Rule
from harness import NAMESPACE, ROOT
from harness.api import API_ERRORS, condition, ingress_addresses, metallb_object, new_object
from harness.commands import attempt, network_namespace, run
from harness.control_plane import gossip_environment
from harness.frr import FRR
from harness.network import arp_responders, on
from harness.waiting import wait_until
from harness.webhooks import review_update

ROUTER = "198.18.0.1"
SECURED_ROUTER = "198.18.0.100"
ADDRESS = "198.18.0.128"
pytestmark = [pytest.mark.release, pytest.mark.control_plane(lan=f"{ROUTER}/24")]

CLUSTER_ADDRESSES = "nodes servicecidrs endpointslices egressips infrastructures"
SESSIONS = "bgppeers bgpadvertisements"
STATUSES = "servicel2statuses servicebgpstatuses bgpsessionstates"
# The API resources that no component needs, and those that each component can also do without.
COMMON_RESOURCES = "events configurationstates bfdprofiles communities tokenreviews subjectaccessreviews"
OPTIONAL_RESOURCES = {
    "operator": f"""{SESSIONS} addresspools nodes v1/daemonsets v1/deployments kube-proxy serviceaccounts services
        customresourcedefinitions networkpolicies podmonitors servicemonitors prometheusrules""",
    "webhooks": f"{CLUSTER_ADDRESSES} services v1/namespaces(?!/) metallbs daemonsets bgppeers",
    "controller": f"{CLUSTER_ADDRESSES} {SESSIONS} {STATUSES} addresspools secrets pods deployments",
    "native": f"{STATUSES} secrets frrconfigurations daemonsets",
    "frr-k8s": f"{STATUSES} secrets frrnodestates daemonsets",
    "sidecar": "",
}
SPEAKERS = ["native", "frr-k8s"]
HOSTS = {name: f"198.18.0.{number}" for number, name in enumerate(OPTIONAL_RESOURCES, 2)}
WEBHOOKS = HOSTS["webhooks"]
WEBHOOK_OPTIONS = "--disable-cert-rotation --cert-dir=."
METRICS_OPTIONS = "--metrics-cert-dir=metrics"
API_FAULTS = {
    "missing": {"action": "reject", "value": 404},
    "forbidden": {"action": "reject", "value": 403},
    "slow": {"action": "hold"},
    "malformed": {"action": "answer", "value": (200, b"<html>\n")},
}
PEER = {"myASN": 64500, "peerASN": 64501}
CONFIGURATION = [
    metallb_object("IPAddressPool", "pool", addresses=[f"{ADDRESS}/32"]),
    metallb_object("L2Advertisement", "all"),
    metallb_object("BGPAdvertisement", "all"),
    metallb_object("BFDProfile", "unused"),
    metallb_object("Community", "unused"),
    metallb_object("BGPPeer", "open", peerAddress=ROUTER, **PEER),
    metallb_object("BGPPeer", "secured", peerAddress=SECURED_ROUTER, peerPort=1790, passwordSecret={"name": "bgp"}, **PEER),
]
POOL_CHANGE = metallb_object("IPAddressPool", "pool", addresses=["198.18.0.192/28"])
BIRD_CONFIGURATION = f"""router id {ROUTER}; protocol device {{}}
    protocol bgp {{ local as 64501; neighbor {HOSTS["native"]} as 64500; passive; ipv4 {{ import all; export none; }}; }}"""


class Cluster:
    """Runs each component on its own host, with the shipped RBAC rules, and with a proxy in front of the API server."""

    def __init__(self, plane):
        self.plane = plane
        self.proxy = plane.enter_context(Proxy(plane, HOSTS))
        self.processes = {}
        plane.install_crds()
        for kind in "PodMonitor", "ServiceMonitor", "PrometheusRule":
            plane.define("monitoring.coreos.com/v1", kind)
        manifest = yaml.load_all((ROOT / "bundle/metallb-operator.yaml").read_text(), yaml.CSafeLoader)
        plane.api.apply(*(item for item in manifest if "Role" in item["kind"] or item["kind"] in ("Namespace", "ServiceAccount")))
        for name, address in HOSTS.items():
            plane.network.add_host(name)
            plane.network.connect(name, f"{address}/24")
        for name in SPEAKERS:
            plane.create_node(name, HOSTS[name])
            # A speaker waits for a service proxy at startup, and recognizes Cilium by its interface.
            on(name, "ip link add cilium_host type bridge")
        run(f"mkdir -p metrics etc/metallb/memberlist; ip address add {SECURED_ROUTER}/24 dev lan", cwd=plane.directory)
        self.frr = plane.enter_context(FRR())

    def start_webhooks(self):
        self._start("webhooks", "webhook-server", f"controller --webhook-mode=onlywebhook {WEBHOOK_OPTIONS} {METRICS_OPTIONS}")

    def start_other_components(self):
        images = dict.fromkeys(["CONTROLLER_IMAGE", "SPEAKER_IMAGE"], "example.org/metallb:v1.0.0")
        operator = images | {"OPERATOR_NAMESPACE": NAMESPACE, "DEPLOY_PODMONITORS": "true"}
        self._start("operator", "manager-account", f"operator --metrics-addr=:9120 {WEBHOOK_OPTIONS}", operator)
        # As in upstream's manifests, this controller also serves webhooks. Their certificate is as broken as the other one.
        controller = f"controller --deployment=controller --disable-cert-rotation --cert-dir=metrics {METRICS_OPTIONS}"
        self._start("controller", "controller", controller)
        for name in SPEAKERS:
            env = gossip_environment(HOSTS[name]) | {"METALLB_BGP_TYPE": name}
            self._start(name, "speaker", f"speaker --node-name={name} {METRICS_OPTIONS}", env)
        files = "--tls-cert-file=metrics/tls.crt --tls-private-key-file=metrics/tls.key"
        self._start("sidecar", "speaker", f"frr-metrics --metrics-port=9120 --sockets={self.frr.directory} {files}")

    def _start(self, name, account, arguments, env=None):
        labels = {"app": "metallb", "component": "speaker" if name in SPEAKERS else "other"}
        spec = {"nodeName": name, "serviceAccountName": account, "containers": [{"name": "main", "image": "none"}]}
        self.plane.api.apply(new_object("v1", "Pod", name, NAMESPACE, labels, spec=spec))
        self.plane.api.patch("Pod", name, NAMESPACE, status={"phase": "Running", "podIP": HOSTS[name]})
        kubeconfig = self.plane.write_kubeconfig(f"{name}.kubeconfig", account, name, self.proxy.urls[name])
        variables = {"KUBECONFIG": kubeconfig, "METALLB_NAMESPACE": NAMESPACE, "METALLB_POD_NAME": name} | (env or {})
        # Speakers read their ConfigMaps from fixed paths.
        command = ["unshare", "--mount", "sh", "-c", f"mount --bind etc /etc && exec metallb {arguments}"]
        self.processes[name] = self.plane.start(name, command, variables, name)

    def expect(self, is_true, description):
        """Waits for a condition. Fails if a component exits."""

        def check():
            for process in self.processes.values():
                process.require_running()
            return is_true()

        return wait_until(check, description, timeout=90, interval=0.3, tolerating=API_ERRORS)

    def broken_resources(self, clients, resources, fault):
        return self.proxy.applying(Rule(clients=clients, pattern=f"/({'|'.join(resources.split())})[/? ]", **API_FAULTS[fault]))

    @contextlib.contextmanager
    def broken_files_and_ports(self, fault):
        """With the fault `forbidden`, the files are valid, but another process has the ports."""
        directory = self.plane.directory

        def issue_certificate():
            for name in "tls.crt", "tls.key":
                shutil.copy(directory / name, directory / "metrics")

        with contextlib.ExitStack() as listeners:
            if fault == "malformed":
                issue_certificate()
                run("openssl genrsa -out metrics/tls.key", cwd=directory)
                self.plane.write("etc/metallb/memberlist/config.json", "{")
            if fault == "forbidden":
                issue_certificate()
                # The sidecar's port is required, because it also serves FRR's liveness probe.
                for name, port in [("controller", 9443), *((name, 9120) for name in HOSTS if name != "sidecar")]:
                    with network_namespace(f"/run/netns/{name}"):
                        listeners.enter_context(socket.socket()).bind(("", port))
            yield
        issue_certificate()


def responds(host, url):
    command = ["curl", "-fk", "-m", 2, "-H", "Authorization: Bearer admin", url]
    return attempt(command, netns=f"/run/netns/{host}").returncode == 0


def serves_metrics(host):
    return responds(host, "https://127.0.0.1:9120/metrics")


def is_ready(host):
    return responds(host, "http://127.0.0.1:17472/readyz")


def require_admission(item):
    response = review_update(WEBHOOKS, item)
    assert response["allowed"], response


def request_count(proxy, item):
    """Returns the number of API requests with which the webhook server admits an update."""
    proxy.requests["webhooks"].clear()
    require_admission(item)
    return sum("watch=" not in line for line in proxy.requests["webhooks"])


@pytest.mark.parametrize("fault", ["missing", "forbidden", pytest.param("slow", marks=pytest.mark.ci), "malformed"])
def test_services_are_announced_without_any_optional_input(control_plane, fault):
    api = control_plane.api
    cluster = Cluster(control_plane)
    expect = cluster.expect
    api.apply(new_object("v1", "Secret", "bgp", NAMESPACE, type="kubernetes.io/basic-auth", stringData={"password": "secret"}))
    # With another backend, the operator's admission policy would deny the FRRConfiguration.
    api.apply(metallb_object("MetalLB", "metallb", bgpBackend="frr-k8s-external", frrk8sConfig={"namespace": NAMESPACE}))
    api.apply(*CONFIGURATION)
    api.apply(new_object("v1", "Service", "web", spec={"type": "LoadBalancer", "ports": [{"port": 80}]}))
    control_plane.create_endpoint("web", "10.244.0.2", "native")
    control_plane.start_bird(BIRD_CONFIGURATION)
    # This socket has no TCP MD5 key, so only a peer without its password can connect to it.
    secured_router = control_plane.enter_context(socket.create_server((SECURED_ROUTER, 1790)))

    with cluster.broken_files_and_ports(fault), contextlib.ExitStack() as faults:
        for name, resources in OPTIONAL_RESOURCES.items():
            faults.enter_context(cluster.broken_resources([name], f"{COMMON_RESOURCES} {resources}", fault))
        with cluster.broken_resources(SPEAKERS, SESSIONS, fault):
            # A review has five seconds for its requests, and the proxy can take longer while all components connect at once.
            cluster.start_webhooks()
            expect(lambda: is_ready("webhooks"), "the webhook server is ready")
            require_admission(POOL_CHANGE)
            assert "overlaps" in str(
                review_update(WEBHOOKS, metallb_object("IPAddressPool", "other", addresses=[f"{ADDRESS}/31"]))
            )
            cluster.start_other_components()
            expect(lambda: responds("sidecar", "https://127.0.0.1:9120/livez"), "FRR's liveness probe succeeds")
            expect(lambda: control_plane.mark_rolled_out("Deployment", "controller"), "the operator deploys the controller")
            expect(lambda: api.find("DaemonSet", "speaker", NAMESPACE), "the operator deploys the speakers")
            expect(lambda: ingress_addresses(api.get("Service", "web")) == [ADDRESS], "the Service has its address")
            expect(lambda: len(arp_responders([ADDRESS], ROUTER)[ADDRESS]) == 1, "one node replies to ARP")
        expect(lambda: ADDRESS in control_plane.birdc("show route"), "the peer without a password has the route")
        assert list(filter(serves_metrics, HOSTS)) == []
        if fault in ("slow", "malformed"):
            # What is unknown does not count as absent: FRR keeps its previous configuration, and a rollout would pause.
            assert api.list("FRRConfiguration") == []
            assert list(filter(is_ready, SPEAKERS)) == []
            assert condition(api.get("MetalLB", "metallb"), "PlatformSupported").get("status") != "True"
        if fault != "forbidden":
            faults.close()
            assert list(filter(serves_metrics, HOSTS.keys() - {"operator"})) == [], "metrics need their certificate"

    expect(lambda: all(map(serves_metrics, HOSTS)), "all components serve metrics")
    expect(lambda: all(map(is_ready, ["controller", *SPEAKERS])), "the controller and the speakers are ready")
    expect(lambda: api.list("PodMonitor", NAMESPACE), "the operator creates the monitors")
    expect(lambda: api.list("ServiceL2Status"), "a speaker reports its announcement")
    expect(lambda: condition(api.get("BGPPeer", "secured"), "Ready").get("status") == "True", "the controller finds the Secret")
    for kind in "BGPSessionState", "FRRConfiguration":
        expect(lambda: SECURED_ROUTER in str(api.list(kind)), f"a {kind} has the peer with a password")
    assert select.select([secured_router], [], [], 0)[0] == [], "a peer connected without its password"
    warning = f"a Service would change its address from {ADDRESS}"
    expect(lambda: warning in str(review_update(WEBHOOKS, POOL_CHANGE)), "the webhook warns about the Service")
    for item in POOL_CHANGE, *CONFIGURATION:
        expect(lambda: request_count(cluster.proxy, item) <= 5, f"updating a {item['kind']} takes at most five requests")
