package import KubernetesAPI
package import KubernetesClient
package import Timekeeping

/// Reports when the objects behind a report may have changed.
package struct ClusterChanges: Sendable {
  /// Changes within this time lead to a single call.
  private static let gathering = Duration.milliseconds(200)

  private let client: APIClient
  private let kinds: [ResourceKind]
  private let news: AsyncStream<Void>?
  private let time: TimeSource

  /// - Parameter news: signals of changes that the API server does not know.
  package init(
    client: APIClient, kinds: [ResourceKind], news: AsyncStream<Void>? = nil,
    time: TimeSource = .system
  ) {
    self.client = client
    self.kinds = kinds
    self.news = news
    self.time = time
  }

  /// Calls `body` at once and then after every change, one call at a time, until it throws or the task is cancelled.
  /// Kinds that this user may not watch are left out.
  ///
  /// A transient error of the first call is thrown. Later calls are repeated until the API server answers again.
  ///
  /// - Parameter onInterruption: called with the first of several transient errors in a row.
  package func forEach(
    onInterruption: @Sendable (KubernetesError) -> Void = { _ in },
    _ body: @escaping @Sendable () async throws -> Void
  ) async throws {
    let (signals, continuation) = AsyncStream.makeStream(
      of: Void.self, bufferingPolicy: .bufferingNewest(1))
    continuation.yield()
    try await withThrowingTaskGroup(of: Void.self) { group in
      for kind in kinds { group.addTask { try await follow(kind) { continuation.yield() } } }
      if let news {
        group.addTask { for await _ in news { continuation.yield() } }
      }
      // The report contains ages, which grow without any change.
      group.addTask {
        while true {
          try await time.sleep(for: .seconds(10))
          continuation.yield()
        }
      }
      defer { group.cancelAll() }
      var (hasBegun, isInterrupted) = (false, false)
      for await _ in signals {
        do {
          try await body()
          (hasBegun, isInterrupted) = (true, false)
          try await time.sleep(for: Self.gathering)
        } catch let error as KubernetesError where hasBegun && error.isTransient {
          if !isInterrupted { onInterruption(error) }
          isInterrupted = true
          try await time.sleep(for: .seconds(1))
          continuation.yield()
        }
      }
    }
  }

  private func follow(_ kind: ResourceKind, _ signal: @Sendable () -> Void) async throws {
    while true {
      do {
        let options = WatchOptions(timeoutSeconds: 300, representation: .metadata)
        for try await event in try await client.watch(kind, options: options).encoded {
          _ = event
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
