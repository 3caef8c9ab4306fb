"""Runs a component as if on a very small or a very large node."""

import contextlib
import errno
import os
import pathlib
import shutil
import tempfile

from harness import ROOT
from harness.aliases import StrPath
from harness.commands import Background
from harness.waiting import wait_until

_CGROUPS = pathlib.Path("/sys/fs/cgroup")
_IS_V2 = (_CGROUPS / "cgroup.controllers").exists()


def caps(mebibytes: int = 384) -> list[str]:
    """Returns a prefix for a command whose processes crash if they use more memory, or more than a minute of CPU time."""
    return ["prlimit", f"--data={mebibytes << 20}", "--cpu=60"]


def _disk_of(path):
    """Returns MAJOR:MINOR of the whole disk that holds a file."""
    number = os.stat(path).st_dev
    device = pathlib.Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve()
    assert device.exists(), f"{path} must be on a block device, so that reads can be throttled"
    return ((device.parent if (device / "partition").exists() else device) / "dev").read_text().strip()


class SmallNode(contextlib.ExitStack):
    """Cgroups with a memory limit, a slow disk and no swap. Stop their processes before you close it.

    - `path` is an uncached copy of a `metallb` binary, or of the directory with upstream's binaries.
    - `wrapper` runs a command in the cgroups, with the capabilities and the limit on locked memory of a speaker's container.
    """

    def __init__(self, path: StrPath, mebibytes: int, disk_megabytes_per_second: int = 20, locked_bytes: int = 8 << 20) -> None:
        super().__init__()
        directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir=ROOT / ".build", prefix="small-node-")))
        is_upstream = os.path.isdir(path)
        for binary in [f"{path}/controller", f"{path}/speaker"] if is_upstream else [path]:
            with open(shutil.copy(binary, directory)) as copy:
                os.fsync(copy.fileno())
                os.posix_fadvise(copy.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        self.path = directory if is_upstream else directory / os.path.basename(path)

        rate = disk_megabytes_per_second * 1_000_000
        if _IS_V2:
            (_CGROUPS / "cgroup.subtree_control").write_text("+memory +io")
            groups = {"": {"memory.max": mebibytes << 20, "memory.swap.max": 0, "io.max": f"{_disk_of(directory)} rbps={rate}"}}
        else:
            groups = {
                "memory": {"memory.limit_in_bytes": mebibytes << 20, "memory.swappiness": 0},
                "blkio": {"blkio.throttle.read_bps_device": f"{_disk_of(directory)} {rate}"},
            }
        self._groups = [self._create(_CGROUPS / name / directory.name, settings) for name, settings in groups.items()]
        join = "".join(f"echo $$ >/proc/{os.getpid()}/root{group}/cgroup.procs; " for group in self._groups)
        self.wrapper = ["sh", "-ec", join + 'exec "$@"', "sh", "prlimit", f"--memlock={locked_bytes}"]
        self.wrapper += ["setpriv", "--bounding-set=-all,+net_admin,+net_raw"]

    def _create(self, group, settings):
        group.mkdir()
        self.callback(wait_until, lambda: group.rmdir() or True, f"{group} is empty", tolerating=OSError)
        for name, value in settings.items():
            (group / name).write_text(str(value))
        return group

    def evict_page_cache(self) -> None:
        try:
            (self._groups[0] / ("memory.reclaim" if _IS_V2 else "memory.force_empty")).write_text("1G")
        except OSError as error:
            # This error only means that the kernel has reclaimed less than was requested.
            if error.errno != errno.EAGAIN:
                raise


def disk_waits(process: Background) -> dict[str, int]:
    """Returns the number of major page faults of each thread, by name."""
    rows = [
        file.read_text().partition("(")[2].rpartition(")") for file in pathlib.Path(f"/proc/{process.pid}/task").glob("*/stat")
    ]
    return {name: int(fields.split()[9]) for name, _, fields in rows}


def many_cores(count: int) -> list[str]:
    """Returns a wrapper for a process in its own mount namespace, to which sysfs and sched_getaffinity(2) report `count` cores."""
    script = f'echo 0-{count - 1} >cores; for name in online possible; do mount --bind cores /sys/devices/system/cpu/$name; done; exec "$@"'
    injection = f"--inject=sched_getaffinity:retval={count // 8}:poke_exit=@arg3={'ff' * (count // 8)}"
    strace = ["strace", "--daemonize", "--output=/dev/null", "--trace=sched_getaffinity", injection]
    # Since version 1.25, Go counts the cores again from another thread, which would see their real number.
    return ["sh", "-ec", script, "sh", "env", "GODEBUG=updatemaxprocs=0", *strace]
