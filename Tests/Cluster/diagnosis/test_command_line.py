"""Runs `status`, `explain`, `peers` and `plan` as users, scripts and shells do, against an API server without speakers."""

import contextlib
import json
import shutil
import uuid

import pytest
import yaml

from harness import NAMESPACE, ROOT
from harness.api import metallb_object, new_object
from harness.commands import attempt, run
from harness.waiting import wait_until

pytestmark = [pytest.mark.ci, pytest.mark.usefixtures("cluster")]
UDP = [{"name": "", "protocol": "UDP", "port": 53}]


def metallb(line, **options):
    return attempt(["metallb", *line.split()], **options)


def create_service(api, name, address=None, ports=UDP):
    api.apply(new_object("v1", "Service", name, "shop", spec={"type": "LoadBalancer", "ports": ports}))
    if address:
        api.patch("Service", name, "shop", status={"loadBalancer": {"ingress": [{"ip": address}]}})


def link(directory, name):
    (directory / name).symlink_to(shutil.which("metallb"))
    return directory / name


@pytest.fixture(scope="module")
def api(shared_control_plane):
    shared_control_plane.install_crds()
    shared_control_plane.api.apply(new_object("v1", "Namespace", "shop"))
    return shared_control_plane.api


@pytest.fixture
def cluster(api, control_plane, monkeypatch):
    """A pool and the Service shop/web, but no advertisement."""
    monkeypatch.setenv("METALLB_NAMESPACE", NAMESPACE)
    api.apply(metallb_object("IPAddressPool", "gold", addresses=["192.0.2.0/28"]))
    create_service(api, "web", "192.0.2.3")
    yield control_plane
    for kind in ("Service", "EndpointSlice", "Event"):
        api.delete(kind, namespace="shop")
    for kind in "MetalLB IPAddressPool L2Advertisement BGPAdvertisement BGPPeer Deployment DaemonSet Pod Node".split():
        api.delete(kind, namespace=NAMESPACE, grace_period_seconds=0)


@pytest.fixture
def upstream_speaker(cluster):
    labels = {"app": "metallb", "component": "speaker"}
    container = {"name": "speaker", "image": "quay.io/metallb/speaker:v0.13.12"}
    spec = {
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
    }
    cluster.api.apply(new_object("apps/v1", "DaemonSet", "speaker", NAMESPACE, labels, spec=spec))
    cluster.create_node("node", "10.0.1.1")
    cluster.create_pod("speaker-1", "node", "10.0.1.1", workload=cluster.api.get("DaemonSet", "speaker", NAMESPACE))


def same_result(*lines, decode=str):
    """Repeats the commands until they agree, because some findings depend on the age of the Service."""

    def agree():
        # As in a speaker's Pod, where leading options could imply the speaker command.
        first, *others = results = [metallb(line, env={"METALLB_NODE_NAME": "node"}) for line in lines]
        assert all(result.stdout for result in results), results
        return (
            all((other.returncode, decode(other.stdout)) == (first.returncode, decode(first.stdout)) for other in others)
            and first
        )

    return wait_until(agree, f"{lines} have the same result", 60)


@pytest.mark.parametrize("command", ["status", "explain shop/web", "peers"])
def test_json_and_yaml_match_and_the_exit_status_reflects_the_result(command):
    result = same_result(f"{command} --no-probe -o json", f"{command} --no-probe -o yaml", decode=yaml.safe_load)
    assert result.returncode == {"works": 0, "looksHealthy": 0, "unclear": 1, "broken": 2}[json.loads(result.stdout)["result"]]


def test_kubectl_spellings_have_the_same_result_as_the_long_form():
    """KubectlSyntaxTests covers the other spellings of options."""
    same_result("explain shop/web --output json", "explain svc web -nshop -ojson", "-n shop explain Service/web -o=json")
    same_result("explain shop/web --output json", "-n status explain -o json -- shop/web")
    same_result("status services web --all-namespaces --output json", "status svc web -Aojson", "status service/web -A -o json")
    same_result("status pools gold --output yaml", "status ipaddresspool.metallb.io/gold -oyaml")
    same_result("peers --wait 5m", "--wait peers -A")
    same_result("install --dry-run", "install --dry-run=server --wait")
    same_result("--version", "version", "version --client")


@pytest.mark.parametrize("image", ["origin-metallb:4.20", "mirror/speaker:v1.0.0"])
def test_speakers_identify_themselves_whatever_their_image_is_called(api, upstream_speaker, image):
    def distribution():
        return json.loads(metallb("status --no-probe -o json").stdout)["distribution"]

    api.patch(
        "DaemonSet", "speaker", NAMESPACE, spec={"template": {"spec": {"containers": [{"name": "speaker", "image": image}]}}}
    )
    assert distribution() == "upstream"
    condition = {"type": "AcceptsQueries", "status": "True", "reason": "Supported", "message": "supported"}
    condition["lastTransitionTime"] = "2026-01-01T00:00:00Z"
    api.apply(new_object("metallb.io/v1beta1", "ConfigurationState", "speaker-node", NAMESPACE))
    try:
        api.patch("ConfigurationState", "speaker-node", NAMESPACE, status={"conditions": [condition]})
        assert distribution() == "swift"
    finally:
        api.delete("ConfigurationState", namespace=NAMESPACE)


def test_every_fix_repairs_its_problem_when_pasted(api, cluster, upstream_speaker):
    def repair(reason, command="explain shop/web", subject="", advice=lambda finding: finding["fixes"][0]):
        def findings():
            report = json.loads(metallb(f"{command} --no-probe -o json").stdout)
            failures = [entry for entry in report.get("checks") or report["problems"] if entry["state"] == "failed"]
            return [entry for entry in failures if entry["reason"] == reason and subject in entry["message"]]

        run(advice(findings()[0]))
        assert findings() == []

    cluster.create_endpoint("web", "10.0.0.1", ports=UDP, namespace="shop")
    repair("NotAdvertised")
    api.patch("L2Advertisement", "gold", spec={"ipAddressPools": ["other"]})
    repair("NotAdvertised")
    api.patch("Service", "web", "shop", metadata={"labels": {"a": "b"}, "annotations": {"metallb.io/allow-shared-ip": "a"}})
    api.patch("L2Advertisement", "gold", spec={"serviceSelectors": [{"matchLabels": {"a": "b"}}]})
    repair("SharedWithSelector")
    api.patch("Node", "node", metadata={"labels": {"node.kubernetes.io/exclude-from-external-load-balancers": ""}})
    repair("NoNode")
    for node, reason in ((None, "EndpointWithoutNode"), ("elsewhere", "NoNode")):
        api.patch("Service", "web", "shop", spec={"externalTrafficPolicy": "Local"})
        cluster.create_endpoint("web", "10.0.0.1", node, UDP, "shop")
        repair(reason)
    api.apply(new_object("v1", "Service", "second", "shop", spec={"ports": [{"port": 80}]}))
    repair("NotLoadBalancer", "explain shop/second")
    api.patch("IPAddressPool", "gold", spec={"autoAssign": False})
    repair("NoPoolFits", "explain shop/second")
    operator = "metallb-operator-controller-manager"
    run(f"kubectl -n {NAMESPACE} create deployment {operator} --image=operator --replicas=0")
    api.patch("Deployment", operator, NAMESPACE, metadata={"labels": {"control-plane": "controller-manager"}})
    repair("ComponentNotReady", "status", "scaled")
    api.patch("Deployment", operator, NAMESPACE, status={"replicas": 1, "readyReplicas": 1})
    # Without Helm, nothing records the deleted resource's settings, so a resource with the defaults is only a next step.
    repair("ComponentNotReady", "status", "waiting", advice=lambda finding: finding["nextSteps"][0]["command"])


def test_suggested_commands_use_the_name_under_which_the_tool_was_started(tmp_path):
    binary = link(tmp_path, "metallb")
    assert f"{binary} install --image" in attempt([binary, "status"]).stdout
    assert "kubectl metallb install --image" in attempt([link(tmp_path, "kubectl-metallb"), "status"]).stdout


def test_an_exhausted_pool_is_listed_with_the_service_that_uses_its_address(api, upstream_speaker):
    api.patch("IPAddressPool", "gold", spec={"addresses": ["192.0.2.3/32"]})
    api.apply(metallb_object("IPAddressPool", "reserved", addresses=["198.51.100.0/28"], autoAssign=False))
    create_service(api, "second")
    result = metallb("explain shop/second")
    assert result.returncode == 2
    lines = [line.strip() for line in result.stdout.splitlines()]
    assert any(line.startswith("gold ") and "192.0.2.3" in line and "shop/web" in line for line in lines), lines
    assert any(line.startswith("reserved ") and "autoAssign" in line for line in lines), lines
    assert "gold  192.0.2.3  shop/web" in metallb("status pools").stdout


def test_a_tenant_sees_their_service_and_how_to_get_more_access(api, cluster, monkeypatch):
    cluster.create_endpoint("web", "10.0.0.1", ports=UDP, namespace="shop")
    service = {"apiVersion": "v1", "kind": "Service", "namespace": "shop", "name": "web"}
    message = 'announcing from node "worker-7" with protocol "layer2"'
    api.apply(new_object("v1", "Event", "web.1", "shop", involvedObject=service, reason="nodeAssigned", message=message))
    api.apply(new_object("v1", "ServiceAccount", "tenant", NAMESPACE))
    run("kubectl -n shop create role tenant --verb=get,list,watch --resource=services,pods,events,endpointslices")
    run(f"kubectl -n shop create rolebinding tenant --role=tenant --serviceaccount={NAMESPACE}:tenant")
    monkeypatch.setenv("KUBECONFIG", cluster.write_kubeconfig("tenant", "tenant"))
    wait_until(
        lambda: "shop/web" in metallb("explain 192.0.2.3 -n shop").stdout, "the tenant finds the Service by its address", 30
    )

    explanation, services, peers = (metallb(f"{command} -n shop") for command in ("explain web", "status services", "peers"))
    assert explanation.returncode != 2
    assert "owner       ok       worker-7" in explanation.stdout
    assert services.returncode == peers.returncode == 1
    assert "web" in services.stdout and "192.0.2.3" in services.stdout
    for result in (explanation, peers):
        assert "--clusterrole=metallb-tools-view" in result.stdout


def test_errors_name_nonexistent_objects_and_unreachable_servers(cluster):
    for command in ("peers", "status pools", "status services"):
        result = metallb(f"{command} nope")
        assert result.returncode == 1 and "nope" in result.stderr
    kubeconfig = cluster.write_kubeconfig("nowhere", server="http://127.0.0.1:1")
    for command in ("status", "peers"):
        result = metallb(f"{command} --kubeconfig {kubeconfig}")
        assert result.returncode == 1 and result.stderr.startswith("error: http://127.0.0.1:1: ")


def test_other_namespaces_are_listed_only_on_request():
    own = metallb("status services").stdout
    assert "namespace default" in own and "NAMESPACE" not in own
    assert "web" in metallb("status services -A").stdout
    assert metallb("peers -A").returncode == 0


def test_redirected_or_colorless_output_has_no_control_characters():
    for result in (metallb("status"), attempt(["script", "-qec", "metallb status", "/dev/null"], env={"NO_COLOR": 1})):
        assert "MetalLB" in result.stdout
        assert "\x1b" not in result.stdout + result.stderr


def test_kubectl_gets_completions_for_the_word_that_is_being_typed(cluster, tmp_path, monkeypatch):
    program = link(tmp_path, "kubectl_complete-metallb")
    monkeypatch.delenv("KUBECONFIG")
    options = f"--kubeconfig {cluster.kubeconfig} --request-timeout=20s"

    def complete(line):
        return run([program, *line.split(" ")]).splitlines()

    names = complete(f"explain {options} -n shop ")
    assert "web" in names and names[-1] == ":4"
    assert complete(f"status services {options} -n shop ") == ["web", ":4"]
    assert complete(f"status {options} -n shop po") == ["pools", ":4"]
    assert complete(f"explain {options} shop/w") == ["shop/web", ":4"]
    assert complete(f"explain {options} -n shop svc/") == ["svc/web", ":4"]
    assert complete(f"peers {options} --context ")[0] == "test"
    assert complete("explain --kubeconfig ") == [":0"]
    assert complete("explain --kubeconfig /nonexistent w") == [":4"]
    words = {"pe": "peers", "explain --his": "--history", "plan --filen": "--filename"}
    words |= {f"status {option}": option for option in ("--namespace", "--metallb-namespace", "--kubeconfig")}
    for line, word in words.items():
        assert complete(line)[0].startswith(f"{word}\t")


@contextlib.contextmanager
def terminal(command, columns, rows):
    """Yields a function that types keys, and returns the screen as soon as it shows a text."""
    tmux = ["env", "LC_ALL=C.UTF-8", "tmux", "-u", "-f", "/dev/null", "-L", uuid.uuid4().hex]

    def type_keys(keys, until):
        if keys:
            run([*tmux, "send-keys", "-H", *keys.encode().hex(" ").split()])
        return wait_until(lambda: until in (screen := run([*tmux, "capture-pane", "-p"])) and screen, f"{until} appears", 60)

    run([*tmux, "new-session", "-d", "-x", columns, "-y", rows, *command.split()])
    try:
        yield type_keys
    finally:
        attempt([*tmux, "kill-server"])


SHELLS = {
    "bash --norc": "source <(metallb completion bash)",
    "zsh -f": "autoload compinit; compinit -u -D; source <(metallb completion zsh)",
    "fish --no-config": "set fish_autosuggestion_enabled 0; metallb completion fish | source",
}


@pytest.mark.parametrize("shell", SHELLS)
def test_the_tab_key_completes_commands_values_paths_and_names(shell, tmp_path):
    # If this directory is missing, fish parses all manual pages in the background.
    (tmp_path / ".local/share/fish/generated_completions").mkdir(parents=True)
    completions = {
        "rend\tdash\t": "render dashboard",
        "status --outp\ty\t": "status --output yaml",
        "status --output=j\t": "status --output=json",
        "plan -f /dev/nul\t": "plan -f /dev/null",
        "explain --request-timeout=20s poo\t\t": "pool/gold",
        "explain --request-timeout=20s -nshop svc \t": "svc web",
    }
    with terminal(shell, 200, 24) as type_keys:
        type_keys(f"{SHELLS[shell]}; printf 'is%s\\n' Ready\r", until="isReady")
        for keys, expected in completions.items():
            marker = uuid.uuid4().hex
            assert expected in type_keys(f"\x15metallb {keys} {marker}", until=marker)


def test_a_watch_keeps_the_verdict_and_the_first_problem_on_a_small_screen():
    with terminal("metallb status -w", 80, 8) as type_keys:
        screen = type_keys("", until="without --watch")
    assert screen.startswith("MetalLB ")
    assert "PROBLEMS\nfailed" in screen


@pytest.fixture
def without_status_crds(api, control_plane, tmp_path):
    for plural in ("configurationstates", "servicel2statuses", "servicebgpstatuses"):
        shutil.copy(ROOT / f"crds/{plural}.yaml", tmp_path)
    run(["kubectl", "delete", "-f", tmp_path])
    yield
    control_plane.install_crds(tmp_path)


def test_without_status_objects_a_local_connection_proves_that_a_service_works(
    api, cluster, upstream_speaker, without_status_crds
):
    def explain(key, value):
        checks = json.loads(run("metallb explain shop/web -o json"))["checks"]
        local = next(check for check in checks if check["check"] == "localConnection")
        assert local["state"] == "ok" and str(cluster.port) in local["message"]
        return next(check for check in checks if check.get(key) == value)

    # The Service uses the address and port of the API server, which is certain to be listening.
    ports = [{"name": "", "protocol": "TCP", "port": cluster.port}]
    api.patch("IPAddressPool", "gold", spec={"addresses": ["127.0.0.1/32"]})
    create_service(api, "web", "127.0.0.1", ports)
    cluster.create_endpoint("web", "10.0.0.1", ports=ports, namespace="shop")
    with api.applied(metallb_object("L2Advertisement", "gold")):
        owner = explain("check", "owner")
    assert owner["state"] == "ok" and "election" in owner["message"]
    api.apply(metallb_object("BGPAdvertisement", "gold"))
    api.apply(metallb_object("BGPPeer", "gold", myASN=64500, peerASN=64512, peerAddress="10.0.0.1"))
    session = explain("peer", "gold")
    assert session["state"] == "unknown" and "metrics" in session["message"]


@pytest.fixture
def plan(tmp_path):
    def plan(resource):
        (tmp_path / "change.json").write_text(json.dumps(resource))
        return json.loads(metallb(f"plan -f {tmp_path}/change.json -o json").stdout)

    return plan


@pytest.mark.parametrize("is_name_reused", [False, True])
def test_plan_shows_whether_an_advertisement_is_inherited(api, plan, is_name_reused):
    api.patch("IPAddressPool", "gold", NAMESPACE, spec={"extensions": {"replaces": ["default"]}})
    if is_name_reused:
        api.apply(metallb_object("IPAddressPool", "default", addresses=["203.0.113.0/28"]))
    advertisement = metallb_object("BGPAdvertisement", "public", ipAddressPools=["default"])
    report = plan(advertisement)
    assert [row["change"] for row in report["changes"]] == ([] if is_name_reused else ["NewlyAnnounced"])
    assert ("spec.extensions.replaces" in str(report["warnings"])) != is_name_reused
    api.apply(advertisement)
    protocols = {pool["name"]: pool["protocols"] for pool in json.loads(metallb("status --no-probe -o json").stdout)["pools"]}
    assert protocols["gold"] == ([] if is_name_reused else ["bgp"])


def test_plan_rejects_an_overlap_with_a_pool_whose_winner_was_deleted(api, plan):
    api.patch("IPAddressPool", "gold", NAMESPACE, metadata={"annotations": {"metallb.io/lost-conflict": "IPAddressPool/gone"}})
    [problem] = plan(metallb_object("IPAddressPool", "new", addresses=["192.0.2.0/29"]))["problems"]
    assert problem.startswith(f"IPAddressPool {NAMESPACE}/new:")


def test_plan_uses_the_second_replacement_of_a_requested_pool(api, plan):
    extensions = {"replaces": ["main"]}
    api.patch("IPAddressPool", "gold", NAMESPACE, spec={"addresses": ["192.0.2.3/32"], "extensions": extensions})
    create_service(api, "pending")
    api.patch("Service", "pending", "shop", metadata={"annotations": {"metallb.io/address-pool": "main"}})
    report = plan(metallb_object("IPAddressPool", "silver", addresses=["192.0.2.4/32"], extensions=extensions))
    assert [(row["name"], row["after"]) for row in report["changes"]] == [("pending", ["192.0.2.4"])]
