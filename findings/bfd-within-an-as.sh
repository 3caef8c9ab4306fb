#!/usr/bin/env bash
# FRR 8.4.4 and BIRD 2.0.12 on one link, in one AS, with BFD switched on by one word on both sides.
#
# Guess: BFD comes up, as both are on the same link.
# Seen: FRR uses single-hop BFD (RFC 5881, port 3784), BIRD multihop BFD (RFC 5883, port 4784), as it takes every neighbour of its own AS
# for one that may be far away. BFD stays down for ever, and BGP is Established without it: a dead router is noticed by
# the hold timer alone. `direct;` in BIRD's protocol makes both meet.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
unpack frr=8.4.4-1.1~deb12u2 bird2=2.0.12-7

host frr 192.0.2.1/24
host bird 192.0.2.2/24
frr frr <<'X'
router bgp 64512
 neighbor 192.0.2.2 remote-as 64512
 neighbor 192.0.2.2 bfd
X
bird bird <<'X'
router id 192.0.2.2;
protocol device {}
protocol bfd {}
protocol bgp frr { local 192.0.2.2 as 64512; neighbor 192.0.2.1 as 64512; bfd on; ipv4; }
X

established() { birdc bird show protocols | grep -q Established; }
up() { birdc bird show bfd sessions | grep -q Up; }
wait_for 30 established
echo "BGP is Established. BFD after 15 more seconds:"
sleep 15
echo "- FRR:"; vtysh frr 'show bfd peers brief'
echo "- BIRD:"; birdc bird show bfd sessions
! up || verdict false
sed -i 's/bfd on;/direct; bfd on;/' "$root/etc/bird/bird.conf"
birdc bird configure > /dev/null
verdict wait_for 30 up
