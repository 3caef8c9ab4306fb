#!/usr/bin/env bash
# A dual-stack kube-proxy has a Service with an IPv4 address alone to write rules for, and waits: it writes them at most once a second.
#
# Guess: `kubeproxy_sync_proxy_rules_service_changes_pending` is above 0 until the rules are there.
# Seen: kube-proxy 1.34.3 keeps one tracker for each family, and both set the same metric. The tracker of IPv6 has nothing to do, comes last and sets
# 0, so the metric never says that an IPv4 Service waits. What does: the time of the last change is later than that of the last rules.
# Needs root, ip and nft.
# shellcheck source=findings/kubernetes.bash
source "$(dirname "$0")/kubernetes.bash"
namespace=finding-$$
ip netns add $namespace
trap 'clean_up; ip netns del $namespace' EXIT
ip -n $namespace link set lo up
ip -n $namespace link add eth0 type veth peer name eth1 # the API server wants an address and a default route
ip -n $namespace link set eth1 up
ip -n $namespace link set eth0 up
ip -n $namespace address add 192.0.2.1/24 dev eth0
ip -n $namespace route add default via 192.0.2.2
inside=(ip netns exec "$namespace")
start kubernetes-server=1.34.3 etcd=3.4.16 kubernetes-client=1.34.3 kubernetes-node=1.34.3

k create -f - > /dev/null <<X
{apiVersion: v1, kind: Node, metadata: {name: node}}
X
k patch node node --subresource=status -p '{"status":{"addresses":[{"type":"InternalIP","address":"192.0.2.1"},{"type":"InternalIP","address":"2001:db8::1"}]}}' > /dev/null
cat > "$root/proxy" <<X
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
hostnameOverride: node
clientConnection: {kubeconfig: $root/kubeconfig}
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
X
"${inside[@]}" "$root/programs/bin/kube-proxy" --config "$root/proxy" > "$root/kube-proxy.log" 2>&1 &
pids+=($!)
metrics() { "${inside[@]}" curl --silent --noproxy '*' localhost:10249/metrics; }
for _ in $(seq 100); do metrics | grep -q '^kubeproxy_sync_proxy_rules_last_timestamp.*IPv4' && break; sleep 0.2; done

# The first one has its rules at once, the second one has to wait.
sleep 2
k create service clusterip first --tcp 80 > /dev/null
k create service clusterip second --tcp 80 > /dev/null
waited=
for _ in $(seq 40); do
  metrics > "$root/metrics"
  value() { awk -v name="$1" 'index($0, "kubeproxy_sync_proxy_rules_" name) == 1 { printf "%.3f", $2 }' "$root/metrics"; }
  pending=$(value service_changes_pending)
  queued=$(value 'last_queued_timestamp_seconds{ip_family="IPv4"}')
  synced=$(value 'last_timestamp_seconds{ip_family="IPv4"}')
  [ "$pending" = 0.000 ] || { echo "$pending changes pending: not as seen before"; exit 1; }
  if awk "BEGIN { exit !($queued > $synced) }"; then
    waited=yes
    last="$pending changes pending, the last one came at $queued, the last rules are of $synced"
  elif [ -n "$waited" ]; then
    echo "$last"
    exit
  fi
  sleep 0.05
done
echo "no Service waited: not as seen before"
exit 1
