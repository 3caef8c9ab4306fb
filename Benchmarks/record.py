"""Measures the published comparison with upstream, and saves the result of every round in Benchmarks/results.json.

Run it with `hack/bench record`, on an idle machine and with METALLB_UPSTREAM set. The file is saved after each benchmark. Its other
benchmarks are kept only if they were measured on the same day with the same versions and product code.
"""

import argparse
import concurrent.futures
import contextlib
import gzip
import json
import math
import os
import pathlib
import re
import subprocess
import sys
import time
import traceback

from comparison import OURS, THEIRS, UpstreamChart, UpstreamOperator, write_results
from harness import BINARIES, NAMESPACE, ROOT, UPSTREAM, faults
from harness.commands import is_isolated, run
from harness.installation import Installation
from harness.lab import Lab
from harness.traffic import Requests, Streams

THEIRS_WITH_FRR_K8S = "Upstream with frr-k8s"
BUILDS = [f"{OURS}={BINARIES}/metallb", f"{THEIRS}={UPSTREAM}"]


def output(*command):
    return run(command, timeout=None).strip()


def samples(*command):
    """Runs a benchmark that prints one sample per line, with tabs between the fields."""
    return [line.split("\t") for line in output("hack/lib/isolate", *command).splitlines() if "\t" in line]


def on_labs(measure_lab):
    """Measures each implementation on a new lab, with the default timers of MetalLB and Kubernetes."""
    installers = {OURS: Installation, THEIRS: UpstreamOperator, THEIRS_WITH_FRR_K8S: lambda lab: UpstreamChart(lab, True)}
    for name, install in installers.items():
        with Lab() as lab, lab.as_client():
            installation = install(lab)
            services = installation.serve(bgp_policy="Cluster", holdTime=None, extensions=None)
            for row, value in measure_lab(installation, services):
                yield name, row, value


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
    count = 100 if options.smoke else count
    return samples(f"{BINARIES}/workload-benchmark", name, "--samples", count, f"--rounds={options.rounds}")


def script(name: str, *arguments: str, rounds: int | None = None) -> list[list[str]]:
    return samples(sys.executable, f"Benchmarks/{name}.py", "--samples", f"--rounds={rounds or options.rounds}", *arguments)


def burst():
    """Runs all rounds at the same time, each on its own control plane, because most of a round is waiting."""
    arguments = ["--parts=burst", *(["--burst-services=300"] if options.smoke else [])]
    builds = BUILDS * options.rounds
    with concurrent.futures.ThreadPoolExecutor(len(builds)) as pool:
        for result in pool.map(lambda build: script("memory", build, *arguments, rounds=1), builds):
            yield from result


def installation_memory(installation, _):
    time.sleep(60)
    pods = installation.api.list("Pod", NAMESPACE)
    containers = [(pod, index) for pod in pods for index in range(len(pod["spec"]["containers"]))]
    statuses = ""
    for pod, index in containers:
        processes = installation.lab.pod_processes(pod, index)
        assert processes, f"a container of {pod['metadata']['name']} is not running"
        for pid in processes:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # FRR's scripts start short-lived processes.
                statuses += pathlib.Path(f"/proc/{pid}/status").read_text()
    yield "Pods", len(pods)
    yield "Containers", len(containers)
    for row, field in ("Private memory (MiB)", "RssAnon"), ("Resident memory (MiB)", "VmRSS"):
        yield row, sum(map(int, re.findall(rf"{field}:\s+(\d+)", statuses))) / 1024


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


def owner_shutdown(lab, address):
    lab.api.patch("Service", "web", spec={"externalTrafficPolicy": "Local"})
    time.sleep(10)
    node = lab.wait_for_default_owner(address)
    with Requests([address], connect_timeout=0.5, timeout=0.5) as requests, faults.shut_down(lab, node):
        requests.wait_for_recovery(120)
        yield "Policy Local, the owner's kubelet and containers stop: seconds of failed connections", round(requests.outage(), 2)


def failover(installation, services):
    yield from speaker_restarts(installation, services)
    yield from owner_shutdown(installation.lab, services.address)


BENCHMARKS = {
    "size": size,
    "rest": rest,
    "speaker": lambda: workload("speaker", 5000),
    "limits": lambda: script("memory", *BUILDS, "--parts=limits"),
    "nodes": lambda: script("memory", *BUILDS, "--parts=nodes"),
    "burst": burst,
    "installation": lambda: on_labs(installation_memory),
    "failover": lambda: on_labs(failover),
    "recovery": lambda: script("recovery"),
    "changes": lambda: script("changes", *(["--sizes=10", "--count=1"] if options.smoke else [])),
    "backlog": lambda: workload("backlog", 2000),
    "bgp-services": lambda: workload("bgp-services", 1000),
    "bgp": lambda: workload("bgp", 100_000),
}


def describe_environment():
    return {
        "date": time.strftime("%F"),
        "version": output(f"{BINARIES}/metallb", "--version"),
        "commit": output("git", "log", "-1", "--format=%h", "Sources", "Package.resolved", ":!Sources/Development"),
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


def save(environment, name, rows):
    file = ROOT / (".build/smoke-results.json" if options.smoke else "Benchmarks/results.json")
    results = {"environment": environment, "benchmarks": {}}
    if file.exists() and (earlier := json.loads(file.read_text()))["environment"] == environment:
        results = earlier
    results["benchmarks"][name] = rows
    write_results(file, results)


def main():
    assert is_isolated(), "run this script as root, with hack/bench"
    os.chdir(ROOT)
    environment = describe_environment()
    failures = []
    for name in options.benchmarks:
        print(f"== {time.strftime('%T')} {name}", flush=True)
        try:
            save(environment, name, measure(name))
        except Exception:
            traceback.print_exc()
            failures.append(name)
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
parser.add_argument("--rounds", type=int, default=3, help="number of rounds of the benchmarks that have several (default: 3)")
parser.add_argument(
    "--smoke", action="store_true", help="test the benchmarks with small sizes, and write to .build/smoke-results.json"
)
options = parser.parse_args()
if options.smoke:
    options.rounds = 1
if not UPSTREAM:
    parser.error("set METALLB_UPSTREAM to the directory that hack/lib/upstream creates")
main()
