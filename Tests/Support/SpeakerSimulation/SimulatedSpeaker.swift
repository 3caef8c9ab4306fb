import Announcement
import KubernetesAPI
import Layer2
import Membership
import NetworkAddresses
import NodeRules

/// A simulated node and its speaker process.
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
    case connect(StreamEnd, to: MemberAddress, attempt: Int)
    case accept(StreamEnd)
    case bytes([UInt8], StreamID)
    case closed(StreamID)
    case kernelProbeResult(KernelProbeResult, KernelProbeID)
    case frame([UInt8])
    /// The responder's timer has fired.
    case wakeResponder
    /// The timer of the decision core has fired.
    case wakeCore(ContinuousClock.Instant)
    case wakeRules(ContinuousClock.Instant)
    /// An effect of the node's rules has reached the kernel or the decision core.
    indirect case rulesEffect(NodeRulesStateMachine.Effect)
    indirect case rulesReply(NodeRulesStateMachine.Input)
    case joinTimedOut
    /// An update from the API server has arrived.
    case apiUpdate
    case writeStatus(NamespacedName)
    case probeCompleted(Announcement.Probe, ProbeResult)
    case readProxyStatus
    /// The reply to a step of the shutdown.
    case reply(SpeakerStateMachine.Input)
    /// The process completes a graceful shutdown.
    case exit

    var isGossip: Bool {
      switch self {
      case .datagram, .timer, .connect, .accept, .bytes, .closed, .kernelProbeResult: true
      default: false
      }
    }
  }

  let name: String
  let address: MemberAddress
  var macAddress: MACAddress
  var runState = RunState.stopped
  /// Identifies the current process, so that events for an earlier process are dropped.
  var processGeneration = 0
  var stopTime: ContinuousClock.Instant?
  /// The events that arrived while the process was paused.
  var queuedEvents: [Event] = []
  var hasStarted = false
  var isTerminating = false
  /// Whether the speaker started while a source was invalid.
  var lacksSource = false
  /// Whether the Pod of a terminating speaker has been deleted.
  var isPodDeleted = false
  /// The time until which a terminating speaker drains its BGP sessions.
  var drainEnd: ContinuousClock.Instant?

  /// The decision core, or nil for an upstream speaker.
  @Indirect var core: SpeakerStateMachine?
  var coreWakeTime: ContinuousClock.Instant?
  /// The decisions about the node's rules, or nil if they are turned off.
  @Indirect var rules: NodeRulesStateMachine?
  @Indirect var feed: NodeRulesFeed?
  var rulesInbox: [NodeRulesStateMachine.Input] = []
  var rulesWakeTime: ContinuousClock.Instant?
  var featureStatuses: [NodeFeature: FeatureStatus] = [:]
  @Indirect var kernel = SimulatedKernel()
  /// The addresses that an upstream speaker announces.
  var upstreamAddresses: Set<IPAddress> = []
  /// The eligible nodes in the last election of an upstream speaker.
  var upstreamCandidates: [Int] = []

  @Indirect var membership: MembershipStateMachine?
  var timerGenerations: [MembershipStateMachine.Timer: Int] = [:]
  /// Whether the first join attempt has finished. Nothing is announced until then.
  var hasJoined = false
  var pendingPeers: Set<MemberAddress> = []
  /// The members as they were last passed on.
  var members: [String: GossipMember] = [:]
  var hasMembershipChanges = false
  var hasSuspects = false
  var departedMembers: Set<String> = []
  var isSplitBrainPossible = false
  var usesKernelProbes = false

  @Indirect var responder = Layer2Responder()
  var responderWakeTime: ContinuousClock.Instant?
  /// The MAC address in the replies that are sent on behalf of other nodes.
  var proxiedMACAddresses: [IPAddress: MACAddress] = [:]

  /// The cached objects, or nil until they have been read.
  @Indirect var objects: SimulatedObjects?
  /// The Services whose status could not be written.
  var unwrittenStatuses: Set<NamespacedName> = []

  /// Whether the speaker answers for an address. Only a running speaker does.
  func owns(_ address: IPAddress) -> Bool { runState == .running && responder.owns(address) }
}

/// Stores a large value on the heap. The simulator copies a speaker for most reads, which would otherwise take half of
/// its time.
@propertyWrapper struct Indirect<Value> {
  private var storage: [Value]

  init(wrappedValue: Value) { storage = [wrappedValue] }

  var wrappedValue: Value {
    _read { yield storage[0] }
    _modify { yield &storage[0] }
  }
}

/// One end of a gossip TCP stream.
struct StreamEnd: Hashable {
  var node: Int
  var processGeneration: Int
  var stream: StreamID
}
