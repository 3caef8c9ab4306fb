package import ClusterModel
import ConfigurationWatch
import ErrorText
package import KubernetesAPI
package import KubernetesClient
import Synchronization
package import Timekeeping

/// Reads each kind of object independently. If a request is forbidden, fails or hangs, the failure is recorded and the
/// command continues.
package final class ClusterReader: Sendable {
  /// The timeout for a single request, unless the user specifies another.
  static let defaultTimeout = Duration.seconds(5)
  private static let minimumTimeout = Duration.milliseconds(200)

  private let baseClient: APIClient
  private let time: TimeSource
  /// The deadline for all requests combined. After it passes, each further request gets only a very short timeout.
  /// It is measured on a clock that stops while the user signs in.
  private let overallDeadline: ContinuousClock.Instant
  private let state = Mutex(State())

  private struct State {
    var readIssues = ReadIssues()
    var unreadableKinds: Set<ResourceKind> = []
    var failedKinds: [ResourceKind: String] = [:]
    var undecodableObjects: [UndecodableObject] = []
    /// The kinds whose request timed out. They are not read again.
    var timeoutErrorsByKind: [ResourceKind: KubernetesError] = [:]
    /// Whether the server has responded to any request, even with an error.
    var hasServerResponded = false
  }

  package init(client: APIClient, time: TimeSource = .system) {
    baseClient = client.withTimeout(client.specifiedTimeout ?? Self.defaultTimeout)
    self.time = time
    overallDeadline = time.now - client.timeSpentSigningIn + baseClient.requestTimeout * 3
  }

  /// A client whose request timeout respects the overall deadline.
  package var client: APIClient {
    let remaining = overallDeadline - (time.now - baseClient.timeSpentSigningIn)
    return baseClient.withTimeout(
      min(baseClient.requestTimeout, max(Self.minimumTimeout, remaining)))
  }

  package var readIssues: ReadIssues { state.withLock(\.readIssues) }
  /// The resource kinds that the command needs but could not read.
  var unreadableKinds: Set<ResourceKind> { state.withLock(\.unreadableKinds) }
  /// The error for each kind that could not be read for reasons other than RBAC. Granting a role would not help.
  package var failedKinds: [ResourceKind: String] { state.withLock(\.failedKinds) }

  /// The objects that the command needs but could not decode.
  var undecodableObjects: [UndecodableObject] { state.withLock(\.undecodableObjects) }

  /// - Throws: `InspectionError` if any kind that the command needs could not be read.
  package func requireEverythingRead() throws(InspectionError) {
    guard let kind = unreadableKinds.min(by: { $0.plural < $1.plural }) else { return }
    let failure = failedKinds[kind].map { ReadFailureReason.failed(reason: $0) } ?? .forbidden
    throw InspectionError(failure.message(kind.plural))
  }

  /// Fails fast if the API server is unresponsive, because further requests would also hang.
  ///
  /// - Throws: The first timeout error, if the server has not responded to any request.
  package func throwIfServerUnresponsive() throws {
    let timeout = state.withLock {
      $0.hasServerResponded ? nil : $0.timeoutErrorsByKind.values.first
    }
    if let timeout { throw timeout }
  }

  /// Lists all objects of a kind.
  ///
  /// - Parameter reportsFailure: Whether to report to the user that the kind cannot be read.
  /// - Throws: An error if the API server is unreachable or rejects the user's credentials.
  package func list<R: KubernetesResource>(
    _ type: R.Type = R.self, in namespace: String? = nil, options: ListOptions = ListOptions(),
    reportsFailure: Bool = true
  ) async throws -> ReadResult<[R]> {
    try await readList(R.resource, in: namespace, reportsFailure: reportsFailure) {
      try await client.listSeparately(R.self, namespace: namespace, options: options)
    }
  }

  /// Lists the objects of any kind as JSON.
  func list(
    _ kind: ResourceKind, in namespace: String? = nil, options: ListOptions = ListOptions(),
    reportsFailure: Bool = true
  ) async throws -> ReadResult<[JSONValue]> {
    try await read(kind, in: namespace, reportsFailure: reportsFailure) {
      try await client.list(kind, namespace: namespace, options: options).items
    }
  }

  /// Reads a list whose objects are decoded separately.
  func readList<Object: Sendable>(
    _ kind: ResourceKind, in namespace: String?, reportsFailure: Bool = true,
    _ body: () async throws -> (objects: [Object], undecodable: [UndecodableObject])
  ) async throws -> ReadResult<[Object]> {
    var failures: [ReadFailure] = []
    let result = try await read(kind, in: namespace, reportsFailure: reportsFailure) {
      let (objects, undecodable) = try await body()
      failures = undecodable.map { .undecodable($0) }
      return objects
    }
    guard let first = failures.first else { return result }
    for failure in failures where reportsFailure { record(failure, in: namespace) }
    return .partial(result.items, reason: first.description)
  }

  /// Reads one object. The value is nil if no object has this name.
  package func find<R: KubernetesResource>(
    _ type: R.Type = R.self, _ name: String, in namespace: String? = nil,
    reportsFailure: Bool = true
  ) async throws -> ReadResult<R?> {
    try await read(R.resource, in: namespace, reportsFailure: reportsFailure) {
      try await client.find(R.self, name, namespace: namespace)
    }
  }

  func read<Value: Sendable>(
    _ kind: ResourceKind, in namespace: String?, reportsFailure: Bool = true,
    _ body: () async throws -> Value
  ) async throws -> ReadResult<Value> {
    if let error = state.withLock({ $0.timeoutErrorsByKind[kind] }) {
      if reportsFailure { record(.rejected(kind, error), in: namespace) }
      return .failed(reason: error.summary)
    }
    do {
      let value = try await body()
      state.withLock { $0.hasServerResponded = true }
      return .found(value)
    } catch let error as KubernetesError where !error.affectsAllRequests {
      state.withLock { state in
        if error.isTimeout {
          state.timeoutErrorsByKind[kind] = error
        } else {
          state.hasServerResponded = true
        }
      }
      if await client.provesEmpty(error, of: kind) { return .notServed }
      if !error.isRBACDenied { state.withLock { $0.failedKinds[kind] = error.summary } }
      if reportsFailure { record(.rejected(kind, error), in: namespace) }
      return error.isRBACDenied ? .forbidden : .failed(reason: error.summary)
    }
  }

  /// Updates the issues that are listed at the end of a command's output.
  func updateReadIssues(_ change: (inout ReadIssues) -> Void) {
    state.withLock { change(&$0.readIssues) }
  }

  /// Records a kind or an object that could not be read.
  func record(_ failure: ReadFailure, in namespace: String?) {
    let kind = failure.kind
    let resource = kind.plural + (namespace.map { " in \($0)" } ?? "")
    state.withLock { state in
      state.unreadableKinds.insert(kind)
      switch failure {
      case .rejected(_, let error) where error.isRBACDenied:
        state.readIssues.forbiddenResources.insert(resource)
      case .rejected, .notListed:
        let reason = failure.requestError?.summary ?? failure.description
        state.failedKinds[kind] = reason
        state.readIssues.failedRequests.insert("\(resource): \(reason)")
      case .undecodable(let object):
        state.failedKinds[kind] = failure.description
        state.undecodableObjects.append(object)
        state.readIssues.undecodableObjects.insert(failure.description)
      }
    }
  }

  /// If a request was forbidden, looks up the user's name for the suggested role binding. API servers before Kubernetes
  /// 1.28 do not report the name.
  ///
  /// - Parameter isQueryForbidden: Whether the user is not allowed to query speakers.
  func lookUpUserIfForbidden(isQueryForbidden: Bool = false) async {
    let readIssues = readIssues
    guard readIssues.user == nil,
      isQueryForbidden || !readIssues.forbiddenResources.isEmpty
        || readIssues.forbiddenQueryNamespace != nil
    else { return }
    let review: JSONValue = [
      "apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview",
    ]
    let response = try? await client.send(
      APIRequest(.post, "/apis/authentication.k8s.io/v1/selfsubjectreviews", json: review))
    let name = response?[path: ["status", "userInfo", "username"]]?.stringValue
    updateReadIssues { $0.user = name }
  }
}

extension KubernetesError {
  /// The server's error message. Falls back to the HTTP status.
  var summary: String {
    message.isEmpty ? code.map { "HTTP status \($0)" } ?? "\(failure)" : message
  }
}
