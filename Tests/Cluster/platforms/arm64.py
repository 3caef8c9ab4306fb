"""Runs the controller and a speaker on an emulated arm64 machine, and checks ARP, NDP, BGP and BFD.

hack/test-arm64 runs this script with two absolute paths: a directory with Debian's arm64 kernel and BusyBox, and a static binary.
It is not a pytest test, because no workflow builds that binary.
"""

import sys

from harness import NAMESPACE
from harness.api import metallb_object
from harness.commands import run
from harness.control_plane import ControlPlane
from harness.network import bring_up
from platforms.common import CONTROLLER, advertise, create_service, eventually
from platforms.emulation import CLUSTER, POD, router

MAC = "02:00:00:00:03:00"
INIT = f"""#!/bin/busybox sh
    /bin/busybox --install -s /bin
    mount -t proc none /proc; mount -t sysfs none /sys; mount -t devtmpfs none /dev
    for module in /modules/*; do insmod $module; done
    ip link set lo up; {CLUSTER.bring_up(has_ipv6=False)}; ip address add {CLUSTER.cidrs(11)[1]} dev eth0
    export KUBECONFIG=/kubeconfig
    {CONTROLLER} &
    exec metallb speaker --namespace {NAMESPACE} --node-name node-1 --pod-name node-1"""


def boot(plane, root, metallb):
    """Boots from an initial RAM disk that contains everything that the guest needs."""
    plane.write("initrd/init", INIT)
    run(f"""cd {plane.directory}/initrd; mkdir bin dev proc sys modules
        cp {root}/bin/busybox bin; cp {metallb} bin/metallb; cp ../kubeconfig .
        version=$(ls {root}/lib/modules); /sbin/depmod -b {root} $version
        /sbin/modprobe -d {root} -S $version --show-depends -a virtio_pci virtio_net |
          awk '$1 == "insmod" && !seen[$2]++ {{ print $2, "modules/" 100 + NR ".ko" }}' | xargs -L 1 cp
        chmod +x init; find . | busybox cpio -o -H newc >../initrd.cpio
        ip tuntap add tap0 mode tap; ip link set tap0 master lan up; {bring_up("lan", CLUSTER.cidrs(1)[1])}""")
    qemu = f"""qemu-system-aarch64 -machine virt -cpu cortex-a72 -m 2G -nodefaults -display none -no-reboot -serial stdio \
        -kernel {root}/boot/vmlinuz-* -initrd initrd.cpio -append 'quiet panic=-1 mitigations=off cryptomgr.notests' \
        -netdev tap,id=net,ifname=tap0,script=no,downscript=no -device virtio-net-pci,netdev=net,mac={MAC},romfile="""
    plane.start("guest", ["sh", "-c", qemu])


def main(root, metallb):
    ipv4, ipv6 = CLUSTER.addresses(100)
    checks = [
        ("the controller assigns the addresses", "kubectl --kubeconfig kubeconfig --cache-dir . get service", f"{ipv4},{ipv6}"),
        ("the speaker replies to ARP", f"arping -c 1 -w 3 -I lan {ipv4}", f"Unicast reply from {ipv4} [{MAC}]"),
        ("the speaker replies to NDP", f"echo >/dev/udp/{ipv6}/9; ip neighbour show {ipv6}", f"{MAC} REACHABLE"),
        ("the BGP session is established", "birdc -s bird.socket show protocols node", "Established"),
        ("the router has the route", "birdc -s bird.socket show route", f"{ipv4}/32"),
        ("the BFD session is up", "birdc -s bird.socket show bfd sessions", " Up "),
    ]
    with ControlPlane(lan=CLUSTER.cidrs(1)[0]) as plane:
        plane.install_crds()
        plane.create_node("node-1", *CLUSTER.addresses(11))
        plane.create_pod("node-1", "node-1", CLUSTER.addresses(11)[0])
        create_service(plane, "web", [ipv4, ipv6], POD, "node-1", {80: 80})
        advertise(plane.api, "web")
        plane.api.apply(metallb_object("BGPAdvertisement", "all"))
        plane.enter_context(router(plane, CLUSTER, is_passive=True, bfdProfile="slow"))
        boot(plane, root, metallb)
        try:
            for description, command, text in checks:
                eventually(lambda: text in run(command, cwd=plane.directory), description)
                print(f"passed: {description}", flush=True)
        except AssertionError as error:
            sys.exit(f"FAILED: {error}\n{run('tail -n 25 guest.log bird.log', cwd=plane.directory)}")


if __name__ == "__main__":
    main(*sys.argv[1:])
