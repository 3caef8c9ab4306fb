"""Tests the scripts in hack/, what they build, and the workflows that run them."""

import hashlib
import json
import os
import pathlib
import re
import shutil
import sys

import pytest
import yaml

from harness import BINARIES, ROOT
from harness.commands import CommandError, attempt, run

pytestmark = pytest.mark.ci

WORKFLOWS = sorted(ROOT.glob(".github/workflows/*.yml"))
PRIVATE_APT = r"""
    mkdir -p repository etc/apt/{apt.conf,preferences,sources.list}.d var/{lib/apt/lists,cache/apt/archives}/partial var/log/apt
    echo "deb [trusted=yes] copy:$PWD/repository ./" >etc/apt/sources.list
    printf '%s "%s";\n' Dir "$PWD" Dir::State::status "$PWD/status" Dir::Bin::dpkg "$PWD/dpkg" \
        DPkg::Install::Recursive false Acquire::Retries 0 APT::Sandbox::User root >apt.conf
    echo >repository/empty.deb
    sum=$(sha256sum <repository/empty.deb)
    architecture=$(dpkg --print-architecture)
    other_compilers=$(dpkg-query --show --showformat '${Package}\n' 'libgcc-*-dev' 'libstdc++-*-dev')
    for name in $(printf '%s\n' $PACKAGES $other_compilers g++ libzstd-dev zlib1g-dev | sort -u); do
        fields="\nPackage: $name\nArchitecture: $architecture"
        echo -e "$fields\nVersion: 1\nStatus: install ok installed" >>status
        echo -e "$fields\nVersion: 2\nFilename: $name.deb\nSize: 1\nSHA256: ${sum%% *}" >>repository/Packages
        cp repository/empty.deb repository/$name.deb
    done"""


@pytest.fixture
def home():
    """Keeps the user's home directory, which can contain the Swift toolchain and its caches."""


class Workstation:
    """A copy of the scripts, with a PATH that has only basic tools."""

    def __init__(self, directory):
        self.directory = directory
        run(["cp", "-r", "--parents", "hack", "LICENSE", "docs/requirements.txt", directory])
        (directory / "bin").mkdir()
        (directory / "bin/python3").symlink_to(os.path.realpath(sys.executable))
        tools = "awk bash cat clang cmp dirname env grep gzip id mkdir mktemp ps rm sed sort stat swift tee uname unshare"
        for name in tools.split():
            (directory / "bin" / name).symlink_to(shutil.which(name))

    def fake(self, programs):
        """Replaces each program with a shell script, or removes it if the script is None. A name without a slash is on the PATH."""
        for name, script in programs.items():
            file = self.directory / (name if "/" in name else f"bin/{name}")
            file.unlink(missing_ok=True)
            if script:
                run(["install", "-D", "/dev/stdin", file], input=f"#!/bin/sh\n{script}\n")

    def run(self, command, fails=False):
        """Returns the lines of both outputs."""
        result = attempt(f"exec {command} 2>&1", cwd=self.directory, env={"PATH": self.directory / "bin"})
        assert bool(result.returncode) == fails, result.stdout
        return result.stdout.splitlines()


@pytest.fixture
def workstation(tmp_path):
    return Workstation(tmp_path)


def test_workflows_are_valid_and_run_only_commands_that_also_work_locally():
    run(["actionlint", *WORKFLOWS])
    commands = re.findall(r"(?m)^ *(?:- )?run: *(.*)", "".join(file.read_text() for file in WORKFLOWS))
    assert commands
    for command in commands:
        is_script = command.startswith("hack/") and os.access(ROOT / command.split()[0], os.X_OK)
        assert is_script or command.startswith(("swift ", "docker ", "git config "))


def test_release_downloads_only_the_artifacts_of_the_build_jobs():
    steps = yaml.safe_load((ROOT / ".github/workflows/release.yml").read_text())["jobs"]["release"]["steps"]
    downloads = {step["with"].get("name"): step.get("if") for step in steps if "download-artifact" in step.get("uses", "")}
    assert downloads == {"parts-amd64": None, "parts-arm64": "needs.arm64.result == 'success'"}


def test_toolchain_has_the_same_version_everywhere():
    text = "".join(file.read_text() for file in [ROOT / "Containerfile", *WORKFLOWS])
    assert set(re.findall(r"swift:([\d.]+)", text)) == {run(". hack/lib/versions; printf $SWIFT_VERSION")}


def test_podman_and_docker_build_the_same_image_from_a_base_that_each_can_resolve():
    before, _, after = (ROOT / "Containerfile").read_text().partition("ARG BASE=docker://")
    assert (ROOT / "Dockerfile").read_text() == f"{before}ARG BASE={after}"


def test_every_swift_package_is_pinned_to_an_exact_version():
    manifests = (ROOT / "Package.swift").read_text() + (ROOT / "hack/lib/pins/Package.swift").read_text()
    resolved = {(pin["identity"], pin["state"]["version"]) for pin in json.loads((ROOT / "Package.resolved").read_text())["pins"]}
    assert resolved and resolved <= set(re.findall(r'/([\w-]+)", exact: "(.*?)"', manifests))


def test_build_after_that_of_the_benchmarks_builds_the_main_package(workstation, tmp_path):
    for name, directory in ("Main", tmp_path), ("Other", tmp_path / "Benchmarks"):
        (directory / "Sources" / name).mkdir(parents=True)
        (directory / "Sources" / name / "Empty.swift").touch()
        package = f'let package = Package(name: "{name}", targets: [.target(name: "{name}")])'
        (directory / "Package.swift").write_text(f"// swift-tools-version:6.0\nimport PackageDescription\n{package}")
    # SwiftPM reuses a plan only after the second build.
    for _ in range(2):
        run("hack/lib/build-debug --package-path Benchmarks", cwd=tmp_path)
    run("hack/lib/build-debug", cwd=tmp_path)
    assert (tmp_path / ".build/scripts/debug/Modules/Main.swiftmodule").exists()


def test_lab_prints_the_compiler_output_only_if_the_build_fails(workstation):
    workstation.fake({"hack/lib/install-packages": "true", ".build/scripts/debug/metallb-lab": "echo started"})
    workstation.fake({"hack/lib/build-debug": "echo Compiling; echo warning >&2"})
    assert workstation.run("hack/lab --help") == ["building metallb", "building metallb-lab", "started"]
    workstation.fake({"hack/lib/build-debug": "echo cause >&2; exit 1"})
    assert workstation.run("hack/lab --help", fails=True)[-2:] == ["cause", "error: the build of metallb failed"]


@pytest.mark.parametrize("binary", ["metallb", "kubectl-metallb"])
def test_foundation_essentials_is_the_only_linked_part_of_foundation(binary):
    """The other parts would add 44 MB of ICU to a release. An import or a dependency's default traits can link them."""
    assert re.findall(r"(\S*Foundation\S*) =>", run(["ldd", BINARIES / binary])) == ["libFoundationEssentials.so"]


@pytest.mark.parametrize("builder", ["Containerfile", "hack/image", "hack/image --must-gather gather.tar", "hack/plugin"])
def test_every_package_of_an_artifact_is_upgraded_before_the_build(workstation, tmp_path, builder):
    """The real apt has a private state, in which version 1 of each package is installed. dpkg only logs its arguments."""
    run(["hack/lib/contents", "must-gather" if "gather" in builder else "image", BINARIES / "metallb", tmp_path / "image"])
    expected = set(os.listdir(tmp_path / "image/var/lib/dpkg/status.d"))
    if builder == "hack/plugin":
        expected.remove("ca-certificates")
    run(PRIVATE_APT, cwd=tmp_path, env={"PACKAGES": " ".join(expected)})
    workstation.fake({"id": "echo 1000", "sudo": '[ "$1" != env ] || exec "$@"'})
    workstation.fake({"./dpkg": 'echo "$@" >>"$0.log"', "hack/build": "cp dpkg.log before-build; exit 1"})
    if builder == "Containerfile":
        # The steps before the sources are copied can come from the cache.
        steps = (ROOT / builder).read_text().partition("COPY . .")[2]
        builder = "\n".join(re.findall(r"(?m)^RUN (.*)", steps))

    def build():
        return attempt(f"export PATH=$PWD/bin:$PATH APT_CONFIG=$PWD/apt.conf; {builder}", cwd=tmp_path).stderr

    errors = build()
    assert (tmp_path / "before-build").exists(), errors
    assert set(re.findall(r"([^/]+)_2_\w+\.deb", (tmp_path / "before-build").read_text())) >= expected
    (tmp_path / "etc/apt/sources.list.d/unreachable.list").write_text("deb http://127.0.0.1:1/ ./")
    assert "check the network" in build()


@pytest.mark.release
def test_release_build_links_a_modified_glibc(isolation, workstation, tmp_path):
    """Library upgrades and the instructions in NOTICE depend on this. SwiftPM does not notice that a library has changed."""
    package = 'let package = Package(name: "metallb", targets: [.executableTarget(name: "metallb")])'
    (tmp_path / "Package.swift").write_text(f"// swift-tools-version:6.0\nimport PackageDescription\n{package}")
    source = """import Glibc
        @_cdecl("__wrap_pthread_create") public func requiredByTheLinkerFlags() {}
        @_cdecl("__wrap___sched_cpucount") public func processorCount() -> CInt { 1 }
        puts(strerror(ENOENT))"""
    run("install -D /dev/stdin Sources/metallb/main.swift", input=source, cwd=tmp_path)
    assert run('"$(hack/build)"', cwd=tmp_path) == "No such file or directory\n"
    library = pathlib.Path(run("clang -print-file-name=libc.a").strip())
    (tmp_path / "modified.a").write_bytes(library.read_bytes().replace(b"No such file", b"NO SUCH FILE"))
    relink = f'mount --bind modified.a {library}; "$(hack/build)"'
    assert run(["unshare", "--mount", "sh", "-ec", relink], cwd=tmp_path) == "NO SUCH FILE or directory\n"


def test_package_without_a_license_is_an_error(workstation, tmp_path):
    build = tmp_path / ".build/scripts"
    (build / "checkouts/swift-log").mkdir(parents=True)
    shutil.copy(ROOT / ".build/scripts/workspace-state.json", build)
    (build / "debug").symlink_to(ROOT / ".build/scripts/debug")
    for checkout in ROOT.glob(".build/scripts/checkouts/*"):
        if checkout.name != "swift-log":
            (build / "checkouts" / checkout.name).symlink_to(checkout)
    with pytest.raises(CommandError, match="no license text for swift-log"):
        run(["hack/lib/contents", "image", BINARIES / "metallb", "image"], cwd=tmp_path)


def test_krew_manifest_lists_each_archive_with_its_checksum_and_binary(workstation, tmp_path):
    workstation.fake({"./plugin": "echo 1.2.3"})
    other_archive = tmp_path / "kubectl-metallb-linux-riscv64.tar.gz"
    other_archive.write_text("other")
    output = run(["hack/plugin", "--binary", tmp_path / "plugin", "--output", tmp_path, "--url", "https://example.org/fork"])
    manifest = yaml.safe_load(pathlib.Path(output.splitlines()[-1]).read_text())
    assert (manifest["kind"], manifest["metadata"]["name"], manifest["spec"]["version"]) == ("Plugin", "metallb", "v1.2.3")
    [own_archive] = set(tmp_path.glob("*.tar.gz")) - {other_archive}
    for entry, archive in zip(manifest["spec"]["platforms"], [own_archive, other_archive], strict=True):
        assert entry["uri"] == f"https://example.org/fork/releases/download/v1.2.3/{archive.name}"
        assert entry["sha256"] == hashlib.sha256(archive.read_bytes()).hexdigest()
        assert entry["bin"] == "kubectl-metallb"
    files = run(["tar", "-tf", own_archive]).split()
    assert files == ["LICENSE", "NOTICE", "THIRD_PARTY_LICENSES", "kubectl-metallb", "kubectl_complete-metallb"]


@pytest.mark.parametrize("swift", ["5.10", "6.3"])
@pytest.mark.parametrize("command", ["hack/test", "hack/test unit", "hack/lab demo", "hack/build", "hack/image", "hack/plugin"])
def test_without_apt_or_a_recent_swift_a_script_stops_and_names_the_container_command(workstation, command, swift):
    workstation.fake({"swift": f"echo Swift version {swift}", "sudo": "false", "clang": None, "python3": None})
    [message] = workstation.run(command, fails=True)
    assert message.startswith("error:") and message.endswith(f"run: hack/in-container {command}")


@pytest.mark.parametrize(
    "fault, command, fix",
    [
        ({"sudo": "exit 1"}, "hack/lab demo", "as root: apt-get install iproute2"),
        ({"sudo": None}, "hack/lab demo", "as root: hack/lab demo"),
        ({"id": "echo 0"}, "unshare --map-root-user hack/lab demo", "sudo hack/in-container hack/lab"),
        ({"apt-get": "exit 100"}, "hack/lab demo", "check the network"),
        ({"apt-get": "echo Remv arping [2.22]"}, "hack/lab demo", "installed ones: arping."),
        ({"python3": "exit 0"}, "hack/docs build", "run: hack/in-container hack/docs build"),
        ({"apt-get": None, "clang": "echo libmissing.a"}, "hack/build", "packages: libssl-dev"),
        ({"apt-get": None}, "hack/lib/kubernetes --api", "run: hack/in-container hack/lib/kubernetes --api"),
        ({}, "env PIP_NO_INDEX=1 hack/docs build", "Check the network"),
        ({}, "hack/in-container hack/test", "Install Podman or Docker"),
        ({"podman": "exit 1"}, "hack/in-container hack/test", "podman machine start"),
    ],
)
def test_on_an_unsuitable_workstation_a_script_installs_nothing_and_prints_the_fix(workstation, fault, command, fix):
    """Apart from the fault, the user has sudo and apt but lacks the lab's packages."""
    log = workstation.directory / "sudo.log"
    log.touch()
    workstation.fake({"id": "echo 1000", "apt-get": "true", "sudo": f'echo "$*" >>{log}; [ "$1" != env ] || exec "$@"'} | fault)
    [error] = [line for line in workstation.run(command, fails=True) if line.startswith("error:")]
    assert fix in error
    assert "install --no-remove" not in log.read_text()
