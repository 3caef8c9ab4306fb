"""Loads what each release has stored into today's components. The files in releases/ must never change."""

import ipaddress
import re
import time

import pytest
import yaml

from harness import ADDRESS_RECORD, NAMESPACE, ROOT
from harness.api import LOAD_BALANCER_SPEC, ingress_addresses, new_object
from harness.speakers import SpeakerNetwork, component_environment, find_owners, node_address
from harness.waiting import wait_until, wait_until_empty

pytestmark = [pytest.mark.ci, pytest.mark.control_plane(lan="198.51.100.1/24")]

RELEASES = sorted(ROOT.glob("Tests/Cluster/install/releases/*/objects.yaml"))
# The name, pool and address of deleted Services, one for each form of entry in the record of addresses. Without the record,
# a new Service would get these addresses in this order.
RECORDED = {
    "a534f71d": [("deleted", "retaining", "198.18.32.16")],
    "ee78ee91": [
        ("deleted", "retaining", "198.18.32.16"),
        ("released", "spare", "198.18.32.48"),
        ("moved", "spare", "198.18.32.49"),
        ("deleted-after-shutdown", "spare", "198.18.32.50"),
    ],
}


def start_components(plane):
    """Runs the operator, the controller, and a speaker on the node n1."""
    network = SpeakerNetwork(plane)
    network.create_nodes([1])
    environment = component_environment("controller", node_address(1), has_gossip=False)
    controller = plane.start("controller", ["metallb", "controller", "--webhook-mode=disabled", "--port=0"], environment)
    return plane.start_operator(), controller, network.start_speaker("metallb", 1)


def contents(item):
    """Returns the parts of an object that no upgrade may lose."""
    kept = {key: item.get(key) for key in ("spec", "data")}
    if item["kind"] == "Service":
        kept |= {"annotations": item["metadata"].get("annotations"), "addresses": ingress_addresses(item)}
    return kept


@pytest.mark.parametrize("file", RELEASES, ids=lambda file: file.parent.name)
def test_stored_objects_open_whole_and_no_address_changes(control_plane, file):
    api = control_plane.api
    control_plane.install_crds()
    stored = list(yaml.load_all(file.read_text(), yaml.CSafeLoader))

    def current(item):
        metadata = item["metadata"]
        return api.request("GET", api.path(item["kind"], metadata["name"], metadata.get("namespace"), item["apiVersion"]))

    for item in stored:
        if item["metadata"]["name"] == ADDRESS_RECORD:
            # Releases expire after a day.
            yesterday = time.strftime("%Y-%m-%dT%H", time.gmtime(time.time() - 20 * 3600))
            item["data"] = {key: re.sub(r"\d+-\d+-\d+T\d+", yesterday, value) for key, value in item["data"].items()}
        path = api.path(item["kind"], None, item["metadata"].get("namespace"), item["apiVersion"])
        api.request("POST", f"{path}?fieldValidation=Strict", item)
        if "status" in item:
            api.patch(item["kind"], item["metadata"]["name"], item["metadata"].get("namespace"), status=item["status"])
            assert current(item)["status"] == item["status"]

    processes = start_components(control_plane)
    for owner, pool, address in RECORDED[file.parent.name]:
        for name in f"before-{owner}", owner:
            api.apply(new_object("v1", "Service", name, annotations={"metallb.io/address-pool": pool}, spec=LOAD_BALANCER_SPEC))
            assert (api.wait_for_addresses(name) == [address]) == (name == owner), name
    services = [item for item in stored if item["kind"] == "Service"]
    addresses = {
        address for item in services for address in ingress_addresses(item) if ipaddress.ip_address(address).version == 4
    }
    wait_until_empty(
        lambda: addresses - {address for address, nodes in find_owners(addresses).items() if nodes}, "all addresses are announced"
    )
    wait_until(lambda: api.find("DaemonSet", "speaker", NAMESPACE), "the operator has read the MetalLB resource")

    # Status objects follow the new speaker. The record of addresses can be migrated, and has decided the addresses above.
    for item in stored:
        if item["metadata"]["name"] != ADDRESS_RECORD and not item["kind"].endswith(("State", "Status")):
            assert contents(current(item)) == contents(item), f"{item['kind']} {item['metadata']['name']}"
    assert {state["status"]["result"] for state in api.list("ConfigurationState")} == {"Valid"}
    for process in processes:
        process.require_running()
        assert "cannot decode" not in process.output
