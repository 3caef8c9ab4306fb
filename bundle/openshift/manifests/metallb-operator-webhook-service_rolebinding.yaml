apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-webhook-service
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-webhook-service
subjects:
- kind: ServiceAccount
  name: manager-account
