"""Runs samples/floating-ip/hetzner.sh against a model of the Hetzner Cloud API."""

import http.server
import json
import urllib.parse

import pytest

from diagnosis.test_kubectl_connection import serve
from harness import ROOT
from harness.commands import attempt

pytestmark = [pytest.mark.ci, pytest.mark.needs("packages:jq curl")]

# Each page has one floating IP, whose ID is the number of the page.
FLOATING_IPS = ["203.0.113.17", "2001:db8:0:1::/64"]
SERVERS = {"worker": 7, "locked": 8}


class CloudHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path, _, query = self.path.partition("?")
        parameters = dict(urllib.parse.parse_qsl(query))
        if path == "/floating_ips":
            page = int(parameters.get("page", 1))
            pagination = {"next_page": page + 1 if page < len(FLOATING_IPS) else None}
            self.respond({"floating_ips": [{"id": page, "ip": FLOATING_IPS[page - 1]}], "meta": {"pagination": pagination}})
        elif path == "/servers":
            self.respond({"servers": [{"id": id} for name, id in SERVERS.items() if name == parameters["name"]]})
        elif self.server.pending[1] == SERVERS["locked"]:
            self.respond({"action": {"id": 1, "status": "error", "error": {"message": "server is locked"}}})
        else:
            self.server.assignments.append(self.server.pending)
            self.respond({"action": {"id": 1, "status": "success"}})

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.pending = int(self.path.split("/")[2]), body["server"]
        self.respond({"action": {"id": 1, "status": "running"}})

    def respond(self, content):
        self.send_response(200 if self.headers["Authorization"] == "Bearer token" else 401)
        self.end_headers()
        self.wfile.write(json.dumps(content).encode())


@pytest.mark.parametrize(
    "address, node, provider_id, expected",
    [
        ("203.0.113.17", "other", "hcloud://42", (1, 42)),
        ("2001:db8:0:1::5", "other", "hcloud://42", (2, 42)),
        ("203.0.113.17", "worker", "", (1, 7)),
        ("203.0.113.17", "worker", "k3s://worker", (1, 7)),
        ("203.0.113.17", "locked", "", "server is locked"),
        ("203.0.113.17", "other", "", "no server with that name"),
        ("203.0.113.18", "worker", "", "no floating IP 203.0.113.18"),
    ],
)
def test_the_script_succeeds_only_after_the_address_has_moved(address, node, provider_id, expected):
    assignments = []
    with serve("127.0.0.1", CloudHandler, assignments=assignments) as (host, port):
        env = {"ADDRESS": address, "NODE": node, "PROVIDER_ID": provider_id}
        env |= {"HCLOUD_TOKEN": "token", "HCLOUD_ENDPOINT": f"http://{host}:{port}"}
        result = attempt([ROOT / "samples/floating-ip/hetzner.sh"], env=env)
    if isinstance(expected, str):
        assert (result.returncode, assignments) == (1, []) and expected in result.stderr
    else:
        assert (result.returncode, assignments) == (0, [expected])
