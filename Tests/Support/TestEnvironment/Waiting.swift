/// The error thrown when a test times out while waiting for a condition.
package struct ConditionTimeoutError: Error, CustomStringConvertible {
  package var description: String

  package init(description: String) { self.description = description }
}

/// Polls until a condition holds. Use it for changes that cause no event, such as updates of the API server's caches.
///
/// - Throws: ``ConditionTimeoutError`` after `limit`, or the first error from `condition`.
package func pollUntil(
  _ description: String, within limit: Duration = .seconds(60),
  every interval: Duration = .milliseconds(50), _ condition: () async throws -> Bool
) async throws {
  let deadline = ContinuousClock.now + limit
  while try await !condition() {
    guard ContinuousClock.now < deadline else {
      throw ConditionTimeoutError(description: "not within \(limit): \(description)")
    }
    try await Task.sleep(for: interval)
  }
}
