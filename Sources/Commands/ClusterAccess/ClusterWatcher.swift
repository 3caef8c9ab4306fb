import Announcement
package import KubernetesAPI
package import KubernetesClient
import MetalLBAPI
package import Timekeeping

/// Watches the API objects that a report depends on, and signals when the report should be refreshed.
package struct ClusterWatcher: Sendable {
  /// The debounce interval. Changes within this interval are coalesced into a single refresh.
  private static let debounceInterval = Duration.milliseconds(200)

  private let client: APIClient
  private let kinds: [ResourceKind]
  private let time: TimeSource

  package init(client: APIClient, kinds: [ResourceKind], time: TimeSource = .system) {
    self.client = client
    self.kinds = kinds
    self.time = time
  }

  /// Calls `body` immediately and then after every change, until `body` throws or the task is canceled. Calls never
  /// overlap. Resource kinds are skipped if the user lacks permission to watch them.
  ///
  /// If the first call fails, this method throws even if the error is transient. Later calls are retried on transient
  /// errors until the API server responds again.
  ///
  /// - Parameter onInterruption: Called with the first error in a series of consecutive transient errors.
  package func forEachChange(
    onInterruption: @Sendable (KubernetesError) -> Void = { _ in },
    _ body: () async throws -> Void
  ) async throws {
    let (signals, continuation) = AsyncStream.makeStream(
      of: Void.self, bufferingPolicy: .bufferingNewest(1))
    continuation.yield()
    try await withThrowingTaskGroup(of: Void.self) { group in
      for kind in kinds { group.addTask { try await watch(kind) { continuation.yield() } } }
      // Also refresh periodically, because the ages in the report increase even when no object changes.
      group.addTask {
        while true {
          try await time.sleep(for: .seconds(10))
          continuation.yield()
        }
      }
      defer { group.cancelAll() }
      var hasSucceeded = false
      var isInterrupted = false
      for await _ in signals {
        do {
          try await body()
          hasSucceeded = true
          isInterrupted = false
          try await time.sleep(for: Self.debounceInterval)
        } catch let error as KubernetesError where hasSucceeded && error.isTransient {
          if !isInterrupted { onInterruption(error) }
          isInterrupted = true
          try await time.sleep(for: .seconds(1))
          continuation.yield()
        }
      }
    }
  }

  private func watch(_ kind: ResourceKind, onChange signal: @Sendable () -> Void) async throws {
    var sessionsByName: [String: String] = [:]
    while true {
      do {
        let options = WatchOptions(timeoutSeconds: 300, representation: .metadata)
        for try await event in try await client.watch(kind, options: options) {
          // A refresh writes queries to the ConfigurationStates, so only their BGP sessions count as a change.
          if kind == ConfigurationState.resource {
            guard case .modified(let object) = event, let metadata = try? object.metadata() else {
              continue
            }
            let sessions = metadata.annotations[ConfigurationState.bgpSessionsAnnotation]
            guard exchange(&sessionsByName[metadata.name], with: sessions) != sessions else {
              continue
            }
          }
          signal()
        }
      } catch let error as KubernetesError where !error.isTransient && !error.isGone {
        return
      } catch is KubernetesError {
        try await time.sleep(for: .seconds(1))
      }
    }
  }
}
