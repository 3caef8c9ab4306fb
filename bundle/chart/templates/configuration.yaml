{{- range $plural, $type := fromJson `{"ipaddresspools":{"apiVersion":"metallb.io/v1beta1","kind":"IPAddressPool"},"l2advertisements":{"apiVersion":"metallb.io/v1beta1","kind":"L2Advertisement"},"bgpadvertisements":{"apiVersion":"metallb.io/v1beta1","kind":"BGPAdvertisement"},"bgppeers":{"apiVersion":"metallb.io/v1beta2","kind":"BGPPeer"},"communities":{"apiVersion":"metallb.io/v1beta1","kind":"Community"},"bfdprofiles":{"apiVersion":"metallb.io/v1beta1","kind":"BFDProfile"}}` }}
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
