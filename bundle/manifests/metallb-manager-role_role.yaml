apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-manager-role
rules:
- apiGroups:
  - ""
  resources:
  - configmaps
  - secrets
  - services
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - ""
  resources:
  - serviceaccounts
  verbs:
  - delete
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - create
  - delete
  - list
- apiGroups:
  - ""
  resources:
  - resourcequotas
  verbs:
  - list
- apiGroups:
  - ""
  resources:
  - namespaces
  verbs:
  - get
- apiGroups:
  - apps
  resources:
  - daemonsets
  - deployments
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - networking.k8s.io
  resources:
  - networkpolicies
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - monitoring.coreos.com
  resources:
  - podmonitors
  - prometheusrules
  - servicemonitors
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - metallb.io
  resources:
  - bfdprofiles
  - bgpadvertisements
  - bgppeers
  - communities
  - ipaddresspools
  - l2advertisements
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - addresspools
  - bgpadvertisements
  - bgppeers
  - communities
  - ipaddresspools
  - l2advertisements
  verbs:
  - patch
- apiGroups:
  - metallb.io
  resources:
  - bfdprofiles/status
  - bgpadvertisements/status
  - bgppeers/status
  - communities/status
  - ipaddresspools/status
  - l2advertisements/status
  verbs:
  - update
- apiGroups:
  - metallb.io
  resources:
  - configurationstates
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
  - delete
  - get
  - update
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - rolebindings
  resourceNames:
  - config-watcher
  - controller
  - pod-lister
  - speaker
  verbs:
  - delete
  - get
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - roles
  resourceNames:
  - controller
  verbs:
  - get
