{{- range $plural, $type := fromJson `@CONFIGURATION_KINDS@` }}
{{- range $name, $object := get ($.Values.configuration | default dict) $plural | default dict }}
{{- if kindIs "map" $object }}
---
apiVersion: {{ $type.apiVersion }}
kind: {{ $type.kind }}
metadata:
  name: {{ quote $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- merge (dict "app.kubernetes.io/component" "metallb-configuration") ($object.labels | default dict) | toYaml | nindent 4 }}
  {{- with $object.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- $object.spec | default dict | toYaml | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
