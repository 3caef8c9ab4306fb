"""Causes each kind of DNS, TCP, TLS, proxy and authentication failure, and checks that metallb names the cause.

kubectl runs with the same settings. Its message proves that a case fails for the intended reason.
"""

import concurrent.futures
import dataclasses
import http.client
import itertools
import json
import logging
import os
import re
import socket
import socketserver
import ssl
import struct
import subprocess
import threading
import time

import pytest

from diagnosis.test_kubectl_connection import CERTIFICATE, CERTIFICATES, PLUGIN, ProxyHandler, plugin, serve
from harness.commands import Background, run
from harness.waiting import wait_until

# Before OpenSSL 3.4, only "openssl ca" can set the dates of a certificate.
INVALID_CERTIFICATES = r"""
names="-addext subjectAltName=IP:127.0.0.1"
printf '[ca]\ndefault_ca=ca\ndatabase=index\nrand_serial=yes\ndefault_md=sha256\ncopy_extensions=copy\npolicy=any\n[any]\nCN=supplied\n' >ca.conf
touch index
dated() {
    openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$1 -keyout $1.key -out request "${@:5}"
    openssl ca -batch -notext -config ca.conf -outdir . $4 -in request -out $1.crt -startdate ${2}0101000000Z -enddate ${3}0101000000Z
}
dated expired 2020 2021 "-cert ca.crt -keyfile ca.key" $names
dated future 2090 2091 "-cert ca.crt -keyfile ca.key" $names
dated expired-ca 2020 2021 "-selfsign -keyfile expired-ca.key" -addext basicConstraints=CA:TRUE
new orphan -CA expired-ca.crt -CAkey expired-ca.key $names
new self-signed $names
new recreated-ca -subj /CN=ca
issue client-only $names -addext extendedKeyUsage=clientAuth
issue elsewhere -addext subjectAltName=DNS:elsewhere.test,IP:192.0.2.9
for key in "p521 ec -pkeyopt ec_paramgen_curve:P-521" "ed25519 ed25519"; do
    set -- $key
    openssl req -x509 -newkey "${@:2}" -nodes -subj /CN=$1 -keyout $1.key -out $1.crt -CA ca.crt -CAkey ca.key $names
done
# server_of CA [OPTION...] issues CA-server.crt.
server_of() { new $1-server -CA $1.crt -CAkey $1.key -addext basicConstraints=CA:FALSE $names "${@:2}"; }
# intermediate NAME PARENT [OPTION...]
intermediate() { new $1 -CA $2.crt -CAkey $2.key "${@:3}"; server_of $1; }
intermediate cluster ca
intermediate sibling ca
intermediate namesake ca -subj /CN=cluster
intermediate sub cluster
cat sub.crt >>sub-server.crt
intermediate last ca -addext basicConstraints=CA:TRUE,pathlen:0
intermediate too-deep last
cat too-deep.crt >>too-deep-server.crt
intermediate no-ca ca -addext basicConstraints=CA:FALSE
intermediate client-ca ca -addext extendedKeyUsage=clientAuth
intermediate confined ca -addext "nameConstraints=critical,permitted;IP:192.0.2.0/255.255.255.0"
intermediate local ca -addext "nameConstraints=critical,permitted;IP:127.0.0.0/255.0.0.0"
intermediate weak ca
server_of weak -sha1
dated old 2020 2021 "-cert ca.crt -keyfile ca.key" -addext basicConstraints=CA:TRUE
server_of old
dated stale 2020 2021 "-cert cluster.crt -keyfile cluster.key" -addext basicConstraints=CA:TRUE
server_of stale
openssl req -x509 -key stale.key -subj /CN=stale -CA cluster.crt -CAkey cluster.key | cat stale-server.crt - >renewed-server.crt
cat stale.crt >>stale-server.crt
new misnamed -CA cluster.crt -CAkey cluster.key -addext subjectAltName=DNS:elsewhere.test
cat sibling.crt ca.crt >>sibling-server.crt
cat other-ca.crt old.crt cluster.crt >mixed.crt
# Each bundle lists an expired root before a certificate that makes its key valid again.
openssl req -x509 -key expired-ca.key -subj /CN=expired-ca | cat expired-ca.crt - >renewed-root.crt
cat expired-ca.crt ca.crt >cross-signing-root.crt
openssl req -x509 -key expired-ca.key -subj /CN=expired-ca -CA ca.crt -CAkey ca.key | cat orphan.crt - >cross-signed.crt
cp orphan.key cross-signed.key
dated future-ca 2090 2091 "-selfsign -keyfile future-ca.key" -addext basicConstraints=CA:TRUE
server_of future-ca
openssl req -x509 -key future-ca.key -subj /CN=future-ca | cat future-ca.crt - >early-root.crt
"""
DNS_SERVER = "127.0.53.1"
DROP = "ip link set lo up; nft 'add table t; add chain t c { type filter hook input priority 0; policy drop; }'"


def reply(status, body=""):
    def handle(self):
        self.rfile.readline()
        http.client.parse_headers(self.rfile)
        self.wfile.write(f"HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        self.rfile.read()

    return handle


def closing_slowly(then):
    """Responds to requests. Of the connections that the client closes without a request, all but the first take a second."""
    unused = itertools.count()

    def handle(self):
        if self.rfile.peek(1):
            then(self)
        elif next(unused):
            time.sleep(1)

    return handle


def send(*messages):
    def handle(self):
        for message in messages:
            self.request.recv(65536)
            self.wfile.write(message)

    return handle


def stay_silent(self):
    self.rfile.read()


def reset(self):
    self.request.recv(65536)
    self.request.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    os.close(self.request.detach())


def tls(
    certificate="server", then=reply("500 Request Received"), client_ca=None, version=ssl.TLSVersion.TLSv1_3, ciphers="DEFAULT"
):
    def handle(self):
        files = self.server.files
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.set_ciphers(f"{ciphers}:@SECLEVEL=0")
        context.load_cert_chain(files / f"{certificate}.crt", files / f"{certificate}.key")
        context.maximum_version = version
        if client_ca:
            context.load_verify_locations(files / f"{client_ca}.crt")
            context.verify_mode = ssl.CERT_REQUIRED
        try:
            connection = context.wrap_socket(self.request.dup(), server_side=True)
        except ssl.SSLError:
            # Closing a socket with unread data sends a reset, which can overtake the alert.
            return stay_silent(self)
        with connection:
            handler(then)(connection, self.client_address, self.server)

    return handle


def handler(handle):
    return type("Handler", (socketserver.StreamRequestHandler,), {"handle": handle})


class DNSHandler(socketserver.BaseRequestHandler):
    def handle(self):
        query, connection = self.request
        code = 2 if b"servfail" in query else 3
        question = query[12 : query.index(0, 12) + 5]
        connection.sendto(query[:2] + struct.pack("!5H", 0x8180 + code, 1, 0, 0, 0) + question, self.client_address)


@dataclasses.dataclass
class Case:
    """A failure, with a regular expression for each client's message."""

    name: str
    kubectl: str
    metallb: str
    server: object = tls()
    url: str = "https://127.0.0.1:{port}"
    ca: str | None = "ca.crt"
    server_name: str | None = None
    user: dict | None = None
    proxy: object = None
    proxy_url: str | None = None
    # Commands that prepare an empty network namespace for the client.
    network: str | None = None
    is_timeout: bool = False

    def pattern(self, client):
        if client == "kubectl":
            return self.kubectl
        # A component's request can reach its deadline before the stalled step is known.
        may_omit_step = client != "status" and "timeout" in self.metallb
        return f"{self.metallb}|while connecting to" if may_omit_step else self.metallb


def http_proxy(handle):
    return {"proxy": handle, "proxy_url": "http://u:s3cret@{proxy}"}


def socks_proxy(handle):
    return {"proxy": handle, "proxy_url": "socks5://{proxy}"}


RECEIVED = reply("502 Bad", "request received")


def accepted(name, certificate, ca="ca.crt", then=RECEIVED, **options):
    """A connection that works, which the server's own error message proves."""
    return Case(name, "request received", "request received", tls(certificate, then, **options), ca=ca)


TLS_1_2 = ssl.TLSVersion.TLSv1_2
UNAUTHORIZED = json.dumps(
    {"apiVersion": "v1", "kind": "Status", "status": "Failure", "message": "Unauthorized", "reason": "Unauthorized", "code": 401}
)
EXPIRED_USER = {"client-certificate": "expired.crt", "client-key": "expired.key"}
TIMEOUT = "[Tt]imeout|deadline exceeded"
UNKNOWN_CA = 'signed by an unknown authority, "ca"'
EXPIRED = 'certificate "expired" has expired.*until 2021-01-01T00:00:00Z'
DNS_FAILURE = "the DNS server failed or did not respond"
CASES = [
    # DNS
    Case("NXDOMAIN", "no such host", "api.test: no such host", url="https://api.test"),
    Case("SERVFAIL", "server misbehaving", f"servfail.test: {DNS_FAILURE}", url="https://servfail.test"),
    Case(
        "DNS server down",
        "refused",
        f"api.test: {DNS_FAILURE}",
        url="https://api.test",
        network="ip link set lo up",
    ),
    Case("DNS timeout", TIMEOUT, f"DNS lookup timeout|{DNS_FAILURE}", url="https://api.test", network=DROP, is_timeout=True),
    # TCP
    Case("refused", "refused", "connection refused", url="https://127.0.0.1:1"),
    Case("refused by name", "refused", "127.0.0.1: connection refused", url="https://localhost:1"),
    Case("no network", "network is unreachable", "network is unreachable", url="https://192.0.2.1", network="true"),
    Case("no route", "no route to host", "no route to host", url="https://192.0.2.1", network="ip route add unreachable default"),
    Case("TCP timeout", TIMEOUT, "TCP handshake timeout", network=DROP, is_timeout=True),
    Case("reset", "connection reset", "connection reset", reset),
    Case("closed during the handshake", "EOF", "handshake failed: the peer closed the connection", send(b"")),
    Case("closed after the request", "EOF|reset|broken pipe", "closed", tls(then=send(b""))),
    Case("response timeout", TIMEOUT, "no response within", tls(then=stay_silent), is_timeout=True),
    # TLS
    Case("handshake timeout", "TLS handshake timeout", "TLS handshake timeout", stay_silent, is_timeout=True),
    Case("plain HTTP", "HTTP response to HTTPS client", "does not use TLS", send(b"HTTP/1.1 400 Bad Request\r\n\r\n")),
    Case("SSH", "does not look like a TLS handshake", "does not use TLS", send(b"SSH-2.0-OpenSSH_9.2\r\n")),
    Case("no shared cipher", "handshake failure", "handshake failure", tls(version=TLS_1_2, ciphers="AESCCM")),
    Case("unknown CA", "unknown authority", UNKNOWN_CA, ca="other-ca.crt"),
    Case("no CA", "unknown authority", UNKNOWN_CA, ca=None),
    Case("recreated CA", "unknown authority.*candidate", f"{UNKNOWN_CA}.*different key", ca="recreated-ca.crt"),
    Case("self-signed", "unknown authority", 'unknown authority, "self-signed"', tls("self-signed")),
    Case("expired", "is after 2021-01-01", EXPIRED, tls("expired")),
    Case("expired with TLS 1.2", "is after 2021-01-01", EXPIRED, tls("expired", version=TLS_1_2)),
    Case("not yet valid", "is before 2090-01-01", "not yet valid.*from 2090-01-01T00:00:00Z", tls("future")),
    Case("expired CA", "is after 2021-01-01", '"expired-ca" has expired.*2021-01-01', tls("orphan"), ca="expired-ca.crt"),
    Case("wrong key usage", "incompatible key usage", "certificate purpose", tls("client-only")),
    Case("wrong address", "192.0.2.9, not 127.0.0.1", "match 127.0.0.1: .*elsewhere.test, 192.0.2.9", tls("elsewhere")),
    Case(
        "wrong name",
        "elsewhere.test, not api.test",
        "match api.test: .*elsewhere.test",
        tls("elsewhere"),
        server_name="api.test",
    ),
    Case("no names", "any IP SANs", "no subject alternative names", tls("jane")),
    Case("invalid CA file", "unable to load root certificates", "invalid certificate authority", ca="token"),
    Case("missing CA file", "missing.*no such file", "missing: [Nn]o such file", ca="missing"),
    # Keys and trust anchors that BoringSSL does not accept by default
    *[accepted(f"{key} key", key) for key in ["p521", "ed25519"]],
    *[accepted(f"{key} key with TLS 1.2", key, version=TLS_1_2) for key in ["p521", "ed25519"]],
    accepted("intermediate CA in a mixed bundle", "cluster-server", "mixed.crt"),
    accepted("intermediate CA above a presented one", "sub-server", "cluster.crt"),
    accepted("a presented intermediate CA and slow closes", "sub-server", "cluster.crt", then=closing_slowly(RECEIVED)),
    accepted("intermediate CA with name constraints", "local-server", "local.crt"),
    accepted("expired root before its renewal", "orphan", "renewed-root.crt"),
    accepted("an expired root before its cross-signer", "cross-signed", "cross-signing-root.crt"),
    accepted("a future root before the current one", "future-ca-server", "early-root.crt"),
    accepted("pinned server certificate", "server", "server.crt"),
    *[
        Case(f"intermediate CA and {name}", kubectl, metallb, tls(certificate), ca=f"{ca}.crt")
        for name, ca, certificate, kubectl, metallb in [
            ("its sibling", "cluster", "sibling-server", "unknown authority", "unknown authority"),
            ("its namesake", "cluster", "namesake-server", "unknown authority", "unknown authority.*different key"),
            ("a self-signed server", "cluster", "self-signed", "unknown authority", "unknown authority"),
            ("another name", "cluster", "misnamed", "any IP SANs", "does not match 127.0.0.1"),
            ("its expiry", "old", "old-server", "is after 2021-01-01", '"old" has expired'),
            ("its path length", "last", "too-deep-server", "path length", "path length"),
            ("no CA flag", "no-ca", "no-ca-server", "cannot sign", '"no-ca" is invalid'),
            ("its key usage", "client-ca", "client-ca-server", "incompatible key usage", "certificate purpose"),
            ("its name constraints", "confined", "confined-server", "not permitted", "permitted subtree"),
            ("SHA-1", "weak", "weak-server", "insecure algorithm", "too weak"),
        ]
    ],
    # Proxies
    Case("proxy refused", "refused", "proxy 127.0.0.1:1.*connection refused", proxy_url="http://127.0.0.1:1"),
    Case("proxy NXDOMAIN", "proxy.test.*no such host", "proxy.test: no such host", proxy_url="http://proxy.test"),
    *[
        Case(f"proxy {status[:3]}", status[4:], f"the proxy responded with {status}", **http_proxy(reply(status)))
        for status in ["403 Forbidden", "502 Bad Gateway"]
    ],
    Case(
        "proxy 407",
        "Proxy Authentication",
        "proxy authentication required",
        **http_proxy(reply("407 Proxy Authentication Required")),
    ),
    Case("proxy timeout", TIMEOUT, "proxy handshake timeout", **http_proxy(stay_silent), is_timeout=True),
    Case("expired behind a proxy", "is after 2021-01-01", EXPIRED, tls("expired"), **http_proxy(ProxyHandler.handle)),
    Case("expired behind SOCKS", "is after 2021-01-01", EXPIRED, tls("expired"), **socks_proxy(ProxyHandler.handle)),
    *[
        Case(f"SOCKS {text}", text, f"SOCKS proxy.*{text}", **socks_proxy(send(b"\5\0", bytes([5, code, 0, 1, *bytes(6)]))))
        for code, text in [(2, "not allowed"), (4, "host unreachable"), (5, "refused")]
    ],
    Case(
        "SOCKS authentication",
        "no acceptable authentication",
        "SOCKS proxy requires authentication",
        **socks_proxy(send(b"\5\xff")),
    ),
    Case(
        "load balancer 502",
        "no healthy upstream",
        "no healthy upstream",
        tls(then=reply("502 Bad Gateway", "no healthy upstream")),
    ),
    # Authentication
    Case("no client certificate", "certificate required", "requires a client certificate", tls(client_ca="ca")),
    Case(
        "unknown client CA",
        "unknown certificate authority",
        "rejected our certificate: unknown CA",
        tls(client_ca="other-ca"),
        user=CERTIFICATE,
    ),
    Case(
        "expired client certificate",
        "expired certificate",
        "rejected our certificate: certificate expired",
        tls(client_ca="ca", version=TLS_1_2),
        user=EXPIRED_USER,
    ),
    Case(
        "wrong client key",
        "private key does not match",
        "private key .* does not match",
        user=CERTIFICATE | {"client-key": "ca.key"},
    ),
    Case("invalid client key", "PEM data in key", "invalid client key", user=CERTIFICATE | {"client-key": "token"}),
    Case(
        "invalid client certificate",
        "PEM data in certificate",
        "invalid client certificate",
        user=CERTIFICATE | {"client-certificate": "token"},
    ),
    Case(
        "401",
        "Unauthorized|logged in",
        "401 Unauthorized: the credentials are",
        tls(then=reply("401 Unauthorized", UNAUTHORIZED)),
    ),
    Case("missing token file", "missing: no such file", "missing: [Nn]o such file", user={"tokenFile": "missing"}),
    Case("missing plugin", "missing not found", "plugin missing: command not found", user=plugin(command="missing")),
    Case("plugin not executable", "permission denied", "token: the command is not executable", user=plugin(command="./token")),
    Case("plugin fails", "exit code 3", "exited with status 3", user=plugin(env={"EXIT": 3})),
    Case("plugin prints text", "decoding stdout", "not valid JSON", user=plugin(command="echo", args=["s3cret"])),
    Case("plugin without a token", "didn't return a token", "neither a token", user=plugin({"token": ""})),
]
# The names of the cases that run for every change.
SAMPLE = re.compile(
    "^(NXDOMAIN|SERVFAIL|plain|unknown|recreated|expired|not yet|wrong|proxy 502|SOCKS refused|401|p521 key$)|presented|sibling|expiry"
)
CLIENTS = {
    "kubectl": "kubectl get --raw /version --request-timeout 12s",
    "status": "metallb status $STATUS_FLAGS",
    "controller": "metallb controller --namespace metallb-system --port 0 --webhook-mode disabled",
    "speaker": "metallb speaker --namespace metallb-system --port 0 --health-probe-port 17473 --node-name node-1",
}


@pytest.fixture(scope="module")
def files(isolation, tmp_path_factory):
    directory = tmp_path_factory.mktemp("credentials")
    run(CERTIFICATES + INVALID_CERTIFICATES, cwd=directory)
    (directory / "plugin").write_text(PLUGIN)
    (directory / "plugin").chmod(0o755)
    (directory / "resolv.conf").write_text(f"nameserver {DNS_SERVER}\n")
    with socketserver.UDPServer((DNS_SERVER, 53), DNSHandler) as server:
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        yield directory
        server.shutdown()


def output(command, expected, case, files):
    """Runs a client until it exits or prints the expected message, and returns its output."""
    script = f"mount --bind resolv.conf /etc/resolv.conf; {case.network or 'true'}; exec {command}"
    words = ["unshare", "--mount", *(["--net"] if case.network else []), "sh", "-ec", script]
    variables = {"PATH": os.environ["PATH"], "KUBECONFIG": files / "config"}
    # A generous timeout keeps a busy machine from failing a case.
    variables["STATUS_FLAGS"] = "" if case.is_timeout else "--request-timeout 1m"
    text = ""
    with subprocess.Popen(
        words, cwd=files, env=variables, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as process:
        deadline = threading.Timer(60, process.kill)
        deadline.start()
        for line in process.stdout:
            text += line.replace('\\"', '"')
            if re.search(expected, text):
                break
        deadline.cancel()
        process.kill()
    logging.info("%s: %s", command, text)
    return text


@pytest.mark.ci
@pytest.mark.parametrize(
    "case", [pytest.param(case, id=case.name, marks=() if SAMPLE.search(case.name) else pytest.mark.release) for case in CASES]
)
def test_error_names_the_cause(case, files):
    with (
        serve("127.0.0.1", handler(case.server), files=files) as server,
        serve("127.0.0.2", handler(case.proxy), record=lambda *_: None, target=server) as proxy,
        concurrent.futures.ThreadPoolExecutor() as pool,
    ):
        cluster = {
            "server": case.url.format(port=server[1]),
            "certificate-authority": case.ca,
            "tls-server-name": case.server_name,
            "proxy-url": case.proxy_url and case.proxy_url.format(proxy=f"{proxy[0]}:{proxy[1]}"),
        }
        entries = {"cluster": cluster, "user": case.user or {"token": "s3cret"}, "context": {"cluster": "main", "user": "main"}}
        config = {f"{kind}s": [{"name": "main", kind: entry}] for kind, entry in entries.items()}
        (files / "config").write_text(json.dumps(config | {"current-context": "main"}))
        outputs = {name: pool.submit(output, command, case.pattern(name), case, files) for name, command in CLIENTS.items()}
    for name in CLIENTS:
        text = outputs[name].result()
        assert re.search(case.pattern(name), text), name
        assert name == "kubectl" or not re.search("s3cret|NIO|unknown error", text), name


def start_controller(files, port, authority):
    entries = {"cluster": {"server": f"https://127.0.0.1:{port}", "certificate-authority": authority}}
    entries["context"] = {"cluster": "main"}
    config = {f"{kind}s": [{"name": "main", kind: entry}] for kind, entry in entries.items()}
    (files / "config").write_text(json.dumps(config | {"current-context": "main"}))
    return Background(CLIENTS["controller"], env={"KUBECONFIG": files / "config"})


@pytest.mark.ci
def test_a_running_component_accepts_a_renewed_intermediate_ca(files):
    with serve("127.0.0.1", handler(tls("stale-server", reply("502 Bad", "request received"))), files=files) as (_, port):
        with start_controller(files, port, "cluster.crt") as controller:
            controller.wait_for_output("has expired")
            (files / "renewed-server.crt").replace(files / "stale-server.crt")
            controller.wait_for_output("request received", timeout=30)


@pytest.mark.release
def test_a_running_component_connects_after_the_first_of_two_roots_has_expired(files):
    expiry = int(time.time()) + 10
    script = """
        openssl req -new -key ca.key -subj /CN=ca -out request -addext basicConstraints=CA:TRUE
        openssl ca -batch -notext -config ca.conf -outdir . -selfsign -keyfile ca.key -in request -out expiring.crt -enddate $END
        cat ca.crt >>expiring.crt"""
    run(script, cwd=files, env={"END": time.strftime("%Y%m%d%H%M%SZ", time.gmtime(expiry))})
    request_times = []

    def record(self):
        if self.rfile.peek(1):
            request_times.append(time.time())
            RECEIVED(self)

    with serve("127.0.0.1", handler(tls(then=record)), files=files) as (_, port):
        with start_controller(files, port, "expiring.crt") as controller:
            wait_until(lambda: max(request_times, default=0) > expiry + 1, "a request arrives after the expiry", 90)
            assert request_times[0] < expiry
            assert "expired" not in controller.output
