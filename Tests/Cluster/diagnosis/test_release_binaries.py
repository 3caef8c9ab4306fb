"""What only the static, stripped and optimized binaries of hack/build can show."""

import platform
import re
import shutil
import socket
import time

import pytest

from diagnosis import machine_code
from harness import NAMESPACE, RELEASE_BINARIES, ROOT, guide
from harness.api import condition, metallb_object, new_object
from harness.commands import Background, attempt, run
from harness.network import Network
from harness.traffic import wait_until_serving
from harness.waiting import wait_until

pytestmark = [pytest.mark.release, pytest.mark.needs("release-build")]
on_release_lab = pytest.mark.lab(nodes=2, arguments=("--metallb", str(RELEASE_BINARIES / "metallb")))

SYMBOLS = RELEASE_BINARIES / "metallb.debug"
# The entries that libnss-mdns, libnss-myhostname and libnss-resolve add to nsswitch.conf.
NSS_MODULES = ["mdns4_minimal [NOTFOUND=return]", "myhostname", "resolve [!UNAVAIL=return]"]
BUGS = {
    "trap": ("SIGILL", None),
    "invalid address": ("SIGSEGV", machine_code.READ_NULL),
    "stack overflow": ("SIGSEGV", machine_code.RECURSE_FOREVER),
}


def test_the_binary_stays_within_its_size_budget(record_property):
    """Every node downloads the binary, and one careless import can double its size. Only amd64 has a budget."""
    size = (RELEASE_BINARIES / "metallb").stat().st_size
    record_property("note", f"metallb has {size:,} bytes on {platform.machine()}")
    if platform.machine() == "x86_64":
        assert size <= 49_500_000, "look for a new dependency, or an import of Foundation"


@pytest.mark.needs("packages:dnsmasq-base", "libc:bullseye", "libc:trixie")
@pytest.mark.parametrize("binary", ["metallb", "kubectl-metallb"])
@pytest.mark.parametrize("suite", ["bullseye", "trixie"])
def test_names_are_resolved_on_older_and_newer_systems(isolation, suite, binary, tmp_path):
    root = shutil.copytree(ROOT / ".build/roots" / suite, tmp_path / "root", symlinks=True)
    shutil.copy(RELEASE_BINARIES / binary, root)
    (root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
    (root / "etc/hosts").write_text("127.0.0.3 listed.test\n")
    results = {
        "api.test": "127.0.0.2: connection refused",
        "listed.test": "127.0.0.3: connection refused",
        "other.test": "no such host",
    }
    script = 'mkdir -p dev proc; mount --rbind /dev dev; mount --rbind /proc proc; exec chroot . "$@"'
    dnsmasq = "dnsmasq --no-daemon --conf-file= --no-resolv --local=/test/ --host-record=api.test,127.0.0.2"
    with Network(), Background(dnsmasq.split()) as server:
        server.wait_for_output("started")
        for module in NSS_MODULES:
            assert list(root.rglob(f"libnss_{module.split()[0]}.so.2"))
            (root / "etc/nsswitch.conf").write_text(f"hosts: files {module} dns\n")
            for name, expected in results.items():
                command = [f"/{binary}", "status", f"--server=http://{name}:1"]
                result = attempt(["unshare", "--mount", "sh", "-ec", script, "sh", *command], cwd=root)
                assert expected in result.stderr, (module, result)


@on_release_lab
@machine_code.needs_amd64
@pytest.mark.parametrize("bug", BUGS)
def test_the_guide_leads_from_a_crash_to_its_source_line(lab, installation, bug, tmp_path):
    signal, code = BUGS[bug]
    [pod] = installation.speakers("node-1")
    [pid] = lab.pod_processes(pod)
    name = pod["metadata"]["name"]
    functions = machine_code.functions(SYMBOLS, "8WatchdogC9beginStep")
    if code:
        machine_code.overwrite(pid, functions[0].start, code)
    else:
        machine_code.invert_overflow_check(pid, functions)
    installation.create_service("web")

    def last_exit():
        [status] = lab.api.get("Pod", name, NAMESPACE)["status"]["containerStatuses"]
        return status["restartCount"] and status["lastState"].get("terminated")

    message = wait_until(last_exit, "the speaker has been restarted")["message"]
    build_id = re.search(r"Build ID: (\w+)", run(["readelf", "--notes", SYMBOLS]))[1]
    assert f"metallb {run('metallb --version').strip()} (build ID {build_id}) crashed with {signal}" in message

    (tmp_path / "metallb-linux-amd64.debug").symlink_to(SYMBOLS)
    command = guide.commands("docs/operations/troubleshooting.md", "A component crashes")
    backtrace = run(command.replace("speaker-abcde", name), cwd=tmp_path)
    assert "Watchdog" in backtrace
    if bug == "trap":
        assert "arithmetic overflow" in backtrace
        file, line = re.search(r" at [./]*(Sources/\S+):([1-9]\d*):\d+", backtrace).groups()
        assert "+=" in (ROOT / file).read_text().splitlines()[int(line) - 1]


@on_release_lab
@pytest.mark.timeout(1200)
def test_neither_a_slow_api_server_nor_the_lowest_cpu_limit_fails_the_liveness_probe(lab, installation):
    def restarts():
        pods = lab.api.list("Pod", NAMESPACE)
        return sum(status["restartCount"] for pod in pods for status in pod["status"].get("containerStatuses", []))

    before = restarts()
    limited = {"resources": {"limits": {"cpu": "10m"}, "requests": {"cpu": "10m"}}}
    lab.api.patch("MetalLB", "metallb", spec={"speakerConfig": limited, "controllerConfig": limited})
    installation.wait_until_available()
    installation.create_layer2_pool()
    installation.deploy()

    with socket.create_server((lab.host_address("client"), 8443)):
        # This webhook never responds, so one reconcile of the operator takes several minutes.
        webhook = {
            "name": "slow.example.org",
            "clientConfig": {"url": f"https://{lab.host_address('client')}:8443"},
            "rules": [{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*/*"]}],
            "matchConditions": [
                {"name": "ours", "expression": f"request.userInfo.username.contains(':{NAMESPACE}:')"},
                {"name": "not-the-lease", "expression": "request.kind.kind != 'Lease'"},
            ],
            "timeoutSeconds": 9,
            "failurePolicy": "Ignore",
            "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
        }
        version = "admissionregistration.k8s.io/v1"
        with lab.api.applied(new_object(version, "ValidatingWebhookConfiguration", "slow", webhooks=[webhook])):
            pools = [
                metallb_object(
                    "AddressPool", f"pool-{index}", protocol="layer2", addresses=[f"198.18.{index}.0/24"], autoAssign=False
                )
                for index in range(30)
            ]
            lab.api.apply(*pools)
            for index in range(100):
                installation.create_service(f"web-{index}", f"pool-{index % 30}")
            # The watchdog's timeout is two minutes.
            time.sleep(180)
            assert not all(condition(pool, "Ready") for pool in lab.api.list("AddressPool")), "the reconcile was too short"
    wait_until_serving(installation.expose("web", "layer2"))
    assert restarts() == before
    for pod in lab.api.list("Pod", NAMESPACE):
        assert "has made no progress" not in run(f"kubectl -n {NAMESPACE} logs {pod['metadata']['name']}")


@on_release_lab
def test_the_smallest_limits_of_the_sizing_page_work_under_a_kubelet(lab, installation):
    limits = {"speakerConfig": "24Mi", "controllerConfig": "32Mi"}
    lab.api.patch(
        "MetalLB", "metallb", spec={name: {"resources": {"limits": {"memory": limit}}} for name, limit in limits.items()}
    )
    installation.wait_until_available()
    assert condition(lab.api.get("MetalLB", "metallb"), "PlatformSupported")["reason"] != "LowMemoryLimit"
    installation.serve()
    for pod in installation.speakers():
        [pid] = lab.pod_processes(pod)
        assert re.search(r"VmLck:\s+[1-9]", run(f"cat /proc/{pid}/status"))
    assert {
        status["restartCount"] for pod in lab.api.list("Pod", NAMESPACE) for status in pod["status"]["containerStatuses"]
    } == {0}
    lab.api.patch("MetalLB", "metallb", spec={"speakerConfig": {"resources": {"limits": {"memory": "23Mi"}}}})
    lab.api.wait_for_event("LowMemoryLimit", "at least 24Mi")
