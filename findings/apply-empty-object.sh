#!/usr/bin/env bash
# Somebody applies a custom object with `spec: {size: 3}`, and later the same object with `spec: {}`: a Helm release that goes back to a chart
# without values does, and so do Flux and Argo CD.
#
# Guess: the object is empty then, as a ConfigMap whose `data` goes the same way is.
# Seen: kube-apiserver 1.34.3 takes the member away, makes null of what is empty then, and refuses the object for it. Every further attempt fails,
# too. A schema that says `default: {}` or `nullable: true` there takes it.
# shellcheck source=findings/kubernetes.bash
source "$(dirname "$0")/kubernetes.bash"
start kubernetes-server=1.34.3 etcd=3.4.16 kubernetes-client=1.34.3

# define PLURAL MORE: a kind whose `spec` has MORE beside its type.
define() {
  k apply -f - > /dev/null <<X
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: $1.example.com}, spec: {
  group: example.com, scope: Cluster, names: {kind: ${1^}, plural: $1}, versions: [{name: v1, served: true, storage: true,
  schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, $2 properties: {size: {type: integer}}}}}}}]}}
X
  k wait --for=condition=Established "crd/$1.example.com" > /dev/null
}

# apply PLURAL SPEC
apply() {
  echo "{apiVersion: example.com/v1, kind: ${1^}, metadata: {name: a}, spec: $2}" | k apply --server-side -f - 2>&1 || true
}

define plains ''
define defaults 'default: {},'
define nullables 'nullable: true,'
for kind in plains defaults nullables; do
  apply $kind '{size: 3}' > /dev/null
  result=$(apply $kind '{}')
  echo "$kind: $result"
  case $kind in
    plains) [[ $result == *'spec: Invalid value: "null"'* ]] ;;
    *) [[ $result == *serverside-applied ]] ;;
  esac || { echo "$kind: not as seen before"; exit 1; }
done
