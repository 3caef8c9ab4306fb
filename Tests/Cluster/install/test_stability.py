"""Checks that the CRDs, the guide and the README agree on what the project promises."""

import re

import pytest
import yaml

from harness import ROOT

pytestmark = pytest.mark.ci
PAGE = ROOT / "docs/reference/stability.md"


def experimental_fields(schema, path=()):
    if "experimental" in schema.get("description", "").lower():
        yield ".".join(path)
    for name, field in schema.get("properties", {}).items():
        yield from experimental_fields(field, (*path, name))


def linked_text(link):
    """Returns the section that a link points to, or the whole page if the link has no anchor."""
    page, _, anchor = link.partition("#")
    text = (PAGE.parent / page).read_text()
    sections = {
        re.sub(r"[^\w -]", "", part.partition("\n")[0]).lower().replace(" ", "-"): part for part in re.split(r"\n##+ ", text)
    }
    return sections[anchor] if anchor else text


def test_experimental_features_are_marked_in_their_crds_and_on_their_pages():
    rows = re.findall(r"(?m)^\| \[.*]\(([^)]*)\) \| `(\w+)` \| `([\w.]+)", PAGE.read_text())
    marked = set()
    for file in ROOT.glob("crds/*.yaml"):
        spec = yaml.safe_load(file.read_text())["spec"]
        for version in spec["versions"]:
            marked |= {(spec["names"]["kind"], field) for field in experimental_fields(version["schema"]["openAPIV3Schema"])}
    assert rows and marked == {(kind, f"spec.extensions.{field}") for _, kind, field in rows}
    for link, _, _ in rows:
        assert "stability.md#experimental-features" in linked_text(link), link


@pytest.mark.parametrize("page", ["README.md", "docs/index.md"])
def test_introduction_denies_an_affiliation_with_upstream(page):
    assert "not affiliated with" in (ROOT / page).read_text().partition("\n## ")[0]
