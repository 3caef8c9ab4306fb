apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-frr-k8s-daemon-scc-binding
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-frr-k8s-daemon-scc
subjects:
- kind: ServiceAccount
  name: frr-k8s-daemon
