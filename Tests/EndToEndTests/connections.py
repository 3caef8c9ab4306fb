#!/usr/bin/env python3
"""Checks that an everyday event breaks no open connection with the default settings, in layer 2 and BGP mode.

Usage: connections.py rollout|crash|outage

Run the script like handover.py. The connections send a keepalive every second, so they are reset if their traffic
reaches another node for that long.
"""
import contextlib
import os
import pathlib
import signal
import sys

from handover import NODES, Requests, deploy_services, fetch, on, owner, run, wait_for_routes, wait_until

SPEAKERS = "kubectl -n metallb-system get pods -l component=speaker"


def rollout(_node):
    run("kubectl -n metallb-system rollout restart daemonset/speaker")
    run("kubectl -n metallb-system rollout status daemonset/speaker --timeout=3m")


def crash(node):
    def status(field):
        return run(f"{SPEAKERS} --field-selector spec.nodeName={node} -o jsonpath='{{..containerStatuses[0].{field}}}'")

    container = status("containerID")
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if container.rpartition("/")[2] in (process / "cgroup").read_text():
                os.kill(int(process.name), signal.SIGKILL)
    wait_until(lambda: status("containerID") != container and status("ready") == "true", "the speaker is back")


def outage(node):
    # The kernel ends the outage, so it lasts one second however busy this machine is.
    on("switch", "nft -f -", input=f"""table bridge outage {{
        set ports {{ type ifname; flags timeout; elements = {{ "{node}" timeout 1s }}; }}
        chain forward {{ type filter hook forward priority 0; iifname @ports drop; oifname @ports drop; }}
    }}\n""")
    try:
        wait_until(lambda: node not in on("switch", "nft list set bridge outage ports"), "the outage ends")
    finally:
        on("switch", "nft delete table bridge outage")


def main(event):
    layer2, routed = deploy_services()
    node = owner(layer2)
    requests = Requests(layer2 + routed, 30)
    event(node)
    # Without a neighbor entry, the client reaches the node that announces the address now.
    run("; ".join(f"ip neighbour flush to {address}" for address in layer2))
    wait_until(lambda: all(map(fetch, layer2)), "the layer 2 addresses respond")
    failed = requests.finish()
    if any(failed.values()):
        sys.exit(f"error: the {event.__name__} broke connections (of {requests.count} for each address): {failed}")
    wait_for_routes(routed, len(NODES))


EVENTS = {event.__name__: event for event in (rollout, crash, outage)}
if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in EVENTS:
        sys.exit(f"usage: connections.py {'|'.join(EVENTS)}")
    main(EVENTS[sys.argv[1]])
