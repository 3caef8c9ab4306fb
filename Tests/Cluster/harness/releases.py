"""What hack/release needs: a committed copy of the checkout, and a registry."""

import contextlib
import pathlib
from collections.abc import Iterator

import yaml

from harness import ROOT
from harness.aliases import StrPath
from harness.commands import Background, run
from harness.lab import Lab

VERSION = yaml.safe_load((ROOT / "bundle/chart/Chart.yaml").read_text())["appVersion"]


def commit(clone: pathlib.Path) -> None:
    run("git add --all; git -c user.name=test -c user.email=test@example.org commit --allow-empty --message test", cwd=clone)


def clone_working_tree(clone: pathlib.Path) -> pathlib.Path:
    """Commits the working tree in a new directory that shares .build. It has no tags, because they would name another commit."""
    script = """git clone --shared --no-tags --no-checkout . "$CLONE"
        git ls-files -co --exclude-standard | tar -cf - --ignore-failed-read -T - | tar -C "$CLONE" -xf -
        ln -s "$PWD/.build" "$CLONE/.build"
        echo .build >>"$CLONE/.git/info/exclude" """
    run(script, env={"CLONE": clone})
    commit(clone)
    return clone


def configure_registry(directory: pathlib.Path, port: int, is_read_only: bool = False) -> pathlib.Path:
    """Returns the configuration file of a registry on loopback that stores its images in a new directory."""
    directory.mkdir()
    storage = {"filesystem": {"rootdirectory": str(directory)}, "maintenance": {"readonly": {"enabled": is_read_only}}}
    file = directory / "configuration.yaml"
    file.write_text(yaml.safe_dump({"version": "0.1", "storage": storage, "http": {"addr": f"127.0.0.1:{port}"}}))
    return file


@contextlib.contextmanager
def running_registry(configuration: pathlib.Path, netns: StrPath | None = None) -> Iterator[Background]:
    with Background(["docker-registry", "serve", configuration], netns=netns) as server:
        server.wait_for_output("listening on")
        yield server


@contextlib.contextmanager
def registry_on_localhost(lab: Lab, configuration: pathlib.Path) -> Iterator[None]:
    """Serves the same storage on the client and on each node, because only a registry on localhost needs no TLS."""
    with contextlib.ExitStack() as servers:
        for host in "client", *lab.nodes:
            servers.enter_context(running_registry(configuration, lab.netns(host)))
        yield
