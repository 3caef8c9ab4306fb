"""Runs both frr-k8s backends with frr-k8s, FRR and a router."""

import json
import re
import time

import pytest

from harness import NAMESPACE, faults
from harness.api import metallb_object, new_object
from harness.installation import Installation
from harness.traffic import Streams, repeating, wait_until_serving
from harness.upstream_images import SIDECAR_RESOURCES, import_upstream_images, install_frr_k8s
from harness.waiting import wait_until

pytestmark = [pytest.mark.upstream, pytest.mark.timeout(1800)]

# The namespace of frr-k8s for each backend.
NAMESPACES = {"frr-k8s": NAMESPACE, "frr-k8s-external": "frr-k8s-system"}
# frr-k8s batches changes for 3 seconds, and then reloads FRR.
RELOAD_SECONDS = 15


class Scenario(Installation):
    def __init__(self, lab, backend):
        import_upstream_images(lab)
        super().__init__(lab, extensions={"sidecarResources": SIDECAR_RESOURCES})
        self.backend = backend
        self.namespace = NAMESPACES[backend]
        self.is_external = backend == "frr-k8s-external"
        if self.is_external:
            install_frr_k8s()
        for node in lab.nodes:
            # On an IPv4 session, FRR would choose this unreachable address as the next hop of IPv6 routes.
            lab.on(node, "ip address delete fd00:69::2/112 dev eth0")
        # With this hold time, only BFD detects a failure before a wait times out. Graceful restart would hide a closed session.
        self.routed = self.serve(holdTime="240s", connectTime="3s", enableGracefulRestart=False, extensions=None).routed

    def configure(self, **spec):
        self.api.patch("MetalLB", "metallb", spec=spec)
        self.wait_until_available()

    def connections(self):
        """Returns the port and the process of the BGP connection on each node that has one."""
        sockets = "".join(self.lab.on(node, "ss -Htnp state established dport = 179") for node in self.lab.nodes)
        return re.findall(r':(\d+) .*users:\(\("(\w+)"', sockets)

    def wait_for_sessions(self, process="bgpd"):
        wait_until(lambda: [name for _, name in self.connections()] == [process] * 2, f"{process} has connected", interval=1)
        self.lab.wait_for_routes(self.routed)
        wait_until_serving(self.routed)

    def keeping_next_hops(self, count):
        def check():
            assert min(map(self.lab.next_hops, self.routed)) >= count

        return repeating(check, 0.5)

    def roll_out(self, process, **spec):
        """Applies a change that closes the session of each node, which must happen on one node at a time."""
        with self.keeping_next_hops(1):
            self.configure(**spec)
            self.wait_for_sessions(process)

    def check_switch_from_native(self):
        self.roll_out("bgpd", bgpBackend=self.backend)

    def check_status(self):
        self.check_reported_sessions(2)
        assert "restarted" not in self.cli.wait_for("status")

    def check_routes(self):
        self.api.patch("BGPAdvertisement", "bgp", spec={"communities": ["65000:7", "large:1:2:3"]})
        addresses = self.expose("second", "bgp")

        def has_communities(address):
            paths = self.lab.birdc(f"show route for {address} all")
            return paths.count("(65000,7)") == paths.count("(1, 2, 3)") == 2

        self.lab.wait_for_routes(addresses)
        wait_until(lambda: all(map(has_communities, addresses)), "the routes have the communities", interval=1)
        self.cli.wait_until_working("second")
        self.api.delete("Service", "second")
        self.lab.wait_for_routes(addresses, 0)
        with faults.excluded(self.lab, "node-1"):
            self.lab.wait_for_routes(self.routed, 1)
        self.wait_for_sessions()

    def check_prepending(self):
        def path_lengths():
            routes = "".join(self.lab.birdc(f"show route for {address} all") for address in self.routed)
            return [len(path.split()) for path in re.findall(r"as_path: (.*)", routes)]

        paths = 2 * len(self.routed)
        with self.api.patched("BGPAdvertisement", "bgp", asPathPrepend=3):
            wait_until(lambda: path_lengths() == [4] * paths, "the AS paths are longer", interval=1)
        wait_until(lambda: path_lengths() == [1] * paths, "the AS paths are short again", interval=1)

    def check_speaker_restarts(self):
        before = self.connections()
        with Streams(self.routed, 10) as streams, self.keeping_next_hops(2):
            self.crash_speaker("node-1")
            self.replace_speakers()
            time.sleep(RELOAD_SECONDS)
            assert streams.broken() == {}
        assert self.connections() == before

    def store_password(self, password, namespace=NAMESPACE):
        data = {"password": password}
        self.api.apply(new_object("v1", "Secret", "bgp", namespace, type="kubernetes.io/basic-auth", stringData=data))

    def check_password(self, password, is_copied):
        with faults.router_edited(self.lab, "bfd on;", f'bfd on; password "{password}";'):
            self.wait_for_sessions()
        assert (password in str(self.api.list("FRRConfiguration", self.namespace))) == is_copied

    def check_passwords(self):
        with self.api.patched("BGPPeer", "router", password="in-the-peer"):
            self.check_password("in-the-peer", is_copied=True)
        with self.api.patched("BGPPeer", "router", passwordSecret={"name": "bgp"}):
            for password in "in-a-secret", "rotated":
                self.store_password(password)
                self.check_password(password, is_copied=self.is_external)
            if self.is_external:
                self.store_password("passed-through", self.namespace)
                self.configure(frrk8sConfig={"secretPassthrough": True})
                self.api.delete("Secret", "bgp", NAMESPACE)
                self.check_password("passed-through", is_copied=False)
        self.wait_for_sessions()

    def check_bfd(self):
        self.api.apply(metallb_object("BFDProfile", "slow", receiveInterval=1000, transmitInterval=1000, detectMultiplier=7))
        self.api.patch("BGPPeer", "router", spec={"bfdProfile": "slow"})
        wait_until(lambda: len(re.findall(r" Up .* 7\.000", self.lab.birdc("show bfd sessions"))) == 2, "BFD is up", interval=1)
        with faults.partitioned(self.lab, "node-1", "router"):
            self.lab.wait_for_routes(self.routed, 1)
            self.check_reported_sessions(1)
        self.wait_for_sessions()
        self.check_reported_sessions(2)
        sessions = json.loads(self.cli.attempt("peers -o json").stdout)["sessions"]
        assert {session.get("sent") for session in sessions} == {None}, "frr-k8s does not report what it sent"

    def check_reported_sessions(self, count):
        # By default, frr-k8s polls FRR every 2 minutes.
        timeout = 150 if self.is_external else 30
        summary = f"{count} of 2 BGP sessions established"
        wait_until(lambda: summary in self.cli.attempt("peers").stdout, summary, timeout, interval=3)

    def check_invalid_configuration_of_another_client(self):
        neighbor = {"address": "192.0.2.1", "asn": 64600, "passwordSecret": {"name": "missing", "namespace": self.namespace}}
        spec = {"bgp": {"routers": [{"asn": 64513, "neighbors": [neighbor]}]}}
        other = new_object("frrk8s.metallb.io/v1beta1", "FRRConfiguration", "other", self.namespace, spec=spec)
        with self.keeping_next_hops(2), self.api.applied(other):
            self.cli.wait_for("status", "frr-k8s reported", "missing", status=2)
            addresses = self.expose("delayed", "bgp")
        self.lab.wait_for_routes(addresses)
        self.wait_until_available()

    def check_frr_k8s_rollout(self):
        before = self.connections()
        self.roll_out("bgpd", frrk8sConfig={"alwaysBlock": ["192.0.2.0/24"]})
        assert set(self.connections()).isdisjoint(before)

    def check_switch_to_native(self):
        self.roll_out("speaker", bgpBackend="native", frrk8sConfig=None)
        assert self.api.list("FRRConfiguration", "") == []
        wait_until(lambda: not self.api.list("Pod", NAMESPACE, "app=frr-k8s"), "the operator has removed its frr-k8s")
        webhook = self.api.find("ValidatingWebhookConfiguration", "frr-k8s-validating-webhook-configuration")
        assert bool(webhook) == self.is_external
        self.cli.wait_until_working("routed")


# Each backend gets its own lab, because other tests cannot remove frr-k8s.
@pytest.mark.parametrize("backend", [pytest.param(name, marks=pytest.mark.lab(nodes=2, label=name)) for name in NAMESPACES])
def test_the_router_has_the_routes_through_every_change(lab, backend):
    scenario = Scenario(lab, backend)
    scenario.check_switch_from_native()
    scenario.check_status()
    scenario.check_routes()
    scenario.check_prepending()
    scenario.check_speaker_restarts()
    scenario.check_passwords()
    scenario.check_bfd()
    scenario.check_invalid_configuration_of_another_client()
    if not scenario.is_external:
        scenario.check_frr_k8s_rollout()
    scenario.check_switch_to_native()
