# The account with which operator-controller 1.10 and earlier install the bundle. Later versions do not need this file.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: metallb-installer
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-installer
rules:
# The ClusterExtension owns the installed objects.
- apiGroups: [olm.operatorframework.io]
  resources: [clusterextensions/finalizers]
  resourceNames: [metallb]
  verbs: [update]
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  verbs: [create, list, watch]
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames:
  - addresspools.metallb.io
  - bfdprofiles.metallb.io
  - bgpadvertisements.metallb.io
  - bgppeers.metallb.io
  - communities.metallb.io
  - configurationstates.metallb.io
  - ipaddresspools.metallb.io
  - l2advertisements.metallb.io
  - metallbs.metallb.io
  - servicebgpstatuses.metallb.io
  - servicel2statuses.metallb.io
  verbs: [get, update, patch, delete]
- apiGroups: [admissionregistration.k8s.io]
  resources: [validatingwebhookconfigurations]
  verbs: [create, list, watch, get, update, patch, delete]
# OLM generates new names for these objects in each release, so the rules cannot list them.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles, clusterrolebindings]
  verbs: [create, list, watch, get, update, patch, delete]
# These verbs let the account grant the bundle's permissions without holding them. They also let it grant any other
# permission, so protect the account like a cluster administrator.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  verbs: [bind, escalate]
# OLM watches each installed kind in all namespaces.
- apiGroups: [""]
  resources: [serviceaccounts, services]
  verbs: [list, watch]
- apiGroups: [apps]
  resources: [deployments]
  verbs: [list, watch]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list, watch]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [list, watch]
- apiGroups: [cert-manager.io]
  resources: [certificates, issuers]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-installer
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-installer
subjects:
- kind: ServiceAccount
  name: metallb-installer
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-installer
  namespace: metallb-system
rules:
- apiGroups: [""]
  resources: [serviceaccounts, services]
  verbs: [create, get, update, patch, delete]
- apiGroups: [apps]
  resources: [deployments]
  verbs: [create, get, update, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [create, get, update, patch, delete]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [create, get, update, patch, delete]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles]
  verbs: [bind, escalate]
# The certificates of the webhooks. On OpenShift, OLM uses the service CA instead.
- apiGroups: [cert-manager.io]
  resources: [certificates, issuers]
  verbs: [create, get, update, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-installer
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-installer
subjects:
- kind: ServiceAccount
  name: metallb-installer
  namespace: metallb-system
