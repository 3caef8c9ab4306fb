{{/* Returns the value at a path such as "speaker.frr.enabled" as JSON, or "null" if it is not set. */}}
{{- define "metallb.at" -}}
{{- $value := index . 0 -}}
{{- range splitList "." (index . 1) -}}
  {{- if kindIs "map" $value -}}{{- $value = index $value . -}}{{- else -}}{{- $value = index dict "" -}}{{- end -}}
{{- end -}}
{{- $value | toJson -}}
{{- end -}}

{{/* Returns the image configured at a path, or nothing if it is the default image. Arguments: values, path, default image. */}}
{{- define "metallb.named" -}}
{{- $image := include "metallb.at" . | fromJson -}}
{{- $default := splitn ":" 2 (index . 2) -}}
{{- $tag := $image.tag | default $default._1 | toString -}}
{{- $name := print ($image.repository | default $default._0) (hasPrefix "sha256:" $tag | ternary "@" ":") $tag -}}
{{- if ne $name (index . 2) -}}{{- $name -}}{{- end -}}
{{- end -}}

{{/* Returns the image of the controller or the speaker. Upstream's repository stands for the image of this chart, because
it is in the values of every release of upstream's chart. Arguments: root context, component. */}}
{{- define "metallb.componentImage" -}}
{{- $root := index . 0 -}}
{{- $upstream := print "quay.io/metallb/" (index . 1) -}}
{{- $image := include "metallb.named" (list $root.Values (print (index . 1) ".image") (print $upstream ":v0.16.1")) -}}
{{- $isCustom := and $image (not (regexMatch (print "^" $upstream "[:@]") $image)) -}}
{{- if $isCustom -}}{{- $image -}}{{- else -}}{{- include "metallb.image" $root -}}{{- end -}}
{{- end -}}

{{/* Returns the default image for all MetalLB components. */}}
{{- define "metallb.image" -}}
{{- $tag := .Values.image.tag | default (printf "v%s" .Chart.AppVersion) | toString -}}
{{- .Values.image.repository }}{{ hasPrefix "sha256:" $tag | ternary "@" ":" }}{{ $tag -}}
{{- end -}}

{{/* Returns the additionalLabels of the given groups under "prometheus" as "key=value,key=value". Arguments: values, groups. */}}
{{- define "metallb.labels" -}}
{{- $pairs := list -}}
{{- range index . 1 -}}
  {{- range $key, $value := include "metallb.at" (list (index $ 0) (printf "prometheus.%s.additionalLabels" .)) | fromJson -}}
    {{- $pairs = append $pairs (printf "%s=%v" $key $value) -}}
  {{- end -}}
{{- end -}}
{{- $pairs | uniq | join "," -}}
{{- end -}}

{{/* Returns the operator's environment variables that depend on chart values. */}}
{{- define "metallb.variables" -}}
{{- $values := .Values -}}
{{- $frrImages := list "speaker.frr.image" "frr-k8s.frrk8s.frr.image" -}}
{{- if eq ((include "metallb.spec" . | fromYaml).bgpBackend | toString) "frr-k8s" -}}{{- $frrImages = reverse $frrImages -}}{{- end -}}
{{- $frrImage := include "metallb.at" (list $values (first $frrImages)) | fromJson | empty | ternary (last $frrImages) (first $frrImages) -}}
{{- $variables := dict
  "CONTROLLER_IMAGE" (include "metallb.componentImage" (list . "controller"))
  "SPEAKER_IMAGE" (include "metallb.componentImage" (list . "speaker"))
  "IMAGE_ARCHITECTURES" (join "," $values.image.architectures)
  "FRR_IMAGE" (include "metallb.named" (list $values $frrImage "quay.io/frrouting/frr:10.6.2"))
  "FRRK8S_IMAGE" (include "metallb.named" (list $values "frr-k8s.frrk8s.image" "quay.io/metallb/frr-k8s:v0.0.27"))
  "FRRK8S_EXTERNAL_NAMESPACE" "frr-k8s-system" -}}
{{- range $path, $name := (dict "controller.livenessProbe.port" "OPERAND_LIVENESS_PORT" "controller.readinessProbe.port" "OPERAND_LIVENESS_PORT" "controller.tlsCipherSuites" "TLS_CIPHER_SUITES" "controller.tlsMinVersion" "TLS_MIN_VERSION" "networkpolicies.apiPort" "KUBERNETES_API_PORT" "prometheus.metricsPort" "METRICS_PORT" "prometheus.podMonitor.enabled" "DEPLOY_PODMONITORS" "prometheus.prometheusRule.addressPoolExhausted.excludePools" "EXHAUSTED_ALERT_EXCLUDE_POOLS" "prometheus.prometheusRule.addressPoolUsage.excludePools" "USAGE_ALERT_EXCLUDE_POOLS" "prometheus.prometheusRule.enabled" "DEPLOY_PROMETHEUSRULES" "prometheus.serviceMonitor.enabled" "DEPLOY_SERVICEMONITORS" "speaker.frr.metricsPort" "FRR_METRICS_PORT" "speaker.ignoreExcludeLB" "IGNORE_EXCLUDE_LB" "speaker.livenessProbe.port" "OPERAND_LIVENESS_PORT" "speaker.memberlist.mlBindPort" "MEMBER_LIST_BIND_PORT" "speaker.readinessProbe.port" "OPERAND_LIVENESS_PORT" "tls.cipherSuites" "TLS_CIPHER_SUITES" "tls.curvePreferences" "TLS_CURVE_PREFERENCES" "tls.minVersion" "TLS_MIN_VERSION") -}}
  {{- $value := include "metallb.at" (list $values $path) -}}
  {{- if not (has (trimAll "\"" $value) (list "null" "false" "")) -}}
    {{- if hasPrefix "\"" $value -}}{{- $value = printf "[%s]" $value -}}{{- end -}}
    {{- if hasPrefix "[" $value -}}{{- $value = $value | fromJsonArray | join "," -}}{{- end -}}
    {{- $_ := set $variables $name $value -}}
  {{- end -}}
{{- end -}}
{{- /* Upstream's default port may be wrong for this cluster, so let the operator detect the port. */ -}}
{{- if eq (get $variables "KUBERNETES_API_PORT") "6443" -}}{{- $_ := unset $variables "KUBERNETES_API_PORT" -}}{{- end -}}
{{- if and $variables.DEPLOY_PODMONITORS $variables.DEPLOY_SERVICEMONITORS -}}
  {{- fail "prometheus.podMonitor.enabled cannot be combined with prometheus.serviceMonitor.enabled; disable one of them" -}}
{{- end -}}
{{- $monitors := list "serviceMonitor" "serviceMonitor.controller" "serviceMonitor.speaker" -}}
{{- if hasKey $variables "DEPLOY_PODMONITORS" -}}{{- $monitors = list "podMonitor" "podMonitor.controller" "podMonitor.speaker" -}}{{- end -}}
{{- $monitorLabels := include "metallb.labels" (list $values $monitors) -}}
{{- /* As with upstream's chart, this label names the job of a ServiceMonitor. */ -}}
{{- if and $variables.DEPLOY_SERVICEMONITORS (not (contains "app.kubernetes.io/name=" $monitorLabels)) -}}
  {{- $monitorLabels = list "app.kubernetes.io/name=metallb" $monitorLabels | compact | join "," -}}
{{- end -}}
{{- $_ := set $variables "MONITOR_LABELS" $monitorLabels -}}
{{- $_ := set $variables "PROMETHEUSRULE_LABELS" (include "metallb.labels" (list $values (list "prometheusRule"))) -}}
{{- $disabled := list -}}
{{- range $key, $alerts := dict
  "staleConfig" "MetalLBStaleConfig" "configNotLoaded" "MetalLBConfigNotLoaded" "addressPoolExhausted" "MetalLBAddressPoolExhausted"
  "addressPoolUsage" "MetalLBAddressPoolUsage75Percent,MetalLBAddressPoolUsage85Percent,MetalLBAddressPoolUsage95Percent"
  "bgpSessionDown" "MetalLBBGPSessionDown" -}}
  {{- if eq (include "metallb.at" (list $values (printf "prometheus.prometheusRule.%s.enabled" $key))) "false" -}}
    {{- $disabled = append $disabled $alerts -}}
  {{- end -}}
{{- end -}}
{{- $_ := set $variables "DISABLED_ALERTS" (join "," $disabled) -}}
{{- if not .Values.networkpolicies.enabled -}}{{- $_ := set $variables "DISABLE_NETWORK_POLICIES" "true" -}}{{- end -}}
{{- range $name, $value := mergeOverwrite $variables (.Values.environment | default dict) }}
{{- if $value }}
- name: {{ $name }}
  value: {{ $value | toString | quote }}
{{- end }}
{{- end }}
{{- end -}}

{{/* Returns the spec of the MetalLB resource: the mapped upstream chart values, overridden by the "spec" value. */}}
{{- define "metallb.spec" -}}
{{- $values := .Values -}}
{{- $spec := dict -}}
{{- if eq (include "metallb.at" (list $values "speaker.enabled")) "false" -}}{{- $_ := set $spec "extensions" (dict "speakers" "Disabled") -}}{{- end -}}
{{- range $path, $field := (dict "controller.affinity" "controllerConfig.affinity" "controller.labels" "extensions.controllerLabels" "controller.nodeSelector" "controllerNodeSelector" "controller.podAnnotations" "controllerConfig.annotations" "controller.priorityClassName" "controllerConfig.priorityClassName" "controller.resources" "controllerConfig.resources" "controller.runtimeClassName" "controllerConfig.runtimeClassName" "controller.tolerations" "controllerTolerations" "frr-k8s.alwaysBlock" "frrk8sConfig.alwaysBlock" "frr-k8s.frrk8s.alwaysBlock" "frrk8sConfig.alwaysBlock" "frrk8s.namespace" "frrk8sConfig.namespace" "frrk8s.secretPassthrough" "frrk8sConfig.secretPassthrough" "loadBalancerClass" "loadBalancerClass" "speaker.affinity" "speakerConfig.affinity" "speaker.frr.resources" "extensions.sidecarResources" "speaker.gratuitousARPInterval" "speakerGratuitousARPInterval" "speaker.labels" "extensions.speakerLabels" "speaker.nodeSelector" "nodeSelector" "speaker.podAnnotations" "speakerConfig.annotations" "speaker.priorityClassName" "speakerConfig.priorityClassName" "speaker.resources" "speakerConfig.resources" "speaker.runtimeClassName" "speakerConfig.runtimeClassName" "speaker.tolerations" "speakerTolerations") -}}
  {{- $value := (printf "{\"value\":%s}" (include "metallb.at" (list $values $path)) | fromJson).value -}}
  {{- if $value -}}
    {{- if and (hasSuffix "alwaysBlock" $field) (kindIs "string" $value) -}}{{- $value = $value | nospace | splitList "," -}}{{- end -}}
    {{- if eq $field "speakerGratuitousARPInterval" -}}{{- $value = regexReplaceAll "^([0-9]+)$" (toJson $value | trimAll "\"") "${1}s" -}}{{- end -}}
    {{- if hasSuffix "Labels" $field -}}
      {{- range $key, $label := $value -}}{{- $_ := set $value $key (toJson $label | trimAll "\"") -}}{{- end -}}
    {{- end -}}
    {{- if hasSuffix ".resources" $path -}}
      {{- range $quantities := pick $value "limits" "requests" -}}
        {{- range $name, $quantity := $quantities -}}
          {{- if kindIs "invalid" $quantity -}}{{- $_ := unset $quantities $name -}}
          {{- else if contains "." (toJson $quantity) -}}{{- $_ := set $quantities $name (toString $quantity) -}}{{- end -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
    {{- $parts := splitList "." $field -}}
    {{- if eq (len $parts) 1 -}}{{- $_ := set $spec $field $value -}}
    {{- else -}}{{- $_ := set $spec (first $parts) (merge (dict (last $parts) $value) (get $spec (first $parts) | default dict)) -}}{{- end -}}
  {{- end -}}
{{- end -}}
{{- if ($values.prometheus).scrapeAnnotations -}}
  {{- $port := ($values.environment).METRICS_PORT | default $values.prometheus.metricsPort | default 9120 | toString -}}
  {{- range list "controllerConfig" "speakerConfig" -}}
    {{- $annotations := dict "prometheus.io/scrape" "true" "prometheus.io/port" $port "prometheus.io/scheme" "https" -}}
    {{- $_ := merge $spec (dict . (dict "annotations" $annotations)) -}}
  {{- end -}}
{{- end -}}
{{- $levels := list (include "metallb.at" (list $values "controller.logLevel")) (include "metallb.at" (list $values "speaker.logLevel")) -}}
{{- range list "none" "error" "warn" "info" "debug" "all" -}}
  {{- if has (quote .) $levels -}}{{- $_ := set $spec "logLevel" . -}}{{- end -}}
{{- end -}}
{{- $frrk8s := include "metallb.at" (list $values "frrk8s") | fromJson -}}
{{- $frr := include "metallb.at" (list $values "speaker.frr.enabled") -}}
{{- if and (eq $frr "true") (or $frrk8s.enabled $frrk8s.external) -}}
  {{- fail "speaker.frr.enabled cannot be combined with frrk8s.enabled or frrk8s.external; disable one of them" -}}
{{- else if $frrk8s.external -}}{{- $_ := set $spec "bgpBackend" "frr-k8s-external" -}}
{{- else if $frrk8s.enabled -}}{{- $_ := set $spec "bgpBackend" "frr-k8s" -}}
{{- else if eq $frr "true" -}}{{- $_ := set $spec "bgpBackend" "frr" -}}
{{- else if and (eq $frr "false") (kindIs "bool" $frrk8s.enabled) -}}{{- $_ := set $spec "bgpBackend" "native" -}}
{{- else -}}
  {{- /* When a release of upstream's chart is upgraded to this chart, keep the backend that was that chart's default. */ -}}
  {{- range (lookup "apps/v1" "DaemonSet" .Release.Namespace "").items -}}
    {{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name -}}
      {{- range .spec.template.spec.containers -}}
        {{- range .env -}}
          {{- if and (eq .name "METALLB_BGP_TYPE") .value -}}{{- $_ := set $spec "bgpBackend" .value -}}{{- end -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- mergeOverwrite $spec (.Values.spec | default dict) | toYaml -}}
{{- end -}}

{{/* Returns the placement and resources of a workload as JSON. Each setting that is null defaults to the controller's.
Arguments: root context, name of the workload's values. */}}
{{- define "metallb.pod" -}}
{{- $root := index . 0 -}}
{{- $spec := include "metallb.spec" $root | fromYaml -}}
{{- $controller := $spec.controllerConfig | default dict -}}
{{- $pod := dict "nodeSelector" $spec.controllerNodeSelector "tolerations" $spec.controllerTolerations
  "affinity" (pick ($controller.affinity | default dict) "nodeAffinity")
  "priorityClassName" $controller.priorityClassName "resources" $controller.resources -}}
{{- range $key, $value := index $root.Values (index . 1) -}}
  {{- if not (kindIs "invalid" $value) -}}{{- $_ := set $pod $key $value -}}{{- end -}}
{{- end -}}
{{- $_ := set $pod "nodeSelector" (merge (dict) ($pod.nodeSelector | default dict) (dict "kubernetes.io/os" "linux")) -}}
{{- $_ := set $pod "tolerations" (append ($pod.tolerations | default list) (fromJson `{"key":"node.kubernetes.io/unreachable","operator":"Exists","effect":"NoExecute","tolerationSeconds":5}`)) -}}
{{- with $root.Values.image.architectures -}}
  {{- $requirement := dict "key" "kubernetes.io/arch" "operator" "In" "values" . -}}
  {{- $affinity := deepCopy ($pod.affinity | default dict) -}}
  {{- /* A node needs to match only one term, so each term gets the requirement. An empty term matches no node. */ -}}
  {{- range (($affinity.nodeAffinity).requiredDuringSchedulingIgnoredDuringExecution).nodeSelectorTerms -}}
    {{- if or .matchExpressions .matchFields -}}
      {{- $_ := set . "matchExpressions" (append (.matchExpressions | default list) $requirement) -}}
    {{- end -}}
  {{- else -}}
    {{- $required := dict "nodeSelectorTerms" (list (dict "matchExpressions" (list $requirement))) -}}
    {{- $_ := set $affinity "nodeAffinity" (set ($affinity.nodeAffinity | default dict) "requiredDuringSchedulingIgnoredDuringExecution" $required) -}}
  {{- end -}}
  {{- $_ := set $pod "affinity" $affinity -}}
{{- end -}}
{{- toJson $pod -}}
{{- end -}}

{{/* Returns the scheduling fields of a Pod template's spec. Takes the arguments of "metallb.pod". */}}
{{- define "metallb.placement" -}}
{{- range $key, $value := omit (include "metallb.pod" . | fromJson) "resources" }}
{{- if $value }}
      {{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end -}}

{{/* Returns the resources of a container as JSON. Takes the arguments of "metallb.pod". The default requests of a LimitRange
replace those of the chart, which the LimitRange might reject. */}}
{{- define "metallb.resources" -}}
{{- $resources := (include "metallb.pod" . | fromJson).resources -}}
{{- if not $resources -}}
  {{- $resources = fromJson `{"requests":{"cpu":"50m","memory":"64Mi"}}` -}}
  {{- range (lookup "v1" "LimitRange" (index . 0).Release.Namespace "").items -}}
    {{- range .spec.limits -}}
      {{- range keys (.defaultRequest | default dict) -}}{{- $_ := unset $resources.requests . -}}{{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toJson $resources -}}
{{- end -}}

{{/* Returns an objectSelector that exempts the resources in the "configuration" value from a webhook that would reject
them only because its server is not installed yet. Arguments: root context, default failure policy of the webhook. */}}
{{- define "metallb.creationExemption" -}}
{{- $root := index . 0 -}}
{{- $isRequired := eq (($root.Values.crds).validationFailurePolicy | default (index . 1)) "Fail" -}}
{{- $hasResources := $root.Values.configuration | default dict | values | compact -}}
{{- if and $isRequired $hasResources (not (lookup "apps/v1" "Deployment" $root.Release.Namespace "metallb-operator-webhook-server")) }}
  objectSelector:
    matchExpressions:
    - {key: app.kubernetes.io/component, operator: NotIn, values: [metallb-configuration]}
{{- end -}}
{{- end -}}

{{/* Returns one line for each value that is unknown or has no effect. */}}
{{- define "metallb.ignored" -}}
{{- $path := .path -}}
{{- $known := .known -}}
{{- if hasKey $known $path -}}
  {{- $row := get $known $path -}}
  {{- $value := .value | toJson -}}
  {{- if and $row.reason (ne $value (toJson $row.default)) (not (has $value (list "null" "\"\"" "{}" "[]"))) }}
  {{ $path }}: {{ $row.reason }}
  {{- end -}}
{{- else if kindIs "map" .value -}}
  {{- range $key, $value := .value -}}
    {{- include "metallb.ignored" (dict "known" $known "value" $value "path" (printf "%s.%s" $path $key | trimPrefix ".")) -}}
  {{- end -}}
{{- else if hasPrefix "frr-k8s." $path }}
  frr-k8s: only alwaysBlock and the images can be set for the frr-k8s subchart
{{- else if not (kindIs "invalid" .value) }}
  {{ $path }}: unknown value
{{- end -}}
{{- end -}}
