apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-frr-k8s-daemon-scc
rules:
- apiGroups:
  - security.openshift.io
  resources:
  - securitycontextconstraints
  resourceNames:
  - privileged
  verbs:
  - use
