"""The last step of hack/rehearse-release: verifies and installs a release on a lab, and upgrades to the next one under traffic.

Usage, in Tests/Cluster and under hack/lib/isolate: python -m install.rehearsal DIRECTORY VERSION NEXT_VERSION
"""

import logging
import pathlib
import sys

from harness import NAMESPACE
from harness.commands import run
from harness.installation import Installation
from harness.lab import Lab
from harness.releases import registry_on_localhost
from harness.traffic import Requests, Streams, fetch
from harness.waiting import wait_until

VERIFY = """trust='--private-infrastructure --key ../cosign.pub'
    sha256sum --quiet --check SHA256SUMS
    cosign verify-blob $trust --bundle SHA256SUMS.bundle SHA256SUMS
    while read -r name _; do cosign verify $trust "$name"; done <digests.txt
    tar -C "$TMPDIR" -xzf kubectl-metallb-linux-amd64.tar.gz"""
PLUGIN = '"$TMPDIR/kubectl-metallb"'


def verified_manifest(work, version):
    """Verifies a release, unpacks its plugin, and returns its manifest."""
    run(VERIFY, cwd=work / f"v{version}")
    assert run(f"{PLUGIN} --version").strip() == version
    return (work / f"v{version}/metallb-operator.yaml").read_text()


def assert_running(api, work, version):
    digests = (work / f"v{version}/digests.txt").read_text().splitlines()
    [image] = [line.replace(" ", "@") for line in digests if f"/metallb:v{version} " in line]

    def images():
        return {container["image"] for pod in api.list("Pod", NAMESPACE) for container in pod["spec"]["containers"]}

    wait_until(lambda: images() == {image}, f"all Pods use {image}")
    wait_until(lambda: not api.find("DaemonSet", "speaker-image", NAMESPACE), "the DaemonSet speaker-image is gone")
    for pod in api.list("Pod", NAMESPACE, "component!=speaker-image"):
        name = pod["metadata"]["name"]
        assert run(f"kubectl -n {NAMESPACE} exec {name} -- /metallb --version").strip() == version, name


def rehearse(work, version, next_version):
    # Pulls need no password, as for a public release.
    with Lab() as lab, lab.as_client(), registry_on_localhost(lab, work / "registry.yaml"):
        installation = Installation(lab, manifest=verified_manifest(work, version))
        assert_running(lab.api, work, version)
        address = installation.serve_samples()
        manifest = verified_manifest(work, next_version)
        with Streams([address]) as streams, Requests([address], connect_timeout=3) as requests:
            # The guide's command must work without --force-conflicts.
            run("kubectl apply --server-side --dry-run=server -f -", input=manifest)
            installation.upgrade(manifest)
            assert_running(lab.api, work, next_version)
            assert fetch(address, connect_timeout=5, as_new_client=True)
            assert f"MetalLB {next_version}" in run(f"{PLUGIN} status")
            assert not streams.broken()
        assert not requests.failures(), requests.failures()
    print(f"passed: released {version} and {next_version}, and upgraded without losing a connection or a request")


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    rehearse(pathlib.Path(sys.argv[1]), *sys.argv[2:])
