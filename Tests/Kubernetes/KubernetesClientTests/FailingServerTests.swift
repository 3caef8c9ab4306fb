import KubernetesAPI
import KubernetesTesting
import ManualTime
import Synchronization
import Testing
import Timekeeping

@testable import KubernetesClient

/// Tests the client against an overloaded, broken or hostile server.
@Suite(.timeLimit(.minutes(3))) struct FailingServerTests {
  private struct UnexpectedSuccessError: Error {}
  private let kind = ConfigMap.resource

  private func makeClient(
    for server: ScriptedServer, time: TimeSource = .system,
    credentials: ClientConfiguration.Credentials = .none
  ) -> APIClient {
    var configuration = server.configuration
    configuration.credentials = credentials
    return APIClient(configuration: configuration, userAgent: "test", time: time)
  }

  private func captureError(
    _ body: () async throws -> some Any
  ) async throws -> KubernetesError {
    do {
      _ = try await body()
    } catch let error as KubernetesError {
      return error
    }
    throw UnexpectedSuccessError()
  }

  @Test(arguments: [false, true])
  func `only persistent 401s count as authentication failure`(isWatch: Bool) async throws {
    let clock = ManualClock()
    try await ScriptedServer.run { request, response in
      try await response.fail(Int(request.query("labelSelector") ?? "") ?? 500)
    } _: { server in
      let client = makeClient(for: server, time: TimeSource(clock: clock))
      let steps: [(status: Int, hasFailed: Bool)] = [
        (401, false), (401, false), (403, false), (401, false), (502, false), (401, true),
        (502, true), (404, false),
      ]
      for (index, step) in steps.enumerated() {
        let selector = "\(step.status)"
        if isWatch {
          _ = try? await client.watch(kind, options: WatchOptions(labelSelector: selector))
        } else {
          _ = try? await client.list(kind, options: ListOptions(labelSelector: selector))
        }
        #expect((client.authenticationFailure != nil) == step.hasFailed, "step \(index)")
        clock.advance(by: .seconds(20))
      }
    }
  }

  @Test(arguments: [429, 503]) func `a request is retried after the Retry-After delay`(
    code: Int
  ) async throws {
    let clock = ManualClock()
    try await ScriptedServer.run { request, response in
      if request.number < 2 {
        try await response.fail(code, headers: ["Retry-After": "3"])
      } else {
        try await response.send(200, ["kind": "ConfigMap"])
      }
    } _: { server in
      let client = makeClient(for: server, time: TimeSource(clock: clock))
      async let response = client.get(kind, "a", namespace: "ns")
      for _ in 0..<2 {
        // Wait until both the request timeout and the retry delay are sleeping on the clock.
        await clock.waitForSleepers(2)
        clock.advance(by: .seconds(3))
      }
      let kind = try await response["kind"]
      #expect(kind == "ConfigMap")
      #expect(server.requests.count == 3)
    }
  }

  @Test(arguments: [APIRequest.Method.get, .post, .put, .patch, .delete])
  func `every verb waits for Retry-After after a 429`(method: APIRequest.Method) async throws {
    let clock = ManualClock()
    let times = Mutex<[Duration]>([])
    try await ScriptedServer.run { request, response in
      times.withLock { $0.append(clock.now - clock.start) }
      guard request.number < 5 else { return try await response.send(200) }
      try await response.fail(429, headers: ["Retry-After": "2"])
    } _: { server in
      let client = makeClient(for: server, time: TimeSource(clock: clock))
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await client.send(APIRequest(method, "/")) }
        group.addTask {
          while !Task.isCancelled {
            let due = clock.now + .seconds(2)
            if clock.deadlines.contains(due) { clock.advance(to: due) }
            await Task.yield()
          }
        }
        try await group.next()
        group.cancelAll()
      }
      #expect(times.withLock { $0 } == (0...5).map { .seconds(2 * $0) })
    }
  }

  @Test func `a Retry-After beyond the timeout is returned to the caller`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.fail(
        429, reason: "TooManyRequests", message: "busy", headers: ["Retry-After": "31"])
    } _: { server in
      let error = try await captureError {
        try await makeClient(for: server).get(kind, "a", namespace: "ns")
      }
      #expect(error.failure == .tooManyRequests)
      #expect(error.retryAfter == .seconds(31))
      #expect(error.isTransient)
      #expect(server.requests.count == 1)
    }
  }

  @Test func `the number of retries is limited`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.fail(503, headers: ["Retry-After": "0"])
    } _: { server in
      let error = try await captureError {
        try await makeClient(for: server).get(kind, "a", namespace: "ns")
      }
      #expect(error.failure == .serverError)
      #expect(server.requests.count == APIClient.maximumAttempts)
    }
  }

  @Test func `non-idempotent requests are not retried`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.fail(503, headers: ["Retry-After": "0"])
    } _: { server in
      let client = makeClient(for: server)
      let object: JSONValue = ["metadata": ["name": "a", "namespace": "ns"]]
      _ = try await captureError { try await client.create(object, kind) }
      _ = try await captureError {
        try await client.patch(kind, "a", namespace: "ns", .json([]))
      }
      #expect(server.requests.map(\.method) == ["POST", "PATCH"])
      _ = try await captureError { try await client.update(object, kind) }
      _ = try await captureError {
        try await client.apply(object, kind, fieldManager: "test")
      }
      #expect(server.requests.count == 2 + 2 * APIClient.maximumAttempts)
    }
  }

  @Test func `an error without Retry-After is not retried`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.fail(500, reason: "InternalError", message: "boom")
    } _: { server in
      let error = try await captureError {
        try await makeClient(for: server).get(kind, "a", namespace: "ns")
      }
      #expect(error.failure == .serverError)
      #expect(error.message == "boom")
      #expect(server.requests.count == 1)
    }
  }

  @Test(.timeLimit(.minutes(3))) func `an initializing cache causes a quick retry`() async throws {
    try await ScriptedServer.run { request, response in
      guard request.number == 0 else { return try await response.send(200) }
      try await response.fail(
        429, reason: "TooManyRequests", message: "storage is (re)initializing",
        headers: ["Retry-After": "300"])
    } _: { server in
      _ = try await APIClient(configuration: server.configuration).withTimeout(.seconds(600))
        .getJSON("/")
      #expect(server.requests.count == 2)
    }
  }

  @Test func `401 renews the credentials and retries once`() async throws {
    let directory = try TemporaryDirectory()
    defer { directory.remove() }
    let path = try directory.write("token", "old\n")
    try await ScriptedServer.run { request, response in
      if request.headers["Authorization"] == "Bearer new" {
        try await response.send(200, ["kind": "ConfigMap"])
      } else {
        try await response.fail(401, reason: "Unauthorized")
      }
    } _: { server in
      let client = makeClient(for: server, credentials: .tokenFile(path))
      let error = try await captureError { try await client.get(kind, "a", namespace: "ns") }
      #expect(error.failure == .unauthorized)
      #expect(server.requests.count == 2)
      try directory.write("token", "new\n")
      _ = try await client.get(kind, "a", namespace: "ns")
      #expect(
        server.requests.map { $0.headers["Authorization"] } == [
          "Bearer old", "Bearer old", "Bearer old", "Bearer new",
        ])
    }
  }

  @Test func `a request to an unresponsive server times out`() async throws {
    let clock = ManualClock()
    try await ScriptedServer.run { _, response in
      try await response.hang()
    } _: { server in
      let client = makeClient(for: server, time: TimeSource(clock: clock)).withTimeout(.seconds(4))
      async let error = captureError { try await client.get(kind, "a", namespace: "ns") }
      await clock.waitForSleepers()
      #expect(clock.deadlines == [clock.start.advanced(by: .seconds(4))])
      clock.advance(by: .seconds(4))
      let timeout = try await error
      #expect(timeout.isTimeout)
      #expect(timeout.description.hasPrefix("GET /api/v1/namespaces/ns/configmaps/a: "))
      #expect(timeout.description.contains("4.0 seconds"))
    }
  }

  @Test func `the timeout also applies to a stalled response body`() async throws {
    let clock = ManualClock()
    try await ScriptedServer.run { _, response in
      try await response.sendHead(200)
      try await response.write("{\"kind\":")
      try await response.hang()
    } _: { server in
      let client = makeClient(for: server, time: TimeSource(clock: clock))
      async let error = captureError { try await client.get(kind, "a", namespace: "ns") }
      await clock.waitForSleepers()
      clock.advance(by: .seconds(30))
      let timeout = try await error
      #expect(timeout.isTimeout)
    }
  }

  @Test func `a broken or refused connection is reported as a connection error`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.sendHead(200, headers: ["Content-Length": "100"])
      try await response.write("{\"kind\":")
      try await response.disconnect()
    } _: { server in
      let error = try await captureError {
        try await makeClient(for: server).get(kind, "a", namespace: "ns")
      }
      #expect(error.failure == .connection)
      #expect(error.isTransient)
    }
    // Nothing listens on this port.
    let unreachableClient = APIClient(
      configuration: ClientConfiguration(server: "http://127.0.0.1:1"))
    let refused = try await captureError {
      try await unreachableClient.get(kind, "a", namespace: "ns")
    }
    #expect(refused.failure == .connection)
  }

  @Test func `only reads are retried when the server closes the connection`() async throws {
    try await ScriptedServer.run { request, response in
      if request.number == 1 {
        try await response.send(200)
      } else {
        try await response.disconnect()
      }
    } _: { server in
      let client = makeClient(for: server)
      _ = try await client.get(kind, "a", namespace: "ns")
      let object: JSONValue = ["metadata": ["name": "a", "namespace": "ns"]]
      _ = try await captureError { try await client.create(object, kind) }
      _ = try await captureError { try await client.update(object, kind) }
      #expect(server.requests.map(\.method) == ["GET", "GET", "POST", "PUT"])
      let error = try await captureError { try await client.get(kind, "a", namespace: "ns") }
      #expect(error.failure == .connection)
      #expect(server.requests.count == 4 + APIClient.maximumConnectionAttempts)
    }
  }

  @Test(arguments: ["", "<html>", "{\"kind\":", "[1,2"]) func `a non-JSON body is rejected`(
    body: String
  ) async throws {
    try await ScriptedServer.run { _, response in
      try await response.sendHead(200)
      try await response.write(body)
      try await response.end()
    } _: { server in
      let error = try await captureError {
        try await makeClient(for: server).get(kind, "a", namespace: "ns")
      }
      #expect(error.failure == .malformedResponse)
      #expect(!error.isTransient)
    }
  }

  @Test func `an error page from a proxy becomes an error with its status code`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.sendHead(502)
      try await response.write("<html>Bad Gateway</html>")
      try await response.end()
    } _: { server in
      let error = try await captureError {
        try await makeClient(for: server).get(kind, "a", namespace: "ns")
      }
      #expect(error.failure == .serverError)
      #expect(error.code == 502 && error.status == nil)
    }
  }

  @Test func `an object that does not match the schema is a malformed response`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.send(200, ["metadata": ["name": ["not": "a string"]]])
    } _: { server in
      let error = try await captureError {
        try await makeClient(for: server).get(ConfigMap.self, "a", namespace: "ns")
      }
      #expect(error.failure == .malformedResponse)
    }
  }

  @Test func `a list that expires between pages is refetched without pagination`() async throws {
    try await ScriptedServer.run { request, response in
      let item = { (name: String) -> JSONValue in ["metadata": ["name": .string(name)]] }
      switch (request.query("limit"), request.query("continue")) {
      case ("500", nil):
        try await response.send(
          200, ["metadata": ["continue": "next", "resourceVersion": "5"], "items": [item("a")]])
      case ("500", "next"): try await response.fail(410, reason: "Expired")
      default:
        try await response.send(
          200, ["metadata": ["resourceVersion": "7"], "items": [item("a"), item("b")]])
      }
    } _: { server in
      let list = try await makeClient(for: server).list(ConfigMap.self, namespace: "ns")
      #expect(list.items.map(\.metadata.name) == ["a", "b"])
      #expect(list.metadata.resourceVersion == "7")
      #expect(server.requests.count == 3)
    }
  }

  @Test func `a canceled request throws CancellationError`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.hang()
    } _: { server in
      let client = makeClient(for: server)
      await withTaskGroup(of: Bool.self) { group in
        group.addTask {
          do {
            _ = try await client.get(ConfigMap.resource, "a", namespace: "ns")
            return false
          } catch {
            return error is CancellationError
          }
        }
        while server.requests.isEmpty { await Task.yield() }
        group.cancelAll()
        #expect(await group.next() == true)
      }
    }
  }

  // MARK: Watches

  private func collectWatchEvents(_ client: APIClient) async throws -> [WatchEvent] {
    var events: [WatchEvent] = []
    for try await event in try await client.watch(kind, namespace: "ns") { events.append(event) }
    return events
  }

  @Test func `watch events can be split across chunks at any byte`() async throws {
    let line = #"{"type":"ADDED","object":{"metadata":{"name":"ä"}}}"# + "\n"
    let text = line + line + "\n" + line
    try await ScriptedServer.run { _, response in
      try await response.sendHead(200)
      var rest = Array(text.utf8)[...]
      while let byte = rest.popFirst() {
        // Send one byte per chunk, which also splits multibyte characters.
        try await response.write(bytes: [byte])
      }
      try await response.end()
    } _: { server in
      let object: JSONValue = ["metadata": ["name": "ä"]]
      let added = try await collectWatchEvents(makeClient(for: server)).map { event -> JSONValue in
        guard case .added(let object) = event else { return .null }
        return try object.value()
      }
      #expect(added == [object, object, object])
    }
  }

  @Test(arguments: [
    "garbage\n", "{\"type\":\"ADDED\"}\n", "{\"type\":\"PUSHED\",\"object\":{}}\n",
    "{\"type\":\"BOOKMARK\",\"object\":{}}\n", "[]\n",
  ])
  func `a line that is not a valid event terminates the watch`(line: String) async throws {
    try await ScriptedServer.run { _, response in
      try await response.sendHead(200)
      try await response.write(line)
      try await response.hang()
    } _: { server in
      let error = try await captureError { try await collectWatchEvents(makeClient(for: server)) }
      #expect(error.failure == .malformedResponse)
    }
  }

  @Test func `a disconnect in the middle of a line is a connection error`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.sendHead(200)
      try await response.write("{\"type\":\"ADDED\",")
      try await response.disconnect()
    } _: { server in
      let error = try await captureError { try await collectWatchEvents(makeClient(for: server)) }
      #expect(error.failure == .connection)
    }
  }

  @Test func `a rejected watch throws an error with its status`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.fail(
        429, reason: "TooManyRequests", message: "later", headers: ["Retry-After": "2"])
    } _: { server in
      let error = try await captureError { try await collectWatchEvents(makeClient(for: server)) }
      #expect(error.failure == .tooManyRequests)
      #expect(error.retryAfter == .seconds(2))
      #expect(error.message == "later")
    }
  }

  @Test func `no secret appears in an error`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.fail(401, reason: "Unauthorized", message: "Unauthorized")
    } _: { server in
      let client = makeClient(for: server, credentials: .token(SecretBytes("s3cret")))
      let error = try await captureError { try await client.get(kind, "a", namespace: "ns") }
      #expect(server.requests.first?.headers["Authorization"] == "Bearer s3cret")
      var dump = ""
      Swift.dump(error, to: &dump)
      #expect(!"\(error) \(String(reflecting: error)) \(dump)".contains("s3cret"))
    }
  }
}
