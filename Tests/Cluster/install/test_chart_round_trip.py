"""Follows the guide from upstream's Helm chart to this project and back."""

import re
import signal

import pytest
import yaml

from harness import NAMESPACE, ROOT, UPSTREAM, guide
from harness.commands import Background, CommandError, run
from harness.installation import CONFIGURATION_KINDS, EXAMPLE_RANGE
from harness.round_trip import RoundTrip
from harness.upstream_images import import_upstream_images, install_frr_k8s
from harness.waiting import wait_until

pytestmark = [pytest.mark.upstream, pytest.mark.timeout(1800), pytest.mark.lab(nodes=2, label="chart round trip")]

# The guide states shorter outages. A speaker that had to wait for one of the guide's timeouts would exceed this limit.
OUTAGE_SECONDS = 120
DOCUMENTED_DIFFERENCES = [
    r"annotations\.helm\.sh/resource-policy: None",
    r"^Secret/metallb-memberlist \.metadata\.ownerReferences",
]
REMOVAL = "Remove the Helm release"
INSTALLATION = "Return to upstream's chart"


class ChartTrip(RoundTrip):
    def __init__(self, lab, directory, helm, backend):
        package = rf"helm package {UPSTREAM}/chart --version \1"
        substitutions = {r"helm pull .* --version (\S+)": package}
        self.differences = list(DOCUMENTED_DIFFERENCES)
        if helm == 3:
            self.differences.append(r"\.spec\.names\.categories\.0: None became 'metallb-config'")
            substitutions |= {"(?<=--take-ownership) --force-conflicts": "", r"(?<!\S)helm ": "helm3 "}
        super().__init__(lab, directory, substitutions)
        row = re.search(rf"\| `{backend}` \| `(.*)` \|", (ROOT / "docs/installation/return.md").read_text())[1]
        values = yaml.safe_load(row)
        # Without a request, a busy machine starves the speakers of CPU time, and they stop replying to ARP.
        values.setdefault("speaker", {})["resources"] = {"requests": {"cpu": "300m"}}
        (directory / "upstream-values.yaml").write_text(yaml.safe_dump(values))
        self.follow("return", "Download upstream's chart")
        self.follow("helm", "Create the namespace")

    def install_upstream(self):
        # The return must use the values that the migration has saved.
        self.run(f"helm install metallb upstream.tgz -n {NAMESPACE} -f upstream-values.yaml; rm upstream-values.yaml")
        self.wait_for_pods()

    def kill(self, page, heading, once_created):
        """Starts a section, and kills it as soon as Helm has created an object of the kind `once_created`."""

        def identifiers():
            return {item["metadata"]["uid"] for item in self.api.list(once_created, NAMESPACE)}

        before = identifiers()
        with Background(self.substituted(guide.commands(f"docs/installation/{page}.md", heading)), cwd=self.directory) as section:
            wait_until(lambda: identifiers() - before or section.require_running(), f"a new {once_created} exists", interval=0.02)
            section.stop(signal.SIGKILL)
        assert "STATUS: pending-" in self.run(f"helm -n {NAMESPACE} status metallb")

    def assert_migrated(self):
        self.follow("migration", "Verify the migration")
        assert not self.api.find("Deployment", "metallb-controller", NAMESPACE)
        assert not self.api.find("DaemonSet", "metallb-speaker", NAMESPACE)
        # No revision remains to which Helm could roll back.
        assert len(self.api.list("Secret", NAMESPACE, "owner=helm")) == 1

    def finish(self, recorded, except_for=()):
        self.follow("return", "Finish the return", "Remove the operator's CRD")
        self.assert_restored(recorded, [*self.differences, *except_for])
        # The release accepts ordinary upgrades again.
        self.run(f"helm upgrade metallb upstream.tgz -n {NAMESPACE}")


@pytest.fixture
def backend():
    return "native"


@pytest.fixture
def trip(empty_lab, tmp_path, helm, backend):
    import_upstream_images(empty_lab)
    yield ChartTrip(empty_lab, tmp_path, helm, backend)
    run(f"helm uninstall metallb -n {NAMESPACE} --ignore-not-found")


@pytest.mark.parametrize(("backend", "helm"), [("native", 3), ("native", 4), ("frr", 4), ("frr-k8s", 4), ("frr-k8s-external", 4)])
def test_a_round_trip_restores_the_release(trip, backend, request):
    if backend == "frr-k8s-external":
        install_frr_k8s()
        request.addfinalizer(lambda: run(f"kubectl delete -f {UPSTREAM}/frr-k8s/frr-k8s.yaml"))
    trip.install_upstream()
    services = trip.serve()
    recorded = trip.record()
    with trip.guarded():
        with trip.outage(services, at_most=0):
            trip.follow("migration", "Save the release", "Check the values", "Upgrade the release")
        with trip.outage(services, OUTAGE_SECONDS):
            trip.follow("migration", "Replace the speakers")
            trip.assert_migrated()
        assert trip.api.get("MetalLB", "metallb")["spec"].get("bgpBackend", "native") == backend
        with trip.outage(services, OUTAGE_SECONDS):
            trip.follow("return", REMOVAL, INSTALLATION)
            if backend == "frr-k8s":
                trip.follow("return", "Restart the chart's speakers with frr-k8s")
        trip.finish(recorded)
    trip.assert_stable(services)


@pytest.mark.parametrize("helm", [3, 4])
def test_every_step_can_be_interrupted_and_repeated(trip):
    trip.install_upstream()
    services = trip.serve()
    recorded = trip.record()
    with trip.guarded():
        with trip.outage(services, at_most=0):
            trip.follow("migration", "Save the release", "Check the values")
            # Helm creates the Job in a hook, and the Roles halfway through the upgrade.
            for kind in "Job", "Role":
                trip.kill("migration", "Upgrade the release", once_created=kind)
                trip.follow("migration", "Resume an interrupted migration")
            trip.follow("migration", "Upgrade the release", interrupted=True)
            trip.follow("migration", "Save the release", "Check the values")
        trip.kill("migration", "Replace the speakers", once_created="Job")
        trip.follow("migration", "Resume an interrupted migration", "Replace the speakers", interrupted=True)
        trip.assert_migrated()

        with pytest.raises(CommandError, match="timed out waiting for the condition on pods/controller"):
            trip.follow("return", INSTALLATION)
        trip.follow("return", REMOVAL, interrupted=True)
        trip.kill("return", INSTALLATION, once_created="ServiceAccount")
        trip.follow("return", INSTALLATION, interrupted=True)
        # The release now owns the CRDs, so `helm uninstall` would delete the pools.
        trip.follow("return", REMOVAL, INSTALLATION)
        trip.follow("return", "Finish the return", "Remove the operator's CRD")
        trip.finish(recorded)
    trip.assert_serving(services)


@pytest.mark.parametrize(("backend", "helm"), [("native", 3), ("frr-k8s", 4)])
def test_an_unfinished_migration_can_be_abandoned_without_an_outage(trip):
    trip.install_upstream()
    services = trip.serve()
    recorded = trip.record()
    with trip.guarded(), trip.outage(services, at_most=0):
        trip.follow("migration", "Save the release", "Check the values", "Upgrade the release")
        trip.follow("return", REMOVAL, INSTALLATION)
        trip.finish(recorded)
    trip.assert_serving(services)


@pytest.mark.parametrize(("origin", "helm"), [("chart", 4), ("manifest", 3)])
def test_a_cluster_that_started_with_this_project_gets_the_objects_of_a_new_release(trip, origin):
    trip.run(f"helm install metallb upstream.tgz -n {NAMESPACE} -f upstream-values.yaml --wait")
    recorded = trip.record()
    trip.run(f"helm uninstall metallb -n {NAMESPACE} --wait --cascade=foreground")
    if origin == "chart":
        trip.substitutions[EXAMPLE_RANGE] = "203.0.113.0/24"
        trip.follow("helm", "Add pools and peers", "From the checkout", "Verify the installation")
    else:
        trip.follow("manifest", "Install the operator", "Create the MetalLB resource")
    trip.wait_until_available()
    services = trip.serve()
    with trip.guarded():
        with trip.outage(services, OUTAGE_SECONDS):
            trip.follow("return", REMOVAL if origin == "chart" else "Remove the manifest", INSTALLATION)
        trip.finish(recorded, except_for=[rf"^{kind}/\S+ is new" for kind in CONFIGURATION_KINDS])
    trip.assert_serving(services)
