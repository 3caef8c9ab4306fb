"""Measures what connection handover costs traffic that is not handed over: the CPU time of a round trip to a BGP Service."""

import argparse
import math
import select
import socket
import statistics
import time

from harness.commands import network_namespace
from harness.installation import Installation
from harness.lab import Lab, LabOptions
from harness.traffic import ip_version

PORT = 9000


def listen_in_pod(lab, node):
    [server] = lab.processes(node, "metallb-lab")
    with network_namespace(f"/proc/{server}/ns/net"):
        return socket.create_server(("", PORT), family=socket.AF_INET6, dualstack_ipv6=True)


def round_trip_time(address, listeners):
    """Returns the time to exchange one byte with a Pod. One thread runs both ends, so the result is the cost of the packet path."""
    batches = []
    for _ in range(20):
        with (
            socket.create_connection((address, PORT)) as client,
            select.select(listeners, [], [], 10)[0][0].accept()[0] as server,
        ):
            start = time.thread_time()
            for _ in range(2000):
                client.send(b"x")
                server.send(server.recv(1))
                client.recv(1)
            batches.append((time.thread_time() - start) / 2000)
    return statistics.median(batches)


def measure(lab, pairs):
    installation = Installation(lab)
    installation.create_bgp_pool()
    installation.deploy()
    addresses = installation.expose("web", "bgp", "Local", ports=[{"port": PORT}])
    listeners = [listen_in_pod(lab, node) for node in lab.nodes]
    times = {address: {True: [], False: []} for address in addresses}
    for pair in range(pairs):
        # Alternating the order cancels drift and halves the number of speaker restarts.
        for is_enabled in (True, False) if pair % 2 else (False, True):
            installation.set_extensions(failover={"connections": "Handover" if is_enabled else "Reset"})
            lab.wait_for_routes(addresses)
            time.sleep(5)
            for address in addresses:
                times[address][is_enabled].append(round_trip_time(address, listeners))
    for address, samples in times.items():
        changes = [100 * (enabled / disabled - 1) for enabled, disabled in zip(samples[True], samples[False])]
        error = statistics.stdev(changes) / math.sqrt(pairs)
        print(
            f"IPv{ip_version(address)}: {statistics.mean(changes):+.1f}% with handover (standard error {error:.1f}%, {pairs} pairs)"
        )


parser = argparse.ArgumentParser(prog="hack/bench handover", description=__doc__)
parser.add_argument("--pairs", type=int, default=10, metavar="COUNT", help="number of paired runs (default: 10)")
parser.add_argument(
    "--proxy", choices=["nftables", "iptables"], default="nftables", help="mode of kube-proxy (default: nftables)"
)
options = parser.parse_args()
if options.pairs < 2:
    parser.error("--pairs must be at least 2")
with Lab(LabOptions(arguments=("--proxy", options.proxy))) as lab, lab.as_client():
    measure(lab, options.pairs)
