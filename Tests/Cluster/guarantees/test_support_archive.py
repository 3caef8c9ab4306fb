"""The archive of `metallb gather` contains no secrets and no forged lines."""

import base64
import gzip
import http.server
import json
import re
import ssl
import tarfile
import threading

import pytest

from harness import NAMESPACE
from harness.api import metallb_object, new_object
from harness.commands import run
from harness.installers import workload

pytestmark = [pytest.mark.ci, pytest.mark.control_plane()]

HOSTILE = "visible\x1b[31m\x9b\u202e\nforged"
URL = "https://user:s3cr3t-user@hook.example/s3cr3t-path?token=s3cr3t-query"
INVALID_URL = f'"{URL}" is not a valid hook URL: use an https:// URL'
COMPRESSED = base64.b64encode(gzip.compress(b'{"spec":{"password":"s3cr3t-compressed"}}', mtime=0)).decode()
COPIES = {"objectset.rio.cattle.io/applied": COMPRESSED, "kubectl.kubernetes.io/last-applied-configuration": "s3cr3t-applied"}


class Kubelet(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        lines = [f"our log: POST {URL}", json.dumps({"error": INVALID_URL}), *HOSTILE.split("\n")]
        if "/speaker-first/speaker?" not in self.path:
            lines = ["s3cr3t-log"]
        prefix = "2027-01-01T00:00:00Z " if "timestamps=true" in self.path else ""
        self.send_response(200)
        self.end_headers()
        self.wfile.write("".join(f"{prefix}{line}\n" for line in lines).encode())


def start_kubelet(plane):
    server = plane.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Kubelet))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(plane.directory / "tls.crt", plane.directory / "tls.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    plane.callback(server.shutdown)
    plane.create_node("first", "127.0.0.1")
    plane.api.patch("Node", "first", status={"daemonEndpoints": {"kubeletEndpoint": {"Port": server.server_port}}})


def create_pod(api, name, labels, *containers):
    """Creates a Pod whose last container has crashed."""
    env = [{"name": "DATABASE", "value": "s3cr3t-env"}, {"name": "HTTPS_PROXY", "value": "user:s3cr3t-proxy@proxy.example"}]
    entries = [{"name": name, "image": "none", "env": env, "args": ["--token=s3cr3t-argument"]} for name in containers]
    api.apply(new_object("v1", "Pod", name, NAMESPACE, labels, COPIES, spec={"nodeName": "first", "containers": entries}))
    statuses = [{"name": name, "image": "none", "imageID": "", "ready": True, "restartCount": 0} for name in containers]
    crash = {"terminated": {"exitCode": 1, "reason": "Error", "message": "s3cr3t-termination"}}
    statuses[-1] |= {"ready": False, "restartCount": 3, "lastState": crash, "state": {"waiting": {"reason": "CrashLoopBackOff"}}}
    api.patch("Pod", name, NAMESPACE, status={"phase": "Running", "containerStatuses": statuses})


def event(name, message, kind, subject, namespace=NAMESPACE, **reference):
    reference |= {"kind": kind, "name": subject, "namespace": namespace}
    return new_object("v1", "Event", name, namespace, message=message, involvedObject=reference)


def test_archive_contains_only_what_is_ours_and_harmless(control_plane, tmp_path):
    api = control_plane.api
    control_plane.install_crds()
    start_kubelet(control_plane)
    api.patch("Node", "first", metadata={"annotations": {"k3s.io/node-env": "s3cr3t-node"}})
    for kind, name in ("Deployment", "controller"), ("DaemonSet", "speaker"):
        api.apply(workload(kind, name, {"app": "metallb", "component": name}, NAMESPACE))
    create_pod(api, "speaker-first", {"app": "metallb", "component": "speaker"}, "speaker", "mesh")
    create_pod(api, "neighbor", {"app": "database"}, "main")
    peer = metallb_object("BGPPeer", "router", myASN=64512, peerASN=64513, peerAddress="192.0.2.1", password="s3cr3t-peer")
    peer["metadata"]["annotations"] = COPIES
    hook = metallb_object("L2Advertisement", "hook", extensions={"floatingIPHook": {"url": URL.replace("user:s3cr3t-user@", "")}})
    annotations = COPIES | {"metallb.io/address-pool": "visible\nforged", "metallb.io/allow-shared-ip": HOSTILE}
    spec = {"type": "LoadBalancer", "ports": [{"port": 8765}]}
    raw = {"raw": {"rawConfig": "key chain a\n key 1\n  key-string s3cr3t-raw"}}
    api.apply(
        peer,
        hook,
        new_object(
            "metallb.io/v1beta1", "ConfigurationState", "controller", NAMESPACE, {"metallb.io/component-type": "controller"}
        ),
        new_object("frrk8s.metallb.io/v1beta1", "FRRConfiguration", "raw", NAMESPACE, spec=raw),
        new_object("v1", "Service", "web", None, {"token": "s3cr3t-label"}, annotations, spec=spec),
        new_object("v1", "ConfigMap", "neighbor", NAMESPACE, data={"token": "s3cr3t-data"}),
        new_object("v1", "ConfigMap", "config", NAMESPACE, data={"config": "peers: [\npassword s3cr3t-legacy"}),
        event("service", f"our event: {URL} {HOSTILE}", "Service", "web", "default"),
        event("speaker", "our Pod's event", "Pod", "speaker-first", fieldPath="spec.containers{speaker}"),
        event("sidecar", "s3cr3t-probe", "Pod", "speaker-first", fieldPath="spec.containers{mesh}"),
        event("neighbor", "s3cr3t-event", "Pod", "neighbor"),
    )
    problem = {"severity": "Error", "reason": "InvalidExtension", "message": INVALID_URL}
    api.patch("ConfigurationState", "controller", status={"result": "Invalid", "problems": [problem]})

    run("metallb gather --output-file case.tar", cwd=tmp_path)
    with tarfile.open(tmp_path / "case.tar") as archive:
        files = {member.name.partition("/")[2]: archive.extractfile(member).read().decode() for member in archive}
    found = {name: re.findall(rf"s3cr3t-\w+|{re.escape(COMPRESSED)}|[\x1b\x9b\u202e]", text) for name, text in files.items()}
    for name, text in files.items():
        found[name] += re.findall(r"(?m)^ *forged", text)
    assert not {name: sorted(set(markers)) for name, markers in found.items() if markers}
    for name, text in [
        ("objects/services.yaml", "port: 8765"),
        ("objects/services.yaml", "metallb.io/address-pool: visible"),
        ("objects/events.yaml", "our event: https://hook.example/"),
        ("objects/events.yaml", "our Pod's event"),
        ("objects/bgppeers.yaml", "password: (removed)"),
        ("objects/pods.yaml", "name: mesh"),
        ("logs/speaker-first/speaker.log", "our log"),
        ("problems.txt", "is not a valid hook URL"),
    ]:
        assert text in files[name]
