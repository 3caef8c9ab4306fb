#!/usr/bin/env bash
# One SYN for a load balancer's address reaches a node before the service proxy has written the DNAT rule.
#
# Guess: only that connection fails, and every new one works once the rule exists.
# Seen: the SYN leaves a conntrack entry without NAT. A later connection from the same port matches it and skips the rule. The node
# forwards the packets to its own link, gets no ARP reply, and reports after three seconds that the host is unreachable.
#
# Seen with Linux 7.3; needs root, iproute2, nftables and python3. A kernel cannot be pinned: the script says which one runs.
#
#   port 40000: timed out
#   port 40001: connected
#   port 40000: No route to host
set -euo pipefail

if [ $# = 0 ]; then
  uname -sr
  seen=$(unshare --net "$0" client)
  echo "$seen"
  [ "$seen" = $'port 40000: timed out\nport 40001: connected\nport 40000: No route to host' ]
  exit
fi

unshare --net python3 -c 'import socket, time; server = socket.create_server(("", 80)); time.sleep(60)' >/dev/null &
node=$!
trap 'kill $node' EXIT
while [ /proc/$node/ns/net -ef /proc/$$/ns/net ]; do sleep 0.1; done
on_node() { nsenter --target $node --net "$@"; }
ip -batch - <<END
link add eth0 up type veth peer name eth0 address 02:00:00:00:00:02 netns $node
address add 192.0.2.1/24 dev eth0
neighbour add 192.0.2.200 lladdr 02:00:00:00:00:02 dev eth0
END
on_node ip -batch - <<END
link set lo up
link set eth0 up
address add 192.0.2.2/24 dev eth0
END
on_node sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
on_node nft 'add table ip proxy; add chain ip proxy services { type nat hook prerouting priority dstnat; }'
add_service() { on_node nft add rule ip proxy services ip daddr "$1" dnat to 192.0.2.2; }

# connect PORT TIMEOUT
connect() {
  python3 - "$@" <<'PYTHON'
import socket, sys
try:
    socket.create_connection(("192.0.2.200", 80), float(sys.argv[2]), ("", int(sys.argv[1])))
    print(f"port {sys.argv[1]}: connected")
except OSError as error:
    print(f"port {sys.argv[1]}: {error.strerror or error}")
PYTHON
}

add_service 192.0.2.201 # Any NAT rule turns connection tracking on.
connect 40000 0.9
add_service 192.0.2.200
sleep 5
connect 40001 20
connect 40000 20
