"""Makes a new user's mistakes, checks that `status` and `explain` name each cause first, and follows their advice."""

import ipaddress
import json
import re

import pytest

from harness.api import metallb_object
from harness.cli import CLI
from harness.commands import run
from harness.faults import ip_entry
from harness.installation import Installation, operator_manifest
from harness.traffic import wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.release


def expect_cause(cli, reason, mention):
    """Waits until the cause is the only problem of `status` and the first of `explain`. Returns its first command, if any."""

    def only_problem():
        problems = cli.report("status")["problems"]
        assert [problem["reason"] for problem in problems] == [reason]
        checks = [check for check in cli.report("explain web")["checks"] if check["state"] in ("failed", "warning")]
        assert checks and checks[0]["reason"] == reason
        assert mention in problems[0]["message"] and mention in checks[0]["message"]
        return problems[0]

    problem = wait_until(only_problem, f"{reason} is the first cause", 180, interval=2, tolerating=AssertionError)
    return problem["fixes"][0] if problem["fixes"] else problem["nextSteps"][0].get("command")


def expect_healthy(cli, address):
    wait_until_serving([address])
    wait_until(lambda: not cli.report("status")["problems"], "status reports no problems", interval=2)
    cli.wait_until_working()


def set_pool(*addresses):
    """Returns kubectl's output, with the admission warnings."""
    pool = metallb_object("AddressPool", "first", protocol="layer2", addresses=addresses)
    return run("kubectl apply -f - 2>&1", input=json.dumps(pool))


def test_advice_completes_and_restores_an_installation(empty_lab):
    cli = CLI()
    manifest = operator_manifest()
    image = re.search(r'image: "?(\S*/metallb:[\w.-]+)', manifest)[1]
    run("kubectl apply -f samples/service.yaml")
    expect_cause(cli, "NotInstalled", "not installed")
    run("kubectl apply --server-side -f -", input=manifest.replace(image, "localhost/missing:v1"))
    expect_cause(cli, "ImageNotPulled", "localhost/missing:v1")
    run("kubectl apply --server-side -f -", input=manifest)
    run(expect_cause(cli, "ComponentNotReady", "waiting for a MetalLB resource"))
    expect_cause(cli, "NoPool", "pool")
    set_pool(empty_lab.ranges[4])
    expect_healthy(cli, empty_lab.address())

    empty_lab.api.delete("MetalLB", "metallb")
    expect_cause(cli, "ComponentNotReady", "waiting for a MetalLB resource")
    assert not cli.report("status")["problems"][0]["fixes"], "an empty resource would not restore the settings"
    cli.expect("uninstall --yes")
    run(expect_cause(cli, "NotInstalled", "not installed").replace("IMAGE", image))
    expect_healthy(cli, empty_lab.address())


def set_up(lab, cleanup):
    installation = Installation(lab)
    installation.deploy(replicas=1)
    wait_until(
        lambda: str(lab.api.list("ConfigurationState")).count("'nodeSubnets'") == len(lab.nodes), "all subnets are reported"
    )
    return installation


@pytest.fixture
def installation(lab):
    yield lab.share(set_up)
    run("kubectl delete service web")


def expect_pool_warning(installation, addresses, event, reason, mention):
    installation.create_service("web", ipFamilyPolicy="SingleStack")
    assert set_pool(*addresses).count(mention) == 1
    installation.api.wait_for_event(event, mention, "involvedObject.kind=AddressPool")
    expect_cause(installation.cli, reason, mention)


def test_pool_outside_the_subnet_is_the_cause_unless_it_is_routed(lab, installation):
    subnet = ipaddress.ip_network((lab.address(), 24), strict=False)
    expect_pool_warning(installation, ["198.19.3.1-198.19.3.9"], "OutsideSubnet", "OutsideSubnet", str(subnet))
    with ip_entry(lab, "client", "route", "198.19.3.0/24 dev eth0"):
        expect_healthy(installation.cli, "198.19.3.1")
    set_pool(lab.ranges[4])
    expect_healthy(installation.cli, lab.address())


def test_node_address_in_the_pool_is_the_cause(lab, installation):
    node = lab.host_address("node-1")
    set_pool(lab.ranges[4])
    [address] = installation.expose("web", ipFamilyPolicy="SingleStack")
    expect_pool_warning(
        installation, [lab.ranges[4], f"{node}/32"], "OccupiedAddresses", "LikelyMistake", f"{node} of node node-1"
    )
    set_pool(lab.ranges[4])
    expect_healthy(installation.cli, address)


def test_other_load_balancer_class_is_the_cause(lab, installation):
    set_pool(lab.ranges[4])
    installation.create_service("web", loadBalancerClass="example.com/absent")
    expect_cause(installation.cli, "OtherClass", "example.com/absent")


def test_advice_fixes_misspelled_annotation(lab, installation):
    set_pool(lab.ranges[4])
    installation.create_service("web", ipFamilyPolicy="SingleStack")
    lab.api.patch("Service", "web", metadata={"annotations": {"metallb.io/loadBalancerIP": lab.address(9)}})
    run(expect_cause(installation.cli, "UnknownAnnotation", "metallb.io/loadBalancerIPs"))
    expect_healthy(installation.cli, lab.address(9))
