import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// The conditions in a MetalLB resource's status.
struct MetalLBConditions: Sendable, Hashable {
  struct Problem: Sendable, Hashable {
    var reason: MetalLBReason
    var message: String
    var effect: Effect

    init(reason: MetalLBReason, message: String) {
      self.reason = reason
      self.message = message
      effect = Self.effect(of: reason)
    }
  }

  /// The rollout state of the workloads, or `nil` if they could not be updated or do not belong to this resource.
  var rollout: RolloutState?
  /// The problem that sets the `Degraded` condition, if any.
  var problem: Problem?
  var platform = PlatformSupport.supported

  /// Returns the conditions in a fixed order. A condition keeps its transition time while its status is unchanged.
  func conditions(
    generation: Int64?, previous: [Condition], now: Timestamp
  ) -> [Condition] {
    MetalLB.ConditionType.allCases.map { type in
      let (status, reason, message) = state(of: type)
      let old = previous.first { $0.type == type.rawValue }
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
    case .monitorsUnavailable, .nodeFailureUnavailable, .rejectedByFRR, .nodesNotReady:
      .unrelatedToRollout
    // Every other problem keeps the workloads from matching the spec.
    default: .blocksRollout
    }
  }

  static let openShiftManifestAdvice =
    "on OpenShift, install MetalLB with metallb-operator-openshift.yaml or the OpenShift OLM bundle"

  /// Returns the problem to report if the operator lacks permission to manage the speakers'
  /// SecurityContextConstraints.
  static func missingOpenShiftPermissions(_ message: String) -> Self {
    Self(
      reason: .openShiftManifestRequired,
      message: """
        the operator cannot grant the speakers access to the host network: \(message); \
        \(openShiftManifestAdvice)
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
