"""Measures the published comparison with upstream, and saves the result of every round in Benchmarks/results.json.

Run it with `hack/bench record`, on an idle machine and with METALLB_UPSTREAM set. The file is saved after each benchmark. Its other
benchmarks are kept only if they were measured on the same day with the same versions.
"""

import argparse
import contextlib
import gzip
import itertools
import json
import math
import os
import pathlib
import re
import subprocess
import sys
import time
import traceback

from harness import BINARIES, ROOT, UPSTREAM, faults
from harness.commands import is_isolated, run
from harness.installation import Installation
from harness.lab import Lab
from harness.traffic import Requests, Streams

OURS, THEIRS = "This project", "Upstream"


def output(*command):
    return run(command, timeout=None).strip()


# Each benchmark yields samples of the form (implementation, row, value). The name of a row can end with a unit in parentheses.


def size():
    stripped = f"{os.environ['TMPDIR']}/speaker"
    output("strip", "-o", stripped, f"{UPSTREAM}/speaker")
    for name, path in (OURS, f"{BINARIES}/metallb"), (THEIRS, stripped):
        binary = pathlib.Path(path).read_bytes()
        yield name, "Size (MB)", len(binary) / 1e6
        yield name, "Compressed with gzip (MB)", len(gzip.compress(binary, 6)) / 1e6


def rest():
    """Runs a cluster for each implementation. Both start each step at the same time."""
    command = [
        "hack/lib/isolate",
        sys.executable,
        "Benchmarks/rest.py",
        "--lockstep",
        "--services=10",
        *(["--seconds=4", "--pods=10"] if options.smoke else []),
    ]
    processes = {
        name: subprocess.Popen([*command, f"{name}={path}"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        for name, path in ((OURS, f"{BINARIES}/metallb"), (THEIRS, UPSTREAM))
    }
    try:
        while all(lines := [process.stdout.readline() for process in processes.values()]):
            for (name, process), line in zip(processes.items(), lines):
                yield from ((name, row, value) for row, value in json.loads(line).items())
                print(file=process.stdin, flush=True)
    finally:
        for process in processes.values():
            process.communicate()
    if any(process.returncode for process in processes.values()):
        raise RuntimeError("rest.py failed")


def workload(name, count):
    arguments = ["100", "--rounds=1"] if options.smoke else [str(count), f"--rounds={options.rounds}"]
    text = output("hack/lib/isolate", f"{BINARIES}/workload-benchmark", name, "--samples", *arguments)
    return [line.split("\t") for line in text.splitlines() if "\t" in line]


def speaker_restarts(installation, services):
    with contextlib.ExitStack() as stack:
        loads = {}
        for mode, address in ("Layer 2", services.address), ("BGP", services.routed[0]):
            streams = stack.enter_context(Streams([address], 200, slow=mode == "BGP"))
            loads[mode] = streams, stack.enter_context(Requests([address], connect_timeout=5))
        installation.roll_speakers()
        for node in installation.lab.nodes:
            installation.crash_speaker(node)
        time.sleep(30)
        for mode, (streams, requests) in loads.items():
            yield f"{mode}, all speakers restart and are killed: connections reset, of 200", streams.broken().total()
            yield f"{mode}, all speakers restart and are killed: failed connections", len(requests.failures())


def node_failures(lab, address):
    with faults.isolated(lab, node := lab.wait_for_default_owner(address)):
        yield "The owner crashes: seconds until another node has the address", round(lab.seconds_until_move(address, node), 2)
    lab.api.patch("Service", "web", spec={"externalTrafficPolicy": "Local"})
    time.sleep(10)
    lab.wait_for_default_owner(address)
    with Requests([address], connect_timeout=0.5, timeout=0.5) as requests, faults.shut_down(lab, node):
        requests.wait_for_recovery(120)
        yield "Policy Local, the owner's kubelet and containers stop: seconds of failed connections", round(requests.outage(), 2)


def failover():
    """Uses the default timers of MetalLB and Kubernetes."""
    for name, implementation in (OURS, "ours"), (THEIRS, "upstream"):
        with Lab() as lab, lab.as_client():
            installation = Installation(lab, implementation)
            services = installation.serve(bgp_policy="Cluster", holdTime=None, extensions=None)
            for row, value in itertools.chain(speaker_restarts(installation, services), node_failures(lab, services.address)):
                yield name, row, value


BENCHMARKS = {
    "size": size,
    "rest": rest,
    "speaker": lambda: workload("speaker", 5000),
    "failover": failover,
    "backlog": lambda: workload("backlog", 2000),
    "bgp-services": lambda: workload("bgp-services", 1000),
    "bgp": lambda: workload("bgp", 100_000),
}


def describe_environment():
    return {
        "date": time.strftime("%F"),
        "version": output(f"{BINARIES}/metallb", "--version"),
        "upstream": options.upstream_name,
        "kubernetes": output("kube-apiserver", "--version").split()[-1],
        "bird": run("bird --version 2>&1").split()[-1],
        "gobgp": output("gobgpd", "--version").split()[-1],
        "cores": len(os.sched_getaffinity(0)),
        "architecture": os.uname().machine,
    }


def measure(name):
    """Returns the values of each row by implementation. The value of a round that timed out is None."""
    rows = {}
    for implementation, row, text in BENCHMARKS[name]():
        value = round(float(text), 4)
        print(f"{implementation}: {row}: {value}", flush=True)
        rows.setdefault(row, {}).setdefault(implementation, []).append(value if math.isfinite(value) else None)
    if not rows:
        raise RuntimeError(f"{name} reported no results")
    return rows


def main():
    assert is_isolated(), "run this script as root, with hack/bench"
    os.chdir(ROOT)
    file = ROOT / (".build/smoke-results.json" if options.smoke else "Benchmarks/results.json")
    results = {"environment": describe_environment(), "benchmarks": {}}
    if file.exists() and (earlier := json.loads(file.read_text()))["environment"] == results["environment"]:
        results = earlier
    failures = []
    for name in options.benchmarks:
        print(f"== {time.strftime('%T')} {name}", flush=True)
        try:
            results["benchmarks"][name] = measure(name)
        except Exception:
            traceback.print_exc()
            failures.append(name)
            continue
        # Each list of values takes one line.
        file.write_text(
            re.sub(r"\[\n[^]]*]", lambda match: json.dumps(json.loads(match[0])), json.dumps(results, indent=2)) + "\n"
        )
    if failures:
        sys.exit(f"error: these benchmarks failed: {' '.join(failures)}")


parser = argparse.ArgumentParser(
    prog="hack/bench record", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
)
parser.add_argument("--benchmarks", nargs="+", choices=BENCHMARKS, default=BENCHMARKS, help="benchmarks to run (default: all)")
parser.add_argument(
    "--upstream-name",
    default=pathlib.Path(UPSTREAM or "").name,
    metavar="TEXT",
    help="description of upstream's build (default: the name of its directory)",
)
parser.add_argument(
    "--rounds", type=int, default=3, help="number of rounds of speaker, backlog, bgp-services and bgp (default: 3)"
)
parser.add_argument(
    "--smoke", action="store_true", help="test the benchmarks with small sizes, and write to .build/smoke-results.json"
)
options = parser.parse_args()
if not UPSTREAM:
    parser.error("set METALLB_UPSTREAM to a directory with upstream's controller and speaker binaries")
main()
