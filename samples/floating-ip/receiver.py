#!/usr/bin/env python3
"""Receive floatingIPHook requests from MetalLB and run a command for each one.

Example:

    receiver.py --cert tls.crt --key tls.key --token-file token -- ./hetzner.sh

The command runs with the environment variables ADDRESS, NODE, PROVIDER_ID,
PREVIOUS_NODE, PREVIOUS_PROVIDER_ID and NUMBER. If it fails or runs for more than
9 seconds, the receiver returns an error and MetalLB retries the request.
See README.md for the request format.
"""
import argparse
import hmac
import http.server
import json
import os
import pathlib
import ssl
import subprocess
import sys
import threading

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--cert", required=True, help="TLS certificate file in PEM format")
parser.add_argument("--key", required=True, help="TLS private key file in PEM format")
parser.add_argument("--host", default="", help="address to listen on (default: all IPv4 addresses)")
parser.add_argument("--port", type=int, default=8443, help="port to listen on (default: %(default)s)")
parser.add_argument("--token-file", help="file with the bearer token that requests must include")
parser.add_argument("--state", default="floating-ips.json", help="file that stores the last request for each address (default: %(default)s)")
parser.add_argument("command", nargs="+", help="command that moves an address, and its arguments")
options = parser.parse_args()

state_file = pathlib.Path(options.state)
state = json.loads(state_file.read_text()) if state_file.exists() else {}
token = pathlib.Path(options.token_file).read_text().strip() if options.token_file else None
guard = threading.Lock()
locks = {}


def move(call):
    """Run the command and return the HTTP status and response body. Requests for the same address are serialized."""
    address, number = call["address"], call["number"]
    with guard:
        lock = locks.setdefault(address, threading.Lock())
    with lock:
        last = state.get(address, {"number": 0})
        if number < last["number"]:
            return 409, {"number": last["number"]}
        if number == last["number"]:
            return 200, {}
        environment = dict(
            os.environ, ADDRESS=address, NODE=call["node"], PROVIDER_ID=call.get("providerID") or "",
            PREVIOUS_NODE=call.get("previousNode") or "", PREVIOUS_PROVIDER_ID=last.get("providerID") or "",
            NUMBER=str(number))
        result = subprocess.run(options.command, env=environment, timeout=9, check=False)
        if result.returncode != 0:
            return 502, {}
        with guard:
            state[address] = call
            temporary = state_file.with_suffix(".new")
            temporary.write_text(json.dumps(state))
            temporary.replace(state_file)
        return 200, {}


class Handler(http.server.BaseHTTPRequestHandler):
    timeout = 15

    def do_POST(self):
        sent = self.headers.get("Authorization", "")
        body = self.rfile.read(min(int(self.headers.get("Content-Length", 0)), 65536))
        if token is not None and not hmac.compare_digest(sent.encode(), f"Bearer {token}".encode()):
            return self.respond(401, {})
        try:
            call = json.loads(body)
            if not (isinstance(call["number"], int) and call["address"] and call["node"]):
                raise ValueError
        except (ValueError, KeyError, TypeError):
            return self.respond(400, {})
        try:
            self.respond(*move(call))
        except (OSError, subprocess.SubprocessError) as error:
            print(f"failed to move {call['address']}: {error}", file=sys.stderr, flush=True)
            self.respond(502, {})

    def respond(self, status, content):
        body = json.dumps(content).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Server(http.server.ThreadingHTTPServer):
    def get_request(self):
        # Defer the TLS handshake to the connection's thread, so that a slow client cannot block others.
        connection, peer = super().get_request()
        return context.wrap_socket(connection, server_side=True, do_handshake_on_connect=False), peer


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(options.cert, options.key)
server = Server((options.host, options.port), Handler)
print(f"listening on port {server.server_port}", flush=True)
server.serve_forever()
