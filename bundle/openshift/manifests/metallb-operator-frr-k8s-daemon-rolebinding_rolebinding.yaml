apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-frr-k8s-daemon-rolebinding
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-frr-k8s-daemon-role
subjects:
- kind: ServiceAccount
  name: frr-k8s-daemon
