#!/usr/bin/env bash
# A Linux router spreads the connections of a client in another network namespace over three servers. Packets are lost for one second.
#
# Guess: with any fib_multipath_hash_policy, a connection stays on its server as long as the route does not change.
# Seen: a retransmission timeout gives the client's socket a new hash. Policy 1 ("layer 4") uses that hash, which survives a veth pair,
# instead of the ports. Policy 0 ("layer 3") includes the IPv6 flow label, which the client derives from it. In both cases, most
# connections reach another server and are reset. Policy 3 with the fields 0x37 uses only addresses, protocol and ports.
#
# With policies 1 and 3, the router's own IPv4 connections also move, without any loss, when an unrelated route is added.
#
# Seen with Linux 7.3; also needs nftables and python3. A kernel cannot be pinned, so the script prints its version.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
uname -sr
inside() { ip netns exec "finding-$$-$1" "${@:2}"; }

host router 192.0.2.1/24 2001:db8::1/64
host client 192.0.2.2/24 2001:db8::2/64
inside router sysctl -q net.ipv{4,6}.{conf.all.forwarding=1,fib_multipath_hash_fields=0x37} net.ipv4.conf.{all,eth0}.send_redirects=0
for number in 11 12 13; do
  host server$number 192.0.2.$number/24 2001:db8::$number/64 198.51.100.1/32
  inside server$number ip address add 2001:db8:1::1 dev lo
  inside server$number setsid --fork python3 -c 'import signal, socket
listener = socket.create_server(("", 80), family=socket.AF_INET6, backlog=1000, dualstack_ipv6=True)
signal.pause()'
done
inside router ip route add 198.51.100.1 nexthop via 192.0.2.11 nexthop via 192.0.2.12 nexthop via 192.0.2.13
inside router ip route add 2001:db8:1::1 nexthop via 2001:db8::11 nexthop via 2001:db8::12 nexthop via 2001:db8::13
for gateway in 192.0.2.1 2001:db8::1; do inside client ip route add default via $gateway; done
sleep 5 # duplicate address detection

affected=
for policy in 0 1 3; do
  inside router sysctl -q net.ipv{4,6}.fib_multipath_hash_policy=$policy
  for target in IPv4=198.51.100.1 IPv6=2001:db8:1::1; do
    resets=$(inside client python3 - "${target#*=}" "finding-$$-router" <<'PYTHON'
import socket, subprocess, sys, time
def nft(command): subprocess.run(["ip", "netns", "exec", sys.argv[2], "nft", command], check=True)
connections = [socket.create_connection((sys.argv[1], 80), 10) for _ in range(30)]
nft("table inet loss { chain forward { type filter hook forward priority 0; drop; }; }")
for connection in connections:
    connection.send(b"x")
time.sleep(1)
nft("delete table inet loss")
time.sleep(3)
print(sum(connection.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) != 0 for connection in connections))
PYTHON
    )
    echo "policy $policy, ${target%=*}: $resets of 30 connections reset"
    [ "$resets" = 0 ] || affected+=" $policy/${target%=*}"
  done
  resets=$(inside router python3 - $policy <<'PYTHON'
import socket, subprocess, sys, time
connections = [socket.create_connection(("198.51.100.1", 80), 10) for _ in range(30)]
subprocess.run(["ip", "route", "add", f"203.0.113.{sys.argv[1]}", "via", "192.0.2.11"], check=True)
for connection in connections:
    connection.send(b"x")
time.sleep(1)
print(sum(connection.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) != 0 for connection in connections))
PYTHON
  )
  echo "policy $policy, from the router: $resets of 30 connections reset"
  [ "$resets" = 0 ] || affected+=" $policy/router"
done
verdict [ "$affected" = " 0/IPv6 1/IPv4 1/IPv6 1/router 3/router" ]
