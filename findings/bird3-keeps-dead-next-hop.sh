#!/usr/bin/env bash
# BIRD 3.1.8 merges the routes of three neighbors into one kernel route. A neighbor other than the best one closes its session.
#
# Guess: the kernel's route follows BIRD's table immediately, as it does with BIRD 2.
# Seen: if the route has lived through a scan of the kernel's table, the next hop stays until the next scan, up to 60 seconds later.
# `show route` is correct all the time. `scan time 2;` in the kernel protocol shortens the delay.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
suite=trixie unpack bird3=3.1.8-0+deb13u1

for number in 1 2 3; do
  host node$number 192.0.2.1$number/24
  bird node$number <<X
router id 192.0.2.1$number;
protocol device {}
protocol static { ipv4; route 198.51.100.1/32 blackhole; }
protocol bgp uplink { local as 64513; neighbor 192.0.2.1 as 64512; connect delay time 1; ipv4 { import none; export all; }; }
X
done
host router 192.0.2.1/24
bird router <<'X'
router id 192.0.2.1;
protocol device {}
protocol kernel { ipv4 { export all; }; merge paths yes; }
template bgp node { local as 64512; ipv4 { import all; export none; }; }
protocol bgp from node { neighbor 192.0.2.11 as 64513; }
protocol bgp from node { neighbor 192.0.2.12 as 64513; }
protocol bgp from node { neighbor 192.0.2.13 as 64513; }
X

has_next_hops() { [ "$(ip -n "finding-$$-router" route show 198.51.100.1 | grep -c via)" = "$1" ]; }
# seconds_stale AGE: closes a session when the route has that age, and prints how long the kernel keeps its next hop.
seconds_stale() {
  birdc node3 enable uplink >/dev/null
  wait_for 90 has_next_hops 3 || exit
  sleep "$1"
  birdc node3 disable uplink >/dev/null
  local start=$SECONDS
  sleep 1
  echo "paths in BIRD's table after one second: $(birdc router show route | grep -c via)" >&2
  wait_for 90 has_next_hops 2 || exit
  echo $((SECONDS - start))
}

stale=$(seconds_stale 62)
echo "the kernel kept the next hop for $stale seconds"
sed -i 's/merge paths yes;/& scan time 2;/' "$root/etc/bird/router.conf"
birdc router configure >/dev/null
sooner=$(seconds_stale 5)
echo "with \"scan time 2\": for $sooner seconds"
verdict [ "$stale" -ge 30 -a "$sooner" -le 5 ]
