"""Installs MetalLB in a cluster whose admission policy forbids the NET_ADMIN capability."""

import re

import pytest

from harness import NAMESPACE
from harness.api import condition
from harness.commands import run
from harness.installation import Installation
from harness.traffic import Streams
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
  - expression: "object.spec.containers.all(c, !('NET_ADMIN' in c.?securityContext.?capabilities.?add.orValue([])))"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: no-net-admin}
spec: {policyName: no-net-admin, validationActions: [Deny]}
"""


def remove_policy():
    run("kubectl delete --ignore-not-found -f -", input=POLICY)


@pytest.mark.timeout(900)
def test_speakers_serve_without_the_capability_and_get_it_once_it_is_allowed(lab, request):
    def platform_reason():
        return condition(lab.api.get("MetalLB", "metallb"), "PlatformSupported")["reason"]

    def have_capability():
        return {
            "NET_ADMIN" in pod["spec"]["containers"][0]["securityContext"]["capabilities"]["add"]
            for pod in installation.speakers()
        }

    def wait_for_handover(state):
        pattern = f"(?m)^handover +{state}"
        wait_until(lambda: re.search(pattern, installation.cli.attempt("explain web").stdout), f"handover is {state}", interval=2)

    run("kubectl apply -f -", input=POLICY)
    request.addfinalizer(remove_policy)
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
