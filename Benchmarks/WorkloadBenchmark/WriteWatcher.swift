import KubernetesAPI
import KubernetesClient

/// Counts the objects of a kind that are updated after the watcher is created. It uses a watch, because polling would
/// slow down the server.
///
/// A creation does not count, because the status of a new object takes a second request.
struct WriteWatcher {
  private let startWatch: (_ version: String?) async throws -> WatchStream.Iterator
  private var events: WatchStream.Iterator
  /// The resource version of the last event.
  private var resourceVersion: String?
  private var writtenObjectNames: Set<String> = []

  init(_ kind: ResourceKind, in namespace: String, client: APIClient) async throws {
    var list = APIRequest(.get, kind.path(namespace: namespace))
    list.addQueryItem("limit", "1")
    resourceVersion = try await client.send(list)[path: ["metadata", "resourceVersion"]]?
      .stringValue
    startWatch = { resourceVersion in
      try await client.watch(
        kind, namespace: namespace, options: .init(resourceVersion: resourceVersion)
      )
      .makeAsyncIterator()
    }
    events = try await startWatch(resourceVersion)
  }

  /// Returns the moment at which `count` objects have been updated. Throws if that takes more than 15 minutes.
  @discardableResult
  mutating func waitForWrites(_ count: Int) async throws -> ContinuousClock.Instant {
    let deadline = ContinuousClock.now + .seconds(900)
    while writtenObjectNames.count < count {
      // An idle watch receives a bookmark every minute.
      guard .now < deadline else {
        throw BenchmarkError(
          description: "timed out after \(writtenObjectNames.count) of \(count) writes")
      }
      switch try await events.next() {
      case .added(let object): resourceVersion = object.identity.version
      case .modified(let object):
        let identity = object.identity
        writtenObjectNames.insert(identity.key.name)
        resourceVersion = identity.version
      case .deleted, .bookmark: break
      case .error(let status):
        throw BenchmarkError(description: "the watch failed: \(status.message ?? "")")
      // The server closes the watch of a client that falls behind.
      case nil: events = try await startWatch(resourceVersion)
      }
    }
    return .now
  }
}
