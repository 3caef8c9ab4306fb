"""Runs programs, by default in the root of the checkout.

A command is a list of arguments, or a Bash script that stops at its first error. `env` adds to the environment.
"""

import contextlib
import ctypes
import os
import pathlib
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

from harness import ROOT
from harness.aliases import Command, StrPath
from harness.waiting import wait_until


class CommandError(Exception):
    """A command failed, or a background process exited."""


def _start(command, netns=None, env=None, cwd=ROOT, **options):
    arguments = ["bash", "-euo", "pipefail", "-c", command] if isinstance(command, str) else list(map(str, command))
    prefix = ["nsenter", f"--net={netns}"] if netns else []
    variables = os.environ | {name: str(value) for name, value in (env or {}).items()}
    return subprocess.Popen(prefix + arguments, env=variables, cwd=cwd, text=True, errors="replace", process_group=0, **options)


def _signal_group(process, number):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, number)


def attempt(command: Command, input: str = "", timeout: float = 300, **options: Any) -> subprocess.CompletedProcess[str]:
    """Runs a command that may fail, and returns its CompletedProcess."""
    with _start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **options) as process:
        try:
            stdout, stderr = process.communicate(input, timeout)
        except subprocess.TimeoutExpired as error:
            output = b"".join(filter(None, (error.stdout, error.stderr))).decode(errors="replace")
            raise CommandError(f"{command}: timed out after {timeout} s\n{output}") from None
        finally:
            if process.returncode is None:
                _signal_group(process, signal.SIGKILL)
    return subprocess.CompletedProcess(command, process.returncode, stdout, stderr)


def run(command: Command, **options: Any) -> str:
    """Runs a command, and returns its standard output. Raises CommandError if it fails."""
    __tracebackhide__ = True
    result = attempt(command, **options)
    if result.returncode != 0:
        raise CommandError(f"{command}: exit status {result.returncode}\n{result.stdout}{result.stderr}")
    return result.stdout


class Background(contextlib.AbstractContextManager):
    """A command that runs until `stop` or the end of a `with` block. Both of its outputs are appended to the file `log`."""

    def __init__(self, command: Command, log: StrPath | None = None, **options: Any) -> None:
        self.command = command
        with open(log, "ab") if log else tempfile.NamedTemporaryFile(suffix=".log", delete=False) as file:
            self.log = pathlib.Path(file.name)
            self._start_offset = file.tell()
            self.process = _start(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, **options)
        self.pid = self.process.pid
        self._lines_read = 0

    def __exit__(self, *_):
        self.stop()

    @property
    def output(self) -> str:
        return self.log.read_bytes()[self._start_offset :].decode(errors="replace")

    def require_running(self) -> None:
        if self.process.poll() is not None:
            raise CommandError(f"{self.command} exited with status {self.process.returncode}\n{self.output[-4000:]}")

    def read(self) -> list[str]:
        """Returns the complete lines since the previous call. Fails after an exit, when silence would prove nothing."""
        self.require_running()
        lines = self.output.split("\n")[self._lines_read : -1]
        self._lines_read += len(lines)
        return lines

    def wait_for_output(self, text: str, timeout: float = 120) -> None:
        wait_until(lambda: text in self.output or self.require_running(), f"{self.command} prints {text!r}", timeout)

    def stop(self, number: int = signal.SIGTERM) -> int:
        """Signals the command and its children, and returns its exit status."""
        if self.process.poll() is None:
            _signal_group(self.process, number)
            _signal_group(self.process, signal.SIGCONT)
            try:
                self.process.wait(60)
            except subprocess.TimeoutExpired:
                _signal_group(self.process, signal.SIGKILL)
                raise
        return self.process.returncode


def is_isolated() -> bool:
    """Whether this process has its own namespaces, so that it can neither reach nor change the machine's network."""
    return b"hack/lib/isolate" in pathlib.Path("/proc/1/cmdline").read_bytes()


@contextlib.contextmanager
def network_namespace(path: StrPath) -> Iterator[None]:
    """Moves this thread to a network namespace. Sockets, threads and processes stay where they were created."""

    def enter(file):
        if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) != 0:
            raise OSError(ctypes.get_errno(), f"cannot enter {file.name}")

    with open("/proc/thread-self/ns/net") as original, open(path) as target:
        enter(target)
        try:
            yield
        finally:
            enter(original)


@contextlib.contextmanager
def real_time_priority() -> Iterator[None]:
    """Runs this thread, and the threads and commands that it starts, ahead of the labs, unless its cgroup forbids that."""
    policy = os.sched_getscheduler(0)
    parameters = os.sched_getparam(0)
    with contextlib.suppress(PermissionError):
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))
    try:
        yield
    finally:
        os.sched_setscheduler(0, policy, parameters)
