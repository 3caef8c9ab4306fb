"""Creates many status objects for one node, and counts what MetalLB writes to the API server."""

import collections
import contextlib
import json
import logging
from collections.abc import Iterator

from harness import NAMESPACE
from harness.api import API, metallb_object
from harness.commands import Background
from harness.installation import Installation
from harness.waiting import wait_until

SERVICE_STATUSES = ["ServiceL2Status", "ServiceBGPStatus"]
# The kinds that the speakers write, or that the controller writes in response.
REPORTS = [*SERVICE_STATUSES, "ConfigurationState", "BGPPeer", "Event"]
NODE = "node-2"


def announce(installation: Installation, count: int, placement: str | None = None) -> None:
    """Announces the Services web-0, web-1 and so on from every node over BGP, and from NODE on layer 2."""
    api = installation.api
    installation.create_bgp_pool()
    selectors = [{"matchLabels": {"kubernetes.io/hostname": NODE}}]
    extensions = {"extensions": {"placement": placement}} if placement else {}
    api.apply(metallb_object("L2Advertisement", "bgp", ipAddressPools=["bgp"], nodeSelectors=selectors, **extensions))
    installation.deploy(replicas=1)
    for index in range(count):
        installation.create_service(f"web-{index}", "bgp", ipFamilyPolicy="SingleStack")

    def events():
        return len(api.list("Event", "default", fields="reason=nodeAssigned"))

    nodes = len(installation.lab.nodes)
    wait_until(lambda: statuses(api) == [count, count] and events() >= count * (nodes + 1), "all is reported", 240, 1)


def statuses(api: API) -> list[int]:
    """Returns the number of NODE's status objects of each kind."""
    return [sum("status" in item for item in api.list(kind, NAMESPACE, f"metallb.io/node={NODE}")) for kind in SERVICE_STATUSES]


@contextlib.contextmanager
def counting_writes(api: API) -> Iterator[collections.Counter[str]]:
    """Yields a counter, which has the number of MetalLB's writes of each kind once the block has ended."""
    writes = collections.Counter()
    with contextlib.ExitStack() as stack:
        watches = {}
        for kind in REPORTS:
            path = api.path(kind, None, "", "v1" if kind == "Event" else None)
            version = api.request("GET", path, limit=1)["metadata"]["resourceVersion"]
            command = ["kubectl", "get", "--raw", f"{path}?watch=true&resourceVersion={version}"]
            watches[kind] = stack.enter_context(Background(command))
        yield writes
        for kind, watch in watches.items():
            for change in map(json.loads, watch.read()):
                logging.info("%s %s %s", kind, change["type"], change["object"].get("message", ""))
                writes[kind] += kind != "Event" or "metallb" in change["object"]["source"].get("component", "")
