#!/usr/bin/env python3
"""Runs the controller and a speaker on an emulated arm64 machine, and checks ARP, NDP, BGP and BFD. hack/test-arm64 runs this script.

Usage: arm64.py ROOT METALLB

ROOT contains Debian's arm64 kernel and BusyBox, and METALLB is a static arm64 binary. The API server, the client and BIRD run directly
on this machine, in private namespaces.
"""
import os
import pathlib
import sys

import testbed
from testbed import CLUSTER, NAMESPACE, POD, Failure, apply, resource, run, start, wait_until

ROUTER = CLUSTER.addresses(1)[0]
NODE = CLUSTER.addresses(11)[0]
SERVICE = CLUSTER.addresses(100)
MAC = "02:00:00:00:03:00"


def boot(root, metallb):
    """Boots from an initial RAM disk that contains everything that the guest needs."""
    run(f"""mkdir -p initrd/{{bin,dev,proc,sys,modules}}
        cp {root}/bin/busybox initrd/bin; cp {metallb} initrd/bin/metallb; cp kubeconfig-tls initrd/kubeconfig
        version=$(ls {root}/lib/modules); /sbin/depmod -b {root} $version
        /sbin/modprobe -d {root} -S $version --show-depends -a virtio_pci virtio_net |
          awk '$1 == "insmod" && !seen[$2]++ {{ print $2, "initrd/modules/" 100 + NR ".ko" }}' | xargs -L 1 cp""")
    pathlib.Path("initrd/init").write_text(f"""#!/bin/busybox sh
        /bin/busybox --install -s /bin
        mount -t proc none /proc; mount -t sysfs none /sys; mount -t devtmpfs none /dev
        for module in /modules/*; do insmod $module; done
        ip link set lo up; {CLUSTER.configure("eth0", 11, has_ipv6=False)} ip address add {CLUSTER.addresses(11)[1]}/64 dev eth0
        {testbed.controller_command("metallb")} &
        exec metallb speaker --kubeconfig kubeconfig --namespace {NAMESPACE} --node-name node-1 --pod-name node-1""")
    run("cd initrd; chmod +x init; find . | busybox cpio -o -H newc >../initrd.cpio")
    start("guest", f"""qemu-system-aarch64 -machine virt -cpu cortex-a72 -m 2G -nodefaults -display none -no-reboot -serial stdio \
        -kernel {root}/boot/vmlinuz-* -initrd initrd.cpio -append 'quiet panic=-1 mitigations=off cryptomgr.notests' \
        -netdev tap,id=net,ifname=tap0,script=no,downscript=no -device virtio-net-pci,netdev=net,mac={MAC},romfile=""")


def start_router():
    pathlib.Path("bird.conf").write_text(f"""router id {ROUTER}; log stderr all; protocol device {{}}
        protocol bfd {{ interface "*" {{ interval 1 s; multiplier 10; }}; }}
        protocol bgp node {{ local {ROUTER} as 64512; neighbor {NODE} as 64513; password "secret"; passive; bfd;
          error wait time 1, 2; ipv4 {{ import all; export none; }}; }}""")
    start("bird", "bird -f -c bird.conf -s bird.socket")


def expose():
    ports = [{"port": 80}]
    apply(resource("IPAddressPool", "pool", spec={"addresses": [f"{address}-{address}" for address in SERVICE]}),
          resource("L2Advertisement", "all", spec={"nodeSelectors": [{"matchLabels": {"kubernetes.io/hostname": "node-1"}}]}),
          resource("BGPAdvertisement", "all", spec={}),
          resource("BFDProfile", "slow", spec={"receiveInterval": 1000, "transmitInterval": 1000, "detectMultiplier": 10}),
          resource("BGPPeer", "router", "metallb.io/v1beta2", spec={
              "myASN": 64513, "peerASN": 64512, "peerAddress": ROUTER, "password": "secret", "bfdProfile": "slow"}),
          *(resource("EndpointSlice", family.lower(), "discovery.k8s.io/v1", "default", {"kubernetes.io/service-name": "web"},
                     addressType=family, ports=ports, endpoints=[{"addresses": [pod], "nodeName": "node-1", "conditions": {"ready": True}}])
            for family, pod in zip(["IPv4", "IPv6"], POD)),
          resource("Service", "web", "v1", "default", spec={"type": "LoadBalancer", "ports": ports, "ipFamilyPolicy": "RequireDualStack"}))


def expect(description, command, text):
    lines = wait_until(lambda: run(f"{command} | grep -wF '{text}'"), description)
    print(f"passed: {description}: {' '.join(lines.split())}", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
paths = [os.path.abspath(path) for path in sys.argv[1:]]
testbed.isolate()
run(f"ip tuntap add tap0 mode tap; {CLUSTER.configure('tap0', 1)}")
testbed.start_api_server(ROUTER)
testbed.register_nodes()
expose()
start_router()
boot(*paths)
try:
    expect("the controller assigns the addresses", "kubectl get service web", ",".join(SERVICE))
    expect("the speaker replies to ARP", f"arping -c 1 -w 3 -I tap0 {SERVICE[0]}", f"Unicast reply from {SERVICE[0]} [{MAC}]")
    expect("the speaker replies to NDP", f"echo >/dev/udp/{SERVICE[1]}/9; ip neighbour show {SERVICE[1]}", f"{MAC} REACHABLE")
    expect("the BGP session is established", "birdc -s bird.socket show protocols node", "Established")
    expect("the router has the route", "birdc -s bird.socket show route", f"{SERVICE[0]}/32")
    expect("the BFD session is up", "birdc -s bird.socket show bfd sessions", "Up")
except Failure as error:
    sys.exit(f"FAILED: {error}\n{run('tail -n 25 guest.log bird.log | cut -c -300')}")
