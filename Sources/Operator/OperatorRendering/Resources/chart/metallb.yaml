{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- fail "This chart does not support OpenShift. Install the OLM bundle, or apply bundle/metallb-operator-openshift.yaml." }}
{{- end }}
apiVersion: metallb.io/v1beta1
kind: MetalLB
metadata:
  name: metallb
  namespace: {{ .Release.Namespace }}
spec:
  {{- include "metallb.spec" . | nindent 2 }}
{{- with .Values.configInline }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: config
  namespace: {{ $.Release.Namespace }}
data:
  config: |
    {{- toYaml . | nindent 4 }}
{{- end }}
