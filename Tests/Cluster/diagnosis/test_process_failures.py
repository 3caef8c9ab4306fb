"""Crashes, hangs and the host's libraries. See also test_release_binaries.py."""

import re
import signal
import socket

import pytest

from diagnosis import machine_code
from harness import BINARIES, NAMESPACE
from harness.commands import Background, attempt, run
from harness.network import Network
from harness.traffic import wait_until_serving
from harness.waiting import wait_until

pytestmark = pytest.mark.ci


@pytest.mark.parametrize("binary", ["metallb", "kubectl-metallb"])
@pytest.mark.parametrize("name", ["SIGILL", "SIGTRAP", "SIGABRT", "SIGBUS", "SIGFPE", "SIGSEGV"])
def test_a_fatal_signal_is_reported_and_ends_the_process(binary, name, tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(60)
        command = [binary, "status", f"--server=http://127.0.0.1:{server.getsockname()[1]}", "--request-timeout=5m"]
        with Background(command, env={"SWIFT_BACKTRACE": "enable=no"}, cwd=tmp_path) as process, server.accept()[0]:
            assert process.stop(signal.Signals[name]) == -signal.Signals[name]
    version = run([binary, "--version"]).strip()
    assert re.search(rf"fatal: metallb {version} .*crashed with {name} in thread .*; backtrace:( 0x\w+){{2,}}\n", process.output)


@pytest.mark.parametrize("command", ["metallb status", "kubectl-metallb status", "metallb controller"])
def test_no_module_that_the_host_configures_is_loaded(isolation, command, tmp_path):
    files = {
        "nsswitch.conf": "".join(f"{database}: planted files\n" for database in ("hosts", "services", "passwd", "group")),
        "openssl.cnf": "openssl_conf = main\n[main]\nproviders = all\n[all]\nplanted = provider\n[provider]\nactivate = 1\n",
        "config": """{current-context: a, contexts: [{name: a, context: {cluster: a}}],
            clusters: [{name: a, cluster: {server: 'https://localhost'}}]}""",
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -keyout server.pem -out server.pem", cwd=tmp_path)
    script = f"mount --bind nsswitch.conf /etc/nsswitch.conf; LD_DEBUG=files {command}; exec sleep 300"
    variables = {"KUBECONFIG": "config", "OPENSSL_CONF": "openssl.cnf"}
    with Network(), Background("openssl s_server -www -port 443", cwd=tmp_path) as server:
        server.wait_for_output("ACCEPT")
        with Background(["unshare", "--mount", "sh", "-c", script], env=variables, cwd=tmp_path) as process:
            # The explanation of this error uses OpenSSL.
            process.wait_for_output("certificate")
    assert "file=libc.so" in process.output
    assert not re.findall(r"file=\S*planted\S*", process.output)


@pytest.mark.release
@machine_code.needs_amd64
def test_a_component_with_a_stuck_control_loop_is_restarted(lab, installation):
    loops = {
        "component=speaker": "CoreReconcilerC13updateService.*NamespacedNameVF$",
        "component=controller": "MetalLBController23ConfigurationReconcilerC9reconcile.*ResultOyF$",
        "control-plane=controller-manager": "InstallationReconcilerC9reconcile.*ResultOyYaKF$",
    }
    # Only the release build has a separate symbol file.
    symbols = next(BINARIES.glob("metallb.debug"), BINARIES / "metallb")
    pods = []
    for labels, pattern in loops.items():
        pod = lab.api.list("Pod", NAMESPACE, labels)[0]
        pods.append(pod["metadata"]["name"])
        [function] = machine_code.functions(symbols, pattern)
        machine_code.overwrite(*lab.pod_processes(pod), function.start, machine_code.BLOCK_FOREVER)
    # Give each loop some work.
    installation.create_layer2_pool()
    installation.create_service("web")
    lab.api.patch("MetalLB", "metallb", spec={"bgpBackend": "native"})
    installation.deploy()

    for pod in pods:
        previous_log = f"kubectl -n {NAMESPACE} logs --previous {pod}"
        wait_until(lambda: "has made no progress" in attempt(previous_log).stdout, f"{pod} is restarted", 420, interval=5)
    installation.wait_until_available()
    wait_until_serving(lab.api.wait_for_addresses("web"))
