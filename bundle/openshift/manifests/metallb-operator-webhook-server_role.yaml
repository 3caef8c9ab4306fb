apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-webhook-server
rules:
- apiGroups:
  - metallb.io
  resources:
  - addresspools
  - bfdprofiles
  - bgpadvertisements
  - bgppeers
  - communities
  - l2advertisements
  - metallbs
  verbs:
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - ipaddresspools
  verbs:
  - list
- apiGroups:
  - metallb.io
  resources:
  - configurationstates
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - configmaps
  - pods
  verbs:
  - list
- apiGroups:
  - apps
  resources:
  - daemonsets
  resourceNames:
  - speaker
  verbs:
  - list
  - watch
