"""Checks that the session alerts have a series for every configured peer."""

import re

import pytest

from harness.api import metallb_object
from harness.commands import CommandError
from harness.network import on
from harness.speakers import SpeakerNetwork, create_configuration
from harness.waiting import wait_until_empty

# The fields of each peer, and its label in the BGP and BFD metrics.
PEERS = [
    ({"peerAddress": "198.18.0.99", "peerPort": 1179}, "198.18.0.99:1179", "198.18.0.99"),
    ({"peerAddress": "fd30::21"}, "fd30::21:179", "fd30::21"),
    ({"interface": "dead0"}, "dead0", "dead0"),
    ({"interface": "missing0"}, "missing0", "missing0"),
]


@pytest.mark.ci
@pytest.mark.control_plane(lan="198.51.100.1/24")
def test_a_peer_that_never_connects_is_down_until_it_is_deleted(control_plane):
    api = control_plane.api
    create_configuration(control_plane)
    network = SpeakerNetwork(control_plane)
    network.create_nodes([1])
    on("n1", "ip link add dead0 up type veth")
    api.apply(metallb_object("BFDProfile", "bfd"))
    for number, (fields, _, _) in enumerate(PEERS):
        api.apply(metallb_object("BGPPeer", f"p{number}", myASN=64500, peerASN=64501, bfdProfile="bfd", **fields))
    network.start_speaker("metallb", 1)

    def series():
        return set(re.findall(r'metallb_(bgp|bfd)_session_up{peer="(.*?)".*} (\d)', network.metrics(1)))

    expected = {("bgp", bgp, "0") for _, bgp, _ in PEERS} | {("bfd", bfd, "0") for _, _, bfd in PEERS}
    wait_until_empty(lambda: series() ^ expected, "each peer is reported as down", 60, (CommandError,))
    api.delete("BGPPeer")
    wait_until_empty(series, "the series are removed")
