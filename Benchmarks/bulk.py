"""Writes thousands of objects directly to the etcd of a control plane, which is much faster than creating them."""

import base64
import copy
import http.client
import json
import time
import uuid

from harness.api import new_object

TIME = "2026-01-01T00:00:00Z"


def store(plane, objects, settles=True):
    """Writes objects to etcd. `objects` maps keys below /registry to objects. `settles` waits for the API server's watch cache."""
    etcd, entries = http.client.HTTPConnection("127.0.0.1", plane.etcd_port), list(objects.items())
    encode = lambda text: base64.b64encode(text.encode()).decode()
    for start in range(0, len(entries), 100):
        puts = [
            {"requestPut": {"key": encode(f"/registry/{key}"), "value": encode(json.dumps(value))}}
            for key, value in entries[start : start + 100]
        ]
        etcd.request("POST", "/v3/kv/txn", json.dumps({"success": puts}))
        response = etcd.getresponse()
        body = response.read()
        assert response.status == 200, body
    if settles:
        time.sleep(5)


def clone(template, name):
    result = copy.deepcopy(template)
    del result["metadata"]["resourceVersion"]
    result["metadata"].update(name=name, uid=str(uuid.uuid4()))
    return result


def store_services(plane, addresses, endpoints):
    """Writes Services named s0, s1 and so on, each with an EndpointSlice that contains `endpoints(number)`.

    `addresses` maps the number of a Service to its load balancer address, to "" if it is pending, or to None for the type ClusterIP.
    """
    body = new_object("v1", "Service", "x", labels={"app": "x"}, spec={"selector": {"app": "x"}, "ports": [{"port": 80}]})
    template = plane.api.request("POST", plane.api.path("Service"), body)
    address_template = plane.api.get("IPAddress", template["spec"]["clusterIP"])
    plane.api.delete("Service", "x")
    objects = {}
    for i, address in addresses.items():
        name, cluster_ip = f"s{i}", f"10.96.{16 + i // 250}.{i % 250 + 1}"
        service = objects[f"services/specs/default/{name}"] = clone(template, name)
        service["spec"].update(clusterIP=cluster_ip, clusterIPs=[cluster_ip])
        if address is not None:
            service["spec"].update(type="LoadBalancer", externalTrafficPolicy="Cluster", allocateLoadBalancerNodePorts=False)
        if address:
            service["metadata"]["annotations"] = {
                "metallb.io/ip-allocated-from-pool": "pool",
                "metallb.io/last-addresses": f"default/{name}={address}",
            }
            service["status"] = {"loadBalancer": {"ingress": [{"ip": address, "ipMode": "VIP"}]}}
        allocation = objects[f"ipaddresses/{cluster_ip}"] = clone(address_template, cluster_ip)
        allocation["spec"]["parentRef"]["name"] = name
        labels = {"kubernetes.io/service-name": name, "app": "x"}
        item = new_object("discovery.k8s.io/v1", "EndpointSlice", name, "default", labels, addressType="IPv4")
        item["metadata"].update(uid=str(uuid.uuid4()), creationTimestamp=TIME)
        item.update(ports=[{"name": "", "port": 80, "protocol": "TCP"}], endpoints=endpoints(i))
        objects[f"endpointslices/default/{name}"] = item
    store(plane, objects)
