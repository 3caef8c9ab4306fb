"""Stands in for OpenShift on a lab: CRDs without schemas for its APIs, and a webhook that admits Pods.

There is no service CA, so the Pods run without their metrics certificates.
SCCAdmissionTests checks the Pod templates against a complete model of OpenShift's admission.
"""

import base64
import contextlib
import http.server
import json
import pathlib
import socketserver
import ssl
import threading
from collections.abc import Iterator

import yaml

from harness import NAMESPACE
from harness.api import new_object, schemaless_crd
from harness.commands import run
from harness.lab import Lab

ASSIGNED_UID = 1000680000
REQUIRED_SCC = "openshift.io/required-scc"
MICROSHIFT = new_object("v1", "ConfigMap", "microshift-version", "kube-public")
# OpenShift lists every SCC that it has tried, so its message is longer than an event may be.
_REJECTION = "unable to validate against any security context constraint: " + ", ".join(
    f'provider "scc-{number}": Forbidden: not usable by user or serviceaccount' for number in range(16)
)


class _Admission(http.server.BaseHTTPRequestHandler):
    """Admits a Pod on the host network if its ServiceAccount may use a suitable SCC, and other Pods like `restricted-v2`."""

    def may_use(self, scc: str, account: str) -> bool:
        api = self.server.api
        attributes = {"verb": "use", "group": "security.openshift.io", "resource": "securitycontextconstraints", "name": scc}
        spec = {
            "user": f"system:serviceaccount:{NAMESPACE}:{account}",
            "resourceAttributes": attributes | {"namespace": NAMESPACE},
        }
        exists = scc == "privileged" or bool(api.find("SecurityContextConstraints", scc))
        return exists and api.request("POST", api.path("SubjectAccessReview"), {"spec": spec})["status"]["allowed"]

    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        pod = request["object"]["spec"]
        context = pod["securityContext"]
        if pod.get("hostNetwork"):
            scc = request["object"]["metadata"].get("annotations", {}).get(REQUIRED_SCC, "privileged")
            is_allowed = self.may_use(scc, pod["serviceAccountName"])
        else:
            context = {"runAsUser": ASSIGNED_UID, "fsGroup": ASSIGNED_UID} | context
            is_allowed = context["runAsUser"] == context["fsGroup"] == ASSIGNED_UID
        patch = _encoded(json.dumps([{"op": "add", "path": "/spec/securityContext", "value": context}]))
        rejection = {"status": {"code": 403, "message": _REJECTION}}
        result = {"patchType": "JSONPatch", "patch": patch} if is_allowed else rejection
        review["response"] = {"uid": request["uid"], "allowed": is_allowed} | result
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(review).encode())


class _Server(socketserver.ThreadingTCPServer):
    """HTTPServer would look up the name of its address, and the lab has no DNS server."""

    allow_reuse_address = True
    daemon_threads = True


def _encoded(text):
    return base64.b64encode(text.encode()).decode()


@contextlib.contextmanager
def simulated_openshift(lab: Lab, directory: pathlib.Path) -> Iterator[str]:
    """Runs the webhook on the client, and yields a manifest with the platform's objects."""
    address = lab.host_address("client")
    names = f"-subj /CN=admission -addext subjectAltName=IP:{address}"
    run(f"openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt {names}", cwd=directory)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(directory / "tls.crt", directory / "tls.key")
    authority = _encoded((directory / "tls.crt").read_text())
    webhook = {
        "name": "users.security.openshift.io",
        "clientConfig": {"url": f"https://{address}:8443/", "caBundle": authority},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}],
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": NAMESPACE}},
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
    }
    use = {"apiGroups": ["security.openshift.io"], "resources": ["securitycontextconstraints"], "verbs": ["use"]}
    rules = [use | {"resourceNames": ["privileged"]}]
    platform = [
        new_object("rbac.authorization.k8s.io/v1", "ClusterRole", "system:openshift:scc:privileged", rules=rules),
        schemaless_crd("route.openshift.io/v1", "Route"),
        # The operator detects OpenShift by this group.
        schemaless_crd("security.openshift.io/v1", "SecurityContextConstraints", "Cluster"),
        new_object("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration", "openshift", webhooks=[webhook]),
    ]
    with _Server((address, 8443), _Admission) as server:
        server.api = lab.api
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever).start()
        try:
            yield yaml.safe_dump_all(platform)
        finally:
            server.shutdown()
