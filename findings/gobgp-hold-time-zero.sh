#!/usr/bin/env bash
# A speaker asks for no hold timer (hold time 0, RFC 4271 section 4.2) and takes routes from GoBGP.
#
# Guess: the session lasts for ever, as nothing can time out.
# Seen: GoBGP 3.10.0 becomes Established, fails with "i/o timeout" at the first UPDATE that it writes, and ends the session, each time. With a hold time
# of 90 s the same route arrives.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
unpack gobgpd=3.10.0-1+b4

host speaker 192.0.2.1/24
host gobgp 192.0.2.2/24
cat > "$root/gobgp.toml" <<'X'
[global.config]
  as = 64512
  router-id = "192.0.2.2"
[[neighbors]]
  [neighbors.config]
    neighbor-address = "192.0.2.1"
    peer-as = 64513
  [neighbors.transport.config]
    passive-mode = true
X

# Holds a session and says how it goes on after GoBGP has a route: "a route" arrives, or the session "ended".
cat > "$root/speaker.py" <<'X'
import socket, struct, sys

def message(kind, body):
    return b"\xff" * 16 + struct.pack("!HB", 19 + len(body), kind) + body

capabilities = bytes([1, 4, 0, 1, 0, 1]) + bytes([65, 4]) + struct.pack("!I", 64513)
parameters = bytes([2, len(capabilities)]) + capabilities
router = socket.create_connection(("192.0.2.2", 179), 5)
router.settimeout(20)
router.sendall(message(1, struct.pack("!BHH4sB", 4, 64513, int(sys.argv[1]), bytes([192, 0, 2, 1]), len(parameters)) + parameters))
data = b""
while True:
    while len(data) < 19 or len(data) < struct.unpack("!H", data[16:18])[0]:
        received = router.recv(4096)
        if not received:
            sys.exit("ended")
        data += received
    length, kind = struct.unpack("!HB", data[16:19])
    body, data = data[19:length], data[length:]
    if kind == 1:
        router.sendall(message(4, b""))
    if kind == 2 and len(body) > 4:
        sys.exit("a route")
    if kind == 3:
        sys.exit("ended")
X

on gobgp gobgpd -f /gobgp.toml --api-hosts 127.0.0.1:50051 > "$root/log" 2>&1 &
wait_for 20 on gobgp gobgp global rib add 203.0.113.0/24
# It ends all connections of its first seconds.
sleep 8
for hold_time in 90 0; do
  result=$(ip netns exec "finding-$$-speaker" python3 "$root/speaker.py" $hold_time 2>&1 || true)
  echo "hold time $hold_time: $result"
  [ "$hold_time" = 0 ] || [ "$result" = "a route" ] || verdict false
  # It waits before it takes the peer back.
  sleep 8
done
grep -o '"Data":"write[^"]*timeout"' "$root/log" | tail -1 || true
verdict [ "$result" = ended ]
