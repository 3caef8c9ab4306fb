"""Upgrades an older installation to this version, and rolls it back."""

import contextlib
import re

import pytest

from harness import NAMESPACE, PREVIOUS_BINARY, faults
from harness.commands import Background, run
from harness.installation import Installation, operator_manifest
from harness.lab import node_of
from harness.releases import VERSION
from harness.traffic import Requests, Streams, fetch
from harness.waiting import wait_until

# This manifest runs the current binary, so it covers only the changes to the installed objects.
OLDER_MANIFEST = pytest.param(
    "gzip -dc Tests/Cluster/install/releases/a534f71d/manifest.yaml.gz", id="older-manifest", marks=pytest.mark.release
)
OLDER_BINARY = pytest.param(
    [PREVIOUS_BINARY, "render", "install", "--image", "localhost/metallb:previous"],
    id="older-binary",
    marks=[
        pytest.mark.release,
        pytest.mark.lab(arguments=("--previous", str(PREVIOUS_BINARY))),
        pytest.mark.skipif(not PREVIOUS_BINARY, reason="needs METALLB_PREVIOUS_BINARY"),
    ],
)


def upgrade(installation, manifest):
    """Checks that the status names the new image only after the last speaker has been replaced."""
    image = f"localhost/metallb:v{VERSION}"
    installation.apply_manifest(manifest)
    run(f"kubectl -n {NAMESPACE} wait metallb/metallb --for=jsonpath='{{.status.extensions.image}}'={image} --timeout=4m")
    assert [pod["spec"]["containers"][0]["image"] for pod in installation.speakers()] == [image] * len(installation.lab.nodes)
    assert installation.api.get("MetalLB", "metallb")["status"]["extensions"]["version"] == VERSION


@contextlib.contextmanager
def handed_over_streams(installation, address, owner):
    """Yields streams that have started on another node, so that the owner has to forward their packets."""

    def is_covered():
        checks = installation.cli.report("explain web")["checks"]
        return any(check["check"] == "handover" and check["state"] == "ok" for check in checks)

    lab = installation.lab
    with contextlib.ExitStack() as stack:
        with faults.excluded(lab, owner):
            lab.seconds_until_move(address, owner)
            wait_until(is_covered, "handover covers the Service", interval=2)
            streams = stack.enter_context(Streams([address]))
        lab.wait_for_default_owner(address)
        assert not streams.broken()
        yield streams


@pytest.mark.parametrize("print_manifest", [OLDER_MANIFEST, OLDER_BINARY])
def test_a_service_keeps_its_address_and_connections_in_an_upgrade_and_a_rollback(lab, print_manifest):
    older = run(print_manifest)
    installation = Installation(lab, manifest=older)
    address = installation.serve_samples()
    owner = lab.wait_for_default_owner(address)
    # Only another binary can have other rules for handover.
    has_handover = print_manifest is OLDER_BINARY.values[0]
    for change, apply, manifest in ("upgrade", upgrade, operator_manifest()), ("rollback", Installation.upgrade, older):
        with (
            handed_over_streams(installation, address, owner) if has_handover else contextlib.nullcontext() as handed_over,
            Background(["ip", "monitor", "neigh"]) as neighbors,
            Streams([address]) as streams,
            Requests([address], connect_timeout=3, timeout=30) as requests,
        ):
            apply(installation, manifest)
            assert lab.api.wait_for_addresses("web") == [address], change
            assert fetch(address, connect_timeout=5, as_new_client=True), change
            assert not streams.broken(), change
            assert not (has_handover and handed_over.broken()), change
            # With connection handover, the streams would also survive a move.
            macs = re.findall(rf"(?m)^{re.escape(address)} .*lladdr (\S+)", neighbors.output)
            assert set(map(node_of, macs)) == {owner}, change
        assert not requests.failures(), change
    # The next test has to remove the objects of both versions.
    lab.installed_manifest = f"{older}\n---\n{operator_manifest()}"
