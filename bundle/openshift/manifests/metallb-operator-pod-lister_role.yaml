apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-pod-lister
rules:
- apiGroups:
  - ""
  resources:
  - pods
  - secrets
  - configmaps
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - servicebgpstatuses
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - bfdprofiles
  - bgpadvertisements
  - bgppeers
  - communities
  - ipaddresspools
  - l2advertisements
  verbs:
  - get
  - list
  - watch
