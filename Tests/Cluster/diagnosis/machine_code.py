"""Plants bugs in the code of a running amd64 process, so that the product needs no way to fail on request."""

import pathlib
import platform
import re

import pytest

from harness.commands import run

needs_amd64 = pytest.mark.skipif(platform.machine() != "x86_64", reason="needs an amd64 machine")

# Replacements for the start of a function.
BLOCK_FOREVER = bytes.fromhex("b822000000 0f05 ebf7")  # Call pause(2) in a loop.
RECURSE_FOREVER = bytes.fromhex("e8fbffffff")
READ_NULL = bytes.fromhex("8b042500000000")


def functions(file, pattern):
    """Returns the address ranges of the functions whose mangled names match."""
    symbols = run(f"nm --no-sort --print-size {file} | grep -E ' [tT] .*{pattern}'")
    return [range(int(start, 16), int(start, 16) + int(size, 16)) for start, size, *_ in map(str.split, symbols.splitlines())]


def overwrite(pid, address, code):
    """Changes only this process's copy of the code. The address is that of the executable file."""
    is_relocated = "DYN" in run(f"readelf --file-header /proc/{pid}/exe")
    base = int(pathlib.Path(f"/proc/{pid}/maps").read_text().split("-")[0], 16) if is_relocated else 0
    with open(f"/proc/{pid}/mem", "r+b", buffering=0) as memory:
        memory.seek(base + address)
        memory.write(code)


def invert_overflow_check(pid, candidates):
    """Makes the first checked addition in these functions take the compiler's trap, by changing `jo` to `jno`."""
    listing = "".join(run(f"objdump -d --start-address={f.start} --stop-address={f.stop} /proc/{pid}/exe") for f in candidates)
    address, opcode = re.search(r"(\w+):\t(70|0f 80) .*\tjo ", listing).groups()
    overwrite(pid, int(address, 16), bytes.fromhex(opcode[:-1] + "1"))
