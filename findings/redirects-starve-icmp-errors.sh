#!/usr/bin/env bash
# A Linux host sends no "port unreachable" to a neighbour whose other packets it forwards back onto their link.
#
# A node does that whenever a client on its link reaches a Pod on another node. The kernel tries nine redirects and then gives up. From
# then on each forwarded packet restarts the clock by which that client earns ICMP errors, one a second, so it earns none. With
# send_redirects=0 the errors come.
#
# Seen with Linux 7.3; needs root, iproute2 and python3. A kernel cannot be pinned: the script says which one runs.
#
#   send_redirects=1: 0 of 5 refused
#   send_redirects=0: 5 of 5 refused
set -euo pipefail

if [ $# = 0 ]; then
  uname -sr
  seen=$(for redirects in 1 0; do unshare --net "$0" $redirects; done)
  echo "$seen"
  [ "$seen" = $'send_redirects=1: 0 of 5 refused\nsend_redirects=0: 5 of 5 refused' ]
  exit
fi

unshare --net sleep 60 >/dev/null &
client=$!
trap 'kill $client' EXIT
while [ /proc/$client/ns/net -ef /proc/$$/ns/net ]; do sleep 0.1; done
ip -batch - <<END
link add eth0 up type veth peer name eth0 netns $client
address add 192.0.2.1/24 dev eth0
END
nsenter --target $client --net ip -batch - <<END
link set eth0 up
address add 192.0.2.2/24 dev eth0
route add default via 192.0.2.1
END
ip neighbour add 192.0.2.3 lladdr 02:00:00:00:00:03 dev eth0
ip route add 198.51.100.0/24 via 192.0.2.3
echo 1 >/proc/sys/net/ipv4/ip_forward
echo "$1" | tee /proc/sys/net/ipv4/conf/{all,eth0}/send_redirects >/dev/null

nsenter --target $client --net python3 - "$1" <<'PYTHON'
import socket, sys, time
other, closed = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
closed.connect(("192.0.2.1", 9))
refused = []
for _ in range(20):
    closed.send(b"x")
    for _ in range(120):
        other.sendto(b"x", ("198.51.100.1", 9))
        time.sleep(0.01)
    refused.append(closed.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) != 0)
    if len(refused) == 5:
        # No error meanwhile, so that the redirects run out.
        for _ in range(1500):
            other.sendto(b"x", ("198.51.100.1", 9))
            time.sleep(0.01)
print(f"send_redirects={sys.argv[1]}: {sum(refused[-5:])} of 5 refused")
PYTHON
