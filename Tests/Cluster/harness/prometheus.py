"""Runs Prometheus next to a lab, with the operator's alerting rules."""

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

from harness import NAMESPACE, ROOT
from harness.api import API_ERRORS
from harness.commands import Background, network_namespace
from harness.traffic import repeating
from harness.waiting import wait_until

# A unit test keeps this file equal to the operator's output.
RENDERED_OBJECTS = ROOT / "Tests/Operator/OperatorRenderingTests/Golden/monitors-frr-kubernetes.yaml"
DASHBOARD = ROOT / "Sources/Operator/OperatorRendering/Resources/dashboard.json"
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


def rules(speedup=1):
    """Returns a rule file in which all durations are divided by `speedup`."""
    text = textwrap.dedent(re.search(r"^  groups:\n( .*\n)+", RENDERED_OBJECTS.read_text(), re.MULTILINE)[0])
    return re.sub(r"\b(\d+)m\b", lambda match: f"{int(match[1]) * 60 // speedup}s", text)


def panels():
    """Returns the queries of each dashboard panel by title."""
    entries = json.loads(DASHBOARD.read_text())["panels"]
    return {panel["title"]: [target["expr"] for target in panel["targets"]] for panel in entries if "targets" in panel}


class Prometheus(contextlib.ExitStack):
    """Scrapes all components from the control plane's host, which has routes to the Pods.

    Prometheus waits five seconds before its first scrape. To save that time, start it before you create the Services.
    """

    def __init__(self, lab, speedup=1):
        super().__init__()
        self._api = lab.api
        self._netns = lab.netns("control")
        self._start_time = time.time()
        self._last_read = self._start_time
        self._directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        account = self._api.path("ServiceAccount", "metrics-reader", NAMESPACE)
        token = self._api.request("POST", f"{account}/token", {"spec": {"expirationSeconds": 7 * 86400}})["status"]["token"]
        for name, text in {"token": token, "rules.yaml": rules(speedup), "prometheus.yml": CONFIGURATION}.items():
            (self._directory / name).write_text(text)
        self._discover()
        command = ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data"]
        self._server = Background(command, netns=self._netns, cwd=self._directory)
        self.callback(self._server.stop, signal.SIGKILL)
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

    def _request(self, path, **parameters):
        self._server.require_running()
        if "Server is ready" not in self._server.output:
            self._server.wait_for_output("Server is ready")
        url = f"http://127.0.0.1:9090/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        with network_namespace(self._netns), urllib.request.urlopen(url, timeout=60) as response:
            return json.load(response)["data"]

    def query(self, expression, **parameters):
        """Returns the labels of each series in the result."""
        return [series["metric"] for series in self._request("query", query=expression, **parameters)["result"]]

    def alerts(self, states="firing"):
        return {labels["alertname"] for labels in self.query(f'ALERTS{{alertstate=~"{states}"}}')}

    def read_fired(self):
        """Returns the alerts that have fired since the previous call."""
        for rule in self._request("rules")["groups"][0]["rules"]:
            assert rule["health"] != "err", f"cannot evaluate {rule['name']}: {rule['lastError']}"
        now = time.time()
        expression = f'last_over_time(ALERTS{{alertstate="firing"}}[{int((now - self._last_read) * 1000) + 1}ms])'
        self._last_read = now
        return {labels["alertname"] for labels in self.query(expression, time=now)}

    def wait_until_silent(self):
        """Waits until every Pod is being scraped, and no alert is pending or firing."""

        def is_silent():
            scraped = {labels["pod"] for labels in self.query("up == 1")}
            return scraped and not self.alerts("pending|firing") and scraped == set(self._pods())

        self.wait(is_silent, "all Pods are scraped and no alert is active")

    def wait(self, condition, description):
        """Like `wait_until`, but a failure shows the active alerts."""
        try:
            wait_until(condition, description, 180, interval=0.3, tolerating=API_ERRORS)
        except AssertionError as error:
            error.add_note(f"active alerts: {self.query('ALERTS')}; failed scrapes: {self.query('up == 0')}")
            raise

    def shows(self, title, comparison):
        """Returns whether each query of a dashboard panel has had a value that satisfies a comparison, such as `> 0`."""
        period = {"start": self._start_time, "end": time.time(), "step": 2}
        queries = [f"({query.replace('$__rate_interval', '8s')}) {comparison}" for query in panels()[title]]
        return all(self._request("query_range", query=query, **period)["result"] for query in queries)
