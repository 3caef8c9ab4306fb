#!/usr/bin/env bash
# A `network` statement is removed in the first moments of a session, after a policy change has already made FRR send the route.
#
# Guess: the withdrawal is sent, at the latest when the session's coalesce timer expires.
# Seen: FRR 8.4.4 removes the route from its table and never withdraws it, so the peer keeps it. Withdrawals after the timer has expired
# are sent. The timer runs for about one second by default; this script lengthens it to make the result repeatable.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
unpack frr=8.4.4-1.1~deb12u2 bird2=2.0.12-7

host frr 192.0.2.2/24
host bird 192.0.2.3/24
bird bird <<'X'
router id 192.0.2.3;
protocol device {}
protocol bgp frr { local as 64512; neighbor 192.0.2.2 as 64513; passive; ipv4 { import all; export none; }; }
X
frr frr <<'X'
bgp route-map delay-timer 1
route-map all permit 10
router bgp 64513
 no bgp ebgp-requires-policy
 no bgp network import-check
 coalesce-time 15000
 neighbor 192.0.2.3 remote-as 64512
 neighbor 192.0.2.3 timers connect 1
 address-family ipv4 unicast
  neighbor 192.0.2.3 route-map all out
  network 203.0.113.1/32
  network 203.0.113.2/32
X

bird_has() { [[ $(birdc bird show route) == *"$1"* ]]; }
bird_lacks() { ! bird_has "$1"; }
remove() { vtysh frr $'configure\nrouter bgp 64513\naddress-family ipv4 unicast\nno network '"$1/32"; }

is_established() { [[ $(birdc bird show protocols frr) == *Established* ]]; }
wait_for 60 is_established
vtysh frr $'configure\nroute-map all permit 10\nset tag 1'
wait_for 10 bird_has 203.0.113.1
remove 203.0.113.1
sleep 20
remove 203.0.113.2
wait_for 10 bird_lacks 203.0.113.2
echo "removed after the timer: withdrawn"
[[ $(vtysh frr 'show bgp ipv4 unicast') != *203.0.113.1* ]]
bird_has 203.0.113.1 && echo "removed while the timer ran: gone from FRR's table, but BIRD still has it"
verdict bird_has 203.0.113.1
