apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: webhook-server
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: webhook-server
subjects:
- kind: ServiceAccount
  name: webhook-server
