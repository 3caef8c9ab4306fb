"""Applies upstream's published manifests over a running installation, as kubespray does on every run."""

import pytest

from harness import EARLIER_UPSTREAM_VERSIONS, NAMESPACE, UPSTREAM
from harness.api import condition
from harness.commands import run
from harness.installation import reset
from harness.traffic import wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.upstream
DIRECTORIES = {version: f"releases/{version}" for version in EARLIER_UPSTREAM_VERSIONS} | {"current": "manifests"}


@pytest.mark.parametrize("directory", DIRECTORIES.values(), ids=DIRECTORIES)
def test_services_stay_announced_and_install_repairs_the_installation(lab, installation, directory):
    api = lab.api
    cli = installation.cli
    manifest = UPSTREAM / directory / "metallb-native.yaml"
    services = installation.serve()
    peer = api.get("BGPPeer", "router")["spec"]

    def restart_speakers():
        installation.replace_speakers()
        lab.owner(services.address)
        lab.wait_for_routes(services.routed[:1])

    def has_only_the_expected_problem():
        problems = cli.report("status")["problems"]
        # The lab's BGP pool has documentation addresses.
        assert [problem["reason"] for problem in problems] == ["DocumentationAddress"], problems
        return True

    run(["kubectl", "apply", "--force", "-f", manifest])
    wait_until(lambda: condition(api.get("MetalLB", "metallb"), "Degraded")["reason"] == "OutdatedCRDs", "it is degraded")
    run(f"kubectl -n {NAMESPACE} rollout status daemonset/speaker deployment/controller --timeout=3m")
    restart_speakers()
    cli.wait_for_problem("IncompleteInstallation", "ipaddresspools.metallb.io")

    cli.expect("install", "restored ")
    installation.wait_until_available()
    # Upstream's earlier CRDs hid the field that enables the IPv6 route.
    lab.wait_for_routes(services.routed)
    restart_speakers()
    wait_until_serving(services.addresses + installation.expose("new", "layer2"))
    wait_until(lambda: api.get("IPAddressPool", "layer2")["status"].get("assignedIPv4") == 2, "the pool counts its addresses")
    assert api.wait_for_addresses("web") + api.wait_for_addresses("routed") == services.addresses
    assert api.get("BGPPeer", "router")["spec"] == peer
    assert api.get("CustomResourceDefinition", "addresspools.metallb.io")["spec"]["conversion"] == {"strategy": "None"}
    cli.expect("status --wait 2m")
    wait_until(has_only_the_expected_problem, "the controller has read the hidden fields", 30, tolerating=(AssertionError,))

    reset(lab, keeps_operator=False)
    run(["kubectl", "delete", "--ignore-not-found", "-f", manifest])
