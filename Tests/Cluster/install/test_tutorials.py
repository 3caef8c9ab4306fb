"""Runs the pages in docs/getting-started as they are written."""

import contextlib
import re

import pytest

from harness import NAMESPACE, faults, guide
from harness.api import new_object
from harness.commands import Background, CommandError, attempt, run
from harness.installation import EXAMPLE_RANGE, operator_manifest
from harness.installers import k3s_annotations
from harness.terminal_picture import assert_picture_shows
from harness.traffic import fetch, wait_until_serving
from harness.waiting import seconds_until, wait_until

pytestmark = pytest.mark.ci
QUICK_START = "docs/getting-started/quick-start.md"


def follow_tutorial(name, skipping=()):
    """Runs a page in one shell, whose settings have to come from `hack/lab env`, and returns the output."""
    sections = guide.sections(f"docs/getting-started/{name}-tutorial.md")
    script = "".join("".join(blocks) for heading, blocks in sections.items() if heading not in ("Start the lab", *skipping))
    shell = 'env -i HOME="$HOME" LAB_NAME=$LAB_NAME PATH=/usr/sbin:/usr/bin:/sbin:/bin bash -euxo pipefail -c "$SCRIPT"'
    return run(shell, env={"SCRIPT": script})


@pytest.mark.release
def test_the_layer2_tutorial_and_then_the_bgp_tutorial_work(empty_lab):
    output = follow_tutorial("layer2")
    empty_lab.installed_manifest = operator_manifest()
    assert "<pending>" in output
    assert output.count("\npod web-") == 2, output
    old_owner, new_owner = re.findall(r"lladdr (\S+)", output)
    assert old_owner != new_owner

    output = follow_tutorial("bgp")
    assert output.count("\npod web-") == 2, output
    assert "(64512,100)" in output
    assert re.findall(r"64512 +Established +\S+ +\d+ +- +(\S+)", output) == ["9s"] * 3, output
    # The page shows the route before and after node-1 is excluded.
    nodes = [empty_lab.host_address(node) for node in empty_lab.nodes]
    assert re.findall(r"nexthop via (\S+)", output) == nodes + nodes[1:]


@pytest.mark.release
def test_the_bgp_tutorial_fails_over_six_times_faster_than_the_default(lab, installation):
    output = follow_tutorial("bgp", skipping=("Remove a node from the route", "Clean up"))
    address = re.search(r"(\S+) proto bird", output)[1]
    lab.wait_for_routes([address])
    with faults.isolated(lab, "node-1"):
        # With the default hold time, the route stays for about 80 s. BIRD needs up to 12 s with the tutorial's: see
        # findings/bird-withdraws-after-its-hold-timer.sh.
        assert seconds_until(lambda: lab.next_hops(address) == 2, "the router drops the dead node") < 80 / 6


def follow_quick_start(lab):
    """Runs steps 3 and 4, and compares the output of step 3 with the picture of the terminal."""
    install = guide.commands(QUICK_START, "3. Install MetalLB").replace(EXAMPLE_RANGE, lab.ranges[4])
    status = guide.commands(QUICK_START, "Check the installation")
    # The picture is an excerpt. Only one of the tests has the leftovers of K3s.
    steps = re.sub(r"(?m)^(waiting |.* K3s ServiceLB ).*\n", "", run(install))
    report = wait_until(lambda: run(status), "the installation is healthy", 60, tolerating=CommandError)
    health, _ = report.split("\n\nNODE ")
    assert_picture_shows(f"$ {install}{steps}\n$ {status}{health}\n…")
    run(guide.commands(QUICK_START, "4. Create a Service"))
    wait_until_serving([lab.address()])


@contextlib.contextmanager
def leftovers_of_k3s(lab):
    """When ServiceLB is disabled, K3s deletes its DaemonSets, but leaves the status and the finalizer of each Service."""
    api = lab.api
    annotations = k3s_annotations("--disable", "servicelb")
    # The first address of the pool remains for the sample.
    spec = {"type": "LoadBalancer", "ports": [{"port": 80}], "loadBalancerIP": lab.address(5)}
    with api.applied(new_object("v1", "Service", "traefik", spec=spec)):
        try:
            api.patch("Node", "node-1", metadata={"annotations": annotations})
            api.patch("Service", "traefik", metadata={"finalizers": ["service.kubernetes.io/load-balancer-cleanup"]})
            ingress = [{"ip": lab.host_address(node)} for node in lab.nodes]
            api.patch("Service", "traefik", status={"loadBalancer": {"ingress": ingress}})
            yield
        finally:
            api.patch("Node", "node-1", metadata={"annotations": dict.fromkeys(annotations)})
            api.patch("Service", "traefik", metadata={"finalizers": None})


def explain_in_the_documented_pod():
    result = attempt(guide.commands("docs/operations/cli-tools.md", "Run the command in the cluster"))
    run(f"kubectl -n {NAMESPACE} delete --ignore-not-found serviceaccount,rolebinding,clusterrolebinding metallb-tools")
    assert "refuses connections to port 80" in result.stdout, result
    return result.stdout


def test_the_quick_start_works_on_an_empty_cluster(empty_lab):
    follow_quick_start(empty_lab)


@pytest.mark.release
def test_the_quick_start_removes_an_installation_and_installs_again(lab, installation, subtests, tmp_path):
    run("kubectl apply -f samples/service.yaml")
    run(guide.commands(QUICK_START, "5. Clean up"), input="y\n")
    wait_until(lambda: not lab.api.list("Pod", NAMESPACE), "no Pod remains")
    with leftovers_of_k3s(lab):
        follow_quick_start(lab)
        assert lab.api.wait_for_addresses("traefik") == [lab.address(5)]
    run("kubectl rollout status deployment/web --timeout=3m")

    with subtests.test("the commands that go through the kubelet work"):
        assert '"level"' in run(f"kubectl -n {NAMESPACE} logs deployment/controller")
        assert run("kubectl exec deployment/web -- /metallb --version")[0].isdigit()
        with Background("exec kubectl port-forward deployment/web 18080:http") as forwarding:
            forwarding.wait_for_output("Forwarding")
            assert fetch("127.0.0.1", port=18080, timeout=30)

    def diagnosis():
        lines = re.findall(r"(?m)^(?:endpoints|ARP/NDP|forwarding|pods|  fix:) .*\n", attempt("metallb explain web").stdout)
        return guide.with_example_address("".join(lines), lab.address())

    with subtests.test("explain finds the fault that the README shows, also from a Pod, and its fix works"):
        lab.api.patch("Service", "web", strategy="strategic-merge", spec={"ports": [{"port": 80, "targetPort": 80}]})
        wait_until(lambda: not fetch(lab.address()), "the Service is broken")
        output = guide.wait_for_readme_output("Find a fault", diagnosis)
        assert re.search("fix: .*", output)[0] in explain_in_the_documented_pod()
        run(re.search("fix: (.*)", output)[1])
        wait_until_serving([lab.address()])

    with subtests.test("the issue template collects an archive of a type that GitHub accepts"):
        run(guide.commands(".github/ISSUE_TEMPLATE/bug_report.md", "Support archive"), cwd=tmp_path)
        assert "web" in run("tar -xzOf metallb-support.tar.gz --wildcards '*/services.json'", cwd=tmp_path)
