/// A failure of kube-proxy, as detected by the speaker on the same node.
package enum KubeProxyFailure: String, Sendable, Hashable, CaseIterable {
  /// kube-proxy's health port has stopped responding. Its existing rules still work.
  case notResponding = "NotResponding"
  /// kube-proxy has stopped responding, and a Service that changed afterward does not work on the node.
  case rulesOutdated = "RulesOutdated"
  /// The node cannot reach the API server through its cluster IP, but can reach it directly.
  case rulesMissing = "RulesMissing"

  /// Whether other nodes take over the node's addresses.
  package var movesAddresses: Bool { self != .notResponding }

  /// A clause that describes the failure without naming the node.
  package var summary: String {
    switch self {
    case .notResponding: "kube-proxy is not responding"
    case .rulesOutdated: "kube-proxy is not responding and its rules are out of date"
    case .rulesMissing: "kube-proxy's rules are missing"
    }
  }
}

extension ConfigurationState {
  /// A node on which kube-proxy has failed.
  package struct FailedKubeProxy: Codable, Sendable, Hashable {
    package var node: String
    /// The raw value of a ``KubeProxyFailure``. Later versions may write other values.
    package var reason: String

    package init(node: String, reason: KubeProxyFailure) {
      self.node = node
      self.reason = reason.rawValue
    }
  }

  /// Returns the kube-proxy failures reported by all speakers, keyed by node name.
  ///
  /// Pass the `ConfigurationState` of every speaker. A node without kube-proxy's rules usually cannot reach the API
  /// server, so a speaker on another node reports the failure.
  package static func kubeProxyFailures(in states: [ConfigurationState]) -> [String:
    KubeProxyFailure]
  {
    let entries = states.flatMap { $0.status?.extensions?.kubeProxyFailures ?? [] }
    let known = entries.compactMap { entry in
      KubeProxyFailure(rawValue: entry.reason).map { (entry.node, $0) }
    }
    return Dictionary(known) { $0.movesAddresses ? $0 : $1 }
  }
}
