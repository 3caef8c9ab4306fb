apiVersion: v1
kind: Secret
metadata:
  name: metrics-token
  namespace: metallb-system
  annotations:
    kubernetes.io/service-account.name: metrics-reader
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
type: kubernetes.io/service-account-token
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: controller-monitor
  namespace: metallb-system
  labels:
    app: metallb
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.0
    component: controller
    helm.sh/chart: metallb-0.0.0
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  endpoints:
  - port: metricshttps
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      name: controller-monitor-service
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: speaker-monitor
  namespace: metallb-system
  labels:
    app: metallb
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.0
    component: speaker
    helm.sh/chart: metallb-0.0.0
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  endpoints:
  - port: metricshttps
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      name: speaker-monitor-service
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: frr-k8s-monitor
  namespace: metallb-system
  labels:
    app: frr-k8s
    app.kubernetes.io/component: frr-k8s
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.27
    helm.sh/chart: frr-k8s-0.0.27
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  endpoints:
  - port: metricshttps
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
    metricRelabelings:
    - action: replace
      regex: frrk8s_bgp_(.*)
      replacement: metallb_bgp_$1
      sourceLabels:
      - __name__
      targetLabel: __name__
    - action: replace
      regex: frrk8s_bfd_(.*)
      replacement: metallb_bfd_$1
      sourceLabels:
      - __name__
      targetLabel: __name__
  - port: frrmetricshttps
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
    metricRelabelings:
    - action: replace
      regex: frrk8s_bgp_(.*)
      replacement: metallb_bgp_$1
      sourceLabels:
      - __name__
      targetLabel: __name__
    - action: replace
      regex: frrk8s_bfd_(.*)
      replacement: metallb_bfd_$1
      sourceLabels:
      - __name__
      targetLabel: __name__
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      name: frr-k8s-monitor-service
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: metallb-operator-monitor
  namespace: metallb-system
  labels:
    app: metallb
    component: operator
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  endpoints:
  - port: metricshttps
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      name: metallb-operator-monitor-service
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: metallb-webhook-server-monitor
  namespace: metallb-system
  labels:
    app: metallb
    component: webhook-server
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  endpoints:
  - port: metricshttps
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      name: metallb-webhook-server-monitor-service
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: metallb
  namespace: metallb-system
  labels:
    app: metallb
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.0
    component: controller
    helm.sh/chart: metallb-0.0.0
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  groups:
  - name: metallb.rules
    rules:
    - alert: MetalLBStaleConfig
      expr: metallb_k8s_client_config_stale_bool == 1
      for: 1m
      labels:
        severity: warning
      annotations:
        description: 'The latest configuration is invalid. To find the invalid object and the error, run: metallb status'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbstaleconfig
        summary: '{{ $labels.pod }} is using a stale configuration'
    - alert: MetalLBConfigNotLoaded
      expr: metallb_k8s_client_config_loaded_bool == 0 unless (metallb_k8s_client_config_loaded_bool{pod=~".*controller.*"} and on () metallb_k8s_client_config_loaded_bool{pod=~".*controller.*"} == 1)
      for: 1m
      labels:
        severity: warning
      annotations:
        description: 'The Pod cannot assign or announce addresses until it has loaded a configuration. For details, run: metallb status'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbconfignotloaded
        summary: '{{ $labels.pod }} has not loaded its configuration'
    - alert: MetalLBAddressPoolExhausted
      expr: 100 * max by (pool) (metallb_allocator_ipv4_addresses_in_use_total / (metallb_allocator_ipv4_addresses_total > 1) or label_replace(metallb_allocator_ipv6_addresses_in_use_total / (metallb_allocator_ipv6_addresses_total > 1), "family", "IPv6", "", "")) >= 100
      for: 1m
      labels:
        severity: critical
      annotations:
        description: 'New Services cannot get an address from this pool. To list the Services that use it, run: metallb status pools {{ $labels.pool }}'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbaddresspoolexhausted
        summary: Address pool {{ $labels.pool }} is exhausted
    - alert: MetalLBAddressPoolUsage95Percent
      expr: 100 * max by (pool) (metallb_allocator_ipv4_addresses_in_use_total / (metallb_allocator_ipv4_addresses_total > 1) or label_replace(metallb_allocator_ipv6_addresses_in_use_total / (metallb_allocator_ipv6_addresses_total > 1), "family", "IPv6", "", "")) > 95 unless on (pool) ALERTS{alertstate="firing",alertname=~"MetalLBAddressPoolExhausted"}
      for: 1m
      labels:
        severity: critical
      annotations:
        description: 'Add addresses to the pool before it is exhausted. To list the Services that use it, run: metallb status pools {{ $labels.pool }}'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbaddresspoolusage95percent
        summary: Address pool {{ $labels.pool }} is more than 95% full
    - alert: MetalLBAddressPoolUsage85Percent
      expr: 100 * max by (pool) (metallb_allocator_ipv4_addresses_in_use_total / (metallb_allocator_ipv4_addresses_total > 1) or label_replace(metallb_allocator_ipv6_addresses_in_use_total / (metallb_allocator_ipv6_addresses_total > 1), "family", "IPv6", "", "")) > 85 unless on (pool) ALERTS{alertstate="firing",alertname=~"MetalLBAddressPoolExhausted|MetalLBAddressPoolUsage95Percent"}
      for: 1m
      labels:
        severity: warning
      annotations:
        description: 'Add addresses to the pool before it is exhausted. To list the Services that use it, run: metallb status pools {{ $labels.pool }}'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbaddresspoolusage85percent
        summary: Address pool {{ $labels.pool }} is more than 85% full
    - alert: MetalLBAddressPoolUsage75Percent
      expr: 100 * max by (pool) (metallb_allocator_ipv4_addresses_in_use_total / (metallb_allocator_ipv4_addresses_total > 1) or label_replace(metallb_allocator_ipv6_addresses_in_use_total / (metallb_allocator_ipv6_addresses_total > 1), "family", "IPv6", "", "")) > 75 unless on (pool) ALERTS{alertstate="firing",alertname=~"MetalLBAddressPoolExhausted|MetalLBAddressPoolUsage95Percent|MetalLBAddressPoolUsage85Percent"}
      for: 1m
      labels:
        severity: warning
      annotations:
        description: 'Add addresses to the pool before it is exhausted. To list the Services that use it, run: metallb status pools {{ $labels.pool }}'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbaddresspoolusage75percent
        summary: Address pool {{ $labels.pool }} is more than 75% full
    - alert: MetalLBServiceWaiting
      expr: max(metallb_allocator_services_waiting or metallb_speaker_services{state="waiting"}) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        description: 'The controller has not assigned an address to these Services. To list the Services and the causes, run: metallb status --problems'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbservicewaiting
        summary: '{{ $value }} Services are waiting for an address'
    - alert: MetalLBControllerAbsent
      expr: absent(metallb_k8s_client_config_loaded_bool{pod=~".*controller.*"})
      for: 10m
      labels:
        severity: critical
      annotations:
        description: 'While the controller is down, new Services do not get an address. Existing Services keep working. For details, run: metallb status'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbcontrollerabsent
        summary: The MetalLB controller is down or is not being scraped
    - alert: MetalLBSpeakersAbsent
      expr: absent(metallb_k8s_client_config_loaded_bool{pod=~".*speaker.*"}) and on () (metallb_k8s_client_config_loaded_bool{pod=~".*controller.*"} or absent_over_time(metallb_k8s_client_config_loaded_bool{pod=~".*speaker.*"}[10m]))
      for: 3m
      labels:
        severity: critical
      annotations:
        description: 'Without speakers, no node announces the addresses of Services. For details, run: metallb status'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbspeakersabsent
        summary: All MetalLB speakers are down or are not being scraped
    - alert: MetalLBServiceNotAnnounced
      expr: max by (pool) (metallb_speaker_services{state="unannounced"}) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        description: 'These Services have an address, but clients cannot reach it. To list the Services and the causes, run: metallb status --problems'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbservicenotannounced
        summary: '{{ $value }} Services have an address that no node announces'
    - alert: MetalLBSplitBrain
      expr: count by (ip) (count by (ip, node) (metallb_speaker_announced{protocol="layer2"} == 1)) > 1
      for: 1m
      labels:
        severity: critical
      annotations:
        description: 'More than one node is announcing the same layer 2 address, which makes client connections unstable. To see the nodes, run: metallb explain {{ $labels.ip }}'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbsplitbrain
        summary: '{{ $value }} nodes are announcing {{ $labels.ip }}'
    - alert: MetalLBAddressConflict
      expr: sum by (ip) (metallb_layer2_conflicts_total{claimant="other"} and count_over_time(metallb_layer2_conflicts_total{claimant="other"}[10m]) < ignoring (ip, cause, claimant) group_left () count_over_time(metallb_k8s_client_config_loaded_bool[10m]) or increase(metallb_layer2_conflicts_total{claimant="other"}[10m])) > 0 and on (ip) (metallb_speaker_announced or changes(metallb_layer2_conflicts_total{claimant="other"}[10m]) > 1)
      for: 1m
      labels:
        severity: critical
      annotations:
        description: 'A device outside the cluster is claiming this address. To find its MAC address, run: metallb explain {{ $labels.ip }}'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbaddressconflict
        summary: Another host is using {{ $labels.ip }}
    - alert: MetalLBAddressFlapping
      expr: sum by (ip) (metallb_layer2_takeovers_total{cause="death"} and count_over_time(metallb_layer2_takeovers_total{cause="death"}[30m]) < ignoring (ip, cause, claimant) group_left () count_over_time(metallb_k8s_client_config_loaded_bool[30m]) or increase(metallb_layer2_takeovers_total{cause="death"}[30m])) >= 3
      for: 1m
      labels:
        severity: warning
      annotations:
        description: 'Each move can reset open connections. To see when and why the address moved, run: metallb explain {{ $labels.ip }}'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbaddressflapping
        summary: '{{ $labels.ip }} failed over {{ $value | humanize }} times in 30 minutes'
    - alert: MetalLBSpeakersDisagree
      expr: min(metallb_memberlist_members) < count(count by (pod) (metallb_memberlist_members))
      for: 2m
      labels:
        severity: warning
      annotations:
        description: 'Allow TCP and UDP traffic between nodes on the memberlist port (7946 by default). For details, run: metallb status nodes'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbspeakersdisagree
        summary: Some speakers cannot reach each other
    - alert: MetalLBBGPSessionDown
      expr: metallb_bgp_session_up == 0
      for: 1m
      labels:
        severity: critical
      annotations:
        description: 'To see why the session is down, run: metallb peers'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbbgpsessiondown
        summary: BGP session between {{ $labels.pod }} and {{ $labels.peer }} is down
    - alert: MetalLBRouterLost
      expr: max by (peer) (metallb_bgp_session_up) == 0
      for: 1m
      labels:
        severity: critical
      annotations:
        description: 'To see why the session is down on each node, run: metallb peers'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbrouterlost
        summary: All BGP sessions with {{ $labels.peer }} are down
    - alert: MetalLBBGPRoutesNotSent
      expr: metallb_bgp_unsent_families > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        description: 'To see the peer and the cause, run: metallb status --problems'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbbgproutesnotsent
        summary: '{{ $labels.pod }} cannot send its IPv4 or IPv6 routes to a peer'
    - alert: MetalLBBFDSessionDown
      expr: metallb_bfd_session_up == 0
      for: 1m
      labels:
        severity: warning
      annotations:
        description: 'To see why the session is down, run: metallb peers'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbbfdsessiondown
        summary: BFD session between {{ $labels.pod }} and {{ $labels.peer }} is down
    - alert: MetalLBPodDown
      expr: min by (pod) (up{namespace=~"metallb-system|",pod=~"(speaker|frr-k8s|controller-[^-]+)-[^-]+|.*metallb-operator-.+"}) == 0 and on () metallb_k8s_client_config_loaded_bool
      for: 5m
      labels:
        severity: warning
      annotations:
        description: 'The Pod does not start, its node has failed, or it cannot reach the API server. For details, run: metallb status'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbpoddown
        summary: '{{ $labels.pod }} is down or cannot be scraped'
    - alert: MetalLBPodRestarting
      expr: max by (pod) (changes(process_start_time_seconds{namespace=~"metallb-system|",pod=~"(speaker|frr-k8s|controller-[^-]+)-[^-]+|.*metallb-operator-.+"}[30m])) >= 3 and on (pod) up{namespace=~"metallb-system|",pod=~"(speaker|frr-k8s|controller-[^-]+)-[^-]+|.*metallb-operator-.+"}
      for: 1m
      labels:
        severity: warning
      annotations:
        description: 'The Pod is crashing, running out of memory or failing its liveness probe. For details, run: metallb status'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbpodrestarting
        summary: '{{ $labels.pod }} restarted {{ $value }} times in 30 minutes'
    - alert: MetalLBOperatorAbsent
      expr: absent(metallb_operator_leader_bool == 1) and on () metallb_k8s_client_config_loaded_bool
      for: 5m
      labels:
        severity: warning
      annotations:
        description: 'Changes to the MetalLB resource and to AddressPools are not applied. Existing Services keep working. For details, run: metallb status'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallboperatorabsent
        summary: The MetalLB operator is down or is not being scraped
    - alert: MetalLBWebhookServerAbsent
      expr: absent(up{namespace=~"metallb-system|",pod=~".*metallb-operator-webhook-.+"}) and on () metallb_k8s_client_config_loaded_bool
      for: 5m
      labels:
        severity: warning
      annotations:
        description: 'Changes to the configuration cannot be validated. Existing Services keep working. For details, run: metallb status'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbwebhookserverabsent
        summary: The MetalLB webhook server has no Pod or is not being scraped
    - alert: MetalLBInstallationDegraded
      expr: max(metallb_operator_degraded_bool) == 1 unless on () ALERTS{alertname=~"MetalLB(Controller|Speakers)Absent"}
      for: 5m
      labels:
        severity: warning
      annotations:
        description: 'The installation does not match the MetalLB resource. To see the reason, run: metallb status'
        runbook_url: https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md#metallbinstallationdegraded
        summary: The MetalLB resource is degraded
---
apiVersion: v1
kind: Secret
metadata:
  name: metrics-token
  namespace: metallb-system
  annotations:
    kubernetes.io/service-account.name: metrics-reader
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
type: kubernetes.io/service-account-token
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: controller
  namespace: metallb-system
  labels:
    app: metallb
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.0
    component: controller
    helm.sh/chart: metallb-0.0.0
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  podMetricsEndpoints:
  - port: metricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: metallb
      component: controller
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: speaker
  namespace: metallb-system
  labels:
    app: metallb
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.0
    component: speaker
    helm.sh/chart: metallb-0.0.0
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  podMetricsEndpoints:
  - port: metricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: metallb
      component: speaker
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: frr-k8s
  namespace: metallb-system
  labels:
    app: frr-k8s
    app.kubernetes.io/component: frr-k8s
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.27
    helm.sh/chart: frr-k8s-0.0.27
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  podMetricsEndpoints:
  - port: metricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
    metricRelabelings:
    - action: replace
      regex: frrk8s_bgp_(.*)
      replacement: metallb_bgp_$1
      sourceLabels:
      - __name__
      targetLabel: __name__
    - action: replace
      regex: frrk8s_bfd_(.*)
      replacement: metallb_bfd_$1
      sourceLabels:
      - __name__
      targetLabel: __name__
  - port: frrmetricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
    metricRelabelings:
    - action: replace
      regex: frrk8s_bgp_(.*)
      replacement: metallb_bgp_$1
      sourceLabels:
      - __name__
      targetLabel: __name__
    - action: replace
      regex: frrk8s_bfd_(.*)
      replacement: metallb_bfd_$1
      sourceLabels:
      - __name__
      targetLabel: __name__
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: frr-k8s
      app.kubernetes.io/component: frr-k8s
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: metallb-operator
  namespace: metallb-system
  labels:
    app: metallb
    component: operator
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  podMetricsEndpoints:
  - port: metricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: metallb
      component: operator
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: metallb-webhook-server
  namespace: metallb-system
  labels:
    app: metallb
    component: webhook-server
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  podMetricsEndpoints:
  - port: metricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: metallb
      component: webhook-server
