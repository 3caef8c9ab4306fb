"""The fixtures of the cluster tests, their selection by tier, and what a failure leaves behind."""

import json
import os
import pathlib
import re
import shlex
import shutil

import pytest

pytest.register_assert_rewrite("harness")

from harness import ROOT, UPSTREAM_VERSION
from harness.commands import is_isolated
from harness.control_plane import ControlPlane
from harness.installation import Installation, reset
from harness.installers import remove_everything
from harness.lab import Lab, LabOptions

# The command that runs each tier.
TIERS = {"smoke": "hack/test", "ci": "hack/test e2e", "release": "hack/test release", "upstream": "hack/test upstream"}
FAILURES = ROOT / ".build/test-results/failures"
HAS_FAILED = pytest.StashKey()
# The objects whose `save_diagnostics(directory)` is called if the test fails.
DIAGNOSTICS = pytest.StashKey()


def pytest_addoption(parser):
    parser.addoption("--tier", action="append", choices=TIERS, help="run only the tests of this tier; can be repeated")
    parser.addoption("--control", action="store_true", help="also run the traffic tests with upstream, which may fail them")
    parser.addoption("--seed", type=int, default=1, help="seed of the tests with random events (default: 1)")
    parser.addoption("--minutes", type=float, default=3, help="duration of each long test in traffic/test_quiet.py (default: 3)")
    parser.addoption("--list", type=pathlib.Path, help="for hack/test: describe the selected tests in this JSON file")
    parser.addoption("--queue", type=pathlib.Path, help="for hack/test: take batches of tests from this directory")


def pytest_generate_tests(metafunc):
    test = metafunc.definition
    has_control = test.nodeid.startswith("traffic/") and "installation" in metafunc.fixturenames
    if metafunc.config.option.control and has_control and not test.get_closest_marker("upstream"):
        control = pytest.param("upstream", marks=pytest.mark.xfail(reason="upstream is the control"))
        metafunc.parametrize("implementation", ["ours", control])


def marker_options(test, name):
    marker = test.get_closest_marker(name)
    return marker.kwargs if marker else {}


def lab_options(test):
    parameters = test.callspec.params if hasattr(test, "callspec") else {}
    return LabOptions(**marker_options(test, "lab"), upstream_version=parameters.get("upstream_version", UPSTREAM_VERSION))


def tier_of(test):
    """The marker of a parameter overrides that of the function, which overrides that of the file."""
    markers = [*reversed(test.own_markers), *test.parent.iter_markers()]
    return next((marker.name for marker in markers if marker.name in TIERS), None)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    workflows = "".join(file.read_text() for file in (ROOT / ".github/workflows").glob("*.yml"))
    commands = re.findall(r"^ *(?:- )?run: (.*)$", workflows, re.MULTILINE)
    for test in items:
        if not (tier := tier_of(test)) or test.get_closest_marker("skip"):
            raise pytest.UsageError(
                f"no workflow runs {test.nodeid}: give it one of the markers {', '.join(TIERS)}, and do not skip it"
            )
        if TIERS[tier] not in commands:
            raise pytest.UsageError(f"no workflow runs {test.nodeid}: add the step `{TIERS[tier]}` to a workflow")
    items[:] = [test for test in items if tier_of(test) in (config.option.tier or TIERS)]
    # Changing the lab or the operator is slow, so tests with the same needs run together.
    items.sort(key=lambda test: (lab_options(test), "installation" in test.fixturenames))


def pytest_collection_finish(session):
    def describe(test):
        uses_lab = "lab" in test.fixturenames or test.get_closest_marker("lab")
        lab = str(lab_options(test)) if uses_lab else None
        needs = [need for marker in test.iter_markers("needs") for need in marker.args]
        return {"id": test.nodeid, "file": test.path.name, "tier": tier_of(test), "lab": lab, "needs": needs}

    if file := session.config.option.list:
        file.write_text(json.dumps([describe(test) for test in session.items]))


def pytest_runtestloop(session):
    """Shares the work with other processes. Each file in the queue lists tests, and the process that deletes it runs them."""
    if not session.config.option.queue:
        return None
    tests = {test.nodeid: test for test in session.items}
    for file in sorted(session.config.option.queue.iterdir()):
        try:
            batch = [tests[name] for name in json.loads(file.read_text())]
            file.unlink()
        except FileNotFoundError:
            continue
        # With the session as the last test's successor, pytest keeps the lab for the next batch.
        for test, successor in zip(batch, [*batch[1:], session]):
            test.ihook.pytest_runtest_protocol(item=test, nextitem=successor)
    return True


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    is_first_failure = HAS_FAILED not in item.stash
    if call.excinfo and not call.excinfo.errisinstance(pytest.skip.Exception):
        item.stash[HAS_FAILED] = True
    if report.failed:
        directory = FAILURES / re.sub(r"[^\w.-]+", "-", item.nodeid).strip("-")[:200]
        if is_first_failure:
            shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(parents=True, exist_ok=True)
        (directory / f"{call.when}.log").write_text(f"{report.caplog}\n{report.capstdout}\n{report.longreprtext}\n")
        notes = [f"Logs: {directory.relative_to(ROOT)}"]
        for source in item.stash.get(DIAGNOSTICS, []) if is_first_failure else []:
            try:
                source.save_diagnostics(directory)
            except Exception as error:
                notes.append(f"The logs are incomplete: {error}")
        arguments = item.config.invocation_params.args
        options = [
            f"--{name}={item.config.getoption(name)}" for name in ("seed", "minutes") if f"--{name}" in " ".join(arguments)
        ]
        options += ["--control"] if item.config.option.control else []
        # The tiers select the build.
        options += [f"--tier={tier}" for tier in item.config.option.tier or []]
        notes.append(f"Repeat: hack/test cluster {shlex.join([*options, item.nodeid])}")
        report.longrepr = "\n".join([report.longreprtext, "", *notes])
    return report


def pytest_terminal_summary(terminalreporter):
    """Prints what tests have reported with `record_property("note", text)`."""
    for report in terminalreporter.getreports("passed"):
        for name, text in report.user_properties:
            if name == "note":
                terminalreporter.write_line(f"Note: {report.nodeid}: {text}")


@pytest.fixture(autouse=True)
def home(tmp_path, tmp_path_factory, monkeypatch):
    """Keeps kubectl, Helm and the other tools away from the user's files and cluster."""
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("KUBECACHEDIR", str(tmp_path_factory.getbasetemp() / "kubectl"))
    monkeypatch.delenv("KUBECONFIG", raising=False)


@pytest.fixture
def keep_on_failure(request):
    """A function that registers an object with the method `save_diagnostics(directory)`."""
    return request.node.stash.setdefault(DIAGNOSTICS, []).append


@pytest.fixture(scope="session")
def isolation():
    """Required by every test that changes the network. Without root, the test is skipped, except in a workflow."""
    if os.geteuid() != 0 and not os.environ.get("CI"):
        pytest.skip("needs root")
    assert is_isolated(), "run this test with hack/test, as root and with the privileges to create namespaces"


def start_control_plane(request):
    options = marker_options(request.node, "control_plane")
    if options.get("lan"):
        request.getfixturevalue("isolation")
    plane = ControlPlane(**options)
    request.addfinalizer(plane.close)
    return plane


@pytest.fixture(scope="module")
def shared_control_plane(request):
    """One control plane for all tests of a file, with the `control_plane` options in its `pytestmark`."""
    return start_control_plane(request)


@pytest.fixture
def control_plane(request, monkeypatch, keep_on_failure):
    """A new control plane, or `shared_control_plane` if the test also depends on that fixture. KUBECONFIG points to it."""
    is_shared = "shared_control_plane" in request.fixturenames
    plane = request.getfixturevalue("shared_control_plane") if is_shared else start_control_plane(request)
    monkeypatch.setenv("KUBECONFIG", plane.kubeconfig)
    keep_on_failure(plane)
    return plane


@pytest.fixture
def empty_control_plane(shared_control_plane, control_plane):
    """The shared control plane, without what earlier tests have installed."""
    remove_everything(control_plane.api)
    return control_plane


class SharedLab:
    """Keeps a lab for consecutive tests, until one fails or has other `lab` options."""

    lab = None
    last_test = None

    def acquire(self, test):
        options = lab_options(test)
        if self.lab and (self.lab.options != options or HAS_FAILED in self.last_test.stash):
            self.stop()
        self.lab = self.lab or Lab(options)
        self.last_test = test
        return self.lab

    def stop(self):
        if lab := self.lab:
            self.lab = None
            lab.stop()


@pytest.fixture(scope="session")
def shared_lab(isolation):
    shared = SharedLab()
    yield shared
    shared.stop()


@pytest.fixture
def upstream_version():
    """The upstream release on the nodes of `lab`. A test sets this parameter to run with each of `MIGRATED_VERSIONS`."""
    return UPSTREAM_VERSION


@pytest.fixture
def lab(request, shared_lab, keep_on_failure, upstream_version):
    """A lab, with this process as its client."""
    with shared_lab.acquire(request.node).as_client() as lab:
        keep_on_failure(lab)
        yield lab


@pytest.fixture
def empty_lab(lab):
    """The lab without MetalLB, for tests that install it themselves."""
    reset(lab, keeps_operator=False)
    return lab


@pytest.fixture
def implementation():
    """Whose controller and speakers `installation` runs: `ours`, or `upstream` if a test sets this parameter."""
    return "ours"


@pytest.fixture
def installation(request, lab, implementation):
    return Installation(lab, implementation, marker_options(request.node, "extensions"))
