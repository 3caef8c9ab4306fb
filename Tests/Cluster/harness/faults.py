"""Faults, as context managers that undo them."""

import contextlib
import datetime
import ipaddress
import itertools
import os
import pathlib
import re
import select
import signal
import socket
from collections.abc import Callable, Collection, Iterator
from typing import TypeVar

from harness.aliases import JSONObject, StrPath
from harness.api import API_ERRORS
from harness.commands import run
from harness.lab import ROUTED, Lab
from harness.traffic import ip_keyword, repeating
from harness.waiting import wait_until

T = TypeVar("T")
Fault = contextlib.AbstractContextManager[None]
# A fault that yields the name of its nftables table.
FilterFault = contextlib.AbstractContextManager[str]


# The priority of an nftables chain.
BEFORE_DESTINATION_NAT = -150
EXCLUSION_LABEL = "node.kubernetes.io/exclude-from-external-load-balancers"
# A free address on the network of `second_network`.
SECOND_ADDRESS = "198.18.0.200"
_table_numbers = itertools.count()


@contextlib.contextmanager
def changed(apply: Callable[[T], object], value: T, original: T) -> Iterator[None]:
    """Calls `apply` with `value`, and with `original` at the end of the block."""
    apply(value)
    try:
        yield
    finally:
        apply(original)


def send(number: int, pids: Collection[int]) -> None:
    assert pids, "the fault matches no process"
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def paused(pids: Collection[int]) -> Fault:
    return changed(lambda number: send(number, pids), signal.SIGSTOP, signal.SIGCONT)


def without_scheduler(lab: Lab) -> Fault:
    """Keeps new Pods pending, so that a deleted speaker expects a replacement that does not start."""
    return paused(lab.processes("control", "kube-scheduler"))


def without_api_server(lab: Lab) -> Fault:
    return paused(lab.processes("control", "kube-apiserver"))


@contextlib.contextmanager
def without_kube_proxy(lab: Lab) -> Iterator[None]:
    """Kills kube-proxy on every node, and pauses the processes that would restart it. Its rules stay."""
    pids = lab.node_processes("kube-proxy")
    parents = [int(re.search(r"PPid:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) for pid in pids]
    with paused(parents):
        send(signal.SIGKILL, pids)
        yield
    for node in lab.nodes:
        lab.wait_for_kube_proxy(node)


@contextlib.contextmanager
def unready(lab: Lab, node: str) -> Iterator[None]:
    """Reports a node's Pod of `web` as not ready. The kubelet is paused, because it would correct that."""
    name = lab.pod_on(node)["metadata"]["name"]

    def set_condition(status):
        lab.api.patch("Pod", name, strategy="strategic-merge", status={"conditions": [{"type": "Ready", "status": status}]})

    with paused(lab.processes(node, "kubelet")), changed(set_condition, "False", "True"):
        yield


@contextlib.contextmanager
def filtering(
    netns: StrPath, hook: str, *rules: str, family: str = "inet", priority: int | str = BEFORE_DESTINATION_NAT
) -> Iterator[str]:
    """Adds nftables rules to a network namespace. Yields the name of their table."""
    table = f"{family} fault{next(_table_numbers)}"
    chain = f"type filter hook {hook} priority {priority}; {'; '.join(rules)};"
    run(["nft", "-f", "-"], netns=netns, input=f"table {table} {{ chain rules {{ {chain} }}; }}\n")
    try:
        yield table
    finally:
        run(["nft", "delete", "table", table], netns=netns)


@contextlib.contextmanager
def filtering_on_nodes(lab: Lab, hook: str, *rules: str, priority: int = BEFORE_DESTINATION_NAT) -> Iterator[dict[str, str]]:
    """Adds the same nftables rules to every node. Yields the name of each node's table."""
    with contextlib.ExitStack() as stack:
        yield {node: stack.enter_context(filtering(lab.netns(node), hook, *rules, priority=priority)) for node in lab.nodes}


def dropping(lab: Lab, *matches: str) -> FilterFault:
    """Drops the matching frames in the switch, whose ports are named after the hosts. The links stay up."""
    return filtering(lab.netns("switch"), "forward", *(f"{match} drop" for match in matches), family="bridge")


def isolated(lab: Lab, node: str) -> FilterFault:
    return dropping(lab, f"iifname {node}", f"oifname {node}")


def anti_spoofing(lab: Lab) -> FilterFault:
    """Lets a node send only from the addresses of itself, its Pods and the pools, like port security with allowed address pairs."""
    matches = []
    for node in lab.nodes:
        own = [source(node, version) for source in (lab.host_address, lab.pod_network) for version in (4, 6)]
        allowed = [*own, *lab.ranges.values(), *ROUTED.values(), "fe80::/10", "::"]
        for keyword, sources in itertools.groupby(sorted(allowed, key=ip_keyword), ip_keyword):
            matches.append(f"iifname {node} {keyword} saddr != {{ {', '.join(sources)} }}")
    return dropping(lab, *matches)


def isolate_for(lab: Lab, node: str, seconds: int) -> None:
    """Isolates a node, and returns afterward. The kernel ends the outage, so a busy machine cannot prolong it."""
    rules = f"""table bridge outage {{
        set ports {{ type ifname; flags timeout; elements = {{ "{node}" timeout {seconds}s }}; }}
        chain forward {{ type filter hook forward priority 0; iifname @ports drop; oifname @ports drop; }}
    }}\n"""
    lab.on("switch", f"nft -f -; sleep {seconds}; nft delete table bridge outage", input=rules)


@contextlib.contextmanager
def shut_down(lab: Lab, node: str) -> Iterator[None]:
    """Stops the kubelet and terminates all containers, as the shutdown of a node does. The network stays up."""
    with paused(lab.processes(node, "kubelet")):
        send(signal.SIGTERM, lab.processes(node, cgroup="/kubepods"))
        yield


@contextlib.contextmanager
def powered_off(lab: Lab, node: str) -> Iterator[None]:
    """Shuts a node down in order. Its network stops as soon as the speaker has exited."""
    with shut_down(lab, node):
        wait_until(lambda: not lab.processes(node, "speaker"), "the speaker exits")
        with isolated(lab, node):
            yield


def hidden_from_kubernetes(lab: Lab, node: str) -> Fault:
    """Renews the Lease of a node, so that Kubernetes does not notice its failure."""

    def renew_lease():
        now = datetime.datetime.now(datetime.UTC).strftime("%FT%T.%fZ")
        lab.api.patch("Lease", node, "kube-node-lease", spec={"renewTime": now})

    return repeating(renew_lease, 2)


def partitioned(lab: Lab, host: str, other: str) -> FilterFault:
    return dropping(lab, f"iifname {host} oifname {other}", f"iifname {other} oifname {host}")


def link_down(lab: Lab, port: str) -> Fault:
    return changed(lambda state: lab.on("switch", f"ip link set {port} {state}"), "down", "up")


def ip_entry(lab: Lab, host: str, kind: str, entry: str) -> Fault:
    """Adds an entry of a kind that `ip` manages, such as `route` or `rule`."""
    return changed(lambda verb: lab.on(host, f"ip {kind} {verb} {entry}"), "add", "delete")


def sysctl(lab: Lab, host: str, name: str, value: str | int) -> Fault:
    original = lab.on(host, ["sysctl", "-n", name]).strip()
    return changed(lambda setting: lab.on(host, ["sysctl", f"{name}={setting}"]), value, original)


def address_on(lab: Lab, host: str, address: str) -> Fault:
    return ip_entry(lab, host, "address", f"{address} dev eth0")


def excluded(lab: Lab, node: str) -> Fault:
    return changed(lambda value: lab.api.patch("Node", node, metadata={"labels": {EXCLUSION_LABEL: value}}), "", None)


def store_invalid_config_map(lab: Lab, item: JSONObject) -> None:
    """Applies the ConfigMap `config` without validation, as happens while the webhook server is unreachable."""

    def select(selector):
        webhooks = [{"name": "configmapvalidationwebhook.metallb.io", "objectSelector": selector}]
        registration = "ValidatingWebhookConfiguration", "metallb-webhook-configuration"
        lab.api.patch(*registration, strategy="strategic-merge", webhooks=webhooks)

    with changed(select, {"matchLabels": {"matches": "nothing"}}, None):
        wait_until(lambda: lab.api.apply(item) or True, "the webhook is skipped", tolerating=API_ERRORS)


def unschedulable(node: str) -> Fault:
    """Keeps new Pods off the node. A speaker that is deleted meanwhile expects no replacement."""
    return changed(lambda taint: run(f"kubectl taint node {node} {taint}"), "fault:NoSchedule", "fault-")


def without_pod_routes(lab: Lab, node: str) -> Fault:
    routes = re.findall(r"(?m)^(\S+/\d+) (via .*)", lab.on(node, "ip route show"))
    blackholes = "\n".join(f"ip route replace blackhole {prefix}" for prefix, _ in routes)
    originals = "\n".join(f"ip route replace {prefix} {next_hop}" for prefix, next_hop in routes)
    return changed(lambda script: lab.on(node, script), blackholes, originals)


def router_edited(lab: Lab, pattern: str, replacement: str) -> Fault:
    """Replaces a regular expression in the BGP settings of the router."""
    root = pathlib.Path(f"/proc/{lab.processes('router', 'bird')[0]}/root")
    start, template, rest = (root / "etc/bird/bird.conf").read_text().partition("template bgp")
    (root / "run/bird/edited.conf").write_text(start + template + re.sub(pattern, replacement, rest))
    return changed(lambda file: lab.birdc(f'configure "{file}"'), "/run/bird/edited.conf", "/etc/bird/bird.conf")


def router_without_ipv6(lab: Lab) -> Fault:
    """Makes the router negotiate only IPv4 routes."""
    return router_edited(lab, r"(?m)^ *ipv6 .*$", "")


def network_unavailable(lab: Lab, node: str) -> Fault:
    def set_condition(status):
        conditions = [{"type": "NetworkUnavailable", "status": status, "reason": "Test"}]
        lab.api.patch("Node", node, strategy="strategic-merge", status={"conditions": conditions})

    return changed(set_condition, "True", "False")


@contextlib.contextmanager
def second_network(lab: Lab, first_host: str = "client") -> Iterator[None]:
    """Connects eth1 of one host and the nodes to a network that gossip does not use. The switch ports are named HOST-eth1."""
    with contextlib.ExitStack() as cleanup:
        lab.on("switch", "ip link add name second up type bridge")
        cleanup.callback(lab.on, "switch", "ip link delete second")
        for number, host in enumerate([first_host, *lab.nodes]):
            peer = f"name eth1 address 02:4c:42:00:02:{number:02x} netns {lab.netns(host)}"
            lab.on("switch", f"ip link add name {host}-eth1 master second up type veth peer {peer}")
            cleanup.callback(lab.on, "switch", f"ip link delete {host}-eth1")
            lab.on(host, f"ip address add 198.18.0.{number + 1}/24 dev eth1; ip link set eth1 up")
        yield


@contextlib.contextmanager
def learning_gateway(addresses: Collection[str]) -> Iterator[None]:
    """Makes the client learn addresses as Cisco ACI does: from ARP, from NDP, and from the source of every packet.

    The latest frame wins, and the entries do not expire.
    """
    names = {ipaddress.ip_address(address).packed: address for address in addresses}
    entries = {}

    def sender(frame):
        if frame[12:14] == b"\x86\xdd":
            is_advertisement = frame[20] == socket.IPPROTO_ICMPV6 and frame[54] == 136
            return frame[62:78] if is_advertisement else frame[22:38]
        return {b"\x08\x00": frame[26:30], b"\x08\x06": frame[28:32]}.get(frame[12:14])

    def learn():
        latest = {}
        select.select([link], [], [], 0.2)
        with contextlib.suppress(BlockingIOError):
            while frame := link.recv(128, socket.MSG_DONTWAIT):
                if address := names.get(sender(frame)):
                    latest[address] = frame[6:12].hex(":")
        for address, mac in latest.items() - entries.items():
            run(["ip", "neighbour", "replace", address, "lladdr", mac, "dev", "eth0", "nud", "permanent"])
        entries.update(latest)

    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as link:
        link.bind(("eth0", 3))  # ETH_P_ALL
        try:
            with repeating(learn, 0):
                yield
        finally:
            for address in entries:
                run(["ip", "neighbour", "delete", address, "dev", "eth0"])
