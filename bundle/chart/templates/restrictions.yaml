{{- /* A value that restricts access is either honored or fails the release. A group may omit or clear its default members. */}}
{{- $errors := list }}
{{- range $path, $row := .Files.Get "files/values.json" | fromJson }}
{{- if $row.isRestriction }}
  {{- $value := (printf "{\"value\":%s}" (include "metallb.at" (list $.Values $path)) | fromJson).value }}
  {{- $isChanged := false }}
  {{- if and (kindIs "map" $value) (kindIs "map" $row.default) }}
    {{- range $key, $member := $value }}
      {{- if not (has (toJson $member) (list "null" (toJson (index $row.default $key)))) }}{{ $isChanged = true }}{{ end }}
    {{- end }}
  {{- else }}
    {{- $isChanged = not (has (toJson $value) (list "null" "\"\"" (toJson $row.default))) }}
  {{- end }}
  {{- if $isChanged }}{{ $errors = append $errors (printf "%s: %s" $path $row.reason) }}{{ end }}
{{- end }}
{{- end }}
{{- if and .Values.networkpolicies.defaultDeny (not .Values.networkpolicies.enabled) }}
  {{- $errors = append $errors "networkpolicies.defaultDeny: it would block MetalLB's own Pods without networkpolicies.enabled" }}
{{- end }}
{{- with $errors }}
  {{- fail (printf "this chart cannot apply the following restrictions; remove them from your values:\n  %s" (join "\n  " .)) }}
{{- end }}
{{- if .Values.networkpolicies.defaultDeny }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: metallb-default-deny
  namespace: {{ .Release.Namespace }}
spec:
  podSelector: {}
  policyTypes: [Egress, Ingress]
{{- end }}
