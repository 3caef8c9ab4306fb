"""Stores unusual spellings of addresses, and checks that this project's controller and upstream's assign the same ones."""

import pytest

from harness import NAMESPACE, ROOT, UPSTREAM
from harness.api import ingress_addresses, metallb_object, new_object
from harness.waiting import wait_until

pytestmark = [pytest.mark.ci, pytest.mark.control_plane()]

# An entry of a pool, and the pool's first address.
POOLS = {
    "192.0.2.10 - 192.0.2.11\n": "192.0.2.10",
    "\t192.0.2.20\r\n-\r\n192.0.2.21": "192.0.2.20",
    "192.0.2.30\u00a0-\u3000192.0.2.31": "192.0.2.30",
    "192.0.2.40/030": "192.0.2.40",
    "::ffff:192.0.2.50-::ffff:192.0.2.51": "192.0.2.50",
    "192.0.2.60-::ffff:c000:23d": "192.0.2.60",
    "::ffff:192.0.2.70/128": "192.0.2.70",
}
# A value of the annotation metallb.io/loadBalancerIPs, and the addresses that it requests.
REQUESTS = {
    "198.51.100.1\n": ["198.51.100.1"],
    "\u00a0198.51.100.2\t": ["198.51.100.2"],
    "198.51.100.3,\r\n2001:DB8:0::3\n": ["198.51.100.3", "2001:db8::3"],
    "::ffff:198.51.100.4": ["198.51.100.4"],
}


@pytest.mark.parametrize("implementation", ["ours", pytest.param("upstream", marks=pytest.mark.upstream)])
def test_the_controller_accepts_what_the_standard_library_of_go_parses(isolation, control_plane, implementation):
    is_ours = implementation == "ours"
    assert is_ours or UPSTREAM, "set METALLB_UPSTREAM to a directory with upstream's controller binary, and its CRDs in crds/"
    api = control_plane.api
    control_plane.install_crds((ROOT if is_ours else UPSTREAM) / "crds")
    control_plane.create_pod("controller", "node", control_plane.address, "controller")
    api.apply(metallb_object("IPAddressPool", "requested", addresses=["198.51.100.0/24", "2001:db8::/120"]))
    expected = {}

    def create_service(annotation, value, addresses):
        name = f"service-{len(expected)}"
        policy = "RequireDualStack" if len(addresses) == 2 else "SingleStack"
        spec = {"type": "LoadBalancer", "ports": [{"port": 80}], "ipFamilyPolicy": policy}
        service = new_object("v1", "Service", name, "default", spec=spec)
        service["metadata"]["annotations"] = {f"metallb.io/{annotation}": value}
        api.apply(service)
        expected[name] = addresses

    for index, (entry, address) in enumerate(POOLS.items()):
        api.apply(metallb_object("IPAddressPool", f"pool-{index}", addresses=[entry]))
        create_service("address-pool", f"pool-{index}", [address])
    for value, addresses in REQUESTS.items():
        create_service("loadBalancerIPs", value, addresses)

    command = ["metallb", "controller"] if is_ours else [UPSTREAM / "controller"]
    env = {"METALLB_NAMESPACE": NAMESPACE, "METALLB_POD_NAME": "controller"}
    controller = control_plane.start("controller", [*command, "--webhook-mode=disabled"], env)

    def check_addresses():
        controller.require_running()
        assert {name: ingress_addresses(api.get("Service", name, "default")) for name in expected} == expected
        return True

    wait_until(check_addresses, "every Service has its addresses", 60, tolerating=(AssertionError,))
