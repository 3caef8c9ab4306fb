#!/usr/bin/env bash
# A link between FRR 8.4.4 and BIRD 2.0.12 is down for five seconds. BFD notices, and both end the BGP session.
#
# Guess: the session is back a few seconds after the link.
# Seen: BIRD counts a session that BFD ended as an error, and neither dials nor answers for about 50 seconds; after the next
# one it waits twice as long, up to five minutes. A node that crashed is back long before its routes are.
# `error wait time 1, 5;` in BIRD's protocol ends the wait.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
unpack frr=8.4.4-1.1~deb12u2 bird2=2.0.12-7

host frr 192.0.2.1/24
host bird 192.0.2.2/24
frr frr <<'X'
router bgp 64513
 no bgp ebgp-requires-policy
 neighbor 192.0.2.2 remote-as 64512
 neighbor 192.0.2.2 timers connect 1
 neighbor 192.0.2.2 bfd
X
bird bird <<'X'
router id 192.0.2.2;
protocol device {}
protocol bfd {}
protocol bgp frr { local as 64512; neighbor 192.0.2.1 as 64513; bfd on; ipv4 { import all; export none; }; }
X

established() { birdc bird show protocols | grep -q Established; }
watched() { established && birdc bird show bfd sessions | grep -q Up; }
# Cuts the link for five seconds and prints how many more it takes until the session is back.
seconds_away() {
  wait_for 90 watched
  ip -n "finding-$$-frr" link set eth0 down
  sleep 5
  ip -n "finding-$$-frr" link set eth0 up
  local start=$SECONDS
  sleep 2
  echo "BIRD:$(birdc bird show protocols all frr | grep -E 'BGP state|wait|Last error' | tr -s ' ' | tr '\n' ',')" >&2
  wait_for 120 established
  echo $((SECONDS - start))
}

away=$(seconds_away)
echo "back $away seconds after the link"
sed -i 's/bfd on;/error wait time 1, 5; bfd on;/' "$root/etc/bird/bird.conf"
birdc bird configure > /dev/null
sooner=$(seconds_away)
echo "with \"error wait time 1, 5\": after $sooner seconds"
verdict [ "$away" -ge 30 -a "$sooner" -le 15 ]
