"""Compares the verdict of `metallb plan` with what the client sees after the change."""

import json

import pytest

from harness import faults
from harness.api import metallb_object
from harness.commands import attempt
from harness.oracle import eventually
from harness.traffic import fetch, wait_until_serving
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.lab(nodes=2)]


def on_node(node):
    return {"nodeSelectors": [{"matchLabels": {"kubernetes.io/hostname": node}}]}


def check_change(lab, address, status, **spec):
    """Applies a change of the advertisement, and checks that the plan exits with 0 exactly if the client is still served."""
    change = metallb_object("L2Advertisement", "layer2", ipAddressPools=["layer2"], **spec)
    result = attempt("metallb plan -f -", input=json.dumps(change))
    assert result.returncode == status, result.stdout + result.stderr
    with lab.api.patched("L2Advertisement", "layer2", **spec):
        if status == 0:
            wait_until(lambda: lab.responders(address) == {"node-2"}, "node-2 announces the address")
            wait_until_serving([address])
        else:
            wait_until(lambda: not lab.responders(address), "no node announces the address")
    wait_until_serving([address])


def test_plan_agrees_with_the_client(lab, installation):
    cli = installation.cli
    installation.create_layer2_pool()
    with faults.unschedulable("node-1"):
        installation.deploy(replicas=1)
    [local] = installation.expose("local", "layer2", "Local", ipFamilyPolicy="SingleStack")
    wait_until_serving([local])
    eventually(lambda: cli.expect("plan --drain node-2", "with its Pod", status=2), "the address follows its only Pod")
    check_change(lab, local, 0, interfaces=["eth0"])
    check_change(lab, local, 2, interfaces=["eno1"])
    check_change(lab, local, 2, **on_node("node-1"))
    lab.api.delete("Service", "local")

    [address] = installation.expose("web", "layer2", ipFamilyPolicy="SingleStack")
    with lab.api.patched("L2Advertisement", "layer2", **on_node("node-1")):
        wait_until(lambda: installation.announcing_node() == "node-1", "node-1 announces the address")
        check_change(lab, address, 0, **on_node("node-2"))

    preferred = {"weight": 1, "preference": on_node("node-1")["nodeSelectors"][0]}
    lab.api.patch("L2Advertisement", "layer2", spec={"preferredNodeSelectors": [preferred]})
    wait_until(lambda: installation.announcing_node() == "node-1" and fetch(address), "node-1 serves the address")
    cli.expect("plan --drain node-1", "node-2")
    with faults.sysctl(lab, "node-2", "net.ipv4.ip_forward", 0):
        cli.expect("plan --drain node-1", "forwarding", status=2)
    with faults.hidden_from_kubernetes(lab, "node-2"), faults.isolated(lab, "node-2"):
        assert cli.attempt("plan --drain node-1").returncode != 0
        eventually(lambda: cli.expect("plan --drain node-1", "no other eligible node", status=2), "node-2 counts as dead")
