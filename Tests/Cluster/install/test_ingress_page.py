"""Runs the manifests and commands of docs/operations/ingress.md with Traefik, while a client sends requests."""

import contextlib
import re

import pytest
import yaml

from harness import faults, guide, traefik
from harness.commands import CommandError, run
from harness.data_planes import OVN_SHARED, imitating, wait_for_controllers, wait_for_data_plane
from harness.traffic import Requests, fetch, last_failures, wait_until_serving
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.needs("program:traefik"), pytest.mark.timeout(900)]
PAGE = "docs/operations/ingress.md"
EXAMPLE_ADDRESS = "192.0.2.240"
EXAMPLE_NODE = "worker-2"
SETUP = ["Prepare the namespace", "Deploy the ingress controller", "Deploy an application"]
VERIFY = "Verify the address"
MARK = "Avoid the backends of a crashed node"
FORECAST = "Check what a crash would cost"
UPDATE = "Update the ingress controller"
REBOOT = "Reboot a node"


class Site:
    """Follows the page in a directory, with the lab's first address."""

    def __init__(self, lab, directory):
        self.lab = lab
        self.directory = directory
        self.address = lab.address()

    def follow(self, heading, node=EXAMPLE_NODE):
        """Saves the manifest of a section under the name that its commands use, runs them, and returns their output."""
        script = guide.commands(PAGE, heading).replace(EXAMPLE_ADDRESS, self.address).replace(EXAMPLE_NODE, node)
        for manifest in guide.sections(PAGE, "yaml").get(heading, []):
            objects = list(yaml.safe_load_all(manifest.replace(EXAMPLE_ADDRESS, self.address)))
            for item in objects:
                if (item["kind"], item["metadata"]["name"]) == ("Deployment", "traefik"):
                    traefik.use_local_binary(item["spec"]["template"]["spec"])
            (self.directory / re.search(r"apply -f (\S+)", script)[1]).write_text(yaml.safe_dump_all(objects))
        return run(script, cwd=self.directory)

    def shown(self, heading):
        [output] = guide.sections(PAGE, "text")[heading]
        return output.replace(EXAMPLE_ADDRESS, self.address)

    def wait_for_output(self, heading):
        """Repeats a section until it prints what the page shows, apart from alignment and the nodes of a chain."""

        def masked(output):
            return re.sub("; forwarding chain.*", "", output).split()

        def matches():
            assert masked(self.follow(heading)) == masked(self.shown(heading))
            return True

        wait_until(matches, f"the output of '{heading}' matches", 180, 2, (AssertionError, CommandError))

    def nodes(self, app):
        return sorted(pod["spec"].get("nodeName", "") for pod in self.lab.api.list("Pod", "", f"app={app}"))

    def wait_for_replicas(self):
        run(
            "kubectl -n ingress rollout status deployment/traefik --timeout=3m; kubectl rollout status deployment/web --timeout=3m"
        )
        for app in "traefik", "web":
            wait_until(lambda: len(self.nodes(app)) == 2, f"the old Pods of {app} are gone")
            assert len(set(self.nodes(app))) == 2, f"the replicas of {app} share a node"

    @contextlib.contextmanager
    def losing_no_request(self):
        """Each connection lasts a second, so some are open whenever the address moves."""
        with Requests([self.address], connect_timeout=3, timeout=30, duration=1) as requests:
            yield requests
            assert fetch(self.address, connect_timeout=5, as_new_client=True)
        assert not requests.failures()


@pytest.fixture
def data_plane():
    """With None, the lab is unchanged."""
    return None


@pytest.fixture
def imitation(lab, data_plane):
    with imitating(lab, data_plane) if data_plane else contextlib.nullcontext():
        yield


@pytest.fixture
def site(imitation, lab, installation, data_plane, tmp_path):
    """The setup of the page, including `MarkNotReady`. The speakers have to start after the imitation."""
    site = Site(lab, tmp_path)
    installation.create_layer2_pool()
    for heading in SETUP:
        site.follow(heading)
    wait_until_serving([site.address])
    wait_for_data_plane(lab.api, data_plane or "KubeProxy")
    site.follow(MARK)
    wait_for_controllers(lab.api, "MarkNotReady")
    yield site
    run("kubectl delete -f web.yaml -f traefik.yaml -f traefik-setup.yaml", cwd=tmp_path)


@pytest.mark.ci
def test_the_tests_run_every_section_with_commands():
    assert set(guide.sections(PAGE)) == {*SETUP, VERIFY, MARK, FORECAST, UPDATE, REBOOT}


def test_updates_and_a_reboot_lose_no_request(lab, site):
    site.wait_for_output(VERIFY)
    with site.losing_no_request():
        assert site.follow(UPDATE).endswith(site.shown(UPDATE))
        run("kubectl rollout restart deployment/web")
        site.wait_for_replicas()

    site.wait_for_output(VERIFY)
    node = lab.owner(site.address)
    with site.losing_no_request() as requests:
        site.follow(REBOOT, node)
        assert lab.cached_owner(site.address) != node
        with faults.powered_off(lab, node):
            requests.wait_for_recovery(200)
        run(guide.commands("docs/operations/production.md", "Return a node to service").replace(EXAMPLE_NODE, node))
        wait_until(lambda: lab.processes(node, "speaker"), "the speaker is back")
        site.wait_for_replicas()
    run("metallb status --wait 3m")


@pytest.mark.parametrize("data_plane", [None, OVN_SHARED])
def test_requests_fail_for_no_longer_than_the_forecast_after_a_crash(lab, site, record_property):
    # With a backend on every node, the crash takes both the address and a backend.
    run(f"kubectl scale deployment/web --replicas={len(lab.nodes)}; kubectl rollout status deployment/web --timeout=3m")
    assert site.nodes("web") == lab.nodes
    wait_until_serving([site.address])
    site.wait_for_output(FORECAST)
    forecast = int(re.search(r"up to (\d+) s", site.shown(FORECAST))[1])

    with faults.isolated(lab, lab.owner(site.address)):
        # Traefik accepts a connection even if its backend is unreachable, so the response needs a deadline too.
        [seconds] = last_failures([site.address], lambda address: fetch(address, timeout=0.9)).values()
    record_property("note", f"the last request failed after {seconds} s")
    assert 0 < seconds <= forecast
    run("metallb status --wait 3m")
