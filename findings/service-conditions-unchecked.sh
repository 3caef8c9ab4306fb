#!/usr/bin/env bash
# A client adds a condition with only a type to the status of a Service.
#
# Guess: the write is rejected, because the published schema requires `lastTransitionTime` and does not allow null.
# Seen: kube-apiserver 1.34.3 stores the condition, and serves it with `"lastTransitionTime": null`. A client that trusts the schema cannot read the Service.
# shellcheck source=findings/kubernetes.bash
source "$(dirname "$0")/kubernetes.bash"
start kubernetes-server=1.34.3 etcd=3.4.16 kubernetes-client=1.34.3

k create service clusterip web --tcp=80 > /dev/null
result=$(k patch service web --subresource=status --type=merge -p '{"status": {"conditions": [{"type": "Example"}]}}' -o 'jsonpath={.status}')
echo "$result"
[[ $result == *'"lastTransitionTime":null'* ]] || { echo "not as seen before"; exit 1; }
