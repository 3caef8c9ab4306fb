#!/usr/bin/env bash
# Verifies and installs a release of hack/rehearse-release on a lab, and upgrades to the next release while a client sends traffic.
# Runs under hack/isolate, which stops the background processes.
#
#   upgrade.sh METALLB_LAB DIRECTORY VERSION NEXT_VERSION
set -euo pipefail
work=$2
PATH=$PATH:$PWD/.build/programs/bin
export no_proxy='*'

wait_until() { # COMMAND...
  local deadline=$((SECONDS + 600))
  until "$@" >"$work/attempt.log" 2>&1; do
    [ $SECONDS -lt $deadline ] || { echo "timed out: $*" && cat "$work/attempt.log" && kubectl get pods -A -o wide; exit 1; }
    sleep 2
  done
}
system() { kubectl -n metallb-system "$@"; }
all_pods_use() { [ "$(system get pods -o jsonpath='{.items[*].spec.containers[*].image}' | xargs -n 1 | sort -u)" = "$1" ]; }

install_release() { # VERSION
  local files=$work/v$1 trust=(--private-infrastructure --key "$work/cosign.pub") name digest pod
  echo "== v$1 installation"
  (cd "$files" && sha256sum --quiet --check SHA256SUMS)
  cosign verify-blob "${trust[@]}" --bundle "$files/SHA256SUMS.bundle" "$files/SHA256SUMS"
  while read -r name _; do cosign verify "${trust[@]}" "$name" >/dev/null; done <"$files/digests.txt"
  tar -C "$TMPDIR" -xzf "$files/kubectl-metallb-linux-amd64.tar.gz"
  "$TMPDIR/kubectl-metallb" --version | grep -xF "$1"

  kubectl apply --server-side -f "$files/metallb-operator.yaml" >/dev/null
  system wait --for=condition=Available deployment --all --timeout=5m
  kubectl apply -f samples/metallb.yaml
  read -r name digest < <(grep -F "/metallb:v$1 " "$files/digests.txt")
  wait_until all_pods_use "$name@$digest"
  system wait --for=condition=Available metallb/metallb --timeout=5m
  system wait --for=delete daemonset/speaker-image --timeout=5m
  system rollout status daemonset/speaker --timeout=5m
  for pod in $(system get pods -o name | grep -v speaker-image); do
    printf '%s: ' "$pod"
    system exec "$pod" -- /metallb --version | grep -xF "$1"
  done
}

"$1" up --kubernetes "$PWD/.build/kubernetes/bin" >/dev/null &
wait_until hack/lab env
eval "$(hack/lab env)"
# The registry is on localhost, so each node needs its own server. Pulls need no password, as for a public release.
docker-registry serve "$work/registry.yaml" &>>"$work/registry.log" &
for node in "/run/netns/$LAB_NAME"-node-*; do
  nsenter --net="$node" docker-registry serve "$work/registry.yaml" &>>"$work/registry.log" &
done
wait_until oras resolve "$(sed -n '1s/ .*//p' "$work/v$3/digests.txt")"

install_release "$3"
address=${LAB_ADDRESSES%-*}
kubectl apply -f "$LAB_POOL_MANIFEST" -f samples/service.yaml
kubectl wait --for=condition=Available deployment/web --timeout=5m
wait_until on_client curl --fail --max-time 2 "http://$address/"
on_client Tests/EndToEndTests/load.py "$address" 20 /stream >"$work/traffic.log" &
client=$!
wait_until grep -F '"streams": 20,' "$work/traffic.log"

install_release "$4"
on_client ip neighbour flush to "$address"
on_client curl --silent --show-error --fail --max-time 5 "http://$address/"
"$TMPDIR/kubectl-metallb" status | tee "$work/status.log"
grep -qF "MetalLB $4" "$work/status.log"
sleep 30 # load.py counts a silent stream as broken after this time.
kill -0 $client
traffic=$(tail -n 1 "$work/traffic.log")
[[ $traffic == *'"broken": 0,'*'"failed": 0,'* ]] || { echo "the upgrade interrupted the traffic: $traffic" && exit 1; }
echo "passed: released $3 and $4, and upgraded without losing a connection: $traffic"
