"""What the tests on emulated machines and on OVN share."""

import contextlib
import functools
import json
import re

from harness import NAMESPACE
from harness.api import API_ERRORS, LOAD_BALANCER_SPEC, metallb_object, new_object
from harness.commands import CommandError, run
from harness.traffic import connect, ip_version
from harness.waiting import wait_until

FEATURES = "METALLB_ICMP_REPLIES=Enabled METALLB_RETURN_PATHS=Enabled"
CONTROLLER = f"metallb controller --namespace {NAMESPACE} --webhook-mode disabled --port 9121 --health-probe-port 17473"
NODE_1 = {"matchLabels": {"kubernetes.io/hostname": "node-1"}}

# Emulation is slow, so this timeout only ends a test that would never pass.
eventually = functools.partial(wait_until, timeout=300, interval=0.5, tolerating=(CommandError, OSError, *API_ERRORS))


def speaker_command(node, address):
    gossip = f"--ml-labels component=speaker --ml-bindaddr {address} --ml-secret-key-path gossip"
    return f"metallb speaker --namespace {NAMESPACE} --node-name {node} --pod-name {node} {gossip}"


def has_received_probes(ruleset):
    """Returns whether the output of `nft list` shows that the probes of connection handover arrive on every link."""
    counts = re.findall(r"counter probes-\w+ {\s+packets (\d+)", ruleset)
    return counts and all(int(count) > 1 for count in counts)


def advertise(api, name, **spec):
    """Advertises a pool in layer 2, from node-1 if possible."""
    preferences = [{"weight": 1, "preference": NODE_1}]
    api.apply(metallb_object("L2Advertisement", name, ipAddressPools=[name], preferredNodeSelectors=preferences, **spec))


def create_service(plane, name, addresses, pod_addresses, node, ports):
    """Creates a load balancer with its own pool and one endpoint for each address. `ports` maps ports to target ports."""
    # The spare addresses keep the pool from being reported as exhausted.
    ranges = [f"{address}/{126 if ':' in address else 30}" for address in addresses]
    plane.api.apply(metallb_object("IPAddressPool", name, addresses=ranges))
    for pod in pod_addresses[: len(addresses)]:
        plane.create_endpoint(name, pod, node, [{"name": f"tcp-{port}", "port": target} for port, target in ports.items()])
    spec = LOAD_BALANCER_SPEC | {
        "ipFamilies": [f"IPv{ip_version(address)}" for address in addresses],
        "ipFamilyPolicy": "RequireDualStack" if len(addresses) == 2 else "SingleStack",
        "ports": [{"name": f"tcp-{port}", "port": port, "targetPort": target} for port, target in ports.items()],
    }
    plane.api.apply(new_object("v1", "Service", name, annotations={"metallb.io/loadBalancerIPs": ",".join(addresses)}, spec=spec))


def cached_mac(address):
    return next((entry.get("lladdr", "") for entry in json.loads(run(["ip", "-json", "neighbour", "show", address]))), "")


def exchange(connection):
    connection.sendall(b"x")
    return connection.recv(64).decode()


def wait_for_icmp_replies(addresses):
    def is_refused(address):
        with contextlib.suppress(ConnectionRefusedError), connect(address, 81, 2):
            return False
        return True

    for address in addresses:
        eventually(lambda: run(f"ping -c 1 -W 2 {address}"), f"{address} replies to ping")
        eventually(lambda: is_refused(address), f"{address} refuses connections to a closed port")
