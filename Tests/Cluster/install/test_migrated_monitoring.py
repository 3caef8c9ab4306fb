"""After a migration, Prometheus has its targets and the user's queries have their series, or the preview has reported them."""

import shutil

import pytest

from harness import MIGRATED_VERSIONS, NAMESPACE, UPSTREAM
from harness.api import schemaless_crd
from harness.commands import run
from harness.installers import OPERATOR
from harness.prometheus import HTTPS, MONITORING_API, MONITORING_KINDS, DiscoveringPrometheus, alert, pod_monitor, service_monitor
from harness.round_trip import RoundTrip
from harness.upstream_images import import_upstream_images
from harness.waiting import wait_until

pytestmark = [pytest.mark.upstream, pytest.mark.timeout(1200)]
ACCOUNT = "monitoring:prometheus-k8s"
CHART_VALUES = """
frrk8s: {enabled: false}
prometheus: {scrapeAnnotations: true, serviceMonitor: {enabled: true}, namespace: monitoring, serviceAccount: prometheus-k8s}
"""
ENDPOINT = HTTPS | {"port": "metricshttps", "relabelings": [{"targetLabel": "job", "replacement": "custom"}]}
MONITORS = {
    "pod-name-label": pod_monitor({"app.kubernetes.io/name": "metallb"}, **ENDPOINT),
    "pod-instance-label": pod_monitor({"app.kubernetes.io/instance": "metallb"}, **ENDPOINT),
    "pod-app-label": pod_monitor({"app": "metallb"}, **ENDPOINT),
    "service-name-label": service_monitor({"app.kubernetes.io/name": "metallb"}, **ENDPOINT),
    "chart-service": service_monitor({"name": "metallb-speaker-monitor-service"}, **ENDPOINT),
    "manifest-service": service_monitor({"name": "speaker-monitor-service"}, **ENDPOINT),
}
RULES = {
    "job-pattern": 'up{job=~".*metallb.*"}',
    "chart-speaker-job": 'up{job="metallb"}',
    "chart-controller-job": 'up{job="metallb-controller-monitor-service"}',
    "service-job": 'up{job="speaker-monitor-service"}',
    "chart-pod": 'up{pod=~"metallb-speaker-.*"}',
    "any-pod": 'up{pod=~".*speaker-.*"}',
}
QUERIES = RULES | {name: f'up{{monitor="{name}"}}' for name in [*MONITORS, "annotations"]}


@pytest.fixture
def trip(lab, tmp_path):
    """Nothing removes upstream's installation, so each test needs a lab with its own label."""
    import_upstream_images(lab)
    lab.api.apply(*(schemaless_crd(MONITORING_API, kind) for kind in MONITORING_KINDS))
    lab.api.wait_for_crds()
    for name, item in (MONITORS | {name: alert(query) for name, query in RULES.items()}).items():
        lab.api.apply(item | {"metadata": {"name": name}})
    # The permission to discover targets comes from upstream's installer.
    run(f"""kubectl create namespace monitoring
        kubectl -n monitoring create serviceaccount prometheus-k8s
        kubectl create clusterrole scraper --verb=get --non-resource-url=/metrics
        kubectl create clusterrolebinding scraper --clusterrole=scraper --serviceaccount={ACCOUNT}""")
    return RoundTrip(lab, tmp_path)


def observe(trip):
    """Returns the components for which each query has a healthy target. A new Prometheus must list the targets again."""
    trip.wait_for_pods()
    with DiscoveringPrometheus(trip.lab, ACCOUNT) as prometheus:
        prometheus.wait_until_scraped()
        return {name: {labels["container"] for labels in prometheus.query(query)} for name, query in QUERIES.items()}


def preview(trip):
    return {line.split()[1].split("/")[-1]: line for line in trip.preview()["brokenReferences"]}


def lost(before, after):
    return {name for name in QUERIES if before[name] - after[name]}


@pytest.mark.lab(nodes=1, label="monitored chart")
@pytest.mark.parametrize("upstream_version", MIGRATED_VERSIONS)
def test_from_the_chart(trip):
    (trip.directory / "old.yaml").write_text(CHART_VALUES)
    trip.follow("helm", "Create the namespace")
    trip.run(f"helm install metallb {trip.lab.upstream}/chart -n {NAMESPACE} -f old.yaml")
    before = observe(trip)
    assert before["job-pattern"] == before["annotations"] == {"controller", "speaker"}
    reported = preview(trip)
    trip.follow("migration", "Helm", "Verify the migration")
    assert (
        lost(before, observe(trip))
        == set(reported)
        == {"pod-instance-label", "chart-service", "chart-controller-job", "chart-pod"}
    )


@pytest.mark.lab(nodes=1, label="monitored manifest")
@pytest.mark.parametrize("upstream_version", MIGRATED_VERSIONS)
def test_from_the_manifest(trip):
    shutil.copy(trip.lab.upstream / "manifests/metallb-native-prometheus.yaml", trip.directory / "upstream.yaml")
    trip.run("kubectl apply -f upstream.yaml")
    before = observe(trip)
    assert before["annotations"] == {"controller", "speaker"}
    assert before["service-job"] == {"speaker"}
    assert set(preview(trip)) == {"controller", "speaker"}
    trip.run("metallb plan --migrate -f migration.yaml")
    trip.follow("migration", "List the unused objects", "Apply the manifest", "Create the MetalLB resource")
    trip.follow("migration", "Remove unused objects", "Verify the migration")
    assert lost(before, observe(trip)) == set()


@pytest.mark.lab(nodes=1, label="monitored operator")
def test_from_the_operator(trip):
    variable = "DEPLOY_SERVICEMONITORS=true"
    enable_monitors = f"kubectl -n {NAMESPACE} set env deployment/{OPERATOR} {variable}"
    shutil.copy(UPSTREAM / "operator/metallb-operator.yaml", trip.directory / "upstream.yaml")
    trip.run(f"""kubectl apply -f upstream.yaml
        {enable_monitors}
        kubectl -n {NAMESPACE} create rolebinding scraper --clusterrole=view --serviceaccount={ACCOUNT}""")
    trip.wait_for_pods()
    trip.create_upstream_resource()
    before = observe(trip)
    assert before["service-job"] == {"speaker"}
    assert {name: variable in line for name, line in preview(trip).items()} == {
        "controller-monitor": True,
        "speaker-monitor": True,
    }
    trip.follow("migration", "List the unused objects", "If the dry run rejects a probe", "Apply the manifest")
    trip.run(enable_monitors)
    trip.follow("migration", "Remove unused objects", "Verify the migration")
    wait_until(lambda: trip.api.find("ServiceMonitor", "metallb-webhook-server-monitor", NAMESPACE), "the monitors exist")
    assert lost(before, observe(trip)) == set()
