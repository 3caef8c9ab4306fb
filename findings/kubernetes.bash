#!/usr/bin/env bash
# Runs the findings about Kubernetes, one after the other. They source it for what they share: an API server and etcd of conda-forge, in a
# temporary folder, on loopback. Needs micromamba and openssl.
set -euo pipefail
if [ "${BASH_SOURCE[0]}" = "$0" ]; then
  exec "$(dirname "$0")/all" kubernetes.bash
fi
root=$(mktemp -d)
pids=()
inside=() # a command that runs the programs somewhere else, as in a network namespace
clean_up() {
  if [ ${#pids[@]} -gt 0 ]; then
    kill -KILL "${pids[@]}"
    wait "${pids[@]}" 2> /dev/null || true
  fi
  rm -rf "$root"
}
trap clean_up EXIT

# start PACKAGE=VERSION…: of kubernetes-server, etcd and kubernetes-client. The API server is at $server then.
start() {
  echo "installing $*"
  micromamba create -qy -r "$root/mamba" -p "$root/programs" --override-channels -c conda-forge "$@"
  local loopback=127.0.0.1 port=$((20000 + RANDOM % 20000))
  local client=http://$loopback:$port
  server=https://$loopback:$((port + 2))
  openssl genpkey -algorithm RSA -out "$root/key" 2>/dev/null
  echo 'finding,admin,admin,system:masters' > "$root/tokens"
  "${inside[@]}" "$root/programs/bin/etcd" --data-dir "$root/etcd" --listen-client-urls $client --advertise-client-urls $client \
    --listen-peer-urls http://$loopback:$((port + 1)) > "$root/etcd.log" 2>&1 &
  pids+=($!)
  "${inside[@]}" "$root/programs/bin/kube-apiserver" --etcd-servers=$client --secure-port=$((port + 2)) --bind-address=$loopback \
    --cert-dir="$root/certificates" --token-auth-file="$root/tokens" --service-cluster-ip-range=10.96.0.0/16 \
    --service-account-issuer=finding --service-account-key-file="$root/key" \
    --service-account-signing-key-file="$root/key" > "$root/kube-apiserver.log" 2>&1 &
  pids+=($!)
  k config set-cluster finding --server=$server --insecure-skip-tls-verify=true > /dev/null
  k config set-credentials admin --token=finding > /dev/null
  k config set-context finding --cluster=finding --user=admin > /dev/null
  k config use-context finding > /dev/null
  for _ in $(seq 100); do k get --raw /readyz > /dev/null 2>&1 && break; sleep 0.5; done
  k get --raw /readyz > /dev/null
  echo "$("$root/programs/bin/kube-apiserver" --version), $("$root/programs/bin/etcd" --version | head -1)"
}

# k ARGUMENTS…: kubectl, as the administrator.
k() { KUBECONFIG=$root/kubeconfig "${inside[@]}" "$root/programs/bin/kubectl" "$@"; }
