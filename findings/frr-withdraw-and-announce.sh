#!/usr/bin/env bash
# One UPDATE withdraws a prefix and announces it again with other attributes, as a speaker may that packs what changed.
#
# Guess: the prefix stays. RFC 4271 section 4.3: every speaker must be able to process such a message, and should treat it as if the
# prefix were not among the withdrawn ones.
# Seen: FRR 8.4.4 drops the route. BIRD 2.0.12 keeps it. A packer must never put a prefix into both parts of one message.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
unpack frr=8.4.4-1.1~deb12u2 bird2=2.0.12-7

host speaker 192.0.2.1/24
host frr 192.0.2.2/24
host bird 192.0.2.3/24
frr frr <<'X'
router bgp 64512
 no bgp ebgp-requires-policy
 neighbor 192.0.2.1 remote-as 64513
 neighbor 192.0.2.1 passive
X
bird bird <<'X'
router id 192.0.2.3;
protocol device {}
protocol bgp speaker { local as 64512; neighbor 192.0.2.1 as 64513; passive; ipv4 { import all; export none; }; }
X

# Announces 203.0.113.1/32, does so again with MED 5 in a message that withdraws it as well, and stays.
cat > "$root/speaker.py" <<'X'
import socket, struct, sys, time

def message(kind, body):
    return b"\xff" * 16 + struct.pack("!HB", 19 + len(body), kind) + body

def update(withdrawn, attributes, announced):
    return message(2, struct.pack("!H", len(withdrawn)) + withdrawn + struct.pack("!H", len(attributes)) + attributes + announced)

prefix = bytes([32, 203, 0, 113, 1])
attributes = bytes([0x40, 1, 1, 0, 0x40, 2, 4, 2, 1]) + struct.pack("!H", 64513) + bytes([0x40, 3, 4, 192, 0, 2, 1])
router = socket.create_connection((sys.argv[1], 179), 5)
router.sendall(message(1, struct.pack("!BHH4sB", 4, 64513, 90, bytes([192, 0, 2, 1]), 0)))
time.sleep(1)
router.sendall(message(4, b""))
time.sleep(1)
router.sendall(update(b"", attributes, prefix))
time.sleep(2)
print("announced", flush=True)
sys.stdin.readline()
router.sendall(update(prefix, attributes + bytes([0x80, 4, 4, 0, 0, 0, 5]), prefix))
time.sleep(2)
print("withdrawn and announced", flush=True)
sys.stdin.readline()
X

frr_has() { vtysh frr 'show bgp ipv4 unicast' | grep -q 203.0.113.1; }
bird_has() { birdc bird show route | grep -q 203.0.113.1; }
# talk ADDRESS TEST: says after each of both messages whether the router has the route.
talk() {
  local word
  coproc SPEAKER { ip netns exec "finding-$$-speaker" python3 "$root/speaker.py" "$1"; }
  for _ in 1 2; do
    read -r word <&"${SPEAKER[0]}"
    echo "$word: $("$2" && echo "a route" || echo "no route")"
    echo >&"${SPEAKER[1]}"
  done
}

sleep 3
frr=$(talk 192.0.2.2 frr_has)
bird=$(talk 192.0.2.3 bird_has)
printf 'FRR:\n%s\nBIRD:\n%s\n' "$frr" "$bird"
verdict [ "$frr" = $'announced: a route\nwithdrawn and announced: no route' -a \
  "$bird" = $'announced: a route\nwithdrawn and announced: a route' ]
