#!/usr/bin/env python3
"""Measures how much traffic an everyday event costs on the lab.

Run it in the client's network namespace after the quick start, with the variables CLIENT and ADDRESSES that Shell.swift
describes. Prints one line per measurement: its name, its value and its goal, separated by tabs.
"""
import argparse
import concurrent.futures
import contextlib
import ipaddress
import itertools
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import threading
import time

import connections
from faults import (SECOND_ADDRESS, NodeWarnings, advertised_pool, applied, capturing, dropping, filtering, isolated, named, paused,
                    processes, recording, second_network, send, without_api_server)
from handover import NODES, apply, namespace, node_of, on, run, wait_until_serving
from monitoring import Prometheus

ADDRESS = os.environ["ADDRESSES"].split("-")[0]
STREAMS = 200


def report(name, value, goal):
    print(name, round(value, 2), goal, sep="\t", flush=True)


def wait_until(condition, limit=90):
    """Returns the number of seconds until the condition holds."""
    start = time.monotonic()
    while not condition():
        if time.monotonic() - start > limit:
            sys.exit(f"timed out after {limit} s at line {condition.__code__.co_firstlineno}")
        time.sleep(0.02)
    return time.monotonic() - start


def fetch(address=ADDRESS, timeout=0.5):
    with contextlib.suppress(OSError), socket.create_connection((address, 80), timeout) as connection:
        connection.sendall(b"GET / HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n")
        return connection.recv(64).startswith(b"HTTP/1.1 200")
    return False


def fetch_with_arp(address=ADDRESS):
    run(f"ip neighbour flush to {address}")
    return fetch(address, timeout=0.2)


def mac_address():
    entries = json.loads(run(f"ip -json neighbour show {ADDRESS}"))
    return entries[0].get("lladdr") if entries else None


def owner():
    wait_until(fetch_with_arp)
    mac = mac_address()
    return next(node for node in NODES if mac in on(node, "ip link show eth0"))


def settle():
    run("""kubectl wait nodes --all --for=condition=Ready --timeout=2m
        kubectl -n metallb-system rollout status daemonset/speaker --timeout=2m
        kubectl rollout status deployment/web --timeout=2m""")
    wait_until(fetch)
    time.sleep(10)  # Lets the speakers finish handing addresses back.


@contextlib.contextmanager
def counting_resets(name, address=ADDRESS, path="/stream", reports_failures=False):
    """Keeps streams open during the event, and reports how many of them broke."""
    command = [pathlib.Path(__file__).with_name("load.py"), address, str(STREAMS), path]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as load:
        try:
            wait_until(lambda: json.loads(load.stdout.readline())["streams"] == STREAMS)
            yield
            time.sleep(31)  # load.py counts a silent stream as broken after 30 seconds.
        finally:
            load.terminate()
        counts = json.loads(load.stdout.readlines()[-1])
        report(f"{name}: connections reset, of {STREAMS}", counts["broken"], 0)
        if reports_failures:
            report(f"{name}: failed connections", counts["failed"], 0)


@contextlib.contextmanager
def timing_failures(name, goal):
    """Opens 20 connections per second during the event, and reports the time from the first failure to the last."""
    attempts, done = [], threading.Event()
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        def connect():
            while not done.wait(0.05):
                attempts.append((time.monotonic(), pool.submit(fetch)))

        def has_recovered():
            recent = attempts[-140:-20]
            return len(recent) == 120 and all(result.done() and result.result() for _, result in recent)

        pool.submit(connect)
        try:
            yield has_recovered
        finally:
            done.set()
    failures = [start for start, result in attempts if not result.result()]
    report(f"{name}: seconds of failed connections", failures[-1] - failures[0] + 0.05 if failures else 0, goal)


def spread_pods():
    """Runs one Pod on each node."""
    spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule",
              "labelSelector": {"matchLabels": {"app": "web"}}, "matchLabelKeys": ["pod-template-hash"]}
    patch = {"spec": {"replicas": len(NODES), "template": {"spec": {"topologySpreadConstraints": [spread]}}}}
    run(f"kubectl patch deployment web -p '{json.dumps(patch)}'")


@contextlib.contextmanager
def policy_local():
    """Runs one Pod on each node, behind a Service with externalTrafficPolicy: Local."""
    spread_pods()
    run("""kubectl patch service web -p '{"spec":{"externalTrafficPolicy":"Local"}}'""")
    settle()
    yield
    run("""kubectl patch service web -p '{"spec":{"externalTrafficPolicy":"Cluster"}}'""")


def no_health_port():
    def restart_speakers():
        old = {pid for node in NODES for pid in named(node, "speaker")}
        run("kubectl -n metallb-system delete pods -l component=speaker --wait=false")
        current = lambda: {pid for node in NODES for pid in named(node, "speaker")}
        wait_until(lambda: len(current() - old) == len(NODES))
        seconds = wait_until(fetch_with_arp)
        settle()
        return seconds

    # The shell that restarts kube-proxy is paused. The rules stay in the kernel.
    with paused([pid for node in NODES for pid in named(node, "bash")]):
        send(signal.SIGKILL, [pid for node in NODES for pid in named(node, "kube-proxy")])
        without = restart_speakers()
    time.sleep(5)
    report("Nothing listens on port 10256: additional seconds until new speakers reply", max(without - restart_speakers(), 0), 1)


def short_outages():
    for seconds in (1, 2, 3):
        node = owner()
        with counting_resets(f"The switch drops the owner's frames for {seconds} s"):
            with isolated(node):
                time.sleep(seconds - 0.02)  # Removing the rules takes the rest of the time.


def partition():
    node = owner()
    with counting_resets("The owner and one other node lose each other for 1 s"):
        for other in set(NODES) - {node}:
            with dropping(f"iifname {node} oifname {other}", f"iifname {other} oifname {node}"):
                time.sleep(1)
            time.sleep(5)


def crash():
    node = owner()
    old = mac_address()
    with isolated(node):
        report("The owner crashes: seconds until another node has the address", wait_until(lambda: mac_address() not in (old, None)), 4)
        wait_until(fetch)
    wait_until(lambda: responders() == {node})


def containers(node):
    return [pid for pid, (_, cgroups) in processes(node).items() if "/kubepods" in cgroups]


def containers_stop():
    with policy_local():
        node = owner()
        with paused(named(node, "kubelet")), timing_failures("Policy Local, the owner's kubelet and containers stop", 1) as has_recovered:
            send(signal.SIGTERM, containers(node))
            wait_until(has_recovered)


def hang():
    """The address moves when gossip declares the speaker dead, as with upstream. A probe must not move it any sooner."""
    with policy_local():
        with paused(list(processes(owner()))), timing_failures("Policy Local, all processes of the owner hang", 6) as has_recovered:
            wait_until(has_recovered)


def released_address():
    address = ipaddress.ip_address(ADDRESS) + 7
    with configured(address, "router"):
        run(f"kubectl expose deployment web --name=requested --type=LoadBalancer --port=80 --target-port=http --load-balancer-ip={address}")
        time.sleep(35)  # Long enough for probes that back off to reach their longest interval.
    report("Another host releases a requested address: seconds until it is reachable", wait_until(lambda: fetch_with_arp(str(address))), 2)
    run("kubectl delete service requested")


def speakers_deleted():
    with counting_resets("All speaker Pods are deleted"):
        run("""kubectl -n metallb-system delete pods -l component=speaker
            kubectl -n metallb-system rollout status daemonset/speaker --timeout=2m""")


@contextlib.contextmanager
def second_service(address, options="--target-port=http", name="second"):
    run(f"kubectl expose deployment web --name={name} --type=LoadBalancer --port=80 {options}" + (f" --load-balancer-ip={address}" if address else ""))
    try:
        yield
    finally:
        run(f"kubectl delete service {name}")


@contextlib.contextmanager
def configured(address, host):
    on(host, f"ip address add {address}/32 dev eth0")
    try:
        yield
    finally:
        on(host, f"ip address delete {address}/32 dev eth0")


def responders(address=ADDRESS, interface="eth0"):
    """Returns the nodes that answer an ARP request."""
    # With a count, arping would exit after the first reply.
    output = run(f"arping -b -w 1 -I {interface} {address} || true").lower()
    return {node for node in NODES if json.loads(on(node, f"ip -json link show {interface}"))[0]["address"] in output}


def address_on_node():
    node = owner()
    old = mac_address()
    with configured(ADDRESS, node):
        time.sleep(10)
        with isolated(node):
            report("The owner has the address on an interface, and crashes: seconds until another node has the address",
                   wait_until(lambda: mac_address() not in (old, None)), 4)


def bound_addresses():
    """Imitates kube-vip, which adds each assigned address to an interface."""
    with second_service(None):
        run("kubectl wait service second --for=jsonpath={.status.loadBalancer.ingress[0].ip}")
        current = lambda: run("kubectl get service second -o jsonpath={.status.loadBalancer.ingress[0].ip}")
        address = current()
        with configured(address, NODES[0]):
            time.sleep(15)
            report("Another program binds an assigned address: address changes", int(current() != address), 0)


def pool_of_node_address():
    address = json.loads(on(NODES[0], "ip -4 -json address show eth0"))[0]["addr_info"][0]["local"]
    pool = {"apiVersion": "metallb.io/v1beta1", "kind": "IPAddressPool", "metadata": {"name": "own", "namespace": "metallb-system"},
            "spec": {"addresses": [f"{address}/32"], "serviceAllocation": {"priority": 1, "namespaces": ["default"]}}}
    run("kubectl apply -f -", input=json.dumps(pool))
    time.sleep(2)
    with second_service(None):
        report("The pool is a node's own address: seconds until a Service is reachable", wait_until(lambda: fetch(address)), 5)
    run("kubectl -n metallb-system delete ipaddresspool own")


@contextlib.contextmanager
def routed_service():
    """Advertises a second Service over BGP, and yields its address and a function that counts the router's next hops for it."""
    # BFD would remove the route of a stopped speaker in any case, and upstream's native backend rejects it.
    run("""sed '0,/^kind: BFDProfile/d' "$ROUTER_OBJECTS" | sed '0,/^---/d; /bfdProfile/d' | kubectl apply -f -""")
    annotation = json.dumps({"metadata": {"annotations": {"metallb.io/address-pool": "router"}}})
    with second_service(None, f"--target-port=http --overrides='{annotation}'"):
        run("kubectl wait service second --for=jsonpath={.status.loadBalancer.ingress[0].ip}")
        address = run("kubectl get service second -o jsonpath={.status.loadBalancer.ingress[0].ip}")
        next_hops = lambda: on("router", f"ip route show {address}").count("via")
        wait_until(lambda: next_hops() == len(NODES))
        wait_until_serving([address])  # The routes can arrive before the service proxies have their rules.
        yield address, next_hops
    run('kubectl delete --ignore-not-found -f "$ROUTER_OBJECTS"')


def bgp_shutdown_without_api_server():
    with routed_service() as (_, next_hops):
        with without_api_server(), paused(named(NODES[0], "kubelet")):
            send(signal.SIGTERM, named(NODES[0], "speaker"))
            report("BGP, a node shuts down without the API server: seconds until its route is gone", wait_until(lambda: next_hops() < len(NODES)), 2)


def broken_service():
    with counting_resets("Nothing listens on port 10256, and a Service has a wrong targetPort"):
        with paused([pid for node in NODES for pid in named(node, "bash")]):
            with second_service(None, "--target-port=9"):
                time.sleep(2)
                send(signal.SIGKILL, [pid for node in NODES for pid in named(node, "kube-proxy")])
                time.sleep(30)


def slow_proxy():
    node = owner()
    with paused(named(node, "kube-proxy")):
        with isolated(node):
            send(signal.SIGKILL, named(node, "speaker"))
            on(node, "nft delete table ip kube-proxy")
            time.sleep(8)
        with timing_failures("A node returns 20 s before its service proxy", 0):
            time.sleep(20)
        send(signal.SIGKILL, named(node, "kube-proxy"))
    report("The same: seconds until the node has the address again", wait_until(lambda: responders() == {node}), 15)


def set_network_unavailable(node, status):
    patch = {"status": {"conditions": [{"type": "NetworkUnavailable", "status": status, "reason": "Test"}]}}
    run(f"kubectl patch node {node} --subresource=status -p '{json.dumps(patch)}'")


def network_unavailable():
    with counting_resets("Each node is NetworkUnavailable for 5 s"):
        for node in NODES:
            for status, seconds in (("True", 5), ("False", 1)):
                set_network_unavailable(node, status)
                time.sleep(seconds)


@contextlib.contextmanager
def service_on_second_network():
    """Yields the owner of an address in the subnet of a second interface, which the advertisement does not list."""
    with second_network(), second_service(SECOND_ADDRESS):
        wait_until(lambda: fetch_with_arp(SECOND_ADDRESS))
        time.sleep(6)  # The speakers report a new interface after 3 s.
        [node] = responders(SECOND_ADDRESS, "eth1")
        yield node


def lost_network():
    with service_on_second_network() as node:
        on("switch", f"ip link set {node}-eth1 down")
        report("The owner loses the pool's network: seconds until the address is reachable", wait_until(lambda: fetch_with_arp(SECOND_ADDRESS)), 4)


def restart_while_in_use():
    address = str(ipaddress.ip_address(ADDRESS) + 9)
    with configured(address, "router"), second_service(address):
        time.sleep(5)
        run("""kubectl -n metallb-system rollout restart daemonset/speaker
            kubectl -n metallb-system rollout status daemonset/speaker --timeout=2m""")
        time.sleep(5)
        report("Speakers restart while another host has a requested address: nodes that answer", len(responders(address)), 0)


def set_placement(value):
    patch = json.dumps({"spec": {"extensions": {"placement": value}}})
    run(f"kubectl -n metallb-system patch $(kubectl -n metallb-system get l2advertisements -o name) --type=merge -p '{patch}'")


def balanced_without_api_server():
    set_placement("Balanced")
    time.sleep(3)
    node = owner()
    with without_api_server():
        with isolated(node):
            time.sleep(6)
        time.sleep(8)
        mac = mac_address()
        cached = {other for other in NODES if mac in on(other, "ip link show eth0")}
        report("Balanced, the owner is silent for 6 s without the API server: nodes that answer or that the client uses",
               len(responders() | cached), 1)
    set_placement(None)


def balanced_node_without_api_server():
    set_placement("Balanced")
    for role, offset in ("another node", 1), ("the owner", 0):
        time.sleep(5)
        node = NODES[NODES.index(owner()) - offset]
        with dropping(f"iifname {node} oifname control", f"iifname control oifname {node}"):
            with isolated(node):
                time.sleep(6)
            start = last = time.monotonic()
            while (now := time.monotonic()) < start + 12:
                if len(responders()) != 1:
                    last = now
        report(f"Balanced, only {role} has no API server, and is silent for 6 s: seconds until exactly one node replies", last - start, 3)
    set_placement(None)


@contextlib.contextmanager
def only_endpoint_on(node):
    """Restricts the Service to the Pods on one node."""
    run(f"""kubectl label pods -l app=web --field-selector spec.nodeName={node} selected=true
        kubectl patch service web -p '{{"spec":{{"selector":{{"selected":"true"}}}}}}'""")
    time.sleep(3)
    yield
    run("""kubectl patch service web -p '{"spec":{"selector":{"selected":null}}}'
        kubectl label pods -l app=web selected-""")


def owner_and_other_node():
    """Runs one Pod on each node, and returns the owner and another node."""
    spread_pods()
    settle()
    node = owner()
    return node, NODES[NODES.index(node) - 1]


@contextlib.contextmanager
def arp_replies():
    """Yields a function that returns the node that each ARP reply for the address points to, in order."""
    with capturing("client", "-i", "eth0", "arp") as read:
        yield lambda: [node_of(mac) for mac in re.findall(rf"Reply {ADDRESS} is-at ([0-9a-f:]+)", " ".join(read()))]


def endpoint_node_stops_forwarding():
    """The Service fails through every node, but still works for processes on the broken node."""
    node, broken = owner_and_other_node()
    name, warnings = "The node with the only Pod stops forwarding", NodeWarnings()
    with only_endpoint_on(broken), arp_replies() as replies, filtering(namespace(broken), "forward", "drop"):
        time.sleep(20)
        report(f"{name}: other nodes that announce the address", len((responders() | set(replies())) - {node}), 0)
        report(f"{name}: warnings about nodes", len(warnings.read()), 0)


def failed_connections(address, seconds):
    """Connects repeatedly, each time with an empty ARP cache, and returns the number of failures."""
    failures, end = 0, time.monotonic() + seconds
    while time.monotonic() < end:
        run(f"ip neighbour flush to {address}")
        failures += not fetch(address, timeout=1.5)
        time.sleep(0.2)
    return failures


@contextlib.contextmanager
def unschedulable(node):
    """Keeps new Pods, including speakers, off the node."""
    run(f"kubectl taint node {node} disruption:NoSchedule")
    try:
        yield
    finally:
        run(f"kubectl taint node {node} disruption-")


def different_interface_names():
    """The pool's network is eth2 on the owner and eth1 on the other nodes. The owner's eth1 is on an unrelated network."""
    with service_on_second_network() as node:
        on(node, "ip -batch -", input=f"""link set eth1 down
            link set eth1 name eth2 up
            link add name eth1 up type veth peer name unrelated netns {namespace("switch")}
            address add 198.19.0.1/24 dev eth1\n""")
        on("switch", "ip link set unrelated up")
        time.sleep(8)
        with unschedulable(node):
            delete_speaker(node)
            report("A speaker restarts on a node with different interface names: failed connections", failed_connections(SECOND_ADDRESS, 8), 0)
        on(node, "ip link delete eth1")


def lost_pod_routes():
    """Services with the Local policy still work through the node, and outnumber the Service with the Cluster policy."""
    spread_pods()
    with contextlib.ExitStack() as cleanup:
        overrides = json.dumps({"spec": {"externalTrafficPolicy": "Local"}})
        for number in range(3):
            cleanup.enter_context(second_service(None, f"--target-port=http --overrides='{overrides}'", f"local-{number}"))
        # New speakers have no probe results from before the Services were ready.
        run("kubectl -n metallb-system delete pods -l component=speaker")
        node, other = owner_and_other_node()
        routes = [route for route in on(node, "ip route show").splitlines() if re.match(r"\S+/\d+ via ", route)]
        cleanup.enter_context(only_endpoint_on(other))
        cleanup.callback(set_network_unavailable, node, "False")
        for route in routes:
            cleanup.callback(on, node, f"ip route replace {route}")
            on(node, f"ip route replace blackhole {route.split()[0]}")
        set_network_unavailable(node, "True")
        report("The owner is NetworkUnavailable and has lost its Pod routes: seconds until a Cluster Service is reachable",
               wait_until(lambda: fetch(timeout=0.2)), 2)


def shutdown_with_hung_api_server():
    name = "The owner shuts down while the API server hangs"
    with routed_service() as (_, next_hops), policy_local():
        node = owner()
        with arp_replies() as replies, without_api_server(), paused(named(node, "kubelet")), concurrent.futures.ThreadPoolExecutor() as pool:
            send(signal.SIGTERM, containers(node))
            withdrawal = pool.submit(wait_until, lambda: next_hops() < len(NODES))
            run(f"arping -b -c 6 -I eth0 {ADDRESS} || true")
            report(f"{name}: seconds until its route is gone", withdrawal.result(), 2)
            after_move = list(itertools.dropwhile(lambda other: other == node, replies()))
        if not after_move:
            sys.exit(f"the address did not leave {node}")
        report(f"{name}: ARP replies that point to it after the move", after_move.count(node), 0)


def staggered_start():
    """The speaker of the address's owner starts last."""
    name = "The MetalLB resource is recreated, and the speakers start 6 s apart"
    last = owner()
    first, second = sorted(set(NODES) - {last})
    run("kubectl -n metallb-system delete metallb metallb")
    wait_until(lambda: not run("kubectl -n metallb-system get pods -l component=speaker -o name"))
    warnings = NodeWarnings()
    moves = "-ojsonpath={.status.extensions.previous}{'\\n'}"
    with recording("client", "kubectl", "-n", "metallb-system", "get", "servicel2statuses", "--watch-only", moves) as read:
        # The Pods exist from the beginning, as they do while their nodes pull the image.
        with paused(named(last, "kubelet")):
            with paused(named(second, "kubelet")):
                # The speakers wait for the controller, so it must run on the first node.
                run(f"kubectl cordon {second} {last}; kubectl apply -f samples/metallb.yaml")
                wait_until(lambda: named(first, "speaker"))
                run(f"kubectl uncordon {second} {last}")
                time.sleep(5)
            time.sleep(6)
        settle()
        report(f"{name}: moves attributed to a node failure", len({move for move in read() if "Death" in move}), 0)
    report(f"{name}: warnings about nodes", len(warnings.read()), 0)


def unpooled_address():
    """Returns an address in the nodes' subnet that the default pool does not contain."""
    return str(ipaddress.ip_address(ADDRESS) - 1)


def unadvertised_pool():
    address = unpooled_address()
    with applied(*advertised_pool("old", address)):
        time.sleep(2)
    pool, _ = advertised_pool("new", address)
    with applied(pool), second_service(address):
        run("kubectl wait service second --for=jsonpath={.status.loadBalancer.ingress[0].ip}")
        report("A pool without an advertisement replaces an advertised pool: nodes that announce a new Service",
               len({node for _ in range(5) for node in responders(address)}), 0)


def pool_returns_first():
    address = unpooled_address()
    pool, advertisement = advertised_pool("recreated", address)
    with applied(pool, advertisement), second_service(address):
        wait_until(lambda: fetch_with_arp(address))
        run("kubectl -n metallb-system delete ipaddresspool/recreated l2advertisement/recreated")
        failures = failed_connections(address, 1)
        for resource in pool, advertisement:
            apply(resource)
            failures += failed_connections(address, 4)
        report("A deleted pool returns 4 s before its advertisement: failed connections", failures, 0)


def speaker_restarts():
    """Replaces all speakers in a rolling update, and then kills each speaker once."""
    name = "all speakers restart and are killed"
    with (routed_service() as (address, _),
          counting_resets(f"BGP, {name}", address, "/stream?slow", reports_failures=True),
          counting_resets(f"Layer 2, {name}", reports_failures=True)):
        connections.rollout(None)
        for node in NODES:
            connections.crash(node)


def delete_speaker(node):
    run(f"kubectl -n metallb-system delete pods -l component=speaker --field-selector spec.nodeName={node}")


def speaker_interrupted():
    """Another speaker must reply to ARP requests while the owner's speaker cannot."""
    node = owner()
    with timing_failures("The owner's speaker terminates", 0), unschedulable(node):
        delete_speaker(node)
        wait_until(responders)
    settle()
    wait_until(lambda: responders() == {node})
    with paused(named(node, "speaker")):
        report("The owner's speaker is paused: seconds until a new client connects", wait_until(fetch_with_arp), 20)
        time.sleep(4)
    wait_until(lambda: responders() == {node} and fetch_with_arp())


@contextlib.contextmanager
def counting_exits(name, nodes=NODES):
    """Reports how many speakers exited during the event. Afterward, the address must work and have exactly one owner."""
    speakers = lambda: {pid for node in nodes for pid in named(node, "speaker")}
    before = speakers()
    yield
    time.sleep(5)
    wait_until(lambda: len(responders()) == 1 and fetch_with_arp())
    report(f"{name}: speakers that exited", len(before - speakers()), 0)


def gossip_rejected():
    with counting_exits("The owner's kernel rejects outgoing gossip for 3 s"):
        with filtering(namespace(owner()), "output", "meta l4proto { tcp, udp } th dport 7946 drop"):
            time.sleep(3)


def late_interface():
    """The advertisement selects eth1, which the nodes get only after the Service has its address."""
    address = str(ipaddress.ip_address(SECOND_ADDRESS) + 1)
    pool, advertisement = advertised_pool("late", address)
    pool["spec"]["addresses"] = [f"{address}-{ipaddress.ip_address(address) + 1}"]  # A reassignment must be possible.
    advertisement["spec"]["interfaces"] = ["eth1"]
    annotation = json.dumps({"metadata": {"annotations": {"metallb.io/address-pool": "late"}}})
    with (counting_exits("An interface appears after its address was assigned"), applied(pool, advertisement),
          second_service(None, f"--target-port=http --overrides='{annotation}'")):
        run(f"kubectl wait service second --for=jsonpath={{.status.loadBalancer.ingress[0].ip}}={address}")
        with second_network():
            time.sleep(5)
            wait_until(lambda: len(responders(address, "eth1")) == 1 and fetch_with_arp(address))


def swap_families(node):
    """Reverses the order of a dual-stack node's addresses, and restarts its speaker, which gossips from the first address."""
    [kubelet] = named(node, "kubelet")
    variables = dict(entry.split("=", 1) for entry in pathlib.Path(f"/proc/{kubelet}/environ").read_text().split("\0") if entry)
    file = pathlib.Path(f"/proc/{kubelet}/root{variables['STATE']}/address")
    first, second = file.read_text().strip().split(",")
    file.write_text(f"{second},{first}\n")
    send(signal.SIGTERM, [kubelet])
    run(f"kubectl wait node {node} --for=jsonpath={{.status.addresses[0].address}}={second} --timeout=1m")
    delete_speaker(node)
    settle()


def other_family():
    node = NODES[NODES.index(owner()) - 1]
    with counting_exits("Another speaker gossips from the other IP family", set(NODES) - {node}):
        swap_families(node)
        swap_families(node)


SCENARIOS = {scenario.__name__: scenario for scenario in (
    no_health_port, short_outages, partition, crash, containers_stop, hang, released_address, speakers_deleted, address_on_node,
    bound_addresses, pool_of_node_address, bgp_shutdown_without_api_server, broken_service, slow_proxy, network_unavailable,
    lost_network, restart_while_in_use, balanced_without_api_server, balanced_node_without_api_server,
    endpoint_node_stops_forwarding, different_interface_names, lost_pod_routes, shutdown_with_hung_api_server, staggered_start,
    unadvertised_pool, pool_returns_first, speaker_restarts, speaker_interrupted, gossip_rejected, late_interface, other_family)}
parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("scenario", choices=SCENARIOS)
parser.add_argument("--check-alerts", action="store_true", help="also run Prometheus, and report the alerts that fire")
arguments = parser.parse_args()
if arguments.check_alerts:
    with Prometheus() as prometheus:
        settle()
        prometheus.wait(lambda: prometheus.query("up == 1"), "Prometheus scrapes a Pod")
        SCENARIOS[arguments.scenario]()
        prometheus.wait_until_silent()
        for alert in sorted(prometheus.read_fired()):
            report(f"{arguments.scenario}: unexpected alert {alert}", 1, 0)
else:
    settle()
    SCENARIOS[arguments.scenario]()
