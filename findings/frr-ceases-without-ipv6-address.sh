#!/usr/bin/env bash
# A router has the IPv6 family activated for an IPv4 neighbor, and peers from a loopback that has no IPv6 address. The neighbor offers
# both families in its OPEN.
#
# Guess: the session comes up. The router only receives routes, so it needs no IPv6 next hop of its own, and IPv4 needs none at all.
# Seen: FRR 10.3 answers the OPEN with the notification Cease, subcode 0, which names no cause. Once the loopback has an IPv6 address,
# the same OPEN is accepted.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
suite=trixie unpack frr=10.3-3+deb13u1

host speaker 192.0.2.1/24
host frr 192.0.2.2/24
ip -n "finding-$$-frr" address add 198.51.100.1/32 dev lo
ip -n "finding-$$-speaker" route add 198.51.100.1 via 192.0.2.2
mkdir -p "$root/var/lib/frr" "$root/run/frr"
daemons='zebra bgpd' frr frr <<'X'
router bgp 64512
 neighbor 192.0.2.1 remote-as 64513
 neighbor 192.0.2.1 ebgp-multihop 2
 neighbor 192.0.2.1 update-source 198.51.100.1
 neighbor 192.0.2.1 passive
 address-family ipv6 unicast
  neighbor 192.0.2.1 activate
X

# Sends an OPEN with the capabilities for IPv4 and IPv6 unicast, and prints what follows the router's OPEN.
open_session() {
  ip netns exec "finding-$$-speaker" python3 - <<'X'
import socket, struct

body = struct.pack("!BHH4s", 4, 64513, 90, bytes([192, 0, 2, 1])) + bytes([14, 2, 12, 1, 4, 0, 1, 0, 1, 1, 4, 0, 2, 0, 1])
router = socket.create_connection(("198.51.100.1", 179), 10)
router.sendall(b"\xff" * 16 + struct.pack("!HB", 19 + len(body), 1) + body)
stream, kind = router.makefile("rb"), 1
while kind == 1:
    length, kind = struct.unpack("!16xHB", stream.read(19))
    data = stream.read(length - 19)
print("KEEPALIVE" if kind == 4 else f"NOTIFICATION {data[0]}/{data[1]}")
X
}

sleep 5
without=$(open_session)
ip -n "finding-$$-frr" address add 2001:db8::1/128 dev lo
sleep 5
with=$(open_session)
printf 'without an IPv6 address: %s\nwith one: %s\n' "$without" "$with"
verdict [ "$without" = "NOTIFICATION 6/0" -a "$with" = KEEPALIVE ]
