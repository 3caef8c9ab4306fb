"""Compares `metallb status`, `metallb explain` and the alerts with what the client sees."""

import contextlib
import itertools
import json
import logging
from collections.abc import Callable, Iterator

from harness.aliases import JSONObject
from harness.commands import attempt
from harness.installation import Installation
from harness.prometheus import Prometheus
from harness.traffic import Requests, connects, fetch, ip_version, repeating, wait_until_serving
from harness.waiting import wait_until

# A speaker may restart for 30 s, and Kubernetes takes 50 s to notice a dead node. Events and conflicts are kept for ten minutes.
TIMEOUT = 90


def eventually(check: Callable[[], object], description: str) -> None:
    """Repeats `check` until its assertions hold."""
    wait_until(lambda: check() or True, description, TIMEOUT, interval=2, tolerating=AssertionError)


def findings(explanation: JSONObject) -> list[JSONObject]:
    return [check for check in explanation["checks"] if check["state"] in ("failed", "warning")]


class Oracle:
    """Checks the reports about Services in the default namespace."""

    def __init__(self, installation: Installation, prometheus: Prometheus) -> None:
        self._lab = installation.lab
        self._cli = installation.cli
        self._prometheus = prometheus

    def problems(self) -> list[JSONObject]:
        """Returns the problems of `status`, without the warnings about past restarts and about the lab's BGP prefixes."""
        ignored = "ComponentRestarted", "DocumentationAddress"
        return [problem for problem in self._cli.report("status")["problems"] if problem["reason"] not in ignored]

    def _is_announced(self, address):
        """Returns whether the router has a route, or a node replies to the client's ARP or NDP requests."""
        lab = self._lab
        if lab.next_hops(address):
            return True
        if ip_version(address) == 6:
            return bool(lab.cached_owner(address))
        return bool(lab.responders(address))

    def check(self, service: str) -> None:
        """Checks the reports about a lasting state, whether or not the client can connect."""
        addresses = self._lab.api.wait_for_addresses(service)

        def compare():
            failing = [address for address in addresses if not self._works(address)]
            unannounced = [address for address in failing if not self._is_announced(address)]
            explanation = self._cli.report(f"explain {service}")
            if failing:
                is_explained = explanation["result"] in ("broken", "unclear") and findings(explanation)
                assert is_explained or self._cli.report("status")["result"] == "broken", f"nothing reports {failing}"
            else:
                assert explanation["result"] != "broken", "the client connects"
            if unannounced:
                assert self._cli.report("status")["result"] == "broken", f"no node announces {unannounced}"
                assert self._prometheus.alerts("pending|firing"), f"no alert reports {unannounced}"

        eventually(compare, f"the reports about {service} agree with the client")

    @staticmethod
    def _works(address):
        # Several attempts reach every node and every Pod.
        return fetch(address, as_new_client=True) and all(fetch(address) for _ in range(20))

    def check_recovery(self, service: str) -> None:
        """Checks that all reports are clean soon after the client can connect again."""

        def compare():
            assert self._prometheus.alerts("pending|firing") == set()
            assert self.problems() == []
            assert self._cli.report("status")["result"] == "works"
            explanation = self._cli.report(f"explain {service}")
            assert (explanation["result"], findings(explanation)) == ("works", [])

        wait_until_serving(self._lab.api.wait_for_addresses(service))
        eventually(compare, "all reports are clean")

    @contextlib.contextmanager
    def harmless(self, *services: str) -> Iterator[list[JSONObject]]:
        """Runs the commands throughout a block. None may call a Service broken, unless the client loses a packet meanwhile.

        Yields a list that receives the reports that were checked.
        """
        addresses = [address for service in services for address in self._lab.api.wait_for_addresses(service)]
        # Without probes, no successful connection can outweigh a wrong conclusion.
        commands = itertools.cycle(
            f"metallb {command} {options} -o json"
            for service in services
            for options in ("--no-probe", "")
            for command in ("status", f"explain {service}")
        )
        reports = []

        def sample():
            command = next(commands)
            with Requests(addresses, send=connects) as requests:
                result = attempt(command)
            # A command prints no report if the API server stalls.
            if requests.failures() or (result.returncode == 1 and not result.stdout):
                return
            report = json.loads(result.stdout)
            logging.info("%s: %s", command, report["result"])
            reports.append(report)
            if "checks" in report:
                assert report["result"] != "broken", f"{command}: {findings(report)}"
            else:
                assert not report.get("services", {}).get("notAnnounced"), f"{command}: {report['problems']}"

        # The interval keeps the commands within the speakers' query limit.
        with repeating(sample, 0.75):
            yield reports
