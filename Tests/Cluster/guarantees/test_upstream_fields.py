"""Checks that the CRDs declare every field of the pinned releases of upstream, its operator and frr-k8s."""

import pytest
import yaml

from harness import ROOT, UPSTREAM

pytestmark = pytest.mark.upstream


def schemas(files):
    """Returns the schemas of the CRDs in the files, keyed by the CRD's name and version."""
    return {
        f"{item['metadata']['name']}/{version['name']}": version["schema"]["openAPIV3Schema"]
        for file in files
        for item in yaml.load_all(file.read_text(), yaml.CSafeLoader)
        if item and item["kind"] == "CustomResourceDefinition"
        for version in item["spec"]["versions"]
    }


def missing_fields(theirs, ours, path):
    if "items" in theirs:
        yield from missing_fields(theirs["items"], ours["items"], path)
    if ours.get("x-kubernetes-preserve-unknown-fields") and "properties" not in ours:
        return
    for name, field in theirs.get("properties", {}).items():
        if name in ours.get("properties", {}):
            yield from missing_fields(field, ours["properties"][name], f"{path}.{name}")
        else:
            yield f"{path}.{name}"


@pytest.mark.parametrize("pattern", ["crds/*.yaml", "operator/metallb-operator.yaml", "frr-k8s/frr-k8s.yaml"])
def test_every_field_of_upstream_is_declared(pattern):
    theirs, ours = schemas(UPSTREAM.glob(pattern)), schemas(ROOT.glob("crds/*.yaml"))
    assert theirs
    assert [path for name, schema in theirs.items() for path in missing_fields(schema, ours[name], name)] == []
