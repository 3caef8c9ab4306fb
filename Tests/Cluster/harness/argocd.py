"""Runs Argo CD's application controller and repository server on the lab's client."""

import contextlib
import pathlib
from collections.abc import Iterator

from harness.aliases import JSONObject
from harness.api import API, API_ERRORS, new_object, schemaless_crd
from harness.commands import Background, run
from harness.waiting import wait_until

SERVERS = {
    "redis": "exec redis-server --bind 127.0.0.1",
    "argocd-repo-server": "exec argocd --redis 127.0.0.1:6379 --address 127.0.0.1 --disable-tls",
    "argocd-application-controller": "exec argocd --redis 127.0.0.1:6379 --repo-server 127.0.0.1:8081 --repo-server-plaintext "
    "-n argocd --persist-resource-health",
}


class Repository:
    """A Git repository, and the Applications that sync it."""

    def __init__(self, api: API, directory: pathlib.Path) -> None:
        self.api = api
        self.directory = directory
        self.run("git init --initial-branch=main")

    def run(self, script: str) -> str:
        return run(script, cwd=self.directory)

    def push(self) -> None:
        """Commits the directory `metallb`."""
        self.run("git add metallb; git -c user.name=Test -c user.email=test@example.org commit -m Change")
        self._refresh()

    def _refresh(self):
        run("kubectl -n argocd annotate applications --all --overwrite argocd.argoproj.io/refresh=normal")

    def status(self, part: str = "config") -> JSONObject:
        return self.api.get("Application", f"metallb-{part}", "argocd").get("status", {})

    def wait_for_sync(self, part: str = "config", health: str = "Healthy") -> JSONObject:
        """Waits until the last commit has been applied, and returns the status of the Application."""
        expected = [self.run("git rev-parse HEAD").strip(), "Synced", "Succeeded", health]
        fields = ("sync", "revision"), ("sync", "status"), ("operationState", "phase"), ("health", "status")

        def final_status():
            status = self.status(part)
            actual = [status.get(group, {}).get(name) for group, name in fields]
            # Argo CD notices only at a refresh that a CRD is established.
            if health == "Healthy" and actual == [*expected[:-1], "Degraded"]:
                self._refresh()
            return actual == expected and status

        return wait_until(final_status, f"metallb-{part} is synced and {health}", 300, interval=0.5)

    def save_diagnostics(self, directory: pathlib.Path) -> None:
        self.run(f"cp *.log '{directory}'; kubectl -n argocd get applications -o yaml >'{directory}/applications.yaml'")


@contextlib.contextmanager
def argo_cd(api: API, directory: pathlib.Path) -> Iterator[None]:
    labels = {"app.kubernetes.io/part-of": "argocd"}
    settings = [
        # Argo CD's own CRDs are not part of its binary.
        *(schemaless_crd("argoproj.io/v1alpha1", kind) for kind in ("Application", "AppProject")),
        new_object("v1", "Namespace", "argocd"),
        new_object("v1", "ConfigMap", "argocd-cm", "argocd", labels),
        new_object("v1", "Secret", "argocd-secret", "argocd", labels, stringData={"server.secretkey": "test"}),
    ]
    everything = {
        "sourceRepos": ["*"],
        "destinations": [{"server": "*", "namespace": "*"}],
        "clusterResourceWhitelist": [{"group": "*", "kind": "*"}],
    }
    project = new_object("argoproj.io/v1alpha1", "AppProject", "default", "argocd", spec=everything)
    variables = {"ARGOCD_GPG_ENABLED": "false", "ARGOCD_PLUGINSOCKFILEPATH": directory, "ARGOCD_FAKE_IN_CLUSTER": "true"}
    with api.applied(*settings), contextlib.ExitStack() as servers:
        wait_until(lambda: api.apply(project) or True, "Argo CD's kinds are served", tolerating=API_ERRORS)
        for name, command in SERVERS.items():
            environment = variables | {"ARGOCD_BINARY_NAME": name}
            servers.enter_context(Background(command, directory / f"{name}.log", env=environment, cwd=directory))
        yield
