"""Checks that metric series disappear with the objects that they refer to."""

import re

import pytest

from harness import BINARIES, ROOT
from harness.churn import Churn
from harness.waiting import wait_until_empty

pytestmark = [pytest.mark.release, pytest.mark.control_plane(controllers=True, lan="198.51.100.1/24")]


def families_of_objects():
    """Returns the documented metrics that have a label for something that a user can delete."""
    reference = (ROOT / "docs/reference/metrics.md").read_text()
    return set(re.findall(r"^- \*\*`(\w+)`.*`(?:ip|node|peer|pool|service)`", reference, re.MULTILINE))


def test_no_series_outlives_its_object(control_plane):
    churn = Churn(control_plane, BINARIES / "metallb")

    def missing_families():
        return families_of_objects() - {series.partition("{")[0] for series in churn.churned_series()}

    with churn.objects(0):
        wait_until_empty(missing_families, "every metric has a series for a new object")
    wait_until_empty(churn.churned_series, "no series refers to a deleted object", 60)
