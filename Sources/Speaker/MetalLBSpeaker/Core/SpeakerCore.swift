import Announcement
import ControllerRuntime
import KubernetesAPI
import Synchronization
import Timekeeping

/// The speaker's components use this type to read the `SpeakerStateMachine` and to send it inputs. Only
/// ``CoreReconciler`` changes the state machine.
final class SpeakerCore: Sendable {
  typealias Input = SpeakerStateMachine.Input

  /// The work that is waiting or in progress. It has its own lock, so that senders never wait for a decision.
  private struct Inbox {
    var inputs: [Input] = []
    var isHandlingInput = false
    var burst = AnnouncementBurst()
  }

  let queue: WorkQueue<CoreReconciler.Key>
  /// Fires when a Service, its endpoints or a decision about it has changed.
  let serviceChanges = EventSource<NamespacedName>()
  /// Fires when a change of the nodes or the configuration can affect all Services, with the value true, or when only the
  /// list of dead nodes has changed.
  let nodeChanges = EventSource<Bool>()
  /// Fire this when a component's configuration problems or warnings have changed.
  let configurationChecks = EventSource<Void>()
  /// Opens once the state machine has all objects and members.
  let loaded = Latch()
  /// Opens once every Service in the initial list has been reconciled.
  let started = Latch()

  private let node: String
  private let time: TimeSource
  private let machine: Mutex<SpeakerStateMachine>
  private let inbox = Mutex(Inbox())

  init(manager: Manager, settings: SpeakerStateMachine.Settings) {
    node = settings.policy.node
    queue = manager.makeQueue()
    time = manager.time
    machine = Mutex(SpeakerStateMachine(settings))
  }

  // MARK: Reading

  /// Calls `body` with the state machine. `body` must not use this object.
  func read<Value: Sendable>(_ body: (borrowing SpeakerStateMachine) -> Value) -> Value {
    machine.withLock { body($0) }
  }

  /// The configuration and the nodes, or nil until they have been loaded.
  var view: SpeakerView? {
    guard loaded.isOpen else { return nil }
    return read { SpeakerView(node: node, configuration: $0.configuration, cluster: $0.cluster) }
  }

  func snapshot(of service: NamespacedName) -> ServiceSnapshot { read { $0.snapshot(of: service) } }

  /// Returns whether this node announces a Service over any protocol.
  func isAnnounced(_ service: NamespacedName) -> Bool { read { $0.isAnnounced(service) } }

  /// Whether decisions are being made or are about to be made.
  var isBusy: Bool { inbox.withLock { $0.isHandlingInput } || started.isOpen && queue.count > 0 }

  /// Whether to defer backlogged status writes and events because announcements are changing.
  var shouldPauseBacklogs: Bool { inbox.withLock { $0.burst.shouldPauseBacklogs(now: time.now) } }

  // MARK: Inputs

  /// Queues an input without blocking. Inputs are handled in order.
  func submit(_ input: Input) {
    inbox.withLock { $0.inputs.append(input) }
    queue.add(.submittedInputs, priority: CoreReconciler.urgent)
  }

  // MARK: For the reconciler

  func takeSubmittedInputs() -> [Input] { inbox.withLock { exchange(&$0.inputs, with: []) } }

  /// Applies an input, and calls `perform` with its effects. The state machine can be read during that call.
  func apply(_ input: Input, perform: ([SpeakerStateMachine.Effect]) -> Void) {
    inbox.withLock { $0.isHandlingInput = true }
    defer { inbox.withLock { $0.isHandlingInput = false } }
    let now = time.now
    perform(machine.withLock { $0.handle(input, now: now) })
  }

  /// Records that this node has started or stopped announcing a Service.
  func recordAnnouncementChange() {
    if started.isOpen { inbox.withLock { $0.burst.recordChange(now: time.now) } }
  }
}

extension SpeakerStateMachine.Settings {
  init(_ options: SpeakerOptions, toleratedOutage: Duration) {
    self.init(
      policy: Layer2Policy(
        node: options.nodeName,
        exemptNodes: ExemptNodes(
          ignoresLabel: options.ignoresExclusionLabel,
          exemptsControlPlane: options.exemptsControlPlane),
        refreshInterval: options.gratuitousARPInterval))
    self.toleratedOutage = toleratedOutage
    loadBalancerClass = options.handledClass
    usesServiceProbes = options.usesServiceProbes
    drainOn = options.drainOn
    sessionsOutliveSpeaker = options.bgpType != .native
    usesGracefulRestart = options.gossip?.usesKernelProbes ?? false
  }
}
