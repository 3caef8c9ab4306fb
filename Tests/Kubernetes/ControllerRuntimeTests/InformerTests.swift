import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import Logging
import ManualTime
import Synchronization
import Testing
import Timekeeping

@testable import ControllerRuntime

private let noOpLogger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

@Suite(.timeLimit(.minutes(3))) struct InformerTests {
  /// Runs the informer while `body` runs.
  private func withRunningInformer<R>(
    _ informer: Informer<R>,
    _ body: @escaping @Sendable (AsyncStream<Change<R>>) async throws -> Void
  ) async throws {
    let (changes, continuation) = AsyncStream.makeStream(of: Change<R>.self)
    informer.onChange { continuation.yield($0) }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await informer.run() }
      try await body(changes)
      group.cancelAll()
    }
  }

  private func makeConfigMap(
    _ name: String, in cluster: TestCluster, labels: [String: String] = [:],
    data: [String: String] = [:]
  ) -> ConfigMap {
    ConfigMap(
      metadata: ObjectMeta(name: name, namespace: cluster.namespace, labels: labels), data: data)
  }

  @Test(.faultInjection, arguments: [false, true])
  func `a local write is not decoded, and an overwritten version is skipped`(hasBacklog: Bool)
    async throws
  {
    try await withTestCluster { cluster in
      let client = cluster.client
      // Let the informer list, but block its watch until both writes have completed.
      let rejection = try cluster.inject(.status(500), ["configmaps"], verbs: ["watch"])
      let informer = Informer<ConfigMap>(
        client: client, namespace: cluster.namespace, labelSelector: "app=x", logger: noOpLogger)
      let written = Mutex<ConfigMap?>(nil)
      informer.skipOwnWrites(
        lastWrite: { _ in written.withLock { $0 } }, hasBacklog: { hasBacklog })
      try await withRunningInformer(informer) { changes in
        try await informer.waitForSync()
        var object = try await client.create(
          makeConfigMap("own", in: cluster, labels: ["app": "x"]))
        object.data = ["k": "2"]
        object = try await client.update(object)
        object.data = ["k": "as the writer has it"]
        written.withLock { [object] in $0 = object }
        _ = rejection.remove()
        var changes = changes.makeAsyncIterator()
        #expect(await changes.next()?.new == object)
        // A later version is decoded normally.
        object.data = ["k": "3"]
        _ = try await client.update(object)
        #expect(await changes.next()?.new?.data == ["k": "3"])
      }
    }
  }

  @Test func `changing the filter delivers only the difference`() async throws {
    try await withTestCluster { cluster in
      for name in ["a", "b", "c"] {
        _ = try await cluster.client.create(makeConfigMap(name, in: cluster, labels: ["app": name]))
      }
      let informer = Informer<ConfigMap>(
        client: cluster.client, namespace: cluster.namespace, logger: noOpLogger)
      informer.setFilter(.labels("app in (a)"))
      try await withRunningInformer(informer) { changes in
        var changes = changes.makeAsyncIterator()
        #expect(await changes.next()?.new?.metadata.name == "a")
        informer.setFilter(.labels("app in (a,b)"))
        #expect(await changes.next()?.new?.metadata.name == "b")
        informer.setFilter(.labels("app in (b)"))
        let removal = await changes.next()
        #expect(removal?.key.name == "a" && removal?.new == nil)
      }
    }
  }

  @Test func `a field selector that the server does not support is dropped`() async throws {
    try await withTestCluster { cluster in
      _ = try await cluster.client.create(makeConfigMap("a", in: cluster, labels: ["app": "x"]))
      let informer = Informer<ConfigMap>(
        client: cluster.client, namespace: cluster.namespace, labelSelector: "app=x",
        logger: noOpLogger
      )
      informer.setFilter(.fields("spec.type=LoadBalancer"))
      try await withRunningInformer(informer) { _ in
        try await informer.waitForSync()
        #expect(informer.store.keys().partial.map(\.name) == ["a"])
      }
    }
  }

  @Test(.faultInjection) func `a relist waits for the jitter, and the store keeps its objects`()
    async throws
  {
    try await withTestCluster { cluster in
      _ = try await cluster.client.create(makeConfigMap("a", in: cluster, labels: ["app": "x"]))
      try cluster.inject(.gone, ["configmaps"], verbs: ["watch"], .init(count: 1))
      let isWaiting = Latch()
      let policy = ListPolicy(isCompressed: true) {
        isWaiting.open()
        return .seconds(1_000_000)
      }
      let informer = Informer<ConfigMap>(
        client: cluster.client, namespace: cluster.namespace, labelSelector: "app=x",
        listPolicy: policy, logger: noOpLogger)
      try await withRunningInformer(informer) { _ in
        try await isWaiting.wait()
        #expect(informer.hasSynced && informer.store.keys().partial.count == 1)
      }
    }
  }

  @Test func `a store tracks changes on the server`() async throws {
    try await withTestCluster { cluster in
      let client = cluster.client
      _ = try await client.create(makeConfigMap("old", in: cluster, labels: ["app": "x"]))
      _ = try await client.create(makeConfigMap("other", in: cluster, labels: ["app": "y"]))
      let informer = Informer<ConfigMap>(
        client: client, namespace: cluster.namespace, labelSelector: "app=x", logger: noOpLogger
      ) { $0.data?["secret"] = nil }
      #expect(!informer.hasSynced)
      try await withRunningInformer(informer) { changes in
        var changes = changes.makeAsyncIterator()
        try await informer.waitForSync()
        #expect(informer.store.keys().partial.map(\.name) == ["old"])
        #expect(await changes.next()?.key.name == "old")

        var new = try await client.create(
          makeConfigMap("new", in: cluster, labels: ["app": "x"], data: ["secret": "s", "k": "1"]))
        let added = await changes.next()
        #expect(added?.old == nil)
        #expect(added?.new?.data == ["k": "1"])
        #expect(informer.store.lookup(new.namespacedName).ifPresent?.data == ["k": "1"])

        new.data = ["k": "2"]
        new = try await client.update(new)
        let changed = await changes.next()
        #expect(changed?.old?.data == ["k": "1"])
        #expect(changed?.new?.data == ["k": "2"])

        // An object that no longer matches the selector is reported as deleted.
        _ = try await client.patch(
          ConfigMap.self, "new", namespace: cluster.namespace,
          .merge(["metadata": ["labels": ["app": "z"]]]))
        let left = await changes.next()
        #expect(left?.key.name == "new" && left?.new == nil)
        try await client.delete(ConfigMap.self, "old", namespace: cluster.namespace)
        let deleted = await changes.next()
        #expect(deleted?.key.name == "old" && deleted?.new == nil)
        #expect(informer.store.keys().ifComplete == [])
      }
    }
  }

  @Test func `the watched kind can differ from the kind of the Swift type`() async throws {
    try await withTestCluster { cluster in
      _ = try await cluster.client.create(makeConfigMap("a", in: cluster, labels: ["app": "x"]))
      let informer = Informer<PartialObject>(
        client: cluster.client, kind: ConfigMap.resource, namespace: cluster.namespace,
        labelSelector: "app", logger: noOpLogger)
      try await withRunningInformer(informer) { _ in
        try await informer.waitForSync()
        #expect(informer.store.list().partial.map(\.metadata.labels) == [["app": "x"]])
      }
    }
  }

  @Test func `an optional kind that does not exist is treated as empty`() async throws {
    try await withTestCluster { cluster in
      let kind = ResourceKind(group: "nosuch.example", version: "v1", kind: "X", plural: "xs")
      let informer = Informer<PartialObject>(
        client: cluster.client, kind: kind, isOptional: true, logger: noOpLogger)
      try await withRunningInformer(informer) { _ in
        try await informer.waitForSync()
        #expect(informer.store.availability == .notInstalled)
        #expect(informer.store.keys().ifComplete == [])
      }
    }
  }

  @Test(arguments: [
    (ready: 200, discovery: 200, served: [String](), isMissing: true),
    (200, 404, [], true), (403, 404, [], true),
    (200, 200, ["configmaps"], false), (500, 404, [], false), (200, 403, [], false),
  ])
  func `a 404 proves absence only if a ready server does not list the kind`(
    row: (ready: Int, discovery: Int, served: [String], isMissing: Bool)
  ) async throws {
    try await ScriptedServer.run { request, response in
      let resources = JSONValue.array(row.served.map { ["name": .string($0)] })
      switch request.target {
      case "/readyz": try await response.send(row.ready, "")
      case "/api/v1": try await response.send(row.discovery, ["resources": resources])
      default: try await response.fail(404, reason: "NotFound")
      }
    } _: { server in
      let client = APIClient(configuration: server.configuration)
      let informer = Informer<ConfigMap>(client: client, isOptional: true, logger: noOpLogger)
      try await withRunningInformer(informer) { _ in
        try await informer.waitForSync()
        #expect(informer.store.lookup(NamespacedName(name: "a")).isAbsent == row.isMissing)
      }
      do {
        _ = try await client.find(ConfigMap.self, "a", namespace: "ns")
        #expect(row.isMissing)
      } catch {
        #expect(!row.isMissing)
      }
    }
  }

  @Test(arguments: [
    ("[-]kms-providers failed", true), ("[-]poststarthook/crd-informer-synced failed", false),
  ])
  func `only the startup checks of a server that is not ready prevent the proof`(
    check: String, isMissing: Bool
  ) async throws {
    try await ScriptedServer.run { request, response in
      guard request.target == "/readyz" else { return try await response.fail(404) }
      try await response.sendHead(500)
      try await response.write("[+]poststarthook/rbac/bootstrap-roles ok\n\(check)\n")
      try await response.end()
    } _: { server in
      let client = APIClient(configuration: server.configuration)
      #expect(await client.isConfirmedMissing(ConfigMap.resource) == isMissing)
    }
  }

  @Test(.faultInjection) func `a forbidden kind that the cluster lacks is not installed`()
    async throws
  {
    try await withTestCluster { cluster in
      try cluster.inject(.status(403), ["xs"])
      let kind = ResourceKind(group: "nosuch.example", version: "v1", kind: "X", plural: "xs")
      let informer = Informer<PartialObject>(
        client: cluster.client, kind: kind, isOptional: true, logger: noOpLogger)
      try await withRunningInformer(informer) { _ in
        try await informer.waitForSync()
        #expect(informer.store.availability == .notInstalled)
      }
    }
  }

  @Test(.faultInjection) func `an empty list after a 403 proves absence and notifies the handlers`()
    async throws
  {
    try await withTestCluster { cluster in
      let fault = try cluster.inject(.status(403), ["configmaps"])
      let informer = Informer<ConfigMap>(
        client: cluster.client, namespace: cluster.namespace, labelSelector: "app=x",
        isOptional: true, logger: noOpLogger)
      let (proofs, continuation) = AsyncStream.makeStream(of: Bool.self)
      informer.onReadabilityChange { [store = informer.store] in
        continuation.yield(store.lookup(NamespacedName(name: "a")).isAbsent)
      }
      try await withRunningInformer(informer) { _ in
        var proofs = proofs.makeAsyncIterator()
        #expect(await proofs.next() == false)
        #expect(informer.hasSynced && informer.readFailures.count == 1)
        _ = fault.remove()
        #expect(await proofs.next() == true)
      }
    }
  }

  @Test(.faultInjection) func `a kind is available again once a forbidden watch has resumed`()
    async throws
  {
    try await withTestCluster { cluster in
      try cluster.inject(.status(403), ["configmaps"], verbs: ["watch"], .init(count: 1))
      let informer = Informer<ConfigMap>(
        client: cluster.client, namespace: cluster.namespace, labelSelector: "app=x",
        listPolicy: ListPolicy(isCompressed: true), logger: noOpLogger)
      try await withRunningInformer(informer) { changes in
        try await informer.waitForSync()
        _ = try await cluster.client.create(makeConfigMap("a", in: cluster, labels: ["app": "x"]))
        var changes = changes.makeAsyncIterator()
        #expect(await changes.next()?.key.name == "a")
        #expect(informer.store.availability == .listed)
      }
    }
  }

  @Test(arguments: [(true, Logger.Level.info), (false, .warning)])
  func `a missing kind is logged as a warning only if it is required`(
    isOptional: Bool, level: Logger.Level
  ) async throws {
    let (levels, continuation) = AsyncStream.makeStream(of: Logger.Level.self)
    let logger = Logger(label: "test") { _ in UnavailableKindLogHandler(levels: continuation) }
    try await ScriptedServer.run { request, response in
      if request.target == "/readyz" { return try await response.send(200, "ok") }
      try await response.fail(404, reason: "NotFound")
    } _: { server in
      let informer = Informer<PartialObject>(
        client: APIClient(configuration: server.configuration), kind: ConfigMap.resource,
        isOptional: isOptional, logger: logger)
      try await withRunningInformer(informer) { _ in
        for await logged in levels {
          #expect(logged == level)
          break
        }
      }
    }
  }

  /// Captures the level at which the informer logs that it cannot read a kind.
  private struct UnavailableKindLogHandler: LogHandler {
    var metadata: Logger.Metadata = [:]
    var logLevel = Logger.Level.info
    let levels: AsyncStream<Logger.Level>.Continuation

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
      get { metadata[key] }
      set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
      if "\(event.message)".contains("retrying periodically") { levels.yield(event.level) }
    }
  }

  @Test func `a broken watch resumes from its last version without losing events`() async throws {
    // The second watch breaks in the middle of a line, and the third delivers the remaining events.
    @Sendable func event(_ type: String, _ name: String, _ version: String) -> String {
      let object = #"{"metadata":{"name":"\#(name)","resourceVersion":"\#(version)"}}"#
      return #"{"type":"\#(type)","object":\#(object)}"# + "\n"
    }
    let versions = Mutex<[String?]>([])
    try await ScriptedServer.run { request, response in
      versions.withLock { $0.append(request.query("resourceVersion")) }
      switch request.number {
      case 0:
        try await response.fail(422, reason: "Invalid")
      case 1:
        try await response.send(
          200,
          [
            "metadata": ["resourceVersion": "5"],
            "items": [["metadata": ["name": "a", "resourceVersion": "1"]]],
          ])
      case 2:
        try await response.sendHead(200)
        try await response.write(event("ADDED", "b", "6") + #"{"type":"ADD"#)
        try await response.disconnect()
      case 3:
        // The version check
        try await response.send(200, ["metadata": ["resourceVersion": "8"], "items": []])
      case 4:
        try await response.sendHead(200)
        try await response.write(event("ADDED", "c", "7") + event("DELETED", "a", "8"))
        try await response.end()
      case 5:
        try await response.sendHead(200)
        let gone = #"{"kind":"Status","code":410,"reason":"Expired"}"#
        try await response.write(#"{"type":"ERROR","object":\#(gone)}"# + "\n")
        try await response.hang()
      case 6:
        // The relist after 410: b was deleted and d was added in the meantime.
        try await response.send(
          200,
          [
            "metadata": ["resourceVersion": "20"],
            "items": [
              ["metadata": ["name": "c", "resourceVersion": "7"]],
              ["metadata": ["name": "d", "resourceVersion": "15"]],
            ],
          ])
      default:
        try await response.sendHead(200)
        try await response.hang()
      }
    } _: { server in
      let clock = ManualClock()
      let informer = Informer<ConfigMap>(
        client: APIClient(configuration: server.configuration),
        time: TimeSource(clock: clock), logger: noOpLogger)
      try await withRunningInformer(informer) { changes in
        var changes = changes.makeAsyncIterator()
        var seen: [String] = []
        for _ in 0..<2 { seen.append(await changes.next()?.shortDescription ?? "") }
        // Wait until the backoff timer has started. By then, the broken watch's timeout has been canceled.
        while clock.deadlines.first.map({ $0 > clock.now.advanced(by: .seconds(1)) }) ?? true {
          await Task.yield()
        }
        clock.advance(by: .seconds(1))
        for _ in 0..<4 { seen.append(await changes.next()?.shortDescription ?? "") }
        #expect(seen == ["+a", "+b", "+c", "-a", "-b", "+d"])
      }
      #expect(versions.withLock { $0 }.prefix(7) == [nil, nil, "5", nil, "6", "8", nil])
    }
  }

  @Test func `an undecodable object keeps its last version and does not block other events`()
    async throws
  {
    try await ScriptedServer.run { request, response in
      if request.query("sendInitialEvents") == nil { return try await response.hang() }
      try await response.sendHead(200)
      let bad = #"{"metadata":{"name":"bad","resourceVersion":"2"},"data":"not a map"}"#
      let lines = [
        #"{"type":"ADDED","object":{"metadata":{"name":"a","resourceVersion":"1"}}}"#,
        #"{"type":"ADDED","object":{"metadata":{"name":"bad","resourceVersion":"1"}}}"#,
        #"{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"1","#
          + #""annotations":{"k8s.io/initial-events-end":"true"}}}}"#,
        #"{"type":"MODIFIED","object":\#(bad)}"#,
        #"{"type":"ADDED","object":{"metadata":{"name":"z","resourceVersion":"3"}}}"#,
      ]
      try await response.write(lines.map { $0 + "\n" }.joined())
      try await response.hang()
    } _: { server in
      let informer = Informer<ConfigMap>(
        client: APIClient(configuration: server.configuration), logger: noOpLogger)
      try await withRunningInformer(informer) { changes in
        for await change in changes where change.key.name == "z" { break }
        #expect(Set(informer.store.keys().partial.map(\.name)) == ["a", "bad", "z"])
        let bad = informer.store.lookup(NamespacedName(name: "bad")).ifPresent
        #expect(bad?.metadata.resourceVersion == "1")
        #expect(informer.store.undecodableObjects.map { $0.reason.prefix(5) } == ["data:"])
      }
    }
  }

  @Test(arguments: [("12", "9"), ("5", nil)])
  func `a silent watch is resumed, unless the server's version has gone back`(
    serverVersion: String, resumedVersion: String?
  ) async throws {
    let clock = ManualClock()
    try await ScriptedServer.run { request, response in
      try await response.sendHead(200)
      guard request.query("watch") != nil else {
        try await response.write(
          #"{"metadata":{"resourceVersion":"\#(serverVersion)"},"items":[]}"#)
        return try await response.end()
      }
      if request.query("sendInitialEvents") != nil {
        try await response.write(
          #"{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"9","#
            + #""annotations":{"k8s.io/initial-events-end":"true"}}}}"# + "\n")
      }
      try await response.hang()
    } _: { server in
      let informer = Informer<ConfigMap>(
        client: APIClient(configuration: server.configuration),
        time: TimeSource(clock: clock), logger: noOpLogger)
      try await withRunningInformer(informer) { _ in
        try await informer.waitForSync()
        await clock.waitForSleepers()
        clock.advance(by: .seconds(75))
        while server.requests.count < 3 { await Task.yield() }
        #expect(server.requests[1].query("limit") == "1")
        #expect(server.requests[2].query("resourceVersion") == resumedVersion)
      }
    }
  }

  @Test(.faultInjection) func `the store relists after its resource version expires`() async throws
  {
    try await withTestCluster { cluster in
      let informer = Informer<ConfigMap>(
        client: cluster.client, namespace: cluster.namespace, labelSelector: "app",
        logger: noOpLogger)
      try await withRunningInformer(informer) { changes in
        var changes = changes.makeAsyncIterator()
        try await informer.waitForSync()
        _ = try await cluster.client.create(makeConfigMap("a", in: cluster, labels: ["app": "x"]))
        #expect(await changes.next()?.key.name == "a")
        try cluster.inject(.gone, ["configmaps"], .init(count: 1))
        try cluster.closeWatches()
        _ = try await cluster.client.create(makeConfigMap("b", in: cluster, labels: ["app": "x"]))
        #expect(await changes.next()?.key.name == "b")
      }
    }
  }
}

extension Change {
  /// `+a` for a new object, `~a` for a changed and `-a` for a deleted one.
  fileprivate var shortDescription: String {
    "\(old == nil ? "+" : new == nil ? "-" : "~")\(key.name)"
  }
}

/// The metadata of an object of any kind.
private struct PartialObject: KubernetesResource {
  static let resource = ResourceKind(version: "v1", kind: "Object", plural: "objects")

  var metadata: ObjectMeta
}
