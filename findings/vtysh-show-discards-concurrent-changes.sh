#!/usr/bin/env bash
# A monitoring script runs `vtysh -c 'show daemons'` while `vtysh -f` adds prefix lists.
#
# Guess: a show command does not affect the configuration.
# Seen: in FRR 10.3, zebra ends up with only some of the lists, although `vtysh -f` succeeds. With `vtysh -d bgpd`, which does not connect
# to mgmtd, nothing is lost.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
suite=trixie unpack frr=10.3-3+deb13u1

host frr 192.0.2.2/24
mkdir -p "$root/var/lib/frr" "$root/run/frr"
on frr /usr/lib/frr/mgmtd -d
daemons="zebra bgpd" frr frr </dev/null

# load NAME OPTION…: adds 250 lists while vtysh polls with these options, and prints how many of them zebra has.
load() {
  seq 250 | sed "s|.*|ip prefix-list $1& permit 10.0.&.0/24|" >"$root/tmp/lists"
  on frr vtysh -f /tmp/lists >/dev/null 2>&1 &
  while kill -0 $! 2>/dev/null; do on frr vtysh "${@:2}" -c 'show daemons' >/dev/null; done
  wait $! || return
  on frr vtysh -d zebra -c 'show ip prefix-list' | grep -c "list $1" || true
}
one=$(load one -d bgpd)
all=$(load all)
echo "lists in zebra: $one while polling bgpd, $all while polling all daemons"
verdict [ "$one" = 250 -a "$all" -lt 250 ]
