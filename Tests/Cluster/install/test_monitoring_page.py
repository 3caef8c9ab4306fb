"""Runs the scrape job and the queries of docs/operations/monitoring.md."""

import re

import pytest
import yaml

from harness import NAMESPACE, ROOT, guide
from harness.api import new_object
from harness.prometheus import ConfiguredPrometheus
from harness.waiting import wait_until

PAGE = "docs/operations/monitoring.md"
[QUERIES] = guide.sections(PAGE, "promql")["What to watch"]
# In a healthy cluster, the queries for these metrics can have no result.
MAY_BE_EMPTY = re.compile("unannounced|takeovers_total|session_up|stale_bool")


@pytest.mark.ci
def test_the_queries_use_only_documented_metrics():
    documented = re.findall(r"\*\*`(\w+)`\*\*", (ROOT / "docs/reference/metrics.md").read_text())
    used = set(re.findall(r"\b(?:metallb|process)_\w+", QUERIES))
    assert used and used - set(documented) == set()


@pytest.mark.release
@pytest.mark.needs("program:prometheus2")
def test_the_scrape_job_reaches_every_pod_and_the_queries_have_results(lab, installation):
    installation.serve()
    access, configuration = guide.sections(PAGE, "yaml")["Select the Pods in your own scrape job"]
    [job] = yaml.safe_load(configuration)["scrape_configs"]
    # Another test creates the namespace `monitoring`.
    objects = [new_object("v1", "Namespace", "scraper"), *yaml.safe_load_all(access.replace("monitoring", "scraper"))]
    pods = {pod["metadata"]["name"] for pod in lab.api.list("Pod", NAMESPACE)}

    with lab.api.applied(*objects), ConfiguredPrometheus(lab, job, "scraper", "metallb-metrics") as prometheus:
        wait_until(lambda: lab.api.get("Secret", "metallb-metrics", "scraper").get("data", {}).get("token"), "there is a token")
        wait_until(lambda: {labels["pod"] for labels in prometheus.query("up == 1")} == pods, "all Pods are scraped", interval=1)
        assert not prometheus.query("up == 0")
        for query in re.findall(r"(?m)^\w.*", QUERIES):
            wait_until(lambda: prometheus.query(query) or MAY_BE_EMPTY.search(query), f"{query} has a result", interval=1)
