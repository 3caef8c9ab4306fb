"""Compares the permissions that RBAC objects grant with the requests in an audit log."""

import itertools
import re
import typing

# These accounts belong to other projects' code: frr-k8s and Prometheus.
OTHER_ACCOUNTS = {"frr-k8s-daemon", "metrics-reader", "prometheus-k8s"}
READ_VERBS = {"get", "list", "watch"}
ALL_VERBS = READ_VERBS | {"create", "update", "patch", "delete", "deletecollection"}

# The permissions that the scenario does not have to use, by reason. Each entry is "ACCOUNTS VERBS RESOURCES".
EXEMPTIONS = {
    "The API server checks these during another request, so they have no audit event of their own.": [
        "manager-account bind clusterroles",
        "manager-account update metallbs/finalizers",
        "manager-account,controller delete leases",
        "controller delete secrets",
        "speaker use securitycontextconstraints",
    ],
    "These need a failure or an upgrade: a repeated event, a dead node, a stuck Pod, a blocked revocation, or a Secret from an earlier version.": [
        "manager-account,controller,speaker patch events",
        "controller list pods",
        "controller delete configurationstates",
        "controller patch pods/status,secrets,services/status",
        "manager-account delete pods",
    ],
    "The controller shares the Role pod-lister with the speakers.": [
        "controller watch pods",
        "controller get,list,watch servicebgpstatuses",
    ],
    "The operator can run upstream's images, which may write their statuses with other verbs.": [
        "controller get,update configurationstates/status",
        "controller,speaker update configurationstates",
        "speaker delete configurationstates",
        "speaker deletecollection configurationstates",
        "speaker update configurationstates/status",
        "speaker deletecollection,patch,update servicebgpstatuses,servicel2statuses",
        "speaker patch servicebgpstatuses/status,servicel2statuses/status",
        "speaker create,delete,deletecollection,get,list,watch configurationstates/status,servicebgpstatuses/status,servicel2statuses/status",
    ],
    "These are unused, but apply only to objects that the account can already replace.": [
        "controller patch ipaddresspools/status,l2advertisements/status",
        "speaker update bgpsessionstates",
    ],
}


class Request(typing.NamedTuple):
    account: str
    verb: str
    group: str
    resource: str
    namespace: str | None
    name: str | None
    status: int
    # Whether the request opens a watch, or reads the resource version before it resumes a watch.
    is_for_watch: bool

    @classmethod
    def parse(cls, event):
        target = event.get("objectRef", {"resource": event["requestURI"]})
        resource = "/".join(target[key] for key in ("resource", "subresource") if key in target)
        is_for_watch = event["verb"] == "watch" or "limit=1" in re.split("[?&]", event["requestURI"])
        account = event["user"]["username"].split(":")[-1]
        status = event.get("responseStatus", {}).get("code")
        scope = target.get("namespace"), target.get("name")
        return cls(account, event["verb"], target.get("apiGroup", ""), resource, *scope, status, is_for_watch)

    @property
    def justified_verbs(self):
        # A list or a watch reveals everything that the other read verbs do, and clients fall back from one to the other.
        if self.verb in ("list", "watch"):
            return READ_VERBS
        # A server-side apply that creates an object needs both verbs.
        return {self.verb, "create"} if self.status == 201 else {self.verb}


class Permission(typing.NamedTuple):
    account: str
    verb: str
    group: str
    resource: str
    namespace: str | None
    names: tuple

    def __str__(self):
        return f"{self.account} {self.verb} {self.resource}"

    def is_used_by(self, request):
        if (self.account, self.group, self.resource) != (request.account, request.group, request.resource):
            return False
        is_in_scope = self.namespace in (None, request.namespace) and (not self.names or request.name in self.names)
        return is_in_scope and self.verb in request.justified_verbs


def granted(objects):
    """Returns the permissions that the bindings among the objects grant to this project's accounts."""
    rules = {(role["kind"], role["metadata"]["name"]): role["rules"] for role in objects if "rules" in role}
    found = set()
    for binding in objects:
        for account in {subject["name"] for subject in binding.get("subjects", ())} - OTHER_ACCOUNTS:
            for rule in rules[binding["roleRef"]["kind"], binding["roleRef"]["name"]]:
                verbs = ALL_VERBS if "*" in rule["verbs"] else rule["verbs"]
                scope = binding["metadata"].get("namespace"), tuple(rule.get("resourceNames", ()))
                for action in itertools.product(verbs, rule["apiGroups"], rule["resources"]):
                    found.add(Permission(account, *action, *scope))
    return found


def expand(*entries):
    """Returns every combination of the comma-separated accounts, verbs and resources of each entry."""
    return {" ".join(words) for entry in entries for words in itertools.product(*(part.split(",") for part in entry.split()))}


EXEMPT = expand(*itertools.chain(*EXEMPTIONS.values()))


def unused(permissions, requests):
    """Returns the permissions that are neither used nor exempt."""
    requests = set(requests)
    return {str(permission) for permission in permissions if not any(map(permission.is_used_by, requests))} - EXEMPT
