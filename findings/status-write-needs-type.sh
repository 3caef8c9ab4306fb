#!/usr/bin/env bash
# A load balancer's controller writes an address to the status of a LoadBalancer Service, with PUT and a body of metadata and status alone.
#
# Guess: the spec in a status write does not matter, as the server keeps the stored one.
# Seen: kube-apiserver 1.34.3 refuses the write with `status.loadBalancer.ingress[0].ipMode: Required value`. It fills in that field only if the
# body says `spec.type: LoadBalancer`. The same status is accepted with that one field of the spec, or as a merge patch.
# shellcheck source=findings/kubernetes.bash
source "$(dirname "$0")/kubernetes.bash"
start kubernetes-server=1.34.3 etcd=3.4.16 kubernetes-client=1.34.3

status='"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}'
# put NAME MORE: writes the status, with MORE beside it.
put() {
  echo '{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "'"$1"'"}, '"$2 $status}" |
    k replace --raw "/api/v1/namespaces/default/services/$1/status" -f -
}

for name in bare typed patched; do
  k create service loadbalancer $name --tcp=80 > /dev/null
  result=$(
    case $name in
      bare) put $name '' ;;
      typed) put $name '"spec": {"type": "LoadBalancer"},' ;;
      patched) k patch service $name --subresource=status --type=merge -p "{$status}" ;;
    esac 2>&1 > /dev/null && k get service $name -o 'jsonpath={.status}'
  ) || true
  echo "$name: $result"
  case $name in
    bare) [[ $result == *'ipMode: Required value'* ]] ;;
    *) [[ $result == *'"ipMode":"VIP"'* ]] ;;
  esac || { echo "$name: not as seen before"; exit 1; }
done
