"""Counts false failure detections while four busy loops run on each node, and fails if there are any."""

import argparse
import re
import time

from harness import NAMESPACE
from harness.commands import run
from harness.installation import Installation
from harness.lab import Lab
from harness.traffic import Requests, Streams

DISRUPTIONS = "member is dead|considered dead|did not return|speaker is down|inspect ARP|service withdrawn|service announced"

parser = argparse.ArgumentParser(prog="hack/bench busy", description=__doc__)
parser.add_argument("minutes", type=int, nargs="?", default=60, help="duration of the load (default: 60)")
minutes = parser.parse_args().minutes
with Lab() as lab, lab.as_client():
    installation = Installation(lab)
    address = installation.serve_samples()
    lab.wait_for_default_owner(address)
    start = time.strftime("%FT%TZ", time.gmtime())
    speakers = lab.node_processes("speaker")
    # Each loop requests as much CPU as a speaker does.
    installation.deploy(
        "busy",
        volumes=[{"name": "shell", "hostPath": {"path": "/bin/busybox"}}],
        volumeMounts=[{"name": "shell", "mountPath": "/busybox"}],
        command=["/busybox", "sh", "-c", "for loop in 1 2 3 4; do while :; do :; done & done; wait"],
        resources={"requests": {"cpu": "400m"}},
        readinessProbe=None,
    )
    broken = 0
    with Requests([address], connect_timeout=5) as requests:
        for _ in range(minutes):
            with Streams([address], 200, slow=True) as streams:
                time.sleep(60)
                broken += streams.broken().total()
    log = run(f"kubectl -n {NAMESPACE} logs -l component=speaker --tail=-1 --prefix --since-time={start}")
    changes = [line for line in log.splitlines() if re.search(DISRUPTIONS, line)]
    print(
        f"{len(changes)} deaths or moves, {broken} streams broken, {len(requests.failures())} of {requests.count} requests failed"
    )
    assert not changes and not broken, changes
    assert lab.node_processes("speaker") == speakers, "a speaker restarted, so its log is incomplete"
