import Announcement
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import NetworkAddresses
import ServiceLifecycle
import Synchronization

@testable import MetalLBSpeaker
import Timekeeping

/// A fake advertiser that records the calls from the speaker core.
final class RecordedAdvertiser: Advertiser {
  enum Call: Hashable {
    case started
    case followed(members: Set<String>)
    /// The Service and the addresses to announce, or nil if it is ineligible.
    case reconciled(NamespacedName, [String]?)
    case finishedFirstPass
    case left(within: Duration)
    case finished
    case stopped
  }

  let protocolName = "recorder"
  private let hangs: Bool
  private let calls = Mutex<[Call]>([])
  private let stream: AsyncStream<Call>
  private let continuation: AsyncStream<Call>.Continuation
  /// The Services that were passed to `review`.
  let reviews: AsyncStream<NamespacedName>
  private let reviewing: AsyncStream<NamespacedName>.Continuation

  /// - Parameter hangs: Whether reconciling the first Service blocks forever.
  init(hangs: Bool = false) {
    self.hangs = hangs
    (stream, continuation) = AsyncStream.makeStream()
    (reviews, reviewing) = AsyncStream.makeStream()
  }

  var all: [Call] { calls.withLock { $0 } }
  /// All calls except view updates, which may occur at any time because of other tests' nodes.
  var own: [Call] {
    all.filter {
      if case .followed = $0 { false } else { true }
    }
  }

  /// Waits for the next matching call. Supports a single caller.
  func wait(for call: Call) async {
    for await next in stream where next == call { return }
  }

  private func note(_ call: Call) {
    calls.withLock { $0.append(call) }
    continuation.yield(call)
  }

  private struct Session: ServiceLifecycle.Service {
    let advertiser: RecordedAdvertiser

    func run() async throws {
      advertiser.note(.started)
      try? await gracefulShutdown()
      advertiser.note(.stopped)
    }
  }

  var services: [any ServiceLifecycle.Service] { [Session(advertiser: self)] }

  func waitUntilReady() async throws {}

  func follow(_ view: SpeakerView) { note(.followed(members: view.cluster.members)) }

  func reconcile(
    _ service: ServiceSituation, in view: SpeakerView
  ) async throws -> AdvertiserAnswer {
    switch service.eligibility {
    case .success(let eligible):
      note(.reconciled(service.key, eligible.addresses.map(\.description)))
      if hangs { try await Gate().wait() }
      return .announced
    case .failure(let reason):
      note(.reconciled(service.key, nil))
      return .withheld(reason: "\(reason)")
    }
  }

  func review(_ service: ServiceSituation, in view: SpeakerView) { reviewing.yield(service.key) }

  func finishFirstPass() { note(.finishedFirstPass) }

  func warnings(
    about configuration: ValidatedConfiguration, labels: [String: String]
  ) -> [ConfigurationWarning] { [] }

  func leave(within duration: Duration, because cause: SpeakerEnding.Cause) {
    note(.left(within: duration))
  }

  func finish(within duration: Duration, because cause: SpeakerEnding.Cause) async {
    note(.finished)
  }
}
