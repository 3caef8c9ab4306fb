"""What the cluster tests and the benchmarks share. Importing it puts `metallb`, `kubectl` and the other tools on the PATH."""

import os
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[3]
NAMESPACE = "metallb-system"
# The ConfigMap in which the controller records released addresses. Like the pools, it outlasts the MetalLB resource.
ADDRESS_RECORD = "metallb-retained-addresses"


def _path(variable, default=None):
    value = os.environ.get(variable) or default
    return value and ROOT / value


def _pin(variable):
    return re.search(rf'(?m)^{variable}="?([^"\n]+)', (ROOT / "hack/lib/versions").read_text())[1]


# The directory with `metallb` and `metallb-lab`.
BINARIES = _path("METALLB_BINARIES", ".build/scripts/debug")
# The directory with the binaries and symbol files of hack/build.
RELEASE_BINARIES = _path("METALLB_RELEASE_BINARIES", ".build/scripts/release/stripped")
# An archive of the MetalLB image for the nodes of labs, or None.
IMAGE_ARCHIVE = _path("METALLB_IMAGE_ARCHIVE")
KUBERNETES = _path("KUBEBUILDER_ASSETS", ".build/kubernetes/bin")
# The directory with upstream's `controller` and `speaker`, or None.
UPSTREAM = _path("METALLB_UPSTREAM")
NEWEST_UPSTREAM_VERSION = _pin("UPSTREAM_VERSION")
EARLIER_UPSTREAM_VERSIONS = _pin("EARLIER_UPSTREAM_VERSIONS").split()
# The release in UPSTREAM, which is the control.
UPSTREAM_VERSION = UPSTREAM.name if UPSTREAM else NEWEST_UPSTREAM_VERSION
# The releases that the migration and return tests run. Their directories are next to each other.
MIGRATED_VERSIONS = list(dict.fromkeys([UPSTREAM_VERSION, EARLIER_UPSTREAM_VERSIONS[-1]]))
# The commit of this project's previous version, and its binary. A test that runs the binary needs "previous-release".
PREVIOUS_RELEASE = _pin("PREVIOUS_RELEASE")
PREVIOUS_BINARY = ROOT / f".build/commits/{PREVIOUS_RELEASE[:8]}/.build/scripts/release/stripped/metallb"

_directories = [BINARIES, ROOT / ".build/programs/bin", KUBERNETES, ROOT / ".build/kubernetes/bin", os.environ["PATH"]]
os.environ["PATH"] = os.pathsep.join(map(str, _directories))
os.environ["no_proxy"] = os.environ["NO_PROXY"] = "*"


def upstream_directory(version: str) -> pathlib.Path | None:
    """Returns the directory of one of the `MIGRATED_VERSIONS`, or None if METALLB_UPSTREAM is not set."""
    return UPSTREAM and UPSTREAM.with_name(version)
