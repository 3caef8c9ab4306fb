"""Tests what keeps the pinned releases of upstream current: the nightly check, Renovate's rules and the guide."""

import json
import re

import pytest
import yaml

from harness import EARLIER_UPSTREAM_VERSIONS, NEWEST_UPSTREAM_VERSION, ROOT
from harness.commands import attempt, run

pytestmark = pytest.mark.ci


def check(directory, tags):
    """Runs the check with the pin v0.9.9 and a local repository, which does not exist if `tags` is None."""
    run(["install", "-D", "hack/check-upstream", directory / "hack/check-upstream"])
    run(["install", "-D", "/dev/stdin", directory / "hack/lib/versions"], input="UPSTREAM_VERSION=v0.9.9\n")
    if tags is not None:
        git = "git -C upstream -c user.name=test -c user.email=test@example.org"
        commands = ["git init upstream", f"{git} commit --allow-empty -m first", *(f"{git} tag -m release {tag}" for tag in tags)]
        run("\n".join(commands), cwd=directory)
    return attempt([directory / "hack/check-upstream", directory / "upstream"])


def test_the_check_ignores_older_releases_and_other_tags(tmp_path):
    result = check(tmp_path, ["v0.8.10", "v0.9.9", "v0.10.0-rc1", "metallb-chart-0.10.0", "api/v0.10.0"])
    assert (result.returncode, result.stdout) == (0, "v0.9.9 is the newest release of upstream.\n")


@pytest.mark.parametrize("newer", ["v0.9.10", "v0.10.0", "v1.0.0"])
def test_the_check_names_a_newer_release(tmp_path, newer):
    result = check(tmp_path, ["v0.9.9", newer])
    assert result.returncode == 1
    assert f"upstream has released {newer}, but UPSTREAM_VERSION in hack/lib/versions is v0.9.9" in result.stderr


@pytest.mark.parametrize("tags", [None, [], ["v0.9.8"]], ids=["unreachable", "no tags", "outdated mirror"])
def test_the_check_fails_if_it_cannot_find_the_pinned_release(tmp_path, tags):
    result = check(tmp_path, tags)
    assert result.returncode == 1
    assert "cannot find the tag v0.9.9" in result.stderr


def test_the_nightly_workflow_runs_the_check():
    jobs = yaml.safe_load((ROOT / ".github/workflows/nightly.yml").read_text())["jobs"]
    assert {"run": "hack/check-upstream"} in [step for job in jobs.values() for step in job["steps"]]


def renovated_values(dependency):
    """Returns the versions and digests that the regular expressions in renovate.json find for a dependency."""
    values = set()
    for manager in json.loads((ROOT / "renovate.json").read_text())["customManagers"]:
        text = "\n".join(file.read_text() for pattern in manager["managerFilePatterns"] for file in ROOT.glob(pattern))
        for expression in manager["matchStrings"]:
            for match in re.finditer(expression.replace("(?<", "(?P<"), text):
                groups = match.groupdict()
                if groups.get("depName", manager.get("depNameTemplate")) == dependency:
                    values.add(groups.get("currentDigest") or groups["currentValue"])
    return values


def test_renovate_finds_the_pins_of_upstream_its_operator_and_frr_k8s():
    assert renovated_values("metallb/metallb") == {NEWEST_UPSTREAM_VERSION}
    assert renovated_values("metallb/metallb-operator") == {run(". hack/lib/versions; printf $UPSTREAM_OPERATOR_COMMIT")}
    deployed = re.findall(r"/frr-k8s:v([\d.]+)", (ROOT / "bundle/catalog/index.yaml").read_text())
    assert [*renovated_values("metallb/frr-k8s")] == deployed != []


def test_the_guide_names_the_pinned_releases():
    section = (ROOT / "docs/installation/migration.md").read_text().partition("## Supported releases\n")[2].partition("\n#")[0]
    named = {f"v{version}" for version in re.findall(r"\d+\.\d+\.\d+", section)}
    assert named == {NEWEST_UPSTREAM_VERSION, *EARLIER_UPSTREAM_VERSIONS}
    charts = re.findall(r"(?:--version |metallb-)(\d+\.\d+\.\d+)", (ROOT / "docs/installation/return.md").read_text())
    assert {f"v{version}" for version in charts} == {NEWEST_UPSTREAM_VERSION}
