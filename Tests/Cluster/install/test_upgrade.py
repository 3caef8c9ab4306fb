"""Upgrades an older installation to this version, and rolls it back."""

import contextlib
import re

import pytest

from harness import NAMESPACE, PREVIOUS_BINARY, PREVIOUS_RELEASE, faults, guide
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
    f"git show {PREVIOUS_RELEASE}:bundle/metallb-operator.yaml",
    id="older-binary",
    marks=[
        pytest.mark.release,
        pytest.mark.lab(arguments=("--previous", str(PREVIOUS_BINARY))),
        pytest.mark.needs("previous-release"),
    ],
)


def follow(heading):
    run(guide.commands("docs/operations/production.md", heading), timeout=300)


def upgrade(installation, manifest):
    """Checks that the guide's wait ends only after the last speaker has been replaced."""
    image = f"localhost/metallb:v{VERSION}"
    old_speakers = {pod["metadata"]["uid"] for pod in installation.speakers()}
    is_new_version = installation.api.get("MetalLB", "metallb")["status"].get("extensions", {}).get("version") != VERSION
    installation.apply_manifest(manifest)
    follow("Wait for the last speaker")
    # The older manifest runs the current binary, and so reports this version from the start.
    if not is_new_version:
        follow("Wait after a change of the operator")
    speakers = installation.speakers()
    assert old_speakers.isdisjoint(pod["metadata"]["uid"] for pod in speakers)
    assert [pod["spec"]["containers"][0]["image"] for pod in speakers] == [image] * len(installation.lab.nodes)
    status = installation.api.get("MetalLB", "metallb")["status"]["extensions"]
    assert (status["version"], status["image"]) == (VERSION, image)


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


@pytest.mark.release
def test_the_wait_for_the_last_speaker_holds_after_a_change_of_the_operators_environment(lab, installation):
    follow("Wait after a change of the operator")
    # The next test has to install the operator again.
    lab.installed_manifest += "\n"
    run(f"kubectl -n {NAMESPACE} set env deployment/metallb-operator-controller-manager METRICS_PORT=9199")
    follow("Wait after a change of the operator")
    assert ["--port=9199" in pod["spec"]["containers"][0]["args"] for pod in installation.speakers()] == [True] * len(lab.nodes)
