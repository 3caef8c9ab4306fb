import ControllerRuntime
import KubernetesAPI
import LinuxNetwork
import MetalLBAPI
import NIOCore
import Synchronization
import Timekeeping

/// Detects the data plane of this node. ``DataPlaneEvidence`` makes the decision.
///
/// Queries call ``detect()``. The detector also polls at startup, so that a service proxy that fails later is still
/// known. It continues to poll only if a feature that maintains nftables rules is in use.
final class DataPlaneDetector: Reconciler {
  enum Key: Hashable, Sendable { case poll }

  private static let pollInterval = Duration.seconds(10)
  /// The longest interval after ``pollOccasionally()``.
  private static let restingPollInterval = Duration.seconds(300)
  /// The timeout for the first report. After a boot, the service proxy and the speaker start at the same time.
  private static let startupTimeout = Duration.seconds(30)

  let queue: WorkQueue<Key>
  /// Fires when ``current`` has changed.
  let changes = EventSource<Void>()
  /// Opens after the first poll, even if the service proxy did not respond.
  let polled = Latch()
  private let node: String
  private let informers: SpeakerInformers
  private let keepsPolling: Bool
  private let pollsOccasionally = Mutex(false)
  private let time: TimeSource
  private let startTime: ContinuousClock.Instant
  private let lastReported = Mutex<DataPlane?>(nil)
  private let lastPolled = Mutex<DataPlane?>(nil)

  init(manager: Manager, node: String, informers: SpeakerInformers, keepsPolling: Bool) {
    self.keepsPolling = keepsPolling
    self.node = node
    self.informers = informers
    queue = manager.makeQueue()
    time = manager.time
    startTime = manager.time.now
  }

  /// The result of the last poll, or nil while the service proxy may still be starting.
  var current: DataPlane? { lastPolled.withLock { $0 } }

  var ovnGateway: OVNGateway? {
    informers.node(named: node)?.metadata.annotations[OVNGateway.annotation]
      .flatMap { OVNGateway(annotation: $0) }
  }

  private var hasReport: Bool { lastReported.withLock { $0 != nil } }

  /// Makes the detector poll at growing intervals after startup, unless it keeps polling anyway.
  func pollOccasionally() { pollsOccasionally.withLock { $0 = true } }

  func detect() async -> DataPlane {
    var evidence = DataPlaneEvidence()
    evidence.ovnGateway = ovnGateway
    evidence.hasOVNInterface = NetworkInterface.index(of: "ovn-k8s-mp0") != nil
    evidence.hasCiliumInterface = NetworkInterface.index(of: "cilium_host") != nil
    if evidence.reported == nil {
      // Without an earlier report to fall back on, wait longer for a busy kube-proxy.
      evidence.kubeProxyMode = await KubeProxyClient()
        .mode(timeout: hasReport ? KubeProxyClient.timeout : .seconds(1))
    }
    return lastReported.withLock { [evidence] last in
      last = evidence.reported ?? last
      return evidence.dataPlane(lastReported: last)
    }
  }

  func waitUntilReady() async throws {
    try await informers.waitForSync()
    queue.add(.poll)
  }

  func reconcile(_ key: Key) async -> ReconcileResult {
    defer { polled.open() }
    let detected = await detect()
    // A concurrent query may have received the first report in the meantime.
    let reported = lastReported.withLock { $0 }
    let mayBeStarting = reported == nil && time.now - startTime < Self.startupTimeout
    if mayBeStarting { return .requeue(after: .seconds(1)) }
    let dataPlane = reported ?? detected
    if lastPolled.withLock({ exchange(&$0, with: dataPlane) }) != dataPlane { changes.send(()) }
    if keepsPolling { return .requeue(after: Self.pollInterval) }
    guard pollsOccasionally.withLock({ $0 }) else { return .done }
    return .requeue(
      after: min(max(time.now - startTime, Self.startupTimeout), Self.restingPollInterval))
  }
}
