"""Runs Prometheus next to a lab."""

import contextlib
import json
import pathlib
import re
import signal
import tempfile
import textwrap
import time
import urllib.parse
import urllib.request
from collections.abc import Callable
from typing import Any

from harness import NAMESPACE, ROOT
from harness.aliases import JSONObject, Labels
from harness.api import API_ERRORS, new_object
from harness.commands import Background, network_namespace
from harness.lab import Lab
from harness.traffic import repeating
from harness.waiting import wait_until

# A unit test keeps this file equal to the operator's output.
RENDERED_OBJECTS = ROOT / "Tests/Operator/OperatorRenderingTests/Golden/monitors-frr-kubernetes.yaml"
DASHBOARD = ROOT / "Sources/Operator/OperatorRendering/Resources/dashboard.json"
MONITORING_API = "monitoring.coreos.com/v1"
MONITORING_KINDS = ["PodMonitor", "ServiceMonitor", "PrometheusRule"]
# The settings with which a monitor's endpoint can scrape the components.
HTTPS = {
    "scheme": "https",
    "tlsConfig": {"insecureSkipVerify": True},
    "authorization": {"credentials": {"name": "token", "key": "token"}},
}
CONFIGURATION = """
global: {scrape_interval: 2s, evaluation_interval: 2s}
rule_files: [rules.yaml]
scrape_configs:
- job_name: metallb
  scheme: https
  tls_config: {insecure_skip_verify: true}
  authorization: {credentials_file: token}
  file_sd_configs: [{files: [targets.json]}]
"""


def rules(speedup: int = 1) -> str:
    """Returns a rule file in which all durations are divided by `speedup`."""
    text = textwrap.dedent(re.search(r"^  groups:\n( .*\n)+", RENDERED_OBJECTS.read_text(), re.MULTILINE)[0])
    return re.sub(r"\b(\d+)m\b", lambda match: f"{int(match[1]) * 60 // speedup}s", text)


def panels() -> dict[str, list[str]]:
    """Returns the queries of each dashboard panel by title."""
    entries = json.loads(DASHBOARD.read_text())["panels"]
    return {panel["title"]: [target["expr"] for target in panel["targets"]] for panel in entries if "targets" in panel}


def _monitor(kind, labels, namespace, **spec):
    spec |= {"selector": {"matchLabels": labels}, "namespaceSelector": {"matchNames": [namespace]}}
    return new_object(MONITORING_API, kind, None, spec=spec)


def pod_monitor(labels: Labels, namespace: str = NAMESPACE, **endpoint: Any) -> JSONObject:
    return _monitor("PodMonitor", labels, namespace, podMetricsEndpoints=[endpoint])


def service_monitor(labels: Labels, **endpoint: Any) -> JSONObject:
    return _monitor("ServiceMonitor", labels, NAMESPACE, endpoints=[endpoint], jobLabel="app.kubernetes.io/name")


def alert(expression: str) -> JSONObject:
    group = {"name": "custom", "rules": [{"alert": "Custom", "expr": expression}]}
    return new_object(MONITORING_API, "PrometheusRule", None, spec={"groups": [group]})


class _Server(contextlib.ExitStack):
    """Runs on the control plane's host, which has routes to the Pods. The file `token` belongs to a ServiceAccount."""

    def __init__(self, lab: Lab, namespace: str, account: str) -> None:
        super().__init__()
        self._api = lab.api
        self._netns = lab.netns("control")
        self._directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        path = self._api.path("ServiceAccount", account, namespace)
        token = self._api.request("POST", f"{path}/token", {"spec": {"expirationSeconds": 7 * 86400}})["status"]["token"]
        (self._directory / "token").write_text(token)

    def _start(self, binary, configuration):
        (self._directory / "prometheus.yml").write_text(configuration)
        command = [binary, "--config.file=prometheus.yml", "--storage.tsdb.path=data"]
        self._server = Background(command, netns=self._netns, cwd=self._directory)
        self.callback(self._server.stop, signal.SIGKILL)

    def _request(self, path, **parameters):
        self._server.require_running()
        if "Server is ready" not in self._server.output:
            self._server.wait_for_output("Server is ready")
        url = f"http://127.0.0.1:9090/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        with network_namespace(self._netns), urllib.request.urlopen(url, timeout=60) as response:
            return json.load(response)["data"]

    def query(self, expression: str, **parameters: Any) -> list[Labels]:
        """Returns the labels of each series in the result."""
        return [series["metric"] for series in self._request("query", query=expression, **parameters)["result"]]


class Prometheus(_Server):
    """Scrapes all components, and evaluates the operator's alerting rules.

    Prometheus waits five seconds before its first scrape. To save that time, start it before you create the Services.
    """

    def __init__(self, lab: Lab, speedup: int = 1) -> None:
        super().__init__(lab, NAMESPACE, "metrics-reader")
        self._start_time = time.time()
        self._last_read = self._start_time
        (self._directory / "rules.yaml").write_text(rules(speedup))
        self._discover()
        self._start("prometheus", CONFIGURATION)
        self.enter_context(repeating(self._discover, 3))

    def _pods(self):
        """Returns the address of each Pod by name, or None if the Pod has no address yet."""
        path = self._api.path("Pod", namespace=NAMESPACE)
        pods = self._api.request(
            "GET", path, label_selector="component in (controller, speaker, operator, webhook-server)", _request_timeout=2
        )
        return {pod["metadata"]["name"]: pod["status"].get("podIP") for pod in pods["items"]}

    def _discover(self):
        """Updates the targets if the API server is available. Debian builds Prometheus without Kubernetes service discovery."""
        with contextlib.suppress(*API_ERRORS):
            targets = [
                {"targets": [f"{address}:9120"], "labels": {"pod": pod}} for pod, address in self._pods().items() if address
            ]
            (self._directory / "targets").write_text(json.dumps(targets))
            (self._directory / "targets").replace(self._directory / "targets.json")

    def alerts(self, states: str = "firing") -> set[str]:
        return {labels["alertname"] for labels in self.query(f'ALERTS{{alertstate=~"{states}"}}')}

    def read_fired(self) -> set[str]:
        """Returns the alerts that have fired since the previous call."""
        for rule in self._request("rules")["groups"][0]["rules"]:
            assert rule["health"] != "err", f"cannot evaluate {rule['name']}: {rule['lastError']}"
        now = time.time()
        expression = f'last_over_time(ALERTS{{alertstate="firing"}}[{int((now - self._last_read) * 1000) + 1}ms])'
        self._last_read = now
        return {labels["alertname"] for labels in self.query(expression, time=now)}

    def wait_until_silent(self) -> None:
        """Waits until every Pod is being scraped, and no alert is pending or firing."""

        def is_silent():
            scraped = {labels["pod"] for labels in self.query("up == 1")}
            return scraped and not self.alerts("pending|firing") and scraped == set(self._pods())

        self.wait(is_silent, "all Pods are scraped and no alert is active")

    def wait(self, condition: Callable[[], object], description: str) -> None:
        """Like `wait_until`, but a failure shows the active alerts."""
        try:
            wait_until(condition, description, 180, interval=0.3, tolerating=API_ERRORS)
        except AssertionError as error:
            error.add_note(f"active alerts: {self.query('ALERTS')}; failed scrapes: {self.query('up == 0')}")
            raise

    def shows(self, title: str, comparison: str) -> bool:
        """Returns whether each query of a dashboard panel has had a value that satisfies a comparison, such as `> 0`."""
        period = {"start": self._start_time, "end": time.time(), "step": 2}
        queries = [f"({query.replace('$__rate_interval', '8s')}) {comparison}" for query in panels()[title]]
        return all(self._request("query_range", query=query, **period)["result"] for query in queries)


class ConfiguredPrometheus(_Server):
    """Runs a scrape job that was written for a Prometheus in the cluster, with the token of a ServiceAccount."""

    def __init__(self, lab: Lab, job: JSONObject, namespace: str, account: str) -> None:
        super().__init__(lab, namespace, account)
        discovery = [entry | {"kubeconfig_file": lab.api.kubeconfig} for entry in job["kubernetes_sd_configs"]]
        job = job | {"authorization": {"credentials_file": "token"}, "kubernetes_sd_configs": discovery}
        self._start("prometheus2", json.dumps({"global": {"scrape_interval": "2s"}, "scrape_configs": [job]}))


def _relabeling(source, **rule):
    return {"source_labels": ["__meta_kubernetes_" + re.sub(r"\W", "_", source)]} | rule


def _keep(source, value):
    return _relabeling(source, action="keep", regex=value)


def _copy(source, label):
    return _relabeling(source, regex="(.+)", target_label=label)


class DiscoveringPrometheus(_Server):
    """Discovers its targets through the API server, as the ServiceAccount NAMESPACE:NAME.

    This class translates the existing monitors into scrape jobs, in place of the Prometheus Operator. The label `monitor` has
    the name of a target's monitor, or `annotations` for the job that follows the Pods' scrape annotations.
    """

    def __init__(self, lab: Lab, account: str) -> None:
        super().__init__(lab, *account.split(":"))
        address = {
            "source_labels": ["__meta_kubernetes_pod_ip", "__meta_kubernetes_pod_annotation_prometheus_io_port"],
            "separator": ":",
            "target_label": "__address__",
        }
        jobs = [self._job("annotations", "pod", HTTPS, [_keep("pod_annotation_prometheus.io/scrape", "true"), address])]
        jobs += map(self._monitor_job, self._api.list("PodMonitor", "") + self._api.list("ServiceMonitor", ""))
        self._start("prometheus2", json.dumps({"global": {"scrape_interval": "5s"}, "scrape_configs": jobs}))

    def _monitor_job(self, monitor):
        spec = monitor["spec"]
        subject = monitor["kind"].removesuffix("Monitor").lower()
        [endpoint] = spec["podMetricsEndpoints" if subject == "pod" else "endpoints"]
        steps = [
            *(_keep(f"{subject}_label_{key}", value) for key, value in spec["selector"]["matchLabels"].items()),
            _keep("pod_container_port_name" if subject == "pod" else "endpoint_port_name", endpoint["port"]),
            _copy("service_name", "job"),
            _copy(f"{subject}_label_{spec.get('jobLabel', '')}", "job"),
            *(
                {"target_label": rule["targetLabel"], "replacement": rule["replacement"]}
                for rule in endpoint.get("relabelings", [])
            ),
        ]
        return self._job(monitor["metadata"]["name"], "pod" if subject == "pod" else "endpoints", endpoint, steps)

    def _job(self, name, role, endpoint, steps):
        client = {"authorization": {"credentials_file": "token"}, "tls_config": {"insecure_skip_verify": True}}
        discovery = {"role": role, "api_server": self._api.client.configuration.host, "namespaces": {"names": [NAMESPACE]}}
        labels = [
            _copy("pod_name", "pod"),
            _copy("pod_container_name", "container"),
            {"target_label": "monitor", "replacement": name},
        ]
        return client | {
            "job_name": name,
            "scheme": endpoint.get("scheme", "http"),
            "kubernetes_sd_configs": [client | discovery],
            "relabel_configs": [_keep("pod_phase", "Running"), *steps, *labels],
        }

    def wait_until_scraped(self) -> None:
        """Waits until Pods and Endpoints have been discovered, and all targets are up."""

        def is_scraped():
            targets = self._request("targets")["activeTargets"]
            assert {"__meta_kubernetes_service_name" in target["discoveredLabels"] for target in targets} == {False, True}, (
                self._server.output
            )
            assert [(target["labels"], target["lastError"]) for target in targets if target["health"] != "up"] == []
            return len(self.query("up == 1")) == len(targets)

        wait_until(is_scraped, "all targets are up", 90, interval=1, tolerating=AssertionError)
