#!/usr/bin/env bash
# The first of two unnamed BGP protocols is removed from the configuration of BIRD 2.0.12, followed by `birdc configure`.
#
# Guess: the session of the unchanged protocol stays up.
# Seen: BIRD names protocols by their position, and compares them by name, so every later session restarts. Named protocols stay up.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
unpack bird2=2.0.12-7

host node 192.0.2.12/24
host router 192.0.2.1/24
bird node <<'X'
router id 192.0.2.12;
protocol device {}
protocol bgp { local as 64513; neighbor 192.0.2.1 as 64512; passive; ipv4 { import none; export none; }; }
X
bird router <<<'router id 192.0.2.1; protocol device {}'

connection() { ip netns exec "finding-$$-node" ss -Htn state established | awk '{ print $4 }'; }
established() { birdc router show protocols | grep -q Established; }
# outcome FIRST_NAME SECOND_NAME: removes the first protocol, and prints what happens to the session of the second.
outcome() {
  cat >"$root/etc/bird/router.conf" <<X
router id 192.0.2.1;
protocol device {}
template bgp node { local as 64512; ipv4 { import all; export none; }; }
protocol bgp $1 from node { neighbor 192.0.2.11 as 64513; }
protocol bgp $2 from node { neighbor 192.0.2.12 as 64513; }
X
  birdc router configure >/dev/null
  wait_for 60 established || exit
  local before
  before=$(connection)
  sed -i /192.0.2.11/d "$root/etc/bird/router.conf"
  birdc router configure >/dev/null
  sleep 2
  if [ "$(connection)" = "$before" ]; then echo kept; else echo closed; fi
}

unnamed=$(outcome "" "")
named=$(outcome node1 node2)
echo "unnamed: $unnamed; named: $named"
verdict [ "$unnamed $named" = "closed kept" ]
