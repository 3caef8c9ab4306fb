"""Harmless events break no stream, move no address, and cause no alert and no warning about a node.

The Services of the Deployment `web` are the bystanders, which no event may affect. The Deployment `tenant` has the faulty Pods.
"""

import collections
import contextlib
import itertools
import json
import logging
import os
import pathlib
import random
import re
import socket
import time

import pytest

from harness import faults
from harness.api import ingress_addresses
from harness.commands import Background, run
from harness.faults import SECOND_ADDRESS
from harness.installation import advertised_pool
from harness.lab import node_of
from harness.oracle import Oracle
from harness.traffic import Streams, fetch, ip_keyword, wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.release
# The minimum duration of a condition.
CONDITION_SECONDS = 12
# The time between events exceeds the tolerated outage, so that two short outages do not add up to a long one.
RECOVERY_SECONDS = 3.5
# The kernel sends three requests for an address, one second apart.
RESOLUTION_SECONDS = 3
SYN = "tcp flags & (syn | ack) == syn"


def client_addresses():
    return [address["local"] for link in json.loads(run("ip -json address")) for address in link["addr_info"]]


class Cluster(contextlib.ExitStack):
    """Deploys the Services, applies events, and checks the bystanders from outside.

    An event is a tuple of a method and its arguments. A condition is an event that lasts while other events happen.
    """

    def start(self, installation, services, prometheus, networks):
        self.installation = installation
        self.prometheus = prometheus
        self.lab = lab = installation.lab
        # Without a readiness probe, a faulty Pod remains an endpoint.
        installation.deploy("tenant", readinessProbe=None, resources={})
        tenant = installation.expose("tenant", "layer2", app="tenant")
        self.tenant_local = installation.expose("local", "layer2", "Local", app="tenant")
        layer2_local = installation.expose("web-local", "layer2", "Local")
        routed_cluster = installation.expose("routed-cluster", "bgp", "Cluster")
        self.by_policy = {"Cluster": services.layer2 + routed_cluster, "Local": layer2_local + services.routed}
        if networks == 2:
            self.enter_context(faults.second_network(lab))
            lab.api.apply(*advertised_pool("second", SECOND_ADDRESS))
            self.by_policy["Cluster"] += installation.expose("second", "second")
            self.callback(lab.api.delete, "Service", "second")
        self.routed = services.routed + routed_cluster
        self.bystanders = self.by_policy["Cluster"] + self.by_policy["Local"]
        self.addresses = self.bystanders + tenant + self.tenant_local
        lab.wait_for_routes(self.routed)
        wait_until_serving(self.bystanders)
        time.sleep(5)  # Gossip has to spread the new interfaces.
        self.owners = {address: lab.owner(address) for address in self.bystanders if address not in self.routed}
        self.neighbors = self.enter_context(Background(["ip", "monitor", "neigh"]))
        self.routes = self.enter_context(Background(["ip", "-oneline", "monitor", "route"], netns=lab.netns("router")))
        self.warnings = installation.node_warnings()

    # Conditions

    def admit_only_client(self, hook, verdict):
        """A firewall uses the hook `prerouting`, and a network policy `forward`."""
        rules = [f"{ip_keyword(address)} saddr {address} accept" for address in client_addresses()]
        rules += [f"{SYN} ct original {ip_keyword(address)} daddr {address} {verdict}" for address in self.addresses]
        return faults.filtering_on_nodes(self.lab, hook, *rules)

    def tenant_process(self, node):
        [pod] = self.lab.api.list("Pod", labels="app=tenant", fields=f"spec.nodeName={node}")
        [pid] = self.lab.processes(node, cgroup=pod["status"]["containerStatuses"][0]["containerID"].rpartition("/")[2])
        return pid

    def full_accept_queue(self, node):
        return faults.filtering(f"/proc/{self.tenant_process(node)}/ns/net", "input", f"{SYN} drop")

    def rate_limit(self, node):
        """Allows six connections per source in 30 seconds, like `ufw limit`."""
        rules = [
            f"{SYN} meter sources_{ip} {{ {ip} saddr limit rate over 12/minute burst 6 packets }} reject" for ip in ("ip", "ip6")
        ]
        return faults.filtering(f"/proc/{self.tenant_process(node)}/ns/net", "input", *rules)

    def paused_pod(self, node):
        return faults.paused([self.tenant_process(node)])

    @contextlib.contextmanager
    def deleted_pod(self, node):
        # Deleting the owner's Pod would move an address, which is not harmless while an event cuts a speaker off.
        if node == self.lab.default_owner(self.tenant_local[0]):
            node = next(other for other in self.lab.nodes if other != node)
        run(f"kubectl delete pods -l app=tenant --field-selector spec.nodeName={node} --grace-period=1")
        yield
        run("kubectl rollout status deployment/tenant --timeout=3m")

    # Events

    def interrupt(self, host, seconds, commands, undo):
        """Runs `ip` commands and undoes them after a delay. The high priority keeps a busy machine from prolonging the outage."""
        lines = ["ip -batch - <<END", *commands, "END", f"sleep {seconds}", "ip -batch - <<END", *undo, "END"]
        self.lab.on(host, "nice -n -20 bash -e", input="\n".join(lines))

    def carrier_loss(self, node, interface, seconds):
        port = node if interface == "eth0" else f"{node}-{interface}"
        self.interrupt("switch", seconds, [f"link set {port} down"], [f"link set {port} up"])

    def address_loss(self, node, interface, seconds):
        addresses = re.findall(r"inet6? (\S+)(.*)", self.lab.on(node, f"ip address show {interface} scope global"))
        undo = [
            f"address add {address} dev {interface} {'nodad' * (':' in address)} {'preferred_lft 0' * ('deprecated' in flags)}"
            for address, flags in addresses
        ]
        # The kernel removes the IPv4 routes together with the address.
        undo += [
            f"route replace {route}" for route in re.findall(".* via .*", self.lab.on(node, f"ip route show dev {interface}"))
        ]
        self.interrupt(node, seconds, [f"address delete {address} dev {interface}" for address, _ in addresses], undo)

    def slow_api_server(self, seconds):
        with faults.without_api_server(self.lab):
            time.sleep(seconds)

    # Checks

    @contextlib.contextmanager
    def unaffected(self, addresses=None):
        """Holds streams to the bystanders during a block, and then checks everything that has happened since the previous check."""
        with Streams(addresses or self.bystanders, 6) as streams:
            yield
            assert streams.broken() == {}
        for address in self.bystanders:
            assert any(fetch(address, as_new_client=True) for _ in range(5)), f"new connections to {address} fail"
        for address, mac in re.findall(r"(?m)^(\S+) .*lladdr (\S+)", "\n".join(self.neighbors.read())):
            assert address not in self.owners or node_of(mac) == self.owners[address], f"{address} moved"
        for change in self.routes.read():
            if change.removeprefix("Deleted ").partition(" ")[0] in self.routed:
                assert not change.startswith("Deleted ") and change.count("via ") == len(self.lab.nodes)
        assert self.installation.node_warnings() - self.warnings == set()
        assert self.prometheus.read_fired() == set()

    def apply(self, *events, during=None):
        def call(method, *arguments):
            logging.info("event: %s%s", method.__name__, arguments)
            return method(*arguments)

        def unaffected_by(*events):
            # The kernel deletes the conntrack entries that are masqueraded to a removed address, with any load balancer.
            loses_masquerading = any(event[0] == self.address_loss and "eth0" in event for event in events)
            return self.unaffected(self.by_policy["Local"] if loses_masquerading else None)

        with contextlib.ExitStack() as stack:
            if during:
                stack.enter_context(unaffected_by(*events))
                stack.enter_context(call(*during))
            end = time.monotonic() + CONDITION_SECONDS
            for event in events:
                with unaffected_by(event):
                    call(*event)
                    time.sleep(RECOVERY_SECONDS)
            if during:
                time.sleep(max(end - time.monotonic(), 0))

    @contextlib.contextmanager
    def without_stray_packets(self):
        """Drops the client's packets that the service proxy does not translate, such as a late FIN from an earlier test.

        A node's kernel would route them onward, and resolve the Service's address for that. Connection handover would
        forward them to another node.
        """
        rules = [
            f"{ip_keyword(client)} saddr {client} {ip_keyword(address)} daddr {address} drop"
            for client, address in itertools.product(client_addresses(), self.addresses)
            if ip_keyword(client) == ip_keyword(address)
        ]
        unknown = [f"ct state invalid,new tcp flags & syn == 0 {rule}" for rule in rules]
        with (
            faults.filtering_on_nodes(self.lab, "forward", *rules),
            faults.filtering_on_nodes(self.lab, "prerouting", *unknown, priority=-160),
        ):
            time.sleep(RESOLUTION_SECONDS)
            yield

    def idle(self, seconds):
        """Checks that no node connects to a Service or a health check port, or resolves the address of a Service."""
        lab = self.lab
        ports = [10256, *filter(None, (service["spec"].get("healthCheckNodePort") for service in lab.api.list("Service")))]
        # `dst host` also matches the target of an ARP request. The client's packets leave a node with the address of a Pod.
        matches = [f"dst host {address}" for address in self.addresses] + [
            f"tcp dst port {port} and tcp[13] = 2" for port in ports
        ]
        # Match neighbor solicitations by the last four bytes of their target.
        targets = [socket.inet_pton(socket.AF_INET6, address)[12:].hex() for address in self.addresses if ":" in address]
        matches += [f"icmp6 and ip6[40] = 135 and ip6[60:4] = 0x{target}" for target in targets]
        expression = f"outbound and not (arp and arp[14:4] = arp[24:4]) and (({') or ('.join(matches)}))"
        # The service proxy rewrites the destination of an ordinary socket before a capture sees the packet.
        rules = [f"{ip_keyword(address)} daddr {address} counter" for address in self.addresses]
        rules += [f"{SYN} tcp dport {port} counter" for port in ports]
        # Connection handover verifies its paths with TCP resets from port 1, which open no connection.
        # In a filter, `tcp[...]` matches only IPv4.
        expression += " and not (tcp src port 1 and ((ip and tcp[13] & 4 != 0) or (ip6 and ip6[53] & 4 != 0)))"
        rules.insert(0, "tcp sport 1 tcp flags rst accept")
        with self.without_stray_packets(), self.unaffected(), contextlib.ExitStack() as stack:
            captures = {node: stack.enter_context(lab.capturing(node, "-i", "any", expression)) for node in lab.nodes}
            tables = stack.enter_context(faults.filtering_on_nodes(lab, "output", *rules))
            time.sleep(seconds)
            packets = [f"{node}: {packet}" for node in lab.nodes for packet in captures[node]()]
            assert not packets, "\n".join(packets)
            for node in lab.nodes:
                assert re.findall(r".* counter packets [1-9]\d*", lab.on(node, f"nft list table {tables[node]}")) == [], node
            lab.on(lab.nodes[0], f"arping -f -c 1 -I eth0 {self.bystanders[0]} || true")
            wait_until(captures[lab.nodes[0]], "the capture shows a test packet", 30)


@pytest.fixture
def cluster(installation, services, no_alerts, networks):
    with Cluster() as cluster:
        cluster.start(installation, services, no_alerts, networks)
        yield cluster


# A marked Pod causes a warning about its node.
with_failover_options = [pytest.mark.release, pytest.mark.extensions(failover={"failedNodePods": "MarkNotReady"})]


@pytest.mark.ci
@pytest.mark.parametrize("networks", [2, pytest.param(2, marks=with_failover_options, id="production")])
def test_a_fixed_sequence_of_events(cluster, installation, services):
    node = services.owner
    second = cluster.owners[SECOND_ADDRESS]
    cluster.apply((cluster.carrier_loss, second, "eth1", 0.2), (cluster.address_loss, second, "eth1", 1))
    cluster.idle(6)
    cluster.apply((cluster.slow_api_server, 2), during=(cluster.admit_only_client, "forward", "drop"))
    cluster.apply((installation.replace_speakers, node))
    cluster.apply((cluster.carrier_loss, node, "eth0", 0.2), during=(cluster.full_accept_queue, node))


@pytest.mark.ci
@pytest.mark.parametrize("networks", [1])
def test_watches_resume_soon_after_nodes_lose_their_addresses(cluster, installation, lab):
    """The nodes forget their masqueraded connections to the API server. A new Service needs the controller and a speaker."""
    installation.expose("before", "layer2")  # Restarts the keepalive timers.
    for node in lab.nodes:
        cluster.address_loss(node, "eth0", 0.2)
    installation.create_service("after", "layer2")

    def is_announced():
        addresses = ingress_addresses(lab.api.get("Service", "after"))
        return addresses and lab.responders(addresses[0])

    wait_until(is_announced, "a node announces the new Service", 10)


def random_rounds(cluster, generator, halfway):
    """Yields pairs of events, each with a condition or None. In the second half, one speaker keeps running, so that leaks show."""
    installation = cluster.installation
    choice = generator.choice
    crash_counts = collections.Counter()
    crashed_pods = set()

    def glitch(node):
        uses_second = SECOND_ADDRESS in cluster.owners and generator.random() < 0.6
        link = (cluster.owners[SECOND_ADDRESS], "eth1") if uses_second else (node, "eth0")
        if generator.random() < 0.2:
            return cluster.slow_api_server, choice([1, 2, 5])
        return choice([cluster.carrier_loss, cluster.address_loss]), *link, choice([0.2, 0.5, 1, 1.5, 1.8])

    def restart(node):
        if time.monotonic() > halfway:
            node = choice(cluster.lab.nodes[1:])
        elif generator.random() < 0.3:
            crashed_pods.clear()
            return (installation.roll_speakers,)
        # The kubelet backs off after a Pod's second crash, and a node's third crash moves its addresses by design.
        # Behind a filter, no probe can show that the node still serves, so a slow restart moves them as with upstream.
        if generator.random() < 0.5 and node not in crashed_pods and crash_counts[node] < 2 and not condition:
            crashed_pods.add(node)
            crash_counts[node] += 1
            return installation.crash_speaker, node
        crashed_pods.discard(node)
        return installation.replace_speakers, node

    filters = [("prerouting", "drop"), ("prerouting", "reject with tcp reset"), ("forward", "drop")]
    pod_faults = [cluster.full_accept_queue, cluster.rate_limit, cluster.paused_pod, cluster.deleted_pod]
    while True:
        pod_fault = choice(pod_faults), choice(cluster.lab.nodes)
        condition = choice([None, (cluster.admit_only_client, *choice(filters)), pod_fault])
        # A node may lose its addresses if a Service fails only through that node while its speaker is down.
        kinds = [glitch] if condition is pod_fault else [glitch, restart]
        yield [choice(kinds)(choice(cluster.lab.nodes)) for _ in range(2)], condition


@pytest.fixture
def seconds(request):
    return 60 * request.config.option.minutes


def resource_usage(lab):
    """Returns the private memory in KiB, the descriptors and the threads of each long-lived process, by name and process ID."""
    usage = {}
    for pid in lab.node_processes("manager") + lab.node_processes("controller") + lab.processes(lab.nodes[0], "speaker"):
        status = dict(re.findall(r"(\w+):\s+(\S+)", pathlib.Path(f"/proc/{pid}/status").read_text()))
        usage[status["Name"], pid] = int(status["RssAnon"]), len(os.listdir(f"/proc/{pid}/fd")), int(status["Threads"])
    return usage


def wait_for_descriptors(lab, process, limit):
    """Concurrent requests leave idle connections to the API server, which close after a minute. A leak stays."""
    wait_until(lambda: resource_usage(lab)[process][1] <= limit, f"{process} has at most {limit} descriptors", 75, interval=1)


@pytest.mark.timeout(0)
@pytest.mark.parametrize(
    "networks",
    [
        pytest.param(count, marks=[pytest.mark.lab(nodes=nodes), *marks], id=f"{nodes}x{count}{suffix}")
        for suffix, marks in [("", []), ("-production", with_failover_options)]
        for nodes in (3, 2)
        for count in (2, 1)
    ],
)
def test_random_events(lab, cluster, seconds, request):
    generator = random.Random(f"{request.config.option.seed} {len(lab.nodes)} {len(cluster.owners)}")
    halfway = time.monotonic() + seconds / 2
    samples = []
    report_count = 0
    explained = itertools.cycle(["web", "routed", "web-local", "routed-cluster"])
    oracle = Oracle(cluster.installation, cluster.prometheus)
    rounds = random_rounds(cluster, generator, halfway)
    while time.monotonic() < halfway + seconds / 2 or len(samples) < 4:
        events, condition = next(rounds)
        with oracle.harmless(next(explained)) as reports:
            cluster.apply(*events, during=condition)
        report_count += len(reports)
        if time.monotonic() > halfway:
            samples.append(resource_usage(lab))
    assert report_count >= len(samples), "the oracle checked too few reports"
    assert samples[0].keys() == samples[-1].keys(), "a process exited"
    for process in samples[0]:
        memory, descriptors, threads = zip(*(sample[process] for sample in samples))
        for values, tolerance in (memory, max(memory[0] / 10, 2000)), (threads, 2):
            assert min(values[-2:]) <= max(values[:2]) + tolerance, f"{process} leaks"
        wait_for_descriptors(lab, process, max(descriptors[:2]) + 5)


@pytest.mark.timeout(0)
@pytest.mark.parametrize("networks", [2])
def test_idle_speakers_send_nothing_to_a_service(cluster, seconds):
    time.sleep(10)  # New addresses are announced repeatedly for several seconds.
    cluster.idle(min(seconds, 300))
