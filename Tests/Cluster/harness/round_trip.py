"""Follows the guide from an installation of upstream to this project and back, and checks that the user gets back what they had."""

import contextlib
import json
import logging
import pathlib
import re
import time
from collections.abc import Collection, Iterator

from harness import NAMESPACE, ROOT, guide
from harness.aliases import JSONObject
from harness.api import condition, metallb_object
from harness.commands import Background, attempt, run
from harness.installation import CONFIGURATION_KINDS, Installation, Services
from harness.installers import CLUSTER_KINDS, NAMESPACED_KINDS, objects
from harness.lab import Lab
from harness.traffic import Requests, repeating, wait_until_serving
from harness.waiting import wait_until, wait_until_empty

# A failing liveness probe restarts a container about once a minute.
STABLE_SECONDS = 180
# The annotations that protect the CRDs against pruning by Helm, Argo CD and Flux. Upstream's installers do not remove them.
PRUNING_PROTECTION = r"^CustomResourceDefinition/.*annotations\.((helm|argocd)\S+|kustomize\.toolkit\.fluxcd\.io/prune): None"
_REQUESTS_PER_SECOND = 2
_CONFIGURATION_KINDS = [kind for kind in CONFIGURATION_KINDS if kind != "AddressPool"]
_KINDS = [*CLUSTER_KINDS, *NAMESPACED_KINDS, *_CONFIGURATION_KINDS]
_KINDS += ["CustomResourceDefinition", "ServiceAccount", "ConfigMap", "Job", "PodDisruptionBudget"]
# The fields that also differ between two runs of the same installer.
_VOLATILE = re.compile(
    r"""^Secret/sh\.helm\.release
    | \ \.status\b
    | \ \.metadata\.(uid|resourceVersion|generation|creationTimestamp|managedFields|ownerReferences\.\d+\.uid)
    | \ \.metadata\.annotations\.(deployment\.kubernetes\.io/revision|deprecated\.daemonset|kubectl\.kubernetes\.io/last-applied)
    | \ \.spec\.clusterIP""",
    re.VERBOSE,
)
_GENERATED = re.compile(r"^Secret/\S*(-cert|memberlist) \.data\.|\.caBundle$")


def _fields(path, value):
    if value and isinstance(value, (dict, list)):
        for key, child in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _fields(f"{path}.{key}", child)
    elif not _VOLATILE.search(path):
        yield path, "(generated)" if _GENERATED.search(path) else value


def _differences(before, after):
    yield from (f"{name} is missing" for name in before.keys() - after.keys())
    yield from (f"{name} is new" for name in after.keys() - before.keys())
    for name in before.keys() & after.keys():
        for path in before[name].keys() | after[name].keys():
            if before[name].get(path) != after[name].get(path):
                yield f"{path}: {before[name].get(path)!r:.80} became {after[name].get(path)!r:.80}"


def _assert_one_implementation_assigns_addresses():
    """Inspects the processes, because the status of a Pod lags behind. The size of a binary identifies its implementation."""
    controllers = {}
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            command = (process / "cmdline").read_bytes()
            if command.startswith(b"/controller\0") and b"onlywebhook" not in command:
                controllers[(process / "exe").stat().st_size] = command
    assert len(controllers) <= 1, "upstream's controller and ours ran at the same time"


class RoundTrip(Installation):
    """A user who runs the installers in `directory`, which stands for the checkout.

    `substitutions` maps regular expressions in the guide's commands, such as the URL of a chart, to their replacements.
    """

    def __init__(self, lab: Lab, directory: pathlib.Path, substitutions: dict[str, str] | None = None) -> None:
        # The configuration must be valid for both implementations.
        self.attach(lab, "upstream")
        self.directory = directory
        self.substitutions = substitutions or {}
        for name in "bundle", "samples":
            (directory / name).symlink_to(ROOT / name)

    def substituted(self, script: str) -> str:
        for pattern, replacement in self.substitutions.items():
            script = re.sub(pattern, replacement, script)
        return script

    def run(self, script: str) -> str:
        logging.info("running %s", script)
        return run(self.substituted(script), cwd=self.directory, timeout=900)

    def follow(self, page: str, *headings: str, interrupted: bool = False) -> None:
        """Runs sections of a page in docs/installation. If `interrupted`, a section starts over after each of its commands."""
        for heading in headings:
            # Bash would not stop at an error on the left of `&&`.
            script = guide.commands(f"docs/installation/{page}.md", heading).replace(" &&\n", "\n")
            ends = [match.end() for match in re.finditer(r"(?<![\\|])\n", script)]
            for end in ends[:-1] if interrupted else []:
                is_between_commands = attempt(["bash", "-n", "-c", script[:end]]).returncode == 0
                if is_between_commands:
                    self.run(script[:end])
            self.run(script)

    def create_upstream_resource(self) -> None:
        """Makes upstream's operator deploy the native backend."""
        self.api.wait_for_webhook("MetalLB")
        self.api.apply(metallb_object("MetalLB", "metallb", bgpBackend="native"))
        self.run(f"kubectl -n {NAMESPACE} wait --for=condition=Available metallb/metallb --timeout=4m")

    def preview(self) -> JSONObject:
        """Saves `migration.yaml` as the guide does, and returns the report."""
        command = guide.commands("docs/installation/migration.md", "Preview the result").strip()
        # The preview exits with status 2 if it finds a difference.
        self.run(f"{command} || [ $? = 2 ]")
        self.report = json.loads(attempt("metallb plan --migrate -o json --request-timeout=1m").stdout)
        return self.report

    def assert_as_predicted(self, services: Services) -> None:
        """Compares the Services with the last preview. `guarded` has shown that their addresses are unchanged."""
        assert self.report["addressChanges"] == self.report["unhandledServices"] == self.report["rejections"] == []
        assert self.report["announced"] == 1
        [node] = [move.get("expectedNode") for move in self.report["moves"]] or [services.owner]
        wait_until(lambda: self.announcing_node() == node, f"the announcing node is {node}")

    def record(self) -> dict[str, JSONObject]:
        """Returns the fields of all objects that an installation or its configuration can consist of."""
        kinds = _KINDS + (["MetalLB"] if self.api.find("CustomResourceDefinition", "metallbs.metallb.io") else [])
        recorded = {name: dict(_fields(f"{name} ", item)) for name, item in objects(self.api, kinds).items()}
        return {name: fields for name, fields in recorded.items() if fields}

    def assert_restored(self, recorded: dict[str, JSONObject], except_for: Collection[str] = ()) -> None:
        """Compares the cluster with a result of `record`. `except_for` has regular expressions for documented differences."""

        def unexpected():
            lines = _differences(recorded, self.record())
            return [line for line in lines if not any(re.search(pattern, line) for pattern in except_for)]

        wait_until_empty(unexpected, "the objects are as they were", timeout=30)

    @contextlib.contextmanager
    def guarded(self) -> Iterator[None]:
        """Asserts that no address changes even briefly, that the configuration survives, and that controllers never compete."""

        def configuration():
            items = objects(self.api, _CONFIGURATION_KINDS)
            return {name: (item["metadata"]["uid"], item.get("spec")) for name, item in items.items()}

        before = configuration()
        template = r'{.metadata.name} {.status.loadBalancer.ingress[*].ip}{"\n"}'
        command = ["kubectl", "get", "services", "-o", f"jsonpath={template}"]
        with Background([*command, "--watch"]) as watch, repeating(_assert_one_implementation_assigns_addresses, 0.5):
            count = len(self.api.list("Service"))
            wait_until(lambda: watch.output.count("\n") >= count, "the watch has listed the Services")
            addresses = set(watch.read())
            yield
            assert set(watch.read()) <= addresses
        assert configuration() == before

    @contextlib.contextmanager
    def outage(self, services: Services, at_most: float) -> Iterator[None]:
        """Asserts for how many seconds new clients cannot reach each Service. A cached MAC address would hide a layer 2 outage."""
        with contextlib.ExitStack() as stack:
            stack.enter_context(repeating(lambda: run(["ip", "neighbour", "flush", "to", services.address]), 0.7))
            # The timeout allows for a second SYN, because flushing a neighbor entry can drop the first.
            clients = {
                mode: stack.enter_context(Requests([address], _REQUESTS_PER_SECOND, connect_timeout=1.9))
                for mode, address in zip(["layer 2", "BGP"], [services.address, *services.routed])
            }
            yield
            wait_until(lambda: "graceful restart active" not in self.lab.birdc("show protocols all"), "no route is stale", 180, 1)
            self.lab.wait_for_routes(services.routed)
            for requests in clients.values():
                requests.wait_for_recovery(successes=6)
        seconds = {mode: len(requests.failures()) / _REQUESTS_PER_SECOND for mode, requests in clients.items()}
        print(f"outage in seconds: {json.dumps(seconds)}")
        assert max(seconds.values()) <= at_most, seconds

    def assert_stable(self, services: Services) -> None:
        """Asserts that no container restarts for three minutes, and that the Services then work."""

        def restarts():
            pods = [pod for pod in self.api.list("Pod", NAMESPACE) if "deletionTimestamp" not in pod["metadata"]]
            assert [pod["metadata"]["name"] for pod in pods if condition(pod, "Ready").get("status") != "True"] == []
            return {
                pod["metadata"]["name"]: [item["restartCount"] for item in pod["status"]["containerStatuses"]] for pod in pods
            }

        before = wait_until(restarts, "all Pods are ready", interval=1, tolerating=AssertionError)
        time.sleep(STABLE_SECONDS)
        assert restarts() == before
        self.assert_serving(services)

    def assert_serving(self, services: Services) -> None:
        """Asserts that a new client reaches the Services, and that new Services also work."""
        run("ip neighbour flush all")
        routed = self.expose("new-routed", "bgp") if services.routed else []
        wait_until_serving(services.addresses + self.expose("new-web", "layer2") + routed)
