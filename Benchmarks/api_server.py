"""Measures the controller and `status` with an API server that pauses, is behind a load balancer, or is far away.

Usage: hack/bench api-server NAME=PATH...

PATH is a `metallb` binary, or a directory with upstream's `controller`.
"""

import json
import os
import re
import signal
import sys
import time

import yaml

from bulk import store_services
from comparison import Comparison, start_control_plane
from guarantees.proxy import Proxy
from harness import NAMESPACE
from harness.api import API_ERRORS, LOAD_BALANCER_SPEC, metallb_object, new_object
from harness.commands import Background, attempt, run
from harness.control_plane import ControlPlane
from harness.faults import paused
from harness.installation import operator_manifest
from harness.speakers import component_command, component_environment
from harness.waiting import wait_until

SERVICES, NODES = 10_000, 100
POOL = "198.18.0.0/15"
# Wherever it begins between two renewals of the Lease, this pause makes a renewal time out.
PAUSE_SECONDS = 6.1
IDLE_TIMEOUT_SECONDS = 3


def start_controller(plane: ControlPlane, binary: str, kubeconfig: str) -> Background:
    command = [*component_command(binary, "controller"), "--webhook-mode=disabled"]
    return plane.start(
        "controller", command, component_environment("controller", "127.0.0.1", False) | {"KUBECONFIG": kubeconfig}
    )


def count_warnings(process: Background) -> int:
    return process.output.count('"level":"warn')


def measure_pause(binary: str) -> dict[str, float]:
    with start_control_plane(POOL) as plane:
        store_services(plane, dict.fromkeys(range(SERVICES), ""), lambda _: [])
        controller = start_controller(plane, binary, plane.kubeconfig)

        def count_writes() -> int:
            return len(re.findall("address assigned|ipAllocated", controller.output))

        wait_until(lambda: count_writes() > 100, "the controller writes", interval=0.05)
        with paused([plane.api_server.pid]):
            time.sleep(PAUSE_SECONDS)
            before = count_writes()
        start = time.monotonic()
        # The 16 writes that were in flight do not count.
        wait_until(lambda: count_writes() > before + 16, "the writes resume", timeout=300, interval=0.1)
        return {"Pause: time until writes resume (s)": time.monotonic() - start, "Pause: warnings": count_warnings(controller)}


def measure_idle_timeout(binary: str) -> dict[str, float]:
    with start_control_plane(POOL) as plane, Proxy(plane, ["all"], idle_timeout=IDLE_TIMEOUT_SECONDS) as proxy:
        plane.api.apply(
            new_object("v1", "Service", "web", annotations={"metallb.io/address-pool": "new"}, spec=LOAD_BALANCER_SPEC)
        )
        controller = start_controller(plane, binary, plane.write_kubeconfig("proxied", server=proxy.urls["all"]))
        time.sleep(IDLE_TIMEOUT_SECONDS)
        before = count_warnings(controller)
        time.sleep(12 * IDLE_TIMEOUT_SECONDS)
        start = time.monotonic()
        plane.api.apply(metallb_object("IPAddressPool", "new", addresses=["203.0.113.0/24"]))
        plane.api.wait_for_addresses("web")
        return {
            "Idle timeout: time until a new pool is used (s)": time.monotonic() - start,
            "Idle timeout: warnings": count_warnings(controller) - before,
        }


def measure_status(binary: str) -> dict[str, float]:
    if os.path.isdir(binary):
        return {}
    with start_control_plane(POOL) as plane:
        manifest = yaml.load_all(operator_manifest(), yaml.CSafeLoader)
        plane.api.apply(*(item for item in manifest if "Webhook" not in item["kind"] and "Definition" not in item["kind"]))
        plane.api.apply(metallb_object("MetalLB", "metallb"))
        environment = {"OPERATOR_NAMESPACE": NAMESPACE, "CONTROLLER_IMAGE": "metallb:1", "SPEAKER_IMAGE": "metallb:1"}
        operator = plane.start("operator", [binary, "operator", "--port=0"], environment)
        speakers = wait_until(
            lambda: plane.mark_rolled_out("DaemonSet", "speaker", nodes=NODES), "the speakers exist", tolerating=API_ERRORS
        )
        operator.stop(signal.SIGKILL)
        for number in range(NODES):
            address = f"10.1.0.{number + 1}"
            plane.create_node(f"node-{number}", address)
            plane.create_pod(f"speaker-{number}", f"node-{number}", address, workload=speakers)
        plane.network.add_host("remote")
        plane.network.connect("remote", "198.51.100.2/24")
        report = attempt([binary, "status", "--kubeconfig", plane.kubeconfig, "--request-timeout=1m"], netns="/run/netns/remote")
        assert f"{NODES}" in report.stdout, report
        received = json.loads(run("ip -n remote -stats -json link show eth0"))[0]["stats64"]["rx"]["bytes"]
        return {f"status with {NODES} nodes: received (MB)": received / 1e6}


comparison = Comparison(sys.argv[1:])
for measure in measure_pause, measure_idle_timeout, measure_status:
    comparison.alternate(measure, rounds=1)
comparison.print_table("API server")
