"""Speakers that run as processes, each in its own network namespace, and gossip on the switch of a control plane.

There are no kubelets, and one rule stands in for kube-proxy. Nodes are numbers, which are also the last byte of their MAC address.
"""

import base64
import contextlib
import json
import os
import pathlib
import re
import socket
from collections.abc import Collection, Iterable, Iterator, Sequence

import yaml

from harness import NAMESPACE
from harness.aliases import Argument, Environment, JSONObject, StrPath
from harness.api import LOAD_BALANCER_SPEC, metallb_object, new_object
from harness.commands import Background, CommandError, network_namespace, run
from harness.control_plane import ControlPlane, gossip_environment
from harness.installation import operator_manifest
from harness.limits import SmallNode
from harness.network import arp_responders, on
from harness.waiting import wait_until

# The address of both the client and the router.
CLIENT_ADDRESS = "198.18.0.1"
POOL = "198.18.32.0/19"
METRICS_PORT = 7472
# Selects the certificate that `start_webhook_server` creates.
CERTIFICATE_ARGUMENTS = ["--disable-cert-rotation", "--cert-dir=certs"]
_BACKEND_PORT = 8000  # The operator listens on 8080.
# Upstream's default list.
_EXCLUDED_INTERFACES = [
    f"^{name}.*" for name in "docker cbr dummy virbr lxcbr veth cali tunl flannel kube-ipvs cni nodelocaldns lxc".split()
] + ["^lo$"]


def node_address(node: int) -> str:
    return f"198.18.1.{node}"


def service_address(number: int) -> str:
    return f"198.18.{32 + number // 250}.{number % 250 + 1}"


def find_owners(addresses: Collection[str], wait: float = 1.0) -> dict[str, set[int]]:
    """Sends an ARP request for each address, and returns the nodes that the replies name."""
    return {address: {mac[-1] for mac in macs} for address, macs in arp_responders(addresses, CLIENT_ADDRESS, wait).items()}


def process_status(process: Background, field: str) -> int:
    """Returns a number from /proc/PID/status, where memory is in KiB."""
    return int(re.search(rf"{field}:\s+(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())[1])


def descriptor_count(process: Background) -> int:
    return len(os.listdir(f"/proc/{process.pid}/fd"))


def create_configuration(plane: ControlPlane, addresses: str = POOL) -> None:
    """Creates the CRDs, the gossip key, and a pool named "pool" that is advertised in layer 2."""
    plane.install_crds()
    plane.api.apply(metallb_object("IPAddressPool", "pool", addresses=[addresses]), metallb_object("L2Advertisement", "pool"))
    plane.api.apply(new_object("v1", "Secret", "memberlist", NAMESPACE, stringData={"secretkey": "k" * 32}))


def component_command(path: StrPath, component: str) -> list[StrPath]:
    """Returns the command of a component, for a `metallb` binary or a directory with upstream's binaries."""
    return [f"{path}/{component}"] if os.path.isdir(path) else [path, component]


def component_environment(pod: str, address: str, has_gossip: bool) -> dict[str, Argument]:
    environment = {
        "METALLB_NAMESPACE": NAMESPACE,
        "METALLB_BGP_TYPE": "native",
        "METALLB_HOST": address,
        "METALLB_POD_NAME": pod,
        "METALLB_DEPLOYMENT": "controller",
        "METALLB_ML_SECRET_NAME": "memberlist",
        "METALLB_ML_LABELS": "app=metallb,component=speaker",
    }
    return environment | (gossip_environment(address) if has_gossip else {})


class SpeakerNetwork:
    """Adds a client to a control plane that has a `lan` and the objects of `create_configuration`."""

    def __init__(self, plane: ControlPlane) -> None:
        self.plane = plane
        self.api = plane.api
        run(f"ip address add {CLIENT_ADDRESS}/16 dev lan")
        plane.write("etc/metallb/excludel2.yaml", json.dumps({"announcedInterfacesToExclude": _EXCLUDED_INTERFACES}))

    def add_host(self, name: str, address: str, mac: str | None = None) -> None:
        self.plane.network.add_host(name)
        self.plane.network.connect(name, f"{address}/16", mac=mac)
        on(name, f"ip route add default via {CLIENT_ADDRESS}")

    def create_nodes(self, nodes: Iterable[int], answers_probes: bool = True) -> None:
        """Creates a network namespace, a Node and a speaker Pod for each node."""
        plane = self.plane
        for node in nodes:
            name = f"n{node}"
            address = node_address(node)
            self.add_host(name, address, mac=f"02:00:00:00:00:{node:02x}")
            if answers_probes:
                # Speakers probe each other's nodes with SYNs, and never complete a connection.
                with network_namespace(f"/run/netns/{name}"):
                    plane.enter_context(socket.create_server(("", _BACKEND_PORT)))
                    run(f"""nft 'add table ip proxy; add chain ip proxy in {{ type nat hook prerouting priority dstnat; }}
                        add rule ip proxy in ip daddr {POOL} tcp dport 80 redirect to :{_BACKEND_PORT}'""")
            plane.create_node(name, address)
            plane.create_pod(f"speaker-{node}", name, address)

    def create_services(self, numbers: Collection[int]) -> list[str]:
        """Creates load balancers named s0, s1 and so on, each with one endpoint. Returns their addresses."""
        for number in numbers:
            name = f"s{number}"
            self.api.apply(
                new_object(
                    "v1", "Service", name, annotations={"metallb.io/ip-allocated-from-pool": "pool"}, spec=LOAD_BALANCER_SPEC
                )
            )
            self.api.patch("Service", name, status={"loadBalancer": {"ingress": [{"ip": service_address(number)}]}})
            self.plane.create_endpoint(name, f"10.64.{number // 250}.{number % 250 + 1}", "n1")
        return [service_address(number) for number in numbers]

    def delete_services(self, numbers: Collection[int]) -> None:
        for number in numbers:
            self.api.delete("Service", f"s{number}")
            self.api.delete("EndpointSlice", f"s{number}-ipv4")

    def start(
        self,
        path: StrPath,
        component: str,
        node: int,
        arguments: Sequence[Argument] = (),
        environment: Environment | None = None,
        wrapper: Sequence[Argument] = (),
    ) -> Background:
        """Starts a component on a node. `wrapper` is a command that executes its arguments."""
        # The process has its own mount namespace, so this machine's /etc does not change.
        mount = ["sh", "-ec", 'mount -t overlay -o lowerdir=etc:/etc overlay /etc; exec "$@"', "sh"]
        command = [*mount, *wrapper, *component_command(path, component), *arguments]
        return self.plane.start(f"n{node}", command, environment, host=f"n{node}")

    def start_speaker(
        self, path: StrPath, node: int, arguments: Sequence[Argument] = (), wrapper: Sequence[Argument] = ()
    ) -> Background:
        environment = component_environment(f"speaker-{node}", node_address(node), has_gossip=True)
        environment["METALLB_NODE_NAME"] = f"n{node}"
        return self.start(path, "speaker", node, ["--port", METRICS_PORT, *arguments], environment, wrapper)

    def start_webhook_server(self, path: StrPath, node: int) -> Background:
        """Starts the webhook server with a new certificate. It gets requests once `webhook_configuration` is applied."""
        subject = f"-subj /CN=test -addext subjectAltName=IP:{node_address(node)}"
        run(
            f"mkdir -p certs; cd certs; openssl req -x509 -nodes {subject} -keyout tls.key -out tls.crt", cwd=self.plane.directory
        )
        arguments = [f"--port={METRICS_PORT}", "--webhook-mode=onlywebhook", *CERTIFICATE_ARGUMENTS]
        return self.start(path, "controller", node, arguments, component_environment("controller", node_address(node), False))

    def webhook_configuration(self, node: int) -> JSONObject:
        """Returns the object that makes the API server call the webhook server on a node, without a Service."""
        origin = f"https://{node_address(node)}:9443"
        authority = base64.b64encode((self.plane.directory / "certs/tls.crt").read_bytes()).decode()
        webhooks = [
            webhook | {"failurePolicy": "Fail", "clientConfig": {"url": origin + service["path"], "caBundle": authority}}
            for item in yaml.load_all(operator_manifest(), yaml.CSafeLoader)
            for webhook in item.get("webhooks", [])
            if (service := webhook["clientConfig"]["service"])["name"] == "metallb-webhook-service"
        ]
        assert webhooks
        return new_object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "test", webhooks=webhooks)

    def wait_for_statuses(self, speaker: Background, kind: str, count: int, timeout: float) -> None:
        """Allows for a few resources that a speaker has duplicated or left behind."""

        def current_count():
            speaker.require_running()
            page = self.api.request("GET", self.api.path(kind, namespace=""), limit=1)
            return len(page["items"]) + page["metadata"].get("remainingItemCount", 0)

        wait_until(lambda: count <= current_count() <= count + 50, f"there are {count} {kind} resources", timeout, interval=2)

    def metrics(self, node: int) -> str:
        url = f"https://{node_address(node)}:{METRICS_PORT}/metrics"
        return run(["curl", "-fsSk", "--compressed", "--max-time", 10, "--header", "Authorization: Bearer admin", url])

    def metric(self, node: int, name: str) -> float:
        """Returns the sum of a metric's series. If `name` ends with a complete set of labels, it selects one series."""
        return sum(map(float, re.findall(rf"^{re.escape(name)}(?:{{.*}})? (\S+)", self.metrics(node), re.MULTILINE)))

    def probe(self, node: int, path: str, timeout: float = 1) -> str:
        """Requests /healthz or /readyz, by default with the kubelet's timeout. Raises CommandError if that fails."""
        return on(f"n{node}", f"curl -fsS --max-time {timeout} --write-out %{{http_code}} http://127.0.0.1:17472{path}")

    @contextlib.contextmanager
    def router(self, bfd_interval: int | None = None) -> Iterator[Background]:
        """Runs BIRD as the BGP peer of node 1, and yields its process. `bfd_interval` is in milliseconds."""
        selectors = [{"matchLabels": {"kubernetes.io/hostname": "n1"}}]
        peer = metallb_object(
            "BGPPeer", "router", myASN=64500, peerASN=64501, peerAddress=CLIENT_ADDRESS, nodeSelectors=selectors
        )
        objects = [peer, metallb_object("BGPAdvertisement", "pool")]
        configuration = f"""log stderr all; router id {CLIENT_ADDRESS}; protocol device {{}}
            protocol bgp {{
                local as 64501; neighbor {node_address(1)} as 64500; passive; error wait time 1, 1;
                bfd {"on" if bfd_interval else "off"}; ipv4 {{ import all; export none; }};
            }}"""
        if bfd_interval:
            peer["spec"]["bfdProfile"] = "router"
            objects.insert(0, metallb_object("BFDProfile", "router", receiveInterval=bfd_interval, transmitInterval=bfd_interval))
            configuration += f'protocol bfd {{ debug {{ events }}; interface "*" {{ interval {bfd_interval} ms; }}; }}'
        with self.api.applied(*objects), self.plane.start_bird(configuration) as bird:
            wait_until(lambda: self.plane.birdc("show status"), "BIRD runs", tolerating=CommandError)
            yield bird

    def has_routes(self, count: int) -> bool:
        return f" {count} imported" in self.plane.birdc("show protocols all")

    def is_bfd_up(self) -> bool:
        return " Up " in self.plane.birdc("show bfd sessions")


class SmallCluster(contextlib.ExitStack):
    """Services, a router, and speakers on nodes 2 and 3. The caller starts the speaker on node 1, which peers with the router."""

    def __init__(self, network: SpeakerNetwork, path: StrPath, bfd_interval: int | None = None, services: int = 10) -> None:
        super().__init__()
        self.network = network
        self.has_bfd = bool(bfd_interval)
        self.addresses = network.create_services(range(services))
        self.bird = self.enter_context(network.router(bfd_interval))
        self.others = [self.enter_context(network.start_speaker(path, node)) for node in (2, 3)]

    def wait_for_speaker(self, speaker: Background, timeout: float = 120) -> None:
        def is_announcing():
            speaker.require_running()
            has_sessions = self.network.has_routes(len(self.addresses)) and (not self.has_bfd or self.network.is_bfd_up())
            return has_sessions and self.replies_to_arp()

        wait_until(is_announcing, "node 1 announces with BGP and on layer 2", timeout)

    def replies_to_arp(self) -> bool:
        return {1} in find_owners(self.addresses).values()

    def exercise(self, timeout: float = 5) -> None:
        """Requires the speaker to follow a new Service in time, and to respond to the kubelet, Prometheus and a client."""
        count = len(self.addresses)
        self.network.create_services([count])
        try:
            wait_until(lambda: self.network.has_routes(count + 1), "a new Service is advertised", timeout)
            self.network.probe(1, "/healthz", timeout / 5)
            self.network.metrics(1)
        finally:
            self.network.delete_services([count])
        wait_until(lambda: self.network.has_routes(count), "the Service is withdrawn", timeout)
        assert self.replies_to_arp()

    def drops_bfd_after_eviction(self, node: SmallNode) -> bool:
        """Evicts the page cache of a SmallNode, and returns whether the router declares the speaker down."""
        self.bird.read()
        node.evict_page_cache()
        for _ in range(5):
            find_owners(self.addresses)
        return any("from Up to Down" in line for line in self.bird.read())
