"""Offers unusual resources to the CRDs and webhooks, and compares the verdicts with compatibility.tsv.

With METALLB_UPDATE_GOLDEN=1, each test first rewrites its own columns of that table.
"""

import base64
import concurrent.futures
import json
import os
import pathlib
import re
import signal
import time

import pytest

from guarantees.unusual_resources import BASE_SPECS, VALUES, cases
from harness import NAMESPACE, ROOT, UPSTREAM
from harness.api import API_ERRORS, DynamicApiError, metallb_object, new_object, plural
from harness.commands import run
from harness.waiting import wait_until

pytestmark = [pytest.mark.ci, pytest.mark.control_plane(lan="198.51.100.1/24")]

TABLE = pathlib.Path(__file__).with_name("compatibility.tsv")
BACKENDS = ["native", "frr"]
COLUMNS = [f"{name}, {backend}" for name in ("Upstream", "This project") for backend in BACKENDS]


def denial(api, kind, fields, name="offered", dry_run="All"):
    """Returns why the schema or the webhook rejects a resource, or None. Raises any other error."""
    resource = metallb_object(kind, name, **BASE_SPECS.get(kind, {}) | fields)
    try:
        api.request("POST", api.path(kind, version=resource["apiVersion"]), resource, dry_run=dry_run)
    except DynamicApiError as error:
        if not (match := re.search("(?:denied the request|is invalid): (.*)", error.summary())):
            raise
        return match[1]


def webhook(plane, kind):
    group, version = metallb_object(kind, "any")["apiVersion"].split("/")
    url = f"https://{plane.address}:9443/validate-metallb-io-{version}-{kind.lower()}"
    return {
        "name": f"{kind.lower()}.{group}",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "clientConfig": {"url": url, "caBundle": base64.b64encode((plane.directory / "tls.crt").read_bytes()).decode()},
        "rules": [{"apiGroups": [group], "apiVersions": [version], "operations": ["CREATE"], "resources": [plural(kind)]}],
    }


def collect_denials(plane, controller, crds, cache_delay=0):
    """Returns the denial, or None, for each case and backend."""
    api = plane.api
    plane.install_crds(crds)
    plane.create_pod("controller", "node", plane.address, "controller")
    webhooks = [webhook(plane, kind) for kind in VALUES]
    api.apply(new_object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "test", webhooks=webhooks))
    api.apply(new_object("v1", "Node", "node", labels={"a": "b"}))
    # Upstream's webhook server reads this directory below $TMPDIR, whatever the value of --cert-dir.
    run("mkdir k8s-webhook-server; ln -s .. k8s-webhook-server/serving-certs", cwd=plane.directory)
    command = [*controller, "--webhook-mode=onlywebhook", "--disable-cert-rotation", f"--cert-dir={plane.directory}"]
    env = {"METALLB_NAMESPACE": NAMESPACE, "METALLB_POD_NAME": "controller", "TMPDIR": plane.directory}
    denials = {}
    for backend in BACKENDS:
        server = plane.start("webhook", command, env | {"METALLB_BGP_TYPE": backend})
        invalid = "IPAddressPool", {"addresses": ["x"]}
        wait_until(lambda: server.require_running() or denial(api, *invalid), "the webhook responds", tolerating=API_ERRORS)
        for existing, offered in cases():
            setup_denials = [denial(api, *resource, name="existing", dry_run=None) for resource in existing]
            time.sleep(cache_delay)
            with concurrent.futures.ThreadPoolExecutor(4) as threads:
                texts = threads.map(lambda resource: denial(api, *resource), offered)
            for resource, text in zip(offered, texts):
                parts = [f"{kind} {json.dumps(fields, ensure_ascii=False)}" for kind, fields in [*existing, resource]]
                denials[", then ".join(parts), backend] = next(filter(None, setup_denials), text)
            for kind, _ in existing:
                api.delete(kind)
            time.sleep(cache_delay)
        server.stop(signal.SIGKILL)
    return denials


def compare_with_table(name, denials):
    """Asserts that the columns of one implementation match, and returns all verdicts by case and column."""
    rows = [line.split("\t") for line in TABLE.read_text().splitlines()[1:]]
    table = {(case, column): verdict for *verdicts, case in rows for column, verdict in zip(COLUMNS, verdicts)}
    actual = {(case, f"{name}, {backend}"): "rejects" if text else "accepts" for (case, backend), text in denials.items()}
    if os.environ.get("METALLB_UPDATE_GOLDEN") == "1":
        table |= actual
        lines = {case: "\t".join(table.get((case, column), "unknown") for column in COLUMNS) for case, _ in denials}
        TABLE.write_text("\t".join([*COLUMNS, "Resources\n"]) + "".join(f"{line}\t{case}\n" for case, line in lines.items()))
    differences = {key: text or "accepted" for key, text in zip(actual, denials.values()) if actual[key] != table.get(key)}
    assert differences == {}
    return table


@pytest.mark.upstream
def test_table_has_the_verdicts_of_upstream(control_plane):
    assert UPSTREAM, "set METALLB_UPSTREAM to a directory with upstream's controller binary, and its CRDs in crds/"
    denials = collect_denials(control_plane, [UPSTREAM / "controller"], UPSTREAM / "crds", cache_delay=0.3)
    compare_with_table("Upstream", denials)


def test_webhooks_accept_what_upstream_accepts_except_as_documented(control_plane):
    denials = collect_denials(control_plane, ["metallb", "controller"], ROOT / "crds")
    table = compare_with_table("This project", denials)
    documented = (ROOT / "docs/reference/differences.md").read_text().partition("### Stricter validation")[2].partition("\n#")[0]
    for (case, backend), text in denials.items():
        if text and table.get((case, f"Upstream, {backend}")) != "rejects":
            field = re.search(r"spec[.\w]*\.(\w+)", text)
            assert field and f"`{field[1]}`" in documented, f"differences.md does not list {case} ({backend}): {text}"
