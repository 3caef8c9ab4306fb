"""Checks the alerts and the dashboard. Each scenario must fire exactly the alerts in its `fires` marker.

The marker's `panels` maps titles to a comparison that the panel must satisfy at some time.
"""

import contextlib
import json
import pathlib
import re
import signal
import time

import pytest

from harness import NAMESPACE, faults
from harness.api import metallb_object, new_object
from harness.commands import run
from harness.faults import address_on, changed, dropping, excluded, filtering, isolated
from harness.installation import Installation, advertised_pool
from harness.prometheus import DASHBOARD, Prometheus, panels, rules
from harness.traffic import fetch, wait_until_serving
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
def prometheus(lab, installation):
    with Prometheus(lab, speedup=10) as prometheus:
        prometheus.wait_until_silent()
        prometheus.read_fired()
        yield prometheus


@pytest.fixture
def check(request, prometheus):
    """Provides a function that compares the state of a new Prometheus server with the test's marker."""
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

    return check


def service(name, pool, **spec):
    defaults = {"type": "LoadBalancer", "selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}
    return new_object("v1", "Service", name, annotations={"metallb.io/address-pool": pool}, spec=defaults | spec)


def move_and_return(lab, fault, pause=0, address=None):
    address = address or lab.address()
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


def color(title, value):
    """Returns the color that a panel configures for a value, or for missing data if the value is None."""
    [panel] = [panel for panel in json.loads(DASHBOARD.read_text())["panels"] if panel["title"] == title]
    field = panel["fieldConfig"]["defaults"]
    if panel["type"] == "heatmap":
        return panel["options"]["color"]["scheme"]
    for mapping in field.get("mappings", []):
        if value is None and mapping["options"].get("match") == "null+nan":
            return mapping["options"]["result"]["color"]
        if str(value) in mapping["options"]:
            return mapping["options"][str(value)]["color"]
    if field["color"]["mode"] == "thresholds":
        return [step["color"] for step in field["thresholds"]["steps"] if (step["value"] or 0) <= (value or 0)][-1]
    return field["color"].get("fixedColor", field["color"]["mode"])


@pytest.mark.ci
def test_no_panel_leaves_its_colors_to_grafana():
    """By default, Grafana shows low values and missing data in green."""
    problems = [
        "Unannounced Services",
        "Pending Services",
        "Split-brain addresses",
        "BGP sessions down",
        "Pods with stale configuration",
    ]
    expected = (
        dict.fromkeys(panels(), ["palette-classic"] * 3)
        | dict.fromkeys([*problems, "Pool usage"], ["gray", "green", "red"])
        | dict.fromkeys(["Ready speakers", "Announced addresses", "BGP session state"], ["gray", "red", "green"])
        | {
            "Announcing node per address": ["gray", "gray", "blue"],
            "Announcements by node": ["text"] * 3,
            "Failover duration": ["Oranges"] * 3,
        }
    )
    assert {title: [color(title, value) for value in (None, 0, 1)] for title in panels()} == expected


def check_process_metrics(lab, prometheus, pod):
    [pid] = lab.pod_processes(pod)
    resident, virtual, cpu_seconds, age = map(int, run(f"ps -o rss=,vsz=,times=,etimes= -p {pid}").split())
    expected = {
        "cpu_seconds_total": (cpu_seconds, 2),
        "start_time_seconds": (time.time() - age, 3),
        "resident_memory_bytes": (resident * 1024, resident * 256),
        "virtual_memory_bytes": (virtual * 1024, virtual * 256),
        "virtual_memory_max_bytes": (float(2**64), 0),
        "open_fds": (len(list(pathlib.Path(f"/proc/{pid}/fd").iterdir())), 3),
        "max_fds": (int(re.search(r"open files +(\d+)", pathlib.Path(f"/proc/{pid}/limits").read_text())[1]), 0),
    }
    for name, (value, tolerance) in expected.items():
        assert prometheus.query(f'abs(process_{name}{{pod="{pod["metadata"]["name"]}"}} - {value}) <= {tolerance}')
    return True


@pytest.mark.ci
def test_every_component_exports_its_resource_usage(lab, prometheus):
    for pod in lab.api.list("Pod", NAMESPACE):
        wait_until(
            lambda: check_process_metrics(lab, prometheus, pod), "the metrics agree with ps", 20, tolerating=(AssertionError,)
        )


@pytest.mark.ci
def test_only_one_alert_remains_without_speakers(lab, installation):
    with Prometheus(lab, speedup=60) as prometheus:
        prometheus.wait_until_silent()
        with lab.api.patched("MetalLB", "metallb", nodeSelector=NO_NODE):
            wait_until(lambda: not installation.speakers(), "the speakers are gone")
            prometheus.wait(lambda: prometheus.alerts() == {"MetalLBSpeakersAbsent"}, "only MetalLBSpeakersAbsent fires")


@fires(
    panels={"Ready speakers": "== 3", "Announced addresses": "> 4", "Advertised prefixes": "> 2", "UPDATE messages sent": "> 0"}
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


@fires()
def test_one_failover_of_a_shared_address(lab, installation, prometheus, check):
    address = lab.address(-5)
    services = [service(f"shared-{port}", "one", ports=[{"port": port, "targetPort": 8080}]) for port in range(80, 86)]
    for item in services:
        item["metadata"]["annotations"]["metallb.io/allow-shared-ip"] = "key"
    with lab.api.applied(*advertised_pool("one", address), *services):
        for item in services:
            installation.announcing_node(item["metadata"]["name"])
        move_and_return(lab, isolated, address=address)
        check()
        assert prometheus.query(f'sum(metallb_layer2_takeovers_total{{ip="{address}",cause="death"}}) == 1')
        assert prometheus.query('sum(metallb_layer2_failover_seconds_count) == sum(metallb_layer2_takeovers_total{ip!~".*:.*"})')
        assert prometheus.query('metallb_allocator_addresses_in_use_total{pool="one"} == 1')


@fires("AddressFlapping")
def test_repeated_failovers(lab, check):
    for _ in range(4):
        move_and_return(lab, isolated)
        time.sleep(8)
    check()


@fires("StaleConfig", panels={"Pods with stale configuration": "> 0"})
def test_invalid_configuration(lab, check):
    data = {"config": "address-pools: [{name: typo, protocol: layer2, addresses: [192.0.2/24]}]"}
    with lab.api.applied(new_object("v1", "ConfigMap", "config", NAMESPACE)):
        faults.store_invalid_config_map(lab, new_object("v1", "ConfigMap", "config", NAMESPACE, data=data))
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


def check_outage(prometheus, address, fault):
    """Checks that the alert and all speakers agree with the client, during a fault and after it."""
    wait_until_serving([address])
    with fault:
        wait_until(lambda: not fetch(address, as_new_client=True), "the client fails")
        counts = 'count(metallb_speaker_services{state="unannounced"} == 1) == 3'
        wait_until(lambda: prometheus.query(counts), "every speaker counts the Service as unannounced", 30)
        prometheus.wait(lambda: prometheus.alerts("pending|firing") == {"MetalLBServiceNotAnnounced"}, "one alert is active")
    wait_until_serving([address])
    prometheus.wait_until_silent()


@pytest.mark.parametrize(
    ("name", "edited", "fields"),
    [
        pytest.param("web", "L2Advertisement/layer2", {"interfaces": ["eth9"]}, id="interface", marks=pytest.mark.ci),
        pytest.param("routed", "BGPAdvertisement/bgp", {"peers": ["unknown"]}, id="peer"),
        pytest.param("routed", "BGPPeer/router", {"nodeSelectors": [{"matchLabels": NO_NODE}]}, id="peer_selector"),
        pytest.param("routed", "BGPPeer/router", {"dualStackAddressFamily": False}, id="peer_family"),
    ],
)
@pytest.mark.release
def test_eligible_nodes_that_cannot_announce(lab, prometheus, name, edited, fields):
    _, ipv6 = lab.api.wait_for_addresses(name)
    check_outage(prometheus, ipv6, lab.api.patched(*edited.split("/"), **fields))


@pytest.mark.release
def test_interfaces_without_ipv6(lab, prometheus):
    @contextlib.contextmanager
    def without_link_local_addresses():
        with contextlib.ExitStack() as cleanup:
            for node in lab.nodes:
                address = re.search(r"fe80\S+", lab.on(node, "ip address show eth0"))[0]
                lab.on(node, f"ip address delete {address} dev eth0")
                cleanup.callback(lab.on, node, f"ip address add {address} dev eth0 nodad")
            yield

    check_outage(prometheus, lab.address(version=6), without_link_local_addresses())


@pytest.mark.release
def test_network_on_which_no_node_has_a_carrier(lab, prometheus):
    def set_ports(state):
        lab.on("switch", "; ".join(f"ip link set {node}-eth1 {state}" for node in lab.nodes))

    with faults.second_network(lab), lab.api.applied(*advertised_pool("second", faults.SECOND_ADDRESS), service("new", "second")):
        check_outage(prometheus, faults.SECOND_ADDRESS, changed(set_ports, "down", "up"))


@fires("AddressConflict", panels={"Address conflicts": "> 0"})
def test_address_claimed_by_another_host(lab, check):
    with address_on(lab, "router", f"{lab.address()}/32"):
        lab.on("router", f"arping -U -c 1 -I eth0 {lab.address()}")
        check()


@fires("AddressConflict", "ServiceNotAnnounced")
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


@fires("BGPSessionDown", "RouterLost", "ServiceNotAnnounced")
def test_unreachable_router(lab, check):
    with isolated(lab, "router"):
        check()


@fires("BGPRoutesNotSent")
def test_router_that_does_not_negotiate_ipv6(lab, prometheus, check):
    with faults.router_without_ipv6(lab):
        check()
    prometheus.wait_until_silent()


@fires()
def test_rolling_update_of_every_component(check):
    run(f"kubectl -n {NAMESPACE} rollout restart deployment,daemonset")
    run(f"kubectl -n {NAMESPACE} rollout status deployment,daemonset --timeout=3m")
    check()


def one_pod_per_component(lab):
    pods = {pod["metadata"]["labels"]["component"]: pod["metadata"]["name"] for pod in lab.api.list("Pod", NAMESPACE)}
    assert set(pods) == {"operator", "webhook-server", "controller", "speaker"}
    return set(pods.values())


def alerting_pods(prometheus, alert):
    return {labels["pod"] for labels in prometheus.query(f'ALERTS{{alertname="MetalLB{alert}",alertstate="firing"}}')}


@fires("PodRestarting")
def test_crash_loop_of_every_component(lab, prometheus):
    """Other alerts can also fire, because the kubelet's delays are not shortened like those of the rules."""
    pods = one_pod_per_component(lab)
    for count in 1, 2, 3:
        assert alerting_pods(prometheus, "PodRestarting") == set()
        for name in pods:
            pids = wait_until(lambda: lab.pod_processes(lab.api.get("Pod", name, NAMESPACE)), f"{name} runs")
            faults.send(signal.SIGKILL, pids)
        restarted = f"changes(process_start_time_seconds[1h]) == {count}"
        prometheus.wait(lambda: len(prometheus.query(restarted)) == len(pods), "the Pods are back")
    prometheus.wait(lambda: alerting_pods(prometheus, "PodRestarting") == pods, "each Pod has an alert")
    run(["kubectl", "-n", NAMESPACE, "delete", "pods", *pods])
    prometheus.wait_until_silent()


@fires("PodDown")
def test_speaker_that_does_not_start(lab, installation, prometheus, check):
    name = installation.speakers()[0]["metadata"]["name"]
    run(f"kubectl -n {NAMESPACE} set image pod/{name} speaker=localhost/missing:1")
    check()
    assert alerting_pods(prometheus, "PodDown") == {name}
    lab.api.delete("Pod", name, NAMESPACE)
    prometheus.wait_until_silent()


@fires("OperatorAbsent", "WebhookServerAbsent")
def test_no_operator_and_no_webhook_server(prometheus, check):
    deployments = "deployment -l 'component in (operator, webhook-server)'"
    with changed(lambda count: run(f"kubectl -n {NAMESPACE} scale {deployments} --replicas={count}"), 0, 1):
        check()
    run(f"kubectl -n {NAMESPACE} rollout status {deployments} --timeout=3m")
    prometheus.wait_until_silent()


@fires("InstallationDegraded")
def test_speaker_that_a_quota_rejects(lab, installation, prometheus, check):
    """Prometheus has no target for a Pod that does not exist."""
    with lab.api.applied(new_object("v1", "ResourceQuota", "full", NAMESPACE, spec={"hard": {"pods": "0"}})):
        wait_until(lambda: lab.api.get("ResourceQuota", "full", NAMESPACE)["status"], "the quota is in effect")
        installation.delete_speakers("node-1")
        check()
    prometheus.wait_until_silent()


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


@fires("SpeakersAbsent", panels={"Ready speakers": "== 0", "Announced addresses": "== 0"})
def test_no_speakers(lab, check):
    with lab.api.patched("MetalLB", "metallb", nodeSelector=NO_NODE):
        check()
