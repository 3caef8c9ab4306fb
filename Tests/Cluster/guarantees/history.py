"""Records every change of a Service or pool from etcd, and checks that history with an independent model of the rules."""

import base64
import collections
import contextlib
import dataclasses
import http.client
import ipaddress
import json
import threading
import time
import urllib.request

from harness.waiting import wait_until

PREFIXES = {"service": b"/registry/services/specs/default/", "pool": b"/registry/metallb.io/ipaddresspools/"}
ADDRESSES = "metallb.io/loadBalancerIPs"
POOL = "metallb.io/address-pool"
SHARING_KEY = "metallb.io/allow-shared-ip"
ALLOCATED_FROM = "metallb.io/ip-allocated-from-pool"
LAST_ADDRESSES = "metallb.io/last-addresses"
# A change of the pools counts as lasting after this time. It is less than the grace period, because changes are recorded with a delay.
LASTING_SECONDS = 7
# How long a write that a lasting change has caused may still arrive after that change was reverted.
LATE_WRITE_SECONDS = 35

parse = ipaddress.ip_address
# `value` is None for a deletion. The objects that exist at the start of a history have revision 0.
Change = collections.namedtuple("Change", "revision time kind name value")


class Recorder:
    """Watches etcd, in which the API server must store JSON. Each restore of etcd needs a new epoch."""

    def __init__(self, port):
        self._url = f"http://127.0.0.1:{port}/v3"
        self._epochs = []
        self.start_epoch()

    def start_epoch(self):
        changes = []
        self._epochs.append(changes)

        def call(path, body):
            return urllib.request.urlopen(f"{self._url}/{path}", json.dumps(body).encode())

        def record(kind, entry, revision):
            name = base64.b64decode(entry["key"]).decode().rsplit("/", 1)[1]
            value = json.loads(base64.b64decode(entry["value"])) if "value" in entry else None
            changes.append(Change(revision, time.time(), kind, name, value))

        def follow(kind, watch):
            with watch, contextlib.suppress(OSError, http.client.HTTPException, ValueError):  # etcd was stopped.
                for line in watch:
                    for event in json.loads(line).get("result", {}).get("events", []):
                        record(kind, event["kv"], int(event["kv"]["mod_revision"]))

        for kind, prefix in PREFIXES.items():
            keys = {"key": base64.b64encode(prefix).decode(), "range_end": base64.b64encode(prefix[:-1] + b"0").decode()}
            existing = wait_until(lambda: json.load(call("kv/range", keys)), "etcd responds", tolerating=OSError)
            for entry in existing.get("kvs", []):
                record(kind, entry, revision=0)
            watch = call("watch", {"create_request": keys | {"start_revision": int(existing["header"]["revision"]) + 1}})
            threading.Thread(target=follow, args=(kind, watch), daemon=True).start()

    def check(self):
        return [Checker(changes) for changes in self._epochs]

    def save_diagnostics(self, directory):
        lines = [line for checker in self.check() for line in checker.lines + checker.violations]
        (directory / "history.log").write_text("\n".join(lines))


class Pool:
    def __init__(self, value):
        spec = value["spec"]
        self.networks = [ipaddress.ip_network(text) for text in spec["addresses"]]
        self.replaces = spec.get("extensions", {}).get("replaces", [])
        self.is_automatic = spec.get("autoAssign", True)
        self.labels = spec.get("serviceAllocation", {}).get("serviceSelectors", [{}])[0].get("matchLabels", {})

    def contains(self, address):
        return any(address in network for network in self.networks)


class Service:
    def __init__(self, value):
        annotations = value["metadata"].get("annotations", {})
        self.name = value["metadata"]["name"]
        self.labels = value["metadata"].get("labels", {})
        self.is_load_balancer = value["spec"]["type"] == "LoadBalancer"
        self.requested_address = parse(annotations[ADDRESSES]) if ADDRESSES in annotations else None
        self.requested_pool = annotations.get(POOL)
        self.request = self.requested_address, self.requested_pool, self.labels
        self.sharing = annotations.get(SHARING_KEY), value["spec"]["ports"][0]["port"]
        self.addresses = [parse(entry["ip"]) for entry in value.get("status", {}).get("loadBalancer", {}).get("ingress", [])]
        self.recorded_pool = annotations.get(ALLOCATED_FROM)
        self.recorded_addresses = annotations.get(LAST_ADDRESSES, "").partition("=")[2].split(",")

    def __str__(self):
        details = f"load balancer: {self.is_load_balancer}, request: {self.request}, sharing: {self.sharing}"
        return f"{self.name} {list(map(str, self.addresses))} ({details})"

    def can_share(self, other):
        return self.sharing[0] is not None and self.sharing[0] == other.sharing[0] and self.sharing[1] != other.sharing[1]

    def has_current_record(self, pools):
        """Whether a backup would restore the addresses. After a server error, the annotations lag behind the status."""
        pool = pools.get(self.recorded_pool)
        is_in_pool = pool is not None and all(map(pool.contains, self.addresses))
        return is_in_pool and set(self.recorded_addresses) == set(map(str, self.addresses))

    def may_have(self, addresses, pools):
        if self.requested_address and addresses != [self.requested_address]:
            return False
        named = [pool for name, pool in pools.items() if self.requested_pool in (None, name, *pool.replaces)]
        return any(pool.labels.items() <= self.labels.items() and all(map(pool.contains, addresses)) for pool in named)


def unsettled_services(services, pools):
    """Describes the Services that have an invalid address or outdated annotations, or that have no address although one is free."""
    assigned = {address for service in services for address in service.addresses}
    for service in services:
        if service.addresses:
            if not service.may_have(service.addresses, pools):
                yield f"{service} has an invalid address"
            if not service.has_current_record(pools):
                yield f"{service} has outdated annotations"
            for other in services:
                if other.name > service.name and set(other.addresses) & set(service.addresses) and not service.can_share(other):
                    yield f"{service} has the same address as {other}"
        elif service.is_load_balancer:
            for name, pool in pools.items():
                is_eligible = service.requested_pool == name if service.requested_pool else pool.is_automatic
                free = {address for network in pool.networks if network.version == 4 for address in network} - assigned
                if is_eligible and any(service.may_have([address], pools) for address in free):
                    yield f"{service} is pending although pool {name} has a free address"


@dataclasses.dataclass
class Tenure:
    """What has happened since a Service got its current addresses."""

    invalid_since: float | None = None
    # Whether the addresses are invalid after a change of the Service itself.
    is_invalid_by_request: bool = False
    excused_until: float = 0
    has_shared: bool = False
    has_changed_sharing: bool = False


class Checker:
    """Replays a history and collects the violations of guarantees 2 and 3."""

    def __init__(self, changes):
        self.services = {}
        self.pools = {}
        self.tenures = {}
        # When Services with a sharing key were seen to have an address, as (address, name, time).
        self.sharers = []
        # The violations that followed a Service's change of sharing, as (address, name, time, violation).
        self.sharing_losses = []
        self.violations = []
        self.lines = []
        self.assignment_count = 0
        for change in sorted(changes, key=lambda change: (change.revision, change.kind)):
            if change.kind != "pool":
                for service in filter(None, [self.services.get(change.name), change.value and Service(change.value)]):
                    self.sharers += [(address, service.name, change.time) for address in service.addresses if service.sharing[0]]
            self.position = f"revision {change.revision} at {time.strftime('%T', time.localtime(change.time))}"
            if change.kind == "pool":
                self.pools.pop(change.name, None)
                self.pools |= {change.name: Pool(change.value)} if change.value else {}
                self.lines.append(f"{self.position}: pool {change.name} {change.value and change.value['spec']['addresses']}")
                for service in self.services.values():
                    self.update_validity(service, change.time)
            elif change.value:
                self.lines.append(f"{self.position}: {Service(change.value)}")
                self.apply(Service(change.value), change)
            else:
                self.lines.append(f"{self.position}: {change.name} deleted")
                self.services.pop(change.name, None)
        # While a status write is unconfirmed, the controller counts that Service as sharing the address. A Service that then changes
        # its sharing loses the conflict, although the history does not show both Services on the address at the same time.
        for address, name, lost_at, violation in self.sharing_losses:
            times = [seen for shared, other, seen in self.sharers if shared == address and other != name]
            if any(abs(seen - lost_at) < LATE_WRITE_SECONDS for seen in times):
                self.violations.remove(violation)

    def apply(self, new, change):
        old = self.services.get(new.name)
        self.services[new.name] = new
        if change.revision == 0:
            # What happened before the start of this history is unknown.
            is_invalid = not new.may_have(new.addresses, self.pools)
            self.tenures[new.name] = Tenure(is_invalid_by_request=is_invalid, has_shared=True, has_changed_sharing=True)
        elif not old:
            self.tenures[new.name] = Tenure()
        else:
            tenure = self.tenures[new.name]
            tenure.has_changed_sharing |= new.sharing != old.sharing
            tenure.is_invalid_by_request |= new.request != old.request
            lost = [address for address in old.addresses if address not in new.addresses]
            if lost and new.is_load_balancer and not self.may_lose_addresses(tenure, change.time):
                self.violations.append(f"guarantee 3: {self.position}: {old} lost {lost[0]} without a lasting reason")
                if tenure.has_changed_sharing:
                    self.sharing_losses.append((lost[0], new.name, change.time, self.violations[-1]))
            if lost or not old.addresses:
                self.tenures[new.name] = Tenure()
            self.check_duplicates(new, set(new.addresses) - set(old.addresses))
        self.update_validity(new, change.time)

    @staticmethod
    def may_lose_addresses(tenure, now):
        has_sharing_conflict = tenure.has_shared and tenure.has_changed_sharing
        is_invalid_for_long = tenure.invalid_since is not None and now - tenure.invalid_since >= LASTING_SECONDS
        return tenure.is_invalid_by_request or has_sharing_conflict or is_invalid_for_long or now < tenure.excused_until

    def check_duplicates(self, service, gained):
        self.assignment_count += len(gained)
        for other in self.services.values():
            if other is service or not set(service.addresses) & set(other.addresses):
                continue
            self.tenures[service.name].has_shared = self.tenures[other.name].has_shared = True
            # The controller may not have seen yet that the other Service has stopped sharing the address.
            is_race = service.sharing[0] is not None and self.tenures[other.name].has_changed_sharing
            if gained & set(other.addresses) and not service.can_share(other) and not is_race:
                self.violations.append(f"guarantee 2: {self.position}: {service} got an address of {other}")

    def update_validity(self, service, now):
        tenure = self.tenures[service.name]
        if service.addresses and not service.may_have(service.addresses, self.pools):
            tenure.invalid_since = tenure.invalid_since or now
            return
        if tenure.invalid_since and now - tenure.invalid_since >= LASTING_SECONDS:
            tenure.excused_until = now + LATE_WRITE_SECONDS
        tenure.invalid_since = None
        tenure.is_invalid_by_request = False
