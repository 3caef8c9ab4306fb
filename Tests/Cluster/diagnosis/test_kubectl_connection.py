"""Checks that metallb connects as kubectl does, for each kubeconfig field, connection flag and environment variable.

Both commands run with the same settings against a server and a proxy that record what they receive. A case passes if
the two records are equal and contain the expected text.
"""

import base64
import concurrent.futures
import contextlib
import dataclasses
import http.client
import http.server
import json
import logging
import os
import pathlib
import re
import select
import shutil
import socket
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import time

import pytest

from harness.commands import run

VERSION = "client.authentication.k8s.io/v1"
NO_REQUEST = '"requests": []'
# Longer than the default request timeout of metallb.
DELAY_SECONDS = 6
PLUGIN = """#!/bin/sh
echo 'Open the sign-in page' >&2
[ ! -t 0 ] || read -r typed
info=$(echo "$KUBERNETES_EXEC_INFO")
printf '{"info": %s, "arguments": "%s", "typed": "%s"}\\n' "$info" "$*" "$typed" >>runs
sleep ${DELAY:-0}
printf '{"apiVersion": "%s", "kind": "ExecCredential", "status": %s}' "$VERSION" "$STATUS"
exit ${EXIT:-0}
"""
CERTIFICATES = """
new() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name -keyout $name.key -out $name.crt "$@"; }
issue() { new "$@" -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE; }
new ca
new other-ca
issue jane
issue server -addext subjectAltName=IP:127.0.0.1,IP:192.0.2.1,DNS:api.test
mkdir roots
cp ca.crt ca.key roots
cp ca.crt roots/duplicate.crt
echo from-file >token
"""


@dataclasses.dataclass
class Case:
    """Changes to a working kubeconfig. @PORT is the server's port, @PROXY the proxy's address, and @BASE64 or @PEM a file."""

    name: str
    expected: str
    cluster: dict | None = None
    user: dict | None = None
    context: str = "main"
    flags: str = ""
    env: dict | None = None
    has_terminal: bool = False
    uses_tls: bool = True
    # A generous timeout keeps a busy machine from failing a case.
    timeout_flag: str = "--request-timeout 1m"


def plugin(status=None, version=VERSION, env=None, **fields):
    variables = {"VERSION": version, "STATUS": json.dumps(status or {"token": "from-plugin"}), **(env or {})}
    entries = [{"name": name, "value": str(value)} for name, value in variables.items()]
    return {"exec": {"apiVersion": version, "command": "./plugin", "interactiveMode": "IfAvailable", "env": entries} | fields}


def oidc(expiry):
    claims = base64.urlsafe_b64encode(json.dumps({"exp": expiry}).encode()).decode().rstrip("=")
    config = {"idp-issuer-url": "https://127.0.0.1:1", "client-id": "c", "id-token": f"e30.{claims}.c2ln"}
    return {"auth-provider": {"name": "oidc", "config": config}}


NO_CA = {"certificate-authority": None}
OTHER_CA = {**NO_CA, "certificate-authority-data": "@BASE64(other-ca.crt)"}
CERTIFICATE = {"client-certificate": "jane.crt", "client-key": "jane.key"}
CERTIFICATE_DATA = {"client-certificate-data": "@BASE64(jane.crt)", "client-key-data": "@BASE64(jane.key)"}
ISSUED = {"clientCertificateData": "@PEM(jane.crt)", "clientKeyData": "@PEM(jane.key)", "token": ""}
EXTRA = {"example.com/scope": ["x", "y"]}
IMPERSONATION = {"token": "t", "as": "bob", "as-uid": "7", "as-groups": ["a", "b"], "as-user-extra": EXTRA}
INFORMATION = {
    "tls-server-name": "api.test",
    "disable-compression": True,
    "proxy-url": "http://@PROXY",
    "extensions": [{"name": "client.authentication.k8s.io/exec", "extension": {"audience": "shop"}}],
}
# Linux connects 0.0.0.0 to the loopback interface, but the proxy rules do not treat it as a loopback address.
REMOTE = {"server": "https://0.0.0.0:@PORT", "tls-server-name": "api.test"}
PROXY = {"HTTPS_PROXY": "http://@PROXY"}
UNUSED_PROXY = {"HTTPS_PROXY": "http://127.0.0.1:1", "NO_PROXY": "*"}
CONNECTION_FLAGS = "-s https://127.0.0.1:@PORT --token flag --certificate-authority .kube/ca.crt"
DIRECT = '"proxy": []'
CASES = [
    Case("slow sign-in", "from-plugin", user=plugin(env={"DELAY": DELAY_SECONDS}), timeout_flag=""),
    Case("--request-timeout 0", "Bearer", timeout_flag="--request-timeout 0"),
    Case("--request-timeout", "Bearer slow", flags="--token slow"),
    # Files and entries
    Case("~/.kube/config", "Bearer main"),
    Case("namespace", '"namespaces": ["team"]'),
    Case("--namespace", '"namespaces": ["shop"]', flags="--namespace shop"),
    Case("KUBECONFIG", "Bearer merged", env={"KUBECONFIG": "missing::partial:.kube/config"}),
    Case("--kubeconfig", "Bearer main", flags="--kubeconfig .kube/config", env={"KUBECONFIG": "partial"}),
    Case("--context", "Bearer second", flags="--context second"),
    Case("--cluster and --user", "/second", flags="--cluster second --user second", context=""),
    *[Case(f"unknown {flag}", NO_REQUEST, flags=f"--{flag} missing") for flag in ["kubeconfig", "context", "cluster", "user"]],
    Case("flags only", "Bearer flag", env={"KUBECONFIG": "missing"}, flags=CONNECTION_FLAGS),
    # Server and TLS
    Case("server with a path", "/k8s/c-1", cluster={"server": "https://127.0.0.1:@PORT/k8s/c-1/"}),
    Case("--server", "/flag", cluster={"tls-server-name": "api.test"}, flags="--server https://127.0.0.1:@PORT/flag"),
    Case("server without TLS", '"headers": []', flags="--server http://127.0.0.1:@PORT", uses_tls=False),
    Case("server without a scheme", '"headers": []', flags="--kubeconfig /dev/null --server 127.0.0.1:@PORT", uses_tls=False),
    Case("certificate-authority-data", "Bearer", cluster={**NO_CA, "certificate-authority-data": "@BASE64(ca.crt)"}),
    Case("wrong CA", NO_REQUEST, cluster=OTHER_CA, env={"SSL_CERT_FILE": ".kube/ca.crt"}),
    Case("no CA", NO_REQUEST, cluster=NO_CA),
    Case("SSL_CERT_FILE", "Bearer", cluster=NO_CA, env={"SSL_CERT_FILE": ".kube/ca.crt"}),
    Case("SSL_CERT_DIR", "Bearer", cluster=NO_CA, env={"SSL_CERT_DIR": "missing:.kube/roots"}),
    Case("--certificate-authority", "Bearer", cluster=OTHER_CA, flags="--certificate-authority .kube/ca.crt"),
    Case("insecure-skip-tls-verify", "Bearer", cluster={**NO_CA, "insecure-skip-tls-verify": True}),
    Case("insecure-skip-tls-verify with a CA", NO_REQUEST, cluster={"insecure-skip-tls-verify": True}),
    Case("--insecure-skip-tls-verify", "Bearer", cluster=OTHER_CA, flags="--insecure-skip-tls-verify"),
    Case("--insecure-skip-tls-verify=true", "Bearer", cluster=OTHER_CA, flags="--insecure-skip-tls-verify=true"),
    Case("--insecure-skip-tls-verify=false", NO_REQUEST, cluster=OTHER_CA, flags="--insecure-skip-tls-verify=false"),
    Case("disable-compression", '"compression": [false]', cluster={"disable-compression": True}),
    Case("tls-server-name", "api.test", cluster={"tls-server-name": "api.test"}),
    Case("--tls-server-name", "api.test", flags="--tls-server-name api.test"),
    # Credentials
    Case("tokenFile", "from-file", user={"token": "t", "tokenFile": "token"}),
    Case("--token", "Bearer flag", flags="--token flag"),
    Case("client-certificate and token", "jane", user={**CERTIFICATE, "token": "t"}),
    Case("client-certificate-data", "jane", user=CERTIFICATE_DATA),
    Case("--client-certificate", "jane", flags="--client-certificate .kube/jane.crt --client-key .kube/jane.key"),
    Case("username", "Basic", user={"username": "u", "password": "p"}),
    Case("--username", "Basic", user=CERTIFICATE, flags="--username u --password p"),
    Case("username and token", NO_REQUEST, flags="--username u --password p"),
    Case("auth-provider", "Bearer e30.", user=oidc(2**32)),
    Case("auth-provider with an expired token", NO_REQUEST, user=oidc(1)),
    Case("as", "impersonate-extra-example.com%2fscope", user=IMPERSONATION),
    Case("--as", "eve", user=IMPERSONATION, flags="--as eve --as-uid 8 --as-group c --as-group d"),
    Case("--as-group without --as", NO_REQUEST, flags="--as-group c"),
    # Credential plugins
    Case("exec in PATH", "get-token -x", user=plugin(command="plugin", args=["get-token", "-x"])),
    Case("exec v1beta1", "from-plugin", user=plugin(version=VERSION + "beta1", interactiveMode=None)),
    Case("exec with a certificate as output", "jane", user=plugin(ISSUED)),
    Case("exec with provideClusterInfo", "audience", cluster=INFORMATION, user=plugin(provideClusterInfo=True)),
    Case("exec that fails", NO_REQUEST, user=plugin(env={"EXIT": 1}, installHint="Install the plugin")),
    Case("exec that is missing", "Install the plugin", user=plugin(command="missing", installHint="Install the plugin")),
    Case("exec with a rejected token", "Bearer rejected", user=plugin({"token": "rejected"})),
    Case("exec and --token", '"runs": []', user=plugin(), flags="--token flag"),
    Case("exec and client-certificate", '"runs": []', user={**plugin(), **CERTIFICATE}),
    Case("interactiveMode Always without a terminal", NO_REQUEST, user=plugin(interactiveMode="Always")),
    *[
        Case(f"interactiveMode {mode}", f'"typed": "{typed}"', user=plugin(interactiveMode=mode), has_terminal=True)
        for mode, typed in [("Always", "1234"), ("IfAvailable", "1234"), ("Never", "")]
    ],
    # Proxies
    *[
        Case(f"proxy-url {url} to {host}", host, cluster={"server": f"https://{host}:6443", "proxy-url": url}, env=UNUSED_PROXY)
        for url in ["http://u:p%40ss@@PROXY", "socks5://@PROXY"]
        for host in ["api.test", "192.0.2.1"]
    ],
    Case("proxy-url to a wrong name", NO_REQUEST, cluster={"server": "https://wrong.test", "proxy-url": "http://@PROXY"}),
    Case("proxy-url to a wrong address", NO_REQUEST, cluster={"server": "https://192.0.2.2", "proxy-url": "http://@PROXY"}),
    Case("HTTPS_PROXY", "CONNECT", cluster=REMOTE, env={**PROXY, "https_proxy": "http://127.0.0.1:1"}),
    Case("https_proxy without a scheme", "CONNECT", cluster=REMOTE, env={"https_proxy": "@PROXY"}),
    Case("HTTPS_PROXY and a loopback server", DIRECT, env=PROXY),
    Case("HTTP_PROXY and a TLS server", DIRECT, cluster=REMOTE, env={"HTTP_PROXY": "http://@PROXY"}),
    Case("NO_PROXY for all", DIRECT, cluster=REMOTE, env={**PROXY, "NO_PROXY": "*"}),
    Case("NO_PROXY for the network", DIRECT, cluster=REMOTE, env={**PROXY, "NO_PROXY": "a.test, 0.0.0.0/8"}),
    Case("NO_PROXY for the port", DIRECT, cluster=REMOTE, env={**PROXY, "NO_PROXY": "0.0.0.0:@PORT"}),
    Case("NO_PROXY for others", "CONNECT", cluster=REMOTE, env={**PROXY, "NO_PROXY": "0.0.0.0:1,10.0.0.0/8"}),
]
# The names of the cases that run for every change.
SAMPLE = re.compile("^(disable|slow|--as|--request|flags|exec with|interactive|HTTPS_|SSL_|wrong)|192")


class APIHandler(http.server.BaseHTTPRequestHandler):
    """Records the identity in each request, and denies the request."""

    def setup(self):
        if self.server.tls:
            self.request = self.server.tls.wrap_socket(self.request, server_side=True)
        super().setup()

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        authorization = self.headers.get("Authorization")
        if authorization == "Bearer slow":
            self.server.ready_time = self.server.ready_time or time.monotonic() + DELAY_SECONDS
            has_client_left = select.select([self.request], [], [], max(0, self.server.ready_time - time.monotonic()))[0]
            if has_client_left:
                self.server.record("requests", "abandoned")
                return
        certificate = self.server.tls and self.request.getpeercert()
        headers = sorted(f"{name.lower()}: {value}" for name, value in self.headers.items())
        identity = [header for header in headers if header.startswith(("authorization", "impersonate"))]
        url = self.headers["Host"] + re.split("/api|/version|/readyz", self.path)[0]
        self.server.record("requests", {"url": url, "subject": certificate and certificate["subject"], "headers": identity})
        self.server.record("compression", self.headers["Accept-Encoding"] == "gzip")
        is_rejected = authorization == "Bearer rejected"
        if not is_rejected and (match := re.search(r"/namespaces/(\w+)/\w+/web", self.path)):
            self.server.record("namespaces", match[1])
        self.send_response(401 if is_rejected else 403)
        self.send_header("Content-Length", "0")
        self.send_header("Connection", "close")
        self.end_headers()

    do_POST = do_GET

    def log_message(self, *_):
        pass


class ProxyHandler(socketserver.StreamRequestHandler):
    """An HTTP and SOCKS5 proxy that records the requested target, and always connects to the test's server."""

    def handle(self):
        read = self.rfile.read
        if self.rfile.peek(1)[0] == 5:
            read(read(2)[1])
            self.wfile.write(b"\5\0")
            host = socket.inet_ntoa(read(4)) if read(4)[3] == 1 else read(read(1)[0]).decode()
            self.server.record("proxy", ["SOCKS", host, int.from_bytes(read(2))])
            self.wfile.write(b"\5\0\0\1" + bytes(6))
        else:
            line = self.rfile.readline().decode().strip()
            self.server.record("proxy", [line, http.client.parse_headers(self.rfile)["Proxy-Authorization"]])
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
        with socket.create_connection(self.server.target) as target:
            peers = {target: self.request, self.request: target}
            while chunk := (source := select.select(peers, [], [])[0][0]).recv(65536):
                peers[source].sendall(chunk)


class Server(socketserver.ThreadingTCPServer):
    request_queue_size = 128
    ready_time = None

    def handle_error(self, *arguments):
        # Clients abort the handshake in the cases with a wrong certificate.
        if not isinstance(sys.exception(), (OSError, IndexError)):
            super().handle_error(*arguments)


@contextlib.contextmanager
def serve(address, handler, **attributes):
    with Server((address, 0), handler) as server:
        vars(server).update(attributes)
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        try:
            yield server.server_address
        finally:
            server.shutdown()


def kubeconfig(case, files):
    cluster = {"server": "https://127.0.0.1:@PORT", "certificate-authority": "ca.crt"}
    entries = {
        "context": [{"cluster": "main", "user": "main", "namespace": "team"}, {"cluster": "second", "user": "second"}],
        "cluster": [cluster | (case.cluster or {}), cluster | {"server": cluster["server"] + "/second"}],
        "user": [case.user or {"token": "main"}, {"token": "second"}],
    }
    config = {"apiVersion": "v1", "kind": "Config", "current-context": case.context}
    for kind, (main, second) in entries.items():
        config[f"{kind}s"] = [{"name": "main", kind: main}, {"name": "second", kind: second}]
    text = json.dumps(config)
    text = re.sub(r"@BASE64\((.*?)\)", lambda match: base64.b64encode((files / match[1]).read_bytes()).decode(), text)
    # The plugin's output is JSON within JSON, so its line breaks are escaped twice.
    return re.sub(r"@PEM\((.*?)\)", lambda match: (files / match[1]).read_text().replace("\n", r"\\n"), text)


def observe(command, case, files):
    """Runs a command, and returns its record as JSON text."""
    seen = {"requests": set(), "namespaces": set(), "names": set(), "proxy": set(), "compression": set()}

    def record(kind, value):
        seen[kind].add(json.dumps(value))

    def record_name(_, name, __):
        record("names", name)

    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=files / "ca.crt")
    tls.load_cert_chain(files / "server.crt", files / "server.key")
    tls.verify_mode = ssl.CERT_OPTIONAL
    tls.verify_flags = ssl.VERIFY_DEFAULT
    tls.sni_callback = record_name
    # The server's certificate must not contain the proxy's address.
    with (
        tempfile.TemporaryDirectory() as directory,
        serve("127.0.0.1", APIHandler, record=record, tls=case.uses_tls and tls) as server,
        serve("127.0.0.2", ProxyHandler, record=record, target=server) as proxy,
    ):
        placeholders = {"@PROXY": f"{proxy[0]}:{proxy[1]}", ":@PORT": f":{server[1]}"}

        def expand(text):
            return re.sub("|".join(placeholders), lambda match: placeholders[match[0]], text)

        home = pathlib.Path(directory)
        shutil.copytree(files, home / ".kube", copy_function=os.symlink)
        (home / ".kube/config").write_text(expand(kubeconfig(case, files)))
        (home / "partial").write_text("users: [{name: main, user: {token: merged}}]")
        variables = {name: expand(value) for name, value in (case.env or {}).items()}
        variables |= {"HOME": directory, "PATH": f"{files}:{os.environ['PATH']}"}
        words = expand(f"{command} {case.flags} {case.timeout_flag}").split()
        keyboard, terminal = os.openpty()
        os.write(keyboard, b"1234\n")
        stdin = terminal if case.has_terminal else subprocess.DEVNULL
        errors = subprocess.run(words, cwd=home, env=variables, stdin=stdin, capture_output=True, text=True, timeout=120).stderr
        logging.info("%s: %s", command, errors)
        os.close(keyboard)
        os.close(terminal)
        runs = (home / "runs").read_text().splitlines() if (home / "runs").exists() else []
    result = {kind: [json.loads(value) for value in sorted(values)] for kind, values in seen.items()}
    result["runs"] = [json.loads(line) for line in runs]
    result["messages"] = re.findall("Open the sign-in page|Install the plugin", errors)
    text = json.dumps(result, sort_keys=True)
    for placeholder, value in placeholders.items():
        text = text.replace(value, placeholder)
    return text


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    directory = tmp_path_factory.mktemp("credentials")
    run(CERTIFICATES, cwd=directory)
    (directory / "plugin").write_text(PLUGIN)
    (directory / "plugin").chmod(0o755)
    return directory


@pytest.mark.ci
@pytest.mark.parametrize(
    "case", [pytest.param(case, id=case.name, marks=() if SAMPLE.search(case.name) else pytest.mark.release) for case in CASES]
)
def test_setting_has_the_same_effect_as_in_kubectl(case, files):
    # Each command requests an object named "web" in the current namespace, without API discovery.
    commands = ["kubectl create token web", "metallb explain web --no-probe --metallb-namespace metallb-system"]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        kubectl, metallb = pool.map(lambda command: observe(command, case, files), commands)
    assert case.expected in kubectl
    assert (NO_REQUEST in kubectl) == (case.expected in (NO_REQUEST, "Install the plugin"))
    assert json.loads(metallb) == json.loads(kubectl)
