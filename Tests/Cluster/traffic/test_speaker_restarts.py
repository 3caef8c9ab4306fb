"""A speaker is not in the path of the packets, so its restart must cost no traffic."""

import pathlib
import signal
import time

import pytest
import yaml

from harness import NAMESPACE, faults
from harness.api import new_object
from harness.commands import Background, attempt, run
from harness.installation import WITHOUT_HANDOVER
from harness.traffic import Requests, Streams, fetch
from harness.waiting import seconds_until, wait_until

pytestmark = pytest.mark.release
without_handover = pytest.mark.extensions(**WITHOUT_HANDOVER)


@pytest.mark.parametrize(
    "policy",
    [
        pytest.param("Cluster", marks=[pytest.mark.ci, without_handover]),
        pytest.param("Local", marks=without_handover),
        pytest.param("Local", id="Local-with-handover"),
    ],
)
def test_a_rollout_and_a_crash_of_each_speaker_lose_nothing(lab, installation, services):
    # On a busy machine, a speaker that starts leaves the server on its node too little CPU time for more streams, and delays its
    # responses. A lost path still fails the handshakes, which the kernel completes.
    with (
        Streams(services.addresses, 10) as streams,
        Requests(services.addresses, connect_timeout=5, timeout=30) as requests,
    ):
        installation.roll_speakers()
        assert streams.broken() == {}, "in the rollout"
        for node in lab.nodes:
            installation.crash_speaker(node)
            assert {lab.owner(address) for address in services.layer2} == {services.owner}
            assert streams.broken() == {}, f"in the crash on {node}"
    assert requests.failures() == []
    lab.wait_for_routes(services.routed)


def test_a_rollout_with_a_typo_in_the_configmap_pauses_and_silences_no_address(lab, installation):
    def configuration(key):
        pool = {"name": "legacy", "protocol": "layer2", "addresses": [lab.ranges[4]]}
        return new_object("v1", "ConfigMap", "config", NAMESPACE, data={"config": yaml.safe_dump({key: [pool]})})

    def owners():
        return [lab.responders(address) for address in addresses]

    installation.deploy()
    with lab.api.applied(configuration("address-pools")):
        addresses = [installation.expose(f"web-{number}", ipFamilyPolicy="SingleStack")[0] for number in range(6)]
        elected = [{lab.default_owner(address)} for address in addresses]
        wait_until(lambda: owners() == elected, "the addresses are announced")
        faults.store_invalid_config_map(lab, configuration("adress-pools"))
        run(f"kubectl -n {NAMESPACE} rollout restart {installation.speaker_workload}")
        status = f"kubectl -n {NAMESPACE} rollout status {installation.speaker_workload}"
        assert attempt(f"{status} --timeout=40s").returncode != 0
        [node] = [
            pod["spec"]["nodeName"] for pod in installation.speakers() if not pod["status"]["containerStatuses"][0]["ready"]
        ]
        assert all(len(nodes) == 1 and node not in nodes for nodes in owners())
        lab.api.apply(configuration("address-pools"))
        run(f"{status} --timeout=3m")
        wait_until(lambda: owners() == elected, "the addresses are back")


@without_handover
def test_deleting_all_speakers_resets_no_connection(lab, installation, services):
    with Streams(services.layer2) as streams:
        installation.replace_speakers()
        time.sleep(10)
        assert lab.owner(services.address) == services.owner
        assert streams.broken() == {}


@pytest.mark.ci
def test_an_address_is_reachable_while_its_speaker_is_down(lab, installation, services):
    with Requests(services.layer2) as requests, faults.without_scheduler(lab):
        installation.delete_speakers(services.owner)
        # Without a stand-in, the first reply would come when the address moves, after 30 s.
        assert wait_until(lambda: lab.responders(services.address), "another speaker replies", 10) == {services.owner}
    assert requests.failures() == []
    installation.wait_until_available()
    lab.wait_for_default_owner(services.address)

    with faults.paused(lab.processes(services.owner, "speaker")):
        assert seconds_until(lambda: fetch(services.address, as_new_client=True), "a new client connects") < 20
        time.sleep(4)
    lab.wait_for_default_owner(services.address)


def test_speakers_that_start_six_seconds_apart_report_no_node_failure(lab, installation, services):
    last = services.owner
    first, second = sorted(set(lab.nodes) - {last})
    lab.api.delete("MetalLB", "metallb")
    wait_until(lambda: not installation.speakers(), "the speakers are gone")
    warnings = installation.node_warnings()
    fields = r"-ojsonpath={.status.node} {.status.extensions.previous}{'\n'}"
    with Background(["kubectl", "-n", NAMESPACE, "get", "servicel2statuses", "--watch-only", fields]) as statuses:
        # The Pods exist from the beginning, as they do while their nodes pull the image.
        with faults.paused(lab.processes(last, "kubelet")):
            with faults.paused(lab.processes(second, "kubelet")):
                # The speakers wait for the controller, so it must run on the first node.
                run(f"kubectl cordon {second} {last}; kubectl apply -f samples/metallb.yaml")
                wait_until(lambda: lab.processes(first, "speaker"), "the first speaker runs")
                run(f"kubectl uncordon {second} {last}")
                time.sleep(5)
            time.sleep(6)
        installation.wait_until_available()
        lab.wait_for_default_owner(services.address)
        statuses.wait_for_output(f"{last} ")
        time.sleep(5)
        assert [status for status in statuses.read() if "Death" in status] == []
    assert installation.node_warnings() - warnings == set()


def test_no_speaker_exits_when_the_kernel_rejects_its_gossip(lab, services):
    speakers = lab.node_processes("speaker")
    with faults.filtering(lab.netns(services.owner), "output", "meta l4proto { tcp, udp } th dport 7946 drop"):
        time.sleep(3)
    time.sleep(5)
    lab.wait_for_default_owner(services.address)
    assert lab.node_processes("speaker") == speakers


def test_no_speaker_exits_when_another_gossips_from_the_other_ip_family(lab, installation, services):
    node = lab.other_node(services.owner)
    bystanders = set(lab.node_processes("speaker")) - set(lab.processes(node, "speaker"))

    def set_node_addresses(versions):
        """The speaker gossips from the first address."""
        addresses = [lab.host_address(node, version) for version in versions]
        [kubelet] = lab.processes(node, "kubelet")
        variables = dict(
            entry.split("=", 1) for entry in pathlib.Path(f"/proc/{kubelet}/environ").read_text().split("\0") if entry
        )
        pathlib.Path(f"/proc/{kubelet}/root{variables['STATE']}/address").write_text(",".join(addresses))
        faults.send(signal.SIGTERM, [kubelet])
        wait_until(lambda: lab.api.get("Node", node)["status"]["addresses"][0]["address"] == addresses[0], "the Node has changed")
        installation.replace_speakers(node)

    with faults.changed(set_node_addresses, (6, 4), (4, 6)):
        time.sleep(10)
    lab.wait_for_default_owner(services.address)
    assert bystanders < set(lab.node_processes("speaker"))
