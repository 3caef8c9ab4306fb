"""Follows the guide from upstream's manifests and upstream's operator to this project, and back."""

import shutil
import signal

import pytest

from harness import MIGRATED_VERSIONS, NAMESPACE, UPSTREAM_VERSION, guide
from harness.commands import Background
from harness.faults import send
from harness.round_trip import PRUNING_PROTECTION, RoundTrip
from harness.upstream_images import import_upstream_images
from harness.waiting import wait_until

pytestmark = [pytest.mark.upstream, pytest.mark.timeout(1800)]
MANIFESTS = {
    "native": "manifests/metallb-native.yaml",
    "frr-k8s": "manifests/metallb-frr-k8s.yaml",
    "operator": "operator/metallb-operator.yaml",
}
# What remains after the removal of each installer.
DIFFERENCES = {
    "manifest": [],
    "helm": [PRUNING_PROTECTION, r"^CustomResourceDefinition/.*categories\.0: None became 'metallb-config'"],
}
APPLY = "kubectl apply --server-side --force-conflicts -f"


class ManifestRoundTrip(RoundTrip):
    """Starts with an installation from one of the `MANIFESTS` that serves a layer 2 Service and a BGP Service."""

    def __init__(self, lab, directory, origin, is_interrupted=False):
        super().__init__(lab, directory)
        self.origin = origin
        self.is_interrupted = is_interrupted
        import_upstream_images(lab)
        shutil.copy(lab.upstream / MANIFESTS[origin], directory / "upstream.yaml")
        self.run("kubectl apply -f upstream.yaml")
        if origin == "operator":
            self.create_upstream_resource()
        self.wait_for_pods()
        self.api.wait_for_webhook()
        self.services = self.serve()
        self.original = self.record()

    def follow(self, page, *headings):
        for heading in headings:
            if self.is_interrupted:
                self._apply_partially(guide.commands(f"docs/installation/{page}.md", heading))
            super().follow(page, heading, interrupted=self.is_interrupted)

    def _apply_partially(self, script):
        """If a script applies a manifest, stops it among the CRDs, in the middle, and before the last object."""
        start, command, rest = script.partition(APPLY)
        if command:
            documents = (self.directory / rest.split()[0]).read_text().split("\n---\n")
            for count in 5, len(documents) // 2, len(documents) - 1:
                (self.directory / "part.yaml").write_text("\n---\n".join(documents[:count]))
                self.run(f"{start}{APPLY} part.yaml")

    def start_migration(self):
        self.preview()
        self.follow("migration", "List the unused objects")
        if "tcpSocket" in str(self.api.find("Deployment", "metallb-operator-webhook-server", NAMESPACE)):
            self.follow("migration", "If the dry run rejects a probe")
        self.follow("migration", "Apply the manifest")

    def migrate(self):
        self.start_migration()
        if self.origin != "operator":
            self.follow("migration", "Create the MetalLB resource")
        if self.is_interrupted:
            wait_until(lambda: "localhost/metallb" in self._images(), "the takeover has started")
            send(signal.SIGKILL, self.lab.node_processes("manager"))
        self.follow("migration", "Remove unused objects")
        assert self._images() == {"localhost/metallb"}, "upstream's Pods lost their permissions while they were running"
        self.follow("migration", "Verify the migration")
        self.assert_as_predicted(self.services)

    def _images(self):
        pods = self.api.list("Pod", NAMESPACE, "component in (controller, speaker)")
        return {pod["spec"]["containers"][0]["image"].split(":")[0] for pod in pods}

    def switch_to_helm(self):
        (self.directory / "values.yaml").touch()
        self.run(guide.sections("docs/installation/helm.md")["Switch between the manifest and the chart"][0])
        self.wait_until_available()

    def remove(self, installer):
        if self.origin == "operator":
            # With an empty field, the two operators choose different backends.
            self.api.patch("MetalLB", "metallb", spec={"bgpBackend": None})
            self.follow("return", "Save the MetalLB resource")
        if self.is_interrupted and installer == "manifest":
            for progress in "will become unreachable", "removed the MetalLB resource":
                with Background(["metallb", "uninstall", "--yes"]) as uninstall:
                    uninstall.wait_for_output(progress)
                    uninstall.stop(signal.SIGKILL)
        self.follow("return", "Remove the manifest" if installer == "manifest" else "Remove the Helm release")

    def reinstall(self):
        if self.origin == "operator":
            self.follow("return", "Return to upstream's operator", "Finish the return")
        else:
            self.follow("return", "Return to upstream's manifest")
            if self.origin == "frr-k8s":
                self.follow("return", "Restart the speakers with frr-k8s")
            self.follow("return", "Finish the return", "Remove the operator's CRD")


def on_new_labs(origin, *values):
    """Returns a case for each release. Upstream's operator deploys only the newest one.

    Upstream's installations have cluster-scoped objects that the next test would not remove.
    """
    lab = pytest.mark.lab(nodes=2, label=f"{__name__} {origin} {values}")
    versions = [UPSTREAM_VERSION] if origin == "operator" else MIGRATED_VERSIONS
    return [pytest.param(version, origin, *values, marks=lab) for version in versions]


@pytest.mark.parametrize(
    "upstream_version, origin, installer, migration_outage, return_outage",
    [
        *on_new_labs("native", "manifest", 15, 90),
        # Upstream's webhooks wait for the kubelet to update their certificates, which takes up to 90 seconds.
        *on_new_labs("frr-k8s", "manifest", 120, 300),
        *on_new_labs("operator", "helm", 15, 180),
    ],
)
def test_a_round_trip_restores_the_installation(lab, tmp_path, origin, installer, migration_outage, return_outage):
    trip = ManifestRoundTrip(lab, tmp_path, origin)
    with trip.guarded():
        with trip.outage(trip.services, migration_outage):
            trip.migrate()
        if installer == "helm":
            trip.switch_to_helm()
        with trip.outage(trip.services, return_outage):
            trip.remove(installer)
            trip.reinstall()
    trip.assert_restored(trip.original, DIFFERENCES[installer])
    trip.assert_stable(trip.services)


@pytest.mark.parametrize(
    "upstream_version, origin, installer", [*on_new_labs("native", "helm"), *on_new_labs("operator", "manifest")]
)
def test_each_step_can_be_interrupted_and_repeated(lab, tmp_path, origin, installer):
    trip = ManifestRoundTrip(lab, tmp_path, origin, is_interrupted=True)
    with trip.guarded():
        trip.migrate()
        if installer == "helm":
            trip.switch_to_helm()
        trip.remove(installer)
        trip.reinstall()
    trip.assert_restored(trip.original, DIFFERENCES[installer])
    trip.assert_stable(trip.services)


@pytest.mark.parametrize("upstream_version, origin", on_new_labs("native"))
def test_an_incomplete_migration_can_be_abandoned(lab, tmp_path, origin):
    trip = ManifestRoundTrip(lab, tmp_path, origin)
    with trip.guarded(), trip.outage(trip.services, 90):
        trip.start_migration()
        trip.follow("return", "Abandon an incomplete migration")
        trip.reinstall()
    trip.assert_restored(trip.original)
