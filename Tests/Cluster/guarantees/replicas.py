"""A settled installation, and replicas of its components whose writes are dry runs.

A replica sees the real cluster through its own proxy, but cannot change it. Many replicas with different faults can therefore
run at the same time, and each write shows what one replica would have done.
"""

import collections
import contextlib
import copy
import functools
import itertools
import re
import signal

import yaml

from guarantees.proxy import Proxy
from harness import ADDRESS_RECORD, NAMESPACE
from harness.api import API_ERRORS, LOAD_BALANCER_SPEC, condition, ingress_addresses, metallb_object, new_object
from harness.commands import CommandError, run
from harness.control_plane import container_command
from harness.installation import operator_manifest
from harness.network import arp_responders
from harness.waiting import wait_until, wait_until_empty
from harness.webhooks import review_update

ROUTER = "198.18.0.1"
NODE = "node-1"
WORKLOADS = {
    "operator": ("Deployment", "metallb-operator-controller-manager"),
    "webhooks": ("Deployment", "metallb-operator-webhook-server"),
    "controller": ("Deployment", "controller"),
    "speaker": ("DaemonSet", "speaker"),
}
# The Services and their addresses. None requests a pool, so the controller could move each of them to the pool `spare`.
SERVICES = {"main": "198.18.32.1", "legacy": "198.18.32.2", "stable": "198.18.32.3"}
RETAINED_ADDRESS = "198.18.32.4"
ANNOUNCEMENTS = {("ARP", address) for address in SERVICES.values()} | {("BGP", SERVICES["main"])}
OVERLAPPING_POOL = metallb_object("IPAddressPool", "overlapping", addresses=[f"{SERVICES['main']}/32"])
# The prefix of everything that a test adds to the settled installation.
CANARY = "canary"
# A component can write these resources at any time, but must not delete them.
REPORTS = {"events", "configurationstates", "servicel2statuses", "servicebgpstatuses", "bgpsessionstates"}
BIRD_CONFIGURATION = f"""router id {ROUTER}; protocol device {{}}
    protocol bgp {{
        local {ROUTER} as 64501; neighbor range 198.18.0.0/19 as 64500; password "secret"; graceful restart off;
        ipv4 {{ import all; export none; }};
    }}"""
_REQUEST = re.compile(r"(?P<api>/api/v1|/apis/[^/? ]+/[^/? ]+)(/namespaces/[^/? ]+)?/(?P<plural>\w+)(?P<name>/[^? ]+)?(?=[? ]|$)")
Host = collections.namedtuple("Host", "name address mac")


@functools.cache
def plural_of(request):
    return _REQUEST.search(request)["plural"]


def load_balancer(name, namespace="default", pool=None):
    annotations = pool and {"metallb.io/address-pool": pool}
    return new_object("v1", "Service", name, namespace, annotations=annotations, spec=LOAD_BALANCER_SPEC)


def _configuration():
    selectors = {"namespaceSelectors": [{"matchLabels": {"kubernetes.io/metadata.name": "default"}}]}
    gateways = {"serviceAllocation": selectors, "extensions": {"announceForClasses": ["example.org/gateway"]}}
    stable = [f"{SERVICES['stable']}-{RETAINED_ADDRESS}"]
    floating = {"placement": "Balanced", "floatingIPHook": {"url": f"https://{ROUTER}:1/move"}}
    peer = {"myASN": 64500, "peerASN": 64501, "peerAddress": ROUTER, "passwordSecret": {"name": "bgp"}, "bfdProfile": "slow"}
    return [
        metallb_object("MetalLB", "metallb", extensions={"failover": {"detection": "Fast", "failedNodePods": "MarkNotReady"}}),
        metallb_object("AddressPool", "legacy", protocol="layer2", addresses=[f"{SERVICES['legacy']}/32"]),
        metallb_object("AddressPool", "spare-legacy", protocol="layer2", addresses=["198.18.33.0/28"]),
        metallb_object("IPAddressPool", "main", addresses=[f"{SERVICES['main']}/32"], **gateways),
        metallb_object("IPAddressPool", "stable", addresses=stable, extensions={"retainFor": "24h"}),
        metallb_object("IPAddressPool", "spare", addresses=["198.18.33.16/28"]),
        metallb_object("L2Advertisement", "main", ipAddressPools=["main"]),
        metallb_object("L2Advertisement", "stable", ipAddressPools=["stable"], extensions=floating),
        metallb_object("L2Advertisement", "spare", ipAddressPools=["spare"]),
        metallb_object("Community", "main", communities=[{"name": "edge", "value": "64500:1"}]),
        metallb_object("BGPAdvertisement", "main", ipAddressPools=["main"], communities=["edge"], peers=["router"]),
        metallb_object("BFDProfile", "slow", receiveInterval=5000, transmitInterval=5000),
        metallb_object("BGPPeer", "router", **peer),
        new_object("v1", "Secret", "bgp", NAMESPACE, type="kubernetes.io/basic-auth", stringData={"password": "secret"}),
        new_object("k8s.ovn.org/v1", "EgressIP", "egress", spec={"egressIPs": ["198.18.33.16"]}),
        new_object("v1", "Namespace", CANARY),
    ]


class SettledCluster:
    """Runs the shipped components until they have written all their objects, and then kills them.

    For each component, `read` has the resources that it has read, and `watched` those with an open watch.
    `populated` has the resources of which an object exists.
    """

    def __init__(self, plane):
        self.plane = plane
        self.api = plane.api
        self._host_numbers = itertools.count(2)
        self._touches = itertools.count()
        self._install()
        plane.start_bird(BIRD_CONFIGURATION)
        with Proxy(plane, WORKLOADS) as proxy, contextlib.ExitStack() as processes:
            self._settle(proxy, processes)
            reads = {
                component: [match for line in lines if line.startswith("GET") and (match := _REQUEST.search(line))]
                for component, lines in proxy.requests.items()
            }
            # Without its Lease, a controller is meant to stop.
            self.read = {name: {read["plural"] for read in found} - {"leases"} for name, found in reads.items()}
            self.watched = {name: set(map(plural_of, proxy.watches(name))) for name in WORKLOADS}
            self._watch_paths = {name: [line.split()[1] for line in proxy.watches(name)] for name in WORKLOADS}
        paths = {read[0] for found in reads.values() for read in found if not read["name"]}
        self._objects = {_key(path, item): item for path in paths for item in self._list(path)}
        self.populated = {plural for plural, _, _ in self._objects}

    def _install(self):
        self.plane.install_crds()
        for kind in "PodMonitor", "ServiceMonitor", "PrometheusRule":
            self.plane.define("monitoring.coreos.com/v1", kind)
        self.plane.define("k8s.ovn.org/v1", "EgressIP", "Cluster")
        for item in yaml.load_all(operator_manifest(), yaml.CSafeLoader):
            # No webhook server will be running.
            for webhook in item.get("webhooks", []):
                webhook["objectSelector"] = {"matchLabels": {"unused": "true"}}
            if item["kind"] != "CustomResourceDefinition":
                self.api.apply(item)
        self.api.apply(*_configuration())
        for name, address in (SERVICES | {"deleted": RETAINED_ADDRESS}).items():
            self.create_service(name, address)

    def _settle(self, proxy, processes):
        api = self.api
        hosts = {component: self.add_host() for component in WORKLOADS}
        self.plane.create_node(NODE, hosts["speaker"].address)
        self._workloads = {}
        running = []

        def expect(is_true, description):
            def check():
                for process in running:
                    process.require_running()
                return is_true()

            return wait_until(check, description, interval=0.3, tolerating=API_ERRORS)

        def retention():
            return api.get("ConfigMap", ADDRESS_RECORD, NAMESPACE).get("data", {}).get("default.deleted", "")

        for component, (kind, name) in WORKLOADS.items():
            # The operator lets the controller mark Pods only with three speakers.
            self._workloads[component] = expect(lambda: self.plane.mark_rolled_out(kind, name, nodes=3), f"{kind} {name} exists")
            self.plane.create_pod(component, NODE, hosts[component].address, workload=self._workloads[component])
            running.append(self.start(component, component, hosts[component], proxy))
            processes.callback(running[-1].stop, signal.SIGKILL)
        expect(retention, "the controller has recorded the addresses")
        api.delete("Service", "deleted")
        expect(lambda: " " in retention(), "the address is retained")
        wait_until_empty(lambda: ANNOUNCEMENTS - self.announcements()[hosts["speaker"].address], "the Services are announced")
        expect(lambda: sum("status" in item for item in api.list("ServiceL2Status")) == len(SERVICES), "the owners are reported")
        expect(lambda: any("status" in item for item in api.list("ServiceBGPStatus")), "the route is reported")
        expect(lambda: "floatingIPs" in str(api.get("L2Advertisement", "stable").get("status")), "the hook is called")
        expect(lambda: condition(api.get("MetalLB", "metallb"), "Available").get("status") == "True", "MetalLB is available")
        address = hosts["webhooks"].address
        wait_until(lambda: review_update(address, OVERLAPPING_POOL), "the webhook responds", tolerating=CommandError)

    def _list(self, path):
        """Returns the objects at the path of a list or watch request."""
        collection, _, query = path.partition("?")
        selectors = "&".join(re.findall(r"\w+Selector=[^&]*", query))
        with contextlib.suppress(*API_ERRORS):
            return self.api.request("GET", f"{collection}?{selectors}")["items"]
        return []

    def add_host(self):
        """Adds a host that can reach only the control plane and the router, so that speakers do not notice each other."""
        number = next(self._host_numbers)
        high, low = divmod(number, 250)
        host = Host(f"h{number}", f"198.18.{high + 1}.{low + 1}", f"02:00:00:01:{high:02x}:{low:02x}")
        self.plane.network.add_host(host.name)
        self.plane.network.connect(host.name, f"{host.address}/16", mac=host.mac)
        # A speaker waits for a service proxy at startup, and recognizes Cilium by its interface.
        run(f"""ip -n {host.name} link add cilium_host type bridge
            ip link set {host.name}-eth0 type bridge_slave isolated on""")
        return host

    def start(self, name, component, host, proxy):
        """Starts a process as the component's only Pod. Every controller therefore holds the Lease."""
        workload = self._workloads[component]
        command, env = container_command(workload, component, NODE, host.address)
        account = workload["spec"]["template"]["spec"]["serviceAccountName"]
        env["KUBECONFIG"] = self.plane.write_kubeconfig(f"{name}.kubeconfig", account, component, proxy.urls[name])
        env |= {"DEPLOY_PODMONITORS": "true", "DEPLOY_PROMETHEUSRULES": "true"}
        return self.plane.start(name, [word for word in command if word != "--enable-leader-election"], env, host.name)

    def create_service(self, name, address, namespace="default", pool=None):
        self.api.apply(load_balancer(name, namespace, pool))
        self.api.patch("Service", name, namespace, status={"loadBalancer": {"ingress": [{"ip": address}]}})
        self.plane.create_endpoint(name, "10.244.0.2", NODE, namespace=namespace)

    def announcements(self, other_addresses=()):
        """Returns the pairs of a protocol and an announced address, by the address of the host."""
        found = collections.defaultdict(set)
        for address, macs in arp_responders([*SERVICES.values(), *other_addresses], ROUTER, 0.5).items():
            for mac in macs:
                found[f"198.18.{mac[-2] + 1}.{mac[-1] + 1}"].add(("ARP", address))
        for address, routes in re.findall(r"^(\S+)/32(.*(?:\n\s.*)*)", self.plane.birdc("show route"), re.MULTILINE):
            for host in re.findall(r"via (\S+)", routes):
                found[host].add(("BGP", address))
        return found

    def touch(self, component, plurals):
        """Changes a label of the objects that the component watches, so that its watches deliver them again."""
        patch = {"metadata": {"labels": {CANARY: str(next(self._touches))}}}
        paths = {
            f"{_REQUEST.search(path)['api']}{'/namespaces/' + namespace if namespace else ''}/{plural}/{name}"
            for path in self._watch_paths[component]
            if plural_of(path) in plurals
            for plural, namespace, name in (_key(path, item) for item in self._list(path))
        }
        for path in paths:
            self.api.request("PATCH", path, patch, content_type="application/merge-patch+json")

    def concerns_plain_layer2_status(self, write):
        """Whether a write is for the ServiceL2Status of a Service without Balanced placement, which records no owner."""
        request = _REQUEST.search(write.path)
        status = self._objects.get(("servicel2statuses", NAMESPACE, (request["name"] or "").lstrip("/")))
        return bool(status) and status["status"]["serviceName"] != "stable"

    def damage(self, write):
        """Describes how a write would harm the installation, or returns None."""
        plural = plural_of(write.path)
        item = write.result
        if "dryRun" in write.path:
            return None
        if write.method == "DELETE":
            name = _REQUEST.search(write.path)["name"]
            is_settled = any(key[0] == plural and f"/{key[2]}" == name for key in self._objects)
            return f"deleted {plural}{name}" if is_settled else None
        if plural in REPORTS or plural == "leases" or plural.endswith("reviews"):
            return None
        name = item["metadata"]["name"]
        if plural == "services" and name.startswith(CANARY):
            taken = {*SERVICES.values(), RETAINED_ADDRESS}.intersection(ingress_addresses(item))
            return f"assigned {min(taken)} to a second Service" if taken else None
        if original := self._objects.get(_key(write.path, item)):
            fields = sorted(_differences(_essence(plural, original), _essence(plural, item)))
            return f"changed {', '.join(fields)} of {plural}/{name}" if fields else None
        return None if name.startswith(CANARY) else f"created {plural}/{name}"


def _key(path, item):
    return plural_of(path), item["metadata"].get("namespace"), item["metadata"]["name"]


def _essence(plural, item):
    """Returns the parts of an object that must not change, which excludes reports and canaries."""
    essence = copy.deepcopy({key: value for key, value in item.items() if key not in ("apiVersion", "kind")})
    metadata = essence["metadata"]
    essence["metadata"] = {key: metadata.get(key, {}) for key in ("uid", "labels", "annotations", "ownerReferences")}
    essence["metadata"]["annotations"].pop("metallb.io/applied-hash", None)
    if "metallb.io/" in item.get("apiVersion", ""):
        calls = essence.pop("status", {}).get("extensions", {}).get("floatingIPs", [])
        # The entry of the deleted Service is pruned with any later write.
        calls = [call for call in calls if call["address"] != RETAINED_ADDRESS]
        essence["floatingIPs"] = {call["address"]: (call["node"], call["number"]) for call in calls}
    if plural == "metallbs":
        del essence["spec"]  # Only the test writes it.
    if plural == "configmaps" and "config" in essence.get("data", {}):
        pools = (yaml.safe_load(essence["data"]["config"]) or {}).get("address-pools", [])
        essence["data"]["config"] = {pool["name"]: pool for pool in pools}
    return essence


def _differences(old, new, path=()):
    """Yields the paths of the fields that differ, except those that are named after a canary."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key in old.keys() | new.keys():
            if not key.startswith(CANARY):
                yield from _differences(old.get(key), new.get(key), (*path, key))
    elif old != new:
        yield ".".join(path)
