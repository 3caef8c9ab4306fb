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
from harness import NAMESPACE
from harness.api import ingress_addresses, metallb_object, new_object
from harness.commands import CommandError, run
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
        for _ in range(5):
            cluster.exercise()

    with SmallCluster(network, path) as cluster:
        limit = smallest_limit(network, path, lambda node: network.start_speaker(node.path, 1, wrapper=node.wrapper), check)
    return {"Smallest tested limit of a speaker with 10 Services (Mi)": limit}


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

    return {"Smallest tested limit of a controller with 10 Services (Mi)": smallest_limit(network, path, start, check)}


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


def measure_nodes(comparison):
    with new_network([1, 2, 3]) as network:
        network.plane.create_pod("controller", "n1", node_address(1), "controller")
        for measure in speaker_limit, controller_limit, evictions, threads:
            comparison.alternate(lambda path: measure(network, path), options.rounds)


def start_separate_speaker(network, path, node):
    """Starts a speaker that has its own namespace, announces all Services, and cannot see the other speakers."""
    namespace = f"n{node}"
    pod = network.api.get("Pod", f"speaker-{node}", NAMESPACE)
    objects = [
        new_object("v1", "Pod", f"speaker-{node}", labels=pod["metadata"]["labels"], spec=pod["spec"]),
        metallb_object("IPAddressPool", "pool", addresses=[POOL]),
        metallb_object("L2Advertisement", "pool", nodeSelectors=[{"matchLabels": {"kubernetes.io/hostname": f"n{node}"}}]),
    ]
    for item in objects:
        item["metadata"]["namespace"] = namespace
    network.api.apply(new_object("v1", "Namespace", namespace), *objects)
    network.api.patch("Pod", f"speaker-{node}", namespace, status=pod["status"])
    run(f"bridge link set dev n{node}-eth0 isolated on")
    return network.start_speaker(path, node, ["--namespace", namespace])


def measure_burst(comparison):
    """Runs all rounds at the same time, because most of a round is waiting."""
    names = dict(enumerate(list(comparison.paths) * options.rounds, 1))
    with new_network(names) as network:
        speakers = {node: start_separate_speaker(network, comparison.paths[name], node) for node, name in names.items()}

        def status_count():
            for speaker in speakers.values():
                speaker.require_running()
            page = network.api.request("GET", network.api.path("ServiceL2Status", namespace=""), limit=1)
            return len(page["items"]) + page["metadata"].get("remainingItemCount", 0)

        def record(title, services, seconds):
            wait_until(lambda: status_count() == services * len(speakers), f"{services} Services are announced", 1800, interval=5)
            # Prometheus scrapes the speakers in the meantime.
            for _ in range(seconds // 30):
                for node in speakers:
                    network.metrics(node)
                time.sleep(30)
            for node, speaker in speakers.items():
                comparison.add(names[node], f"Private memory {title} (MiB)", private_mebibytes(speaker))

        network.create_services(range(200))
        record("with 200 Services, before a burst", 200, 60)
        network.create_services(range(200, options.services))
        record(f"with {options.services:,} Services", options.services, 60)
        network.delete_services(range(200, options.services))
        record("five minutes after all but 200 are deleted", 200, 300)


PARTS = {"nodes": measure_nodes, "burst": measure_burst}

parser = argparse.ArgumentParser(prog="hack/bench memory", description=__doc__)
parser.add_argument("builds", nargs="+", metavar="NAME=PATH", help="a metallb binary, or a directory with upstream's binaries")
parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS, help="the parts to run (default: all)")
parser.add_argument("--rounds", type=int, default=3, help="the number of runs of each build (default: %(default)s)")
parser.add_argument("--services", type=int, default=5000, help="the number of Services in the burst (default: %(default)s)")
options = parser.parse_args()
results = Comparison(options.builds)
for part in options.parts:
    PARTS[part](results)
results.print_table(f"Median of {options.rounds} rounds")
