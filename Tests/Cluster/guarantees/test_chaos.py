"""Checks the first three guarantees in docs/concepts/guarantees.md under random operations and faults.

A seed determines the operations and the faults, but not their exact timing. `--seed` selects the first seed.
"""

import concurrent.futures
import contextlib
import logging
import random
import signal
import threading
import time
from itertools import permutations

import pytest
import yaml

from guarantees import history
from guarantees.proxy import Proxy, Rule
from harness import ADDRESS_RECORD, NAMESPACE, installers
from harness.api import API_ERRORS, LOAD_BALANCER_SPEC, NotFoundError, ingress_addresses, metallb_object, new_object
from harness.commands import run
from harness.control_plane import gossip_environment
from harness.faults import paused
from harness.installation import operator_manifest
from harness.network import arp_responders
from harness.traffic import repeating
from harness.waiting import wait_until, wait_until_empty

pytestmark = [
    pytest.mark.ci,
    pytest.mark.control_plane(lan="198.51.100.1/24", arguments=["--storage-media-type=application/json"]),
]

FAMILIES = ["IPv4", "IPv6"]
FAULTS = ["reject", "deny", "slow", "lose", "freeze", "kill", "pause", "restart", "restore"]
CONTROLLERS = ["controller-1", "controller-2"]
SPEAKERS = ["speaker-1", "speaker-2", "speaker-3"]
# The busy Services get most of the operations. The quiet ones show whether bystanders keep their addresses.
BUSY = [f"busy{number}" for number in range(16)]
QUIET = [f"quiet{number}" for number in range(14)]
# These are created after the faults, so only components that still make progress can serve them.
CANARIES = [f"canary{number}" for number in range(6)]
# The Services of each pair share both addresses, and list their IP families in opposite order.
PAIRS = {f"pair{number}-{first.lower()}": [first, second] for number in range(6) for first, second in permutations(FAMILIES)}
# A patch that changes the type and keeps the ports.
TO_LOAD_BALANCER = {key: value for key, value in LOAD_BALANCER_SPEC.items() if key != "ports"}
OPERATIONS_PER_SECOND = 15
# These exceed the longest retry and reconnection intervals in the guide.
CONVERGENCE_SECONDS = 120
RESTORE_CONVERGENCE_SECONDS = 300


def persistently(request, ignoring=()):
    """Repeats a request while the API server is down or starting. The HTTP statuses in `ignoring` count as success."""

    def succeeds():
        try:
            request()
        except API_ERRORS as error:
            status = getattr(error, "status", None)
            assert status not in (400, 422), error
            return status in ignoring
        return True

    if not succeeds():
        wait_until(succeeds, "the API server accepts a request", interval=0.3)


class Workload:
    """Random operations on Services and pools. The pools are almost full, so that addresses pass from Service to Service."""

    def __init__(self, api, seed):
        self.api = api
        self.random = random.Random(f"operations {seed}")
        self.is_split = False
        self.has_spare_pool = True
        self.apply_pools()
        self.set_pool("canaries", [4], autoAssign=False)
        self.set_pool("roomy", [5, 6], autoAssign=False)
        for name in QUIET + BUSY:
            self.create_random_service(name)
        for name, families in PAIRS.items():
            annotations = {history.POOL: "roomy", history.SHARING_KEY: name.split("-")[0]}
            port = 80 + FAMILIES.index(families[0])
            self.create_service(name, annotations, port, ipFamilyPolicy="RequireDualStack", ipFamilies=families)

    def set_pool(self, name, blocks, **spec):
        """Creates or updates a pool, or deletes it if it has no blocks. A block has eight addresses of each family."""
        starts = [64 + 8 * block for block in blocks]
        addresses = [prefix for start in starts for prefix in (f"198.51.100.{start}/29", f"2001:db8::{start:x}/125")]
        pool = metallb_object("IPAddressPool", name, addresses=addresses, **spec)
        persistently(lambda: self.api.apply(pool) if blocks else self.api.delete("IPAddressPool", name))

    def apply_pools(self):
        """Splits or merges pool `a` as the guide describes. The pools are applied one at a time, in a random order."""
        steps = [("a", [0], []), ("a2", [1], ["a"])] if self.is_split else [("a2", [], []), ("a", [0, 1], ["a2"])]
        steps.append(("b", [2] if self.has_spare_pool else [], []))
        for name, blocks, replaces in self.random.sample(steps, len(steps)):
            self.set_pool(name, blocks, extensions={"replaces": replaces})
            time.sleep(0.2)
        self.set_pool("c", [3], serviceAllocation={"serviceSelectors": [{"matchLabels": {"tier": "c"}}]})

    def annotations(self):
        choice = self.random.choice
        address, pool = choice([(None, None)] * 3 + [(f"198.51.100.{choice(range(64, 96))}", None), (None, choice("abc"))])
        return {history.ADDRESSES: address, history.POOL: pool, history.SHARING_KEY: choice([None, None, "x", "y"])}

    def create_service(self, name, annotations, port=80, **spec):
        service = new_object(
            "v1", "Service", name, annotations=annotations, spec=LOAD_BALANCER_SPEC | {"ports": [{"port": port}]} | spec
        )
        persistently(lambda: self.api.request("POST", self.api.path("Service"), service), ignoring=[409])

    def create_random_service(self, name):
        chosen = {
            key: value for key, value in self.annotations().items() if value and (name in BUSY or key == history.SHARING_KEY)
        }
        policies = ["SingleStack", "SingleStack", "PreferDualStack"]
        self.create_service(name, chosen, self.random.randrange(80, 84), ipFamilyPolicy=self.random.choice(policies))

    def perform_operation(self):
        choice = self.random.choice
        number = self.random.random()
        name = choice(QUIET if self.random.random() < 0.02 else BUSY)
        if number < 0.005:
            self.set_pool(choice("abc"), [])
            time.sleep(0.5)
            self.apply_pools()
        elif number < 0.01:
            self.is_split = not self.is_split
            self.apply_pools()
        elif number < 0.013:
            self.has_spare_pool = not self.has_spare_pool
            self.apply_pools()
        elif number < 0.12:
            persistently(lambda: self.api.delete("Service", name))
        elif number < 0.4:
            self.create_random_service(name)
        else:
            patches = [{"metadata": {"annotations": self.annotations()}}] * 4 + [
                {"metadata": {"labels": {"tier": choice(["c", None])}}},
                {"metadata": {"annotations": {"note": str(number)}}},
                {"spec": {"ports": [{"port": self.random.randrange(80, 84)}]}},
                {"spec": choice([{"type": "ClusterIP"}] + [TO_LOAD_BALANCER] * 3)},
            ]
            patch = choice(patches)
            persistently(lambda: self.api.patch("Service", name, **patch), ignoring=[404, 409])


class Cluster:
    """Two controllers and three speakers with the shipped RBAC rules, which reach the API server through a proxy."""

    def __init__(self, plane):
        self.plane = plane
        self.api = plane.api
        self.recorder = history.Recorder(plane.etcd_port)
        self.proxy = plane.enter_context(Proxy(plane, CONTROLLERS + SPEAKERS, idle_timeout=8))
        self.processes = {}
        self.crashes = []
        self._server_lock = threading.Lock()
        plane.install_crds()
        for item in yaml.load_all(operator_manifest(), yaml.CSafeLoader):
            if "Role" in item["kind"] or item["kind"] == "ServiceAccount":
                with contextlib.suppress(NotFoundError):
                    self.api.apply(item)
        run(f"kubectl create clusterrolebinding test --clusterrole=metallb-node-failure --serviceaccount={NAMESPACE}:controller")
        for name, url in self.proxy.urls.items():
            plane.write_kubeconfig(name, account=name.split("-")[0], server=url)
        for number, name in enumerate(SPEAKERS, 1):
            address = f"198.51.100.1{number}"
            plane.network.add_host(name)
            plane.network.connect(name, f"{address}/24", f"2001:db8::{number}/64")
            plane.create_node(f"node-{number}", address)
            plane.create_pod(name, f"node-{number}", address)
        for name in *BUSY, *QUIET, *CANARIES, *PAIRS:
            plane.create_endpoint(name, "10.64.0.1")
        self.api.apply(metallb_object("L2Advertisement", "all"))

    def _start(self, name):
        role, number = name.split("-")
        command = ["metallb", role, "--kubeconfig", name, "--port=0"]
        env = {"METALLB_NAMESPACE": NAMESPACE, "METALLB_POD_NAME": name, "METALLB_FAILED_NODE_PODS": "MarkNotReady"}
        if role == "controller":
            return self.plane.start(name, [*command, "--webhook-mode=disabled", f"--health-probe-port=1747{number}"], env)
        address = f"198.51.100.1{number}"
        env |= {"METALLB_NODE_NAME": f"node-{number}", "METALLB_HOST": address} | gossip_environment(address)
        return self.plane.start(name, command, env, host=name)

    def supervise(self):
        """Starts the components that do not run, as the kubelet would."""
        for name in CONTROLLERS + SPEAKERS:
            status = self.processes[name].poll() if name in self.processes else 0
            if status is None:
                continue
            # An error exit is a visible failure, which is allowed. A trap is not.
            if status < 0 and status != -signal.SIGKILL:
                self.crashes.append(f"{name} crashed with signal {-status}")
            self.processes[name] = self._start(name).process

    def kill(self, name):
        self.processes[name].kill()

    def pause(self, name):
        with paused([self.processes[name].pid]):
            time.sleep(20)

    def restart_api_server(self):
        with self._server_lock:
            self.plane.api_server.stop(signal.SIGKILL)
            self.plane.start_api_server()

    def restore_etcd(self, age):
        """Takes a snapshot of etcd and restores it `age` seconds later."""
        with self._server_lock:
            self.plane.take_snapshot()
            time.sleep(age)
            self.plane.restore_snapshot()
            self.recorder.start_epoch()
            self.plane.start_api_server()

    def choose_fault(self, kind, generator):
        """Returns a function that injects a fault and returns when it is over, followed by its arguments."""
        choice = generator.choice
        name = choice(CONTROLLERS * 2 + SPEAKERS)
        clients = choice([CONTROLLERS, CONTROLLERS, SPEAKERS, CONTROLLERS + SPEAKERS])
        pattern = choice(["", "^(PUT|PATCH|POST|DELETE)", "/services/.*/status", "/services/.*/status", "/leases", "^GET"])
        if "/" in pattern:
            clients = CONTROLLERS
        share = choice([0.3, 0.7])
        seconds = generator.randint(5, 20)
        return {
            "reject": [self.proxy.apply, Rule("reject", clients, pattern, share, choice([403, 422, 429, 500, 503])), seconds],
            "deny": [self.proxy.apply, Rule("reject", CONTROLLERS + SPEAKERS, value=403), 16],
            "slow": [self.proxy.apply, Rule("slow", clients, pattern, choice([share, 1]), choice([1, 5])), seconds],
            "lose": [self.proxy.apply, Rule("lose", clients, pattern, share), seconds],
            "freeze": [self.proxy.freeze, clients],
            "kill": [self.kill, name],
            "pause": [self.pause, name],
            "restart": [self.restart_api_server],
            "restore": [self.restore_etcd, seconds],
        }[kind]

    def convergence_problems(self):
        services = [history.Service(item) for item in self.api.list("Service")]
        pools = {pool["metadata"]["name"]: pool for pool in self.api.list("IPAddressPool")}
        yield from history.unsettled_services(services, {name: history.Pool(pool) for name, pool in pools.items()})
        assigned = {address for service in services for address in service.addresses if address.version == 4}
        for address, nodes in arp_responders([f"198.51.100.{host}" for host in range(64, 120)], self.plane.address, 0.5).items():
            expected = int(history.parse(address) in assigned)
            if len(nodes) != expected:
                yield f"{len(nodes)} nodes instead of {expected} announce {address}"
        reported = {item.get("status", {}).get("serviceName") for item in self.api.list("ServiceL2Status")}
        for name in {*CANARIES, *(service.name for service in services if service.addresses)} - reported:
            yield f"{name} has no ServiceL2Status"
        for name, pool in pools.items():
            count = sum(map(history.Pool(pool).contains, assigned))
            if pool.get("status", {}).get("assignedIPv4") != count:
                yield f"the status of pool {name} does not show {count} assigned addresses"


def wait_for_convergence(cluster, workload, timeout):
    for name in CANARIES:
        workload.create_service(name, {history.POOL: "canaries"})
    wait_until_empty(cluster.convergence_problems, "the cluster has converged (guarantee 1)", timeout, tolerating=API_ERRORS)


def disturb(cluster, workload, generator, kinds, operations_per_fault):
    """Injects one fault of each kind while the workload runs. The faults can overlap."""
    for name in CANARIES:
        cluster.api.delete("Service", name)
    with concurrent.futures.ThreadPoolExecutor(len(kinds)) as threads:
        faults = []
        for kind in generator.sample(kinds, len(kinds)):
            inject, *arguments = cluster.choose_fault(kind, generator)
            logging.info("fault: %s %s", kind, arguments)
            faults.append(threads.submit(inject, *arguments))
            for _ in range(operations_per_fault):
                next_time = time.monotonic() + 1 / OPERATIONS_PER_SECOND
                workload.perform_operation()
                time.sleep(max(0, next_time - time.monotonic()))
        for fault in faults:
            fault.result()
    # A restore of etcd can have left the pools in the middle of a change.
    workload.apply_pools()


def recreate_services(cluster, workload, generator):
    """Checks that no Service gets another's recent address while the pool has a never-used one, even after a crash."""
    api = cluster.api
    names = [f"recreated{number}" for number in range(4)]

    def create(name):
        workload.create_service(name, {history.POOL: "roomy"}, ipFamilyPolicy="RequireDualStack")
        return wait_until(lambda: ingress_addresses(api.get("Service", name)), f"{name} has addresses", CONVERGENCE_SECONDS)

    def assert_unused(addresses):
        assert not set(addresses) & {address for previous in before.values() for address in previous}

    def is_recorded():
        return {f"default.{name}" for name in names} <= api.get("ConfigMap", ADDRESS_RECORD, NAMESPACE).get("data", {}).keys()

    before = {name: create(name) for name in names}
    for name in names:
        api.delete("Service", name)
    assert_unused(create("newcomer0"))
    wait_until(is_recorded, "the releases are recorded", CONVERGENCE_SECONDS, tolerating=API_ERRORS)
    for name in CONTROLLERS:
        cluster.kill(name)
    assert_unused(create("newcomer1"))
    assert {name: create(name) for name in generator.sample(names, len(names))} == before


def back_up_and_restore(plane, workload, generator):
    """Deletes all pools and Services, restores them from their manifests, and waits for the same assignments.

    The backup includes an ignored pool that overlaps pool `a`. It is restored first, so it is then the older pool.
    """
    api = plane.api
    ignored = "0-ignored"

    def assigned_services():
        return list(filter(ingress_addresses, api.list("Service")))

    def assignments(services):
        pairs = [(service["metadata"], address) for service in services for address in ingress_addresses(service)]
        return {(metadata["name"], address, metadata["annotations"][history.ALLOCATED_FROM]) for metadata, address in pairs}

    def is_marked():
        annotations = api.get("IPAddressPool", ignored)["metadata"].get("annotations", {})
        return annotations.get("metallb.io/lost-conflict") == "IPAddressPool/a"

    # Without a Deployment, the operator would report that no controller serves the pools.
    api.apply(installers.workload("Deployment", "controllers", {"app": "metallb", "component": "controller"}, NAMESPACE))
    env = {"OPERATOR_NAMESPACE": NAMESPACE, "CONTROLLER_IMAGE": "none", "SPEAKER_IMAGE": "none"}
    plane.start("operator", ["metallb", "operator", "--kubeconfig", plane.write_kubeconfig("operator", "manager-account")], env)
    time.sleep(1)  # Creation times have a resolution of one second.
    workload.set_pool(ignored, [0])
    wait_until(is_marked, "the operator has marked the overlapping pool")
    # A Service that was pending could take an address that is free only during the restore.
    backup = {"Service": assigned_services(), "IPAddressPool": api.list("IPAddressPool")}
    for kind in backup:
        api.delete(kind, labels="provider!=kubernetes")
    for kind, items in backup.items():
        for item in sorted(items, key=lambda item: (item["metadata"]["name"] != ignored, generator.random())):
            metadata = {key: item["metadata"].get(key) for key in ("name", "labels", "annotations")}
            api.request("POST", api.path(kind), item | {"metadata": metadata, "status": None})
    expected = assignments(backup["Service"])
    wait_until_empty(lambda: assignments(assigned_services()) ^ expected, "the restore has changed no address (guarantee 3)")


ROUNDS = [
    pytest.param(0, ["reject", "lose", "deny", "kill"], 75, id="short"),
    *(pytest.param(offset, FAULTS, 100, id=f"long-{offset + 1}", marks=pytest.mark.release) for offset in range(3)),
]


@pytest.mark.timeout(900)
@pytest.mark.parametrize("offset, kinds, operations_per_fault", ROUNDS)
def test_guarantees_hold_under_random_operations_and_faults(
    request, control_plane, keep_on_failure, offset, kinds, operations_per_fault
):
    seed = request.config.option.seed + offset
    cluster = Cluster(control_plane)
    keep_on_failure(cluster.recorder)
    workload = Workload(control_plane.api, seed)
    generator = random.Random(f"faults {seed}")
    cluster.supervise()
    with repeating(cluster.supervise, 2):
        wait_for_convergence(cluster, workload, CONVERGENCE_SECONDS)
        disturb(cluster, workload, generator, kinds, operations_per_fault)
        wait_for_convergence(cluster, workload, RESTORE_CONVERGENCE_SECONDS if "restore" in kinds else CONVERGENCE_SECONDS)
        recreate_services(cluster, workload, generator)
        back_up_and_restore(control_plane, workload, generator)
    cluster.supervise()

    checkers = cluster.recorder.check()
    assert cluster.crashes == []
    assert [violation for checker in checkers for violation in checker.violations] == []
    assert cluster.proxy.disturbed_requests > 0
    assert all(checker.assignment_count > 0 for checker in checkers)
