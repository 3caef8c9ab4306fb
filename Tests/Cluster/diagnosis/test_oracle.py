"""Applies one lasting fault at a time. The reports must agree with the client, and `status` must show one problem per cause.

The Services `web` (layer 2) and `routed` (BGP) have a Pod on each node. `single` and `single-routed` have the policy Local, and
one Pod on NODE.
"""

import contextlib
import pathlib
import re
import signal
import socket
import time

import pytest

from harness import NAMESPACE, faults
from harness.commands import attempt, network_namespace, run
from harness.installation import Installation
from harness.oracle import Oracle, eventually, findings
from harness.prometheus import Prometheus
from harness.traffic import fetch, repeating, wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.release
NODE = "node-1"
NO_NODE = [{"matchLabels": {"rack": "none"}}]


def set_up(lab, cleanup):
    installation = Installation(lab)
    # The conflict alert looks back for ten minutes.
    prometheus = cleanup.enter_context(Prometheus(lab, speedup=30))
    installation.serve()
    with faults.unschedulable("node-2"), faults.unschedulable("node-3"):
        installation.deploy("single", 1)
    for name, pool in {"single": "layer2", "single-routed": "bgp"}.items():
        wait_until_serving(installation.expose(name, pool, "Local", app="single"))
    prometheus.wait_until_silent()
    return installation, Oracle(installation, prometheus)


@pytest.fixture
def installation(lab):
    return lab.share(set_up)[0]


@pytest.fixture
def oracle(lab):
    return lab.share(set_up)[1]


def expect_only_problem(oracle, reason, *mentions):
    def check():
        problems = oracle.problems()
        assert [problem["reason"] for problem in problems] == [reason]
        for mention in mentions:
            assert mention in problems[0]["message"]

    eventually(check, f"{reason} is the only problem")


def wait_for_outage(lab, service):
    addresses = lab.api.wait_for_addresses(service)
    wait_until(lambda: not all(fetch(address, as_new_client=True) for address in addresses), f"{service} fails", interval=1)


def layer2(**spec):
    return lambda lab: lab.api.patched("L2Advertisement", "layer2", **spec)


def peer(**spec):
    return lambda lab: lab.api.patched("BGPPeer", "router", **spec)


@contextlib.contextmanager
def all_nodes_excluded(lab):
    with contextlib.ExitStack() as stack:
        for node in lab.nodes:
            stack.enter_context(faults.excluded(lab, node))
        yield


# Each row has the fault, a Service that it breaks, and the reason and parts of the message that `status` reports.
OUTAGES = {
    "unknown-interface": (layer2(interfaces=["eth9"]), "web", "NoOwner", "eth9", "default/single", "default/web"),
    "no-node-selected": (layer2(nodeSelectors=NO_NODE), "web", "NoOwner", "selects the node"),
    "no-advertisement": (layer2(ipAddressPools=["bgp"], interfaces=["eth0"]), "web", "NoOwner", "selects pool layer2"),
    "all-nodes-excluded": (all_nodes_excluded, "routed", "NoNode", "default/routed"),
    "network-unavailable": (lambda lab: faults.network_unavailable(lab, NODE), "single", "NoOwner", "network is unavailable"),
    "wrong-asn": (peer(myASN=64999), "routed", "SessionDown", "node-3", "default/routed"),
    "peer-without-nodes": (peer(nodeSelectors=NO_NODE), "routed", "NoOwner", "BGPPeer"),
    "no-ipv6-routes": (peer(dualStackAddressFamily=False), "routed", "FamilyNotCarried", "IPv6"),
}


@pytest.mark.parametrize("name", OUTAGES)
def test_outage_is_one_problem_until_its_repair(lab, oracle, name):
    fault, service, *problem = OUTAGES[name]
    with fault(lab):
        wait_for_outage(lab, service)
        expect_only_problem(oracle, *problem)
        oracle.check(service)
    oracle.check_recovery(service)


# These faults leave the addresses announced. Each row has the fault, and the reason that `status` reports, if any.
IMPAIRMENTS = {
    "firewall": (lambda lab, node: faults.filtering(lab.netns(node), "prerouting", "tcp dport 80 drop"), None),
    "no-forwarding": (lambda lab, node: faults.sysctl(lab, node, "net.ipv4.conf.eth0.forwarding", 0), None),
    "no-pod-routes": (faults.without_pod_routes, None),
    "one-session": (lambda lab, node: faults.dropping(lab, f"iifname {node} tcp dport 179"), "SessionDown"),
    "gossip": (
        lambda lab, node: faults.dropping(lab, f"iifname {node} th dport 7946", f"oifname {node} th dport 7946"),
        "SpeakersPartitioned",
    ),
    "dead-node": (faults.isolated, "ComponentNotReady"),
}


@pytest.mark.parametrize("name", IMPAIRMENTS)
def test_reports_agree_with_the_client_about_an_impaired_node(lab, oracle, name):
    fault, reason = IMPAIRMENTS[name]
    with fault(lab, lab.wait_for_default_owner(lab.address())):
        if reason:
            expect_only_problem(oracle, reason)
        oracle.check("web")
        oracle.check("routed")
    oracle.check_recovery("web")
    oracle.check_recovery("routed")


def test_crashing_speaker_is_the_cause_for_the_only_local_pod(lab, installation, oracle):
    def kill():
        if pids := lab.processes(NODE, "speaker"):
            faults.send(signal.SIGKILL, pids)

    def check_explanation():
        checks = findings(installation.cli.report(f"explain {service}"))
        assert [fix for check in checks for fix in check["fixes"]] == []
        assert re.search(f"speaker on {NODE} .* restarted", checks[0]["message"])

    with repeating(kill, 0.3):
        for service in "single", "single-routed":
            wait_for_outage(lab, service)
            eventually(check_explanation, "explain names the speaker")
            oracle.check(service)
        expect_only_problem(oracle, "ComponentNotReady", "restarted", "exit code 137", "default/single and default/single-routed")
        oracle.check("web")
    installation.replace_speakers(NODE)
    oracle.check_recovery("single")
    oracle.check_recovery("single-routed")


def test_status_names_a_speaker_that_ran_out_of_memory(lab, installation, oracle):
    [pid] = lab.processes(NODE, "speaker")
    cgroups = dict(line.split(":", 2)[1:] for line in pathlib.Path(f"/proc/{pid}/cgroup").read_text().splitlines())
    controller, limit = ("memory", "memory.limit_in_bytes") if "memory" in cgroups else ("", "memory.max")
    directory = f"/sys/fs/cgroup/{controller}{cgroups[controller]}"
    assert "/kubepods" in directory
    run(f"echo 1000 >/proc/{pid}/oom_score_adj; echo 256M >{directory}/{limit}")
    attempt(f"echo $$ >{directory}/cgroup.procs; exec dd if=/dev/zero of=/dev/null bs=512M count=1")
    installation.cli.wait_for("status", f"speaker on {NODE} has restarted 1 time", "OOMKilled", "memory limit")
    installation.replace_speakers(NODE)
    oracle.check_recovery("single")


@pytest.mark.parametrize("service", ["single", "single-routed"])
def test_explain_names_a_speaker_that_does_not_respond(lab, installation, oracle, service):
    # The kubelet would mark the Pod as not ready, and then restart it. The node stays ready because its Lease is renewed.
    with faults.hidden_from_kubernetes(lab, NODE), faults.paused(lab.processes(NODE, "kubelet") + lab.processes(NODE, "speaker")):
        wait_for_outage(lab, service)
        cause, *consequences = findings(installation.cli.report(f"explain {service}"))
        assert (cause["reason"], NODE in cause["message"]) == ("SpeakerUnresponsive", True)
        assert [step for check in consequences for step in check["nextSteps"]] == []
        expect_only_problem(oracle, "SpeakerUnresponsive", NODE)
        oracle.check(service)
    oracle.check_recovery(service)
    # After a pause of more than 30 s, the kubelet reports that its container runtime is down, until its next status update.
    run(f"kubectl wait --for=condition=Ready node/{NODE} --timeout=1m")


def test_conflict_ends_when_the_other_host_leaves(lab, oracle):
    with faults.address_on(lab, "router", f"{lab.address()}/32"):
        lab.on("router", f"arping -U -c 1 -I eth0 {lab.address()}")
        expect_only_problem(oracle, "OtherHost", "is also in use")
    oracle.check_recovery("web")


def test_replaced_speaker_is_no_longer_reported_as_down(lab, installation, oracle):
    node = lab.wait_for_default_owner(lab.address())
    with faults.without_scheduler(lab), faults.filtering(lab.netns(node), "prerouting", "tcp dport 80 drop"):
        installation.delete_speakers(node)
        lab.api.wait_for_event("NodeNotServing", node)
    oracle.check_recovery("web")


def test_update_is_not_a_failure(lab, installation, oracle):
    with oracle.harmless("single", "single-routed", "web") as reports:
        with faults.without_scheduler(lab):
            installation.delete_speakers(NODE)
            time.sleep(8)
        installation.wait_until_available()
        installation.roll_speakers()
        lab.api.delete("Pod", namespace=NAMESPACE, labels="component=controller")
        installation.wait_until_available()
    assert any("checks" in report for report in reports)
    assert "ComponentUpdating" in str(reports)
    assert [report["problems"] for report in reports if report["result"] == "broken"] == []
    oracle.check_recovery("single")


def test_pool_with_both_protocols_counts_for_its_layer2_owners(lab, installation):
    def counts():
        return {node["name"]: node["addresses"] for node in installation.cli.report("status")["nodes"]}

    owner = lab.wait_for_default_owner(lab.address())
    expected = {node: 2 * [owner, NODE].count(node) for node in lab.nodes}
    with lab.api.patched("BGPAdvertisement", "bgp", ipAddressPools=["bgp", "layer2"]):
        wait_until(lambda: len(lab.api.list("ServiceBGPStatus")) == 8, "all Services are advertised")
        assert counts() == expected
        installation.cli.expect("status services web", f"{owner} (BGP: 3 nodes)")


def test_closed_metrics_endpoint_is_a_warning(lab, installation, oracle):
    with faults.without_scheduler(lab):
        installation.delete_speakers(NODE)
        with network_namespace(lab.netns(NODE)):
            listener = socket.create_server(("", 9120))
    with listener:
        expect_only_problem(oracle, "MetricsUnavailable", NODE, "9120")
    oracle.check_recovery("single")
