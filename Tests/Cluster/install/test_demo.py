"""Runs the demo, which starts its own lab and verifies each of its steps."""

import json
import re

import pytest

from harness import ROOT, guide
from harness.commands import Background

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


@pytest.fixture
def run_demo(isolation, shared_lab, tmp_path):
    """A function that runs the demo with additional options, checks its failover, and returns its report and its output."""
    # An idle lab of an earlier test would compete for CPU time.
    shared_lab.stop()

    def run(*options):
        file = tmp_path / "report.json"
        command = ["metallb-lab", "demo", *options]
        with Background([*command, "--kubernetes", ROOT / ".build/kubernetes/bin", "--json", file]) as demo:
            try:
                assert demo.process.wait() == 0
            finally:
                print(demo.output)

        report = json.loads(file.read_text())
        assert report["ok"] and all(step["ok"] for step in report["steps"])
        summary = report["summary"]
        assert summary["ownerBefore"] and summary["ownerBefore"] != summary["ownerAfter"]
        # Kubernetes would notice the crash only after 40 s.
        assert summary["failoverSeconds"] < 10
        assert summary["lastFailureSeconds"] < 10
        assert summary["objectsLeft"] == 0
        return report, demo.output

    return run


@pytest.mark.ci
def test_without_ipv6_the_demo_installs_fails_over_and_uninstalls(run_demo):
    _, output = run_demo("--disable-ipv6")
    excerpts = r".* ELAPSED .*\n", r".* send a request .*\n.*\n", r".* crash node-.*\n.*\n.*\n"
    guide.assert_readme_shows("Try it without a cluster", "".join(re.search(pattern, output)[0] for pattern in excerpts))


@pytest.mark.release
def test_without_ipv6_the_demo_changes_backend_and_proxy(run_demo):
    report, _ = run_demo("--disable-ipv6", "--router", "frr", "--switch-backends", "--switch-proxy")
    outages = [(switch["backend"], switch["withoutRouteSeconds"]) for switch in report["summary"]["router"]["switches"]]
    assert outages == [("frr", 0), ("native", 0)]
    results = [step.get("figures", {}) for step in report["steps"]]
    proxy_change = [result.get("proxyMode") for result in results].index("iptables")
    assert any("reachableSeconds" in result for result in results[proxy_change:])
