apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-webhook-service
rules:
- apiGroups:
  - ""
  resources:
  - secrets
  resourceNames:
  - metallb-operator-webhook-server-cert
  verbs:
  - get
  - list
  - update
  - watch
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
