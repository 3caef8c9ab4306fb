"""Follows the guide from upstream's Helm chart to this project and back."""

import re
import signal

import pytest
import yaml

from harness import MIGRATED_VERSIONS, NAMESPACE, ROOT, UPSTREAM, guide
from harness.api import new_object, schemaless_crd
from harness.argocd import Repository, argo_cd
from harness.commands import Background, CommandError, run
from harness.installation import CONFIGURATION_KINDS, EXAMPLE_RANGE, Services
from harness.installers import CHART, OPERATOR, environment, pod_spec
from harness.prometheus import MONITORING_API
from harness.round_trip import PRUNING_PROTECTION, RoundTrip
from harness.traffic import repeating, wait_until_serving
from harness.upstream_images import import_upstream_images, install_frr_k8s
from harness.waiting import wait_until

pytestmark = [
    pytest.mark.upstream,
    pytest.mark.timeout(1800),
    pytest.mark.lab(nodes=2, label="chart round trip"),
    pytest.mark.parametrize("upstream_version", MIGRATED_VERSIONS),
]

# The guide states shorter outages. A speaker that had to wait for one of the guide's timeouts would exceed this limit.
OUTAGE_SECONDS = 120
CATEGORY = r"\.spec\.names\.categories\.0: None became 'metallb-config'"
REMOVAL = "Remove the Helm release"
INSTALLATION = "Return to upstream's chart"


class ChartTrip(RoundTrip):
    def __init__(self, lab, directory, helm, backend):
        package = rf"helm package {lab.upstream}/chart --version \1"
        substitutions = {r"helm pull .* --version (\S+)": package}
        self.differences = [PRUNING_PROTECTION]
        if helm == 3:
            self.differences.append(CATEGORY)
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
        self.run(f"helm install metallb upstream.tgz -n {NAMESPACE} -f upstream-values.yaml")
        self.wait_for_pods()
        self.api.wait_for_webhook()

    def kill(self, page, heading, once_created):
        """Starts a section, and kills it as soon as Helm has created an object of the kind `once_created`."""

        def identifiers():
            # The hook has a Role of its own.
            items = self.api.list(once_created, NAMESPACE, fields="metadata.name!=metallb-crds")
            return {item["metadata"]["uid"] for item in items}

        before = identifiers()
        with Background(self.substituted(guide.commands(f"docs/installation/{page}.md", heading)), cwd=self.directory) as section:
            wait_until(lambda: identifiers() - before or section.require_running(), f"a new {once_created} exists", interval=0.02)
            section.stop(signal.SIGKILL)
        assert "STATUS: pending-" in self.run(f"helm -n {NAMESPACE} status metallb")

    def assert_migrated(self, services, backend="native"):
        self.follow("migration", "Verify the migration")
        assert not self.api.find("Deployment", "metallb-controller", NAMESPACE)
        daemon_sets = {item["metadata"]["name"]: item for item in self.api.list("DaemonSet", NAMESPACE)}
        assert set(daemon_sets) == ({"speaker", "frr-k8s"} if backend == "frr-k8s" else {"speaker"})
        assert environment(daemon_sets["speaker"]).get("METALLB_BGP_TYPE", "native") == backend.removesuffix("-external")
        assert self.report["suggestedValues"]["spec"]["bgpBackend"] == backend
        # No revision remains to which Helm could roll back.
        assert not self.api.list("Secret", NAMESPACE, "owner=helm,status!=deployed")
        self.assert_as_predicted(services)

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


@pytest.fixture
def repository(trip, keep_on_failure):
    with argo_cd(trip.api, trip.directory):
        repository = Repository(trip.api, trip.directory)
        keep_on_failure(repository)
        yield repository


@pytest.mark.parametrize(("backend", "helm"), [("native", 3), ("native", 4), ("frr", 4), ("frr-k8s", 4), ("frr-k8s-external", 4)])
def test_a_round_trip_restores_the_release(trip, backend, request):
    if backend == "frr-k8s-external":
        install_frr_k8s()
        request.addfinalizer(lambda: run(f"kubectl delete -f {UPSTREAM}/frr-k8s/frr-k8s.yaml"))
    trip.install_upstream()
    services = trip.serve()
    recorded = trip.record()
    assert trip.preview()["lostSettings"] == []
    with trip.guarded():
        with trip.outage(services, OUTAGE_SECONDS):
            trip.follow("migration", "Helm")
            trip.assert_migrated(services, backend)
        with trip.outage(services, OUTAGE_SECONDS):
            trip.follow("return", REMOVAL, INSTALLATION)
            if backend == "frr-k8s":
                trip.follow("return", "Restart the chart's speakers with frr-k8s")
        trip.finish(recorded)
    trip.assert_stable(services)


@pytest.mark.parametrize(("backend", "helm"), [("frr", 3), ("frr-k8s", 4)])
def test_a_layer_2_release_loses_only_frr_and_what_the_preview_reports(trip, request):
    def settings(speakers):
        pod = pod_spec(trip.api.get("DaemonSet", speakers, NAMESPACE))
        container = pod["containers"][0]
        return {item["key"] for item in pod["tolerations"]}, container["resources"], "--ignore-exclude-lb" in container["args"]

    def alerts():
        [group] = trip.api.get("PrometheusRule", "metallb", NAMESPACE)["spec"]["groups"]
        return {rule["alert"] for rule in group["rules"]}

    file = trip.directory / "upstream-values.yaml"
    values = yaml.safe_load(file.read_text())
    values["speaker"] |= {"ignoreExcludeLB": True, "tolerations": [{"key": "edge", "operator": "Exists"}]}
    values["prometheus"] = {"prometheusRule": {"enabled": True, "extraAlerts": [{"alert": "Custom", "expr": "up == 0"}]}}
    file.write_text(yaml.safe_dump(values))
    label = "kubectl label nodes --all node.kubernetes.io/exclude-from-external-load-balancers"
    run(f"{label}=")
    request.addfinalizer(lambda: run(f"{label}-"))
    trip.api.apply(schemaless_crd(MONITORING_API, "PrometheusRule"))
    trip.api.wait_for_crds()
    trip.install_upstream()
    trip.create_layer2_pool()
    trip.deploy()
    services = Services(trip.expose("web", "layer2"), [], trip.announcing_node())
    wait_until_serving(services.addresses)
    recorded = trip.record()
    old_settings = settings("metallb-speaker")
    old_alerts = alerts()
    [loss] = trip.preview()["lostSettings"]
    with trip.guarded():
        with trip.outage(services, OUTAGE_SECONDS):
            trip.follow("migration", "Helm")
            trip.assert_migrated(services, "native")
        assert settings("speaker") == old_settings
        [alert] = old_alerts - alerts()
        assert alert in loss
        with trip.outage(services, OUTAGE_SECONDS):
            trip.follow("return", REMOVAL, INSTALLATION)
        trip.finish(recorded)
    trip.assert_serving(services)


@pytest.mark.parametrize("helm", [4])
@pytest.mark.parametrize(
    ("backend", "options"),
    [
        # No release exists that the test could uninstall, so each case needs its own lab.
        pytest.param(backend, options, id=backend, marks=pytest.mark.lab(nodes=2, label=f"Argo CD with {backend}"))
        for backend, options in {"native": [], "frr-k8s": ["ServerSideApply=true"]}.items()
    ],
)
def test_argo_cd_migrates_and_returns_with_one_commit_each(trip, repository, backend, options):
    api = trip.api

    def commit(chart, *files):
        repository.run(f"rm -rf metallb; cp -r {chart} metallb; cp upstream-values.yaml {' '.join(files)} metallb")
        repository.push()
        repository.wait_for_sync("chart")

    def assert_speakers_remain_until_the_operator_is_ready():
        if not api.find("DaemonSet", "metallb-speaker", NAMESPACE):
            assert api.get("Deployment", OPERATOR, NAMESPACE)["status"].get("readyReplicas")

    def crds():
        return {item["metadata"]["uid"] for item in api.list("CustomResourceDefinition")}

    helm = {"releaseName": "metallb", "valueFiles": ["upstream-values.yaml", "migration.yaml"], "ignoreMissingValueFiles": True}
    spec = {
        "project": "default",
        "source": {"repoURL": f"file://{trip.directory}", "path": "metallb", "helm": helm},
        "destination": {"server": "https://kubernetes.default.svc", "namespace": NAMESPACE},
        "syncPolicy": {"automated": {"prune": True}, "syncOptions": options},
        # Upstream's controller replaces the certificate that its chart contains.
        "ignoreDifferences": [{"group": "*", "kind": "*", "jsonPointers": ["/spec/conversion/webhook/clientConfig/caBundle"]}],
    }
    api.apply(new_object("argoproj.io/v1alpha1", "Application", "metallb-chart", "argocd", spec=spec))
    commit(trip.lab.upstream / "chart")
    trip.api.wait_for_webhook()
    services = trip.serve()
    recorded = trip.record()
    old_crds = crds()
    assert trip.preview()["lostSettings"] == []
    with trip.guarded():
        with trip.outage(services, OUTAGE_SECONDS), repeating(assert_speakers_remain_until_the_operator_is_ready, 0.5):
            commit(CHART, "migration.yaml")
            trip.assert_migrated(services, backend)
        with trip.outage(services, OUTAGE_SECONDS):
            commit(trip.lab.upstream / "chart")
            if backend == "frr-k8s":
                trip.follow("return", "Restart the chart's speakers with frr-k8s")
        trip.follow("return", "Finish the return", "Remove the operator's CRD")
    assert crds() == old_crds
    trip.assert_restored(recorded, [*trip.differences, CATEGORY])
    trip.assert_serving(services)


@pytest.mark.parametrize("helm", [3, 4])
def test_every_step_can_be_interrupted_and_repeated(trip):
    trip.install_upstream()
    services = trip.serve()
    recorded = trip.record()
    with trip.guarded():
        with trip.outage(services, at_most=0):
            trip.preview()
            # Helm creates the Job in a hook, and the Roles halfway through the upgrade.
            for kind in "Job", "Role":
                trip.kill("migration", "Helm", once_created=kind)
                trip.follow("migration", "Resume an interrupted migration")
        trip.follow("migration", "Helm", interrupted=True)
        trip.assert_migrated(services)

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
        trip.preview()
        trip.kill("migration", "Helm", once_created="Role")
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
