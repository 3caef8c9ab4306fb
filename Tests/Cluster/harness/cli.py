"""Runs the diagnostic commands of `metallb`."""

import collections
import json
import logging
import subprocess
import time

from harness.aliases import JSONObject
from harness.commands import attempt
from harness.waiting import wait_until

# A speaker answers 60 queries per minute. `explain` sends two, and more with `--wait`.
COMMANDS_PER_MINUTE = 24


class CLI:
    """Delays commands that would exceed the speakers' query limit."""

    def __init__(self) -> None:
        self._end_times = collections.deque(maxlen=COMMANDS_PER_MINUTE)

    def attempt(self, arguments: str) -> subprocess.CompletedProcess[str]:
        if len(self._end_times) == COMMANDS_PER_MINUTE:
            time.sleep(max(0, self._end_times[0] + 60 - time.monotonic()))
        result = attempt(["metallb", *arguments.split()])
        self._end_times.append(time.monotonic())
        logging.info("metallb %s: exit status %d\n%s%s", arguments, result.returncode, result.stdout, result.stderr)
        return result

    def report(self, arguments: str) -> JSONObject:
        """Returns the JSON output, whether or not the command finds problems."""
        result = self.attempt(f"{arguments} -o json")
        assert result.returncode in (0, 1, 2), result.stderr
        return json.loads(result.stdout)

    def expect(self, arguments: str, *mentions: str, status: int = 0) -> str:
        """Checks the exit status and parts of the output, and returns the output."""
        result = self.attempt(arguments)
        assert result.returncode == status, result.stdout + result.stderr
        for mention in mentions:
            assert mention in result.stdout
        return result.stdout

    def wait_for(self, arguments: str, *mentions: str, status: int = 0) -> str:
        """Repeats `expect` until it succeeds."""
        description = f"metallb {arguments} reports {mentions}"
        return wait_until(
            lambda: self.expect(arguments, *mentions, status=status), description, interval=1, tolerating=AssertionError
        )

    def wait_for_problem(self, reason: str, mention: str = "") -> None:
        def is_reported():
            return any(
                problem["reason"] == reason and mention in problem["message"] for problem in self.report("status")["problems"]
            )

        wait_until(is_reported, f"status reports {reason}", interval=2)

    def wait_until_working(self, service: str = "web") -> None:
        assert json.loads(self.expect(f"explain {service} --wait 1m -o json"))["result"] == "works"
