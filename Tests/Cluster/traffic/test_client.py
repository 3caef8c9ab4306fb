"""The client of the traffic tests reports no losses that it has caused itself."""

import socket

import pytest

from harness.commands import network_namespace, run
from harness.network import Network, on
from harness.traffic import connects

pytestmark = pytest.mark.ci


def test_attempt_before_the_proxy_has_rules_does_not_affect_later_connections(isolation):
    add_service = "nft add rule ip proxy services ip daddr {} dnat to 192.0.2.2".format
    with Network() as network:
        network.add_switch("lan", "192.0.2.1/24")
        network.add_host("node")
        network.connect("node", "192.0.2.2/24")
        # With one ephemeral port, the kernel always repeats its choice.
        run("ip route add 192.0.2.200 via 192.0.2.2; sysctl net.ipv4.ip_local_port_range='40000 40000'")
        on("node", "sysctl net.ipv4.ip_forward=1 net.ipv4.conf.{all,eth0}.send_redirects=0")
        on("node", "nft 'add table ip proxy; add chain ip proxy services { type nat hook prerouting priority dstnat; }'")
        on("node", add_service("192.0.2.201"))
        with network_namespace("/run/netns/node"):
            network.enter_context(socket.create_server(("", 80)))
        run("ping -c 1 -w 30 192.0.2.2")

        assert not connects("192.0.2.200")
        on("node", add_service("192.0.2.200"))
        assert connects("192.0.2.200")
