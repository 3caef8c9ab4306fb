"""Stores unusual spellings of addresses and annotations, which this project's controller must read as upstream's does."""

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
    "192.0.2.81/30": "192.0.2.80",
    "192.0.2.90\x85-\x0c192.0.2.90\u2028": "192.0.2.90",
    "0:0:0:0:0:FFFF:192.0.2.100 - 192.0.2.101": "192.0.2.100",
    "2001:DB8:1::/0126": "2001:db8:1::",
    "2001:0db8:0002:0000:0000:0000:0000:0001 -\t2001:db8:2::2\n": "2001:db8:2::1",
    "2001:db8:3::1.2.3.4/128": "2001:db8:3::102:304",
    "2001:db8:4:1:2:3:4::/128": "2001:db8:4:1:2:3:4:0",
}
IPS, POOL, SHARING = (f"metallb.io/{name}" for name in ("loadBalancerIPs", "address-pool", "allow-shared-ip"))
OLD_IPS, OLD_POOL, OLD_SHARING = (key.replace("metallb.io", "metallb.universe.tf") for key in (IPS, POOL, SHARING))
# The annotations of a Service, its spec.loadBalancerIP, and the addresses that they request.
REQUESTS = [
    ({IPS: "198.51.100.1\n"}, "", ["198.51.100.1"]),
    ({IPS: "\u00a0198.51.100.2\t"}, "", ["198.51.100.2"]),
    ({IPS: "198.51.100.3,\r\n2001:DB8:0::3\n"}, "", ["198.51.100.3", "2001:db8::3"]),
    ({IPS: "::ffff:198.51.100.4"}, "", ["198.51.100.4"]),
    ({IPS: "2001:0db8::5 , ::FFFF:198.51.100.5"}, "", ["198.51.100.5", "2001:db8::5"]),
    ({IPS: " " * 3000 + "198.51.100.6\x85"}, "", ["198.51.100.6"]),
    ({}, "::ffff:198.51.100.7", ["198.51.100.7"]),
    ({IPS: "", POOL: ""}, "198.51.100.8", ["198.51.100.8"]),
    ({OLD_IPS: " 198.51.100.9\n"}, "", ["198.51.100.9"]),
    ({OLD_IPS: "junk", IPS: "198.51.100.10"}, "", ["198.51.100.10"]),
    ({OLD_POOL: "junk", POOL: "requested"}, "198.51.100.11", ["198.51.100.11"]),
]
# Two Services share an address with each of these keys. One of them uses the annotation's old prefix.
SHARING_KEYS = ["a\n", " ", "\u00fc: 1,2", "x" * 5000]


@pytest.mark.parametrize("implementation", ["ours", pytest.param("upstream", marks=pytest.mark.upstream)])
def test_the_controller_accepts_unusual_spellings(isolation, control_plane, implementation):
    is_ours = implementation == "ours"
    assert is_ours or UPSTREAM, "set METALLB_UPSTREAM to a directory with upstream's controller binary, and its CRDs in crds/"
    api = control_plane.api
    control_plane.install_crds((ROOT if is_ours else UPSTREAM) / "crds")
    control_plane.create_pod("controller", "node", control_plane.address, "controller")
    api.apply(metallb_object("IPAddressPool", "requested", addresses=["198.51.100.0/24", "2001:db8::/120"]))
    expected = {}

    def create_service(annotations, load_balancer_ip, addresses):
        name = f"service-{len(expected)}"
        spec = {
            "type": "LoadBalancer",
            "ports": [{"port": 80 + len(expected)}],
            "ipFamilyPolicy": "RequireDualStack" if len(addresses) == 2 else "SingleStack",
            "ipFamilies": ["IPv6" if ":" in address else "IPv4" for address in addresses],
            "loadBalancerIP": load_balancer_ip,
        }
        api.apply(new_object("v1", "Service", name, "default", annotations=annotations, spec=spec))
        expected[name] = addresses

    for index, (entry, address) in enumerate(POOLS.items()):
        api.apply(metallb_object("IPAddressPool", f"pool-{index}", addresses=[entry]))
        create_service({POOL: f"pool-{index}"}, "", [address])
    for request in REQUESTS:
        create_service(*request)
    for index, key in enumerate(SHARING_KEYS, 100):
        for annotation in SHARING, OLD_SHARING:
            create_service({annotation: key}, f"198.51.100.{index}", [f"198.51.100.{index}"])

    command = ["metallb", "controller"] if is_ours else [UPSTREAM / "controller"]
    env = {"METALLB_NAMESPACE": NAMESPACE, "METALLB_POD_NAME": "controller"}
    controller = control_plane.start("controller", [*command, "--webhook-mode=disabled"], env)

    def check_addresses():
        controller.require_running()
        assert {name: ingress_addresses(api.get("Service", name, "default")) for name in expected} == expected
        return True

    wait_until(check_addresses, "every Service has its addresses", 60, tolerating=(AssertionError,))
