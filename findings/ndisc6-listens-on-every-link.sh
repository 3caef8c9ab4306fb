#!/usr/bin/env bash
# A host with two links asks on the first one who has an IPv6 address. The address is on the second link, where its owner announces it.
#
# Guess: `ndisc6 ADDRESS INTERFACE` reports only what arrives on that interface, so it shows on which network an address is served.
# Seen: ndisc6 1.0.5 takes the unsolicited advertisement on the other link for a response.
#
#   without an announcement: No response.
#   with an announcement on the other link: Target link-layer address: 02:00:00:00:00:02
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
unpack ndisc6=1.0.5-1+b2

host client
host owner
ip -n "finding-$$-client" link add eth1 up type veth peer name eth1 netns "finding-$$-owner"
ip -n "finding-$$-owner" link set eth1 up
ip -n "finding-$$-owner" address add 2001:db8::240/64 dev eth1 nodad
# With this setting, the kernel announces the addresses of an interface when its MAC address changes.
ip netns exec "finding-$$-owner" sysctl -qw net.ipv6.conf.eth1.ndisc_notify=1
sleep 3 # for duplicate address detection of the link-local addresses

solicit() { LC_ALL=C on client ndisc6 --single --retry 1 --wait 2000 2001:db8::240 eth0 | grep -E 'Target|No response' || true; }
silent=$(solicit)
(sleep 1 && ip -n "finding-$$-owner" link set eth1 address 02:00:00:00:00:02) &
announced=$(solicit)
echo "without an announcement: $silent"
echo "with an announcement on the other link: $announced"
verdict [ "$silent / $announced" = "No response. / Target link-layer address: 02:00:00:00:00:02" ]
