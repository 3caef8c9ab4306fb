"""Calls the admission webhooks without an API server."""

import json

from harness.aliases import JSONObject
from harness.commands import run


def review_update(address: str, item: JSONObject) -> JSONObject:
    """Returns the webhook server's response. Like the API server, waits for ten seconds."""
    group, version = item["apiVersion"].split("/")
    request = item["metadata"] | {"uid": "1", "operation": "UPDATE", "object": item, "oldObject": item | {"spec": None}}
    request["kind"] = {"group": group, "version": version, "kind": item["kind"]}
    review = json.dumps({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": request})
    url = f"https://{address}:9443/validate-metallb-io-{version}-{item['kind'].lower()}"
    return json.loads(run(["curl", "-sSfk", "-m", 10, "--json", review, url]))["response"]
