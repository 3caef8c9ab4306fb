"""Checks that a release is either complete or absent. The images are empty, and the registries run on this machine."""

import itertools
import platform
import resource

import pytest

from harness.commands import CommandError, run
from harness.control_plane import free_ports
from harness.releases import VERSION, clone_working_tree, commit, configure_registry, running_registry

pytestmark = pytest.mark.ci

OWN_ARCHITECTURE, OTHER_ARCHITECTURE = ("arm64", "amd64") if platform.machine() == "aarch64" else ("amd64", "arm64")
BUILD_PARTS = f"""
    layout=$(mktemp -d -p "$PARTS/..")/layout
    umoci init --layout "$layout"
    umoci new --image "$layout:v{VERSION}"
    umoci config --image "$layout:v{VERSION}" --os linux --architecture $ARCH --created 2026-01-01T00:00:00Z --no-history \
        --config.label=org.opencontainers.image.{{version={VERSION},revision=$(git rev-parse HEAD)}}
    umoci gc --layout "$layout"
    for name in metallb must-gather; do tar -C "$layout" -cf "$PARTS/$name-linux-$ARCH.tar" .; done
    tar -czf "$PARTS/kubectl-metallb-linux-$ARCH.tar.gz" LICENSE
    for name in metallb kubectl-metallb; do echo $name $ARCH >"$PARTS/$name-linux-$ARCH.debug"; done
    echo {{}} >"$PARTS/contents-linux-$ARCH.spdx.json" """


class Release:
    def __init__(self, clone, directory):
        self.clone = clone
        self.parts = directory / "parts"
        self.output = directory / "output"
        self.storage = directory / "registry"
        [self.port] = free_ports(1)
        self.registry = f"localhost:{self.port}/lab"

    def build_parts(self, architectures=("amd64", "arm64")):
        self.parts.mkdir(exist_ok=True)
        for architecture in architectures:
            run(BUILD_PARTS, cwd=self.clone, env={"PARTS": self.parts, "ARCH": architecture})

    def running_registry(self, **options):
        return running_registry(configure_registry(self.storage, self.port, **options))

    def publish(self):
        run(
            ["hack/release", VERSION, "--registry", self.registry, "--parts", self.parts, "--output", self.output], cwd=self.clone
        )

    def assert_rejected(self, message):
        before = self.files(), self.tags()
        with pytest.raises(CommandError, match=message):
            self.publish()
        assert (self.files(), self.tags()) == before

    def files(self):
        return {file.name: file.read_text("latin-1") for file in self.output.glob("*")}

    def tags(self):
        return {link: link.read_text() for link in self.storage.rglob("tags/*/current/link")}

    def manifests(self):
        """Returns the text of the manifests, the catalogs, the bundles and the chart's values."""
        extract = "tar -xzOf {} --wildcards '*/values.yaml' '*.clusterserviceversion.yaml'"
        return run(f"cat {self.output}/metallb-*.yaml; find {self.storage} -name data -exec {extract} ';'")


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    return clone_working_tree(tmp_path_factory.mktemp("clone"))


@pytest.fixture
def release(clone, tmp_path):
    return Release(clone, tmp_path)


def test_check_accepts_only_a_valid_registry_name(clone):
    check = ["hack/release", VERSION, "--check", "--registry"]
    run([*check, "localhost:5081/lab"], cwd=clone)
    for name in "", "http://localhost/lab", "localhost/Lab":
        with pytest.raises(CommandError, match="variable REGISTRY"):
            run([*check, name], cwd=clone)


def test_release_is_complete_and_can_be_repeated_but_not_changed(tmp_path):
    clone = clone_working_tree(tmp_path / "clone")
    release = Release(clone, tmp_path)
    release.build_parts()
    with release.running_registry():
        release.publish()
        files = release.files()
        assert "linux-amd64, linux-arm64. This release is not signed." in files["NOTES.md"]
        assert OTHER_ARCHITECTURE in release.manifests()
        for name, architecture in itertools.product(["metallb", "kubectl-metallb"], ["amd64", "arm64"]):
            symbols = f"{name}-linux-{architecture}.debug"
            assert files[symbols].split() == [name, architecture]
            assert symbols in files["SHA256SUMS"].split()
        digests = dict(line.split() for line in files["digests.txt"].splitlines())
        assert sorted(release.tags().values()) == sorted(digests.values())
        bundle = f"{release.registry}/metallb-bundle"
        for suffix in "", "-openshift":
            catalog = files[f"metallb-catalog{suffix}.yaml"]
            digest = digests[f"{bundle}:v{VERSION}{suffix}"]
            assert f"image: {bundle}@{digest}" in catalog.splitlines()
            assert "localhost/metallb" not in catalog

        released_commit = run(f"git tag v{VERSION}; git rev-parse HEAD", cwd=clone).strip()
        release.publish()
        assert release.files() == files

        (clone / "LICENSE").write_text("changed")
        release.assert_rejected("changes: LICENSE")
        commit(clone)
        release.assert_rejected("points to a different commit")
        run(f"git tag --delete v{VERSION}", cwd=clone)
        release.assert_rejected(f"is stale .* commit {released_commit}")
        release.build_parts()
        release.assert_rejected(f"{bundle}:v{VERSION} already exists")


def test_release_for_one_architecture_does_not_mention_the_other(release):
    release.build_parts([OWN_ARCHITECTURE])
    with release.running_registry():
        release.publish()
    assert f"architectures: [{OWN_ARCHITECTURE}]" in release.manifests()
    assert OTHER_ARCHITECTURE not in release.manifests()


@pytest.mark.parametrize("fault", ["read-only", "disk-full"])
def test_failed_push_publishes_nothing(release, fault):
    release.build_parts()
    with release.running_registry(is_read_only=fault == "read-only") as registry:
        if fault == "disk-full":
            resource.prlimit(registry.pid, resource.RLIMIT_FSIZE, (8192, 8192))
        release.assert_rejected("no tags were set")
    assert not release.output.exists()


@pytest.mark.parametrize("part", ["metallb-*.debug", "kubectl-*.debug", "kubectl-*.tar.gz", "contents-*.spdx.json"])
def test_missing_part_publishes_nothing(release, part):
    release.build_parts()
    [file] = release.parts.glob(part.replace("*", f"*{OTHER_ARCHITECTURE}"))
    file.unlink()
    release.assert_rejected(f"lacks {file.name}")


def test_unreachable_registry_publishes_nothing(release):
    release.build_parts()
    release.assert_rejected("connection refused")
    assert not release.output.exists()
