"""Runs `configmaptocrs` the way that users run upstream's converter, with a directory mounted at /var/input."""

import pytest
import yaml

from harness.api import new_object
from harness.commands import attempt

pytestmark = pytest.mark.ci
CONFIGURATION = "address-pools: [{name: gold, protocol: layer2, addresses: [10.0.0.0/24], colour: red}]"
CONFIG_MAP = yaml.dump(new_object("v1", "ConfigMap", "config", "lb", data={"config": CONFIGURATION}))


@pytest.fixture
def convert(isolation, tmp_path):
    """A function that returns the result of a run, and the files that the directory then contains."""

    def run_converter(files, arguments=""):
        for name, text in files.items():
            (tmp_path / name).write_text(text)
        mounts = f"mount -t tmpfs none /var; mkdir /var/input; mount --bind {tmp_path} /var/input"
        result = attempt(["unshare", "--mount", "bash", "-ec", f"{mounts}; exec -a configmaptocrs metallb {arguments}"])
        return result, {file.name: file.read_text() for file in tmp_path.iterdir()}

    return run_converter


def test_config_yaml_becomes_resources_yaml_in_the_namespace_of_the_configmap(convert):
    result, files = convert({"config.yaml": CONFIG_MAP})
    assert (result.returncode, result.stdout) == (0, "")
    assert "colour" in result.stderr
    assert files.keys() == {"config.yaml", "resources.yaml"}
    assert files["resources.yaml"].startswith("#")
    for text in ("kind: IPAddressPool", "kind: L2Advertisement", "namespace: lb"):
        assert text in files["resources.yaml"]


@pytest.mark.parametrize("arguments", ["-source old.yaml -only-data -stdout", "--source=./old.yaml --only-data=true --stdout"])
def test_flags_are_accepted_with_one_dash_or_two(convert, arguments):
    result, files = convert({"old.yaml": CONFIGURATION}, arguments)
    assert result.returncode == 0
    assert "kind: IPAddressPool" in result.stdout and "namespace: metallb-system" in result.stdout
    assert files.keys() == {"old.yaml"}


@pytest.mark.parametrize("value, is_valid", [("0", True), ("False", True), ("maybe", False)])
def test_boolean_flags_accept_the_same_values_as_in_go(convert, value, is_valid):
    result, files = convert({"config.yaml": CONFIGURATION}, f"-only-data=1 -stdout={value}")
    assert (result.returncode == 0) == is_valid
    assert ("resources.yaml" in files) == is_valid


FAILURES = {
    "invalid YAML": ("address-pools: [", "-only-data", "error: "),
    "invalid addresses": (CONFIG_MAP.replace("10.0.0.0/24", "ten"), "", "ten"),
    "not a ConfigMap": (yaml.dump(new_object("v1", "Pod", "x")), "", "ConfigMap"),
    "no such file": (CONFIG_MAP, "-source none.yaml", "none.yaml"),
    "a path outside the directory": (CONFIG_MAP, "-source ../../etc/hostname", "--source ../../etc/hostname"),
}


@pytest.mark.parametrize("text, arguments, message", FAILURES.values(), ids=FAILURES)
def test_a_failure_is_reported_and_leaves_the_output_unchanged(convert, text, arguments, message):
    original = {"config.yaml": text, "resources.yaml": "kept: true\n"}
    result, files = convert(original, arguments)
    assert result.returncode != 0 and message in result.stderr
    assert files == original
