apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-pod-lister
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-pod-lister
subjects:
- kind: ServiceAccount
  name: speaker
- kind: ServiceAccount
  name: controller
