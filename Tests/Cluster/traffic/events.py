"""The events of test_differential.py, and the cluster on which their loss is measured."""

import contextlib
import dataclasses
import functools
import ipaddress
import logging
import re
import signal
import time
import typing

from harness import NAMESPACE, faults
from harness.api import condition, new_object
from harness.commands import real_time_priority, run
from harness.installation import Installation, advertised_pool
from harness.traffic import Requests, Streams, connects, ip_keyword, ip_version, repeating, wait_until_serving
from harness.waiting import wait_until

# The number of streams to each Service. A few are enough where all take the same path. `ipv6` and `second` use layer 2 and
# the Local policy, and `second` is on a network that gossip does not use.
STREAMS = {"layer2-cluster": 18, "layer2-local": 4, "bgp-cluster": 18, "bgp-local": 18, "ipv6": 4, "second": 4}
# The settings of Cluster that stand for the packet filters of a site.
FILTERS = ["anti_spoofing", "strict_rp_filter", "firewalld", "forward_drop"]
SECOND_SUBNET = "198.18.0.0/24"
SECOND_FAULT_DELAY = 7
# The seconds in which an idle machine restarts Kubernetes and the containers of a node.
IDLE_RESTART_TIME = 3.5


class Loss(typing.NamedTuple):
    streams: int
    # If a third of the new connections fail for six seconds, this is 2.
    seconds: float

    def __str__(self):
        return f"{self.streams}/{self.seconds:.1f}"


@dataclasses.dataclass(frozen=True)
class Event:
    nodes: int
    # A method of Cluster.
    fault: str
    # `one`: the owner. `all`: all nodes together. `staggered`: they also recover one second apart. `turns`: one after another.
    scope: str
    seconds: float
    # A method of Cluster that prepares the cluster before the measurement.
    setting: str = ""
    # A second fault, which hits the owner once gossip has had time to notice the first. Both then last for `seconds`.
    then: str = ""

    @property
    def stops_containers(self):
        return self.fault in ("crash", "kill", "reboot", "shutdown")

    @property
    def stops_all_servers(self):
        return self.scope == "all" and self.fault in ("taint", "drain", "kill", "reboot")

    def __str__(self):
        parts = [f"{self.nodes}n", self.setting, self.fault, self.scope, self.then and f"then-{self.then}", f"{self.seconds}s"]
        return "-".join(filter(None, parts))


class Cluster:
    """Has the Services in STREAMS, with a Pod on each node. The last node owns all layer 2 addresses."""

    def __init__(self, lab, cleanup, implementation):
        self.lab = lab
        self.owner = lab.nodes[-1]
        # The operator and the controller stay off the node that fails, so that they do not slow down its recovery.
        with self.taint(self.owner, "NoSchedule"):
            self.installation = installation = Installation(lab, implementation)
        cleanup.enter_context(faults.second_network(lab))
        layer2 = self.owned_addresses(lab.address())
        self.layer2 = {
            "layer2-cluster": next(layer2),
            "layer2-local": next(layer2),
            "ipv6": next(self.owned_addresses(lab.address(version=6))),
            "second": next(self.owned_addresses(faults.SECOND_ADDRESS)),
        }
        self.spare_addresses = [next(layer2) for _ in range(3)]
        self.routed = {"bgp-cluster": "198.51.100.1", "bgp-local": "198.51.100.2"}
        self.addresses = self.layer2 | self.routed
        installation.create_layer2_pool()
        installation.create_bgp_pool(holdTime=None, extensions=None)
        lab.api.apply(*advertised_pool("second", self.layer2["second"]))
        installation.deploy()
        for name, address in self.addresses.items():
            policy = "Cluster" if name.endswith("cluster") else "Local"
            installation.expose(name, policy=policy, loadBalancerIP=address, ipFamilies=[f"IPv{ip_version(address)}"])
        self.settle()

    def owned_addresses(self, first):
        addresses = (str(ipaddress.ip_address(first) + index) for index in range(40))
        return (address for address in addresses if self.lab.default_owner(address) == self.owner)

    def wait_for_pods(self):
        def are_ready():
            pods = self.lab.api.list("Pod", labels="app=web") + self.installation.speakers()
            current = [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]
            return sum(condition(pod, "Ready").get("status") == "True" for pod in current) == 2 * len(self.lab.nodes)

        wait_until(are_ready, "each node has a speaker and a server", interval=0.5)

    def wait_for_owner(self):
        for address in self.layer2.values():
            wait_until(lambda: self.lab.owner(address) == self.owner, f"{address} is on {self.owner}", interval=0.5)

    def settle(self):
        """Waits until everything is back in its place, so that the cost of moving back counts too."""
        self.wait_for_pods()
        time.sleep(5)  # A speaker can react to a change after 3.5 s.
        self.lab.wait_for_routes(self.routed.values())
        self.wait_for_owner()
        wait_until_serving(self.addresses.values())

    def apply(self, event):
        """Returns the periods, as pairs of monotonic times, by which a busy machine has prolonged the fault."""
        nodes = self.lab.nodes
        overruns = []
        for group in {"one": [[self.owner]], "turns": [[node] for node in nodes]}.get(event.scope, [nodes]):
            logging.info("%s on %s", event.fault, group)
            speakers = {node: set(self.lab.processes(node, "speaker")) for node in group if event.stops_containers}
            with contextlib.ExitStack() as stack:
                # The owner fails first and recovers last.
                for node in reversed(group):
                    if event.scope == "staggered":
                        stack.callback(time.sleep, 1)
                    stack.enter_context(getattr(self, event.fault)(node))
                if event.then:
                    time.sleep(SECOND_FAULT_DELAY)
                    stack.enter_context(getattr(self, event.then)(self.owner))
                time.sleep(event.seconds)
            logging.info("%s has ended", event.fault)
            deadline = time.monotonic() + IDLE_RESTART_TIME
            # A Pod's status is out of date until its container has been restarted.
            for node, old in speakers.items():
                wait_until(lambda: set(self.lab.processes(node, "speaker")) - old, "a new speaker runs", interval=0.5)
            if (now := time.monotonic()) > deadline:
                logging.info("the containers have started %.1f s later than on an idle machine", now - deadline)
                overruns.append((deadline, now))
            self.wait_for_pods()
            if event.scope == "turns":
                time.sleep(2)
        return overruns

    def measure(self, event):
        """Applies an event, and returns the Loss of each Service."""
        # After an earlier partition, two of upstream's speakers can keep replying until they rejoin.
        self.lab.wait_for_default_owner(self.layer2["layer2-local"])
        self.wait_for_owner()
        with contextlib.ExitStack() as stack:
            if event.setting:
                stack.callback(self.settle)
                stack.enter_context(getattr(self, event.setting)())
                self.settle()
            self.lab.forget_connections()
            # Otherwise, a busy machine can stretch a fault of 2 s beyond the 3 s that the speakers tolerate.
            stack.enter_context(real_time_priority())
            with Streams([self.addresses[name] for name, count in STREAMS.items() for _ in range(count)], 1) as streams:
                start = time.monotonic()
                with Requests(self.addresses.values(), 5 * len(STREAMS), connects) as requests:
                    uncounted = self.apply(event)
                    if event.stops_all_servers:
                        # Without any server, the outage depends on how quickly the machine starts Pods.
                        uncounted = [(start, time.monotonic())]
                    self.settle()
                    duration = time.monotonic() - start
                    interval = duration * len(STREAMS) / requests.count
                # TCP's backoff can double an outage.
                broken = streams.broken(patience=duration if event.then else event.seconds + 10)
        logging.info("failed connections: %s", requests.failures())
        failed = [
            address
            for second, address in requests.failures()
            if not any(first <= start + second < last for first, last in uncounted)
        ]
        if event.fault in ("taint", "kill", "reboot") and event.scope != "one":
            # The operator and the controller have crashed too, or may have moved to the owner.
            with self.taint(self.owner, "NoSchedule"):
                run(f"kubectl -n {NAMESPACE} delete pods --selector component!=speaker")
                run(f"kubectl -n {NAMESPACE} rollout status deployment --timeout=3m")
        if event.stops_containers:
            # The kubelets and the speakers count crashes, which would affect later events.
            self.lab.api.delete("Pod", labels="app=web")
            self.installation.replace_speakers()
            self.settle()
        return {name: Loss(broken[self.addresses[name]], failed.count(self.addresses[name]) * interval) for name in STREAMS}

    def script(self, host, commands, undo):
        return faults.changed(lambda script: self.lab.on(host, script), commands, undo)

    def second_address_of(self, node):
        return f"198.18.0.{self.lab.nodes.index(node) + 2}/24 dev eth1"

    # Faults

    def carrier(self, node):
        return self.script("switch", *(f"ip link set {node} {to}; ip link set {node}-eth1 {to}" for to in ("down", "up")))

    def second_carrier(self, node):
        return faults.link_down(self.lab, f"{node}-eth1")

    def blocked_port(self, node):
        return faults.isolated(self.lab, f'"{node}*"')

    def blocked_gossip(self, node):
        ports = "meta l4proto { tcp, udp } th dport 7946"
        return faults.dropping(self.lab, f"iifname {node} {ports}", f"oifname {node} {ports}")

    def lost_address(self, node):
        return self.script(node, *(f"ip address {verb} {self.second_address_of(node)}" for verb in ("delete", "add")))

    def lost_ipv6_address(self, node):
        """The address returns with duplicate address detection."""
        address = self.lab.host_address(node, 6)
        return self.script(node, *(f"ip address {verb} {address}/64 dev eth0" for verb in ("delete", "add")))

    @contextlib.contextmanager
    def address_elsewhere(self, node):
        other = self.lab.other_node(node)
        with faults.ip_entry(self.lab, other, "address", self.second_address_of(other)):
            yield
        # The kernel removes an interface's routes together with its last address.
        self.lab.on(other, f"ip route replace {SECOND_SUBNET} dev eth1 metric 1")

    @contextlib.contextmanager
    def router(self, node):
        """The router closes the session, and rejects new ones."""
        address = self.lab.host_address(node)
        protocols = re.split(r"\n(?=\w)", self.lab.birdc("show protocols all"))
        [name] = [text.split()[0] for text in protocols if re.search(rf"Neighbor address: +{address}\b", text)]
        rule = f"ip saddr {address} tcp dport 179 tcp flags == syn reject with tcp reset"
        with faults.filtering(self.lab.netns("router"), "input", rule):
            self.lab.birdc(f"restart {name}")
            yield

    def api_server(self, node):
        return faults.partitioned(self.lab, node, "control")

    def taint(self, node, effect="NoExecute"):
        return faults.changed(lambda taint: run(f"kubectl taint node {node} {taint}"), f"repair=:{effect}", "repair-")

    def label(self, node):
        return faults.excluded(self.lab, node)

    @contextlib.contextmanager
    def drain(self, node):
        with faults.changed(lambda value: self.lab.api.patch("Node", node, spec={"unschedulable": value}), True, None):
            self.lab.api.delete("Pod", labels="app=web", field_selector=f"spec.nodeName={node}")
            yield

    def unavailable(self, node):
        return faults.network_unavailable(self.lab, node)

    @contextlib.contextmanager
    def lost_pod_routes(self, node):
        with faults.without_pod_routes(self.lab, node), self.unavailable(node):
            yield

    @contextlib.contextmanager
    def restart(self, node):
        """The speaker's Pod is deleted, and its replacement has to wait."""
        with faults.without_scheduler(self.lab):
            self.lab.api.delete("Pod", self.installation.speakers(node)[0]["metadata"]["name"], NAMESPACE)
            yield

    @contextlib.contextmanager
    def new_speaker(self, node):
        """Takes a fixed time, because a fault that came before lasts until this one ends."""
        start = time.monotonic()
        self.installation.replace_speakers(node)
        time.sleep(max(0, start + 15 - time.monotonic()))
        yield

    def balanced(self, node):
        """Upstream ignores this setting. It is a fault so that it ends before the address is expected back."""

        def set_extensions(value):
            self.lab.api.patch("L2Advertisement", "second", spec={"extensions": value})

        return faults.changed(set_extensions, {"placement": "Balanced"}, None)

    @contextlib.contextmanager
    def crash(self, node):
        with faults.paused(self.lab.processes(node, "kubelet")):
            faults.send(signal.SIGKILL, self.lab.processes(node, "speaker"))
            yield

    def shutdown(self, node):
        return faults.shut_down(self.lab, node)

    @contextlib.contextmanager
    def kill(self, node):
        """Kills Kubernetes and removes its rules, like k3s-killall.sh. The paused shells restart it afterward."""
        processes = self.lab.processes
        with faults.paused(processes(node, "bash")):
            pids = processes(node, "kubelet") + processes(node, "kube-proxy") + processes(node, cgroup="/kubepods")
            faults.send(signal.SIGKILL, pids)
            self.lab.on(node, "nft delete table ip kube-proxy; nft delete table ip6 kube-proxy")
            yield

    @contextlib.contextmanager
    def reboot(self, node):
        """The links go down before Kubernetes is killed, and return before it starts."""
        with contextlib.ExitStack() as stack, self.carrier(node):
            stack.enter_context(self.kill(node))
            yield

    # Settings

    @contextlib.contextmanager
    def anti_spoofing(self):
        """The filter is older than the speakers, which give up on a path after 10 s."""
        with faults.anti_spoofing(self.lab):
            self.installation.replace_speakers()
            time.sleep(10)
            yield
        self.installation.replace_speakers()

    @contextlib.contextmanager
    def strict_rp_filter(self):
        with contextlib.ExitStack() as stack:
            for node in self.lab.nodes:
                stack.enter_context(faults.sysctl(self.lab, node, "net.ipv4.conf.all.rp_filter", 1))
            yield

    def from_cluster(self):
        """Returns the rules that accept packets from Pods, from the nodes and from the control plane."""
        lab = self.lab
        sources = lab.pod_networks + [lab.host_address(host, version) for host in ["control", *lab.nodes] for version in (4, 6)]
        return [f"{ip_keyword(source)} saddr {source} accept" for source in sources]

    @contextlib.contextmanager
    def firewalld(self):
        """The rules of firewalld's default zone, with the cluster in the trusted zone as the guide requires."""
        neighbors = "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept"
        zone = ["ct state { established, related } accept", "ct status dnat accept", "iifname lo accept", "ct state invalid drop"]
        zone += [*self.from_cluster(), neighbors, "reject with icmpx admin-prohibited"]
        reverse_path = [neighbors, "meta nfproto ipv6 fib saddr . mark . iif oif missing drop"]
        with contextlib.ExitStack() as stack:
            for hook, rules in {"prerouting": reverse_path, "input": zone, "forward": zone}.items():
                stack.enter_context(faults.filtering_on_nodes(self.lab, hook, *rules, priority=10))
            yield

    def forward_drop(self):
        """Like Docker's policy, with the exceptions that Flannel adds for its Pods."""
        rules = [f"{ip_keyword(pods)} {side} {pods} accept" for pods in self.lab.pod_networks for side in ("saddr", "daddr")]
        return faults.filtering_on_nodes(self.lab, "forward", *rules, "drop", priority=0)

    @contextlib.contextmanager
    def vlan(self):
        """The nodes have a route to the second network, but no address in it. Their speakers have never seen one."""
        with contextlib.ExitStack() as stack:
            for node in self.lab.nodes:
                stack.enter_context(self.lost_address(node))
                stack.enter_context(faults.ip_entry(self.lab, node, "route", f"{SECOND_SUBNET} dev eth1 metric 1"))
            self.installation.replace_speakers()
            yield

    @contextlib.contextmanager
    def renamed_vlan(self):
        """The owner's interface also has another name, and the client keeps resolving the address, as new clients do."""
        rename = "ip link set {0} down; ip link set {0} name {1} up; ip route add {2} dev {1} metric 1".format
        with self.vlan(), self.script(self.owner, rename("eth1", "eth2", SECOND_SUBNET), rename("eth2", "eth1", SECOND_SUBNET)):
            self.installation.replace_speakers()
            with repeating(lambda: run("ip neighbour flush dev eth1"), 1):
                yield

    @contextlib.contextmanager
    def host_backends(self):
        """Adds three Services that work without the Pod network. Their backend is the first node's kubelet."""
        api, node = self.lab.api, self.lab.nodes[0]
        fields = {
            "addressType": "IPv4",
            "endpoints": [{"addresses": [self.lab.host_address(node)], "nodeName": node, "conditions": {"ready": True}}],
            "ports": [{"name": "http", "port": 10250}],
        }
        with contextlib.ExitStack() as stack:
            for number, address in enumerate(self.spare_addresses):
                name = f"host-{number}"
                labels = {"kubernetes.io/service-name": name}
                stack.enter_context(
                    api.applied(new_object("discovery.k8s.io/v1", "EndpointSlice", name, "default", labels, **fields))
                )
                self.installation.expose(name, loadBalancerIP=address, selector=None)
                stack.callback(api.delete, "Service", name)
                wait_until(lambda: connects(address), f"{name} is reachable")
            yield


# The argument of `Lab.share` for each implementation.
CLUSTERS = {name: functools.partial(Cluster, implementation=name) for name in ("ours", "upstream")}
