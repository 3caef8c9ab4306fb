import Announcement
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

@testable import MetalLBSpeaker

/// A fake advertiser that records the calls that it receives.
final class RecordingAdvertiser: Sendable {
  enum Call: Hashable {
    case started
    case applied(members: Set<String>)
    /// A Service was reconciled. The addresses to announce are nil if the Service is ineligible.
    case reconciled(NamespacedName, [String]?)
    case completedInitialSync
    case beganShutdown(within: Duration)
    case finishedShutdown
    case stopped
  }

  private let hangsAfterInitialSync: Bool
  private let calls = Mutex<[Call]>([])
  private let callStream: AsyncStream<Call>
  private let continuation: AsyncStream<Call>.Continuation
  /// The Services for which the advertiser's deferred checks were run.
  let deferredCheckStream: AsyncStream<NamespacedName>
  private let deferredCheckContinuation: AsyncStream<NamespacedName>.Continuation

  /// - Parameter hangsAfterInitialSync: Whether the advertiser blocks forever after its initial sync.
  init(hangsAfterInitialSync: Bool = false) {
    self.hangsAfterInitialSync = hangsAfterInitialSync
    (callStream, continuation) = AsyncStream.makeStream()
    (deferredCheckStream, deferredCheckContinuation) = AsyncStream.makeStream()
  }

  var allCalls: [Call] { calls.withLock { $0 } }
  /// All calls except view updates, which concurrent tests can trigger at any time by changing their Nodes.
  var callsExcludingViewUpdates: [Call] {
    allCalls.filter {
      if case .applied = $0 { false } else { true }
    }
  }

  /// Waits for the next matching call. Supports a single caller.
  func wait(for call: Call) async {
    for await next in callStream where next == call { return }
  }

  private func record(_ call: Call) {
    calls.withLock { $0.append(call) }
    continuation.yield(call)
  }

  private struct LifecycleRecorder: ServiceLifecycle.Service {
    let advertiser: RecordingAdvertiser

    func run() async throws {
      advertiser.record(.started)
      try? await gracefulShutdown()
      advertiser.record(.stopped)
    }
  }

  /// The `Advertiser` that a running speaker uses. It records its calls in the enclosing fake.
  struct Instance: Advertiser {
    let protocolName = "recorder"
    let advertiser: RecordingAdvertiser
    let queue: WorkQueue<NamespacedName>
    let coordinator: AnnouncementCoordinator

    static func key(for service: NamespacedName) -> NamespacedName { service }

    var backgroundServices: [any ServiceLifecycle.Service] {
      [LifecycleRecorder(advertiser: advertiser)]
    }

    func waitUntilReady() async throws {
      try await coordinator.performInitialSync(of: self)
      if advertiser.hangsAfterInitialSync { try await Latch().wait() }
    }

    func reconcile(_ key: NamespacedName) -> ReconcileResult {
      coordinator.reconcile(key, with: self)
      return .done
    }

    func apply(_ view: SpeakerView) { advertiser.record(.applied(members: view.cluster.members)) }

    func reconcile(_ service: ServiceSnapshot, in view: SpeakerView) -> AnnouncementResult {
      switch service.eligibility {
      case .success(let eligible):
        advertiser.record(.reconciled(service.key, eligible.addresses.map(\.description)))
        return .announced
      case .failure(let reason):
        advertiser.record(.reconciled(service.key, nil))
        return .notAnnounced(.layer2(.ineligible(reason)))
      }
    }

    func performDeferredChecks(for service: ServiceSnapshot, in view: SpeakerView) {
      advertiser.deferredCheckContinuation.yield(service.key)
    }

    func didCompleteInitialSync() { advertiser.record(.completedInitialSync) }

    func warnings(
      about configuration: ValidatedConfiguration, labels: [String: String]
    ) -> [ConfigurationWarning] { [] }

    func respond(
      to query: SpeakerQuery, about target: QueryTarget?, in view: SpeakerView,
      into response: inout SpeakerResponse
    ) {}

    func beginShutdown(within timeout: Duration, cause: ShutdownCause) {
      advertiser.record(.beganShutdown(within: timeout))
    }

    func finishShutdown(within timeout: Duration, cause: ShutdownCause) {
      advertiser.record(.finishedShutdown)
    }
  }
}
