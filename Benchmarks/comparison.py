"""What the benchmarks share: a control plane without kubelets, upstream's installation, and a table that compares several builds."""

import json
import os
import re
import statistics
import sys
import time

from harness import NAMESPACE, UPSTREAM, guide
from harness.api import metallb_object
from harness.commands import run
from harness.control_plane import ControlPlane
from harness.installation import Installation
from harness.speakers import create_configuration, process_status
from harness.upstream_images import import_upstream_images

# The names of the builds whose results are published.
OURS = "This project"
THEIRS = "Upstream"


def start_control_plane(addresses):
    """Returns a control plane with the CRDs, the gossip key, and a pool named "pool" that is advertised in layer 2."""
    # The CPU time of the API server is one of the results, so it keeps Go's default settings.
    plane = ControlPlane(lan="198.51.100.1/24", gogc=100)
    create_configuration(plane, addresses)
    return plane


class UpstreamChart(Installation):
    """Upstream's Helm chart with its default values, apart from the BGP backend."""

    speaker_labels = "app.kubernetes.io/component=speaker"
    speaker_workload = "daemonset/metallb-speaker"

    def __init__(self, lab, uses_frr_k8s):
        self.attach(lab, "upstream")
        import_upstream_images(lab)
        run(guide.commands("docs/installation/helm.md", "Create the namespace"))
        run(f"helm install metallb {UPSTREAM}/chart -n {NAMESPACE} --set frrk8s.enabled={json.dumps(uses_frr_k8s)}")
        self.wait_for_pods()


class UpstreamOperator(Installation):
    """Upstream's operator from its manifest, with the native BGP backend."""

    def __init__(self, lab):
        self.attach(lab, "upstream")
        import_upstream_images(lab)
        self.apply_manifest((UPSTREAM / "operator/metallb-operator.yaml").read_text())
        self.api.wait_for_webhook("MetalLB")
        self.api.apply(metallb_object("MetalLB", "metallb", bgpBackend="native"))
        run(f"kubectl -n {NAMESPACE} wait --for=condition=Available metallb/metallb --timeout=4m")
        self.wait_for_pods()


def cpu_clock(pid):
    # This is the clock that clock_getcpuclockid(3) returns. The times in /proc have a resolution of only 10 ms.
    return time.clock_gettime(~pid << 3 | 2)


def cpu_seconds(*processes):
    return sum(cpu_clock(process.pid) for process in processes)


def memory_mebibytes(process, field):
    return process_status(process, field) / 1024


def private_mebibytes(process):
    return memory_mebibytes(process, "RssAnon")


def write_results(file, results):
    # Each list of values takes one line.
    text = json.dumps(results, indent=2)
    file.write_text(re.sub(r"\[\n[^]]*]", lambda match: json.dumps(json.loads(match[0])), text) + "\n")


class Comparison:
    """Collects the results of several builds, which are given as NAME=PATH."""

    def __init__(self, builds):
        self.paths = {name: os.path.abspath(path) for name, path in (build.split("=", 1) for build in builds)}
        self.rows = {}

    def alternate(self, measure, rounds, names=None):
        """Calls `measure` with each path in turn. It returns a dictionary from the titles of rows to values."""
        for name in list(self.paths if names is None else names) * rounds:
            for row, value in measure(self.paths[name]).items():
                self.add(name, row, value)

    def add(self, name, row, value):
        print(f"{name}: {row}: {value:.2f}", file=sys.stderr, flush=True)
        self.rows.setdefault(row, {}).setdefault(name, []).append(value)

    def report(self, title: str, as_samples: bool) -> None:
        """Prints the table, or the name of the build, the row and the value of each round, separated by tabs."""
        if not as_samples:
            self.print_table(title)
            return
        for row, builds in self.rows.items():
            for name, values in builds.items():
                for value in values:
                    print(name, row, value, sep="\t")

    def print_table(self, title):
        """Prints the median of each result."""
        print(f"| {title} | {' | '.join(self.paths)} |")
        print("| --- " * (len(self.paths) + 1) + "|")
        for row, values in self.rows.items():
            print(
                f"| {row} |",
                " | ".join(f"{statistics.median(values[name]):.2f}" if name in values else "not run" for name in self.paths),
                "|",
            )
