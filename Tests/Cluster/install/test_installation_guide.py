"""Publishes a release, and runs the commands of the README and of docs/installation as they are written."""

import concurrent.futures
import pathlib
import re

import pytest
import yaml

from harness import BINARIES, NAMESPACE, ROOT, guide
from harness.commands import run
from harness.installation import EXAMPLE_RANGE
from harness.releases import VERSION, clone_working_tree, configure_registry, registry_on_localhost
from harness.traffic import wait_until_serving

pytestmark = pytest.mark.ci
REGISTRY = "localhost:5077/lab"
PAGES = [ROOT / "README.md", *ROOT.glob("docs/installation/*.md")]
BLOCKS = {f"{page.stem}: {heading}": blocks for page in PAGES for heading, blocks in guide.sections(page).items()}
# The sections that the last test runs. skipped_sections.yaml lists the others.
STAGES = {
    "install": ["README: Install on a cluster"],
    "install again": ["manifest: Install the operator", "manifest: Create the MetalLB resource"],
    "inspect": [
        "openshift: Collect data for a support case",
        "manifest: Verify a release",
        "manifest: Verify the installation",
        "air-gapped: Verify the images",
        "air-gapped: Policies that rewrite images",
        "gitops: Customize with kustomize",
        "gitops: Verify the installation",
        "migration: Preview the result",
    ],
    "migrate": ["migration: Apply the manifest"],
    "uninstall": [
        "uninstall: Remove the controller and the speakers",
        "uninstall: Manifest",
        "uninstall: Remove the CRDs of frr-k8s",
        "uninstall: Verify the removal",
    ],
    "install with Helm": [
        "helm: Create the namespace",
        "helm: Add pools and peers",
        "helm: From a release",
        "helm: Verify the installation",
    ],
    # The replaced release comes from this project's chart, not upstream's, so it leaves few objects behind.
    "migrate with Helm": ["migration: Helm", "migration: Verify the migration"],
}
# Helm needs an option to use a registry without TLS.
HELM = 'helm() { [[ $* != *oci://* ]] || set -- "$@" --plain-http; command helm "$@"; }\n'


def test_each_sh_block_is_one_script_under_the_nearest_heading(tmp_path):
    script = "# a comment\ncat <<EOF\n  indented\n\nEOF\n"
    parts = [
        "# Title\n```text\n# not a heading\n```",
        f"## Install\n```sh\n{script}```",
        "1. In a list:\n\n    ```sh\n    echo a \\\n      b\n    ```",
        "### Verify\n```sh\ntrue\n```",
    ]
    (tmp_path / "page.md").write_text("\n\n".join(parts))
    assert guide.sections(tmp_path / "page.md") == {"Install": [script, "echo a \\\n  b\n"], "Verify": ["true\n"]}


def test_examples_do_not_count_as_words(tmp_path):
    (tmp_path / "page.md").write_text("# Title\n\nRun this:\n\n```sh\n# a comment\necho a\n```\n\nDone.\n")
    assert guide.prose_words(tmp_path / "page.md") == len(["#", "Title", "Run", "this:", "Done."])


def test_the_tables_in_sample_outputs_have_the_columns_of_a_real_table():
    def headers(text):
        return {tuple(re.split("  +", line)) for line in re.findall(r"(?m)^[A-Z][A-Z()-]+(?: +[A-Z()-]+)+$", text)}

    # A cluster test compares the README's output of kubectl with a run.
    real = [*guide.sections("README.md", "text")["Expose a Service"]]
    real += [file.read_text() for file in ROOT.glob("Tests/Commands/*/Golden/*.txt")]
    blocks = [block for page in ROOT.glob("docs/**/*.md") for found in guide.sections(page, "text").values() for block in found]
    shown = headers("".join(blocks))
    assert shown and shown - headers("\n".join(real)) == set()


def test_the_code_blocks_of_the_readme_are_not_cut_off():
    blocks = [block for language in ("sh", "text") for found in guide.sections("README.md", language).values() for block in found]
    assert not [line for block in blocks for line in block.splitlines() if len(line) > guide.README_COLUMNS]


def test_the_guide_has_at_most_43900_words_of_prose_outside_the_reference():
    pages = set(ROOT.glob("docs/**/*.md")) - set(ROOT.glob("docs/reference/*.md"))
    assert sum(map(guide.prose_words, pages)) <= 43_900


def test_every_section_with_commands_is_either_run_or_skipped_with_a_reason():
    reasons = yaml.safe_load(pathlib.Path(__file__).with_name("skipped_sections.yaml").read_text())
    skipped = {f"{page}: {heading}" for page in reasons for heading, reason in reasons[page].items() if reason}
    staged = {section for sections in STAGES.values() for section in sections}
    assert staged | skipped == set(BLOCKS)
    assert not staged & skipped


def test_every_block_is_valid_bash_and_defines_the_variables_that_it_uses():
    for section, blocks in BLOCKS.items():
        for block in blocks:
            run(["bash", "-n", "-c", block])
            for use in re.finditer(r"\$\{?(?!HOME\b)([A-Z_]+)", block):
                assert f"{use[1]}=" in block[: use.start()], section


@pytest.fixture
def checkout(empty_lab, tmp_path, monkeypatch):
    """A user's directory with the samples, the chart and the manifest of a published release. Sets REGISTRY and RELEASE."""
    monkeypatch.setenv("REGISTRY", REGISTRY)
    monkeypatch.setenv("RELEASE", str(tmp_path / "release"))
    monkeypatch.setenv("COSIGN_PASSWORD", "secret")
    run("cosign generate-key-pair", cwd=tmp_path)
    clone = clone_working_tree(tmp_path / "clone")
    # The guide's commands do not run the plugin, and compressing its debug build is slow.
    run("install /dev/stdin ~/plugin", input=f"#!/bin/sh\necho {VERSION}\n")
    run(f"ln -s {BINARIES}/metallb ~/metallb; for name in metallb plugin; do echo $name >~/$name.debug; done")
    binaries = {"METALLB_BINARY": tmp_path / "metallb", "METALLB_PLUGIN_BINARY": tmp_path / "plugin"}
    with registry_on_localhost(empty_lab, configure_registry(tmp_path / "registry", 5077)):
        # Releasing twice checks reproducibility, because the second release is rejected if any digest differs.
        for options in "--parts ~/first", "--parts ~/second --key ~/cosign.key":
            run(f"hack/release {VERSION} --registry $REGISTRY --output $RELEASE {options}", cwd=clone, env=binaries)
        run("cmp ~/metallb.debug $RELEASE/metallb-linux-*.debug; cmp ~/plugin.debug $RELEASE/kubectl-metallb-linux-*.debug")
        run("mkdir ~/checkout; cp -r samples bundle ~/checkout/; cp $RELEASE/metallb-operator.yaml ~/checkout/bundle/")
        yield tmp_path / "checkout"


@pytest.mark.timeout(1200)
@pytest.mark.release
def test_the_documented_commands_verify_install_migrate_and_remove_a_release(lab, checkout):
    def run_section(section):
        script = "".join(block for block in BLOCKS[section] if not block.startswith("podman build"))
        script = re.sub(r"(?m)^export (REGISTRY|RELEASE)=.*\n", "", script).replace(EXAMPLE_RANGE, lab.ranges[4])
        # Bash would not stop at an error on the left of `&&`.
        return run(HELM + script.replace(" &&\n", "\n"), cwd=checkout)

    def follow(stage):
        return [run_section(section) for section in STAGES[stage]]

    def assert_pods_run_the_release():
        [image] = {pod["spec"]["containers"][0]["image"] for pod in lab.api.list("Pod", NAMESPACE)}
        assert image.startswith(f"{REGISTRY}/metallb:v{VERSION}@sha256:")

    def wait_for_service():
        # A cached MAC address would work without any speaker.
        lab.owner(lab.address())
        wait_until_serving([lab.address()])

    follow("install")
    assert_pods_run_the_release()
    follow("install again")
    run(f"sed s/{EXAMPLE_RANGE}/$LAB_ADDRESSES/ samples/ipaddresspool.yaml | kubectl apply -f - -f samples/service.yaml")
    run("kubectl rollout status deployment/web --timeout=3m")
    wait_for_service()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(run_section, STAGES["inspect"]))
    assert "web" in run("tar -xOf must-gather.local.*/*/metallb.tar --wildcards '*/services.json'", cwd=checkout)

    follow("migrate")
    wait_for_service()
    assert follow("uninstall")[-1] == "MetalLB is removed\n"
    assert not lab.api.find("Namespace", NAMESPACE)

    follow("install with Helm")
    assert f"metallb-{VERSION}" in run(f"helm -n {NAMESPACE} list")
    assert_pods_run_the_release()
    wait_for_service()
    # These values name the image of the release.
    run(f"helm -n {NAMESPACE} get values metallb --all -o yaml > migration.yaml", cwd=checkout)
    follow("migrate with Helm")
    wait_for_service()
