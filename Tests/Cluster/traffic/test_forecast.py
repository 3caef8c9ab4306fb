"""The forecast of `metallb explain` is an upper bound of what the client measures after a crash, and is not far above it.

The Services are those of test_differential.py, and the node that owns all of their layer 2 addresses crashes.
"""

import contextlib
import ipaddress
import re

import pytest

from harness import faults
from harness.api import metallb_object
from harness.data_planes import CILIUM, imitating, wait_for_controllers, wait_for_data_plane
from harness.oracle import eventually
from harness.prometheus import Prometheus
from harness.traffic import last_failures, responding_pod, wait_until_serving
from harness.waiting import wait_until
from traffic.events import CLUSTERS, FILTERS

pytestmark = pytest.mark.release
DEFAULT_HOLD_TIME = 90
METRIC = "metallb_failover_forecast_seconds"


@pytest.fixture
def cluster(lab):
    cluster = lab.share(CLUSTERS["ours"])
    yield cluster
    cluster.settle()


@pytest.fixture
def check(lab, cluster, record_property):
    """A function that compares the forecasts with a crash, and returns the `limit` of each by Service."""
    cli = cluster.installation.cli

    def check(data_plane="KubeProxy", **other_addresses):
        addresses = cluster.addresses | other_addresses
        with Prometheus(lab) as prometheus:
            wait_for_data_plane(lab.api, data_plane, len(lab.nodes))
            cluster.settle()
            eventually(lambda: assert_metric_equals(prometheus, cli.report("status")["failover"]), "the metric equals status")
        forecasts = {name: cli.report(f"explain {name}")["failover"] for name in addresses}
        summary = cli.report("status")["failover"]
        with cluster.blocked_port(cluster.owner):
            outages = dict(zip(addresses, last_failures(addresses.values()).values()))

        rows = {name: (outages[name], forecast.get("seconds"), forecast["limit"]) for name, forecast in forecasts.items()}
        record_property("note", f"measured seconds, forecast and limit: {rows}")
        assert {name: row for name, row in rows.items() if not is_accurate(*row[:2])} == {}, rows
        for traffic in "layer2", "bgp":
            [line] = [line for line in summary if line["traffic"] == traffic]
            assert line["seconds"] == forecasts[f"{traffic}-cluster"]["seconds"], (
                "status describes a plain Service with the policy Cluster"
            )
        return {name: forecast["limit"] for name, forecast in forecasts.items()}

    return check


def is_accurate(measured, forecast):
    return forecast is not None and 0 < measured <= forecast <= max(10, 3 * measured)


def assert_metric_equals(prometheus, summary):
    expected = {(line["traffic"], line["limit"]): line["seconds"] for line in summary if "seconds" in line}
    assert expected
    assert sorted((labels["traffic"], labels["limit"]) for labels in prometheus.query(METRIC)) == sorted(expected)
    for (traffic, limit), seconds in expected.items():
        assert prometheus.query(f'{METRIC}{{traffic="{traffic}",limit="{limit}"}} == {seconds}'), (traffic, seconds)


def negotiate_hold_time(lab, seconds):
    """A new hold time takes effect only with a new session."""

    def hold_times():
        found = re.findall(r"Hold timer: +\S+/(\d+)", lab.birdc("show protocols all"))
        return len(found) == len(lab.nodes) and set(map(int, found))

    def restart_sessions():
        lab.birdc('restart "bgp*"')
        return wait_until(hold_times, "the sessions are established")

    wait_until(lambda: restart_sessions() == {seconds}, f"the hold time is {seconds} s")


@contextlib.contextmanager
def short_hold_time(lab):
    """With the default hold time, a measurement takes up to 90 s."""
    with lab.api.patched("BGPPeer", "router", holdTime="9s"):
        negotiate_hold_time(lab, 9)
        yield
    negotiate_hold_time(lab, DEFAULT_HOLD_TIME)


@contextlib.contextmanager
def failover_settings(installation, **settings):
    with installation.api.patched("MetalLB", "metallb", extensions={"failover": settings}):
        installation.wait_until_available()
        yield
    installation.wait_until_available()


@pytest.mark.parametrize("nodes", [3, pytest.param(2, marks=pytest.mark.lab(nodes=2))])
def test_default_settings(check, nodes):
    limits = check()
    assert (limits["layer2-cluster"], limits["bgp-cluster"], limits["bgp-local"]) == ("detection", "holdTime", "holdTime")


def test_a_hold_time_counts_only_once_it_is_negotiated(lab, cluster):
    def forecast():
        return cluster.installation.cli.report("explain bgp-local")["failover"]["seconds"]

    with short_hold_time(lab):
        wait_until(lambda: forecast() == 9 + 1, "the forecast has the short hold time", 30, 2)
    wait_until(lambda: forecast() == DEFAULT_HOLD_TIME + 1, "the forecast has the default hold time", 30, 2)
    with lab.api.patched("BGPPeer", "router", holdTime="9s"):
        cluster.settle()
        assert forecast() == DEFAULT_HOLD_TIME + 1


def test_bfd(lab, check):
    with lab.api.applied(metallb_object("BFDProfile", "router")), lab.api.patched("BGPPeer", "router", bfdProfile="router"):
        wait_until(lambda: lab.birdc("show bfd sessions").count(" Up ") == len(lab.nodes), "BFD is up")
        assert check()["bgp-local"] == "bfd"


@pytest.mark.parametrize("name", FILTERS)
def test_the_filters_of_a_site(lab, cluster, check, name):
    with short_hold_time(lab), getattr(cluster, name)():
        check()


@pytest.mark.parametrize(
    "field, value, limit",
    [("connections", "Reset", "endpoints"), ("detection", "GossipOnly", "endpoints"), ("detection", "Fast", "detection")],
)
def test_failover_settings(lab, cluster, check, field, value, limit):
    with short_hold_time(lab), failover_settings(cluster.installation, **{field: value}):
        assert check()["layer2-cluster"] == limit


@pytest.mark.parametrize(
    "settings, form",
    [
        pytest.param({}, "Automatic", id="default"),
        pytest.param({"failedNodePods": "Keep"}, None, id="Keep"),
        pytest.param({}, None, id="two-nodes", marks=pytest.mark.lab(nodes=2)),
    ],
)
def test_cilium(lab, cluster, check, settings, form):
    installation = cluster.installation
    with short_hold_time(lab), failover_settings(installation, **settings), imitating(lab, CILIUM):
        installation.replace_speakers()
        wait_for_data_plane(lab.api, CILIUM, len(lab.nodes))
        wait_for_controllers(lab.api, form)
        limit = check(CILIUM)["layer2-cluster"]
        assert form or limit == "endpoints"
    installation.replace_speakers()
    wait_for_controllers(lab.api, None)


def test_session_affinity(lab, cluster, check):
    """The worst case is a client that a surviving node has assigned to the Pod of the crashed node."""
    candidates = (str(ipaddress.ip_address(cluster.spare_addresses[-1]) + index) for index in range(1, 40))
    address = next(address for address in candidates if lab.default_owner(address) != cluster.owner)
    pod = lab.pod_on(cluster.owner)["metadata"]["name"]

    def set_affinity(value):
        lab.api.patch("Service", "sticky", spec={"sessionAffinity": value})

    def has_affinity():
        return "affinity-" in lab.on(lab.default_owner(address), "nft list table ip kube-proxy")

    def is_assigned_to_the_pod():
        with faults.changed(set_affinity, "None", "ClientIP"):
            wait_until(lambda: not has_affinity(), "kube-proxy has forgotten the client")
        wait_until(has_affinity, "kube-proxy remembers clients")
        return responding_pod(address) == pod

    with short_hold_time(lab), contextlib.ExitStack() as cleanup:
        cluster.installation.expose("sticky", loadBalancerIP=address)
        cleanup.callback(lab.api.delete, "Service", "sticky")
        wait_until_serving([address])
        wait_until(is_assigned_to_the_pod, f"the client is assigned to {pod}")
        assert check(sticky=address)["sticky"] == "endpoints"
