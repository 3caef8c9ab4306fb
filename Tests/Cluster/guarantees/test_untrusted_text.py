"""No text from the cluster controls the administrator's terminal, or begins a line of a command's output.

The fixture stores a marker where each role can. A proxy also appends it to every string of a section of each object.
Names stay as they are, because the API server validates them.
"""

import concurrent.futures
import json
import re

import pytest

from guarantees.proxy import Proxy
from guarantees.test_unreadable_by_commands import CLIENT, COMMANDS, RuleIf, cluster  # noqa: F401
from harness import NAMESPACE
from harness.api import metallb_object, new_object
from harness.commands import attempt

pytestmark = pytest.mark.control_plane()

MARKER = "\x1b[35m\nMARKER\r\x9b\x7f\u2028\u202e'    fix: MARKER" + "z" * 2000
UNSAFE = re.compile(r"[\x00-\x09\x0b-\x1f\x7f-\x9f\u2028\u202e]|^\s*(fix: )?MARKER", re.MULTILINE)
UNBOUNDED = "z" * 1501
# The annotations that a tenant can set on a Service. The last one is misspelled, so a command that renames it is suggested.
ANNOTATIONS = ["address-pool", "loadBalancerIPs", "allow-shared-ip", "ip-allocated-from-pool", "adress-pool"]
SERVICES = [key.lower() for key in ANNOTATIONS]
EXTRA_COMMANDS = [
    "status --problems --no-probe",
    "status nodes -o wide --no-probe",
    "status -o json --no-probe",
    "status -o yaml --no-probe",
    "uninstall",
    *(f"explain {name} -o wide --no-probe" for name in SERVICES),
]
SAMPLE = ["status --problems", "status -o yaml", "explain address-pool", "explain loadbalancerips"]


@pytest.fixture(scope="module")
def plane(cluster):  # noqa: F811
    """Adds the text that a tenant, an editor of pools and a node can store."""
    api = cluster.plane.api
    spec = {"type": "LoadBalancer", "ports": [{"port": 80}]}
    for name, key in zip(SERVICES, ANNOTATIONS):
        # A command with a long value would be omitted.
        value = MARKER.rstrip("z") if key == "adress-pool" else MARKER
        api.apply(new_object("v1", "Service", name, None, None, {f"metallb.io/{key}": value}, spec=spec))
    api.patch("Service", "ip-allocated-from-pool", status={"loadBalancer": {"ingress": [{"ip": "192.0.2.242"}]}})
    api.patch("Gateway", "shop", spec={"addresses": [{"value": MARKER}]})
    api.apply(metallb_object("IPAddressPool", "marked", addresses=[MARKER]))
    api.apply(metallb_object("L2Advertisement", "marked", ipAddressPools=[MARKER], interfaces=[MARKER]))
    problem = {"severity": "Error", "reason": "Marked", "message": MARKER}
    api.patch("ConfigurationState", "controller", status={"problems": [problem]})
    api.patch("Pod", "speaker-second", NAMESPACE, status={"reason": MARKER, "message": MARKER})
    return cluster.plane


def marked(value, key=None):
    """Appends the marker to every string that is not a time."""
    if isinstance(value, dict):
        return {name: marked(member, name) for name, member in value.items()}
    if isinstance(value, list):
        return [marked(item, key) for item in value]
    return value + MARKER if isinstance(value, str) and not key.endswith(("Time", "Timestamp")) else value


def mark_section(section):
    def edit(item):
        parent = item["metadata"] if section == "annotations" else item
        if section in parent:
            parent[section] = marked(parent[section], section)

    return RuleIf("edit", [], value=edit, condition=lambda line: line.startswith("GET") and "/log?" not in line)


def output_of(plane, command, section=None):
    with Proxy(plane, [CLIENT], is_dry_run=True) as proxy:
        if section:
            proxy.enter_context(proxy.applying(mark_section(section)))
        url = proxy.urls[CLIENT]
        kubeconfig = plane.write_kubeconfig(f"kubeconfig-{url.rpartition(':')[2]}", server=url)
        result = attempt(f"metallb {command} --kubeconfig {kubeconfig} 2>&1", cwd=plane.directory)
    assert result.returncode in (0, 1, 2), result.stdout
    return result.stdout


def check(plane, commands, section=None):
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        outputs = dict(zip(commands, pool.map(lambda command: output_of(plane, command, section), commands)))
    failures = [
        f"{command}: {output.replace('z' * 100, '')!r}"
        for command, output in outputs.items()
        if UNSAFE.search(output) or (UNBOUNDED in output and not re.search("-o (json|yaml)", command))
    ]
    if failures:
        pytest.fail("\n".join(failures), pytrace=False)
    return outputs


@pytest.mark.ci
def test_stored_text_is_escaped(plane):
    outputs = check(plane, [command for command in EXTRA_COMMANDS if command.startswith(tuple(SAMPLE))])
    assert all("MARKER" in output for output in outputs.values())


@pytest.mark.ci
def test_json_is_exact(plane):
    [output] = check(plane, ["status -o json --no-probe"]).values()
    assert any(MARKER in problem["message"] for problem in json.loads(output)["problems"])


@pytest.mark.release
@pytest.mark.parametrize("section", [None, "annotations", "spec", "status", "data"])
def test_no_command_passes_on_any_string(plane, section):
    check(plane, COMMANDS + EXTRA_COMMANDS, section)
