#!/usr/bin/env python3
"""Measures the published comparison with upstream, and saves the result of every round in Benchmarks/results.json.

Run it with `hack/bench record`, on an idle machine and with METALLB_UPSTREAM set. The file is saved after each benchmark. Its other
benchmarks are kept only if they were measured on the same day with the same versions.
"""
import argparse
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

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "Tests/EndToEndTests"))
import handover as lab  # noqa: E402
from comparison import require_isolation  # noqa: E402
from lab_cluster import ROOT, UPSTREAM, add_lab_options, cluster, install  # noqa: E402

OURS, THEIRS = "This project", "Upstream"


def output(*command):
    try:
        return subprocess.check_output(command, text=True).strip()
    except subprocess.CalledProcessError as error:
        print(error.output, file=sys.stderr)
        raise


# Each benchmark yields samples of the form (implementation, row, value). The name of a row can end with a unit in parentheses.

def size():
    stripped = f"{os.environ['TMPDIR']}/speaker"
    output("strip", "-o", stripped, f"{UPSTREAM}/speaker")
    for name, path in (OURS, f"{options.binaries}/metallb"), (THEIRS, stripped):
        binary = pathlib.Path(path).read_bytes()
        yield name, "Size (MB)", len(binary) / 1e6
        yield name, "Compressed with gzip (MB)", len(gzip.compress(binary, 6)) / 1e6


def rest():
    """Runs a cluster for each implementation. Both start each step at the same time."""
    command = ["hack/isolate", "Benchmarks/rest.py", "--lockstep", "--services=10", *(["--seconds=4", "--pods=10"] if options.smoke else [])]
    processes = {name: subprocess.Popen([*command, f"{name}={path}"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
                 for name, path in ((OURS, f"{options.binaries}/metallb"), (THEIRS, UPSTREAM))}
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
    text = output("hack/isolate", f"{options.binaries}/workload-benchmark", name, "--samples", *arguments)
    return [line.split("\t") for line in text.splitlines() if "\t" in line]


def failover():
    scenarios = {OURS: ["speaker_restarts", "crash", "containers_stop"], THEIRS: ["speaker_restarts", "crash"]}
    for name in scenarios:
        with cluster(options):
            install(is_upstream=name == THEIRS, creates_pools=False)
            lab.run(r"""sed "s/192.0.2.240-192.0.2.250/$ADDRESSES/" samples/ipaddresspool.yaml | kubectl apply -f -
                sed '/image: /a\        resources: {requests: {cpu: 200m}}' samples/service.yaml | kubectl apply -f -""")
            for scenario in scenarios[name]:
                for line in output("Tests/EndToEndTests/disruptions.py", scenario).splitlines():
                    row, value, _goal = line.split("\t")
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
    return {"date": time.strftime("%F"), "version": output(f"{options.binaries}/metallb", "--version"), "upstream": options.upstream_name,
            "kubernetes": output(f"{options.kubernetes}/kube-apiserver", "--version").split()[-1],
            "bird": lab.run("bird --version 2>&1").split()[-1], "gobgp": output("gobgpd", "--version").split()[-1],
            "cores": len(os.sched_getaffinity(0)), "architecture": os.uname().machine}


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
    require_isolation()
    os.chdir(ROOT)
    os.environ["KUBEBUILDER_ASSETS"] = str(options.kubernetes)
    file = ROOT / (".build/smoke-results.json" if options.smoke else "Benchmarks/results.json")
    results = {"environment": describe_environment(), "benchmarks": {}}
    if file.exists() and (earlier := json.loads(file.read_text()))["environment"] == results["environment"]:
        results = earlier
    failures = []
    for name in options.benchmarks:
        print(f"== {time.strftime('%T')} {name}", flush=True)
        try:
            results["benchmarks"][name] = measure(name)
        except (Exception, SystemExit):
            traceback.print_exc()
            failures.append(name)
            continue
        # Each list of values takes one line.
        file.write_text(re.sub(r"\[\n[^]]*]", lambda match: json.dumps(json.loads(match[0])), json.dumps(results, indent=2)) + "\n")
    if failures:
        sys.exit(f"error: these benchmarks failed: {' '.join(failures)}")


parser = argparse.ArgumentParser(prog="hack/bench record", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
add_lab_options(parser, benchmarks=list(BENCHMARKS))
parser.add_argument("--upstream-name", default=pathlib.Path(UPSTREAM or "").name, metavar="TEXT",
                    help="description of upstream's build (default: the name of its directory)")
parser.add_argument("--rounds", type=int, default=3, help="number of rounds of speaker, backlog, bgp-services and bgp (default: 3)")
parser.add_argument("--smoke", action="store_true", help="test the benchmarks with small sizes, and write to .build/smoke-results.json")
options = parser.parse_args()
if not UPSTREAM:
    parser.error("set METALLB_UPSTREAM to a directory with upstream's controller and speaker binaries")
main()
