import Announcement
import Layer2
import NodeRules

/// A situation that the simulator runs and checks.
package protocol Scenario: Sendable {
  /// - Throws: ``FaultScenario/Violation``
  func run(seed: UInt64, without mechanism: Mechanism?) throws
}

/// A mechanism that speakers have in addition to upstream's election. The simulator turns one off by withholding its
/// inputs or effects.
package enum Mechanism: String, Sendable, CaseIterable {
  case connectionProbes, controlProbes, healthCheckProbes, neighborProbes, kernelProbes
  case networkUnavailableTolerance, probeWindow, awaitingSpeakers
  case repliesForOwners, transfer, reannouncement, yielding
  case duplicateDetection, blockedAddresses, interfaceRanking, draining, proxySyncGate
  case sessionReports, staleRoutes, debouncing, takeoverReports
  case handover, bypass, podProbes, patience, flowRestart, renewal, topologyHints
  case gatewayReannouncement, waitAfterDrain

  /// A scenario that fails without the mechanism.
  package var scenario: any Scenario {
    switch self {
    case .connectionProbes: NamedScenario.slowProxyAfterReboot
    case .controlProbes: NamedScenario.restartBehindFilter
    case .healthCheckProbes: NamedScenario.hungNode
    case .neighborProbes: NamedScenario.filteredReplies
    case .kernelProbes, .repliesForOwners: NamedScenario.speakerCrash
    case .networkUnavailableTolerance: NamedScenario.briefNetworkUnavailable
    case .probeWindow: NamedScenario.slowProxyAfterReboot
    case .awaitingSpeakers: NamedScenario.simultaneousRestart
    case .transfer, .draining: NamedScenario.cordon
    case .reannouncement: NamedScenario.silenceWithoutAPIServer
    case .yielding: NamedScenario.gossipPartition
    case .duplicateDetection, .blockedAddresses: NamedScenario.restartWhileAddressIsInUse
    case .interfaceRanking: NamedScenario.lostNetwork
    case .proxySyncGate: NamedScenario.newService
    case .sessionReports: NamedScenario.nextHopWithoutSession
    case .debouncing: NamedScenario.shortLinkEvents
    case .takeoverReports: NamedScenario.balancedSilenceOfNodeWithoutAPIServer
    case .staleRoutes: NamedScenario.bgpSpeakerRestart
    case .handover: SessionScenario.shortOutageOfOwner
    case .bypass, .renewal: SessionScenario.crashWithSlowProxy
    case .podProbes: SessionScenario.blockedGossip
    case .patience: SessionScenario.shortOutageOfOtherNode
    case .flowRestart: SessionScenario.crashWithoutControlPlane
    case .topologyHints: SessionScenario.crashInOtherZone
    case .gatewayReannouncement: SessionScenario.updateBehindLearningGateway
    case .waitAfterDrain: SessionScenario.replacedPod
    }
  }

  /// The feature that is the mechanism, if any.
  var feature: NodeFeature? { [.handover: .handover, .bypass: .bypass][self] }

  /// Returns the input that a speaker without the mechanism receives, if any.
  func filter(_ input: SpeakerStateMachine.Input) -> SpeakerStateMachine.Input? {
    switch (self, input) {
    case (.blockedAddresses, .statuses),
      (.sessionReports, .bgpSessionsDown), (.gatewayReannouncement, .reannounce):
      return nil
    case (.yielding, .address(.claimed(let claim))) where claim.peer != nil: return nil
    case (.awaitingSpeakers, .speakerPods): return .speakerPods(nil)
    case (.proxySyncGate, .proxyStatus(_, let time)), (.waitAfterDrain, .proxyStatus(_, let time)):
      return .proxyStatus(nil, wallTime: time)
    case (.probeWindow, .members(let members?)):
      // A speaker does not wait for probes if all other speakers have just started too.
      return .members(
        members.mapValues { $0?.updatingMetadata { $0.flags.insert(.recentlyStarted) } })
    case (.networkUnavailableTolerance, .members(let members?)):
      return .members(
        members.mapValues { $0?.updatingMetadata { $0.flags.insert(.networkUnavailable) } })
    case (.takeoverReports, .members(let members?)):
      return .members(members.mapValues { $0?.updatingMetadata { $0.latestTakeover = nil } })
    case (.interfaceRanking, .members(let members?)):
      return .members(
        members.mapValues {
          $0?.updatingMetadata {
            ($0.interfaces, $0.flags) = ([], $0.flags.union(.unknownInterfaces))
          }
        })
    default: return input
    }
  }

  /// Returns the effect that a speaker without the mechanism performs, if any.
  func filter(_ effect: SpeakerStateMachine.Effect) -> SpeakerStateMachine.Effect? {
    switch (self, effect) {
    case (.reannouncement, .layer2(.reannounce)): nil
    case (.kernelProbes, .setFailureDetection), (.repliesForOwners, .layer2(.respond)): nil
    case (.transfer, .layer2(.transfer(let address, _))): .layer2(.withdraw(address))
    case (.duplicateDetection, .layer2(.announce(let address, let interfaces, _))):
      .layer2(.announce(address, interfaces, AddressOptions()))
    default: effect
    }
  }

  /// Returns the result that makes a probe meaningless, or nil if the probe does not belong to the mechanism.
  func result(of probe: Announcement.Probe) -> ProbeResult? {
    switch (self, probe.kind) {
    case (.connectionProbes, .connection), (.healthCheckProbes, .healthCheck),
      (.neighborProbes, .neighbor):
      .success
    case (.controlProbes, .connection) where probe.isControl: .success
    default: nil
    }
  }
}

extension GossipMember {
  fileprivate func updatingMetadata(_ change: (inout SpeakerMetadata) -> Void) -> Self {
    guard var decoded = SpeakerMetadata(decoding: metadata) else { return self }
    change(&decoded)
    var member = self
    member.metadata = decoded.encoded
    return member
  }
}
