package import Layer2
import MetalLBAPI
package import NetworkAddresses

extension Layer2Ownership {
  /// The latest layer 2 decision for a Service: either this node's announcement or the reason for not announcing.
  package enum Outcome: Hashable, Sendable {
    indirect case announced(Layer2Announcement)
    case withheld(Layer2WithholdReason)
    /// This node is the leader, but has no suitable interface for any of the addresses.
    indirect case interfacesMissing(MissingInterfaces)
    /// This node would be the leader, but a higher-ranked node that is partitioned from gossip answers on the link.
    indirect case yielded(Layer2Announcement, to: String)

    package var announcement: Layer2Announcement? {
      guard case .announced(let announcement) = self else { return nil }
      return announcement
    }

    /// The reason code for a partitioned cluster, which is also used as an event reason.
    package static let splitBrainCode = "splitBrain"

    /// The reason why this node does not announce the Service, or nil if it does.
    package var reason: ReasonDescriptor? {
      switch self {
      case .announced: nil
      case .withheld(let reason): reason.descriptor
      case .interfacesMissing(let missingInterfaces): missingInterfaces.descriptor
      case .yielded(_, let leader):
        ReasonDescriptor(
          Self.splitBrainCode, "node \"\(leader)\" also announces the address and takes precedence")
      }
    }

    /// The addresses that this node watches on the link while other nodes own them.
    var watchedAddresses: [IPAddress] {
      if case .yielded(let announcement, _) = self { announcement.addresses } else { [] }
    }

    /// The other nodes that were elected for some or all of the addresses.
    var otherOwners: [String] {
      if case .withheld(.ownedByOtherNode(let owner)) = self { return [owner] }
      return announcement.map { Array($0.otherOwners.values) } ?? []
    }
  }

  /// An operation that the caller must perform on the links.
  package typealias Command = Layer2Command

  /// The state transition and link commands produced by reconciling one Service.
  package struct Change: Sendable, Hashable {
    package var commands: [Command] = []
    package var outcome: Outcome
    /// The previous outcome, or nil if this is the first decision for the Service.
    package var previousOutcome: Outcome?
    /// The addresses that this node answered for before the change.
    package var previousAddresses: [IPAddress]
    /// The addresses that this node answers for now.
    package var addresses: [IPAddress]
    /// Whether owner recording was turned on or off for the Service, which changes its status object.
    package var togglesOwnerRecording = false

    /// Whether the Service's status object may have to change.
    var affectsStatus: Bool {
      previousOutcome?.announcement != outcome.announcement || previousAddresses != addresses
        || togglesOwnerRecording || previousOutcome == .withheld(.starting) && hasChanged
    }

    /// Whether the outcome or the addresses differ from the previous ones.
    package var hasChanged: Bool { previousOutcome != outcome || previousAddresses != addresses }
  }
}

extension Layer2Ownership.Outcome {
  /// Returns the outcome of a decision after removing the addresses that this node cannot serve.
  ///
  /// - Parameter pendingAddresses: The addresses for which kube-proxy has no rules on this node yet.
  static func applying(
    _ decision: Layer2Decision, pendingAddresses: Set<IPAddress>, interfaces: LocalInterfaces
  ) -> Self {
    switch decision {
    case .withhold(let reason): return .withheld(reason)
    case .announce(var announcement):
      if !pendingAddresses.isEmpty {
        announcement.addresses.removeAll { pendingAddresses.contains($0) }
        guard !announcement.addresses.isEmpty else { return .withheld(.kubeProxyPending) }
      }
      guard announcement.settings != .routedOnly,
        let missingInterfaces = interfaces.missingInterfaces(
          for: announcement.addresses, on: announcement.settings.interfaces)
      else { return .announced(announcement) }
      guard missingInterfaces.addresses != announcement.addresses else {
        return .interfacesMissing(missingInterfaces)
      }
      announcement.addresses.removeAll { missingInterfaces.addresses.contains($0) }
      announcement.missingInterfaces = missingInterfaces
      return .announced(announcement)
    }
  }
}
