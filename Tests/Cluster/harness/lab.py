"""Starts `metallb-lab up`, and observes its network from the client and the router. See docs/development/lab.md."""

import contextlib
import dataclasses
import hashlib
import ipaddress
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import unittest.mock
from collections.abc import Callable, Collection, Iterator
from typing import Any, Self, TypeVar

from harness import IMAGE_ARCHIVE, NAMESPACE, ROOT, UPSTREAM_VERSION, upstream_directory
from harness.aliases import Argument, Command, JSONObject
from harness.api import API
from harness.commands import Background, attempt, is_isolated, network_namespace, run
from harness.traffic import fetch, ip_version
from harness.waiting import seconds_until, wait_until

T = TypeVar("T")


# The prefixes that the client reaches through the router, by IP version.
ROUTED = {4: "198.51.100.0/24", 6: "2001:db8:200::/120"}
# The nodes also have the current binary under the image name of the manifest in install/releases.
OLDER_MANIFEST_VERSION = "1.0.0-a534f71d"


@dataclasses.dataclass(frozen=True, order=True)
class LabOptions:
    nodes: int = 3
    # Additional arguments of `metallb-lab up`.
    arguments: tuple = ()
    # Tests with different labels never share a lab.
    label: str = ""
    # The release whose controller and speaker the nodes have, if METALLB_UPSTREAM is set.
    upstream_version: str = UPSTREAM_VERSION


def node_of(mac_address: str) -> str:
    """The last byte of a node's MAC address is its number."""
    return f"node-{int(mac_address[-2:], 16)}"


class Lab(contextlib.AbstractContextManager):
    """A dual-stack cluster with a BIRD router. Its hosts are `client`, `router`, `switch`, `control`, `node-1` and so on."""

    def __init__(self, options: LabOptions = LabOptions()) -> None:
        assert is_isolated(), "a lab for tests must run as root, under hack/lib/isolate"
        self.options = options
        self.nodes = [f"node-{number + 1}" for number in range(options.nodes)]
        # The directory with the files of upstream's release, or None.
        self.upstream = upstream_directory(options.upstream_version)
        assert not self.upstream or self.upstream.is_dir(), f"{self.upstream} is missing; create it with hack/lib/upstream"
        # The manifest of the operator that runs unchanged, if there is one.
        self.installed_manifest = None
        self._shared = {}
        self._shared_cleanup = contextlib.ExitStack()
        command = ["metallb-lab", "up", "--dual-stack", "--router", "bird", "--nodes", options.nodes, *options.arguments]
        command += ["--kubernetes", ROOT / ".build/kubernetes/bin"]
        command += ["--image", f"localhost/metallb:v{OLDER_MANIFEST_VERSION}"]
        command += ["--upstream", self.upstream] if self.upstream else []
        # These settings reduce the CPU time that Kubernetes spends in Go's garbage collector and scheduler.
        self._process = Background(command, env={"GOGC": 300, "GOMAXPROCS": 1})
        try:
            self._process.wait_for_output(" is ready.", timeout=300)
            self.name = re.search(r"Lab (\S+) is ready", self._process.output)[1]
            entries = run(f'eval "$(hack/lab env {self.name})"; env -0').split("\0")
            self.environment = dict(entry.split("=", 1) for entry in entries if entry.startswith(("LAB_", "KUBECONFIG=")))
            self.environment["LAB_UPSTREAM_VERSION"] = options.upstream_version
            # The ranges for layer 2 Services, by IP version.
            self.ranges = {4: self.environment["LAB_ADDRESSES"], 6: self.environment["LAB_IPV6_ADDRESSES"]}
            self.api = API(self.environment["KUBECONFIG"])
            self._configure_router()
            if IMAGE_ARCHIVE:
                self.import_images(IMAGE_ARCHIVE)
        except BaseException:
            self.stop()
            raise

    def _configure_router(self):
        self.on("router", f"ip address replace {self.host_address('router', 6)}/64 dev eth0 nodad")
        for version, prefix in ROUTED.items():
            self.on("client", f"ip route replace {prefix} via {self.host_address('router', version)}")

    def __exit__(self, *_):
        self.stop()

    def stop(self) -> None:
        try:
            self.stop_sharing()
        finally:
            # The lab stops its own children.
            self._process.process.terminate()
            self._process.process.wait(120)

    @contextlib.contextmanager
    def as_client(self) -> Iterator[Self]:
        """Enters the client's network namespace, and exports the variables of `hack/lab env`."""
        with unittest.mock.patch.dict(os.environ, self.environment), network_namespace(self.netns("client")):
            yield self

    def share(self, setup: Callable[[Self, contextlib.ExitStack], T]) -> T:
        """Returns the result of `setup(lab, cleanup)`, which consecutive tests share. Each test must undo its own changes.

        `cleanup` is an ExitStack, which is closed before the next installation.
        """
        if setup not in self._shared:
            cleanup = contextlib.ExitStack()
            self._shared = {setup: setup(self, cleanup)}
            self._shared_cleanup.push(cleanup)
        return self._shared[setup]

    def stop_sharing(self) -> None:
        self._shared = {}
        self._shared_cleanup.close()

    def import_images(self, archive: pathlib.Path) -> None:
        """Imports an archive on every node. Its images replace those with the same names."""
        for pid in self.node_processes("containerd"):
            socket = f"/proc/{pid}/root/run/containerd/containerd.sock"
            run(["ctr", "--address", socket, "-n", "k8s.io", "images", "import", archive])

    def netns(self, host: str) -> str:
        return f"/run/netns/{self.environment['LAB_CLIENT_NETNS'].removesuffix('client')}{host}"

    def on(self, host: str, command: Command, **options: Any) -> str:
        return run(command, netns=self.netns(host), **options)

    def birdc(self, command: str) -> str:
        return run(f'eval "$(hack/lab env {self.name})"; on_router birdc {shlex.quote(command)}')

    def address(self, index: int = 0, version: int = 4) -> str:
        """Returns an address of the range for layer 2 Services."""
        return str(ipaddress.ip_address(self.ranges[version].split("-")[0]) + index)

    def host_address(self, host: str, version: int = 4) -> str:
        number = {"client": 2, "router": 3, "control": 4}.get(host) or 11 + self.nodes.index(host)
        return re.sub(r"\w+$", str(number), self.address(version=version))

    def pod_network(self, node: str, version: int = 4) -> str:
        return self.on(self.other_node(node), f"ip -{version} route show via {self.host_address(node, version)}").split()[0]

    @property
    def pod_networks(self) -> list[str]:
        """The IPv4 and the IPv6 range of each node's Pods, in turn."""
        return [self.pod_network(node, version) for node in self.nodes for version in (4, 6)]

    def other_node(self, node: str) -> str:
        return self.nodes[self.nodes.index(node) - 1]

    def processes(self, host: str, name: str | None = None, cgroup: str = "") -> list[int]:
        """Returns the IDs of a host's processes, including containers, optionally by command name or by a part of the cgroup."""
        inode = os.stat(self.netns(host)).st_ino
        found = []
        for directory in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                cgroups = (directory / "cgroup").read_text()
                is_on_host = f"/{host}/kubepods" in cgroups or (directory / "ns/net").stat().st_ino == inode
                if is_on_host and cgroup in cgroups and name in (None, (directory / "comm").read_text().strip()):
                    found.append(int(directory.name))
        return found

    def configure_kube_proxy(self, file: str, text: str) -> None:
        """Writes the file `proxy-mode` or `proxy-settings` of each node, and waits until kube-proxy has restarted.

        `NODE_ADDRESS` in the text stands for the node's IPv4 address.
        """
        old = {node: self.processes(node, "kube-proxy") for node in self.nodes}
        for node, pids in old.items():
            state = re.search(r"\bSTATE=([^\0]*)", pathlib.Path(f"/proc/{pids[0]}/environ").read_text())[1]
            pathlib.Path(state, file).write_text(text.replace("NODE_ADDRESS", self.host_address(node)) + "\n")
            os.kill(pids[0], signal.SIGTERM)
        for node, pids in old.items():
            wait_until(lambda: pids[0] not in self.processes(node, "kube-proxy"), f"kube-proxy stops on {node}")
            self.wait_for_kube_proxy(node)

    def wait_for_kube_proxy(self, node: str) -> None:
        self.on(node, "curl --silent --fail --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:10256/healthz")

    def node_processes(self, name: str) -> list[int]:
        return [pid for node in self.nodes for pid in self.processes(node, name)]

    def pod_processes(self, pod: JSONObject, container: int = 0) -> list[int]:
        """Returns the IDs of the processes in one of a Pod's containers."""
        identifier = pod["status"]["containerStatuses"][container]["containerID"].split("/")[-1]
        return self.processes(pod["spec"]["nodeName"], cgroup=identifier)

    def pod_on(self, node: str, app: str = "web") -> JSONObject:
        [pod] = self.api.list("Pod", labels=f"app={app}", fields=f"spec.nodeName={node}")
        return pod

    def pod_netns(self, node: str, app: str = "web") -> str:
        return f"/proc/{self.pod_processes(self.pod_on(node, app))[0]}/ns/net"

    def cached_owner(self, address: str) -> str | None:
        """Returns the node in the client's neighbor entry for a layer 2 address, or None."""
        entries = json.loads(run(["ip", "-json", "neighbour", "show", address]))
        return next((node_of(entry["lladdr"]) for entry in entries if "lladdr" in entry), None)

    def seconds_until_move(self, address: str, node: str) -> float:
        """Returns how long it takes until another node's announcement changes the client's neighbor entry."""
        return seconds_until(lambda: self.cached_owner(address) not in (node, None), f"{address} has left {node}")

    def owner(self, address: str) -> str:
        """Waits until a new client reaches a layer 2 address, and returns the node that it uses."""
        return wait_until(lambda: fetch(address, as_new_client=True) and self.cached_owner(address), f"{address} has an owner")

    def responders(self, address: str, interface: str = "eth0") -> set[str]:
        """Returns the nodes to which the replies to an ARP request point. Takes one second."""
        # With a count, arping would exit after the first reply.
        result = attempt(["arping", "-b", "-w", "1", "-I", interface, address])
        assert "Sent " in result.stdout, result
        # The client, the router and the control plane have a zero in the fifth byte.
        return {node_of(mac) for mac in re.findall(r"\[([0-9A-F:]{17})]", result.stdout) if mac[12:14] != "00"}

    def default_owner(self, address: str) -> str:
        return min(self.nodes, key=lambda name: hashlib.sha256(f"{name}#{address}".encode()).digest())

    def wait_for_default_owner(self, address: str) -> str:
        """Waits until only the first node in upstream's order announces a Service's first address, and returns that node."""
        node = self.default_owner(address)
        wait_until(lambda: self.responders(address) == {node} and self.owner(address) == node, f"{node} announces {address}")
        return node

    def forget_connections(self) -> None:
        """Deletes the nodes' conntrack entries for Services, which outlive the test that has created them."""
        for node in self.nodes:
            self.on(node, "conntrack --delete --proto tcp --dport 80 || true")

    def next_hops(self, address: str) -> int:
        """Returns the number of nodes through which the router reaches an address."""
        return self.on("router", ["ip", f"-{ip_version(address)}", "route", "show", address]).count("via ")

    def wait_for_routes(self, addresses: Collection[str], count: int | None = None) -> None:
        count = len(self.nodes) if count is None else count
        wait_until(lambda: all(self.next_hops(address) == count for address in addresses), f"{addresses} have {count} next hops")

    @contextlib.contextmanager
    def capturing(self, host: str, *arguments: Argument) -> Iterator[Callable[[], list[str]]]:
        """Runs tcpdump, and yields a function that returns the packets since its previous call."""
        with Background(["tcpdump", "-nlp", "--immediate-mode", "-s", "256", *arguments], netns=self.netns(host)) as capture:
            capture.wait_for_output("snapshot length 256 bytes\n")
            yield lambda: [line for line in capture.read() if line[:1].isdigit()]

    def save_diagnostics(self, directory: pathlib.Path) -> None:
        script = f"""kubectl get nodes,pods,services -A -o wide; kubectl get events -A
            kubectl -n {NAMESPACE} get metallb -o yaml || true; metallb gather --output-file {directory}/gather.tar"""
        for base in pathlib.Path("/var/lib/metallb-lab", self.name), pathlib.Path("/run/metallb-lab", self.name):
            for pattern in "*.log", "node-*/*.log", "node-*/log/pods/*/*/*.log":
                for log in base.glob(pattern):
                    with contextlib.suppress(FileNotFoundError):
                        shutil.copy(log, directory / "_".join(log.relative_to(base).parts))
        result = attempt(script, env=self.environment, timeout=90)
        (directory / "cluster.txt").write_text(result.stdout + result.stderr)
