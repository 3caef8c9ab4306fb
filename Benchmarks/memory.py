"""Measures a speaker on very small and very large nodes. Run it as root, with hack/bench memory.

The rows are described in docs/development/benchmarks.md.
"""

import argparse
import bisect
import contextlib
import math
import os
import signal
import time

from comparison import Comparison, private_mebibytes, start_control_plane
from harness.api import ingress_addresses, new_object
from harness.commands import CommandError
from harness.limits import SmallNode, many_cores
from harness.speakers import (
    METRICS_PORT,
    POOL,
    SmallCluster,
    SpeakerNetwork,
    component_environment,
    descriptor_count,
    node_address,
    process_status,
)
from harness.waiting import wait_until

LIMITS = [16, 20, 24, 32, 40, 50, 64, 80, 100, 128, 160, 200, 256]
STARTUP_TIMEOUT = 30


@contextlib.contextmanager
def new_network(nodes):
    with start_control_plane(POOL) as plane:
        network = SpeakerNetwork(plane)
        network.create_nodes(nodes)
        yield network


def wait_for_metrics(network):
    """Upstream can open this port after it has started to work."""
    wait_until(lambda: network.metrics(1), "the metrics are served", STARTUP_TIMEOUT, tolerating=CommandError)


def smallest_limit(network, path, start, check):
    """Returns the first of LIMITS with which `check` passes for the process that `start` runs on a SmallNode."""

    def works(limit):
        with SmallNode(path, limit) as node:
            process = start(node)
            try:
                wait_for_metrics(network)
                check(process)
                process.require_running()
                return True
            except (AssertionError, CommandError):
                return False
            finally:
                process.stop(signal.SIGKILL)

    return [*LIMITS, math.inf][bisect.bisect_left(LIMITS, True, key=works)]


def speaker_limit(network, path):
    def check(speaker):
        cluster.wait_for_speaker(speaker, STARTUP_TIMEOUT)
        network.wait_for_statuses(speaker, "ServiceBGPStatus", options.services, STARTUP_TIMEOUT + options.services / 20)
        for _ in range(5):
            cluster.exercise()

    with SmallCluster(network, path, services=options.services) as cluster:
        limit = smallest_limit(network, path, lambda node: network.start_speaker(node.path, 1, wrapper=node.wrapper), check)
    return {f"Smallest tested limit of a speaker with {options.services:,} Services (Mi)": limit}


def controller_limit(network, path):
    api = network.api
    environment = component_environment("controller", node_address(1), has_gossip=False)

    def start(node):
        return network.start(
            node.path, "controller", 1, ["--webhook-mode=disabled", f"--port={METRICS_PORT}"], environment, node.wrapper
        )

    def check(_):
        for timeout in STARTUP_TIMEOUT, 5, 5, 5, 5:
            with api.applied(new_object("v1", "Service", "new", spec={"type": "LoadBalancer", "ports": [{"port": 80}]})):
                wait_until(lambda: ingress_addresses(api.get("Service", "new")), "the Service has an address", timeout)
            network.probe(1, "/healthz")
            network.metrics(1)

    limit = smallest_limit(network, path, start, check)
    return {f"Smallest tested limit of a controller with {options.services:,} Services (Mi)": limit}


def evictions(network, path):
    if os.path.isdir(path):  # Upstream's native backend has no BFD.
        return {}
    drops = 0
    with SmallCluster(network, path, bfd_interval=100) as cluster, SmallNode(path, 64, disk_megabytes_per_second=5) as node:
        with network.start_speaker(node.path, 1, wrapper=node.wrapper) as speaker:
            for _ in range(5):
                cluster.wait_for_speaker(speaker)
                drops += cluster.drops_bfd_after_eviction(node)
    return {"BFD failures in 5 evictions of the page cache": drops}


def threads(network, path):
    with SmallCluster(network, path) as cluster, network.start_speaker(path, 1, wrapper=many_cores(384)) as speaker:
        cluster.wait_for_speaker(speaker)
        wait_for_metrics(network)
        return {
            "384 cores: threads": process_status(speaker, "Threads"),
            "384 cores: file descriptors": descriptor_count(speaker),
        }


def on_three_nodes(comparison, *measurements):
    with new_network([1, 2, 3]) as network:
        network.plane.create_pod("controller", "n1", node_address(1), "controller")
        for measure in measurements:
            comparison.alternate(lambda path: measure(network, path), options.rounds)


def burst(path):
    def memory_at_rest(services, seconds):
        network.wait_for_statuses(speaker, "ServiceL2Status", services, timeout=1800)
        # Prometheus scrapes the speaker in the meantime.
        for _ in range(seconds // 30):
            network.metrics(1)
            time.sleep(30)
        return private_mebibytes(speaker)

    with new_network([1]) as network, network.start_speaker(path, 1) as speaker:
        network.create_services(range(200))
        before = memory_at_rest(200, 60)
        network.create_services(range(200, options.burst_services))
        peak = memory_at_rest(options.burst_services, 60)
        network.delete_services(range(200, options.burst_services))
        after = memory_at_rest(200, 300)
    return {
        "Private memory with 200 Services (MiB)": before,
        f"Private memory with {options.burst_services:,} Services (MiB)": peak,
        "Private memory five minutes after all but 200 are deleted (MiB)": after,
    }


PARTS = {
    "limits": lambda comparison: on_three_nodes(comparison, speaker_limit, controller_limit),
    "nodes": lambda comparison: on_three_nodes(comparison, evictions, threads),
    "burst": lambda comparison: comparison.alternate(burst, options.rounds),
}

parser = argparse.ArgumentParser(prog="hack/bench memory", description=__doc__)
parser.add_argument("builds", nargs="+", metavar="NAME=PATH", help="a metallb binary, or a directory with upstream's binaries")
parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS, help="the parts to run (default: all)")
parser.add_argument("--rounds", type=int, default=3, help="the number of runs of each build (default: %(default)s)")
parser.add_argument("--services", type=int, default=10, help="the number of Services for the limits (default: %(default)s)")
parser.add_argument("--burst-services", type=int, default=5000, help="the number of Services in the burst (default: %(default)s)")
parser.add_argument("--samples", action="store_true", help="print the value of each round instead of a table")
options = parser.parse_args()
results = Comparison(options.builds)
for part in options.parts:
    PARTS[part](results)
results.report(f"Median of {options.rounds} rounds", as_samples=options.samples)
