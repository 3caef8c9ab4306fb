"""Access to the Kubernetes API through the official client. Objects are dictionaries with the API's field names."""

import builtins
import contextlib
import functools
import json
import re
import threading
from collections.abc import Iterator
from typing import Any

from kubernetes import client, config, dynamic
from kubernetes.dynamic.exceptions import DynamicApiError, NotFoundError, ResourceNotFoundError
from urllib3 import Retry, disable_warnings
from urllib3.exceptions import HTTPError, InsecureRequestWarning

from harness import NAMESPACE
from harness.aliases import JSONObject, Labels, StrPath
from harness.waiting import wait_until

disable_warnings(InsecureRequestWarning)

# What a request raises if it is rejected, if its kind is not served, or if the server is unreachable.
API_ERRORS = (DynamicApiError, ResourceNotFoundError, HTTPError)
# A load balancer for port 80. It takes no node port, so a test can create thousands.
LOAD_BALANCER_SPEC = {"type": "LoadBalancer", "allocateLoadBalancerNodePorts": False, "ports": [{"port": 80}]}


def new_object(
    api_version: str,
    kind: str,
    name: str | None,
    namespace: str | None = None,
    labels: Labels | None = None,
    annotations: dict[str, str] | None = None,
    **fields: Any,
) -> JSONObject:
    metadata = {"name": name, "namespace": namespace, "labels": labels, "annotations": annotations}
    return {
        "apiVersion": api_version,
        "kind": kind,
        "metadata": {key: value for key, value in metadata.items() if value},
    } | fields


def owned_by(owner: JSONObject) -> JSONObject:
    """Returns the metadata of an object that `owner` controls."""
    reference = {key: (owner | owner["metadata"])[key] for key in ("apiVersion", "kind", "name", "uid")}
    return {"ownerReferences": [reference | {"controller": True}]}


def plural(kind: str) -> str:
    return re.sub("(?<![aeo])y$", "ie", kind.lower()).removesuffix("s") + "s"


def schemaless_crd(api_version: str, kind: str, scope: str = "Namespaced") -> JSONObject:
    """Returns a CRD that stands in for another project's API."""
    group, version = api_version.split("/")
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    versions = [{"name": version, "served": True, "storage": True, "schema": schema}]
    spec = {"group": group, "scope": scope, "names": {"kind": kind, "plural": plural(kind)}, "versions": versions}
    approval = {"api-approved.kubernetes.io": "unapproved"} if group.endswith(".k8s.io") else None
    return new_object(
        "apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural(kind)}.{group}", annotations=approval, spec=spec
    )


def metallb_object(kind: str, name: str, **spec: Any) -> JSONObject:
    version = "v1beta2" if kind == "BGPPeer" else "v1beta1"
    return {"apiVersion": f"metallb.io/{version}", "kind": kind, "metadata": {"name": name, "namespace": NAMESPACE}, "spec": spec}


def condition(item: JSONObject, name: str) -> JSONObject:
    """Returns a condition of an object, or an empty dictionary."""
    return next((entry for entry in item.get("status", {}).get("conditions", []) if entry["type"] == name), {})


def ingress_addresses(service: JSONObject) -> list[str]:
    return [entry["ip"] for entry in service["status"].get("loadBalancer", {}).get("ingress", [])]


class API:
    """A client for one kubeconfig.

    The namespace defaults to metallb-system for MetalLB's kinds, and to `default` otherwise. The empty string means all namespaces.
    """

    def __init__(self, kubeconfig: StrPath) -> None:
        self.kubeconfig = str(kubeconfig)
        self._resource = functools.cache(self._discover)
        self._discovery_lock = threading.Lock()

    @functools.cached_property
    def client(self) -> dynamic.DynamicClient:
        # Like kubectl, honor Retry-After, which the API server sends while it initializes the storage of a new CRD.
        retries = Retry(10, connect=0, read=1, other=0, allowed_methods=None, raise_on_status=False)
        settings = client.Configuration(retries=retries)
        config.load_kube_config(self.kubeconfig, client_configuration=settings, persist_config=False)
        # Before version 3.13, Python does not accept an intermediate CA as a trust anchor.
        settings.verify_ssl = False
        # A path that cannot exist disables the discovery cache, which all servers with the same address would share.
        return dynamic.DynamicClient(client.ApiClient(settings), cache_file="/dev/null/cache")

    def _discover(self, kind, version):
        with self._discovery_lock:
            matches = self.client.resources.search(kind=kind, api_version=version)
        if not matches:
            raise ResourceNotFoundError(f"the API server does not serve {kind}")
        return min(matches, key=lambda resource: (bool(resource.group), not resource.preferred))

    def path(self, kind: str, name: str | None = None, namespace: str | None = None, version: str | None = None) -> str:
        resource = self._resource(kind, version)
        if namespace is None:
            namespace = NAMESPACE if (resource.group or "").endswith("metallb.io") else "default"
        return resource.path(name, namespace)

    def request(self, method: str, path: str, body: object = None, **options: Any) -> Any:
        """Returns the decoded JSON response, or its text. `options` are those of DynamicClient.request, such as `dry_run`."""
        response = self.client.request(method, path, body, serialize=False, **({"_request_timeout": 120} | options))
        return json.loads(response.data) if "json" in response.headers.get("Content-Type", "") else response.data.decode()

    def get(self, kind: str, name: str, namespace: str | None = None) -> JSONObject:
        return self.request("GET", self.path(kind, name, namespace))

    def find(self, kind: str, name: str, namespace: str | None = None) -> JSONObject | None:
        """Returns None if the object or its kind does not exist."""
        with contextlib.suppress(NotFoundError, ResourceNotFoundError):
            return self.get(kind, name, namespace)

    def list(
        self, kind: str, namespace: str | None = None, labels: str | None = None, fields: str | None = None
    ) -> builtins.list[JSONObject]:
        return self.request("GET", self.path(kind, None, namespace), label_selector=labels, field_selector=fields)["items"]

    def apply(self, *items: JSONObject, manager: str = "test", **options: Any) -> None:
        """Creates or updates objects with server-side apply. `options` are those of `request`."""
        options |= {"content_type": "application/apply-patch+yaml", "field_manager": manager, "force_conflicts": True}
        for item in items:
            path = self.path(item["kind"], item["metadata"]["name"], item["metadata"].get("namespace"), item["apiVersion"])
            self.request("PATCH", path, item, **options)

    def patch(self, kind: str, name: str, namespace: str | None = None, strategy: str = "merge", **fields: Any) -> JSONObject:
        """Patches top-level fields, such as `spec`. `status` goes to its subresource. `strategy` can be `strategic-merge`."""
        path = self.path(kind, name, namespace) + ("/status" if "status" in fields else "")
        return self.request("PATCH", f"{path}?fieldValidation=Strict", fields, content_type=f"application/{strategy}-patch+json")

    def delete(
        self, kind: str, name: str | None = None, namespace: str | None = None, labels: str | None = None, **options: Any
    ) -> None:
        """Deletes an object if it exists, or without a name all matching objects. Does not wait until they are gone."""
        with contextlib.suppress(NotFoundError, ResourceNotFoundError):
            self.request("DELETE", self.path(kind, name, namespace), label_selector=labels, **options)

    @contextlib.contextmanager
    def applied(self, *items: JSONObject, **options: Any) -> Iterator[None]:
        self.apply(*items, **options)
        try:
            yield
        finally:
            for item in reversed(items):
                self.delete(item["kind"], item["metadata"]["name"], item["metadata"].get("namespace"))

    @contextlib.contextmanager
    def patched(self, kind: str, name: str, **spec: Any) -> Iterator[None]:
        """Replaces fields of an object's spec until the end of the block."""

        def replace(fields):
            operations = [{"op": "add", "path": "/spec", "value": fields}]
            self.request("PATCH", self.path(kind, name), operations, content_type="application/json-patch+json")

        original = self.get(kind, name).get("spec", {})
        replace(original | spec)
        try:
            yield
        finally:
            replace(original)

    def wait_for_event(self, reason: str, mention: str = "", fields: str = "") -> None:
        def is_recorded():
            return any(mention in event["message"] for event in self.list("Event", "", fields=f"reason={reason},{fields}"))

        wait_until(is_recorded, f"an event reports {reason} {mention}")

    def wait_for_crds(self) -> None:
        """Waits until every CRD is served, and is listed by API discovery."""

        def is_served(spec):
            [version] = [f"/apis/{spec['group']}/{entry['name']}" for entry in spec["versions"] if entry["storage"]]
            name = spec["names"]["plural"]
            is_listed = any(resource["name"] == name for resource in self.request("GET", version)["resources"])
            return is_listed and self.request("GET", f"{version}/{name}")

        specs = [definition["spec"] for definition in self.list("CustomResourceDefinition")]
        wait_until(lambda: all(map(is_served, specs)), "the CRDs are served", tolerating=API_ERRORS)

    def wait_for_webhook(self, kind: str = "L2Advertisement", timeout: float = 240) -> None:
        """Waits until a dry run is admitted. Upstream's Pods are ready before the kubelet delivers their certificate."""
        item = metallb_object(kind, "metallb")
        wait_until(lambda: self.apply(item, dry_run="All") or True, f"the webhook for {kind} responds", timeout, 1, API_ERRORS)

    def wait_for_addresses(self, service: str, namespace: str | None = None) -> builtins.list[str]:
        return wait_until(lambda: ingress_addresses(self.get("Service", service, namespace)), f"{service} has an address")
