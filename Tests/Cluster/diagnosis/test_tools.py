"""Runs the commands that a user would type on the quick start's Service, with one fault at a time."""

import itertools
import json
import os
import re
import signal
import time

import pytest

from harness import BINARIES, NAMESPACE
from harness.api import new_object
from harness.commands import Background, run
from harness.faults import address_on, filtering, link_down, send
from harness.installation import Installation
from harness.traffic import wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.ci


def set_up(lab, cleanup):
    installation = Installation(lab)
    installation.serve_samples()
    installation.announcing_node()
    return installation


@pytest.fixture
def installation(lab):
    return lab.share(set_up)


@pytest.fixture
def cli(installation):
    return installation.cli


@pytest.fixture
def owner(installation):
    return installation.announcing_node()


def test_healthy_service_is_shown_with_its_owner(cli, owner):
    cli.expect("status --wait 1m", "metallb-system", "speaker")
    assert re.search(f"(?m)^ARP/NDP     ok.* to {owner} ", cli.expect("explain web", "connection  ok"))


def test_kubectl_plugin_runs_and_completes_names(installation, tmp_path, monkeypatch):
    for name in "kubectl-metallb", "kubectl_complete-metallb":
        (tmp_path / name).symlink_to(BINARIES / "metallb")
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    assert '"works"' in run("kubectl metallb status -A --wait 1m -o json")
    *names, directive = run("kubectl __complete metallb explain ''").splitlines()
    assert "web" in names
    assert directive == ":4"


MISTAKES = {
    "NotAdvertised": "kubectl -n metallb-system delete l2advertisements --all",
    "OtherProxy": "kubectl label service web service.kubernetes.io/service-proxy-name=other",
    "NoPodSelected": "kubectl set selector service web app=wep",
    "NoTargetPort": "kubectl patch service web -p 'spec: {ports: [{port: 80, targetPort: htpp}]}'",
}


@pytest.mark.parametrize("reason", MISTAKES)
def test_printed_fix_repairs_the_mistake(cli, reason):
    run(MISTAKES[reason])
    cli.wait_for("explain web -o json", f'"{reason}"', status=2)
    # A Pod with a similar label is only a guess.
    label = "select it:\n" if reason == "NoPodSelected" else "\n  fix: "
    run(re.search(f"{label}(.*)", cli.expect("explain web", label, status=2))[1])
    cli.wait_until_working()


def test_history_shows_move_after_speaker_shutdown(lab, installation, cli, owner):
    name = lab.api.list("L2Advertisement")[0]["metadata"]["name"]
    with lab.api.patched("L2Advertisement", name, extensions={"onRestart": "Move"}):
        # The withdrawal of the address shows that the speaker has received the setting.
        with lab.api.patched("L2Advertisement", name, nodeSelectors=[{"matchLabels": {"rack": "none"}}]):
            wait_until(lambda: not lab.api.list("ServiceL2Status"), "the address is withdrawn")
        wait_until(lambda: installation.announcing_node() == owner, "the address is announced")
        installation.replace_speakers(owner)
        cli.wait_until_working()
        cli.expect("explain web --history", "HISTORY", owner, "shutdown")
    wait_until(lambda: installation.announcing_node() == owner, "the address returns")


def test_result_is_unclear_outside_the_source_ranges(lab, cli):
    with lab.api.patched("Service", "web", loadBalancerSourceRanges=["203.0.113.0/24"]):
        cli.wait_for("explain web -o json", '"OutsideSourceRanges"', status=1)
    cli.wait_until_working()


def test_firewall_on_the_owner_fails_forwarding_but_not_arp(lab, cli, owner):
    with filtering(lab.netns(owner), "prerouting", "tcp dport 80 drop", priority=-400):
        cli.expect("explain web", "ARP/NDP     ok", "forwarding  failed", status=2)
    cli.wait_until_working()


def test_address_stays_and_explain_names_the_node_after_nftables_flush(lab, installation, cli, owner):
    # A pending change of the endpoints would make kube-proxy restore its rules. It syncs at most once per second.
    time.sleep(2)
    pod_rules = lab.on(owner, "nft list table ip lab-pods; nft flush ruleset")
    result = cli.attempt("explain web")
    assert result.returncode != 0
    assert re.search(f"proxy.*{owner}|{owner}.*proxy", result.stdout)
    assert [item["status"]["node"] for item in lab.api.list("ServiceL2Status")] == [owner]
    lab.on(owner, "nft -f -", input=pod_rules)
    send(signal.SIGTERM, lab.processes(owner, "kube-proxy"))
    wait_until_serving([lab.address()])
    # If the webhook server runs on that node, the flush has also broken its connections to the API server.
    lab.api.wait_for_webhook(timeout=120)


def test_peers_reports_wrong_asn_and_the_recovery(lab, cli):
    run("kubectl apply -f $LAB_ROUTER_MANIFEST")
    cli.expect("peers --wait 1m", "3 of 3 ")
    [peer] = lab.api.list("BGPPeer")
    with lab.api.patched("BGPPeer", peer["metadata"]["name"], myASN=64999):
        cli.wait_for("peers", "64999", "2/2", "spec.myASN", status=2)
    cli.expect("peers --wait 2m", "3 of 3 ")
    for kind in "BGPAdvertisement", "BGPPeer":
        lab.api.delete(kind)
    lab.api.delete("IPAddressPool", "router")


def test_status_reports_blocked_gossip(lab, cli):
    rule = "th dport 7946 drop"
    with filtering(lab.netns("node-1"), "input", rule), filtering(lab.netns("node-1"), "output", rule):
        cli.wait_for_problem("SpeakersPartitioned")
    cli.expect("status --wait 2m")
    cli.wait_until_working()


def test_first_failure_without_pods_is_the_endpoints(lab, cli):
    def failure():
        result = cli.attempt("explain web")
        return result.returncode != 0 and result

    with lab.api.patched("Deployment", "web", replicas=0):
        result = wait_until(failure, "explain fails")
        assert result.returncode == 2
        assert "endpoints   failed" in result.stdout
    run("kubectl rollout status deployment/web --timeout=2m")
    cli.wait_until_working()


def test_watch_shows_one_change_of_owner_in_a_failover(lab, installation, cli, owner):
    with Background(["metallb", "explain", "web", "-w"]) as watch:
        wait_until(lambda: re.search(f"(?m)^owner .* {owner} ", watch.output), "the watch shows the owner")
        with link_down(lab, owner):
            wait_until(lambda: re.search(f"(?m)^moved .* from {owner}", watch.output), "the watch shows the move")
            watch.stop()
    owners = [entry for entry, _ in itertools.groupby(re.findall(r"(?m)^owner +(\S+) +(\S+)", watch.output))]
    assert len(owners) == 2, watch.output
    assert owners[0] == ("ok", owner)
    assert f"from {owner} because that node failed (unannounced for up to " in watch.output
    wait_until(lambda: installation.announcing_node() == owner, "the address returns")
    run("kubectl wait --for=condition=Ready nodes --all --timeout=3m")
    cli.wait_until_working()


def test_explain_names_another_host_with_the_address(lab, cli):
    [link] = json.loads(run("ip -json link show eth0"))
    with address_on(lab, "client", f"{lab.address()}/32"):
        cli.expect(f"explain {lab.address()} -o json", '"OtherHost"', link["address"], status=2)
    cli.wait_until_working(lab.address())


@pytest.mark.parametrize("component", ["operator", "webhook-server", "controller"])
def test_evicted_pod_is_not_a_problem(lab, installation, component):
    running = lab.api.list("Pod", NAMESPACE, labels=f"component={component}")[0]
    # Without the hash, the ReplicaSet does not adopt the copy. Without a scheduler, no kubelet starts it.
    labels = {key: value for key, value in running["metadata"]["labels"].items() if key != "pod-template-hash"}
    spec = running["spec"] | {"nodeName": "", "schedulerName": "none"}
    with lab.api.applied(new_object("v1", "Pod", "evicted", NAMESPACE, labels, spec=spec)):
        status = json.dumps({"status": {"phase": "Failed", "reason": "Evicted"}})
        run(f"kubectl -n {NAMESPACE} patch pod evicted --subresource=status -p '{status}'")
        installation.cli.wait_for("status")
