import Announcement
import KubernetesAPI
import Layer2
import Membership
package import NetworkAddresses

/// A simulated node that runs a speaker's membership, election, ownership and responder state machines.
struct SimulatedSpeaker {
  enum RunState: Hashable {
    case running
    /// The process is paused, and its input is queued.
    case paused
    /// The process has exited, and the host refuses connections.
    case stopped
    /// The host is powered off.
    case off
  }

  enum Event {
    case datagram([UInt8], from: MemberAddress)
    case timer(MembershipStateMachine.Timer, generation: Int)
    case accept(StreamEnd)
    case bytes([UInt8], StreamID)
    case closed(StreamID)
    case kernelProbeResult(KernelProbeResult, KernelProbeID)
    case frame([UInt8])
    /// The responder's timer has fired.
    case wake
    case reconcile([NamespacedName])
    case joinTimedOut
    /// A deadline has passed: a speaker that is missing from gossip now counts as alive, or the startup grace period
    /// has ended.
    case membershipDeadline
    /// The startup period of a restarted speaker has ended.
    case tenureSettled
    /// An update from the API server has arrived.
    case services(version: Int)
    /// The process completes a graceful shutdown.
    case terminate
    case serving(SimulatedServingChecks.Step)

    var isGossip: Bool {
      switch self {
      case .datagram, .timer, .accept, .bytes, .closed, .kernelProbeResult: true
      case .frame, .wake, .reconcile, .joinTimedOut, .membershipDeadline, .tenureSettled, .services,
        .terminate, .serving:
        false
      }
    }
  }

  let name: String
  let address: MemberAddress
  var macAddress: MACAddress
  var runState = RunState.stopped
  /// Identifies the current process, so that events for an earlier process are dropped.
  var processGeneration = 0
  var membership: MembershipStateMachine?
  var timerGenerations: [MembershipStateMachine.Timer: Int] = [:]
  /// The events that arrived while the process was paused.
  var queuedEvents: [Event] = []
  /// Whether the first join attempt has finished. Nothing is announced until then.
  var hasJoined = false
  var pendingPeers: Set<MemberAddress> = []
  var responder = Layer2Responder()
  var metadataCache = PeerMetadataCache()
  /// Tracks speakers that are missing from gossip. The simulated API server detects a dead node after five seconds.
  var missingSpeakers = MissingSpeakerTracker(nodeFailureDetectionTime: .seconds(6))
  /// The startup grace period, or nil until the first join attempt has finished.
  var startupGracePeriod: StartupGracePeriod?
  var tenure = SpeakerMetadata.Tenure.settled
  var ownership: Layer2Ownership
  var servingChecks = SimulatedServingChecks()
  var services: [NamespacedName: SimulatedService] = [:]
  var apiResourceVersion = 0
  /// The nodes whose speaker is ready, according to the last update from the API server.
  var readyNodes: Set<Int> = []
  /// The view with which Services were last reconciled.
  var lastView: ClusterView?
  /// Whether all members probe the kernels of silent nodes.
  var usesKernelProbes = false
  /// Whether the members or their metadata may have changed since `lastView`.
  var hasMembershipChanges = true
  var nextWakeTime: ContinuousClock.Instant?

  init(name: String, address: MemberAddress, macAddress: MACAddress) {
    self.name = name
    self.address = address
    self.macAddress = macAddress
    ownership = Layer2Ownership(policy: Layer2Policy(node: name))
  }

  /// Whether the speaker answers for an address. Only a running speaker does.
  func owns(_ address: IPAddress) -> Bool {
    switch runState {
    case .running: responder.owns(address)
    case .paused, .stopped, .off: false
    }
  }
}

/// One end of a gossip TCP stream.
struct StreamEnd: Hashable {
  var node: Int
  var processGeneration: Int
  var stream: StreamID
}

/// A Service as stored on the API server.
package struct SimulatedService: Hashable, Sendable {
  package var address: IPAddress
  package var hasEndpoint = true
}
