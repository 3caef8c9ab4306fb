import ErrorText
package import KubernetesAPI
package import KubernetesClient
import Synchronization
package import Timekeeping

/// The result of reading the objects of one kind.
package enum Source<Value: Sendable>: Sendable {
  case found(Value)
  /// The server does not serve the kind, as in older or upstream installations.
  case lacking
  /// The user is not allowed to read the kind.
  case forbidden
  /// The request timed out or failed.
  case unanswered

  package var value: Value? { if case .found(let value) = self { value } else { nil } }
  package var isUnreadable: Bool {
    switch self {
    case .found, .lacking: false
    case .forbidden, .unanswered: true
    }
  }
}

extension Source where Value: RangeReplaceableCollection {
  /// Empty if nothing could be read.
  package var items: Value { value ?? Value() }
}

/// The reason why objects could not be read, as shown in messages.
package enum ReadFailure: String, Sendable {
  case forbidden = "permission denied"
  case failed = "the API request failed"

  /// Returns the message for objects that could not be read, such as `cannot read nodes: permission denied`.
  package func message(_ objects: String) -> String { "cannot read \(objects): \(rawValue)" }
}

/// Reads each kind of object independently. If a request is forbidden, fails or hangs, the failure is recorded and the
/// command continues.
package final class SourceReader: Sendable {
  /// The timeout for a single request.
  private static let requestTimeout = Duration.seconds(5)
  /// The timeout for all requests combined. After it expires, each further request gets only a very short timeout.
  private static let totalTimeout = Duration.seconds(15)
  private static let moment = Duration.milliseconds(200)

  private let server: APIClient
  private let time: TimeSource
  private let deadline: ContinuousClock.Instant
  private let notes = Mutex(Notes())

  private struct Notes {
    var unreadable = Unreadable()
    var missing: Set<ResourceKind> = []
    var unanswered: Set<ResourceKind> = []
    /// The kinds whose request timed out. They are not read again.
    var hanging: [ResourceKind: KubernetesError] = [:]
    /// Whether the server has responded to any request, even with an error.
    var hasAnswered = false
  }

  /// What a command could not read.
  package struct Unreadable: Sendable, Hashable {
    /// The forbidden kinds, for example `nodes` or `ipaddresspools in metallb-system`.
    package var forbidden: Set<String> = []
    /// The kinds whose request failed and the speakers that did not respond, with the reason.
    package var failed: Set<String> = []
    /// MetalLB's namespace, if the user is not allowed to query the speakers.
    package var mayNotAskIn: String?
    /// The namespaces of other installations.
    package var otherInstallations: [String] = []
    /// The user's name, if granting a role would help. Nil if the server does not report the name.
    package var user: String?

    package init() {}

    package var isEmpty: Bool { forbidden.isEmpty && failed.isEmpty }
  }

  package init(client: APIClient, time: TimeSource = .system) {
    server = client
    self.time = time
    deadline = time.now.advanced(by: Self.totalTimeout)
  }

  /// A client whose request timeout respects the overall deadline.
  package var client: APIClient {
    server.timeout(min(Self.requestTimeout, max(Self.moment, time.now.duration(to: deadline))))
  }

  package var unreadable: Unreadable { notes.withLock(\.unreadable) }
  /// The kinds that could not be read although the command needs them.
  package var missing: Set<ResourceKind> { notes.withLock(\.missing) }
  /// The kinds for which the server did not respond. Granting a role would not help with these.
  package var unanswered: Set<ResourceKind> { notes.withLock(\.unanswered) }

  /// - Throws: The first timeout error if no request has received a response so far, because all further requests would
  ///   hang as well.
  package func checkServer() throws {
    let silence = notes.withLock { $0.hasAnswered ? nil : $0.hanging.values.first }
    if let silence { throw silence }
  }

  /// Lists all objects of a kind.
  ///
  /// - Parameter isNoted: Whether to report to the user that the kind cannot be read.
  /// - Throws: An error if the API server is unreachable or rejects the user's credentials.
  package func list<R: KubernetesResource>(
    _ type: R.Type = R.self, in namespace: String? = nil, options: ListOptions = ListOptions(),
    isNoted: Bool = true
  ) async throws -> Source<[R]> {
    try await read(R.resource, in: namespace, isNoted: isNoted) {
      try await client.list(R.self, namespace: namespace, options: options).items
    }
  }

  /// Reads one object. The value is nil if no object has this name.
  package func find<R: KubernetesResource>(
    _ type: R.Type = R.self, _ name: String, in namespace: String? = nil, isNoted: Bool = true
  ) async throws -> Source<R?> {
    try await read(R.resource, in: namespace, isNoted: isNoted) {
      try await client.find(R.self, name, namespace: namespace)
    }
  }

  package func read<Value: Sendable>(
    _ kind: ResourceKind, in namespace: String?, isNoted: Bool = true,
    _ body: () async throws -> Value
  ) async throws -> Source<Value> {
    if let error = notes.withLock({ $0.hanging[kind] }) {
      if isNoted { note(kind, in: namespace, error) }
      return .unanswered
    }
    do {
      let value = try await body()
      notes.withLock { $0.hasAnswered = true }
      return .found(value)
    } catch let error as KubernetesError where !error.concernsAllRequests {
      notes.withLock { notes in
        if error.isTimeout { notes.hanging[kind] = error } else { notes.hasAnswered = true }
      }
      if error.isNotFound { return .lacking }
      if !error.isMissingRight { notes.withLock { _ = $0.unanswered.insert(kind) } }
      if isNoted { note(kind, in: namespace, error) }
      return error.isMissingRight ? .forbidden : .unanswered
    }
  }

  /// Updates the notes that are printed at the end of a command's output.
  package func note(_ change: (inout Unreadable) -> Void) {
    notes.withLock { change(&$0.unreadable) }
  }

  /// Records a kind that could not be read.
  package func note(_ kind: ResourceKind, in namespace: String?, _ error: KubernetesError) {
    let place = namespace.map { " in \($0)" } ?? ""
    notes.withLock { notes in
      notes.missing.insert(kind)
      if error.isMissingRight {
        notes.unreadable.forbidden.insert(kind.plural + place)
      } else {
        notes.unanswered.insert(kind)
        notes.unreadable.failed.insert("\(kind.plural)\(place): \(error.words)")
      }
    }
  }

  /// Looks up the user's name if granting a role would help. API servers before Kubernetes 1.28 do not report it.
  ///
  /// - Parameter mayNotAsk: Whether the user is not allowed to query speakers.
  func identifyUser(mayNotAsk: Bool = false) async {
    let unreadable = unreadable
    guard unreadable.user == nil,
      mayNotAsk || !unreadable.forbidden.isEmpty || unreadable.mayNotAskIn != nil
    else { return }
    let review: JSONValue = [
      "apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview",
    ]
    let answer = try? await client.send(
      APIRequest(.post, "/apis/authentication.k8s.io/v1/selfsubjectreviews", json: review))
    let name = answer?[path: ["status", "userInfo", "username"]]?.stringValue
    note { $0.user = name }
  }
}

extension KubernetesError {
  /// A description of the error: the server's message, or otherwise its HTTP status.
  var words: String {
    message.isEmpty ? code.map { "HTTP status \($0)" } ?? "\(failure)" : message
  }
}
