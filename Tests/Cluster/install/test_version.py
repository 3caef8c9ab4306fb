"""An upgrade restarts the Pods only if the version has changed, because the version is the tag of the image."""

import pathlib
import re

import pytest

from harness import ROOT
from harness.commands import run
from harness.releases import VERSION, clone_working_tree, commit

pytestmark = pytest.mark.ci


def changes_since_release(checkout: pathlib.Path) -> list[str]:
    """Returns the shipped files that have changed since the changelog's first section got its date."""
    heading = re.search(r"(?m)^## .*", (checkout / "CHANGELOG.md").read_text())[0]
    if heading.endswith("Unreleased"):
        return []
    # Without such a commit, the release is just being prepared.
    release = run(["git", "log", "-1", "--format=%H", "-S", heading, "--", "CHANGELOG.md"], cwd=checkout).strip()
    shipped = ["Sources", ":!Sources/Development", "Package.swift", "bundle", "crds"]
    return run(["git", "diff", "--name-only", release, "--", *shipped], cwd=checkout).split() if release else []


def test_a_released_version_does_not_change():
    assert not changes_since_release(ROOT), f"version {VERSION} is released; run hack/set-version with the next version"


def test_the_first_change_after_a_release_requires_a_new_version(tmp_path):
    clone = clone_working_tree(tmp_path / "clone")
    run("sed -i '0,/^## .*/s//## 1.99.0 - 2000-01-01/' CHANGELOG.md", cwd=clone)
    commit(clone)
    assert changes_since_release(clone) == []
    run("echo >>Package.swift", cwd=clone)
    assert changes_since_release(clone) == ["Package.swift"]
    run("hack/set-version 1.100.0", cwd=clone)
    assert changes_since_release(clone) == []
    release = run("git rev-parse --short=8 HEAD", cwd=clone).strip()
    assert f"PREVIOUS_RELEASE={release}\n" in (clone / "hack/lib/versions").read_text()
