"""The status objects of a node remain after it has failed. All commands must agree on whether it still announces."""

import re

import pytest

from harness import faults
from harness.api import condition
from harness.installation import WITHOUT_HANDOVER
from harness.oracle import eventually, findings
from harness.waiting import wait_until

pytestmark = pytest.mark.release


def test_only_live_nodes_count_as_announcers(lab, installation):
    installation.serve(bgp_policy="Cluster")
    cli = installation.cli

    def check(*announcers):
        [row] = cli.report("status services routed")
        assert row["owners"] == list(announcers)
        [peer] = [check for check in cli.report("explain routed")["checks"] if check["check"] == "peer"]
        assert [node for node in lab.nodes if node in peer["message"]] == list(announcers)
        sessions = cli.report("peers")["sessions"]
        assert [session["node"] for session in sessions if session.get("state") == "Established"] == list(announcers)
        [move] = [move for move in cli.report("plan --drain node-2")["moves"] if move["protocol"] == "bgp"]
        assert [*move["nextNodes"], "node-2"] == list(announcers)

    selectors = [{"matchLabels": {"kubernetes.io/hostname": node}} for node in ("node-1", "node-2")]
    lab.api.patch("BGPPeer", "router", spec={"nodeSelectors": selectors})
    with faults.paused(lab.processes("node-1", "kubelet")):
        wait_until(lambda: condition(lab.api.get("Node", "node-1"), "Ready")["status"] != "True", "node-1 is not ready", 120)
        with faults.isolated(lab, "node-1"):
            eventually(lambda: check("node-2"), "no command counts the dead node")
            assert "node-1" in [item["status"]["node"] for item in lab.api.list("ServiceBGPStatus")]
            cli.expect("plan --drain node-2", "no other eligible node", status=2)
        eventually(lambda: check("node-1", "node-2"), "all commands count a node that has only lost its kubelet")


@pytest.mark.parametrize("policy", ["Keep", "MarkNotReady"])
def test_status_names_a_crashed_node_before_kubernetes_notices(lab, installation, policy):
    installation.set_extensions(failover={"failedNodePods": policy})
    installation.create_layer2_pool()
    installation.deploy(replicas=1)
    installation.expose("web", policy="Local")
    node = installation.announcing_node()
    cli = installation.cli

    def check():
        problems = cli.report("status")["problems"]
        assert [problem["reason"] for problem in problems] == ["SpeakerUnresponsive"]
        assert f"node {node}" in problems[0]["message"]
        [row] = cli.report("status services web")
        assert row["state"] != "announced" and not row["owners"]

    with faults.hidden_from_kubernetes(lab, node), faults.isolated(lab, node):
        eventually(check, "status names only the failed node")


@pytest.mark.parametrize(
    "is_avoided", [True, pytest.param(False, marks=pytest.mark.extensions(**WITHOUT_HANDOVER))], ids=["bypass", "Reset"]
)
def test_explain_blames_only_the_crashed_node(lab, installation, is_avoided):
    """With the default hold time, the router keeps its route through the node for at least a minute."""
    services = installation.serve(bgp_policy="Cluster", holdTime=None)
    node, cli = services.owner, installation.cli

    def check(service, *names):
        report = cli.report(f"explain {service}")
        failed = {check["check"]: check["message"] for check in report["checks"] if check.get("reason") == "NodeFailed"}
        assert set(names) <= failed.keys()
        assert all(node in failed[name] for name in names)
        assert not re.search("Pod network|firewall|import", str(findings(report)))
        return failed["endpoints"]

    for service in "web", "routed":
        [forecast] = [check for check in cli.report(f"explain {service}")["checks"] if check["check"] == "failover"]
        assert forecast["state"] in ("ok", "skipped")
        cli.wait_until_working(service)

    with faults.hidden_from_kubernetes(lab, node), faults.isolated(lab, node):
        lab.seconds_until_move(services.address, node)
        eventually(lambda: check("web", "endpoints"), "explain reports the failed node")
        # The probes reach a random Pod.
        for _ in range(3):
            # The explanation ends at the first step that fails.
            check("routed", "endpoints", *(["router"] if is_avoided else []))
            assert ("avoid" in check("web", "endpoints")) == is_avoided
        assert lab.next_hops(services.routed[0]) == len(lab.nodes)
        assert "downtime" not in cli.attempt("explain web").stdout
        assert "downtime" not in cli.wait_for("explain web --history", "UNANNOUNCED", status=0 if is_avoided else 2).lower()
