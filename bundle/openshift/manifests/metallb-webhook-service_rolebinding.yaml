apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-webhook-service
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-webhook-service
subjects:
- kind: ServiceAccount
  name: webhook-server
