"""Compares `plan` with kubectl and Helm on generated files, while the controller, its webhooks and a speaker serve one Service.

`plan` exits with 0 only if applying the file succeeds and the client is still served. It exits with 0 for a file that changes
nothing, unless the tool may undo a `kubectl patch`. Each approved file is applied, and the next one adds and drops some fields.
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
from harness.appliers import APPLIERS, Applier
from harness.commands import attempt, run
from harness.installation import operator_manifest
from harness.speakers import POOL, SpeakerNetwork, component_environment, create_configuration, find_owners, node_address
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.control_plane(lan="198.51.100.1/24")]
FILES = 30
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


def build(fields):
    items = copy.deepcopy(BASE)
    for kind, section, field, value in fields:
        items[kind][section][field] = copy.deepcopy(value)
    return list(items.values())


def write(applier, fields, generator):
    items = generator.sample(build(fields), len(BASE))
    # Helm deletes the objects that a file omits, and splits documents in its own way.
    text = yaml.safe_dump_all(items) if applier.is_helm else generator.choice(FORMATS)(items[: generator.randint(1, 3)])
    applier.file.write_bytes(text.encode())


def patch(kind, section, field, value):
    metadata = BASE[kind]["metadata"]
    body = json.dumps({section: {field: value}})
    run(["kubectl", "patch", "-n", metadata["namespace"], kind, metadata["name"], "--type=merge", "-p", body])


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


def start_components(plane, applier):
    create_configuration(plane)
    # Helm does not adopt existing objects.
    for kind in "IPAddressPool", "L2Advertisement":
        plane.api.delete(kind, "pool")
    network = SpeakerNetwork(plane)
    network.create_nodes([1])
    binary = shutil.which("metallb")
    for node in 2, 3:
        network.add_host(f"n{node}", node_address(node))
    environment = component_environment("controller", node_address(2), False)
    network.start(binary, "controller", 2, ["--webhook-mode=disabled"], environment)
    network.start_webhook_server(binary, 3)
    network.start_speaker(binary, 1)
    applier.file.write_text(yaml.safe_dump_all(build(PATCHES)))
    applier.apply()
    plane.create_endpoint("web", "10.64.0.1", "n1")
    plane.api.apply(network.webhook_configuration(3))
    plane.api.wait_for_webhook()
    wait_until(lambda: find_owners([ADDRESS]).get(ADDRESS), "the speaker announces the address")


@pytest.mark.parametrize("name", APPLIERS)
def test_plan_agrees_with_the_applier_and_the_client(control_plane, tmp_path, monkeypatch, request, name):
    def stored():
        return {kind: api.get(kind, item["metadata"]["name"]) for kind, item in BASE.items()}

    def patch_if_harmless(kind, section, field, value):
        patched = stored()
        patched[kind][section][field] = value or {}
        if is_served(patched):
            patch(kind, section, field, value)

    def plan():
        """Returns the exit status, whether a patched field is the only doubt, and the details for a failure."""
        result = attempt(["metallb", "plan", "-f", applier.file, "-o", "json"])
        doubts = json.loads(result.stdout)["unverified"] if result.stdout else []
        is_excused = name in ("flux", "helm3") and doubts and all(text.startswith("kubectl-patch has set") for text in doubts)
        return result.returncode, result.returncode == 1 and is_excused, applier.file.read_text() + result.stdout + result.stderr

    api = control_plane.api
    monkeypatch.setenv("METALLB_NAMESPACE", NAMESPACE)
    applier = Applier(name, tmp_path)
    start_components(control_plane, applier)
    generator = random.Random(request.config.option.seed)
    applied = PATCHES
    outcomes = collections.Counter()
    for _ in range(FILES):
        if generator.random() < 0.25:
            patch_if_harmless(*generator.choice(PATCHES))
        fields = [field for field in applied if generator.random() < 0.8] + generator.sample(FIELDS, generator.randint(0, 2))
        write(applier, fields, generator)
        status, is_excused, details = plan()
        outcomes[status] += 1
        if status == 0:
            applier.apply()
            applied = fields
            assert is_served(stored()), details
            assert ingress_addresses(api.get("Service", "web")) == [ADDRESS], details
            status, is_excused, details = plan()
            assert status == 0 or is_excused, details
        elif is_excused:
            # Follow the advice, or no later file would be verified. Helm 3 would not restore a field of its last release.
            for kind, section, field, _ in sorted(PATCHES, key=lambda entry: entry[1], reverse=True):
                if (kind, section, field) not in [entry[:3] for entry in applied]:
                    patch_if_harmless(kind, section, field, None)
        elif not applier.is_helm:
            # Unlike kubectl apply, kubectl diff ignores unknown fields.
            assert not (applier.kubectl("diff") and applier.kubectl("apply", "--dry-run=server")), details
    time.sleep(12)  # The grace period of the controller and the speaker.
    assert ingress_addresses(api.get("Service", "web")) == [ADDRESS]
    wait_until(lambda: find_owners([ADDRESS]).get(ADDRESS), "the speaker still announces the address")
    assert outcomes[0] >= 3 and outcomes[2] >= 3, outcomes


@pytest.mark.parametrize("options", [[], ["--server-side"]])
def test_an_applied_installation_is_no_change(control_plane, options):
    manifest = operator_manifest()
    run(["kubectl", "apply", *options, "-f", "-"], input=manifest)
    control_plane.api.wait_for_crds()
    run("kubectl diff -f -", input=manifest)
    run("kubectl create clusterrolebinding viewer --clusterrole=metallb-tools-view --user=viewer")
    for user in [], ["--as=viewer"]:
        assert "No Service would lose" in run(["metallb", "plan", "-f", "-", *user], input=manifest)
