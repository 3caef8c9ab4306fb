"""Checks the alerts and the dashboard. Each scenario must fire exactly the alerts in its `fires` marker.

The marker's `panels` maps titles to a comparison that the panel must satisfy at some time.
"""

import contextlib
import json
import re
import time

import pytest

from harness import NAMESPACE
from harness.api import metallb_object, new_object
from harness.commands import run
from harness.faults import address_on, changed, dropping, excluded, filtering, isolated
from harness.installation import Installation, advertised_pool
from harness.prometheus import Prometheus, panels, rules
from harness.traffic import wait_until_serving
from harness.waiting import wait_until

NO_NODE = {"rack": "none"}


def fires(*alerts, panels=None):
    marker = pytest.mark.fires(*(f"MetalLB{name}" for name in alerts), panels=panels or {})
    return lambda test: pytest.mark.release(marker(test))


def set_up(lab, cleanup):
    installation = Installation(lab)
    installation.serve()
    return installation


@pytest.fixture
def installation(lab):
    installation = lab.share(set_up)
    installation.wait_until_available()
    return installation


@pytest.fixture
def check(request, lab, installation):
    """Starts a new Prometheus server, and provides a function that compares its state with the test's marker."""
    marker = request.node.get_closest_marker("fires")
    expected = set(marker.args)
    fired = set()

    def has_settled():
        # An alert that starts to fire between the two queries must appear in one of them.
        pending = prometheus.alerts("pending")
        fired.update(prometheus.read_fired(), prometheus.alerts())
        return fired >= expected | pending

    def check():
        time.sleep(8)  # Lets an unexpected alert become pending.
        prometheus.wait(has_settled, f"{sorted(expected)} fire")
        assert fired == expected
        for title, comparison in marker.kwargs["panels"].items():
            assert prometheus.shows(title, comparison)

    with Prometheus(lab, speedup=10) as prometheus:
        prometheus.wait_until_silent()
        prometheus.read_fired()
        yield check


def service(name, pool, **spec):
    defaults = {"type": "LoadBalancer", "selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}
    return new_object("v1", "Service", name, annotations={"metallb.io/address-pool": pool}, spec=defaults | spec)


def move_and_return(lab, fault, pause=0):
    address = lab.address()
    node = lab.owner(address)
    with fault(lab, node):
        wait_until(lambda: lab.cached_owner(address) not in (node, None), "another node takes over")
        time.sleep(pause)
    wait_until(lambda: lab.owner(address) == node, "the address returns")


@pytest.mark.ci
def test_every_alert_and_panel_has_a_scenario():
    markers = [marker for name, test in globals().items() if name.startswith("test_") for marker in test.pytestmark]
    scenarios = [marker for marker in markers if marker.name == "fires"]
    assert {alert for marker in scenarios for alert in marker.args} == set(re.findall(r"alert: (\w+)", rules()))
    assert {title for marker in scenarios for title in marker.kwargs["panels"]} == set(panels())


@pytest.mark.ci
def test_only_one_alert_remains_without_speakers(lab, installation):
    with Prometheus(lab, speedup=60) as prometheus:
        prometheus.wait_until_silent()
        with lab.api.patched("MetalLB", "metallb", nodeSelector=NO_NODE):
            wait_until(lambda: not installation.speakers(), "the speakers are gone")
            prometheus.wait(lambda: prometheus.alerts() == {"MetalLBSpeakersAbsent"}, "only MetalLBSpeakersAbsent fires")


@fires(
    panels={"Announced addresses": "> 4", "Advertised prefixes": "> 2", "UPDATE messages sent": "> 0"}
    | dict.fromkeys(["Announcements by node", "Announcing node per address", "Addresses per node", "ARP and NDP traffic"], "> 0")
)
def test_new_services(lab, check):
    services = [service(f"new-{number}", pool) for number, pool in enumerate(["layer2", "bgp"] * 3 + ["single"])]
    with lab.api.applied(
        *advertised_pool("single", lab.address(-1)), *services, service("idle", "layer2", selector={"app": "none"})
    ):
        wait_until_serving([lab.address(-1)])
        run(f"arping -c 5 -I eth0 {lab.address()}")
        check()


@fires()
def test_standby_controller(lab, installation, check):
    with lab.api.patched("MetalLB", "metallb", extensions={"failover": {"failedNodePods": "MarkNotReady"}}):
        installation.wait_until_available()
        assert lab.api.get("Deployment", "controller", NAMESPACE)["spec"]["replicas"] == 2
        check()


@fires()
def test_repeated_maintenance(lab, check):
    for _ in range(4):
        move_and_return(lab, excluded, pause=2)
        time.sleep(2)
    check()


@fires()
def test_conflict_that_the_controller_avoids(lab, check):
    pool, advertisement = advertised_pool("shared", lab.address(-4))
    pool["spec"]["addresses"] = [f"{lab.address(-4)}-{lab.address(-2)}"]
    with address_on(lab, "router", f"{lab.address(-4)}/32"), lab.api.applied(pool, advertisement, service("new", "shared")):
        wait_until_serving([lab.address(-3)])
        check()


@fires(panels={"Failovers by cause": "> 0", "Failover duration": "> 0"})
def test_one_failover(lab, check):
    move_and_return(lab, isolated)
    check()


@fires("AddressFlapping")
def test_repeated_failovers(lab, check):
    for _ in range(4):
        move_and_return(lab, isolated)
        time.sleep(8)
    check()


@fires("StaleConfig", panels={"Pods with stale configuration": "> 0"})
def test_invalid_configuration(lab, check):
    data = {"config": "address-pools: [{name: typo, protocol: layer2, addresses: [192.0.2/24]}]"}
    with lab.api.applied(new_object("v1", "ConfigMap", "config", NAMESPACE, data=data)):
        check()


@fires(*(f"AddressPoolUsage{usage}Percent" for usage in (75, 85, 95)), "AddressPoolExhausted", panels={"Pool usage": "== 1"})
def test_pool_with_only_ipv6_addresses_left(lab, check):
    pool = metallb_object("IPAddressPool", "small", addresses=["203.0.113.1-203.0.113.21", "2001:db8:300::/64"], autoAssign=False)
    services = [service(f"small-{number}", "small", selector={}) for number in range(21)]
    with lab.api.applied(pool), contextlib.ExitStack() as cleanup:
        for step in services[:16], services[16:18], services[18:20], services[20:]:
            cleanup.enter_context(lab.api.applied(*step))
            time.sleep(14)  # Lets the alert for this step fire.
        check()


@fires("ServiceWaiting", panels={"Pending Services": "== 1"})
def test_unknown_pool(lab, check):
    with lab.api.applied(service("new", "unknown")):
        check()


@fires("ServiceNotAnnounced", panels={"Unannounced Services": "== 1"})
def test_no_eligible_node(lab, check):
    with lab.api.patched("L2Advertisement", "layer2", nodeSelectors=[{"matchLabels": NO_NODE}]):
        check()


@fires("AddressConflict", panels={"Address conflicts": "> 0"})
def test_address_claimed_by_another_host(lab, check):
    with address_on(lab, "router", f"{lab.address()}/32"):
        lab.on("router", f"arping -U -c 1 -I eth0 {lab.address()}")
        check()


@fires("AddressConflict")
def test_requested_address_in_use(lab, check):
    address = lab.address(9)
    with address_on(lab, "router", f"{address}/32"), lab.api.applied(service("new", "layer2", loadBalancerIP=address)):
        check()


@fires("SpeakersDisagree", "SplitBrain", panels={"Memberlist size per speaker": "== 1", "Split-brain addresses": "> 0"})
def test_isolated_switch_ports(lab, check):
    """The nodes cannot reach each other, so all speakers report the same number of members."""
    with dropping(lab, 'iifname "node-*" oifname "node-*"'):
        check()


@fires("BGPSessionDown", panels={"BGP sessions down": "== 1", "BGP session state": "== 0"})
def test_blocked_bgp_session(lab, check):
    with filtering(lab.netns("node-1"), "output", "tcp dport 179 reject with tcp reset"):
        check()


@fires("BGPSessionDown", "RouterLost")
def test_unreachable_router(lab, check):
    with isolated(lab, "router"):
        check()


@fires("BFDSessionDown")
def test_blocked_bfd(lab, check):
    lab.api.apply(metallb_object("BFDProfile", "router"))
    with dropping(lab, "udp dport 3784"), lab.api.patched("BGPPeer", "router", bfdProfile="router"):
        check()


@fires("ConfigNotLoaded")
def test_controller_without_permission_to_read_services(lab, check):
    role = "metallb-system:metallb-operator-controller"
    original = lab.api.get("ClusterRole", role)["rules"]
    reduced = json.loads(json.dumps(original).replace("services", "others"))
    with changed(lambda permissions: lab.api.patch("ClusterRole", role, rules=permissions), reduced, original):
        lab.api.delete("Pod", namespace=NAMESPACE, labels="component=controller")
        check()


@fires("ControllerAbsent")
def test_no_controller(lab, check):
    with lab.api.patched("MetalLB", "metallb", controllerNodeSelector=NO_NODE):
        run(f"kubectl -n {NAMESPACE} wait deployment/controller --for=jsonpath={{.spec.template.spec.nodeSelector.rack}}")
        # A rolling update would keep the old Pod.
        lab.api.delete("ReplicaSet", namespace=NAMESPACE, labels="component=controller")
        check()


@fires("SpeakersAbsent", panels={"Announced addresses": "== 0"})
def test_no_speakers(lab, check):
    with lab.api.patched("MetalLB", "metallb", nodeSelector=NO_NODE):
        check()
