"""The picture of a terminal in the quick start, which is drawn from the output of real commands. To update it, run:

METALLB_UPDATE_GOLDEN=1 hack/test cluster install/test_tutorials.py -k empty_cluster
"""

import io
import os
import re
from xml.etree import ElementTree

from rich.console import Console
from rich.terminal_theme import TerminalTheme
from rich.text import Text

from harness import ROOT

PICTURE = ROOT / "docs/images/terminal.svg"
# The window is opaque, so it is legible on light and dark pages. Only the commands are highlighted.
_THEME = TerminalTheme(background=(22, 27, 34), foreground=(230, 237, 243), normal=[(0, 0, 0)] * 8)
_COMMAND_STYLE = "bold #79c0ff"


def _draw(transcript):
    text = Text(transcript.rstrip())
    text.highlight_regex(r"(?m)^\$ .*", _COMMAND_STYLE)
    console = Console(record=True, width=98, file=io.StringIO())
    console.print(text)
    picture = console.export_svg(title="", theme=_THEME, unique_id="terminal")
    # Rich's template downloads a font.
    picture = re.sub(r"\s*@font-face \{[^}]*\}", "", picture).replace("Fira Code", "Menlo, Consolas, DejaVu Sans Mono")
    return re.sub(r"(?m) +$", "", picture)


def _words(picture):
    """Returns the words in a picture, with a placeholder for each version, address and count."""
    text = " ".join(element.text or "" for element in ElementTree.fromstring(picture).findall(".//{*}text"))
    return re.sub(r"\b(v?\d[\w.-]*)", "NUMBER", text).split()


def assert_picture_shows(transcript: str) -> None:
    """Commands in the transcript start with `$ `. With METALLB_UPDATE_GOLDEN=1, replaces a picture that is missing or differs."""
    picture = _draw(transcript)
    if PICTURE.exists() and _words(PICTURE.read_text()) == _words(picture):
        return
    is_updating = os.environ.get("METALLB_UPDATE_GOLDEN") == "1"
    assert is_updating, f"{PICTURE.name} differs from this output; METALLB_UPDATE_GOLDEN=1 updates it:\n{transcript}"
    PICTURE.write_text(picture)
