#!/usr/bin/env bash
# BIRD 2.0.12 has a route from a neighbor with a hold time of 9 seconds. The neighbor becomes silent, and nothing else happens.
#
# Guess: the route leaves the kernel's table when the hold timer expires, so after 9 seconds at most.
# Seen: BIRD logs "Hold timer expired" in time, but the route stays for up to 3 more seconds. The delay ends early if something else
# wakes the daemon, so it disappears as soon as you watch with birdc.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
unpack bird2=2.0.12-7

host node 192.0.2.11/24
bird node <<'X'
router id 192.0.2.11;
protocol device {}
protocol static { ipv4; route 198.51.100.1/32 blackhole; }
protocol bgp {
  local as 64513; neighbor 192.0.2.1 as 64512; hold time 9; connect delay time 1; connect retry time 2; error wait time 1, 1;
  ipv4 { import none; export all; };
}
X
host router 192.0.2.1/24
bird router <<'X'
router id 192.0.2.1;
log "/tmp/router.log" all;
protocol device {}
protocol kernel { ipv4 { export all; }; }
protocol bgp { local as 64512; neighbor 192.0.2.11 as 64513; passive; error wait time 1, 1; ipv4 { import all; export none; }; }
X

has_route() { ip -n "finding-$$-router" route show 198.51.100.1 | grep -q via; }
lacks_route() { ! has_route; }
# longest_delay COMMAND…: silences the neighbor five times, and prints the longest delay in milliseconds. The command runs when the
# hold timer has expired.
longest_delay() {
  local start
  for _ in 1 2 3 4 5; do
    ip -n "finding-$$-link" link set node master lan
    wait_for 60 has_route || exit
    : > "$root/tmp/router.log"
    ip -n "finding-$$-link" link set node nomaster
    wait_for 12 grep -q 'Hold timer expired' "$root/tmp/router.log" || exit
    start=$(date +%s%3N)
    "$@" >/dev/null
    wait_for 12 lacks_route || exit
    echo $(($(date +%s%3N) - start))
  done | sort -n | tail -n 1
}

idle=$(longest_delay true)
echo "the route outlived the hold timer by up to $idle ms"
woken=$(longest_delay birdc router show status)
echo "with a call of birdc: by up to $woken ms"
verdict [ "$idle" -ge 1500 -a "$woken" -le 1000 ]
