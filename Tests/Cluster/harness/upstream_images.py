"""Gives the nodes of a lab the images of upstream MetalLB, its operator, frr-k8s and FRR, under their published names."""

import hashlib
import io
import json
import pathlib
import re
import tarfile

import yaml

from harness import BINARIES, ROOT, UPSTREAM
from harness.commands import attempt, run
from harness.frr import frr_root
from harness.installers import pod_spec
from harness.lab import Lab

# The layers and the entry point of each image. frr-k8s needs a shell, which the layer `frr` has.
IMAGES = {
    "metallb/controller": (["metallb"], ["/controller"]),
    "metallb/speaker": (["metallb"], ["/speaker"]),
    "metallb/metallb-operator": (["operator"], ["/manager"]),
    "metallb/frr-k8s": (["frr", "frr-k8s"], ["/frr-k8s"]),
    "frrouting/frr": (["frr"], ["/sbin/tini", "--", "/usr/lib/frr/docker-start"]),
}
SIDECAR_RESOURCES = {"requests": {"cpu": "100m"}}


def import_upstream_images(lab: Lab) -> None:
    """Imports the images with every tag that upstream's installers or our operator use. A second call does nothing.

    Hashing and unpacking a gigabyte on each node would take minutes. Each layer therefore contains only a marker file, and its
    unpacked directory is then filled with hard links.

    The controller and the speaker are those of the lab's release. The operator and frr-k8s always belong to the newest release.
    """
    assert UPSTREAM, "set METALLB_UPSTREAM to the directory that hack/lib/upstream creates"
    runtimes = [pathlib.Path(f"/proc/{pid}") for pid in lab.node_processes("containerd")]
    disks = [pathlib.Path(re.search(r"--config\0(.*?)\0", (runtime / "cmdline").read_text())[1]).parent for runtime in runtimes]
    directory = disks[0].parent / "upstream-images"
    if directory.exists():
        return
    _collect_layers(lab.upstream, directory)
    archive = directory / "images.tar"
    archive.write_bytes(_image_archive(lab.upstream))
    lab.import_images(archive)
    for disk in disks:
        for marker in disk.glob("containerd/*.overlayfs/snapshots/*/fs/*.layer"):
            run(["cp", "-alT", directory / marker.stem, marker.parent])


def install_frr_k8s() -> None:
    """Installs frr-k8s in the namespace `frr-k8s-system`, for the backend `frr-k8s-external`."""
    items = list(yaml.safe_load_all((UPSTREAM / "frr-k8s/frr-k8s.yaml").read_text()))
    [daemon_set] = [item for item in items if item["kind"] == "DaemonSet"]
    # On a busy machine, reloads would take a minute, and the liveness probe would kill FRR.
    for container in pod_spec(daemon_set)["containers"]:
        container["resources"] = SIDECAR_RESOURCES
        for probe in container.keys() & {"livenessProbe", "startupProbe"}:
            container[probe]["timeoutSeconds"] = 30
    run("kubectl apply --server-side -f -", input=yaml.safe_dump_all(items))
    run("kubectl -n frr-k8s-system rollout status deployment,daemonset --timeout=4m")


def _collect_layers(release, directory):
    """Puts the files of each layer on the file system of the nodes' disks."""
    sources = {
        "metallb": release,
        "operator": UPSTREAM / "operator",
        "frr-k8s": UPSTREAM / "frr-k8s",
        "frr": frr_root(run('. hack/lib/versions; echo "$FRR_SUITE"').strip()),
    }
    directory.mkdir()
    for layer, source in sources.items():
        paths = [source.resolve(), directory / layer]
        if attempt(["cp", "-alT", *paths]).returncode != 0:
            run(["cp", "-aT", *paths])
    # The `frr` backend copies our binary into FRR's containers, and a debug build is linked dynamically.
    for library in re.findall(r"=> (/\S+)", attempt(["ldd", BINARIES / "metallb"]).stdout):
        run(["cp", library, directory / "frr/usr/lib"])


def _image_archive(release):
    """Returns an archive in the format of `docker save`."""
    installers = [*UPSTREAM.glob("*/*.yaml"), *release.glob("manifests/*.yaml")]
    installers.append(ROOT / "Sources/Operator/OperatorRendering/Settings/OperatorEnvironment.swift")
    text = "\n".join([run(["helm", "template", release / "chart"]), *(file.read_text() for file in installers)])
    architecture = run("dpkg --print-architecture").strip()
    files = {}
    manifest = []
    for repository, (layers, entrypoint) in IMAGES.items():
        files |= {layer: _tar({f"{layer}.layer": b""}) for layer in layers}
        configuration = {
            "os": "linux",
            "architecture": architecture,
            "config": {"Entrypoint": entrypoint, "Env": ["PATH=/usr/sbin:/usr/bin"]},
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(files[layer]).hexdigest()}" for layer in layers]},
        }
        files[f"{repository}.json"] = json.dumps(configuration).encode()
        names = sorted(set(re.findall(rf"[\w.]+/{repository}:[\w.-]+", text)))
        manifest.append({"Config": f"{repository}.json", "Layers": layers, "RepoTags": names})
    return _tar(files | {"manifest.json": json.dumps(manifest).encode()})


def _tar(files):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return buffer.getvalue()
