{{/* Helm never upgrades CRDs, so this hook Job applies them after an installation and before each upgrade or rollback. */}}
{{- $hooks := dict "helm.sh/hook" "post-install,pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $pod := include "metallb.crdPod" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: metallb-crds
  namespace: {{ .Release.Namespace }}
  annotations:
    {{- set $hooks "helm.sh/hook-weight" "-2" | toYaml | nindent 4 }}
{{- with .Values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Namespace }}:metallb-crds
  annotations:
    {{- toYaml $hooks | nindent 4 }}
rules:
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  verbs: [create]
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: @CRD_NAMES@
  verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ .Release.Namespace }}:metallb-crds
  annotations:
    {{- toYaml $hooks | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{ .Release.Namespace }}:metallb-crds"}
subjects:
- {kind: ServiceAccount, name: metallb-crds, namespace: {{ .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* Kustomize applies hooks as ordinary objects. A Job's Pod template is immutable, so each template needs its own Job. */}}
  name: metallb-crds-{{ sha256sum $pod | trunc 8 }}
  namespace: {{ .Release.Namespace }}
  annotations:
    {{- set $hooks "helm.sh/hook-weight" "-1" | toYaml | nindent 4 }}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 3600
  ttlSecondsAfterFinished: 600
  template:
    {{- $pod }}
{{- if .Values.networkpolicies.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: metallb-crds
  namespace: {{ .Release.Namespace }}
  {{- /* In a migration, the Job runs under the default-deny policy of upstream's chart. */}}
  annotations:
    {{- set $hooks "helm.sh/hook-weight" "-2" | toYaml | nindent 4 }}
spec:
  podSelector:
    matchLabels: {app: metallb, component: crds}
  policyTypes: [Egress, Ingress]
  egress:
  - ports:
    - {protocol: TCP}
  - ports:
    - {protocol: UDP, port: 53}
{{- end }}
{{- define "metallb.crdPod" }}
    metadata:
      labels: {app: metallb, component: crds}
    spec:
      serviceAccountName: metallb-crds
      restartPolicy: Never
      {{- include "metallb.placement" (list . "crdJob") }}
      securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: crds
        image: {{ include "metallb.image" . }}
        command: [/metallb, install-crds]
        resources: {{ include "metallb.resources" (list . "crdJob") }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
{{- end }}
