#!/usr/bin/env bash
# BIRD 2.0.12 learns a route from a neighbour in its own AS, on the same link.
#
# Guess: the route leads to the neighbour.
# Seen: BIRD takes the route, shows it as the best one, and puts it into the kernel as "unreachable": it looks the next hop up in its own
# table, where the networks of its interfaces are only with a `protocol direct`. The session is Established all the while.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
unpack frr=8.4.4-1.1~deb12u2 bird2=2.0.12-7

host frr 192.0.2.1/24
host bird 192.0.2.2/24
frr frr <<'X'
router bgp 64512
 no bgp network import-check
 neighbor 192.0.2.2 remote-as 64512
 address-family ipv4 unicast
  network 203.0.113.1/32
 exit-address-family
X
bird bird <<'X'
router id 192.0.2.2;
protocol device {}
protocol kernel { ipv4 { export all; }; }
protocol bgp frr { local as 64512; neighbor 192.0.2.1 as 64512; ipv4 { import all; }; }
X

route() { ip -n "finding-$$-bird" route show 203.0.113.1; }
wait_for 30 eval 'route | grep -q 203'
echo "- BIRD:"; birdc bird show route
echo "- kernel: $(route)"
route | grep -q unreachable || verdict false
echo 'protocol direct { ipv4; }' >> "$root/etc/bird/bird.conf"
birdc bird configure > /dev/null
verdict wait_for 30 eval 'route | grep -q "via 192.0.2.1"'
