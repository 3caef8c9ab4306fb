package import MetalLBAPI

/// The environment variables of the operator: images, ports and switches for all rendered objects.
package struct OperatorEnvironment: Sendable, Hashable {
  /// The namespace of the operator and of everything that it renders.
  package var namespace: String
  /// The affixes in the names of the installation's objects. Objects that the operator renders have fixed names.
  package var names = NameAffixes()
  package var images: Images
  package var ports: Ports
  package var monitors = Monitors.none
  /// Whether the ServiceMonitors are skipped without an error if the cluster has no CRD for them.
  package var serviceMonitorsAreOptional = false
  /// Whether there are alerting rules for Prometheus.
  package var hasPrometheusRules = false
  /// Additional labels of the ServiceMonitors and PodMonitors, by which a Prometheus instance selects them.
  package var monitorLabels: [String: String] = [:]
  /// Additional labels of the PrometheusRule.
  package var prometheusRuleLabels: [String: String] = [:]
  /// The URL of the runbooks page. Each alert links to its own section of that page.
  package var runbooksURL = Self.defaultRunbooksURL
  /// Whether the controller gets a NetworkPolicy.
  package var hasNetworkPolicies = true
  /// An API server port to allow in network policies, in addition to the discovered ports.
  package var apiServerPort: Int?
  /// The port of the API server in the environment of Pods.
  package var servicePort: Int?
  /// Whether speakers also announce from Nodes that are labeled as excluded from external load balancers.
  package var ignoresExclusionLabel = false
  package var tls = TLSOptions()
  /// The namespace of a separately installed frr-k8s.
  package var externalFRRK8sNamespace: String?
  /// Whether OpenShift's network operator runs frr-k8s.
  package var usesNetworkOperatorFRRK8s = false
  /// The oldest version of the network operator that can run frr-k8s.
  package var minimumNetworkOperatorVersion: SemanticVersion?

  /// A placeholder, like the default `--url` of `hack/release`. Release images set `RUNBOOKS_URL` to the real page.
  package static let defaultRunbooksURL =
    "https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md"

  /// FRR's image in upstream's charts.
  package static let defaultFRRImage = "quay.io/frrouting/frr:10.5.3"

  package struct Images: Sendable, Hashable {
    package var controller: ImageReference
    package var speaker: ImageReference
    /// The image of FRR; by default that of upstream's charts.
    package var frr: ImageReference?
    package var frrK8s: ImageReference?
    /// Whether the controller and speaker images are upstream's, if the environment specifies this explicitly.
    package var upstreamOverride: Bool?

    package init(
      controller: ImageReference, speaker: ImageReference, frr: ImageReference? = nil,
      frrK8s: ImageReference? = nil
    ) {
      self.controller = controller
      self.speaker = speaker
      self.frr = frr
      self.frrK8s = frrK8s
    }

    /// Whether the controller and speaker images are upstream's. By default, this is inferred from their names:
    /// upstream has two images, `…/controller` and `…/speaker`, whereas this project has one.
    package var areUpstreamImages: Bool {
      isUpstreamImage(controller, for: ComponentName.controller)
        && isUpstreamImage(speaker, for: ComponentName.speaker)
    }

    package var hasUpstreamController: Bool {
      isUpstreamImage(controller, for: ComponentName.controller)
    }

    /// Whether upstream built the image of one component.
    func isUpstreamImage(_ image: ImageReference, for component: String) -> Bool {
      upstreamOverride ?? (image.name == component)
    }

    /// The image of FRR: the configured one, else that of upstream's charts.
    var effectiveFRR: String { frr?.description ?? OperatorEnvironment.defaultFRRImage }
    var effectiveFRRK8s: String { frrK8s?.description ?? "quay.io/metallb/frr-k8s:v0.0.25" }
  }

  /// The ports are on the host's network, except for those of the controller.
  package struct Ports: Sendable, Hashable {
    package var memberlist = 7946
    package var metrics = 9120
    package var frrMetrics = 9121
    /// The health check port of the controller and the speaker.
    package var liveness = 17472
    package var frrK8sMetrics = 9140
    package var frrK8sFRRMetrics = 9141
    /// The port of frr-k8s, which is fixed.
    let frrK8sHealth = 7572
    /// The port of the status cleaner, which is fixed.
    let frrK8sWebhook = 19443

    package init() {}

    /// Returns the pairs of listeners that have the same port.
    ///
    /// - Parameter others: The listeners on the host in addition to those that the speaker has with every backend.
    func conflicts(adding others: [(name: String, port: Int)] = []) -> [(
      first: String, second: String, port: Int
    )] {
      let listeners: [(name: String, port: Int)] =
        [
          ("MEMBER_LIST_BIND_PORT", memberlist), ("METRICS_PORT", metrics),
          ("OPERAND_LIVENESS_PORT", liveness),
        ] + others
      return listeners.enumerated().flatMap { index, listener in
        listeners[..<index].filter { $0.port == listener.port }.map {
          ($0.name, listener.name, $0.port)
        }
      }
    }
  }

  /// The kind of objects that configure Prometheus' targets.
  package enum Monitors: Sendable, Hashable {
    case none
    case services
    case pods
  }

  /// TLS settings, which are passed to the processes as flags. A flag is omitted if its value is empty.
  package struct TLSOptions: Sendable, Hashable {
    /// IANA names, separated by commas.
    package var cipherSuites = ""
    /// Numbers of the IANA registry, separated by commas.
    package var curvePreferences = ""
    /// `VersionTLS10` to `VersionTLS13`.
    package var minVersion = ""

    package init() {}
  }

  package init(namespace: String, images: Images, ports: Ports = Ports()) {
    self.namespace = namespace
    self.images = images
    self.ports = ports
  }
}

/// All errors in the environment, reported together so that a user can fix them with a single restart.
package struct OperatorEnvironmentError: Error, Hashable, CustomStringConvertible {
  package enum Problem: Error, Hashable {
    case missing(String)
    case invalidPort(name: String, value: String)
    case invalidImage(name: String, value: String, ImageReferenceError)
    case invalidTLSVersion(String)
    case invalidCurveList(String)
    case invalidLabels(name: String, value: String)
    case unknownCipherSuite(String)
    case invalidVersion(name: String, value: String)
    case invalidBoolean(name: String, value: String)
    /// Two settings are mutually exclusive.
    case mutuallyExclusive(String, String)
    /// Two listeners of one host on the same port.
    case portConflict(String, String, Int)
  }

  package var problems: [Problem]

  package init(problems: [Problem]) { self.problems = problems }

  package var description: String { problems.map(\.description).joined(separator: "; ") }
}

extension OperatorEnvironmentError.Problem: CustomStringConvertible {
  package var description: String {
    switch self {
    case .missing(let name):
      "environment variable \(name) is not set"
    case .invalidPort(let name, let value):
      "\(name)=\"\(value)\" is not a valid port; use a number from 1 to 65535"
    case .invalidImage(let name, let value, let error):
      "\(name)=\"\(value)\" is not a valid image reference: \(error)"
    case .invalidTLSVersion(let value):
      "TLS_MIN_VERSION=\"\(value)\" is not a TLS version; use VersionTLS10 to VersionTLS13"
    case .invalidCurveList(let value):
      """
      TLS_CURVE_PREFERENCES="\(value)" is invalid; use a comma-separated list of supported \
      IANA group numbers without duplicates, such as 29,23
      """
    case .invalidLabels(let name, let value):
      "\(name)=\"\(value)\" is not a list of labels; use the format key=value,key=value"
    case .unknownCipherSuite(let value):
      "TLS_CIPHER_SUITES contains the unknown cipher suite \"\(value)\"; use IANA names"
    case .invalidVersion(let name, let value):
      "\(name)=\"\(value)\" is not a semantic version"
    case .invalidBoolean(let name, let value):
      "\(name)=\"\(value)\" is not a boolean; use true or false"
    case .mutuallyExclusive(let first, let second):
      "\(first) and \(second) are mutually exclusive; unset one of them"
    case .portConflict(let first, let second, let port):
      "\(first) and \(second) are both \(port); listeners on the same host need different ports"
    }
  }
}
