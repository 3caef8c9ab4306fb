"""Runs the configurations and the exporter of the `frr` backend with the installed FRR and with a newer one."""

import re

import pytest

from harness import ROOT
from harness.commands import attempt, run
from harness.frr import FRR, frr_root
from harness.traffic import repeating
from harness.waiting import wait_until

pytestmark = pytest.mark.release

NEWER_VERSIONS = [(suite, frr_root(suite), pytest.mark.needs(f"frr:{suite}")) for suite in ("trixie", "forky")]
CONFIGURATIONS = [
    pytest.param(root, file, id=f"{name}-{file.stem}", marks=pytest.mark.ci if (root, file.stem) == ("/", "overrides") else needs)
    for name, root, needs in [("installed", "/", []), *NEWER_VERSIONS]
    for file in sorted((ROOT / "Tests/Speaker/FRRTests/Golden").glob("*.conf"))
]


@pytest.mark.parametrize(("root", "file"), CONFIGURATIONS)
def test_applying_a_configuration_again_changes_nothing(root, file):
    text = file.read_text()
    with FRR(root) as frr:
        if " graceful-restart\n" in text:
            # The reload tool sends each new line twice, and FRR 8.4 rejects this one the second time.
            frr.load(text)
        frr.reload(text)
        applied = frr.vtysh("-c", "show running-config")
        # A line that is removed and added again leaves no trace in the result. vtysh always shows the machine's hostname.
        removals = frr.reload(text, "--test").partition("Lines To Add")[0]
        # Only FRR 8.4 prints the default hop count, so no spelling suits both versions. The guide lists this limitation.
        known = [f" no{line}" for line in applied.splitlines() if line.endswith("ebgp-multihop 255") and "version 8.4" in applied]
        assert re.findall(r"^ *no (?!hostname).*", removals, re.MULTILINE) == known
        frr.reload(text)
        assert frr.vtysh("-c", "show running-config") == applied


@pytest.mark.needs("frr:trixie")
@pytest.mark.parametrize("path", ["livez", "metrics"])
def test_polling_during_a_reload_loses_no_prefix_list(control_plane, path):
    count = 250
    with FRR(frr_root("trixie")) as frr:
        exporter = ["metallb", "frr-metrics", "--metrics-bind-address=127.0.0.1", f"--sockets={frr.directory}"]
        control_plane.start("exporter", exporter)
        request = ["curl", "-fk", "-H", "Authorization: Bearer admin", f"https://127.0.0.1:9121/{path}"]
        wait_until(lambda: attempt(request).returncode == 0, "the exporter responds")
        # The reload tool adds lines in the same way, but its second pass can hide a loss.
        with repeating(lambda: run(request), 0.01):
            frr.load("".join(f"ip prefix-list l{n} permit 10.0.{n}.0/24\n" for n in range(count)))
        for daemon in "bgpd", "zebra":
            assert frr.vtysh("-d", daemon, "-c", "show ip prefix-list").count("permit") == count
