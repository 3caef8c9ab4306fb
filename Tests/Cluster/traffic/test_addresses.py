"""Which addresses are announced when pools change, or when other software requests or uses an address."""

import time

import pytest

from harness import faults
from harness.api import metallb_object
from harness.commands import run
from harness.installation import advertised_pool
from harness.lab import node_of
from harness.traffic import Requests, fetch, wait_until_serving
from harness.waiting import seconds_until, wait_until

pytestmark = pytest.mark.release


def test_a_requested_address_is_announced_only_after_another_host_releases_it(lab, installation):
    installation.serve()  # `services` would forbid MetalLBAddressConflict, which test_alerts.py requires in this state.
    address = lab.address(7)
    with faults.address_on(lab, "router", f"{address}/32"):
        installation.expose("requested", loadBalancerIP=address)
        time.sleep(5)
        installation.roll_speakers()
        time.sleep(5)
        assert lab.responders(address) == set()
        time.sleep(30)  # Probes that back off would reach their longest interval.
    assert seconds_until(lambda: fetch(address, 0.2, as_new_client=True), "the address is reachable") < 5


def test_a_client_that_checks_the_source_of_an_advertisement_resolves_an_ipv6_address(lab, services):
    """Like GRUB, ndisc6 ignores an advertisement whose source is not its target."""
    assert node_of(run(["ndisc6", "--quiet", "--single", services.layer2[1], "eth0"]).strip()) in lab.nodes


def test_a_service_keeps_an_address_that_another_program_binds(lab, installation, services):
    """kube-vip adds each assigned address to an interface."""
    addresses = installation.expose("second", "layer2")
    with faults.address_on(lab, lab.nodes[0], f"{addresses[0]}/32"):
        time.sleep(15)
        assert lab.api.wait_for_addresses("second") == addresses
    lab.api.delete("Service", "second")


def test_a_pool_can_consist_of_the_address_of_a_node(lab, installation, services):
    address = lab.host_address(lab.nodes[0])
    allocation = {"priority": 1, "namespaces": ["default"]}
    lab.api.apply(metallb_object("IPAddressPool", "own", addresses=[f"{address}/32"], serviceAllocation=allocation))
    wait_until(lambda: lab.api.get("IPAddressPool", "own").get("status", {}).get("availableIPv4"), "the controller has the pool")
    assert installation.expose("second", ipFamilyPolicy="SingleStack") == [address]
    wait_until_serving([address], timeout=15)
    lab.api.delete("Service", "second")


def test_a_pool_does_not_inherit_the_advertisement_of_a_deleted_pool(lab, installation, services):
    address = lab.address(-1)
    with lab.api.applied(*advertised_pool("old", address)):
        time.sleep(2)
    lab.api.apply(advertised_pool("new", address)[0])
    assert installation.expose("second", "new") == [address]
    assert [lab.responders(address) for _ in range(5)] == [set()] * 5
    lab.api.delete("Service", "second")


def test_a_deleted_pool_that_returns_before_its_advertisement_loses_nothing(lab, installation, services):
    objects = advertised_pool("recreated", lab.address(-1))
    lab.api.apply(*objects)
    addresses = installation.expose("second", "recreated")
    wait_until_serving(addresses)
    with Requests(addresses, rate=5, connect_timeout=1.5, as_new_client=True) as requests:
        for item in objects:
            lab.api.delete(item["kind"], "recreated")
        time.sleep(1)
        for item in objects:
            lab.api.apply(item)
            time.sleep(4)
    assert requests.failures() == []


@pytest.mark.ci
def test_each_gateway_implementation_gets_its_requested_address(lab, installation, services):
    istio, nginx, envoy = (lab.address(index) for index in (3, 4, 5))
    extensions = {"externalIPs": "Request", "announceForClasses": ["example.com/nginx"]}
    lab.api.patch("IPAddressPool", "layer2", spec={"extensions": extensions})
    installation.create_service("nginx", loadBalancerClass="example.com/nginx", ipFamilyPolicy="SingleStack")
    lab.api.patch("Service", "nginx", status={"loadBalancer": {"ingress": [{"ip": nginx}]}})
    assert installation.expose("istio", loadBalancerIP=istio) == [istio]
    wait_until_serving([istio, nginx])
    assert installation.expose("envoy", externalIPs=[envoy], ipFamilyPolicy="SingleStack") == [envoy]
    wait_until_serving([envoy])
