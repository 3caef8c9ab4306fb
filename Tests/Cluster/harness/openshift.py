"""Stands in for OpenShift on a lab: CRDs without schemas for its APIs, and a webhook that assigns users to Pods.

SCCAdmissionTests checks the Pod templates against a complete model of OpenShift's admission.
"""

import base64
import contextlib
import http.server
import json
import socketserver
import ssl
import threading

import yaml

from harness import NAMESPACE, ROOT
from harness.api import new_object, schemaless_crd
from harness.commands import run

ASSIGNED_UID = 1000680000
REQUIRED_SCC = "openshift.io/required-scc"


class _Admission(http.server.BaseHTTPRequestHandler):
    """Like the SCC `restricted-v2`, sets the user and the group of a Pod that specifies none."""

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        context = request["object"]["spec"]["securityContext"]
        if request["object"]["metadata"].get("annotations", {}).get(REQUIRED_SCC) == "restricted-v2":
            context = {"runAsUser": ASSIGNED_UID, "fsGroup": ASSIGNED_UID} | context
        patch = _encoded(json.dumps([{"op": "add", "path": "/spec/securityContext", "value": context}]))
        review["response"] = {"uid": request["uid"], "allowed": True, "patchType": "JSONPatch", "patch": patch}
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(review).encode())


def _encoded(text):
    return base64.b64encode(text.encode()).decode()


@contextlib.contextmanager
def simulated_openshift(lab, directory):
    """Runs the webhook on the client, and yields the shipped OpenShift manifest together with the platform's objects."""
    address = lab.host_address("client")
    names = f"-subj /CN=admission -addext subjectAltName=IP:{address}"
    run(f"openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt {names}", cwd=directory)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(directory / "tls.crt", directory / "tls.key")
    files = {name: _encoded((directory / name).read_text()) for name in ("tls.crt", "tls.key")}
    webhook = {
        "name": "users.security.openshift.io",
        "clientConfig": {"url": f"https://{address}:8443/", "caBundle": files["tls.crt"]},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}],
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": NAMESPACE}},
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
    }
    platform = [
        # The operator detects OpenShift by this group.
        schemaless_crd("route.openshift.io/v1", "Route"),
        schemaless_crd("security.openshift.io/v1", "SecurityContextConstraints", "Cluster"),
        new_object("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration", "openshift", webhooks=[webhook]),
    ]
    shipped = (ROOT / "bundle/metallb-operator-openshift.yaml").read_text()
    # OpenShift's service CA would issue the certificates for the metrics.
    secrets = [new_object("v1", "Secret", f"{name}-certs-secret", NAMESPACE, data=files) for name in ("controller", "speaker")]
    # HTTPServer would look up the name of the address, and the lab has no DNS server.
    with socketserver.ThreadingTCPServer((address, 8443), _Admission) as server:
        server.daemon_threads = True
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever).start()
        try:
            yield "\n---\n".join([yaml.safe_dump_all(platform), shipped, yaml.safe_dump_all(secrets)])
        finally:
            server.shutdown()
