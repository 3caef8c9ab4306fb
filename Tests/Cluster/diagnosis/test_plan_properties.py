"""Compares `plan` with kubectl on generated files, while the controller, its webhooks and a speaker serve one Service.

`plan` exits with 0 only if `kubectl apply` succeeds and the client is still served, and always if `kubectl diff` is empty. Each
approved file is applied, so the next one meets the fields that earlier files and `kubectl patch` have left.
"""

import collections
import copy
import ipaddress
import json
import random
import shutil
import time

import pytest
import yaml

from harness import NAMESPACE
from harness.api import LOAD_BALANCER_SPEC, ingress_addresses, metallb_object, new_object
from harness.commands import attempt, run
from harness.installation import operator_manifest
from harness.speakers import POOL, SpeakerNetwork, component_environment, create_configuration, find_owners, node_address
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.control_plane(lan="198.51.100.1/24")]
FILES = 80
ADDRESS = "198.18.32.0"
GOLD = [{"matchLabels": {"tier": "gold"}}]
PINNED = "metallb.io/loadBalancerIPs"
PROXY_NAME = "service.kubernetes.io/service-proxy-name"
BASE = {
    "IPAddressPool": metallb_object("IPAddressPool", "pool", addresses=[POOL]),
    "L2Advertisement": metallb_object("L2Advertisement", "pool"),
    "Service": new_object("v1", "Service", "web", "default", spec=LOAD_BALANCER_SPEC | {"selector": {"app": "web"}}),
}
# The fields that `kubectl patch` sets, if they are harmless at that time.
PATCHES = [
    ("IPAddressPool", "spec", "serviceAllocation", {"serviceSelectors": GOLD}),
    ("IPAddressPool", "metadata", "labels", {"tier": "gold"}),
    ("L2Advertisement", "spec", "ipAddressPoolSelectors", GOLD),
    ("L2Advertisement", "spec", "serviceSelectors", GOLD),
    ("Service", "metadata", "labels", {"tier": "gold"}),
]
# The fields that a file can add to BASE: harmless, harmful in some states, and invalid ones.
FIELDS = [
    *PATCHES,
    ("IPAddressPool", "spec", "addresses", ["198.18.32.0/24"]),
    ("IPAddressPool", "spec", "addresses", ["198.18.33.0/24"]),
    ("IPAddressPool", "spec", "addresses", ["nonsense"]),
    ("IPAddressPool", "spec", "autoAssign", False),
    ("IPAddressPool", "spec", "autoAssign", "no"),
    ("IPAddressPool", "spec", "avoidBuggyIPs", True),
    ("IPAddressPool", "spec", "serviceAllocation", None),
    ("IPAddressPool", "spec", "tolerations", []),
    ("IPAddressPool", "metadata", "labels", {"tier": "silver"}),
    ("L2Advertisement", "spec", "ipAddressPools", ["pool"]),
    ("L2Advertisement", "spec", "ipAddressPools", ["other"]),
    ("L2Advertisement", "spec", "serviceSelectors", []),
    ("L2Advertisement", "metadata", "labels", {"not a label": "a"}),
    ("Service", "metadata", "labels", {"tier": "silver"}),
    ("Service", "metadata", "labels", {PROXY_NAME: "other"}),
    ("Service", "metadata", "annotations", {PINNED: ADDRESS}),
    ("Service", "metadata", "annotations", {PINNED: "203.0.113.7"}),
    ("Service", "spec", "ports", [{"name": "a", "port": 80}, {"name": "b", "port": 443}]),
    ("Service", "spec", "ports", [{"port": 81}]),
    ("Service", "spec", "selector", {"app": "other"}),
    ("Service", "spec", "sessionAffinity", "Sometimes"),
]
FORMATS = [
    yaml.safe_dump_all,
    lambda items: "---\r\n".join(yaml.safe_dump(item, default_flow_style=True, line_break="\r\n") for item in items),
    # Every document but the first starts on the line of its separator, which kubectl rejects.
    lambda items: yaml.safe_dump_all(items, default_flow_style=True),
    lambda items: json.dumps({"apiVersion": "v1", "kind": "List", "items": items}),
]


def generate(generator):
    items = copy.deepcopy(BASE)
    for kind, section, field, value in generator.sample(FIELDS, generator.randint(0, 3)):
        items[kind][section][field] = value
    return generator.choice(FORMATS)(generator.sample(list(items.values()), generator.randint(1, 3))).encode()


def is_served(stored):
    """Applies the documented rules to the stored objects. The real components would fail only after their grace period."""

    def selects(selectors, item):
        return not selectors or item["metadata"].get("labels", {}).get("tier") == "gold"

    pool, advertisement, service = (stored[kind] for kind in BASE)
    names, selectors = (advertisement["spec"].get(field) for field in ("ipAddressPools", "ipAddressPoolSelectors"))
    conditions = [
        ipaddress.ip_address(ADDRESS) in ipaddress.ip_network(pool["spec"]["addresses"][0]),
        not pool["spec"].get("avoidBuggyIPs"),
        selects(pool["spec"].get("serviceAllocation"), service),
        "pool" in (names or []) or (selects(selectors, pool) if selectors else not names),
        selects(advertisement["spec"].get("serviceSelectors"), service),
        service["metadata"].get("annotations", {}).get(PINNED, ADDRESS) == ADDRESS,
        PROXY_NAME not in service["metadata"].get("labels", {}),
        80 in [port["port"] for port in service["spec"]["ports"]],
        service["spec"]["selector"] == {"app": "web"},
    ]
    return all(conditions)


def start_components(plane):
    create_configuration(plane)
    network = SpeakerNetwork(plane)
    network.create_nodes([1])
    binary = shutil.which("metallb")
    for node in 2, 3:
        network.add_host(f"n{node}", node_address(node))
    environment = component_environment("controller", node_address(2), False)
    network.start(binary, "controller", 2, ["--webhook-mode=disabled"], environment)
    network.start_webhook_server(binary, 3)
    network.start_speaker(binary, 1)
    run("kubectl apply -f -", input=yaml.safe_dump_all(BASE.values()))
    plane.create_endpoint("web", "10.64.0.1", "n1")
    plane.api.apply(network.webhook_configuration(3))
    plane.api.wait_for_webhook()
    wait_until(lambda: find_owners([ADDRESS]).get(ADDRESS), "the speaker announces the address")


def test_plan_agrees_with_kubectl_and_the_client(control_plane, tmp_path, monkeypatch, request):
    def stored():
        return {kind: api.get(kind, item["metadata"]["name"]) for kind, item in BASE.items()}

    api = control_plane.api
    monkeypatch.setenv("METALLB_NAMESPACE", NAMESPACE)
    start_components(control_plane)
    generator = random.Random(request.config.option.seed)
    file = tmp_path / "change.yaml"
    outcomes = collections.Counter()
    for _ in range(FILES):
        kind, section, field, value = generator.choice(PATCHES)
        patched = stored()
        patched[kind][section][field] = value
        if generator.random() < 0.4 and is_served(patched):
            api.patch(kind, patched[kind]["metadata"]["name"], **{section: {field: value}})
        file.write_bytes(generate(generator))
        result = attempt(["metallb", "plan", "-f", file])
        is_unchanged = attempt(["kubectl", "diff", "-f", file]).returncode == 0
        # Unlike kubectl apply, kubectl diff ignores unknown fields.
        is_valid = attempt(["kubectl", "apply", "--dry-run=server", "-f", file]).returncode == 0
        details = f"{file.read_text()}\n{result.stdout}{result.stderr}"
        assert result.returncode == 0 or not (is_unchanged and is_valid), details
        outcomes[result.returncode, is_unchanged, is_valid] += 1
        if result.returncode == 0:
            assert attempt(["kubectl", "apply", "-f", file]).returncode == 0, details
            assert is_served(stored()), details
            assert ingress_addresses(api.get("Service", "web")) == [ADDRESS], details
    time.sleep(12)  # The grace period of the controller and the speaker.
    assert ingress_addresses(api.get("Service", "web")) == [ADDRESS]
    wait_until(lambda: find_owners([ADDRESS]).get(ADDRESS), "the speaker still announces the address")
    assert {(0, True, True), (0, False, True), (2, False, True), (2, False, False)} <= set(outcomes), outcomes


@pytest.mark.parametrize("options", [[], ["--server-side"]])
def test_an_applied_installation_is_no_change(control_plane, options):
    manifest = operator_manifest()
    run(["kubectl", "apply", *options, "-f", "-"], input=manifest)
    control_plane.api.wait_for_crds()
    run("kubectl diff -f -", input=manifest)
    run("kubectl create clusterrolebinding viewer --clusterrole=metallb-tools-view --user=viewer")
    for user in [], ["--as=viewer"]:
        assert "No Service addresses would change" in run(["metallb", "plan", "-f", "-", *user], input=manifest)
