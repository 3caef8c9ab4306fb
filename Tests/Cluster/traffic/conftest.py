import contextlib
import re

import pytest

from harness.lab import node_of
from harness.prometheus import Prometheus


@pytest.fixture
def policy():
    """The traffic policy of the layer 2 Service, unless a test sets this parameter. The BGP Service has the other policy."""
    return "Cluster"


@pytest.fixture
def no_alerts(lab, installation):
    """Fails the test if an alert fires, or if one stays pending afterward."""
    with Prometheus(lab) as prometheus:
        yield prometheus
        if installation.implementation == "ours":
            prometheus.wait_until_silent()
            assert prometheus.read_fired() == set()


@pytest.fixture
def services(installation, no_alerts, policy):
    """A layer 2 Service and a BGP Service that the client reaches, with a Pod on each node."""
    services = installation.serve(policy, "Local" if policy == "Cluster" else "Cluster")
    if installation.implementation == "ours":
        no_alerts.wait_until_silent()
    return services


@pytest.fixture
def arp_replies(lab):
    """A context manager that yields a function, which returns the node that each new ARP reply for an address points to."""

    @contextlib.contextmanager
    def capture(address):
        with lab.capturing("client", "-i", "eth0", "arp") as read:
            yield lambda: [node_of(mac) for mac in re.findall(rf"Reply {address} is-at ([0-9a-f:]+)", " ".join(read()))]

    return capture
