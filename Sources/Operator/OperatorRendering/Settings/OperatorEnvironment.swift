package import MetalLBAPI

/// The settings that the operator reads from its environment variables: the images, ports and feature flags for all
/// rendered objects.
package struct OperatorEnvironment: Sendable, Hashable {
  /// The namespace of the operator and of everything that it renders.
  package var namespace: String
  /// The prefix and suffix that were added to the installation's object names, for example by kustomize. Objects that
  /// the operator renders have fixed names.
  package var nameAffixes = NameAffixes()
  /// The `pod-template-hash` of the operator's Pod, which changes with its image and with these variables.
  package var revision: String?
  package var images: Images
  package var ports: Ports
  package var monitors = Monitors.none
  /// Whether to skip the ServiceMonitors instead of reporting an error if their CRD is not installed.
  package var serviceMonitorsAreOptional = false
  /// Whether the operator creates Prometheus alerting rules.
  package var createsPrometheusRules = false
  /// Additional labels for the ServiceMonitors and PodMonitors, so that a Prometheus instance can select them.
  package var monitorLabels: [String: String] = [:]
  /// Additional labels for the PrometheusRule.
  package var prometheusRuleLabels: [String: String] = [:]
  package var alerts = AlertOptions()
  /// The URL of the runbooks page. Each alert links to its own section of that page.
  package var runbooksURL = Self.defaultRunbooksURL
  /// Whether the controller gets a NetworkPolicy.
  package var createsNetworkPolicies = true
  /// An API server port to allow in network policies, in addition to the discovered ports.
  package var additionalAPIServerPort: Int?
  /// The port of the `kubernetes` Service, from `KUBERNETES_SERVICE_PORT`.
  package var kubernetesServicePort: Int?
  /// Whether speakers also announce from Nodes that are labeled as excluded from external load balancers.
  package var ignoresExclusionLabel = false
  package var tls = TLSOptions()
  /// The namespace of a separately installed frr-k8s.
  package var externalFRRK8sNamespace: String?
  /// Whether OpenShift's network operator runs frr-k8s.
  package var usesNetworkOperatorFRRK8s = false
  /// The oldest version of the network operator that can run frr-k8s.
  package var minimumNetworkOperatorVersion: SemanticVersion?

  /// A placeholder for the runbooks URL, based on the default `--url` of `hack/release`. Release images set
  /// `RUNBOOKS_URL` to the real page.
  package static let defaultRunbooksURL =
    "https://example.org/metallb/blob/HEAD/docs/operations/runbooks.md"

  /// The FRR image that upstream's charts use.
  package static let defaultFRRImage = "quay.io/frrouting/frr:10.6.2"

  package struct Images: Sendable, Hashable {
    package var controller: ImageReference
    package var speaker: ImageReference
    /// The FRR image, or `nil` to use the same image as upstream's charts.
    package var frr: ImageReference?
    package var frrK8s: ImageReference?
    /// The value of `UPSTREAM_IMAGES`: whether the controller and speaker images are builds of upstream 0.16 or later.
    package var areUpstreamImages = false
    /// The architectures of this project's image. If empty, Pods can run on nodes of any architecture.
    var architectures: [Architecture] = []

    package init(
      controller: ImageReference, speaker: ImageReference, frr: ImageReference? = nil,
      frrK8s: ImageReference? = nil
    ) {
      self.controller = controller
      self.speaker = speaker
      self.frr = frr
      self.frrK8s = frrK8s
    }

    /// The architectures that the controller and the speakers are restricted to. Those of upstream's images are unknown.
    var requiredArchitectures: [Architecture] { areUpstreamImages ? [] : architectures }

    /// Whether the images accept `--health-probe-port`, which upstream added in 0.16.1.
    var hasProbePort: Bool { !(areUpstreamImages && speaker.tag == "v0.16.0") }

    /// Whether the speaker is known to accept `--gratuitous-arp-interval`, which upstream added in 0.16.2.
    var hasGratuitousARPInterval: Bool {
      guard areUpstreamImages else { return true }
      let version = speaker.tag.flatMap { SemanticVersion(String($0.trimmingPrefix("v"))) }
      return version.map { $0 >= SemanticVersion(0, 16, 2) } ?? false
    }

    /// The configured FRR image, or the default image if none is configured.
    package var effectiveFRRImage: String {
      frr?.description ?? OperatorEnvironment.defaultFRRImage
    }
    package var effectiveFRRK8sImage: String {
      frrK8s?.description ?? "quay.io/metallb/frr-k8s:v0.0.27"
    }
  }

  /// The ports that the components listen on. All components except the controller use the host network.
  package struct Ports: Sendable, Hashable {
    package var memberlist = 7946
    package var metrics = 9120
    package var frrMetrics = 9121
    /// The health check port of the controller and the speaker.
    package var liveness = 17472
    package var frrK8sMetrics = 9140
    package var frrK8sFRRMetrics = 9141
    /// The health check port of frr-k8s, which is not configurable.
    let frrK8sHealth = 7572
    /// The status cleaner's webhook port, which is not configurable.
    let frrK8sWebhook = 19443

    package init() {}

    /// Returns the pairs of listeners that have the same port.
    ///
    /// - Parameter others: The backend-specific listeners to check in addition to the speaker's standard listeners.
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

  /// Selects whether Prometheus discovers its targets through ServiceMonitors, through PodMonitors, or not at all.
  package enum Monitors: Sendable, Hashable {
    case none
    case services
    case pods
  }

  /// TLS settings, which are passed to the processes as flags. A flag is omitted if its value is empty.
  package struct TLSOptions: Sendable, Hashable {
    /// A comma-separated list of IANA cipher suite names.
    package var cipherSuites = ""
    /// A comma-separated list of numbers from the IANA TLS Supported Groups registry.
    package var curvePreferences = ""
    /// The minimum TLS version, from `VersionTLS10` to `VersionTLS13`.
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
    case invalidArchitectures(name: String, value: String)
    case invalidTLSVersion(String)
    case invalidCurveList(String)
    case invalidPattern(name: String, value: String)
    case invalidLabels(name: String, value: String)
    case unknownAlerts([String])
    case unknownCipherSuite(String)
    case invalidVersion(name: String, value: String)
    case invalidBoolean(name: String, value: String)
    /// Two settings are mutually exclusive.
    case mutuallyExclusive(String, String)
    /// Two listeners on the same host use the same port.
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
    case .invalidArchitectures(let name, let value):
      "\(name)=\"\(value)\" is not a list of architectures; use amd64, arm64 or amd64,arm64"
    case .invalidTLSVersion(let value):
      "TLS_MIN_VERSION=\"\(value)\" is not a TLS version; use VersionTLS10 to VersionTLS13"
    case .invalidCurveList(let value):
      """
      TLS_CURVE_PREFERENCES="\(value)" is invalid; use a comma-separated list of supported \
      IANA group numbers without duplicates, such as 29,23
      """
    case .invalidPattern(let name, let value):
      "\(name)=\"\(value)\" is not an RE2 regular expression; use a pattern such as pool-a|pool-b"
    case .invalidLabels(let name, let value):
      "\(name)=\"\(value)\" is not a list of labels; use the format key=value,key=value"
    case .unknownAlerts(let names):
      """
      DISABLED_ALERTS contains unknown alerts: \(names.joined(separator: ", ")); use the names \
      from the alert runbooks, such as MetalLBStaleConfig
      """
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

extension OperatorEnvironment {
  /// The settings of individual alerts. Pools are excluded by a regular expression that matches the whole name.
  package struct AlertOptions: Sendable, Hashable {
    /// The names of the alerts to omit.
    var disabled: Set<String> = []
    var exhaustedExcludedPools: String?
    var usageExcludedPools: String?
    var notAnnouncedExcludedPools: String?
  }
}
