import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import Synchronization
import Timekeeping

/// Limits the number of `ServiceBGPStatus` objects in a cluster, to protect the API server: every node writes one for each
/// Service that it announces. Above the limit, speakers create no more.
final class ServiceBGPStatusLimit: Sendable {
  static let limit = 20_000

  /// How long a count is cached. Objects that this speaker creates in the meantime are added to it.
  private static let life = Duration.seconds(10)

  private struct State {
    var count = 0
    var end: ContinuousClock.Instant?
    var isReached = false
  }

  private let client: APIClient
  private let namespace: String
  private let time: TimeSource
  private let logger: Logger
  private let state = Mutex(State())

  init(namespace: String, client: APIClient, time: TimeSource, logger: Logger) {
    self.namespace = namespace
    self.client = client
    self.time = time
    self.logger = logger
  }

  /// Counts the objects by listing one and reading `remainingItemCount`.
  private func count() async throws -> Int {
    var request = APIRequest(.get, ServiceBGPStatus.resource.path(namespace: namespace))
    request.addQuery("limit", "1")
    let page = try await client.send(request)
    return (page["items"]?.arrayValue?.count ?? 0)
      + Int(page["metadata"]?["remainingItemCount"]?.integerValue ?? 0)
  }

  /// Returns whether one more object may be created and, if so, counts it.
  func takesOneMore() async throws -> Bool {
    let now = time.now
    if state.withLock({ state in state.end.map { now >= $0 } ?? true }) {
      let count = try await count()
      state.withLock { ($0.count, $0.end) = (count, now + Self.life) }
    }
    let (isAllowed, isNews) = state.withLock { state in
      let isAllowed = state.count < Self.limit
      defer { state.isReached = !isAllowed }
      if isAllowed { state.count += 1 }
      return (isAllowed, !isAllowed && !state.isReached)
    }
    if isNews {
      logger.warning(
        "the cluster has too many ServiceBGPStatus resources; this speaker will not create more",
        metadata: [LogKey.count: "\(Self.limit)"])
    }
    return isAllowed
  }
}
