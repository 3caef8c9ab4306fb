"""A two-node cluster for the kernel tests, in which node-1 is an emulated machine.

Emulation is slow, so everything else runs directly on this machine. This process is the client and the router.

    network   number   node-1                              node-2
    cluster     0      eth0                                eth0     API server and gossip
    plain       1      eth1                                eth1
    bond        2      bond0 (eth2, eth3)
    bridge      3      br0 (eth4 and a container's veth)   br0
    ovs         4      br-ex (eth5)                        br-ex
    vrf         5      eth6 in the VRF red

The networks 10, 20 and 30 are VLANs on plain, bond and bridge. Network N is 198.18.N.0/24 and fd00:N::/64. The client is host 1,
the nodes are 11 and 12, and the Service is 100. The only Pod runs on node-1.
"""

import contextlib
import dataclasses
import fcntl
import ipaddress
import select
import socket
import struct

from harness import ROOT
from harness.api import metallb_object
from harness.commands import CommandError, run
from harness.network import bring_up, on
from harness.traffic import repeating
from platforms.common import CONTROLLER, FEATURES, NODE_1, advertise, create_service, eventually, speaker_command

POD = ["10.244.1.2", "fd00:244:1::2"]
NODE_2_MAC_PREFIX = "02:00:00:00:02:"


@dataclasses.dataclass(frozen=True)
class Segment:
    number: int
    interface: str  # on which the nodes announce
    nics: tuple = ()  # of node-1
    has_node_2: bool = False
    parent: "Segment" = None  # of a VLAN, whose ID is the number

    def addresses(self, host):
        return [f"198.18.{self.number}.{host}", str(ipaddress.ip_address(f"fd00:{self.number}::{host}"))]

    def cidrs(self, host):
        return [f"{address}/{length}" for address, length in zip(self.addresses(host), (24, 64))]

    def bring_up(self, has_ipv6=True):
        """Returns the commands that configure the interface of node-1."""
        return bring_up(self.interface, *self.cidrs(11)[: 1 + has_ipv6])

    @property
    def switch(self):
        return f"switch{self.number}" if self.number else "lan"

    @property
    def client_mac(self):
        return f"02:00:00:00:01:{self.number:02x}"


CLUSTER = Segment(0, "eth0", (0,), has_node_2=True)
PLAIN = Segment(1, "eth1", (1,), has_node_2=True)
BOND = Segment(2, "bond0", (2, 3))
BRIDGE = Segment(3, "br0", (4,), has_node_2=True)
OVS = Segment(4, "br-ex", (5,), has_node_2=True)
VRF = Segment(5, "eth6", (6,))
VLAN = Segment(10, "eth1.10", parent=PLAIN)
VLAN_ON_BOND = Segment(20, "bond0.20", parent=BOND)
VLAN_ON_BRIDGE = Segment(30, "br0.30", has_node_2=True, parent=BRIDGE)


def speaker(number, has_wan_timing=True):
    """With the WAN timing, gossip tolerates the long stalls of an emulated machine, but the bypass is inactive."""
    command = f"env {FEATURES} {speaker_command(f'node-{number}', CLUSTER.addresses(10 + number)[0])}"
    return f"{command} --ml-wan-config" if has_wan_timing else command


def kube_proxy(number, mode):
    conntrack = "--conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0"
    options = f"--hostname-override node-{number} --proxy-mode {mode} --ipvs-strict-arp --masquerade-all"
    return f"kube-proxy --kubeconfig plain-kubeconfig {options} {conntrack}"


@contextlib.contextmanager
def router(plane, segment, is_passive=False, **peer):
    """Runs BIRD as a peer of node-1. Unless it is passive, it initiates the session: the speaker connects to a closed port."""
    address = segment.addresses(1)[0]
    node = segment.addresses(11)[0]
    configuration = f"""router id {address}; log stderr all; protocol device {{}}
        protocol bfd {{ interface "*" {{ interval 1 s; multiplier 10; }}; neighbor {node}; }}
        protocol bgp node {{ local {address} as 64512; neighbor {node} as 64513; password "secret";
          passive {int(is_passive)}; bfd {int("bfdProfile" in peer)};
          connect delay time 1; connect retry time 2; error wait time 1, 2; ipv4 {{ import all; export none; }}; }}"""
    peer |= {"myASN": 64513, "peerASN": 64512, "peerAddress": address, "password": "secret", "nodeSelectors": [NODE_1]}
    if not is_passive:
        peer |= {"peerPort": 1790, "extensions": {"connectionMode": "ActiveAndPassive"}}
    plane.api.apply(metallb_object("BFDProfile", "slow", receiveInterval=1000, transmitInterval=1000, detectMultiplier=10))
    with plane.api.applied(metallb_object("BGPPeer", "router", **peer)), plane.start_bird(configuration):
        yield


class Guest:
    """The emulated machine, and the cluster around it. It runs shell commands that it receives over TCP."""

    def __init__(self, plane, suite, has_wan_timing=True):
        self.plane = plane
        self.has_wan_timing = has_wan_timing
        self.suite = suite
        self.qemu = None
        self.controller = None
        self.is_ready = False
        # The frames for a client on a VLAN that were sent without a tag, and therefore into the wrong network.
        self.untagged_replies = []
        self._create_networks()
        # In an emulated debug build, the TLS handshakes would take most of the startup time.
        plane.start("kubectl-proxy", ["kubectl", "proxy", "--address", plane.address, "--disable-filter"])
        plane.write_kubeconfig("plain-kubeconfig", server=f"http://{plane.address}:8001")
        plane.install_crds()
        for name, host in ("node-1", 11), ("node-2", 12):
            plane.create_node(name, *CLUSTER.addresses(host))
            plane.create_pod(name, name, CLUSTER.addresses(host)[0])
        plane.start("kube-proxy-2", kube_proxy(2, "nftables").split(), host="node-2")
        plane.start("speaker-2", speaker(2, has_wan_timing).split(), host="node-2")

    def _create_networks(self):
        network = self.plane.network
        network.add_host("node-2")
        run(bring_up(CLUSTER.switch, CLUSTER.cidrs(1)[1]))
        for segment in CLUSTER, PLAIN, BOND, BRIDGE, OVS, VRF, VLAN, VLAN_ON_BOND, VLAN_ON_BRIDGE:
            if segment != CLUSTER:
                network.add_switch(segment.switch, *segment.cidrs(1), mac=segment.client_mac)
            for nic in segment.nics:
                run(f"ip tuntap add tap{nic} mode tap; ip link set tap{nic} master {segment.switch} up")
            if segment.parent:
                self._connect_vlan(segment)
            if segment.has_node_2:
                mac = f"{NODE_2_MAC_PREFIX}{segment.number:02x}"
                network.connect("node-2", *segment.cidrs(12), mac=mac, switch=segment.switch, interface=segment.interface)
        on("node-2", "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1")
        for pod, node, gateway in zip(POD, CLUSTER.addresses(11), CLUSTER.addresses(1)):
            on("node-2", f"ip route add {pod} via {node}; ip route add default via {gateway}")

    def _connect_vlan(self, vlan):
        """Adds and removes tags between the switch of a VLAN and that of its parent. This machine's kernel may lack VLANs."""

        def open_tap(name, switch):
            tap = self.plane.enter_context(open("/dev/net/tun", "r+b", buffering=0))
            fcntl.ioctl(tap, 0x400454CA, struct.pack("16sH", name.encode(), 0x1002))  # TUNSETIFF, IFF_TAP | IFF_NO_PI
            run(f"ip link set {name} master {switch} up")
            return tap

        def forward():
            for tap in select.select([trunk, access], [], [], 0.2)[0]:
                frame = tap.read(65536)
                if tap is access:
                    trunk.write(frame[:12] + tag + frame[12:])
                elif frame[12:16] == tag:
                    access.write(frame[:12] + frame[16:])
                elif frame[:6].hex(":") == vlan.client_mac:
                    self.untagged_replies.append(frame.hex(" "))

        tag = struct.pack("!HH", 0x8100, vlan.number)
        trunk = open_tap(f"trunk{vlan.number}", vlan.parent.switch)
        access = open_tap(f"access{vlan.number}", vlan.switch)
        self.plane.enter_context(repeating(forward, 0))

    def boot(self, has_ipv6=True, uses_ipvs=False):
        """Starts the machine with kube-proxy, a speaker and the Pod. With IPv6, also starts a controller outside of it."""
        self.power_off()
        options = "-monitor unix:monitor,server,nowait"
        for nic in range(7):
            options += f" -netdev tap,id=net{nic},ifname=tap{nic},script=no,downscript=no"
            options += f" -device virtio-net-pci,id=eth{nic},netdev=net{nic},mac=02:00:00:00:03:0{nic},romfile="
        init = f"{CLUSTER.bring_up(has_ipv6)}; ip link set lo up; exec busybox nc -ll -p 23 -e /bin/sh"
        env = {"QEMU_OPTIONS": options, "KERNEL_PARAMETERS": "" if has_ipv6 else "ipv6.disable=1"}
        self.qemu = self.plane.start("guest", [ROOT / "hack/with-kernel", self.suite, "sh", "-c", init], env)
        if has_ipv6:
            self.controller = self.plane.start("controller", CONTROLLER.split())
        eventually(lambda: self.qemu.require_running() or self.run("uname -r"), "the guest has booted", tolerating=OSError)
        self.run(f"""sysctl -qw net.ipv4.ip_forward=1; ip route add default via {CLUSTER.addresses(1)[0]}
            modprobe bonding max_bonds=0; ip link add bond0 type bond mode active-backup miimon 100 fail_over_mac active
            ip link set eth2 master bond0; ip link set eth3 master bond0
            ip link add br0 address 02:00:00:00:03:04 type bridge; ip link set eth4 master br0 up
            ip netns add pod; mkdir /run/www; echo page >/run/www/index.html
            ip link add veth1 master br0 up type veth peer name eth1 netns pod; ip -n pod link set eth1 up
            ip link add veth0 up type veth peer name eth0 netns pod; ip -n pod link set eth0 up
            ip address add 10.244.1.1/24 dev veth0
            ip -n pod address add {POD[0]}/24 dev eth0; ip -n pod route add default via 10.244.1.1""")
        if has_ipv6:
            self.run(f"""sysctl -qw net.ipv6.conf.all.forwarding=1; ip route add default via {CLUSTER.addresses(1)[1]}
                ip address add fd00:244:1::1/64 dev veth0 nodad
                ip -n pod address add {POD[1]}/64 dev eth0 nodad; ip -n pod route add default via fd00:244:1::1""")
        for segment in PLAIN, BOND, BRIDGE, VLAN, VLAN_ON_BOND, VLAN_ON_BRIDGE:
            if segment.parent:
                self.run(f"ip link add {segment.interface} link {segment.parent.interface} type vlan id {segment.number}")
            self.run(segment.bring_up(has_ipv6))
        self.start("httpd", "ip netns exec pod busybox httpd -f -p 80 -h /run/www")
        self.start("echo", "ip netns exec pod busybox nc -ll -p 7 -e /bin/cat")
        if uses_ipvs:
            self.run("modprobe -a ip_vs ip_vs_rr dummy")
        # The nftables mode needs Linux 5.13.
        self.start("kube-proxy", kube_proxy(1, "ipvs" if uses_ipvs else "iptables" if self.suite == "bullseye" else "nftables"))
        self.start("speaker", speaker(1, self.has_wan_timing))
        self.is_ready = True

    def power_off(self):
        for process in filter(None, [self.qemu, self.controller]):
            process.stop()
        self.is_ready = False
        eventually(lambda: "LOWER_UP" not in run("ip link show tap6"), "QEMU has exited")

    def run(self, command):
        with socket.create_connection((CLUSTER.addresses(11)[0], 23), 300) as connection:
            connection.sendall(f'(set -e; {command}\n) </dev/null 2>&1; echo "exit status $?"; exit\n'.encode())
            output = ""
            for line in connection.makefile(errors="replace"):
                output += line
                if "exit status " in line:
                    break
        if not output.endswith("exit status 0\n"):
            raise CommandError(f"{command}: {output}")
        return output.removesuffix("exit status 0\n")

    def start(self, name, command):
        self.run(f"KUBECONFIG=plain-kubeconfig {command} >>{name}-1.log 2>&1 & echo $! >/run/{name}.pid")

    def stop(self, name):
        self.run(f"pid=$(cat /run/{name}.pid); kill $pid; while grep -qs . /proc/$pid/cmdline; do sleep 0.5; done")

    def set_carrier(self, nic, has_carrier):
        with socket.socket(socket.AF_UNIX) as monitor:
            monitor.connect(str(self.plane.directory / "monitor"))
            monitor.sendall(f"set_link {nic} {'on' if has_carrier else 'off'}\n".encode())
            eventually(lambda: int(self.run(f"cat /sys/class/net/{nic}/carrier")) == has_carrier, f"the carrier of {nic} changes")

    def expose(self, segment, host=100, families=2, **extensions):
        """Creates a Service that node-1 announces on a network if it can, and returns its addresses. `host` is a multiple of 4."""
        name = f"web-{segment.number}-{host}"
        addresses = segment.addresses(host)[:families]
        advertise(self.plane.api, name, interfaces=[segment.interface], extensions=extensions)
        create_service(self.plane, name, addresses, POD, "node-1", {80: 80, 7: 7})
        return addresses
