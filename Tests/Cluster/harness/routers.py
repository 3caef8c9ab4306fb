"""Additional routers for a lab, which run the files in samples/routers with Debian's packages."""

import contextlib
import json
import pathlib
import re
from collections.abc import Collection

from harness import ROOT
from harness.commands import Background, run
from harness.lab import Lab
from harness.waiting import wait_until

SAMPLES = ROOT / "samples/routers"
# FRR switches to its own user, and vtysh uses PAM.
SYSTEM_FILES = {
    "etc/passwd": "root:x:0:0::/:/bin/sh\nfrr:x:0:0::/:/bin/sh\n",
    "etc/group": "root:x:0:\nfrr:x:0:\nfrrvty:x:0:frr\n",
    "etc/pam.d/frr": "auth sufficient pam_permit.so\naccount sufficient pam_permit.so\n",
    "etc/frr/vtysh.conf": "service integrated-vtysh-config\n",
}


class Router:
    """A host on the nodes' network, whose addresses end in `number`. It runs until the ExitStack `cleanup` is closed.

    `package` is a directory in .build/routers, where hack/test unpacks the packages. It is also the host's default name.
    `extra` is added to the sample configuration.
    """

    def __init__(
        self, lab: Lab, cleanup: contextlib.ExitStack, package: str, number: int, name: str = "", extra: str = ""
    ) -> None:
        self.lab = lab
        self.name = name or package
        self.root = ROOT / ".build/routers/hosts" / self.name
        self.addresses = {version: re.sub(r"\w+$", str(number), lab.address(version=version)) for version in (4, 6)}
        self._cleanup = cleanup
        subnet = self.addresses[4].rpartition(".")[0]
        sample = extra + (SAMPLES / f"{self.software}.conf").read_text()
        self.configuration = re.sub(r"192\.0\.2\.1\b", self.addresses[4], sample).replace("192.0.2", subnet)
        # FRR prefers link-local next hops.
        self._nodes_by_address = {
            address: node for node in lab.nodes for address in re.findall(r"inet6? (\S+)/", lab.on(node, "ip address show eth0"))
        }
        self._connect()
        self._processes = [cleanup.enter_context(Background("ip -tshort -oneline monitor route", netns=lab.netns(self.name)))]
        self._mount(package)
        self._write_configuration(self.configuration)
        self._start()

    def _connect(self):
        namespace = self.lab.netns(self.name).rpartition("/")[2]
        run(f"ip netns add {namespace}")
        self._cleanup.callback(run, f"ip netns delete {namespace}")
        self.lab.on("switch", f"ip link add {self.name} master lan up type veth peer name eth0 netns {namespace}")
        self._cleanup.callback(self.lab.on, "switch", f"ip link delete {self.name}")
        script = f"""sysctl --load={SAMPLES}/sysctl.conf; nft -f {SAMPLES}/nftables.conf
            ip address add {self.addresses[4]}/24 dev eth0; ip address add {self.addresses[6]}/64 dev eth0 nodad
            ip link set lo up; ip link set eth0 up"""
        self.lab.on(self.name, script)

    def _mount(self, package):
        run(["mount", "--mkdir", "--bind", ROOT / ".build/routers" / package, self.root])
        self._cleanup.callback(run, ["umount", "--lazy", self.root])
        for directory in "dev", "etc", "proc", "run", "tmp", "var":
            kind = "proc" if directory == "proc" else "tmpfs"
            run(["mount", "--mkdir", "-t", kind, kind, self.root / directory])
        script = "cp -a /dev/{null,urandom} dev; mkdir -p {etc,run}/{bird,frr} etc/pam.d var/{lib,tmp}/frr; ln -s ../run var/run"
        run(script, cwd=self.root)
        for path, text in SYSTEM_FILES.items():
            (self.root / path).write_text(text)

    def _write_configuration(self, text):
        (self.root / f"etc/{self.software}/{self.software}.conf").write_text(text)

    def _start_daemon(self, socket, *command):
        daemon = self._cleanup.enter_context(Background(["chroot", self.root, *command], netns=self.lab.netns(self.name)))
        self._processes.append(daemon)
        wait_until(lambda: (self.root / socket).exists() or daemon.require_running(), f"{self.name} has created {socket}")

    def _run(self, *command):
        return self.lab.on(self.name, ["chroot", self.root, *command])

    def next_hops(self, addresses: Collection[str]) -> list[set[str]]:
        """Returns a set for each address, with the nodes to which the kernel forwards its packets."""
        routes = json.loads(self.lab.on(self.name, ["ip", "-json", "route", "show", "table", "all"]))

        def nodes(address):
            hops = [hop for route in routes if route["dst"] == address for hop in route.get("nexthops", [route])]
            return {self._nodes_by_address[hop["gateway"]] for hop in hops if "gateway" in hop}

        return [nodes(address) for address in addresses]

    def connections(self, excluding: str) -> set[tuple[str, ...]]:
        """Returns both ends of each BGP connection, except those of one node."""
        selector = f"sport = 179 and not dst {self.lab.host_address(excluding)}"
        return {tuple(line.split()[2:]) for line in self.lab.on(self.name, f"ss -Htn state established {selector}").splitlines()}

    def save_diagnostics(self, directory: pathlib.Path) -> None:
        (directory / f"{self.name}.log").write_text("".join(process.output for process in self._processes))


class BIRD(Router):
    software = "bird"

    def _start(self):
        self._start_daemon("run/bird/bird.ctl", "bird", "-f")
        self.title = re.search(r"BIRD [\d.]+", self._run("birdc", "show status"))[0]

    def bfd_sessions(self) -> int:
        return self._run("birdc", "show bfd sessions").split().count("Up")

    def remove(self, node: str) -> None:
        self._reload(re.sub(rf".* {self.lab.host_address(node)} .*\n", "", self.configuration))

    def restore(self) -> None:
        self._reload(self.configuration)

    def _reload(self, text):
        self._write_configuration(text)
        self._run("birdc", "configure")


class FRR(Router):
    software = "frr"

    def _start(self):
        # FRR 8 has no mgmtd.
        for daemon in "zebra", "mgmtd", "bgpd", "bfdd":
            if (self.root / "usr/lib/frr" / daemon).exists():
                self._start_daemon(f"run/frr/{daemon}.vty", f"/usr/lib/frr/{daemon}", "--log", "stdout")
        self.restore()
        self.title = "FRR " + self._run("vtysh", "-c", "show version").split()[1]

    def bfd_sessions(self) -> int:
        return self._run("vtysh", "-c", "show bfd peers brief").split().count("up")

    def remove(self, node: str) -> None:
        self._run("vtysh", "-c", "configure", "-c", "router bgp", "-c", f"no neighbor {self.lab.host_address(node)}")

    def restore(self) -> None:
        self._run("vtysh", "--boot")


# The class for each package.
ROUTERS = {"bookworm-frr": FRR, "trixie-frr": FRR, "bookworm-bird2": BIRD, "trixie-bird2": BIRD, "trixie-bird3": BIRD}
