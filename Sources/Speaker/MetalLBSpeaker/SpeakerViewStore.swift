import Announcement
import ControllerRuntime
import KubernetesAPI
import Layer2Transport
import MetalLBAPI
import Synchronization
import Timekeeping

/// Holds the current ``SpeakerView``, and collects the view inputs that come from neither informers nor gossip.
///
/// ``SpeakerViewReconciler`` computes the view. All other components use only this store, so they never wait for that
/// computation.
final class SpeakerViewStore: Sendable {
  /// The default delay before a Service's deferred checks. It gives the controller time to assign an address, and other
  /// nodes time to take over.
  static let deferredCheckDelay = Duration.seconds(2)

  private struct State {
    var view: SpeakerView?
    var kernelAddresses: KernelAddresses?
    var missingSpeakers = MissingSpeakerTracker()
    var tenure: TenureTracker
  }

  let queue: WorkQueue<SpeakerViewReconciler.Key>
  private let nodeStateQueue: WorkQueue<NodeStateReconciler.Key>
  private let time: TimeSource
  private let state: Mutex<State>

  init(manager: Manager, nodeStateQueue: WorkQueue<NodeStateReconciler.Key>) {
    queue = manager.makeQueue()
    self.nodeStateQueue = nodeStateQueue
    time = manager.time
    state = Mutex(State(tenure: TenureTracker(now: time.now)))
  }

  /// The latest view, or nil until the configuration and the members are known.
  var current: SpeakerView? { state.withLock(\.view) }

  /// The addresses configured in this node's kernel, or nil until they have been read.
  var kernelAddresses: KernelAddresses? { state.withLock(\.kernelAddresses) }

  /// Tracks how long this speaker has been a member.
  var tenure: TenureTracker { state.withLock(\.tenure) }

  func publish(_ view: SpeakerView) {
    let now = time.now
    state.withLock { state in
      state.view = view
      state.tenure.update(hasPeers: view.hasOtherMembers, now: now)
    }
    nodeStateQueue.add(.tenure)
  }

  /// Records the addresses configured in this node's kernel after an interface change.
  func setKernelAddresses(_ kernel: KernelAddresses) {
    state.withLock { $0.kernelAddresses = kernel }
    queue.add(.cluster)
    scheduleConfigurationCheck()
    nodeStateQueue.add(.nodeAddresses)
  }

  /// Records that a speaker has written a status object, which proves that it is alive.
  ///
  /// - Parameter label: The value of the object's node label.
  func recordStatusWrite(nodeLabel label: String) {
    let now = time.now
    let isNewlyConfirmed = withMissingSpeakerTracker {
      $0.recordWrite(by: { StatusLabel.value(ofNode: $0) == label }, now: now)
    }
    if isNewlyConfirmed { queue.add(.cluster) }
  }

  /// Calls `body` with the tracker for speakers that are running but missing from gossip. `body` must not use this
  /// store.
  func withMissingSpeakerTracker<Value: Sendable>(_ body: (inout MissingSpeakerTracker) -> Value)
    -> Value
  {
    state.withLock { body(&$0.missingSpeakers) }
  }

  /// Schedules a check of the configuration against this node's interfaces and ports.
  func scheduleConfigurationCheck() { queue.add(.configurationCheck) }

  /// Schedules the deferred checks for a Service. They have low priority, so that they never delay a failover.
  func scheduleDeferredChecks(
    for service: NamespacedName, after delay: Duration = deferredCheckDelay
  ) {
    queue.add(.deferredChecks(service), after: delay, priority: -1)
  }
}
