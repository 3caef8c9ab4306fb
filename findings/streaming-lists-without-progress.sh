#!/usr/bin/env bash
# A client asks for a streaming list (`sendInitialEvents`), which Kubernetes 1.34 has by default, and the API server stands on an etcd that cannot
# report its progress (before 3.4.31 and 3.5.13).
#
# Guess: the server refuses the request, as one without the feature does (422), or serves it more slowly.
# Seen: kube-apiserver 1.34.3 with etcd 3.4.16 answers 200 and opens the watch, sends one event of the type ERROR (code 500), and ends it, each time.
# A client that takes that for trouble of the moment and asks again never has a list: it has to list after any failure of the first watch.
# shellcheck source=findings/kubernetes.bash
source "$(dirname "$0")/kubernetes.bash"
start kubernetes-server=1.34.3 etcd=3.4.16 kubernetes-client=1.34.3

path='/api/v1/namespaces?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&timeoutSeconds=5'
for _ in 1 2; do
  answer=$(curl --silent --insecure --noproxy '*' --write-out ' status %{http_code}' --header 'Authorization: Bearer finding' "$server$path")
  echo "$answer"
  [[ $answer == '{"type":"ERROR"'*RequestWatchProgress*'"code":500}}'*' status 200' ]] || { echo "not as seen before"; exit 1; }
done
