"""The files in samples/router-pair: two routers with keepalived, between the nodes and a remote client.

    remote ── eth1  gateway-1, gateway-2  eth0 ── nodes

The summary has the times for docs/configuration/routers.md.
"""

import collections
import contextlib
import pathlib
import signal
import time

import pytest
import yaml

from harness import ROOT, faults
from harness.commands import Background, network_namespace, run
from harness.installation import WITHOUT_HANDOVER, Installation
from harness.network import bring_up
from harness.routers import FRR, ROUTERS
from harness.traffic import connect, repeating, wait_until_serving
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.lab(label="routers")]

SAMPLES = ROOT / "samples/router-pair"
SEED = "net.ipv4.fib_multipath_hash_seed"
# The prefixes of the clients' network in keepalived.conf, and their lengths.
REMOTE_PREFIXES = {4: ("203.0.113.", 24), 6: ("2001:db8:1::", 64)}
# The last part of every virtual address.
VIRTUAL = 254
PAUSE_LIMIT = 5
# The number of downloads, and of idle connections, for each address.
COUNT = 12


def with_router(package):
    return pytest.param(package, marks=pytest.mark.needs(f"router:{package}"))


def set_up(lab, cleanup):
    """Creates the Services and the remote client, and routes the traffic between them through the virtual addresses."""
    installation = Installation(lab, extensions=WITHOUT_HANDOVER)
    services = installation.serve()
    namespace = lab.netns("remote").rpartition("/")[2]
    run(f"ip netns add {namespace}")
    cleanup.callback(run, f"ip netns delete {namespace}")
    lab.on("switch", "ip link add name clients up type bridge")
    cleanup.callback(lab.on, "switch", "ip link delete clients")
    connect_to_clients(lab, cleanup, "remote", 100)
    for version, (prefix, length) in REMOTE_PREFIXES.items():
        lab.on("remote", f"ip route add default via {prefix}{VIRTUAL}")
        route = f"{prefix}0/{length} via {node_prefix(lab, version)}{VIRTUAL}"
        for node in lab.nodes:
            cleanup.enter_context(faults.ip_entry(lab, node, "route", route))
    return installation, services


def node_prefix(lab, version):
    return lab.host_address("client", version).removesuffix("2")


def connect_to_clients(lab, cleanup, host, number):
    lab.on("switch", f"ip link add {host}-eth1 master clients up type veth peer name eth1 netns {lab.netns(host)}")
    cleanup.callback(lab.on, "switch", f"ip link delete {host}-eth1")
    lab.on(host, bring_up("eth1", *(f"{prefix}{number}/{length}" for prefix, length in REMOTE_PREFIXES.values())))


class Pair(contextlib.ExitStack):
    """Two routers, of which the first is active."""

    def __init__(self, lab, directory, keep_on_failure):
        super().__init__()
        self.lab = lab
        self.installation, self.services = lab.share(set_up)
        self.routers = []
        self._directory = directory
        self._keep_on_failure = keep_on_failure
        self._keepalived = {}
        profile, first, *_ = yaml.safe_load_all((ROOT / "samples/bgp.yaml").read_text())
        self.peers = [first, yaml.safe_load((SAMPLES / "bgp.yaml").read_text())]
        lab.api.delete("BGPPeer")
        lab.api.apply(profile)
        self.callback(lab.api.delete, "BGPPeer")

    def start(self, package, sorts_next_hops=True):
        kind = ROUTERS[package]
        extra = (SAMPLES / "frr.conf").read_text() if kind is FRR and sorts_next_hops else ""
        for number in 1, 2:
            router = kind(self.lab, self, package, 4 + number, f"gateway-{number}", extra)
            self.routers.append(router)
            self._keep_on_failure(router)
            connect_to_clients(self.lab, self, router.name, number)
            # Network namespaces share the seed that the kernel draws at boot. Real routers do not.
            self.lab.on(router.name, f"sysctl {SEED}={number}; sysctl --load={SAMPLES}/sysctl.conf")
            self.start_keepalived(router)
            self.wait_until_active(self.routers[0])

    def start_keepalived(self, router):
        text = (SAMPLES / "keepalived.conf").read_text()
        file = self._directory / f"{router.name}.conf"
        file.write_text(text.replace("192.0.2.", node_prefix(self.lab, 4)).replace("2001:db8::", node_prefix(self.lab, 6)))
        command = ["keepalived", "--dont-fork", "--log-console", "--no-syslog", "--vrrp", "--use-file", file]
        command += ["--pid", file.with_suffix(".main"), "--vrrp_pid", file.with_suffix(".vrrp")]
        self._keepalived[router] = self.enter_context(Background(command, netns=self.lab.netns(router.name)))
        self._keepalived[router].wait_for_output("Entering BACKUP STATE")

    def wait_until_active(self, router):
        def active_routers():
            return [other for other in self.routers if f"{VIRTUAL}/" in self.lab.on(other.name, "ip -brief address")]

        wait_until(lambda: active_routers() == [router], f"only {router.name} has the virtual addresses", 30)

    def apply_peer(self, index, address, **spec):
        peer = self.peers[index]
        self.lab.api.apply(peer | {"spec": peer["spec"] | {"peerAddress": address, "dualStackAddressFamily": True} | spec})

    def peer_with_both(self):
        """Lets the routers meet the nodes in opposite orders."""
        for count in range(1, len(self.lab.nodes) + 1):
            selections = self.lab.nodes[:count], self.lab.nodes[-count:]
            for index, (router, nodes) in enumerate(zip(self.routers, selections)):
                selectors = [{"matchLabels": {"kubernetes.io/hostname": node}} for node in nodes]
                self.apply_peer(index, router.addresses[4], nodeSelectors=selectors)
            for router, nodes in zip(self.routers, selections):
                wait_until(lambda: router.next_hops(self.services.routed) == [set(nodes)] * 2, f"{router.name} uses {nodes}")
        for router in self.routers:
            wait_until(lambda: router.bfd_sessions() == len(self.lab.nodes), f"BFD is up on {router.name}")

    def stop_keepalived(self, router):
        self._keepalived[router].stop()

    def kill(self, router):
        """Silences a router. Its links stay up."""
        ports = f'{{ "{router.name}", "{router.name}-eth1" }}'
        self.enter_context(faults.isolated(self.lab, ports))
        self._keepalived[router].stop(signal.SIGKILL)
        self.routers.remove(router)

    def fail_over(self, event):
        """Applies an event to the active router. Returns the broken connections by address, and the longest pause."""
        active, standby = self.routers
        self.wait_until_active(active)
        with network_namespace(self.lab.netns("remote")):
            wait_until_serving(self.services.addresses, 30)
            traffic = Traffic(self.services.addresses)
        with traffic:
            event(active)
            self.wait_until_active(standby)
            self.routers.reverse()
            return traffic.broken(), traffic.longest_pause


class Traffic(contextlib.ExitStack):
    """Idle connections and downloads. Unlike with `Streams`, the client sends nothing that could speed up a recovery."""

    def __init__(self, addresses):
        super().__init__()
        self.longest_pause = 0
        self._idle = [self._connect(address) for address in addresses * COUNT]
        downloads = [self._connect(address) for address in addresses * COUNT]
        self._addresses = {connection: connection.getpeername()[0] for connection in self._idle + downloads}
        self._closed = set()
        self._last_data = {}
        self._download(downloads)
        self.enter_context(repeating(self._receive, 0.02))
        assert self._wait_for_data() == set()
        self.longest_pause = 0

    def _connect(self, address):
        return self.enter_context(connect(address, 80, 30))

    def _download(self, connections):
        for connection in connections:
            connection.setblocking(False)
            with contextlib.suppress(OSError):
                connection.send(b"GET /stream HTTP/1.1\r\nHost: test\r\n\r\n")
        self._last_data |= dict.fromkeys(connections, time.monotonic())

    def _receive(self):
        for connection in set(self._last_data) - self._closed:
            try:
                data = connection.recv(1 << 16)
            except BlockingIOError:
                continue
            except OSError:
                data = b""
            if data:
                self.longest_pause = max(self.longest_pause, time.monotonic() - self._last_data[connection])
                self._last_data[connection] = time.monotonic()
            else:
                self._closed.add(connection)

    def _wait_for_data(self):
        """Returns the downloads that are closed or silent. The first second does not count, as a reset takes a round trip."""
        start = time.monotonic() + 1

        def silent():
            return {connection for connection, last in list(self._last_data.items()) if last < start}

        with contextlib.suppress(AssertionError):
            wait_until(lambda: silent() <= self._closed, "the downloads continue", 30)
        return silent() | self._closed

    def broken(self):
        """Starts to use the idle connections, and counts all broken connections by address."""
        self._download(self._idle)
        return collections.Counter(self._addresses[connection] for connection in self._wait_for_data())


@pytest.fixture
def pair(request, tmp_path, keep_on_failure):
    if not pathlib.Path("/proc/sys", *SEED.split(".")).exists():
        pytest.skip(f"needs the sysctl {SEED} of Linux 6.11")
    with Pair(request.getfixturevalue("lab"), tmp_path, keep_on_failure) as pair:
        yield pair


@pytest.mark.parametrize("package", [with_router(package) for package in ROUTERS])
def test_failover_keeps_every_connection(pair, package, record_property):
    pair.start(package)
    pair.peer_with_both()
    first, _ = pair.routers
    broken, orderly_pause = pair.fail_over(pair.stop_keepalived)
    assert broken == {}
    pair.start_keepalived(first)
    broken, pause = pair.fail_over(pair.kill)
    record_property("note", f"{first.title}: paused {orderly_pause:.1f} s by an orderly failover, and {pause:.1f} s by a crash")
    assert broken == {}
    assert max(orderly_pause, pause) < PAUSE_LIMIT


@pytest.mark.parametrize("package", [with_router("trixie-bird2")])
def test_different_seeds_reset_only_bgp_connections(pair, package, record_property):
    pair.start(package)
    pair.peer_with_both()
    pair.lab.on(pair.routers[1].name, f"sysctl {SEED}=2")
    broken, _ = pair.fail_over(pair.stop_keepalived)
    record_property("note", f"{broken.total()} of {4 * COUNT} BGP connections broke")
    assert set(broken) == set(pair.services.routed)


@pytest.mark.parametrize("package", [with_router("trixie-frr")])
def test_frr_resets_connections_unless_it_sorts_its_next_hops(pair, package, record_property):
    pair.start(package, sorts_next_hops=False)
    pair.peer_with_both()
    broken, _ = pair.fail_over(pair.stop_keepalived)
    record_property("note", f"{broken.total()} of {4 * COUNT} BGP connections broke")
    assert set(broken) == set(pair.services.routed)


@pytest.mark.parametrize("package", [with_router("trixie-bird2"), with_router("trixie-frr")])
def test_peers_names_the_virtual_address_as_a_cause(pair, package):
    pair.start(package)
    pair.apply_peer(0, f"{node_prefix(pair.lab, 4)}{VIRTUAL}")
    wait_until(lambda: "virtual (VRRP)" in pair.installation.cli.attempt("peers").stdout, "peers names the cause", 30, 3)
    assert pair.routers[0].bfd_sessions() == 0
