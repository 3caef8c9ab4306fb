package import KubernetesAPI
package import MetalLBAPI
package import OperatorRendering

/// The conditions in a MetalLB resource's status.
package struct MetalLBConditions: Sendable, Hashable {
  package struct Problem: Sendable, Hashable {
    package var reason: MetalLBReason
    var message: String
    var effect: Effect

    package init(reason: MetalLBReason, message: String) {
      self.reason = reason
      self.message = message
      effect = Self.effect(of: reason)
    }
  }

  /// The rollout state of the workloads, or `nil` if they could not be updated or do not belong to this resource.
  var rollout: RolloutState?
  /// The problem that sets the `Degraded` condition, if any.
  package var problem: Problem?
  var platform: PlatformSupport
  /// Whether the platform has been checked. If not, the `PlatformSupported` condition is left unchanged.
  var isPlatformKnown: Bool
  /// The release that is fully rolled out, if any.
  package var release: MetalLB.Release?

  package init(
    rollout: RolloutState? = nil, problem: Problem? = nil, platform: PlatformSupport = .supported,
    isPlatformKnown: Bool = true
  ) {
    self.rollout = rollout
    self.problem = problem
    self.platform = platform
    self.isPlatformKnown = isPlatformKnown
  }

  /// Returns the conditions in a fixed order. A condition keeps its transition time while its status is unchanged.
  package func conditions(
    generation: Int64?, previous: [Condition], now: Timestamp
  ) -> [Condition] {
    MetalLB.ConditionType.allCases.compactMap { type -> Condition? in
      let (status, reason, message) = state(of: type)
      let old = previous.first { $0.type == type.rawValue }
      if type == .platformSupported, !isPlatformKnown { return old }
      return Condition(
        type: type.rawValue, status: status, observedGeneration: generation,
        lastTransitionTime: old?.status == status ? old?.lastTransitionTime ?? now : now,
        reason: reason?.rawValue ?? type.rawValue,
        message: message.truncated(to: Self.maximumMessageLength))
    }
  }

  private func state(of type: MetalLB.ConditionType) -> (
    status: ConditionStatus, MetalLBReason?, String
  ) {
    switch type {
    case .available: return (ConditionStatus(rollout == .ready), nil, "")
    case .upgradeable:
      return (ConditionStatus(rollout == .ready && problem == nil), nil, "")
    case .progressing:
      guard case .waiting(let state) = rollout else { return (.false, nil, "") }
      return (.true, .resourcesNotReady, state)
    case .degraded:
      guard let problem else { return (.false, nil, "") }
      return (.true, problem.reason, problem.message)
    case .reconciling:
      if problem?.effect == .blocksRollout { return (.false, nil, "") }
      if let problem, problem.effect == .delaysRollout {
        return (.true, problem.reason, problem.message)
      }
      return state(of: .progressing)
    case .stalled:
      guard let problem, problem.effect == .blocksRollout else {
        return (.false, nil, "")
      }
      return (.true, problem.reason, problem.message)
    case .platformSupported:
      return (platform.status.conditionStatus, platform.reason, platform.message)
    }
  }

  /// The maximum number of characters that the schema allows in a message.
  private static let maximumMessageLength = 32768
}

extension MetalLBConditions.Problem {
  /// The effect of a problem on the rollout, as reported to deployment tools that wait for the rollout to finish.
  enum Effect {
    /// The rollout cannot finish until a user intervenes.
    case blocksRollout
    /// The problem can resolve itself.
    case delaysRollout
    /// The problem does not keep the workloads from running. Reporting a failed rollout would make deployment tools
    /// roll back a working load balancer.
    case unrelatedToRollout
  }

  private static func effect(of reason: MetalLBReason) -> Effect {
    switch reason {
    case .failedToSync, .waitingForNetworkOperator: .delaysRollout
    case .monitorsUnavailable, .rejectedByFRR, .nodesNotReady, .outdatedCRDs: .unrelatedToRollout
    // Every other problem keeps the workloads from matching the spec.
    default: .blocksRollout
    }
  }

  /// Returns the problem to report if CRDs lack fields that this version uses, or `nil` if there are none.
  static func outdatedCRDs(_ names: [String]) -> Self? {
    guard !names.isEmpty else { return nil }
    return Self(
      reason: .outdatedCRDs,
      message: """
        the API server drops fields such as spec.extensions, because these CRDs come from upstream or from an \
        older version: \(names.joined(separator: ", ")); disable the installer that applies them, apply this \
        version's manifest or chart again, and then apply your resources again
        """)
  }

  /// Returns the problem to report if nodes that should run MetalLB's Pods are not ready, or `nil` if there are none.
  static func nodesNotReady(_ names: [String]) -> Self? {
    guard !names.isEmpty else { return nil }
    return Self(
      reason: .nodesNotReady,
      message: """
        MetalLB is not running on nodes that are not ready: \(names.joined(separator: ", ")); repair \
        these nodes, or delete their Node objects
        """)
  }

  /// Returns the problem to report if no node can run a speaker, in which case no addresses are announced.
  static func noMatchingNodes(_ spec: MetalLB.Spec) -> Self {
    let labels = (spec.nodeSelector ?? [:]).map { "\($0.key)=\($0.value)" }.sorted()
    let cause =
      labels.isEmpty
      ? """
      every node is tainted or cannot run the image; add a toleration to spec.speakerTolerations
      """
      : """
      no node matches spec.nodeSelector (\(labels.joined(separator: ", "))), or all matching \
      nodes are tainted or cannot run the image; label a node, change the selector, or add a \
      toleration to spec.speakerTolerations
      """
    return Self(reason: .noNodeSelected, message: "speakers cannot be scheduled: \(cause)")
  }
}
