"""The commands and the output that the documentation shows. Pages are relative to the root of the checkout."""

import contextlib
import os
import re
import textwrap
from collections.abc import Callable

from harness import ROOT
from harness.aliases import StrPath
from harness.waiting import wait_until

_HEADING_OR_BLOCK = re.compile(
    r"^#+ (?P<heading>[^\n]*)|^(?P<indent> *)(?P<fence>`{3,})(?P<language>[^\n]*)\n(?P<body>.*?)^ *(?P=fence) *$",
    re.MULTILINE | re.DOTALL,
)
# The details of the README's output that differ between runs.
_MASKS = {
    # The README wraps long lines.
    r"( \\\n|\s)+": " ",
    # The demo prints these times only if it captured a frame.
    r", (reply in|announced after) [\d.]+ m?s": "",
    r"(echo|web)-\w+-\w+": "POD",
    r"node-\d((,| and) node-\d)*": "NODES",
    r"(\w\w:){5}\w\w": "MAC",
    r":\d+/TCP +\w+": ":NODEPORT/TCP AGE",
    r"([\d.]+ (m?s|failed requests)|\d+ of the next \d+)": "MEASUREMENT",
    r"\d+(\.\d+){3}": "IP",
}
# GitHub cuts off longer lines of a code block.
README_COLUMNS = 100


def sections(page: StrPath, language: str = "sh") -> dict[str, list[str]]:
    """Returns the fenced blocks of a page, in order, by the nearest heading of any level. Headings without blocks are omitted."""
    found = {}
    heading = ""
    for match in _HEADING_OR_BLOCK.finditer((ROOT / page).read_text()):
        heading = match["heading"] or heading
        if match["language"] == language:
            # A block inside a list item is indented.
            found.setdefault(heading, []).append(re.sub(f"(?m)^{match['indent']}", "", match["body"]))
    return found


def commands(page: StrPath, heading: str) -> str:
    """Returns all `sh` blocks under a heading as one script."""
    return "".join(sections(page)[heading])


def prose_words(page: StrPath) -> int:
    """Counts the words of a page outside its fenced blocks."""
    prose = _HEADING_OR_BLOCK.sub(lambda match: "" if match["fence"] else match[0], (ROOT / page).read_text())
    return len(prose.split())


def _masked(output):
    for pattern, mask in _MASKS.items():
        output = re.sub(pattern, mask, output)
    return output.strip()


def _wrapped(output):
    """Wraps each long line within its last column. A `fix:` gets backslashes, so that it can still be pasted."""
    lines = []
    for line in output.splitlines():
        indent = " " * len(re.match(r"(.*  )?", line[:README_COLUMNS])[0])
        ending = " \\" if line.lstrip().startswith("fix:") else ""
        width = README_COLUMNS - len(ending)
        parts = textwrap.wrap(line, width, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)
        lines += [part + ending for part in parts[:-1]] + parts[-1:]
    return "".join(f"{line}\n" for line in lines)


def readme_shows(heading: str, output: str) -> bool:
    """Whether the `text` block under a heading of the README is this output, apart from names, addresses and measurements."""
    [shown] = sections("README.md", "text")[heading]
    return _masked(output) == _masked(shown)


def assert_readme_shows(heading: str, output: str) -> None:
    """With METALLB_UPDATE_GOLDEN=1, replaces a block that differs."""
    [shown] = sections("README.md", "text")[heading]
    if os.environ.get("METALLB_UPDATE_GOLDEN") == "1" and not readme_shows(heading, output):
        readme = ROOT / "README.md"
        readme.write_text(readme.read_text().replace(shown, _wrapped(output)))
    assert readme_shows(heading, output), f"the README differs from this output; METALLB_UPDATE_GOLDEN=1 updates it:\n{output}"


def wait_for_readme_output(heading: str, produce: Callable[[], str]) -> str:
    """Like `assert_readme_shows`, but calls `produce` for up to a minute until its output matches. Returns that output."""
    outputs = []
    with contextlib.suppress(AssertionError):
        wait_until(lambda: outputs.append(produce()) or readme_shows(heading, outputs[-1]), "the output matches the README", 60)
    assert_readme_shows(heading, outputs[-1])
    return outputs[-1]


def with_example_address(output: str, address: str) -> str:
    """Replaces an address with the README's, and keeps the columns aligned."""
    example = "192.0.2.240"
    return output.replace(f"{address}  ", example.ljust(len(address) + 2)).replace(address, example)
