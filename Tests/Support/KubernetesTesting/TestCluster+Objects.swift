internal import TestEnvironment
package import KubernetesAPI
internal import KubernetesClient
internal import KubernetesYAML
internal import Timekeeping

extension TestCluster {
  /// Creates or updates the CRDs in a YAML document, and waits until their kinds are served. In an external cluster,
  /// the CRDs remain after the test.
  package func installCRDs(yaml: String) async throws {
    try await client.installCRDs(JSONValue.documents(yaml: yaml))
  }

  static let customResourceDefinitions = ResourceKind(
    group: "apiextensions.k8s.io", version: "v1", kind: "CustomResourceDefinition",
    plural: "customresourcedefinitions", isNamespaced: false)

  /// Watches an object until `condition` holds, and returns the object at that time, or nil if the condition holds
  /// while the object does not exist. Throws `ConditionTimeoutError` after `limit`.
  @discardableResult
  package func eventually<R: KubernetesResource>(
    _ type: R.Type = R.self, _ name: String, namespace: String? = nil, _ description: String = "",
    within limit: Duration = .seconds(30), _ condition: @escaping @Sendable (R?) throws -> Bool
  ) async throws -> R? {
    let object = try await eventually(
      R.resource, name, namespace: namespace, description, within: limit
    ) { value in try condition(try value?.decode(R.self)) }
    return try object?.decode(R.self)
  }

  /// Watches an object of a kind that has no Swift type until `condition` holds. Namespaced kinds default to the test's
  /// namespace.
  @discardableResult
  package func eventually(
    _ kind: ResourceKind, _ name: String, namespace: String? = nil, _ description: String = "",
    within limit: Duration = .seconds(30),
    _ condition: @escaping @Sendable (JSONValue?) throws -> Bool
  ) async throws -> JSONValue? {
    try await client.eventually(
      kind, name, namespace: kind.isNamespaced ? namespace ?? self.namespace : nil, description,
      within: limit, condition)
  }

  /// Passes all objects of a kind in the test's namespace to `result` after every change, and returns its first non-nil
  /// value. Only the suite's time limit bounds the wait.
  package func firstResult<R: KubernetesResource, Value>(
    listing type: R.Type, _ result: ([R]) -> Value?
  ) async throws -> Value {
    while true {
      let list = try await client.list(type, namespace: namespace)
      if let value = result(list.items) { return value }
      let events = try await client.watch(
        R.resource, namespace: namespace,
        options: WatchOptions(resourceVersion: list.metadata.resourceVersion))
      for try await event in events {
        if case .bookmark = event { continue }
        break
      }
    }
  }

  /// Waits until the object no longer exists.
  package func waitForDeletion<R: KubernetesResource>(
    _ type: R.Type, _ name: String, namespace: String? = nil, within limit: Duration = .seconds(30)
  ) async throws {
    try await eventually(
      R.resource, name, namespace: namespace, "\(R.resource) \(name) is gone", within: limit
    ) { $0 == nil }
  }
}

private struct MatchedObject: Sendable { var object: JSONValue? }

extension APIClient {
  /// Applies CRDs, and waits until they are established.
  func installCRDs(_ documents: [JSONValue]) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      for document in documents where document["kind"] == "CustomResourceDefinition" {
        group.addTask { try await installCRD(document) }
      }
      try await group.waitForAll()
    }
  }

  private func installCRD(_ document: JSONValue) async throws {
    let kind = TestCluster.customResourceDefinitions
    _ = try await apply(document, kind, fieldManager: "metallb-tests", force: true)
    let name = document[path: ["metadata", "name"]]?.stringValue ?? ""
    _ = try await eventually(
      kind, name, namespace: nil, "CRD \(name) is established", within: .seconds(30)
    ) { object in
      let conditions = object?[path: ["status", "conditions"]]?.arrayValue ?? []
      return conditions.contains { $0["type"] == "Established" && $0["status"] == "True" }
    }
  }

  fileprivate func eventually(
    _ kind: ResourceKind, _ name: String, namespace: String?, _ description: String,
    within limit: Duration, _ condition: @escaping @Sendable (JSONValue?) throws -> Bool
  ) async throws -> JSONValue? {
    let outcome = try await TimeSource.system.withTimeout(limit) {
      try await MatchedObject(
        object: firstState(kind, name, namespace: namespace, where: condition))
    }
    if let outcome { return outcome.object }
    let last = try? await get(kind, name, namespace: namespace)
    throw ConditionTimeoutError(
      description: """
        not within \(limit): \(description.isEmpty ? "\(kind) \(name)" : description)
        \(last?.prettyPrinted() ?? "there is no such object")
        """)
  }

  /// Reads and then watches an object until it satisfies the condition, and returns that version of the object.
  private func firstState(
    _ kind: ResourceKind, _ name: String, namespace: String?,
    where condition: @Sendable (JSONValue?) throws -> Bool
  ) async throws -> JSONValue? {
    let selector = "metadata.name=\(name)"
    while true {
      let list = try await list(
        kind, namespace: namespace, options: ListOptions(fieldSelector: selector))
      let object = list.items.first
      if try condition(object) { return object }
      do {
        let events = try await watch(
          kind, namespace: namespace,
          options: WatchOptions(
            fieldSelector: selector, resourceVersion: list.metadata.resourceVersion))
        watching: for try await event in events {
          switch event {
          case .added(let encoded), .modified(let encoded):
            let object = try encoded.value()
            if try condition(object) { return object }
          case .deleted: if try condition(nil) { return nil }
          case .bookmark: continue
          case .error: break watching
          }
        }
      } catch let error as KubernetesError where error.isTransient {
        // An injected fault may also close this watch.
      }
      try Task.checkCancellation()
    }
  }
}
