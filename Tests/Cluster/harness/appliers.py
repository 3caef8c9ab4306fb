"""The real tools that apply a file: kubectl with client-side or server-side apply, and Helm 3 and 4."""

import pathlib

from harness.commands import attempt

KUBECTL_OPTIONS = {
    "client-side": [],
    "server-side": ["--server-side", "--force-conflicts"],
    "flux": ["--server-side", "--force-conflicts", "--field-manager=kustomize-controller"],
}
HELM_OPTIONS = {"helm3": [], "helm": ["--force-conflicts"]}
APPLIERS = [*KUBECTL_OPTIONS, *HELM_OPTIONS]


class Applier:
    """Applies `file` with one of `APPLIERS`. For Helm, the file is the only template of a chart."""

    def __init__(self, name: str, directory: pathlib.Path) -> None:
        self.name = name
        self.is_helm = name in HELM_OPTIONS
        self.chart = directory
        self.file = directory / "templates/objects.yaml"
        self.file.parent.mkdir()
        (directory / "Chart.yaml").write_text("{apiVersion: v2, name: objects, version: 1.0.0}")

    def kubectl(self, verb: str, *options: str) -> bool:
        """Returns whether a kubectl command for the file succeeds."""
        return attempt(["kubectl", verb, *KUBECTL_OPTIONS[self.name], *options, "-f", self.file]).returncode == 0

    def apply(self) -> None:
        if self.is_helm:
            result = attempt([self.name, "upgrade", "--install", self.name, self.chart, *HELM_OPTIONS[self.name]])
        else:
            result = attempt(["kubectl", "apply", *KUBECTL_OPTIONS[self.name], "-f", self.file])
        assert result.returncode == 0, self.file.read_text() + result.stderr
