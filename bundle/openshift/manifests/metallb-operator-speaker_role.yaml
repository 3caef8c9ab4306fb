apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-speaker
rules:
- apiGroups:
  - apps
  resources:
  - daemonsets
  resourceNames:
  - speaker
  verbs:
  - get
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - bgpsessionstates
  verbs:
  - create
  - delete
  - list
  - update
  - watch
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - bgpsessionstates/status
  verbs:
  - update
- apiGroups:
  - metallb.io
  resources:
  - configurationstates
  - configurationstates/status
  - servicebgpstatuses
  - servicebgpstatuses/status
  - servicel2statuses
  - servicel2statuses/status
  verbs:
  - '*'
- apiGroups:
  - security.openshift.io
  resources:
  - securitycontextconstraints
  resourceNames:
  - metallb-speaker
  verbs:
  - use
