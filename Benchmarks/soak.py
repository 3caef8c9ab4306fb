"""Creates and deletes objects with unique names, and fails unless the resource usage of every process reaches a plateau."""

import argparse
import statistics
import sys
import time

from harness import BINARIES
from harness.churn import SERVICES_PER_ROUND, Churn
from harness.control_plane import ControlPlane
from harness.speakers import descriptor_count, process_status
from harness.waiting import wait_until_empty

ROUND_SECONDS = 60
# By how much the median of the last quarter of the samples may exceed that of the second quarter. Connections and worker
# threads come and go, and the series for a rare reason can appear at any time.
TOLERANCES = {"private KiB": 1024, "descriptors": 3, "threads": 2, "series": 5}


def sample(churn, name):
    process = churn.processes[name]
    return {
        "private KiB": process_status(process, "RssAnon") + process_status(process, "VmSwap"),
        "descriptors": descriptor_count(process),
        "threads": process_status(process, "Threads"),
        "series": len(churn.series(name)),
    }


def measure(churn, minutes):
    """Returns the usage of each process after each round. There is at least one round for each quarter."""
    print(f"Minute, then {' / '.join(TOLERANCES)} of: {', '.join(churn.processes)}")
    samples = []
    start = time.monotonic()
    while time.monotonic() - start < minutes * 60 or len(samples) < 4:
        end = time.monotonic() + ROUND_SECONDS
        with churn.objects(len(samples)):
            pass
        time.sleep(max(2, end - time.monotonic()))
        samples.append({name: sample(churn, name) for name in churn.processes})
        columns = ["/".join(map(str, usage.values())).rjust(18) for usage in samples[-1].values()]
        print(f"{(time.monotonic() - start) / 60:6.1f}", *columns, flush=True)
    return samples


def report(samples):
    """Prints the median of each quarter, and returns the quantities that have no plateau."""
    count = len(samples)
    print(f"\nMedians of the four quarters of {count} rounds, with {count * SERVICES_PER_ROUND} Services in total:")
    quarters = [samples[count * index // 4 : count * (index + 1) // 4] for index in range(4)]
    growing = []
    for name in samples[0]:
        for quantity, tolerance in TOLERANCES.items():
            medians = [statistics.median_low(entry[name][quantity] for entry in quarter) for quarter in quarters]
            print(f"{name:16}{quantity:12}", *(f"{median:7}" for median in medians))
            if medians[3] - medians[1] > tolerance:
                growing.append(f"{quantity} of {name}")
    return growing


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("minutes", nargs="?", type=float, default=120, help="duration (default: 120)")
    minutes = parser.parse_args().minutes
    with ControlPlane(controllers=True, lan="198.51.100.1/24") as plane:
        churn = Churn(plane, BINARIES / "metallb")
        if growing := report(measure(churn, minutes)):
            sys.exit(f"error: no plateau in {', '.join(growing)}")
        wait_until_empty(churn.churned_series, "no series refers to a deleted object")
        print("Every process has reached a plateau.")


if __name__ == "__main__":
    main()
