"""Installs MetalLB in a cluster whose admission policy forbids NET_ADMIN, or all of the speakers' optional capabilities."""

import re

import pytest

from harness import NAMESPACE
from harness.api import condition
from harness.commands import run
from harness.installation import Installation
from harness.traffic import Streams, wait_until_serving
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.lab(nodes=2)]

POLICY = """
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: no-net-admin}
spec:
  matchConstraints:
    objectSelector: {matchLabels: {component: speaker}}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
  validations:
  - expression: "object.spec.containers.all(c, CONDITION)"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: no-net-admin}
spec: {policyName: no-net-admin, validationActions: [Deny]}
"""
ADDED_CAPABILITIES = "c.?securityContext.?capabilities.?add.orValue([])"


def apply_policy(request, is_allowed):
    """`is_allowed` is a CEL expression about the container `c`."""
    run("kubectl apply -f -", input=POLICY.replace("CONDITION", is_allowed))
    request.addfinalizer(remove_policy)


def remove_policy():
    run("kubectl delete --ignore-not-found -f -", input=POLICY)


def capabilities(pod):
    return pod["spec"]["containers"][0]["securityContext"]["capabilities"]["add"]


@pytest.mark.timeout(900)
def test_speakers_serve_without_the_capability_and_get_it_once_it_is_allowed(lab, request):
    def platform_reason():
        return condition(lab.api.get("MetalLB", "metallb"), "PlatformSupported")["reason"]

    def have_capability():
        return {"NET_ADMIN" in capabilities(pod) for pod in installation.speakers()}

    def wait_for_handover(state):
        pattern = f"(?m)^handover +{state}"
        wait_until(lambda: re.search(pattern, installation.cli.attempt("explain web").stdout), f"handover is {state}", interval=2)

    apply_policy(request, f"!('NET_ADMIN' in {ADDED_CAPABILITIES})")
    installation = Installation(lab)
    address = installation.serve_samples()
    assert have_capability() == {False} and platform_reason() == "NetAdminRejected"
    assert not lab.api.list("Event", NAMESPACE, fields="type=Warning,involvedObject.kind=MetalLB")
    installation.cli.wait_until_working()
    wait_for_handover("- .*not permitted")
    assert not installation.cli.report("status")["problems"]

    with Streams([address]) as streams:
        remove_policy()
        wait_until(lambda: have_capability() == {True}, "the speakers have the capability", 480)
        installation.wait_until_available()
        assert not streams.broken()
    assert platform_reason() != "NetAdminRejected"
    wait_for_handover("ok")


def test_speakers_serve_with_only_the_capability_that_upstream_needs(lab, request):
    apply_policy(request, f"{ADDED_CAPABILITIES}.all(name, name == 'NET_RAW')")
    installation = Installation(lab)
    services = installation.serve()
    assert [capabilities(pod) for pod in installation.speakers()] == [["NET_RAW"]] * 2
    platform = condition(lab.api.get("MetalLB", "metallb"), "PlatformSupported")
    assert platform["message"].startswith("admission rejects NET_ADMIN and NET_BIND_SERVICE")
    assert not lab.api.list("Event", NAMESPACE, fields="type=Warning,involvedObject.kind=MetalLB")
    installation.cli.wait_until_working()
    installation.cli.wait_until_working("routed")
    # The lab routes addresses that are reserved for documentation.
    assert {problem["reason"] for problem in installation.cli.report("status")["problems"]} == {"DocumentationAddress"}

    # The speakers cannot listen on port 179, but they still connect to the router.
    with lab.api.patched("BGPPeer", "router", extensions={"connectionMode": "ActiveAndPassive"}):
        installation.cli.wait_for_problem("LikelyMistake", "allow the NET_BIND_SERVICE capability")
        lab.wait_for_routes(services.routed)
        wait_until_serving(services.addresses)
