package import KubernetesAPI

/// The status of a resource that users write. It counts as absent if it cannot be decoded, so that the spec stays in
/// effect. For example, the CRDs of upstream 0.14 reduce the status of every pool to `{}`.
package protocol DiscardableStatus: Codable, Sendable, Hashable {}

extension KeyedDecodingContainer {
  /// The synthesized decoders in this module choose this overload over the standard library's.
  func decodeIfPresent<Status: DiscardableStatus>(
    _ type: Status.Type, forKey key: Key
  ) throws -> Status? {
    try? decode(type, forKey: key)
  }
}

/// The status fields that all configuration kinds have. They follow the kstatus conventions, which Helm and Flux use to
/// wait for a resource.
package protocol ReadinessStatus: DiscardableStatus {
  /// The `metadata.generation` that the conditions describe. The CRDs set it to -1 until the first report.
  var observedGeneration: Int64? { get set }
  /// The conditions. See ``Readiness``.
  var conditions: [Condition]? { get set }
  /// The objects to which the resource loses a conflict, each as `KIND/NAME`.
  var conflictsWith: [String]? { get set }

  init()
}

/// A pool, an advertisement, a peer, a BFD profile or a community.
package protocol ConfigurationResource: KubernetesResource {
  associatedtype Status: ReadinessStatus

  var status: Status? { get set }
}

/// The status of a configuration kind that reports only its readiness.
package struct ConfigurationStatus: ReadinessStatus {
  package var observedGeneration: Int64?
  package var conditions: [Condition]?
  package var conflictsWith: [String]?

  package init() {}
}

/// The counts of assigned and free addresses in the status of a pool. A shared address is counted once.
package protocol AddressCounts {
  var assignedIPv4: Int64 { get set }
  var assignedIPv6: Int64 { get set }
  var availableIPv4: Int64 { get set }
  var availableIPv6: Int64 { get set }
}

/// Describes whether the current spec of a configuration resource is accepted.
package struct Readiness: Sendable, Hashable {
  /// The state of a resource. The raw value is the type of the condition that is true in that state.
  package enum State: String, Sendable, CaseIterable {
    case ready = "Ready"
    /// The resource refers to an object that does not exist. The same apply may still create that object.
    case reconciling = "Reconciling"
    /// The resource has an error that a user must fix.
    case stalled = "Stalled"
    /// No controller uses the resource.
    case unserved = "Unserved"
    /// The controller has not reported whether it accepts the resource, and may never do so.
    case unverified = "Unverified"

    /// Whether the state results from an evaluation of the resource.
    ///
    /// The other states have no `Ready` condition. Deployment tools would wait for it to become true, and never reach the
    /// step that creates the controller.
    package var isVerdict: Bool {
      switch self {
      case .ready, .reconciling, .stalled: true
      case .unserved, .unverified: false
      }
    }
  }

  /// The maximum length of a message. Every speaker receives the status, so the limit is lower than the schema's.
  private static let maximumMessageLength = 4096
  /// The maximum length of `status.conflictsWith` in the CRDs.
  private static let maximumConflicts = 16

  package var state: State
  package var reason: String
  package var message: String
  /// The value of ``ReadinessStatus/conflictsWith``.
  package let conflictsWith: [String]?

  package init(_ state: State, reason: String, message: String, conflictsWith: [String] = []) {
    self.state = state
    self.reason = reason
    self.message = message
    let names = Set(conflictsWith).sorted().prefix(Self.maximumConflicts)
    self.conflictsWith = names.isEmpty ? nil : Array(names)
  }

  /// Returns the condition of the state, preceded by a false `Ready` condition if the resource has an error. A condition
  /// keeps its transition time while its status is unchanged.
  package func conditions(generation: Int64?, previous: [Condition], now: Timestamp) -> [Condition]
  {
    let types: [State] = state.isVerdict && state != .ready ? [.ready, state] : [state]
    return types.map { type in
      let status = ConditionStatus(type == state)
      let unchanged = previous.first { $0.type == type.rawValue && $0.status == status }
      return Condition(
        type: type.rawValue, status: status, observedGeneration: generation,
        lastTransitionTime: unchanged?.lastTransitionTime ?? now, reason: reason,
        message: message.truncated(to: Self.maximumMessageLength))
    }
  }
}

extension ReadinessStatus {
  /// Restores the state of a new resource. Conditions that other clients added are kept.
  package mutating func markUnobserved() {
    observedGeneration = -1
    conflictsWith = nil
    conditions?.removeAll { Readiness.State(rawValue: $0.type) != nil }
  }

  /// Records the readiness of a generation. Conditions that other clients added are kept.
  package mutating func record(_ readiness: Readiness, generation: Int64?, now: Timestamp) {
    let previous = conditions ?? []
    observedGeneration = generation
    conflictsWith = readiness.conflictsWith
    conditions =
      readiness.conditions(generation: generation, previous: previous, now: now)
      + previous.filter { Readiness.State(rawValue: $0.type) == nil }
  }
}
