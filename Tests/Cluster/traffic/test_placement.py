"""Balanced placement, drains and floating IPs, with the owners observed on the wire."""

import time

import pytest

from harness import NAMESPACE, ROOT, faults
from harness.commands import Background, run
from harness.traffic import Requests, connects, fetch, wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.release


def balance(lab):
    lab.api.patch("L2Advertisement", "layer2", spec={"extensions": {"placement": "Balanced"}})


@pytest.mark.ci
@pytest.mark.extensions(failover={"drainOn": ["Cordoned"]})
def test_three_addresses_spread_over_three_nodes_and_leave_a_drained_node(lab, installation):
    def owners(addresses):
        return {lab.owner(address) for address in addresses}

    installation.create_layer2_pool()
    balance(lab)
    installation.deploy()
    installation.expose("web", ipFamilyPolicy="SingleStack")
    lab.api.patch("Service", "web", metadata={"annotations": {"metallb.io/addresses": "3"}})
    wait_until(lambda: len(lab.api.wait_for_addresses("web")) == 3, "the Service has three addresses")
    spread = lab.api.wait_for_addresses("web")
    [single] = installation.expose("one", ipFamilyPolicy="SingleStack")
    wait_until(lambda: owners(spread) == set(lab.nodes), "each node has an address", 60)

    # Only the moves may affect the requests, not the eviction of a Pod.
    drained = lab.owner(single)
    wait_until_serving([*spread, single])
    with Requests([*spread, single], send=connects) as requests:
        assert single in run(f"metallb plan --drain {drained}")
        run(f"kubectl drain {drained} --ignore-daemonsets --pod-selector='app!=web' --timeout=2m")
        wait_until(lambda: drained not in map(lab.cached_owner, [*spread, single]), "the addresses leave the node")
        [successor] = wait_until(lambda: lab.responders(single) - {drained}, "the successor replies")
        assert all(map(fetch, [*spread, single]))
        run(f"kubectl uncordon {drained}")
        wait_until(lambda: set(map(lab.cached_owner, spread)) == set(lab.nodes), "the node gets a spread address back")
        assert lab.responders(single) == {successor}
    assert requests.failures() == []
    assert owners(spread) == set(lab.nodes)


def test_a_balanced_address_has_one_owner_after_an_outage_without_the_api_server(lab, services):
    balance(lab)
    time.sleep(3)
    node = lab.owner(services.address)
    with faults.without_api_server(lab):
        faults.isolate_for(lab, node, 6)
        time.sleep(8)
        assert {lab.cached_owner(services.address)} == lab.responders(services.address)


def test_a_balanced_address_has_one_owner_after_an_outage_of_a_node_without_the_api_server(lab, services):
    balance(lab)
    for is_owner in False, True:
        time.sleep(5)
        owner = lab.owner(services.address)
        node = owner if is_owner else lab.other_node(owner)
        with faults.partitioned(lab, node, "control"):
            faults.isolate_for(lab, node, 6)
            time.sleep(6)
            assert [len(lab.responders(services.address)) for _ in range(6)] == [1] * 6, f"after the outage of {node}"


@pytest.mark.ci
def test_a_floating_ip_hook_reroutes_an_address(lab, installation, tmp_path):
    """The client stands in for the cloud provider."""
    url = f"https://{lab.host_address('client')}:8443/"
    nodes = {lab.host_address(node): node for node in lab.nodes}
    cases = " ".join(f"{node}) ip route replace $ADDRESS via {address} ;;" for address, node in nodes.items())
    setup = f"""printf 'the token' >token
        openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt -subj /CN=cloud \
            -addext subjectAltName=IP:{lab.host_address("client")}
        kubectl -n {NAMESPACE} create secret generic floating-ip --type=metallb.io/floating-ip-hook \
            --from-literal=url={url} --from-literal=Authorization='Bearer the token' --from-file=ca.crt=tls.crt"""
    run(setup, cwd=tmp_path)
    options = "--cert tls.crt --key tls.key --token-file token --state state".split()
    command = [ROOT / "samples/floating-ip/receiver.py", *options, "--", "sh", "-c", f"case $NODE in {cases} esac"]
    with Background(command, cwd=tmp_path) as receiver:
        installation.deploy()
        run(f"sed 's|https://floating-ip.example.com/|{url}|' samples/floating-ip.yaml | kubectl apply -f -")
        [address] = installation.expose("cloud", "floating")
        wait_until_serving([address])

        def next_hop():
            return nodes[run(f"ip route show {address}").split()[2]]

        first = next_hop()
        with faults.excluded(lab, first):
            wait_until(lambda: next_hop() != first, "the hook moves the address")
            wait_until_serving([address])
            wait_until(
                lambda: "'state': 'Accepted'" in str(lab.api.get("L2Advertisement", "floating")), "the status shows the call"
            )
    assert "Traceback" not in receiver.output
    run(f"ip route delete {address}")
    lab.api.delete("Secret", "floating-ip", NAMESPACE)
