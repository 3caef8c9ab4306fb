#!/usr/bin/env bash
# Gives a network namespace the networking of an OVN-Kubernetes node, with real Open vSwitch and OVN. Run it as root inside that
# namespace. DIR is a short path for the node's state. The userspace datapath needs frames with complete checksums.
#
#   ovn-node.sh bridge DIR UPLINK GATEWAY      Move UPLINK's address to br-ex, as happens during a boot.
#   ovn-node.sh ovn DIR GATEWAY                Start OVN and the gateway router, in shared gateway mode.
#   ovn-node.sh pod DIR NETNS ADDRESS          Attach a namespace as a Pod. ADDRESS is in 10.128.0.3 to 10.128.0.254.
#   ovn-node.sh service DIR IP:PORT POD:PORT   Serve a TCP port.
#   ovn-node.sh local-gateway DIR              Send the traffic of the existing Services through the host.
#   ovn-node.sh shared-gateway DIR             Undo local-gateway.
#
# The model follows observations of OVN-Kubernetes 1.2. It has no IPv6, tunnels, NetworkPolicies or health check ports, and the host
# translates connections directly to the Pod instead of the cluster IP.
set -euo pipefail
command=$1
dir=$2
export OVS_RUNDIR=$dir OVS_LOGDIR=$dir OVS_SYSCONFDIR=$dir OVN_RUNDIR=$dir OVN_LOGDIR=$dir OVN_SYSCONFDIR=$dir

nb() { ovn-nbctl --timeout=120 "$@"; }
flow() { ovs-ofctl add-flow br-ex "$1"; }
daemon() { "${@:2}" -vconsole:off -vsyslog:off --detach --pidfile="$dir/$1.pid" --log-file="$dir/$1.log"; }
database() { # NAME SCHEMA
  ovsdb-tool create "$dir/$1.db" "/usr/share/$2.ovsschema"
  daemon "$1" ovsdb-server "$dir/$1.db" --remote="punix:$dir/$1.sock"
}
hide() { # DEVICE: the kernel datapath takes a port's frames away from the host; imitate that in userspace
  ip link set "$1" arp off
  nft "table netdev ovs { chain in_$1 { type filter hook ingress device \"$1\" priority 0; policy drop; }; }"
}
attach() { # SWITCH MAC NETWORK: a logical switch on the gateway router
  nb ls-add "$1" -- lrp-add gateway "to-$1" "$2" "$3" -- lsp-add "$1" "from-$1" -- lsp-set-type "from-$1" router \
    -- lsp-set-addresses "from-$1" router -- lsp-set-options "from-$1" "router-port=to-$1"
}
port() { # DEVICE MAC ADDRESS [INTERFACE-SETTING…]: a port on the Pod switch
  ovs-vsctl add-port br-int "$1" -- set interface "$1" "external_ids:iface-id=$1" "${@:4}"
  nb --wait=hv lsp-add pods "$1" -- lsp-set-addresses "$1" "$2 $3"
}
patch_port() { # prints the OpenFlow number of the port from br-ex to OVN
  ovs-vsctl --timeout=120 wait-until interface patch-outside-to-br-int "ofport>0" -- get interface patch-outside-to-br-int ofport
}

read_addresses() { # DEVICE: sets mac and network
  read -r _ _ mac _ < <(ip -br link show "$1")
  read -r _ _ network _ < <(ip -4 -br address show "$1")
}

case $command in
bridge)
  uplink=$3
  read_addresses "$uplink"
  mkdir -p "$dir"
  database db openvswitch/vswitch
  ovs-vsctl --no-wait init -- set Open_vSwitch . external_ids:{system-id=node,ovn-remote="unix:$dir/ovnsb_db.sock"} \
    external_ids:ovn-{encap-type=geneve,encap-ip="${network%/*}",bridge-mappings=lan:br-ex,bridge-datapath-type=netdev}
  daemon ovs-vswitchd ovs-vswitchd
  ip address flush "$uplink"
  hide "$uplink"
  ovs-vsctl add-br br-ex -- set bridge br-ex datapath_type=netdev "other_config:hwaddr=$mac" -- add-port br-ex "$uplink" \
    -- set interface "$uplink" ofport_request=1 -- add-br br-int -- set bridge br-int datapath_type=netdev fail_mode=secure
  ip link set br-ex up
  ip address add "$network" dev br-ex
  ip address add 169.254.0.2/17 dev br-ex # the masquerade address, which is the same on every node
  ip route replace default via "$4"
  sysctl -qw net.ipv4.ip_forward=0 net.ipv4.conf.{all,default,br-ex}.rp_filter=2
  ;;
ovn)
  gateway=$3
  read_addresses br-ex
  database ovnnb_db ovn/ovn-nb
  database ovnsb_db ovn/ovn-sb
  daemon ovn-northd ovn-northd
  # ovn-controller 23.03 can crash while it starts. On a real node, the kubelet would restart it.
  daemon ovn-controller ovn-controller --monitor
  # The router shares the host's MAC and IP address.
  nb lr-add gateway -- set logical_router gateway options:{chassis=node,always_learn_from_arp_request=false}
  attach lan "$mac" "$network"
  attach pods 02:80:00:00:00:01 10.128.0.1/24
  nb lsp-add lan outside -- lsp-set-type outside localnet -- lsp-set-addresses outside unknown -- lsp-set-options outside network_name=lan \
    -- lr-route-add gateway 0.0.0.0/0 "$gateway" -- lr-route-add gateway 169.254.0.0/17 169.254.0.4 to-lan \
    -- static-mac-binding-add to-lan 169.254.0.4 0a:58:a9:fe:00:04 -- lr-nat-add gateway snat "${network%/*}" 100.64.0.2
  port ovn-k8s-mp0 02:80:00:00:00:02 10.128.0.2 type=internal 'mac="02:80:00:00:00:02"'
  ip link set ovn-k8s-mp0 up
  ip address add 10.128.0.2/24 dev ovn-k8s-mp0
  sysctl -qw net.ipv4.conf.{br-ex,ovn-k8s-mp0}.forwarding=1
  nft 'table ip ovn { chain services { }
    chain prerouting { type nat hook prerouting priority -100; jump services; }
    chain output { type nat hook output priority -100; jump services; }
    chain forward { type filter hook forward priority 0; policy drop; iifname "ovn-k8s-mp0" accept; oifname "ovn-k8s-mp0" accept; }
    chain postrouting { type nat hook postrouting priority 100; oifname "ovn-k8s-mp0" masquerade; }; }'
  patch=$(patch_port)
  flow "priority=2,ip,in_port=LOCAL,actions=output:1"
  flow "priority=2,ip,in_port=$patch,actions=output:1"
  flow "priority=2,ip,in_port=1,dl_dst=$mac,actions=LOCAL"
  flow "priority=1,dl_dst=$mac,actions=output:$patch,LOCAL"
  ;;
pod)
  device=$(md5sum <<<"$4" | cut -c1-15)
  mac=02:80:00:00:00:$(printf %02x "${4##*.}")
  ip link add "$device" up type veth peer name eth0 address "$mac" netns "$3"
  hide "$device"
  ip netns exec "$3" sh -ec "ip link set eth0 up; ip address add $4/24 dev eth0; ip route add default via 10.128.0.1; ethtool -K eth0 tx off" >/dev/null
  port "$device" "$mac" "$4"
  ;;
service)
  nb --wait=hv -- --id=@lb create load_balancer "name=\"$3\"" protocol=tcp "vips:\"$3\"=\"$4\"" \
    options:{reject=true,neighbor_responder=none} -- add logical_router gateway load_balancer @lb >/dev/null
  flow "priority=3,in_port=1,tcp,nw_dst=${3%:*},tp_dst=${3#*:},actions=output:$(patch_port)"
  flow "priority=3,in_port=1,arp,arp_op=1,arp_tpa=${3%:*},actions=LOCAL"
  # The host translates its own connections, and those that arrive on other interfaces.
  nft add rule ip ovn services ip daddr "${3%:*}" tcp dport "${3#*:}" dnat to "$4"
  ;;
local-gateway)
  ovs-ofctl dump-flows --no-stats br-ex in_port=1,tcp >"$dir/service-flows"
  ovs-ofctl del-flows br-ex in_port=1,tcp
  ;;
shared-gateway) ovs-ofctl add-flows br-ex "$dir/service-flows" ;;
*) echo "unknown command $command" >&2 && exit 2 ;;
esac
