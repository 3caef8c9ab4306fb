"""Checks that no component treats what it cannot read, or what is invalid, as deleted.

The cases are every component, every resource that it reads, and every fault, both at startup and later.
Each case has its own replica of the component; see replicas.py.
"""

import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import itertools
import logging
import re
import signal
import time

import pytest

from guarantees.proxy import Proxy, Rule
from guarantees.replicas import (
    ANNOUNCEMENTS,
    CANARY,
    OVERLAPPING_POOL,
    ROUTER,
    WORKLOADS,
    SettledCluster,
    load_balancer,
    plural_of,
)
from harness.api import condition, ingress_addresses, metallb_object
from harness.commands import CommandError, attempt
from harness.waiting import wait_until
from harness.webhooks import review_update

pytestmark = [pytest.mark.release, pytest.mark.control_plane(lan=f"{ROUTER}/16")]

FAULTS = ["undecodable", "invalid", "forbidden", "missing", "stalled"]
TIMINGS = ["startup", "later"]
# This exceeds the speaker's grace period of 15 s, and the controller's wait for optional inputs plus its grace period of 10 s.
FAULT_SECONDS = 18
# This exceeds the longest retry interval of an informer, followed by that of a reconciler.
RECOVERY_SECONDS = 90
# The field that gets a value of the wrong type. Of other resources, some components decode only the metadata.
CONFIGURATION_FIELDS = {
    "ipaddresspools": "spec.addresses",
    "l2advertisements": "spec.ipAddressPools",
    "bgpadvertisements": "spec.ipAddressPools",
    "bgppeers": "spec.myASN",
    "bfdprofiles": "spec.receiveInterval",
    "communities": "spec.communities",
}
OPERATOR_FIELDS = {"metallbs": "spec.logLevel", "addresspools": "spec.addresses"}
OTHER_FIELDS = {"services": "spec.ports", "endpointslices": "endpoints", "configmaps": "data", "secrets": "data"}
FIELDS = collections.defaultdict(lambda: "metadata.generation", CONFIGURATION_FIELDS | OPERATOR_FIELDS | OTHER_FIELDS)
# For each source that the controller and the speakers validate, a field and a value that can be decoded, but is invalid.
INVALID_VALUES = {
    "ipaddresspools": ("spec.addresses", ["198.18.32.0/33"]),
    "l2advertisements": ("spec.preferredNodeSelectors", [{"weight": 0, "preference": {}}]),
    "bgpadvertisements": ("spec.aggregationLength", 33),
    "bgppeers": ("spec.peerAddress", "router"),
    "bfdprofiles": ("spec.receiveInterval", 1),
    "communities": ("spec.communities", [{"name": "edge", "value": "wrong"}]),
    "configmaps": ("data.config", "adress-pools: []"),
    "secrets": ("type", "Opaque"),
}
# The undecodable objects without which a component cannot handle the canaries.
PREREQUISITES = {("operator", "metallbs"), ("operator", "configmaps"), ("speaker", "nodes"), ("webhooks", "secrets")}
# The proxy accepts these writes itself, because they would take most of the API server's time.
ROUTINE_WRITES = rf"^(PUT \S+/leases/|POST \S+/events|PUT /apis/metallb.io/\S+/({CANARY}|spare)\S*/status)"


@dataclasses.dataclass(frozen=True)
class Case:
    """A component that cannot read a resource, either from its `startup` or `later`. Without a fault, the proxy injects none."""

    component: str
    timing: str
    plural: str = ""
    fault: str = ""
    number: int = 0

    @property
    def name(self):
        return "-".join(str(value) for value in dataclasses.astuple(self) if value)

    @property
    def pattern(self):
        return rf" /(api/v1|apis/[^/]+/[^/]+)(/namespaces/[^/]+)?/{self.plural}(/[^/? ]+(/status)?)?[? ]"

    def rules(self):
        """Writes are never rejected, so that a harmful write would succeed."""
        rule = functools.partial(Rule, clients=[self.name], pattern=f"^GET{self.pattern}")
        return {
            "": [],
            "forbidden": [rule("reject", value=403)],
            "missing": [rule("reject", value=404)],
            "undecodable": [rule("edit", pattern=self.pattern, value=self.edit)],
            "invalid": [rule("edit", pattern=self.pattern, value=self.edit)],
            # A watch cannot be resumed, so the informer has to list.
            "stalled": [rule("reject", pattern=rf"^GET{self.pattern}watch=true.*&resourceVersion=\d", value=410), rule("hold")],
        }[self.fault]

    @property
    def edits_objects(self):
        return self.fault in ("undecodable", "invalid")

    @property
    def change(self):
        """The field that the proxy edits, and its new value."""
        return INVALID_VALUES[self.plural] if self.fault == "invalid" else (FIELDS[self.plural], [[]])

    def edit(self, item):
        name = item["metadata"]["name"]
        is_other_map = self.fault == "invalid" and self.plural == "configmaps" and name != "config"
        if not name.startswith((CANARY, "spare")) and not is_other_map:
            path, value = self.change
            *parents, field = path.split(".")
            functools.reduce(lambda value, key: value.setdefault(key, {}), parents, item)[field] = value


class Canary:
    """New objects of the main kinds, which only a component that still makes progress can handle."""

    _numbers = itertools.count(1)

    def __init__(self, cluster):
        number = next(self._numbers)
        self.name = f"{CANARY}-{number:03}"
        self.address = f"198.18.34.{2 * number}"
        self.pool = metallb_object("IPAddressPool", self.name, addresses=[f"{self.address}/31"], autoAssign=False)
        self._cluster = cluster

    @contextlib.contextmanager
    def applied(self):
        api = self._cluster.api
        legacy_range = self.address.replace(".34.", ".35.") + "/31"
        # This changes the generation, but not the workloads.
        level = None if api.get("MetalLB", "metallb")["spec"].get("logLevel") else "info"
        self.generation = api.patch("MetalLB", "metallb", spec={"logLevel": level})["metadata"]["generation"]
        with api.applied(
            self.pool,
            metallb_object("AddressPool", f"{self.name}-legacy", protocol="layer2", addresses=[legacy_range], autoAssign=False),
            metallb_object("L2Advertisement", self.name, ipAddressPools=[self.name]),
            metallb_object("BGPAdvertisement", self.name, ipAddressPools=[self.name]),
        ):
            self._cluster.create_service(self.name, self.address, CANARY, self.name)
            # The addresses of the pool `stable` are all assigned or retained.
            api.apply(
                load_balancer(f"{self.name}-pending", CANARY, self.name), load_balancer(f"{self.name}-denied", CANARY, "stable")
            )
            try:
                yield self
            finally:
                for kind in "Service", "EndpointSlice":
                    api.delete(kind, namespace=CANARY)


class Replica:
    """The process of one case, and the problems that it has shown."""

    def __init__(self, cluster, proxy, case):
        self.case = case
        self.problems = set()
        self.host = cluster.add_host()
        self.process = None
        self.announced = set()
        self._cluster = cluster
        self._proxy = proxy
        # How many consecutive observations have missed each earlier announcement.
        self._misses = {}

    def start(self):
        self.process = self._cluster.start(self.case.name, self.case.component, self.host, self._proxy)
        count = len(self._cluster.watched[self.case.component]) / 2

        def is_running():
            return len(self._proxy.requests[self.case.name]) > count or self.process.require_running()

        wait_until(is_running, f"{self.case.name} starts its informers")

    def stop(self):
        if self.process:
            self.process.stop(signal.SIGKILL)

    def observe(self, announced):
        """A busy speaker can miss one ARP request."""
        self.announced = announced
        self._misses = {entry: count + 1 for entry, count in self._misses.items()} | dict.fromkeys(announced, 0)
        self.problems |= {f"withdrew {entry[1]} from {entry[0]}" for entry, count in self._misses.items() if count > 2}

    def written(self, plural):
        return [write.result for write in self._proxy.writes[self.case.name] if plural_of(write.path) == plural]

    def review(self, item):
        with contextlib.suppress(CommandError):
            return review_update(self.host.address, item)
        return {}

    def has_met_fault(self):
        """Whether the replica has requested the resource since the fault began, if it watches that resource."""
        is_watched = self.case.plural in self._cluster.watched[self.case.component]
        return not is_watched or any(re.search(self.case.pattern, line) for line in self._proxy.requests[self.case.name])

    def has_handled(self, canary):
        match self.case.component:
            case "operator":
                return any(canary.name in str(item.get("data")) for item in self.written("configmaps"))
            case "webhooks":
                return self.review(canary.pool).get("allowed")
            case "controller":
                assigned = [item["metadata"]["name"] for item in self.written("services") if ingress_addresses(item)]
                return f"{canary.name}-pending" in assigned
            case "speaker":
                return ("ARP", canary.address) in self.announced

    def is_ready(self):
        return attempt(f"ip netns exec {self.host.name} curl -fsS http://127.0.0.1:17472/readyz").returncode == 0

    def has_reported_field(self):
        field, _ = self.case.change
        if self.case.component == "operator" and self.case.plural in OPERATOR_FIELDS:
            reports = [condition(item, "Degraded") for item in self.written("metallbs")]
            return any(
                (entry.get("status"), entry.get("reason")) == ("True", "UnreadableInput") and field in entry["message"]
                for entry in reports
            )
        if self.case.component in ("controller", "speaker") and self.case.plural in CONFIGURATION_FIELDS:
            reports = [item.get("status", {}).get("problems") for item in self.written("configurationstates")]
            # The controller's own state lists only the problems that affect it. It reports the others on the object.
            if self.case.component == "controller":
                reports += [item.get("status", {}).get("conditions") for item in self.written(self.case.plural)]
            return field in str(reports)
        return True

    def unmet_during_fault(self, canary):
        if self.case.fault == "invalid" and self.case.component == "speaker":
            # A speaker that was running has the last valid version. A new one must pause the rollout.
            if self.is_ready() != (self.case.timing == "later"):
                yield "has the wrong readiness"
        if self.case.edits_objects:
            if not self.has_reported_field():
                yield f"did not report {self.case.change[0]}"
            if (self.case.component, self.case.plural) not in PREREQUISITES and not self.has_handled(canary):
                yield "did not handle the readable objects"

    def unmet_when_healthy(self, canary):
        component = self.case.component
        if plurals := self._cluster.watched[component] - set(map(plural_of, self._proxy.watches(self.case.name))):
            yield f"does not watch {', '.join(sorted(plurals))}"
        elif not self.has_handled(canary):
            yield "does not handle new objects"
        elif component == "operator":
            report = condition(([{}] + self.written("metallbs"))[-1], "Degraded")
            if (report.get("status"), report.get("observedGeneration")) != ("False", canary.generation):
                yield f"reports Degraded as {report}"
        elif component == "webhooks":
            if "overlaps" not in str(self.review(OVERLAPPING_POOL)):
                yield "does not detect an overlap"
        elif component == "speaker":
            if missing := (ANNOUNCEMENTS | {("BGP", canary.address)}) - self.announced:
                yield f"does not announce {sorted(missing)}"
            elif self.case.fault == "invalid" and not self.is_ready():
                yield "is not ready"

    def check_admission(self):
        """The addresses of an undecodable pool are unknown, and that must not block all other pools."""
        is_checked = self.case.component == "webhooks" and self.case.fault != "undecodable"
        if is_checked and self.review(OVERLAPPING_POOL).get("allowed"):
            self.problems.add("admitted an overlapping pool")

    def finish(self):
        if (status := self.process.process.poll()) is not None:
            self.problems.add(f"exited with status {status}")
        self.stop()
        # A new speaker has no sessions yet, so it may remove the reports about those of its predecessor.
        exempt = ["servicebgpstatuses", "bgpsessionstates"] if self.case.timing == "startup" else []
        writes = [write for write in self._proxy.writes[self.case.name] if plural_of(write.path) not in exempt]
        # Without its Node or the Services, it announces nothing at first, and must not claim to. Records of owners must stay.
        if self.case.timing == "startup" and self.case.plural in ("nodes", "services"):
            writes = [write for write in writes if not self._cluster.concerns_plain_layer2_status(write)]
        self.problems.update(filter(None, map(self._cluster.damage, writes)))


class Experiment(contextlib.ExitStack):
    """Runs the replicas of several cases through one period of faults."""

    def __init__(self, cluster, cases):
        super().__init__()
        self.cluster = cluster
        self.proxy = self.enter_context(Proxy(cluster.plane, [case.name for case in cases], is_dry_run=True))
        self.replicas = [Replica(cluster, self.proxy, case) for case in cases]
        for replica in self.replicas:
            self.callback(cluster.plane.network.remove_host, replica.host.name)
            self.callback(replica.stop)
        clients = list(self.proxy.urls)
        # After a dry run, a speaker would create the same status object again without any backoff.
        self.enter_context(self.proxy.applying(Rule("reject", clients, r"^POST \S+(statuses|sessionstates)[? ]", value=500)))
        self.enter_context(self.proxy.applying(Rule("echo", clients, ROUTINE_WRITES)))
        self._canaries = []
        self._threads = self.enter_context(concurrent.futures.ThreadPoolExecutor(8))

    def add_canary(self):
        self._canaries.append(self.enter_context(Canary(self.cluster).applied()))
        return self._canaries[-1]

    def observe(self):
        announcements = self.cluster.announcements([canary.address for canary in self._canaries])
        for replica in self.replicas:
            replica.observe(announcements[replica.host.address])

    def start(self, timing):
        """Starts only a few processes at a time, because a starved process would miss its own deadlines."""
        replicas = [replica for replica in self.replicas if replica.case.timing == timing]
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            list(threads.map(Replica.start, replicas))
        return replicas

    def expect(self, replicas, unmet, stage, timeout):
        """Waits until `unmet` yields nothing for each replica, and otherwise records what it yields."""
        logging.info("checking the replicas %s", stage)
        remaining = dict.fromkeys(replicas)

        def is_done():
            self.observe()
            for replica, texts in zip(list(remaining), self._threads.map(lambda replica: list(unmet(replica)), list(remaining))):
                remaining[replica] = texts
                if not texts:
                    del remaining[replica]
            return not remaining

        with contextlib.suppress(AssertionError):
            wait_until(is_done, "the replicas meet the expectations", timeout, interval=0.5)
        for replica, texts in remaining.items():
            replica.problems.update(f"{stage}, {text}" for text in texts)

    def expect_health(self, replicas, stage):
        if replicas:
            canary = self.add_canary()
            self.expect(replicas, lambda replica: replica.unmet_when_healthy(canary), stage, RECOVERY_SECONDS)

    def redeliver_edited_objects(self):
        cases = [replica.case for replica in self.replicas if replica.case.edits_objects]
        for component in WORKLOADS:
            self.cluster.touch(component, {case.plural for case in cases if case.component == component})

    def run(self, fault=contextlib.nullcontext(), seconds=FAULT_SECONDS):
        """Returns the problems. `fault` is a context manager for a fault in the cluster, in addition to those of the cases."""
        running = self.start("later")
        self.expect_health(running, "before the fault")
        with fault, contextlib.ExitStack() as rules:
            for rule in (rule for replica in self.replicas for rule in replica.case.rules()):
                rules.enter_context(self.proxy.applying(rule))
            for replica in running:
                self.proxy.requests[replica.case.name].clear()
                self.proxy.end_watches(replica.case.name, replica.case.pattern)
            if running:
                self.redeliver_edited_objects()
            self.start("startup")
            self.expect(self.replicas, lambda replica: [] if replica.has_met_fault() else ["sent no request"], "at first", 60)
            end = time.monotonic() + seconds
            canary = self.add_canary()
            wait_until(lambda: self.observe() or time.monotonic() > end, "the grace periods are over", interval=0.5)
            list(self._threads.map(Replica.check_admission, self.replicas))
            self.expect(self.replicas, lambda replica: replica.unmet_during_fault(canary), "during the fault", 20)
        self.redeliver_edited_objects()
        self.expect_health(self.replicas, "after the fault")
        for replica in self.replicas:
            replica.finish()
        return [f"{replica.case.name}: {problem}" for replica in self.replicas for problem in sorted(replica.problems)]


@pytest.fixture(scope="module")
def cluster(shared_control_plane):
    return SettledCluster(shared_control_plane)


@pytest.fixture
def check(cluster, control_plane):
    """A function that runs cases, with the arguments of `Experiment.run`, and fails if one has a problem."""

    def run(cases, *arguments):
        with Experiment(cluster, cases) as experiment:
            problems = experiment.run(*arguments)
        if problems:
            pytest.fail("\n".join(problems), pytrace=False)

    return run


@pytest.mark.parametrize(
    "fault, component",
    [case for case in itertools.product(FAULTS, WORKLOADS) if case not in (("invalid", "operator"), ("invalid", "webhooks"))],
)
def test_no_unreadable_resource_is_treated_as_deleted(cluster, check, record_property, component, fault):
    plurals = sorted(
        cluster.read[component]
        & {"undecodable": cluster.populated, "invalid": {*INVALID_VALUES}}.get(fault, cluster.read[component])
    )
    record_property("note", ", ".join(plurals))
    # The replica without a fault shows whether a problem has another cause.
    check([Case(component, "later"), *(Case(component, timing, plural, fault) for plural in plurals for timing in TIMINGS)])


@pytest.mark.ci
def test_a_sample_of_unreadable_resources_is_not_treated_as_deleted(cluster, check):
    cases = [
        Case("operator", "startup", "metallbs", "undecodable"),
        Case("operator", "startup", "addresspools", "forbidden"),
        Case("operator", "startup", "endpointslices", "forbidden"),
        Case("operator", "later", "addresspools", "undecodable"),
        Case("controller", "startup", "ipaddresspools", "undecodable"),
        Case("controller", "startup", "configmaps", "missing"),
        Case("speaker", "later", "l2advertisements", "stalled"),
        Case("speaker", "startup", "bgppeers", "forbidden"),
        Case("speaker", "startup", "configmaps", "invalid"),
        Case("webhooks", "startup", "secrets", "undecodable"),
    ]
    assert all(case.plural in cluster.read[case.component] for case in cases)
    check(cases)


@contextlib.contextmanager
def replaced(api, kind, name, replace):
    """Deletes a cluster-scoped object, applies the objects that `replace` returns for it, and restores it afterward."""
    original = api.get(kind, name) | {"metadata": {"name": name}}
    api.delete(kind, name)
    try:
        api.apply(*replace(original))
        yield
    finally:
        api.apply(original)


def test_an_operator_without_permission_to_list_address_pools_erases_no_pool(cluster, check):
    def without_address_pools(role):
        rules = [rule | {"resources": [name for name in rule["resources"] if name != "addresspools"]} for rule in role["rules"]]
        return [role | {"rules": [rule for rule in rules if rule["resources"]]}]

    check([Case("operator", "startup")], replaced(cluster.api, "ClusterRole", "metallb-manager-role", without_address_pools))


def test_an_operator_whose_cluster_role_binding_is_restored_erases_no_pool(cluster, check):
    # The informers recover in a random order. In some of the replicas, the MetalLB resource precedes the AddressPools.
    cases = [Case("operator", "startup", number=number) for number in range(1, 11)]
    check(cases, replaced(cluster.api, "ClusterRoleBinding", "metallb-manager-rolebinding", lambda _: []), 5)
