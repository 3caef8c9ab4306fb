#!/usr/bin/env python3
"""Breaks the network in one way, and checks that every run of `metallb explain` names the cause.

Usage: diagnosis.py list | set-up | tear-down
       diagnosis.py CAUSE METALLB RUNS

Run the script like handover.py. `set-up` adds a second network, which the client reaches through the router:

    client ── lan ─┬─ eth0 router eth1 ─┬─ second (198.18.0.0/24)
                   └─ eth0 nodes  eth1 ─┘

node-1 announces all layer 2 addresses. The Pods of `web` run on node-1 and node-2.
"""
import contextlib
import ipaddress
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import time

from handover import NODES, ROUTED, apply, configure, deploy, expose, fetch, lan_address, metallb_object, namespace, on, run, wait_for_routes, wait_until

SECOND = "198.18.0"
# A source address for which the nodes have only their default route, which leads nowhere.
REMOTE_CLIENT = "198.19.0.2"
FLOATING = "198.19.1.1"
LAYER2, BGP, ON_SECOND = "web-layer2-cluster", "web-bgp-cluster", "web-second-cluster"
# `explain` would point out that the default is a documentation range.
ROUTED["IPv4"] = "198.19.2.0/24"
# The minimum number of seconds between repeated runs. Each sends two queries to the owner, which answers at most 60 per minute.
RUN_INTERVAL = 3
CAUSES = {}


def cause(function):
    CAUSES[function.__name__] = function
    return function


def addresses(service):
    return run(f"kubectl get service {service} -o jsonpath='{{..ingress[*].ip}}'").split()


def route_to_second(source=None):
    source = source or lan_address("client", "IPv4")
    return f"ip route replace {SECOND}.0/24 via {lan_address('router', 'IPv4')} src {source}"


def set_up():
    on("switch", "ip link add second up type bridge")
    for host, number in [("router", 1), *((node, 11 + index) for index, node in enumerate(NODES))]:
        on("switch", f"ip link add to-{host} up master second type veth peer name eth1 netns {namespace(host)}")
        on(host, "ip -batch -", input=f"address add {SECOND}.{number}/24 dev eth1\nlink set eth1 up\n")
    on("router", f"ip route replace {REMOTE_CLIENT} via {lan_address('client', 'IPv4')}")
    run(f"ip address replace {REMOTE_CLIENT}/32 dev lo; {route_to_second()}")
    node = run("kubectl get node node-1 -o jsonpath='{..addresses[0].address}'")
    run(f"ip route replace {FLOATING} via {node}")

    configure()
    pools = {"second": f"{SECOND}.200/32", "elsewhere": f"{SECOND}.201/32", "floating": f"{FLOATING}/32"}
    options = {"layer2": {}, "second": {"interfaces": ["eth1"]}, "elsewhere": {"interfaces": ["eth0"]},
               "floating": {"extensions": {"addressResolution": "Disabled"}}}
    owner = [{"matchLabels": {"kubernetes.io/hostname": "node-1"}}]
    specs = [("IPAddressPool", name, {"addresses": [block]}) for name, block in pools.items()]
    specs += [("L2Advertisement", name, {"ipAddressPools": [name], "nodeSelectors": owner, **spec}) for name, spec in options.items()]
    apply(*({"apiVersion": "metallb.io/v1beta1", "kind": kind, "spec": spec,
             "metadata": {"name": name, "namespace": "metallb-system"}} for kind, name, spec in specs))

    run("kubectl cordon node-3")
    try:
        deploy("web", 2)
        run("""kubectl create deployment ipv4 --image docker.io/nginxinc/nginx-unprivileged:stable --dry-run=client -o json |
            sed 's/"resources"/"args": ["--host", "0.0.0.0"], "readinessProbe": {"httpGet": {"port": 8080}, "periodSeconds": 1}, &/' |
            kubectl apply -f -
            kubectl wait deployments web ipv4 --for=condition=Available --timeout=2m""")
    finally:
        run("kubectl uncordon node-3")
    working = [address for pool in ("layer2", "bgp", "second", "floating") for address in expose("web", pool, "Cluster")]
    expose("web", "elsewhere", "Cluster")
    for address in working + expose("ipv4", "layer2", "Cluster")[:1]:
        wait_until(lambda: fetch(address), f"{address} responds")


def tear_down():
    for host in ["router", *NODES]:
        on(host, "ip link delete eth1")
    on("switch", "ip link delete second")
    on("router", f"ip route delete {REMOTE_CLIENT}")
    run(f"ip route delete {SECOND}.0/24; ip route delete {FLOATING}; ip address delete {REMOTE_CLIENT}/32 dev lo")


def metallb(arguments):
    return subprocess.run([METALLB, *shlex.split(arguments)], text=True, stdout=subprocess.PIPE, check=False).stdout


def expect(service, result, step, reason, *mentions):
    """Checks the result, and the first check of the step. Unless the Service works, that check must be the cause.

    The result "partial" stands for a fault that affects only some endpoints. The Service is then broken only if the
    command's own connection failed.
    """
    if result == "works":
        # The speakers need a few probes to see that a node has recovered from the previous fault.
        metallb(f"explain {service} --wait 1m")
    next_start = time.monotonic()
    for number in range(1, RUNS + 1):
        time.sleep(max(0, next_start - time.monotonic()))
        next_start = time.monotonic() + RUN_INTERVAL
        report = json.loads(metallb(f"explain {service} -o json"))
        checks = report["checks"]
        failed = [check for check in checks if check["state"] == "failed"]
        check = (failed or [check for check in checks if check["check"] == step] or [{}])[0]
        text = json.dumps(check)
        expected = result
        if result == "partial":
            is_connected = all(own["state"] == "ok" for own in checks if own["check"] == "localConnection")
            expected = "unclear" if is_connected else "broken"
        if (report["result"], check.get("check"), check.get("reason")) != (expected, step, reason) or any(m not in text for m in mentions):
            sys.exit(f"error: run {number} reported {report['result']}, but {expected}, {step}, {reason}, {mentions} was expected:\n" + "\n".join(map(json.dumps, checks)))
    print(f"{RUNS} of {RUNS} runs: {service}: {result}: {check['message']}", flush=True)


def expect_status(reason, mention):
    def is_reported():
        problems = json.loads(metallb("status -o json"))["problems"]
        return any(problem["reason"] == reason and mention in problem["message"] for problem in problems)

    wait_until(is_reported, f"status reports {reason}")


@contextlib.contextmanager
def changed(host, command, undo):
    on(host, f"sh -ec {shlex.quote(command)}")
    try:
        yield
    finally:
        on(host, f"sh -ec {shlex.quote(undo)}")


def sysctl(host, name, value):
    return changed(host, f"sysctl -w {name}={value}", f"sysctl -w {name}={on(host, f'sysctl -n {name}')}")


def rules(host, priority="filter", table="fault", **hooks):
    chains = "".join(f"chain {hook} {{ type filter hook {hook} priority {priority}; {rule}; }}; " for hook, rule in hooks.items())
    return changed(host, f"nft 'table inet {table} {{ {chains} }}'", f"nft delete table inet {table}")


@cause
def healthy():
    for service in (LAYER2, BGP):
        expect(service, "works", "pods", None, "4 endpoints")


@cause
def announced_on_another_network():
    expect("web-elsewhere-cluster", "broken", "neighborResolution", "OutsideSubnet", "eth1", "spec.interfaces")


@cause
def pool_from_another_subnet():
    # The warning names the first misplaced range, so it also shows that the subnet of the second interface is accepted.
    pool = json.dumps(metallb_object("AddressPool", "new", protocol="layer2", addresses=[f"{SECOND}.208/28", "198.19.3.0/28"]))
    wait_until(lambda: "198.19.3.15 is outside the nodes' subnets" in run("kubectl create --dry-run=server -f - 2>&1", input=pool),
               "admission warns about another subnet")
    wait_until(lambda: "OutsideSubnet" not in metallb("status -o json"), "status accepts the routed and floating pools")


@cause
def announced_by_other_software():
    def has_state(state):
        return [row["state"] for row in json.loads(metallb("status services web-external-cluster -o json"))] == [state]

    apply(metallb_object("IPAddressPool", "external", addresses=["198.19.4.1/32"]))
    try:
        address = expose("web", "external", "Cluster")[0]
        wait_until(lambda: has_state("notAnnounced"), "status reports the unreachable Service")
        node = run("kubectl get node node-1 -o jsonpath='{..addresses[0].address}'")
        with changed("client", f"ip route add {address} via {node}", f"ip route delete {address}"):
            wait_until(lambda: has_state("assigned"), "status accepts the reachable Service")
    finally:
        run("kubectl delete service web-external-cluster; kubectl -n metallb-system delete ipaddresspool external")


@cause
def floating_ip():
    expect("web-floating-cluster", "works", "forwarding", None)


@cause
def ipv6_not_negotiated():
    pid = next(pid for pid in run(f"ip netns pids {os.path.basename(namespace('router'))}").split()
               if pathlib.Path(f"/proc/{pid}/comm").read_text() == "bird\n")
    root = pathlib.Path(f"/proc/{pid}/root")
    start, template, rest = (root / "etc/bird/bird.conf").read_text().partition("template bgp")
    (root / "run/bird/ipv4.conf").write_text(start + template + re.sub(r"(?m)^ *ipv6 .*$", "", rest))
    birdc, (ipv4, ipv6) = f"birdc -s {root}/run/bird/bird.ctl configure", addresses(BGP)
    with changed("router", f"{birdc} '\"/run/bird/ipv4.conf\"'", f"{birdc} '\"/etc/bird/bird.conf\"'"):
        wait_for_routes([ipv6], 0)
        wait_for_routes([ipv4], len(NODES))
        metallb("peers --wait 1m")
        expect(BGP, "broken", "peer", "FamilyNotCarried", ipv6, "did not negotiate IPv6")
        expect_status("FamilyNotCarried", ipv6)
    wait_for_routes([ipv4, ipv6], len(NODES))


@cause
def route_not_used():
    with rules("router", forward=f"ip daddr {ROUTED['IPv4']} drop"):
        expect(BGP, "unclear", "localConnection", "RouteNotAccepted")


@cause
def stateful_firewall():
    with rules("router", forward="ct state invalid drop"):
        expect(BGP, "broken", "localConnection", "StalledAfterHandshake", "stateful firewall")


@cause
def reply_on_another_network():
    with changed("client", route_to_second(REMOTE_CLIENT), route_to_second()):
        expect(ON_SECOND, "broken", "reply", "ReturnPath", REMOTE_CLIENT, "on eth1", "on eth0", "extensions.returnPath.gateways", "extensions.returnPath")
        # The main routing table stays the same when a conntrack mark selects the route.
        policy = f"ip rule add fwmark 0x80/0x80 table 177; ip route add default via {SECOND}.1 table 177"
        mark = f"ct direction reply ct original ip daddr {SECOND}.200 meta mark set meta mark or 0x80"
        with changed("node-1", policy, "ip rule delete table 177; ip route flush table 177"), rules("node-1", "mangle", prerouting=mark):
            expect(ON_SECOND, "works", "forwarding", None, "eth1")


@cause
def reverse_path_filter():
    with sysctl("node-1", "net.ipv4.conf.eth1.rp_filter", 1):
        expect(ON_SECOND, "broken", "forwarding", "ReversePathFilter", "on eth1", "uses eth0")


@cause
def forwarding_off():
    with sysctl("node-1", "net.ipv4.conf.eth1.forwarding", 0):
        expect(ON_SECOND, "broken", "forwarding", "ForwardingDisabled", "eth1/forwarding")
    with sysctl("node-1", "net.ipv6.conf.all.forwarding", 0):
        expect(LAYER2, "broken", "forwarding", "ForwardingDisabled", "net.ipv6.conf.all.forwarding")
        # Without a failed connection, a sysctl is not a finding.
        if "ForwardingDisabled" in metallb("status -o json"):
            sys.exit("error: status reported a sysctl")


@cause
def only_clients_admitted():
    with rules("node-1", "raw", prerouting=f"ip saddr {SECOND}.0/24 ip daddr {SECOND}.200 drop"):
        expect(ON_SECOND, "works", "connection", "NoReply", "warning", "node-1")


@cause
def icmp_rejection():
    # Like firewalld, the rule rejects only the traffic for Pods on other nodes.
    with rules("node-1", forward="iifname eth1 oifname eth0 ct state new reject with icmpx admin-prohibited"):
        expect(ON_SECOND, "partial", "forwarding", "FirewallRejects", "administratively prohibited", "firewalld")


@cause
def no_proxy_rules():
    bypass = f"ip daddr {SECOND}.200 notrack"
    with rules("node-1", "raw", prerouting=bypass, output=bypass):
        expect(ON_SECOND, "broken", "forwarding", "NotTranslated")


@cause
def without_kube_proxy():
    # A speaker remembers kube-proxy's mode, so only a new speaker fails to detect it.
    with rules("node-1", table="hidden", output="tcp dport 10249 reject with tcp reset"):
        run("""kubectl -n metallb-system delete pod -l component=speaker --field-selector spec.nodeName=node-1
            kubectl -n metallb-system rollout status daemonset speaker --timeout=2m""")
        metallb("status --wait 1m")
        expect(ON_SECOND, "works", "forwarding", None)
        with sysctl("node-1", "net.ipv4.conf.eth1.forwarding", 0):
            expect(ON_SECOND, "broken", "forwarding", "NoReply", "on eth1", "saw no reply")
        # This imitates Cilium: its interface exists, and the packets that arrive on eth1 are not translated.
        with (changed("node-1", "ip link add cilium_host type bridge; ip address flush dev eth1 scope global",
                      f"ip link delete cilium_host; ip address add {SECOND}.11/24 dev eth1"),
              rules("node-1", "raw", prerouting="iifname eth1 notrack")):
            expect(ON_SECOND, "broken", "forwarding", "InterfaceWithoutAddress", "Cilium", "eth1")


@cause
def cilium_agent_restarts():
    container = {"name": "cilium-agent", "image": "docker.io/nginxinc/nginx-unprivileged:stable", "readinessProbe": {"tcpSocket": {"port": 1}}}
    apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "cilium"}, "spec": {"nodeName": "node-1", "containers": [container]}})
    try:
        expect(LAYER2, "works", "dataPlane", "ProxyNotReady", "Cilium")
    finally:
        run("kubectl delete pod cilium --now")


@cause
def one_pod_unreachable():
    pod, address = run("kubectl get pods -l app=web --field-selector spec.nodeName=node-2 -o jsonpath='{.items[0].metadata.name} {..podIP}'").split()
    with rules("node-2", forward=f"ip daddr {address} drop"):
        expect(LAYER2, "partial", "pods", "EndpointUnreachable", pod, "1 of 2")


@cause
def pods_listen_on_ipv4():
    expect("ipv4-layer2-cluster", "broken", "pods", "FamilyNotServed", "listens only on IPv4")


@cause
def ufw():
    """Enables ufw on every node, and then repairs the Service with the commands from the guide."""
    page = pathlib.Path("docs/configuration/host-firewalls.md").read_text()
    pods = run("kubectl get pods -l app=web -o jsonpath='{.items[0].status.podIPs[*].ip}'").split()
    commands = []
    for pod, (name, pod_length, node_length) in zip(pods, [("IPv4", 16, 24), ("IPv6", 32, 64)], strict=True):
        ranges = {"10.244.0.0/16": f"{pod}/{pod_length}", "192.0.2.0/24": f"{lan_address('router', name)}/{node_length}"}
        for command, example, rest in re.findall(r"(?m)^sudo (ufw .* )([\d.]+/\d+)(.*)", page):
            commands.append(f"{command}{ipaddress.ip_network(ranges[example], strict=False)}{rest}")
    with tempfile.TemporaryDirectory() as directory:
        def on_all_nodes(*lines):
            # Each node has its own copy of the configuration, in a private mount namespace.
            script = "mount --bind $0 /etc/ufw; mount -t tmpfs tmpfs /run; " + "; ".join(lines)
            run("".join(f"nsenter --net={namespace(node)} unshare --mount sh -ec '{script}' {directory}/{node} & " for node in NODES)
                + "for job in $(jobs -p); do wait $job; done")

        # Without sysctl.conf, ufw leaves nothing behind that affects later tests.
        run("; ".join(f"cp -a /etc/ufw {directory}/{node}; : >{directory}/{node}/sysctl.conf" for node in NODES))
        try:
            on_all_nodes(*(command for command in commands if "route" not in command), "ufw allow 80/tcp", "ufw --force enable")
            expect(LAYER2, "broken", "forwarding", "FirewallDrops", "ufw route allow")
            on_all_nodes(*(command for command in commands if "route" in command))
            expect(LAYER2, "works", "forwarding", None)
        finally:
            on_all_nodes("ufw disable")


if sys.argv[1:] == ["list"]:
    print(*CAUSES)
elif sys.argv[1:] in (["set-up"], ["tear-down"]):
    (set_up if sys.argv[1] == "set-up" else tear_down)()
elif len(sys.argv) == 4 and sys.argv[1] in CAUSES:
    METALLB, RUNS = sys.argv[2], int(sys.argv[3])
    CAUSES[sys.argv[1]]()
else:
    sys.exit(__doc__)
