import Testing

@testable import OperatorRendering

@Suite struct EnvironmentReferenceTests {
  private typealias Variable = (name: String, fact: String?, description: String)

  private static func sections() throws -> [(
    title: String, introduction: String, variables: [Variable]
  )] {
    let defaults = try OperatorEnvironment(variables: [
      "OPERATOR_NAMESPACE": "metallb-system", "CONTROLLER_IMAGE": "metallb:1",
      "SPEAKER_IMAGE": "metallb:1",
    ])
    let (images, ports) = (defaults.images, defaults.ports)
    func defaultText(_ value: some CustomStringConvertible) -> String { "default: `\(value)`" }
    let curves = TLSNames.curves.sorted().map(String.init).joined(separator: ", ")
    return [
      (
        "Images", "The manifests and the Helm chart set the two required variables.",
        [
          ("CONTROLLER_IMAGE", "required", "Image of the controller."),
          ("SPEAKER_IMAGE", "required", "Image of the speakers."),
          (
            "FRR_IMAGE", defaultText(images.effectiveFRRImage),
            "FRR image for the `frr` and `frr-k8s` backends."
          ),
          (
            "FRRK8S_IMAGE", defaultText(images.effectiveFRRK8sImage),
            "Image of the frr-k8s daemon for the `frr-k8s` backend."
          ),
          (
            "IMAGE_ARCHITECTURES", nil,
            "Comma-separated CPU architectures of the controller and speaker images: `amd64`, `arm64` or both. If set, these Pods run only on matching nodes. It does not apply to upstream's images."
          ),
          (
            "UPSTREAM_IMAGES", nil,
            "Set to `true` if the controller and speaker images are builds of upstream MetalLB, which must be version 0.16 or later. The operator then ignores `failedNodePods`, and does not pull the speaker image before an upgrade. It also ignores `speakerGratuitousARPInterval` unless the tag of the speaker image is `v0.16.2` or a later version. The name of an image does not replace this variable."
          ),
        ]
      ),
      (
        "Ports",
        "Speakers and frr-k8s use the host network, so each of their ports must be different and must be free on every node.",
        [
          (
            "MEMBER_LIST_BIND_PORT", defaultText(ports.memberlist),
            "TCP and UDP port for gossip between speakers."
          ),
          (
            "METRICS_PORT", defaultText(ports.metrics),
            "Metrics port of the controller and the speakers."
          ),
          (
            "OPERAND_LIVENESS_PORT", defaultText(ports.liveness),
            "Port for the health probes of the controller and the speakers."
          ),
          (
            "FRR_METRICS_PORT", defaultText(ports.frrMetrics),
            "Port for the BGP and BFD metrics of the `frr` backend."
          ),
          (
            "FRRK8S_HTTPS_METRICS_PORT", defaultText(ports.frrK8sMetrics),
            "Metrics port of the frr-k8s daemon."
          ),
          (
            "FRRK8S_FRR_HTTPS_METRICS_PORT", defaultText(ports.frrK8sFRRMetrics),
            "Port for the BGP and BFD metrics of the `frr-k8s` backend."
          ),
        ]
      ),
      (
        "Monitoring",
        "These options require the CRDs of the Prometheus Operator. See [Monitoring](../operations/monitoring.md).",
        [
          (
            "DEPLOY_SERVICEMONITORS", defaultText(defaults.monitors == .services),
            "Set to `true` to create ServiceMonitors. This value cannot be combined with `DEPLOY_PODMONITORS`. With `auto`, which the OpenShift manifest sets, the operator creates ServiceMonitors only if their CRD exists and PodMonitors are off."
          ),
          (
            "DEPLOY_PODMONITORS", defaultText(defaults.monitors == .pods),
            "Set to `true` to create PodMonitors. Cannot be combined with `DEPLOY_SERVICEMONITORS`."
          ),
          (
            "DEPLOY_PROMETHEUSRULES", defaultText(defaults.createsPrometheusRules),
            "Set to `true` to create a PrometheusRule with the MetalLB alerts."
          ),
          (
            "MONITOR_LABELS", nil,
            "Additional labels for the ServiceMonitors or PodMonitors, in the format `key=value,key=value`. Set the labels by which your Prometheus selects monitors. With ServiceMonitors, the label `app.kubernetes.io/name` also sets the `job` label of the metrics."
          ),
          (
            "PROMETHEUSRULE_LABELS", nil,
            "Additional labels for the PrometheusRule, in the format `key=value,key=value`."
          ),
          (
            "DISABLED_ALERTS", nil,
            "Comma-separated names of the [alerts](../operations/runbooks.md) to omit from the PrometheusRule. The operator does not start if a name is unknown."
          ),
          (
            "EXHAUSTED_ALERT_EXCLUDE_POOLS", nil,
            "Regular expression for the names of the pools that `MetalLBAddressPoolExhausted` ignores."
          ),
          (
            "USAGE_ALERT_EXCLUDE_POOLS", nil,
            "Regular expression for the names of the pools that the pool usage alerts ignore."
          ),
          (
            "NOT_ANNOUNCED_ALERT_EXCLUDE_POOLS", nil,
            "Regular expression for the names of the pools that `MetalLBServiceNotAnnounced` ignores."
          ),
          (
            "RUNBOOKS_URL", nil,
            "URL of the [runbooks](../operations/runbooks.md) page. The `runbook_url` annotation of each alert links to a section of this page. If the variable is not set, the links point to a placeholder address."
          ),
        ]
      ),
      (
        "Networking",
        "These variables control network policies and the nodes that announce addresses.",
        [
          (
            "DISABLE_NETWORK_POLICIES", defaultText(!defaults.createsNetworkPolicies),
            "Set to `true` to stop the operator from creating NetworkPolicies. This does not remove the policies that are part of the installation manifest."
          ),
          (
            "KUBERNETES_API_PORT", nil,
            "Additional API server port to allow in NetworkPolicies. The operator discovers the usual ports from the `default/kubernetes` EndpointSlice."
          ),
          (
            "IGNORE_EXCLUDE_LB", defaultText(defaults.ignoresExclusionLabel),
            "Set to `true` to also announce from nodes that have the `node.kubernetes.io/exclude-from-external-load-balancers` label. kubeadm sets this label on control plane nodes. `spec.extensions.exclusionLabelPolicy` of the MetalLB resource takes precedence."
          ),
        ]
      ),
      (
        "TLS",
        "These variables apply to the metrics and webhook servers. On OpenShift, the cluster's TLS security profile takes precedence.",
        [
          (
            "TLS_MIN_VERSION", nil,
            "Minimum TLS version: `VersionTLS12` or `VersionTLS13`. If the variable is not set, the servers require TLS 1.3. `VersionTLS10` and `VersionTLS11` are accepted, but this implementation treats them as `VersionTLS12`."
          ),
          (
            "TLS_CIPHER_SUITES", nil,
            "Comma-separated IANA names of the TLS 1.2 cipher suites to allow, such as `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`. Takes effect only if `TLS_MIN_VERSION` is set and allows TLS 1.2."
          ),
          (
            "TLS_CURVE_PREFERENCES", nil,
            "Comma-separated IANA numbers of the key exchange groups to allow, such as `29,23` for X25519 and P-256. Accepted numbers: \(curves)."
          ),
        ]
      ),
      (
        "External frr-k8s",
        "These variables apply to the `frr-k8s-external` backend. See [Backends](../configuration/backends.md).",
        [
          (
            "FRRK8S_EXTERNAL_NAMESPACE", nil,
            "Namespace that frr-k8s runs in. `spec.frrk8sConfig.namespace` of the MetalLB resource takes precedence."
          ),
          (
            "DEPLOY_FRRK8S_FROM_CNO", defaultText(defaults.usesNetworkOperatorFRRK8s),
            "Set to `true` on OpenShift to have the Cluster Network Operator deploy frr-k8s. New installations then use the `frr-k8s-external` backend by default."
          ),
          (
            "CNO_MIN_FRRK8S_VERSION", nil,
            "Earliest version of the Cluster Network Operator that can deploy frr-k8s, as a semantic version. If this variable is not set, the operator does not check the version."
          ),
        ]
      ),
      (
        "Pod information",
        "Kubernetes or the installation manifest provides these variables. You only need to set them to run the operator outside a cluster.",
        [
          (
            "OPERATOR_NAMESPACE", "required",
            "Namespace of the operator, the controller, the speakers, and the custom resources."
          ),
          (
            "WATCH_NAMESPACE", nil,
            "Earlier name of `OPERATOR_NAMESPACE`. The operator reads it only if that variable is not set."
          ),
          ("POD_NAME", nil, "Identity of this replica for leader election."),
          (
            "POD_TEMPLATE_HASH", nil,
            "The label `pod-template-hash` of the operator's Pod. It appears in `status.extensions.operatorRevision` of the `MetalLB` resource when a rollout has finished."
          ),
          (
            "HOSTNAME", nil,
            "Prefix of the random identity that the operator uses if `POD_NAME` is not set."
          ),
          (
            "SERVICE_ACCOUNT_NAME", nil,
            "Name of the operator's ServiceAccount. The operator derives the Kustomize `namePrefix` and `nameSuffix` of the installation from it."
          ),
          (
            "KUBERNETES_SERVICE_PORT", nil,
            "Port of the API server as seen from a Pod. The NetworkPolicies allow this port."
          ),
        ]
      ),
    ]
  }

  @Test func `Every variable that the operator reads is described`() throws {
    let files =
      try SourceFile.all(containing: "VariableReader")
      + SourceFile.all(containing: "struct OperatorCommand")
    let read = files.flatMap { $0.captures(/[(\[ ]"([A-Z][A-Z0-9_]{3,})"/) }
    #expect(try Set(read) == Set(Self.sections().flatMap(\.variables).map(\.name)))
  }

  @Test func `The operator environment reference is up to date`() throws {
    var page = ReferencePage(title: "Operator environment variables")
    page.add(
      """
      The operator reads these environment variables when it starts. They control the images, ports, and optional objects \
      that it deploys. An empty value is the same as an unset variable.

      With Helm, set variables in the [`environment` value](helm-values.md). With the Operator Lifecycle Manager, set them \
      in `spec.config.env` of the Subscription. With the manifest, set them on the operator's Deployment:

      ```sh
      kubectl set env -n metallb-system deployment/\(OperatorDeployment.name) DEPLOY_PODMONITORS=true
      ```
      """)
    for section in try Self.sections() {
      page.add("## \(section.title)")
      page.add(section.introduction)
      for variable in section.variables {
        page.addEntry(variable.name, [variable.fact].compactMap(\.self), variable.description)
      }
    }
    try page.expectUpToDate(named: "operator-environment.md")
  }
}
