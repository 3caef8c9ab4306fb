#!/usr/bin/env python3
"""Measures how much traffic an everyday event costs on the lab.

Usage: disruptions.py SCENARIO

Run it in the client's network namespace after the quick start, with the variables CLIENT and ADDRESSES that Shell.swift
describes. Prints one line per measurement: its name, its value and its goal, separated by tabs.
"""
import concurrent.futures
import contextlib
import ipaddress
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import threading
import time

ADDRESS = os.environ["ADDRESSES"].split("-")[0]
NAMESPACES = os.environ["CLIENT"].removesuffix("client")
NODES = ["node-1", "node-2", "node-3"]
STREAMS = 200


def run(command, **options):
    return subprocess.run(["bash", "-ec", command], check=True, text=True, stdout=subprocess.PIPE, **options).stdout


def on(host, command, **options):
    return run(f"nsenter --net={NAMESPACES}{host} {command}", **options)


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


def processes(node):
    """Returns the command name and cgroups of each process on the node, including those in containers."""
    namespace, found = os.stat(NAMESPACES + node).st_ino, {}
    for directory in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            cgroups = (directory / "cgroup").read_text()
            if f"/{node}/kubepods" in cgroups or (directory / "ns/net").stat().st_ino == namespace:
                found[int(directory.name)] = ((directory / "comm").read_text().strip(), cgroups)
    return found


def named(node, *names):
    return [pid for pid, (name, _) in processes(node).items() if name in names]


def send(number, pids):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


@contextlib.contextmanager
def paused(pids):
    send(signal.SIGSTOP, pids)
    try:
        yield
    finally:
        send(signal.SIGCONT, pids)


@contextlib.contextmanager
def dropping(*matches):
    """Drops the matching frames in the switch. The links stay up."""
    rules = "".join(f"{match} drop;" for match in matches)
    on("switch", "nft -f -", input=f"table bridge outage {{ chain forward {{ type filter hook forward priority 0; {rules} }}; }}\n")
    try:
        yield
    finally:
        on("switch", "nft delete table bridge outage")


@contextlib.contextmanager
def counting_resets(name):
    """Keeps streams open during the event, and reports how many of them broke."""
    command = [pathlib.Path(__file__).with_name("load.py"), ADDRESS, str(STREAMS), "/stream"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as load:
        try:
            while json.loads(load.stdout.readline())["streams"] < STREAMS:
                pass
            yield
            time.sleep(10)  # Retransmissions back off, so a reset can arrive late.
        finally:
            load.terminate()
        report(f"{name}: connections reset, of {STREAMS}", json.loads(load.stdout.readlines()[-1])["broken"], 0)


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


@contextlib.contextmanager
def policy_local():
    """Runs one Pod on each node, behind a Service with externalTrafficPolicy: Local."""
    spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule",
              "labelSelector": {"matchLabels": {"app": "web"}}, "matchLabelKeys": ["pod-template-hash"]}
    patch = {"spec": {"replicas": len(NODES), "template": {"spec": {"topologySpreadConstraints": [spread]}}}}
    run(f"""kubectl patch deployment web -p '{json.dumps(patch)}'
        kubectl patch service web -p '{{"spec":{{"externalTrafficPolicy":"Local"}}}}'""")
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


def containers_stop():
    with policy_local():
        node = owner()
        containers = [pid for pid, (_, cgroups) in processes(node).items() if "/kubepods" in cgroups]
        with paused(named(node, "kubelet")), timing_failures("Policy Local, the owner's kubelet and containers stop", 1) as has_recovered:
            send(signal.SIGTERM, containers)
            wait_until(has_recovered)


def hang():
    with policy_local():
        with paused(list(processes(owner()))), timing_failures("Policy Local, all processes of the owner hang", 5) as has_recovered:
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
def second_service(address, options="--target-port=http"):
    run(f"kubectl expose deployment web --name=second --type=LoadBalancer --port=80 {options}" + (f" --load-balancer-ip={address}" if address else ""))
    try:
        yield
    finally:
        run("kubectl delete service second")


@contextlib.contextmanager
def configured(address, host):
    on(host, f"ip address add {address}/32 dev eth0")
    try:
        yield
    finally:
        on(host, f"ip address delete {address}/32 dev eth0")


def isolated(node):
    return dropping(f"iifname {node}", f"oifname {node}")


def without_api_server():
    return paused(named("control", "kube-apiserver"))


def responders(address=ADDRESS, interface="eth0"):
    """Returns the nodes that answer an ARP request."""
    output = run(f"arping -b -c 1 -w 1 -I {interface} {address} || true").lower()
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


def bgp_shutdown_without_api_server():
    """The speaker waits 3 s for the API server, and gives routers 2.5 s to shift traffic. The node keeps forwarding meanwhile."""
    run('kubectl apply -f "$ROUTER_OBJECTS"')
    annotation = json.dumps({"metadata": {"annotations": {"metallb.io/address-pool": "router"}}})
    with second_service(None, f"--target-port=http --overrides='{annotation}'"):
        run("kubectl wait service second --for=jsonpath={.status.loadBalancer.ingress[0].ip}")
        address = run("kubectl get service second -o jsonpath={.status.loadBalancer.ingress[0].ip}")
        next_hops = lambda: on("router", f"ip route show {address}").count("via")
        wait_until(lambda: next_hops() == len(NODES))
        # BFD would remove the route in any case.
        run("""kubectl -n metallb-system patch $(kubectl -n metallb-system get bgppeers -o name) --type=merge -p '{"spec":{"bfdProfile":null}}'""")
        time.sleep(15)
        wait_until(lambda: next_hops() == len(NODES))
        with without_api_server(), paused(named(NODES[0], "kubelet")):
            send(signal.SIGTERM, named(NODES[0], "speaker"))
            report("BGP, a node shuts down without the API server: seconds until its route is gone", wait_until(lambda: next_hops() < len(NODES)), 6)
    run('kubectl delete -f "$ROUTER_OBJECTS"')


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


def network_unavailable():
    with counting_resets("Each node is NetworkUnavailable for 5 s"):
        for node in NODES:
            for status, seconds in (("True", 5), ("False", 1)):
                patch = {"status": {"conditions": [{"type": "NetworkUnavailable", "status": status, "reason": "Test"}]}}
                run(f"kubectl patch node {node} --subresource=status -p '{json.dumps(patch)}'")
                time.sleep(seconds)


def lost_network():
    """The pool is in the subnet of a second interface, which the advertisement does not list."""
    address = "198.18.0.200"
    pool = {"apiVersion": "metallb.io/v1beta1", "kind": "IPAddressPool", "metadata": {"name": "second", "namespace": "metallb-system"},
            "spec": {"addresses": [f"{address}/32"], "autoAssign": False}}
    with contextlib.ExitStack() as cleanup:
        on("switch", "ip link add name second up type bridge")
        cleanup.callback(on, "switch", "ip link delete second")
        for number, host in enumerate(["client", *NODES], 1):
            on("switch", f"ip link add name second{number} master second up type veth peer name eth1 netns {NAMESPACES}{host}")
            cleanup.callback(on, "switch", f"ip link delete second{number}")
            on(host, f"ip address add 198.18.0.{number}/24 dev eth1")
            on(host, "ip link set eth1 up")
        for resource in pool, pool | {"kind": "L2Advertisement", "spec": {"ipAddressPools": ["second"]}}:
            run("kubectl apply -f -", input=json.dumps(resource))
            cleanup.callback(run, "kubectl delete -f -", input=json.dumps(resource))
        with second_service(address):
            wait_until(lambda: fetch_with_arp(address))
            time.sleep(3)
            [node] = responders(address, "eth1")
            on("switch", f"ip link set second{NODES.index(node) + 2} down")
            report("The owner loses the pool's network: seconds until the address is reachable", wait_until(lambda: fetch_with_arp(address)), 2)


def restart_while_in_use():
    address = str(ipaddress.ip_address(ADDRESS) + 9)
    with configured(address, "router"), second_service(address):
        time.sleep(5)
        run("""kubectl -n metallb-system rollout restart daemonset/speaker
            kubectl -n metallb-system rollout status daemonset/speaker --timeout=2m""")
        time.sleep(5)
        report("Speakers restart while another host has a requested address: nodes that answer", len(responders(address)), 0)


def balanced_without_api_server():
    def set_ownership(value):
        patch = json.dumps({"spec": {"extensions": {"ownership": value}}})
        run(f"kubectl -n metallb-system patch $(kubectl -n metallb-system get l2advertisements -o name) --type=merge -p '{patch}'")

    set_ownership("Balanced")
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
    set_ownership(None)


SCENARIOS = {scenario.__name__: scenario for scenario in (
    no_health_port, short_outages, partition, crash, containers_stop, hang, released_address, speakers_deleted, address_on_node,
    bound_addresses, pool_of_node_address, bgp_shutdown_without_api_server, broken_service, slow_proxy, network_unavailable,
    lost_network, restart_while_in_use, balanced_without_api_server)}
if len(sys.argv) != 2 or sys.argv[1] not in SCENARIOS:
    sys.exit(f"usage: disruptions.py {'|'.join(SCENARIOS)}")
settle()
SCENARIOS[sys.argv[1]]()
