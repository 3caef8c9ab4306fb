"""Runs the procedures of docs/operations/production.md as they are written, while a client uses a Service."""

import contextlib
import re
import shutil
import time

import pytest
import yaml

from harness import NAMESPACE, ROOT, faults, guide
from harness.commands import Background, attempt, run
from harness.installation import EXAMPLE_RANGE, Installation, operator_manifest
from harness.lab import OLDER_MANIFEST_VERSION
from harness.releases import VERSION
from harness.traffic import Requests, Streams, fetch, wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.release
PAGE = "docs/operations/production.md"
EXAMPLE_NODE = "worker-2"
IMAGE = f"localhost/metallb:v{VERSION}"
OLDER_IMAGE = f"localhost/metallb:v{OLDER_MANIFEST_VERSION}"
HELM_UPGRADE = "Upgrade the Helm release"
HELM_ROLLBACK = "Roll back"


class Administrator:
    """Runs sections of the page in a directory that has the checkout's bundle, and records their headings."""

    def __init__(self, directory):
        self.directory = directory
        self.followed = set()
        # The page's example values, and the lab's values for them.
        self.values = {}
        (directory / "bundle").symlink_to(ROOT / "bundle")

    def script(self, heading):
        self.followed.add(heading)
        # Bash would not stop at an error on the left of `&&`.
        script = guide.commands(PAGE, heading).replace(" &&\n", "\n")
        for example, value in self.values.items():
            script = script.replace(example, value)
        return script

    def follow(self, *headings):
        for heading in headings:
            run(self.script(heading), cwd=self.directory)

    def wait_for_rollout(self, image):
        """Both images of the lab contain this version, so the page's rule for a changed image applies too."""
        self.follow("Wait after a change of the operator", "Wait for the last speaker")
        assert run("kubectl -n metallb-system get metallb/metallb -o jsonpath='{.status.extensions.image}'") == image


@pytest.fixture
def administrator(tmp_path):
    return Administrator(tmp_path)


@contextlib.contextmanager
def losing_no_request(address):
    with Requests([address], connect_timeout=3, timeout=30) as requests:
        yield
        assert fetch(address, connect_timeout=5, as_new_client=True)
    assert not requests.failures()


@contextlib.contextmanager
def losing_no_connection(address):
    with losing_no_request(address), Streams([address]) as streams:
        yield
        assert not streams.broken()


def speaker_images(lab):
    return [pod["spec"]["containers"][0]["image"] for pod in lab.api.list("Pod", NAMESPACE, "component=speaker")]


def wait_for_handover():
    wait_until(lambda: re.search("(?m)^handover +ok", attempt("metallb explain web").stdout), "handover covers the Service")


def drain_and_reboot(lab, administrator, address, node):
    """Checks that open connections do not stall the drain, and that the reboot costs at most half a second of requests."""
    assert re.search(rf"{address} +layer2 +\S+ +on shutdown", run(administrator.script("Preview a drain")))
    with losing_no_request(address), Streams([address]):
        assert f"node/{node} drained" in run(administrator.script("Drain and reboot a node"))
    assert not lab.api.list("Pod", labels="app=web", fields=f"spec.nodeName={node}")
    assert lab.owner(address) == node

    with Requests([address], rate=20, connect_timeout=3, timeout=30) as requests:
        with faults.powered_off(lab, node):
            requests.wait_for_recovery()
            assert lab.cached_owner(address) != node
        administrator.follow("Return a node to service")
        wait_until(lambda: lab.cached_owner(address) == node, "the address has returned", 180)
        run("kubectl rollout status deployment/web --timeout=3m")
    assert len(requests.failures()) <= 10, requests.failures()


def drain_with_long_sessions(lab, administrator, address, node):
    """Checks that the node is drained before the wait, which lasts until the sessions with the other Pods have closed."""
    heading = "Wait for long sessions"
    with contextlib.ExitStack() as stack:
        with Streams([address], 30) as streams:
            procedure = stack.enter_context(Background(administrator.script(heading)))
            procedure.wait_for_output(f"node/{node} drained", 300)
            assert lab.cached_owner(address) != node
            assert not lab.api.list("Pod", labels="app=web", fields=f"spec.nodeName={node}")
            assert streams.broken()[address] < 30, "only the sessions with the evicted Pod end"
            assert attempt(f"metallb plan --drain {node} --wait 0").returncode == 3
            procedure.require_running()
        assert procedure.process.wait(300) == 0, procedure.output
    [shown] = guide.sections(PAGE, "text")[heading]
    assert shown.replace(EXAMPLE_NODE, node) in procedure.output


@pytest.mark.timeout(1800)
def test_every_procedure_works_and_interrupts_traffic_only_where_the_page_warns(lab, administrator, tmp_path):
    api = lab.api
    older = run("gzip -dc Tests/Cluster/install/releases/a534f71d/manifest.yaml.gz")
    installation = Installation(lab, manifest=older)
    # The next test has to remove the objects of both versions.
    lab.installed_manifest = f"{older}\n---\n{operator_manifest()}"
    address, new_address = lab.address(), lab.address(20)
    # The installation starts with the README's AddressPool.
    pool, _ = guide.commands("README.md", "Expose a Service").split("kubectl apply -f samples/service.yaml")
    run(pool.replace(EXAMPLE_RANGE, f"{address}-{lab.address(9)}"))
    installation.deploy(lifecycle={"preStop": {"sleep": {"seconds": 5}}})
    assert installation.expose("web", ipFamilyPolicy="SingleStack") == [address]
    wait_until_serving([address])
    administrator.values[EXAMPLE_RANGE] = f"{new_address}-{lab.address(29)}"

    assert speaker_images(lab) == [OLDER_IMAGE] * len(lab.nodes)
    with losing_no_connection(address):
        administrator.follow("Back up", "Upgrade the manifest")
        administrator.wait_for_rollout(IMAGE)
        assert speaker_images(lab) == [IMAGE] * len(lab.nodes)
    # The older image contains this version, which reports the older CRDs as a problem. The health check can pass only now.
    administrator.follow("Upgrade")

    with losing_no_connection(address):
        administrator.follow("Restart the speakers", "Alerts")
    groups = yaml.safe_load((tmp_path / "metallb-rules.yaml").read_text())["groups"]
    assert "MetalLBSpeakersAbsent" in [rule.get("alert") for group in groups for rule in group["rules"]]

    with losing_no_connection(address):
        administrator.follow("Convert AddressPools")
        # An address without a pool would stay announced for up to 15 seconds.
        time.sleep(20)
    assert not api.list("AddressPool", NAMESPACE)
    assert api.wait_for_addresses("web") == [address]

    node = administrator.values[EXAMPLE_NODE] = lab.wait_for_default_owner(address)
    wait_for_handover()
    drain_and_reboot(lab, administrator, address, node)
    run("metallb status --wait 3m")

    with losing_no_connection(address):
        administrator.follow("Move addresses when a node is cordoned")
        installation.wait_until_available()
    lab.wait_for_default_owner(address)
    wait_for_handover()
    with losing_no_request(address):
        drain_with_long_sessions(lab, administrator, address, node)
    with losing_no_connection(address):
        administrator.follow("Return a node to service")
        wait_until(lambda: lab.cached_owner(address) == node, "the address has returned")
        exclusion = administrator.script("Take a node out of load balancing")
        run(exclusion)
        wait_until(lambda: lab.cached_owner(address) != node, "the address has left")
        run(exclusion.removesuffix("=\n") + "-")
        wait_until(lambda: lab.cached_owner(address) == node, "the address has returned again")
    installation.wait_for_pods()

    administrator.follow("Back up")
    settings = api.get("MetalLB", "metallb")["spec"]
    assert "Cordoned" in settings["extensions"]["failover"]["drainOn"]
    for kind in "MetalLB", "L2Advertisement", "IPAddressPool":
        api.delete(kind)
    wait_until(lambda: not installation.speakers(), "the speakers are gone")
    assert not fetch(address, as_new_client=True)
    administrator.follow("Restore")
    installation.wait_until_available()
    assert api.get("MetalLB", "metallb")["spec"] == settings
    lab.wait_for_default_owner(address)

    with losing_no_connection(address):
        administrator.follow("Renumber")
        run(f"kubectl -n {NAMESPACE} wait --for=condition=Ready ipaddresspool/new")
    administrator.follow("Move the Services")
    wait_until_serving([new_address])
    assert api.wait_for_addresses("web") == [new_address]
    with losing_no_connection(new_address):
        administrator.follow("Delete the old pool")
    assert [pool["metadata"]["name"] for pool in api.list("IPAddressPool", NAMESPACE)] == ["new"]

    assert administrator.followed == set(guide.sections(PAGE)) - {HELM_UPGRADE, HELM_ROLLBACK}


@pytest.mark.timeout(900)
def test_the_wait_after_a_helm_upgrade_or_rollback_ends_after_the_last_speaker(empty_lab, administrator, tmp_path):
    lab = empty_lab
    # The chart's appVersion selects the image.
    chart = shutil.copytree(ROOT / "bundle/chart", tmp_path / "older-chart") / "Chart.yaml"
    chart.write_text(yaml.safe_dump(yaml.safe_load(chart.read_text()) | {"appVersion": OLDER_MANIFEST_VERSION}))
    for heading in "Create the namespace", "Add pools and peers", "From the checkout", "Verify the installation":
        script = guide.commands("docs/installation/helm.md", heading)
        run(script.replace(EXAMPLE_RANGE, lab.ranges[4]).replace("bundle/chart", "older-chart"), cwd=tmp_path)
    run("kubectl apply -f samples/service.yaml; kubectl rollout status deployment/web --timeout=3m")
    [address] = lab.api.wait_for_addresses("web")
    wait_until_serving([address])

    assert speaker_images(lab) == [OLDER_IMAGE] * len(lab.nodes)
    with losing_no_connection(address):
        administrator.follow("Upgrade", HELM_UPGRADE)
        administrator.wait_for_rollout(IMAGE)
        assert speaker_images(lab) == [IMAGE] * len(lab.nodes)
    with losing_no_connection(address):
        administrator.follow(HELM_ROLLBACK)
        administrator.wait_for_rollout(OLDER_IMAGE)
        assert speaker_images(lab) == [OLDER_IMAGE] * len(lab.nodes)
    run(guide.commands("docs/installation/uninstall.md", "Helm"))


def test_prometheus_accepts_the_rules_and_reports_a_missing_installation(administrator, tmp_path):
    administrator.follow("Alerts")
    [alerts] = guide.sections(PAGE, "yaml")["Alerts"]
    (tmp_path / "own-rules.yaml").write_text(yaml.safe_dump({"groups": [{"name": "own", "rules": yaml.safe_load(alerts)}]}))
    # The installation is deleted after 20 minutes.
    series = {"series": 'metallb_k8s_client_config_loaded_bool{pod="controller"}', "values": "1x20 stale"}
    expectations = [
        {"alertname": "MetalLBMissing", "eval_time": "25m", "exp_alerts": []},
        {"alertname": "MetalLBMissing", "eval_time": "35m", "exp_alerts": [{"exp_labels": {"severity": "critical"}}]},
    ]
    test = {"interval": "1m", "input_series": [series], "alert_rule_test": expectations}
    (tmp_path / "test.yaml").write_text(yaml.safe_dump({"rule_files": ["own-rules.yaml"], "tests": [test]}))
    run("promtool check rules metallb-rules.yaml; promtool test rules test.yaml", cwd=tmp_path)
