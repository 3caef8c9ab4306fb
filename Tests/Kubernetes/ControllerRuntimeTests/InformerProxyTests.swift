import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Logging
import Synchronization
import Testing
import Timekeeping

@testable import ControllerRuntime

/// Tests informers behind proxies that limit URL length or corrupt responses.
@Suite(.timeLimit(.minutes(3))) struct InformerProxyTests {
  private static let longFilter = String(repeating: "x", count: 300)

  /// Responds to a list request with one object, and keeps a watch open.
  private static func serveList(
    _ request: ScriptedServer.Request, _ response: ScriptedServer.Response
  ) async throws {
    guard request.query("watch") == nil else { return try await response.hang() }
    let item: JSONValue = ["metadata": ["name": "a", "resourceVersion": "1"]]
    try await response.send(200, ["metadata": ["resourceVersion": "1"], "items": [item]])
  }

  /// Returns a valid, empty list in gzip format, padded with spaces to just over the client's limit of 64 MiB.
  private static func oversizedList() throws -> [UInt8] {
    let (process, output) = (Process(), Pipe())
    process.executableURL = URL(filePath: "/bin/sh")
    process.arguments = [
      "-c", #"{ printf '{"items":[]'; head -c 65M /dev/zero | tr '\0' ' '; echo '}'; } | gzip"#,
    ]
    process.standardOutput = output
    try process.run()
    return Array(try output.fileHandleForReading.readToEnd() ?? Data())
  }

  private func makeInformer(_ server: ScriptedServer, filter: String? = nil) -> Informer<ConfigMap>
  {
    let informer = Informer<ConfigMap>(
      client: APIClient(configuration: server.configuration),
      listPolicy: ListPolicy(isCompressed: true),
      logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    informer.setFilter(filter.map { .labels($0) })
    return informer
  }

  /// Runs the informer until its store has synced and `body` has returned.
  private func runUntilSynced(
    _ informer: Informer<ConfigMap>, then body: () async throws -> Void = {}
  ) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await informer.run() }
      try await informer.waitForSync()
      try await body()
      group.cancelAll()
    }
  }

  @Test func `a long filter is not sent again after a proxy rejects its URL`() async throws {
    try await ScriptedServer.run { request, response in
      if request.target.count > 200 { return try await response.fail(414) }
      try await Self.serveList(request, response)
    } _: { server in
      let informer = makeInformer(server, filter: Self.longFilter)
      try await runUntilSynced(informer) { informer.setFilter(.labels(Self.longFilter + "y")) }
      #expect(informer.store.keys().partial.count == 1)
      #expect(server.requests.count { $0.query("labelSelector") != nil } == 1)
    }
  }

  @Test
  func `a new filter is listed from the watch cache, and a failed list is retried without it`()
    async throws
  {
    let isListed = Latch()
    try await ScriptedServer.run { request, response in
      if request.query("resourceVersionMatch") != nil { return try await response.fail(410) }
      if request.query("labelSelector") == "b" { isListed.open() }
      try await Self.serveList(request, response)
    } _: { server in
      let informer = makeInformer(server, filter: "a")
      try await runUntilSynced(informer) {
        informer.setFilter(.labels("b"))
        try await isListed.wait()
      }
      let lists = server.requests.filter { $0.query("watch") == nil }
      #expect(lists.map { $0.query("resourceVersion") } == [nil, "1", nil])
      #expect(lists.map { $0.query("limit") } == ["500", nil, "500"])
    }
  }

  @Test(arguments: [true, false])
  func `connection resets drop a long filter only while the server is reachable`(isReachable: Bool)
    async throws
  {
    let resets = Atomic(0)
    try await ScriptedServer.run { request, response in
      let isOutage = !isReachable && resets.load(ordering: .relaxed) < 8
      if isOutage || isReachable && request.target.count > 200 {
        resets.add(1, ordering: .relaxed)
        return try await response.disconnect()
      }
      try await Self.serveList(request, response)
    } _: { server in
      try await runUntilSynced(makeInformer(server, filter: Self.longFilter))
      let lastList = server.requests.last { $0.target.contains("configmaps") }
      #expect((lastList?.query("labelSelector") == nil) == isReachable)
    }
  }

  @Test(arguments: [false, true])
  func `a list whose compressed response is truncated or too large is repeated without compression`(
    isTooLarge: Bool
  ) async throws {
    // The header of a gzip member (RFC 1952 §2.3), without data.
    let body = isTooLarge ? try Self.oversizedList() : [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3]
    try await ScriptedServer.run { request, response in
      guard
        request.headers.contains(where: {
          $0.key.lowercased() == "accept-encoding" && $0.value == "gzip"
        })
      else { return try await Self.serveList(request, response) }
      try await response.sendHead(200, headers: ["Content-Encoding": "gzip"])
      try await response.write(bytes: body)
      try await response.end()
    } _: { server in
      let informer = makeInformer(server)
      try await runUntilSynced(informer)
      #expect(
        informer.store.keys().partial.count == 1
          && server.requests.count { $0.query("watch") == nil } == 2)
    }
  }
}
