import KubernetesAPI
import KubernetesYAML

extension FieldFilter {
  /// Keeps MetalLB's annotations, and the few others that affect it. Other tools store whole objects in annotations.
  static let annotations = FieldFilter.members { key in
    isMetalLBKey(key) || relevantAnnotations.contains(key) ? .scalar : nil
  }

  private static let relevantAnnotations = names(
    """
    service.kubernetes.io/topology-mode service.kubernetes.io/topology-aware-hints
    k8s.ovn.org/l3-gateway-config openshift.io/scc openshift.io/required-scc
    meta.helm.sh/release-name meta.helm.sh/release-namespace deployment.kubernetes.io/revision
    """)

  /// Whether the key of a label or an annotation is in one of MetalLB's domains.
  static func isMetalLBKey(_ key: String) -> Bool {
    ["metallb.io/", "frrk8s.metallb.io/", "metallb.universe.tf/"].contains { key.hasPrefix($0) }
  }

  /// Keeps all labels. ``BundleObjects`` later drops those that no selector uses.
  static let metadata = FieldFilter.fields(
    """
    name namespace uid resourceVersion generation creationTimestamp deletionTimestamp finalizers
    """, whole: "labels ownerReferences", with: ["annotations": .annotations])

  static let conditions = FieldFilter.fields(
    "type status reason message observedGeneration lastTransitionTime lastHeartbeatTime")

  static let node: [String: FieldFilter] = [
    "spec": .fields("podCIDR podCIDRs unschedulable", whole: "taints"),
    "status": .fields(
      whole: "addresses allocatable capacity nodeInfo", with: ["conditions": .conditions]),
  ]

  static let event = FieldFilter.fields(
    """
    type reason message action count firstTimestamp lastTimestamp eventTime reportingComponent
    reportingInstance
    """, whole: "involvedObject source series", with: ["metadata": .metadata])

  // MARK: Workloads

  /// - Parameter sidecars: The names of the containers that are not MetalLB's.
  static func pod(sidecars: Set<String>) -> [String: FieldFilter] {
    let status = FieldFilter { status in
      let isSidecar = sidecars.contains(status["name"]?.stringValue ?? "")
      let details = FieldFilter.fields(
        "reason exitCode signal startedAt finishedAt",
        with: ["message": isSidecar ? .hidden : .scalar])
      let state = FieldFilter.members { _ in details }
      return FieldFilter.fields(
        "name image imageID ready started restartCount", with: ["state": state, "lastState": state]
      ).apply(to: status)
    }
    return [
      "spec": podSpec(sidecars: sidecars),
      "status": .fields(
        "phase reason message hostIP podIP startTime qosClass", whole: "hostIPs podIPs",
        with: [
          "conditions": .conditions, "containerStatuses": status, "initContainerStatuses": status,
        ]),
    ]
  }

  /// Returns the filters for a Deployment or a DaemonSet.
  static func workload(sidecars: Set<String>) -> [String: FieldFilter] {
    let template = FieldFilter.fields(with: [
      "metadata": .metadata, "spec": podSpec(sidecars: sidecars),
    ])
    return [
      "spec": .fields(
        "replicas paused minReadySeconds", whole: "selector strategy updateStrategy",
        with: ["template": template]),
      "status": .whole,
    ]
  }

  private static func podSpec(sidecars: Set<String>) -> FieldFilter {
    let anyContainer = FieldFilter { value in
      let isSidecar = sidecars.contains(value["name"]?.stringValue ?? "")
      return (isSidecar ? sidecar : container).apply(to: value)
    }
    let volume = FieldFilter.fields(
      "name", whole: "configMap secret emptyDir hostPath projected downwardAPI")
    return .fields(
      """
      nodeName hostNetwork dnsPolicy serviceAccountName automountServiceAccountToken priority
      priorityClassName runtimeClassName shareProcessNamespace terminationGracePeriodSeconds
      restartPolicy
      """,
      whole: "affinity nodeSelector tolerations topologySpreadConstraints securityContext",
      with: ["containers": anyContainer, "initContainers": anyContainer, "volumes": volume])
  }

  private static let sidecar = FieldFilter.fields("name image", whole: "ports resources")

  private static let container = FieldFilter.fields(
    "name image imagePullPolicy", whole: "ports resources securityContext volumeMounts",
    with: [
      "command": argument, "args": argument, "env": variable, "livenessProbe": probe,
      "readinessProbe": probe, "startupProbe": probe,
    ])

  private static let probe = FieldFilter.fields(
    "initialDelaySeconds periodSeconds timeoutSeconds failureThreshold successThreshold",
    with: ["httpGet": .fields("host port scheme")])

  private static let variable = FieldFilter { variable in
    let isHarmless = harmlessVariables.contains(variable["name"]?.stringValue ?? "")
    return FieldFilter.fields(
      "name", whole: "valueFrom", with: ["value": isHarmless ? .scalar : .hidden]
    ).apply(to: variable)
  }

  private static let argument = FieldFilter.text { argument in
    let name = String(argument.prefix { $0 != "=" })
    return harmlessArguments.contains(name) ? argument : BundleText.replacement
  }

  private static let harmlessVariables = names(
    """
    CNO_MIN_FRRK8S_VERSION CONTROLLER_IMAGE DEPLOY_FRRK8S_FROM_CNO DEPLOY_PODMONITORS
    DEPLOY_PROMETHEUSRULES DEPLOY_SERVICEMONITORS DISABLED_ALERTS DISABLE_NETWORK_POLICIES
    EXHAUSTED_ALERT_EXCLUDE_POOLS FRRK8S_EXTERNAL_NAMESPACE FRRK8S_IMAGE FRR_CONFIG_FILE FRR_IMAGE
    FRR_LOGGING_LEVEL FRR_METRICS_PORT FRR_RELOADER_PID_FILE IGNORE_EXCLUDE_LB IMAGE_ARCHITECTURES
    KUBERNETES_API_PORT KUBERNETES_SERVICE_HOST KUBERNETES_SERVICE_PORT MEMBER_LIST_BIND_PORT
    METALLB_BFD_SCHEDULING METALLB_BGP_DEBOUNCE_TIMEOUT METALLB_BGP_TYPE METALLB_CONNECTION_HANDOVER
    METALLB_CONTROL_PLANE_EXEMPTION
    METALLB_DEPLOYMENT METALLB_DRAIN_ON METALLB_FAILED_NODE_PODS METALLB_FAILOVER_DETECTION
    METALLB_HOST METALLB_ICMP_REPLIES METALLB_ML_BIND_ADDR METALLB_ML_BIND_PORT METALLB_ML_LABELS
    METALLB_ML_SECRET_KEY_PATH METALLB_ML_SECRET_NAME METALLB_NAMESPACE METALLB_NODE_NAME
    METALLB_POD_NAME METALLB_RETURN_PATHS METALLB_RETURN_PATH_FIRST_MARK_BIT
    METALLB_RETURN_PATH_FIRST_RULE_PRIORITY METALLB_RETURN_PATH_FIRST_TABLE METALLB_SERVICE_PROBES
    METALLB_SPEAKERS METRICS_PORT MONITOR_LABELS NAMESPACE NODE_NAME NOT_ANNOUNCED_ALERT_EXCLUDE_POOLS
    OPERAND_LIVENESS_PORT OPERATOR_NAMESPACE POD_NAME POD_TEMPLATE_HASH PROMETHEUSRULE_LABELS
    SERVICE_ACCOUNT_NAME
    SPEAKER_IMAGE TINI_SUBREAPER TLS_CIPHER_SUITES TLS_CURVE_PREFERENCES TLS_MIN_VERSION
    UPSTREAM_IMAGES USAGE_ALERT_EXCLUDE_POOLS VTYSH_HISTFILE WATCH_NAMESPACE
    """)

  private static let harmlessArguments = names(
    """
    /controller /frr-k8s /manager /speaker /statuscleaner
    --always-block --disable-cert-rotation --enable-leader-election --external-metallb-webhook-server
    --frrk8s-namespace --gratuitous-arp-interval --health-probe-port --host --ignore-exclude-lb
    --lb-class --log-level --metrics-addr --metrics-bind-address --metrics-cert-dir --metrics-port
    --namespace --node-name --pod-name --poll-interval --port --restart-on-rotator-secret-refresh
    --tls-cert-file --tls-cipher-suites --tls-curve-preferences --tls-min-version
    --tls-private-key-file --webhook-mode --webhook-port
    """)

  // MARK: ConfigMaps

  /// Parses a string as YAML and filters the result, which leaves out its comments.
  static func document(_ filter: FieldFilter) -> FieldFilter {
    FieldFilter { value in
      guard let document = try? JSONValue(yaml: value.stringValue ?? "") else {
        return "(removed: invalid YAML)"
      }
      return filter.apply(to: document)
    }
  }

  /// The configuration format of MetalLB 0.12 and earlier.
  static let legacyConfiguration = FieldFilter.fields(with: [
    "peers": .fields(
      """
      my-asn peer-asn peer-address peer-port source-address hold-time keepalive-time router-id
      bfd-profile ebgp-multihop
      """,
      with: [
        "password": .hidden,
        "node-selectors": .fields(with: [
          "match-labels": .members { _ in .scalar },
          "match-expressions": .fields("key operator values"),
        ]),
      ]),
    "address-pools": .fields(
      "name protocol addresses cidr arp-network auto-assign avoid-buggy-ips replaces",
      with: [
        "bgp-advertisements": .fields(
          "aggregation-length aggregation-length-v6 localpref communities")
      ]),
    "bfd-profiles": .fields(
      """
      name receive-interval transmit-interval detect-multiplier echo-interval echo-mode passive-mode
      minimum-ttl
      """),
    "communities": .members { _ in .scalar },
    "bgp-communities": .members { _ in .scalar },
  ])
}
