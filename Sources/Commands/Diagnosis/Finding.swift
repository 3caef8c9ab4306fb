import ClusterModel

/// The outcome of one check.
package enum CheckState: String, Sendable, Hashable, CaseIterable {
  case ok, warning, failed, unknown
  /// Not checked, because an earlier check failed.
  case skipped

}

/// The result of one check of `status`, `explain` or `install`.
///
/// A rule reports what it sees, and lists its prerequisites in ``dependsOn``. ``CauseIndex`` then determines whether
/// another finding explains it.
package struct Finding: Sendable, Hashable {
  /// The steps of the diagnosis. The raw values appear in JSON output.
  package enum Step: String, Sendable, Hashable, CaseIterable {
    case installation, gateway, serviceClass, annotations, status, address, pool
    case endpoints, ports, advertised, speaker, nodes, owner, moved
    case interface, dataPlane, traffic, flows, neighborResolution, forwarding, pods, reply
    case connection, localConnection, handover, failover, ping, peer, router
  }

  /// A line below the message, such as the reason why one pool was skipped.
  package struct Detail: Sendable, Hashable {
    package var subject: String
    package var text: String

    package init(_ subject: String, _ text: String) {
      self.subject = subject
      self.text = text
    }
  }

  package var state: CheckState
  /// The machine-readable reason, or nil if nothing is wrong.
  package var reason: FindingReason?
  package var subject: FindingSubject
  package var message: String
  package var advice: [Advice]
  /// What the finding impairs, in addition to its subject.
  var affects: [FindingSubject]
  /// What has to work before the finding is a problem of its own.
  var dependsOn: [FindingSubject]

  /// The step at which `explain` shows the finding. If nil, it follows from the subject.
  package var step: Step?
  /// The name of the BGPPeer that the step applies to.
  package var peer: String?
  /// Additional lines shown below the message, for example one per pool.
  package var details: [Detail] = []
  /// The consequence for the Service, as in `no node is announcing 192.0.2.3`. A warning with a headline makes the
  /// result inconclusive.
  package var headline: String?
  /// Whether a healthy installation can also have this finding until its Pods have started.
  var isPartOfStartup = false

  package init(
    _ state: CheckState, _ reason: FindingReason?, _ subject: FindingSubject, _ message: String,
    advice: [Advice] = [], affects: [FindingSubject] = [], dependsOn: [FindingSubject] = [],
    step: Step? = nil
  ) {
    self.state = state
    self.reason = reason
    self.subject = subject
    self.message = message
    self.advice = advice
    self.affects = affects
    self.dependsOn = dependsOn
    self.step = step
  }

  /// Creates a finding about a step on the path of the Service that is being explained.
  init(
    at step: Step, _ state: CheckState, _ reason: FindingReason?, _ message: String,
    details: [Detail] = [], advice: [Advice] = [], headline: String? = nil
  ) {
    self.init(state, reason, .servicePath, message, advice: advice, step: step)
    self.details = details
    self.headline = headline
  }

  init(at step: Step, _ state: CheckState, _ message: String, details: [Detail] = []) {
    self.init(at: step, state, nil, message, details: details)
  }

  /// Creates the result of a check or of a step of `install` or `uninstall`.
  package init(_ state: CheckState, _ message: String, advice: [Advice] = []) {
    self.init(state, nil, .installation, message, advice: advice)
  }

  /// Whether the finding suggests, but does not prove, that the Service is broken.
  package var isInconclusive: Bool { state == .warning && headline != nil }
  /// Whether the finding keeps a Service from being reported as working.
  package var affectsResult: Bool { state == .failed || isInconclusive }
  /// Returns whether the finding is about the pool or affects it.
  package func concerns(pool name: String) -> Bool {
    subject.isPool(name) || affects.contains { $0.isPool(name) }
  }

  /// Whether the finding may be the reason why a pool is missing.
  package var concernsMissingPool: Bool { affects.contains(.allPools) }
  /// The affected nodes.
  package var nodes: [String] { affects.compactMap(\.node).groups(by: \.self).map(\.cause) }
}

extension [Finding] {
  var failuresFirst: [Finding] { filter { $0.state == .failed } + filter { $0.state != .failed } }
}
