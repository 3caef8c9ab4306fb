#!/usr/bin/env python3
"""Offers valid but unusual resources, alone and in pairs, to the CRDs and webhooks of this project and of upstream.

With --upstream, the verdicts of both are written to compatibility.tsv. Without it, this project's verdicts are checked against that
file. In both cases, the run fails if only this project rejects a field that the guide does not list as a difference.
"""
import argparse
import base64
import itertools
import json
import os
import pathlib
import re
import sys
import time

sys.dont_write_bytecode = True
from comparison import (  # noqa: E402
    API, DEFINITIONS, NAMESPACE, ROOT, SERVER, component_command, component_environment, create_definitions, create_pod, enter_work_directory,
    shell, spawn, start_control_plane)

TABLE = ROOT / "Benchmarks/compatibility.tsv"
BACKENDS = ["native", "frr"]
# Upstream's webhook server reads this directory below $TMPDIR, whatever the value of --cert-dir.
CERTIFICATES = "k8s-webhook-server/serving-certs"
BASE_SPECS = {
    "IPAddressPool": {"addresses": ["192.0.2.0/24"]},
    "BGPPeer": {"myASN": 64512, "peerASN": 64513, "peerAddress": "203.0.113.1"},
}
SELECTORS = [
    [], [{}], [{"matchLabels": {}, "matchExpressions": []}], [{"matchLabels": {"example.org/a": ""}}], [{}, {"matchLabels": {"a": "b"}}],
    [{"matchExpressions": [{"key": "a", "operator": "Exists", "values": []}]}],
    [{"matchExpressions": [{"key": "a", "operator": "NotIn", "values": ["", "b"]}]}],
    [{"matchExpressions": list(order)} for order in itertools.permutations({"key": key, "operator": "Exists"} for key in "ab")],
]
NAMES = [[], [""], ["missing"], ["Upper Case"]]
DURATIONS = ["0", "0s", "500ms", "1s", "3s", "3.5s", "1m30s", "1h0m0s", "7h", "24h"]
ASNS = [0, 1, 23456, 64512, 64513, 65536, 4294967295]
ADDRESSES = ["", "0.0.0.0", "127.0.0.1", "169.254.0.1", "2001:DB8::1", "fe80::1", "::ffff:203.0.113.2"]
COMMUNITIES = ["0:0", "65535:65282", "007:08", "large:0:0:4294967295"]
BOOLEANS = [False, True]
INTERVALS = [0, 10, 60000]
ADVERTISEMENT_FIELDS = {"ipAddressPools": NAMES, "ipAddressPoolSelectors": SELECTORS, "nodeSelectors": SELECTORS, "serviceSelectors": SELECTORS}

# Each of these values is tried alone, in an otherwise minimal resource.
VALUES = {
    "IPAddressPool": {
        "addresses": [[text] for text in (
            "192.0.2.7/24", "192.0.2.0/32", "192.0.2.1 - 192.0.2.9", "192.0.2.1-192.0.2.1", "192.0.2.250-192.0.3.5", "10.0.0.0/8", "127.0.0.0/24",
            "169.254.0.0/24", "224.0.0.0/24", "198.51.100.0/24", "2001:DB8::/32", "2001:db8::1-2001:db8::ffff", "fe80::/64", "64:ff9b::192.0.2.0/120")],
        "autoAssign": BOOLEANS,
        "avoidBuggyIPs": BOOLEANS,
        "serviceAllocation": [{}, *({"priority": number} for number in (-1, 0, 2**31)), *({"namespaces": names} for names in NAMES),
                              *({field: value} for field in ("namespaceSelectors", "serviceSelectors") for value in SELECTORS)],
    },
    "L2Advertisement": ADVERTISEMENT_FIELDS | {"interfaces": [*NAMES, ["eth0", "eth0"], ["eth0:1"], ["eth*"], ["enx0123456789abcdef"]]},
    "BGPAdvertisement": ADVERTISEMENT_FIELDS | {
        "aggregationLength": [0, 1, 32],
        "aggregationLengthV6": [0, 1, 128],
        "localPref": [0, 4294967295],
        "communities": [*NAMES, *([text] for text in COMMUNITIES), ["7:8", "007:08"], ["1:2:3"]],
        "peers": NAMES,
    },
    "BGPPeer": {
        **dict.fromkeys(["myASN", "peerASN", "localASN"], ASNS),
        **dict.fromkeys(["peerAddress", "sourceAddress", "routerID"], ADDRESSES),
        **dict.fromkeys(["holdTime", "keepaliveTime", "connectTime"], DURATIONS),
        **dict.fromkeys(["ebgpMultiHop", "enableGracefulRestart", "disableMP", "dualStackAddressFamily"], BOOLEANS),
        "peerPort": [0, 1, 16384],
        "nodeSelectors": SELECTORS,
        "password": ["", "two words", " padded ", "pässword", "x" * 80],
        "passwordSecret": [{}, {"name": ""}, {"name": "missing", "namespace": "other"}],
        "bfdProfile": ["", "missing"],
        "vrf": ["", "default", "red", "a-very-long-vrf-name"],
        "interface": [""],
        "dynamicASN": [""],
    },
    "BFDProfile": {
        **dict.fromkeys(["receiveInterval", "transmitInterval", "echoInterval"], INTERVALS),
        **dict.fromkeys(["echoMode", "passiveMode"], BOOLEANS),
        "detectMultiplier": [0, 2, 255],
        "minimumTtl": [0, 1, 254],
    },
    "Community": {
        "communities": [[], *([{"name": "a", "value": text}] for text in COMMUNITIES), *([{"name": name, "value": "1:1"}] for name in ("", "2:2", "No Export"))],
    },
}
COMBINED_FIELDS = [
    *(("BGPPeer", {"holdTime": hold, "keepaliveTime": keepalive}) for hold in ("0s", "3s", "1m30s") for keepalive in ("0s", "500ms", "3s")),
    *(("BGPPeer", {"peerASN": 0, "dynamicASN": value, "ebgpMultiHop": True}) for value in ("internal", "external")),
    ("BGPPeer", {"peerAddress": "", "interface": "eth0.100"}),
    ("BGPPeer", {"password": "a", "passwordSecret": {}}),
    ("IPAddressPool", {"addresses": ["192.0.2.0/32"], "avoidBuggyIPs": True}),
]
# Within each group, every resource is offered while each of the resources exists.
GROUPS = [
    [("BGPPeer", fields) for fields in (
        {}, {"peerPort": 1179}, {"myASN": 64600}, {"sourceAddress": "203.0.113.9"}, {"vrf": "red"}, {"nodeSelectors": [{"matchLabels": {"a": "b"}}]},
        {"peerAddress": "203.0.113.2", "routerID": "192.0.2.9"})],
    [("IPAddressPool", {}), ("IPAddressPool", {"addresses": ["192.0.3.0-192.0.3.9", "2001:db8::/120"]}), ("L2Advertisement", {}),
     *(("BGPAdvertisement", fields) for fields in ({}, {"aggregationLength": 24}, {"aggregationLengthV6": 64}))],
    [("Community", {"communities": [{"name": name, "value": "1:1"}]}) for name in "ab"] + [("BGPAdvertisement", {"communities": ["a", "1:1"]})],
]
# Pairs of advertisements can conflict only if a pool exists.
COMPETING_ADVERTISEMENTS = [("BGPAdvertisement", fields) for fields in (
    {}, {"localPref": 100}, {"localPref": 200, "aggregationLength": 24}, {"localPref": 300, "peers": ["a"]}, {"localPref": 400, "peers": ["b"]},
    {"localPref": 500, "serviceSelectors": [{}]})]


def cases():
    """Yields the resources that already exist, and a list of resources to offer. A resource is a kind and its unusual fields."""
    yield [], [(kind, {field: value}) for kind, fields in VALUES.items() for field, values in fields.items() for value in values] + COMBINED_FIELDS
    for group in GROUPS:
        for resource in group:
            yield [resource], group
    for resource in COMPETING_ADVERTISEMENTS:
        yield [("IPAddressPool", {}), resource], COMPETING_ADVERTISEMENTS


def version(kind):
    return "v1beta2" if kind == "BGPPeer" else "v1beta1"


def plural(kind):
    return re.sub("y$", "ie", kind.lower()) + "s"


def collection(kind):
    return f"/apis/metallb.io/{version(kind)}/namespaces/{NAMESPACE}/{plural(kind)}"


def denial(api, kind, fields, name="offered", query="?dryRun=All"):
    """Returns why the schema or the webhook rejects a resource, or None. Raises an OSError for any other failure."""
    resource = {"apiVersion": f"metallb.io/{version(kind)}", "kind": kind, "metadata": {"name": name}, "spec": BASE_SPECS.get(kind, {}) | fields}
    try:
        api("POST", collection(kind) + query, resource)
    except OSError as error:
        if not (match := re.search("(?:denied the request|is invalid): (.*)", str(error))):
            raise
        return match[1]
    return None


def create_cluster():
    shell(f"""ip address add {SERVER}/32 dev lo
        mkdir -p {CERTIFICATES} && cd {CERTIFICATES}
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=webhook -addext subjectAltName=IP:{SERVER} -keyout tls.key -out tls.crt 2>/dev/null""")
    start_control_plane()
    api = API()
    api("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
    create_pod(api, "controller", "controller", "node", SERVER)
    api("POST", "/api/v1/nodes", {"metadata": {"name": "node", "labels": {"a": "b"}}})
    api("POST", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {"metadata": {"name": "compatibility"}, "webhooks": [{
        "name": f"{kind.lower()}.metallb.io", "admissionReviewVersions": ["v1"], "sideEffects": "None",
        "clientConfig": {"url": f"https://{SERVER}:9443/validate-metallb-io-{version(kind)}-{kind.lower()}",
                         "caBundle": base64.b64encode(pathlib.Path(CERTIFICATES, "tls.crt").read_bytes()).decode()},
        "rules": [{"apiGroups": ["metallb.io"], "apiVersions": [version(kind)], "operations": ["CREATE"], "resources": [plural(kind)]}],
    } for kind in VALUES]})
    return api


def wait_until(description, condition):
    last_error = None
    for _ in range(300):
        try:
            if condition():
                return
        except OSError as error:
            last_error = error
        time.sleep(0.2)
    sys.exit(f"error: timed out waiting until {description}: {last_error}")


def replace_definitions(api, directory):
    api("DELETE", DEFINITIONS)
    wait_until("the CRDs are deleted", lambda: not api("GET", DEFINITIONS)["items"])
    create_definitions(api, directory)
    wait_until("the CRDs are served", lambda: all(api("GET", collection(kind)) for kind in VALUES))


def collect_denials(api, path, definitions, cache_delay):
    """Returns a dictionary from each case to its denial, or None, with each backend."""
    replace_definitions(api, definitions)
    denials = {}
    for backend in BACKENDS:
        environment = component_environment("controller", SERVER, has_gossip=False)
        environment |= {"METALLB_BGP_TYPE": backend, "METALLB_ML_SECRET_NAME": "", "TMPDIR": os.getcwd()}
        flags = ["--kubeconfig=kubeconfig", "--webhook-mode=onlywebhook", "--disable-cert-rotation", f"--cert-dir={os.path.abspath(CERTIFICATES)}"]
        webhook = spawn(component_command(path, "controller") + flags, "webhook.log", environment)
        wait_until("the webhook rejects an invalid pool", lambda: webhook.poll() is not None or denial(api, "IPAddressPool", {"addresses": ["x"]}))
        if webhook.poll() is not None:
            sys.exit(f"error: the controller exited: {pathlib.Path('webhook.log').read_text()}")
        for existing, offered in cases():
            setup_denials = [denial(api, *resource, name="existing", query="") for resource in existing]
            time.sleep(cache_delay)
            for resource in offered:
                case = ", then ".join(f"{kind} {json.dumps(fields, ensure_ascii=False)}" for kind, fields in [*existing, resource])
                denials.setdefault(case, []).append(next(filter(None, setup_denials), None) or denial(api, *resource))
            for kind, _ in existing:
                api("DELETE", collection(kind))
            time.sleep(cache_delay)
        webhook.kill()
        webhook.wait()
    return denials


def verdicts(denials):
    return ["rejects" if text else "accepts" for text in denials]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binary", type=os.path.abspath, required=True, help="the metallb binary (default in hack/bench: a new release build)")
    parser.add_argument("--upstream", type=os.path.abspath, metavar="DIRECTORY", help="directory with upstream's `controller` binary, and its CRDs in crds/")
    options = parser.parse_args()
    enter_work_directory()
    api = create_cluster()
    upstream = options.upstream and collect_denials(api, options.upstream, pathlib.Path(options.upstream, "crds"), cache_delay=0.3)
    ours = collect_denials(api, options.binary, ROOT / "crds", cache_delay=0)
    if upstream:
        header = [f"{name}, {backend}" for name in ("Upstream", "This project") for backend in BACKENDS] + ["Resources"]
        rows = [header] + [[*verdicts(upstream[case]), *verdicts(ours[case]), case] for case in ours]
        TABLE.write_text("".join("\t".join(row) + "\n" for row in rows))
    recorded = {row[-1]: row[:-1] for row in (line.split("\t") for line in TABLE.read_text().splitlines()[1:])}
    documented = (ROOT / "docs/reference/differences.md").read_text().partition("### Stricter validation")[2].partition("\n#")[0]
    errors, stricter = [], set()
    for case, denials in ours.items():
        row = recorded.get(case, [])
        if row[len(BACKENDS):] != verdicts(denials):
            errors.append(f"{case}: the result differs from {TABLE.name}: {denials}")
        for backend, upstream_verdict, text in zip(BACKENDS, row, denials):
            if text and upstream_verdict == "accepts":
                stricter.add(case)
                field = re.search(r"spec[.\w]*\.(\w+)", text)
                if not field or f"`{field[1]}`" not in documented:
                    errors.append(f"{case}: rejected only by this project ({backend}), and not listed in differences.md: {text}")
    print(f"{len(ours)} cases with {len(BACKENDS)} backends each; {len(stricter)} are rejected only by this project")
    sys.exit("\n".join(errors) or None)


main()
