import KubernetesAPI
import KubernetesClient

/// Counts the objects of a kind that are written from now on, by a watch. Polling would keep the server from its work.
struct ChangedObjects {
  private var events: WatchLines.Iterator
  private var names: Set<String?> = []

  init(_ kind: ResourceKind, in namespace: String, client: APIClient) async throws {
    var list = APIRequest(.get, kind.path(namespace: namespace))
    list.addQuery("limit", "1")
    let version = try await client.send(list)[path: ["metadata", "resourceVersion"]]?.stringValue
    events = try await client.watch(
      kind, namespace: namespace, options: .init(resourceVersion: version, timeoutSeconds: 900)
    ).lines.makeAsyncIterator()
  }

  /// Returns the moment at which `count` objects have been created or changed.
  @discardableResult
  mutating func reach(_ count: Int) async throws -> ContinuousClock.Instant {
    while names.count < count {
      guard let event = try await events.next() else {
        throw ProgramFailure(description: "\(names.count) of \(count) objects were written")
      }
      switch event {
      case .added(let object), .modified(let object):
        names.insert(object["metadata"]?["name"]?.stringValue)
      case .deleted, .bookmark, .error: break
      }
    }
    return .now
  }
}
