"""The type aliases that several modules of the harness share."""

import pathlib
from collections.abc import Mapping, Sequence
from typing import Any

# A Kubernetes object, a part of one, or a report of `metallb`.
JSONObject = dict[str, Any]
Labels = dict[str, str]
StrPath = str | pathlib.Path
Argument = StrPath | float
# A Bash script, or a program and its arguments.
Command = str | Sequence[Argument]
Environment = Mapping[str, Argument]
