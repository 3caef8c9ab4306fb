/// Runs a background task only while it is needed.
struct Demand: Sendable {
  private let changes = AsyncStream.makeStream(of: Bool.self, bufferingPolicy: .bufferingNewest(1))

  func set(isNeeded: Bool) { changes.continuation.yield(isNeeded) }

  /// Starts `body` whenever it becomes needed and cancels it when it no longer is, until the calling task is canceled.
  func run(_ body: @escaping @Sendable () async -> Void) async {
    for await isNeeded in changes.stream where isNeeded {
      await withTaskGroup { tasks in
        tasks.addTask { await body() }
        for await isNeeded in changes.stream where !isNeeded { break }
        tasks.cancelAll()
      }
    }
  }
}
