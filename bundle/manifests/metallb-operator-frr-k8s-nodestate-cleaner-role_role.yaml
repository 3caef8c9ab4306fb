apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-frr-k8s-nodestate-cleaner-role
rules:
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - frrnodestates
  verbs:
  - get
  - list
  - watch
  - delete
