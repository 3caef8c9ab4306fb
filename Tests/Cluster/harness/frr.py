"""Runs the daemons of a speaker's `frr` container without a cluster."""

import contextlib
import pathlib
import signal
import tempfile

from harness import ROOT
from harness.aliases import Argument, StrPath
from harness.commands import Background, run

_ENTER = """root=$(realpath "$1") directory=$2; shift 2
for path in run etc/frr var/tmp var/lib var/log; do mount -t tmpfs none "$root/$path"; done
mkdir -m 777 "$root"/{run,var/lib,var/log}/frr
touch "$root/etc/frr/vtysh.conf"
mount --bind "$directory" "$root/run/frr"
mount --rbind /dev "$root/dev"
exec chroot "$root" "$@"
"""
_START = """cd /usr/lib/frr
for daemon in mgmtd zebra staticd bfdd bgpd; do [ ! -e $daemon ] || ./$daemon -d; done
./watchfrr -d --dry zebra
echo all daemons run
sleep infinity
"""


def frr_root(suite: str) -> pathlib.Path:
    """Returns the directory that hack/lib/frr-root creates for a Debian release."""
    return ROOT / f".build/programs/frr-{suite}"


class FRR(contextlib.ExitStack):
    """The FRR that is installed under `root`, in its own network namespace. Its /run/frr is `directory`."""

    def __init__(self, root: StrPath = "/") -> None:
        super().__init__()
        self.root = root

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
            self.directory.chmod(0o777)
            daemons = Background(["unshare", "--net", "--pid", "--kill-child", *self._command("bash", "-ec", _START)])
            stack.callback(daemons.stop, signal.SIGKILL)
            daemons.wait_for_output("all daemons run")
            self.push(stack.pop_all())
        return self

    def _command(self, *arguments):
        return ["unshare", "--mount", "bash", "-ec", _ENTER, "bash", self.root, self.directory, *arguments]

    def vtysh(self, *arguments: Argument) -> str:
        return run(self._command("vtysh", *arguments))

    def load(self, text: str) -> None:
        """Adds lines to the configuration, as FRR does when it starts."""
        (self.directory / "lines.conf").write_text(text)
        self.vtysh("-f", "/run/frr/lines.conf")

    def reload(self, text: str, mode: str = "--reload") -> str:
        """Passes a configuration to FRR's reload tool, and returns the tool's output."""
        (self.directory / "wanted.conf").write_text(text)
        return run(self._command("/usr/bin/python3", "-E", "/usr/lib/frr/frr-reload.py", mode, "/run/frr/wanted.conf"))
