"""Compares what the image declares with what it contains, and with what Syft, Trivy and Podman read."""

import json
import os
import pathlib
import platform
import re
import shutil
import urllib.parse

import pytest

from harness import BINARIES, ROOT, guide
from harness.commands import attempt, run

pytestmark = pytest.mark.release
SBOM = "usr/share/metallb/contents.spdx.json"
# A symbol of each component that is neither a Debian package nor a Swift package.
SYMBOLS = {
    "boringssl": "CNIOBoringSSL_SSL_new",
    "llhttp": "llhttp_execute",
    "metallb": "MetalLBSpeaker",
    "swift-runtime": "swift_retain",
    "zlib": "cnioextras_z_inflate",
}


def declared(root, kind=""):
    """Returns the packages of an image's SBOM by name, optionally only those with one type of package URL."""
    packages = [package for package in json.loads((root / SBOM).read_text())["packages"] if "externalRefs" in package]
    return {entry["name"]: entry for entry in packages if entry["externalRefs"][0]["referenceLocator"].startswith(f"pkg:{kind}")}


def short(name):
    return name.rpartition("/")[2]


def source_package(name):
    return tuple(run(["dpkg-query", "--show", "--showformat", "${source:Package} ${source:Version}", name]).split())


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    """The files that the Containerfile copies into its image. Its build context has no Git repository."""
    directory = tmp_path_factory.mktemp("root")
    run(["hack/lib/image-root", BINARIES / "metallb", directory], env={"GIT_DIR": "/nonexistent"})
    return directory


@pytest.mark.ci
def test_sbom_lists_exactly_the_linked_debian_packages(root):
    def used_libraries(file):
        needed = re.findall(r"NEEDED.*\[(.*)]", run(["readelf", "-d", file]))
        unused = attempt(["ldd", "--unused", file]).stdout
        return {name for name in needed if name not in unused}

    # A release links the same libraries statically.
    libraries = used_libraries(BINARIES / "metallb") | used_libraries(run("clang -print-file-name=libcrypto.so").strip())
    toolchain = json.loads(run("swiftc -print-target-info"))["paths"]["runtimeResourcePath"]
    patterns = [f"*/{platform.machine()}-linux-gnu/{name}" for name in libraries - set(os.listdir(f"{toolchain}/linux"))]
    linked = {line.split(": ")[0] for line in run(["dpkg", "--search", *patterns]).splitlines()}

    def sources(packages):
        # On Ubuntu, GCC's shared libraries are from a later version than its static ones.
        return {re.sub(r"-\d+$", "", source_package(name)[0]) for name in packages}

    assert sources(declared(root, "deb")) == sources(linked) | {"ca-certificates"}


@pytest.mark.ci
def test_sbom_lists_exactly_the_linked_swift_packages_and_their_c_libraries(root):
    symbols = run(["nm", "--no-sort", "--format=just-symbols", BINARIES / "metallb"])
    modules = {name[: int(length)] for length, name in set(re.findall(r"(?m)^\$s(\d+)(\w{,40})", symbols))}
    modules -= {directory.name for directory in ROOT.glob("Sources/*/*")}
    # swift-system's directory does not have the name of its module.
    directories = {module.removesuffix("Package") for module in modules}
    linked = {path.parts[-3] for path in ROOT.glob(".build/scripts/checkouts/*/Sources/*") if path.name in directories}
    # swift-service-context has no symbols, because it only re-exports a module.
    assert set(map(short, declared(root, "swift"))) == linked | {"swift-service-context"}
    assert set(declared(root, "generic")) == {name for name, symbol in SYMBOLS.items() if symbol in symbols}


@pytest.mark.ci
def test_every_component_has_a_supplier_a_license_and_a_source(root):
    licenses = (root / "licenses/THIRD_PARTY_LICENSES").read_text()
    notice = (root / "licenses/NOTICE").read_text()
    for name, package in declared(root).items():
        assert re.match(r"Organization: \w", package["supplier"]), name
        if name != "metallb":
            assert "NOASSERTION" not in package.values()
            assert f"===== {short(name)} =====" in licenses
            assert f"{short(name)} {package['versionInfo']}\n    {package['downloadLocation']}" in notice
    for name, package in declared(root, "deb").items():
        assert pathlib.Path("/usr/share/doc", name, "copyright").read_text() in licenses
        assert "/".join(source_package(name)) in urllib.parse.unquote(package["downloadLocation"])
    assert pathlib.Path("/usr/share/common-licenses/LGPL-2.1").read_text() in licenses
    assert f"apt-get source {'='.join(source_package('libc6-dev'))}\n" in notice


@pytest.mark.ci
def test_image_trusts_only_the_authorities_of_the_declared_package(root):
    packaged = "\n".join(file.read_text() for file in pathlib.Path("/usr/share/ca-certificates/mozilla").glob("*.crt"))
    assert set((root / "etc/ssl/certs/ca-certificates.crt").read_text().split()) == set(packaged.split())


@pytest.fixture(scope="module")
def images(tmp_path_factory):
    """A directory with each image as an archive (NAME.tar), an OCI layout (NAME) and a file system (NAME.root)."""
    directory = tmp_path_factory.mktemp("images")
    script = """hack/image --binary "$BINARY" --output $TO/metallb.tar --must-gather $TO/must-gather.tar --sbom $TO/sbom.json
        cd $TO
        for name in metallb must-gather; do
            tar -xf $name.tar --one-top-level
            umoci raw unpack --rootless --image $name:$(umoci list --layout $name) $name.root
        done"""
    run(script, env={"BINARY": BINARIES / "metallb", "TO": directory})
    yield directory
    shutil.rmtree(directory)


def test_all_builds_declare_the_same_packages_and_only_must_gather_adds_a_shell(images, root):
    assert (images / "sbom.json").read_text() == (images / "metallb.root" / SBOM).read_text()
    assert declared(images / "metallb.root") == declared(root)
    assert declared(images / "must-gather.root").keys() ^ declared(root).keys() == {"bash-static", "busybox-static"}


def syft(*arguments):
    return json.loads(run(["syft", "--output", "json", *arguments], env={"SYFT_CHECK_FOR_APP_UPDATE": "false"}))


@pytest.mark.parametrize("image", ["metallb", "must-gather"])
@pytest.mark.needs("program:syft")
def test_syft_finds_every_package_by_default(images, image):
    report = syft(images / f"{image}.tar")
    expected = [(short(name), package["versionInfo"]) for name, package in declared(images / f"{image}.root").items()]
    assert sorted((package["name"], package["version"]) for package in report["artifacts"]) == sorted(expected)
    assert report["distro"]["id"] == platform.freedesktop_os_release()["ID"]
    debian = {package["name"]: package["metadata"]["source"] for package in report["artifacts"] if package["type"] == "deb"}
    assert debian == {name: source_package(name)[0] for name in declared(images / f"{image}.root", "deb")}


@pytest.mark.needs("program:syft")
def test_syft_recognizes_swift_packages_with_the_documented_option(images, root):
    option = re.search("`(--select-catalogers.*?)`", (ROOT / "docs/operations/security.md").read_text())[1]
    packages = syft(images / "metallb.tar", *option.split())["artifacts"]
    assert {package["name"] for package in packages if package["type"] == "swift"} == set(declared(root, "swift"))


@pytest.mark.parametrize("target", ["image --input metallb", "image --input must-gather", "sbom sbom.json"])
@pytest.mark.needs("program:trivy")
def test_trivy_finds_every_package_under_the_name_that_advisories_use(images, target):
    def trivy(target):
        # The license scanner reads the same packages as the vulnerability scanner, and needs no database.
        options = "--scanners license --list-all-pkgs --format json --skip-version-check --disable-telemetry"
        results = json.loads(run(f"trivy {target} {options}", cwd=images))["Results"]
        return {result["Type"]: result["Packages"] for result in results if "Packages" in result}

    root = images / ("must-gather.root" if "gather" in target else "metallb.root")
    found = trivy(target)
    debian = [(package["Name"], package["SrcName"]) for package in found[platform.freedesktop_os_release()["ID"]]]
    assert sorted(debian) == sorted((name, source_package(name)[0]) for name in declared(root, "deb"))
    swift = {(package["Name"], package["Version"]) for package in found["swift"]}
    assert len(swift) == len(declared(root, "swift"))
    assert swift <= {(package["Name"], package["Version"]) for package in trivy(f"fs {ROOT}/Package.resolved")["swift"]}


@pytest.mark.parametrize("place", ["WSL", "a container"])
@pytest.mark.needs("packages:podman")
def test_documented_command_reaches_the_cluster(isolation, images, control_plane, tmp_path, place):
    # Podman's default limits can exceed those of a container in which the tests run.
    (tmp_path / "containers.conf").write_text('[containers]\ndefault_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]')
    setup = """kubectl.exe() { kubectl "$@"; }
        podman() {
            CONTAINERS_CONF=~/containers.conf command podman --root ~/images --runroot $TMPDIR/podman --tmpdir ~/tmp \
                --runtime "$(command -v runc)" --storage-driver vfs --cgroup-manager cgroupfs --events-backend none "$@"
        }
        """
    if place == "a container":
        run(f"{setup} podman load --input {images}/metallb.tar")
    result = attempt(setup + guide.commands("docs/operations/cli-tools.md", f"Run the command in {place}"))
    assert "MetalLB is not installed" in result.stdout + result.stderr, result
