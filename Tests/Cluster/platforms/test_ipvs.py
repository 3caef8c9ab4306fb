"""The bypass with kube-proxy in IPVS mode, which needs a Debian kernel. Emulation is too slow to measure the recovery."""

import platform

import pytest

from harness.api import new_object
from harness.control_plane import ControlPlane
from harness.faults import filtering
from harness.traffic import fetch
from platforms import emulation
from platforms.common import eventually
from platforms.emulation import CLUSTER, PLAIN

pytestmark = [
    pytest.mark.release,
    pytest.mark.needs("emulator", "kernel:bookworm"),
    pytest.mark.skipif(platform.machine() != "x86_64", reason="needs an amd64 machine"),
    pytest.mark.timeout(900),
]


@pytest.fixture
def guest(isolation, keep_on_failure):
    with ControlPlane(lan=CLUSTER.cidrs(1)[0]) as plane:
        keep_on_failure(plane)
        guest = emulation.Guest(plane, "bookworm", has_wan_timing=False)
        guest.boot(uses_ipvs=True)
        yield guest


def test_no_connection_fails_once_a_failed_node_is_bypassed(guest):
    """The second endpoint is in the host network of node-2. Only connections after the failure matter, so it has no server."""

    def is_logged(text):
        return text in (guest.plane.directory / "speaker-1.log").read_text()

    def responds():
        return fetch(address, connect_timeout=10, timeout=30)

    [address] = guest.expose(PLAIN, families=1)
    name = f"web-{PLAIN.number}-100"
    pod = CLUSTER.addresses(12)[0]
    fields = {
        "labels": {"kubernetes.io/service-name": name},
        "addressType": "IPv4",
        "endpoints": [{"addresses": [pod], "nodeName": "node-2", "conditions": {"ready": True}}],
        "ports": [{"name": "tcp-80", "port": 80}],
    }
    eventually(lambda: is_logged("member joined") and is_logged("the bypass of failed nodes is active"), "the speaker is ready")
    eventually(responds, f"{address} responds")
    guest.plane.api.apply(new_object("discovery.k8s.io/v1", "EndpointSlice", f"{name}-node-2", **fields))
    eventually(lambda: f"{pod}:80" in guest.run(f"ipvsadm --list -n -t {address}:80"), "IPVS uses both endpoints")
    assert not all(responds() for _ in range(4))
    with filtering(None, "prerouting", 'iifname "node-2-*" drop', family="bridge"):
        eventually(lambda: "metallb-bypass" in guest.run("nft list tables"), "node-1 bypasses the Pod")
        assert [responds() for _ in range(20)] == [True] * 20
    eventually(lambda: "metallb-bypass" not in guest.run("nft list tables"), "the bypass ends")
