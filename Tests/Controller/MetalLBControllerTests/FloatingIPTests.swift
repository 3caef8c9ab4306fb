import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Synchronization
import Testing

@testable import MetalLBController
@testable import MetalLBAPI

/// A fake endpoint that records calls and returns the scripted responses in order, then accepts all further calls.
private final class RecordingEndpoint: FloatingIPClient {
  private let state: Mutex<(responses: [FloatingIPResponse], calls: [FloatingIPRequest])>
  private let stream = AsyncStream<FloatingIPRequest>.makeStream()

  init(_ responses: [FloatingIPResponse] = []) { state = Mutex((responses, [])) }

  var calls: [FloatingIPRequest] { state.withLock { $0.calls } }

  func send(_ call: FloatingIPRequest, to target: FloatingIPTarget) async -> FloatingIPResponse {
    defer { stream.continuation.yield(call) }
    return state.withLock { state in
      state.calls.append(call)
      return state.responses.isEmpty ? .accepted : state.responses.removeFirst()
    }
  }

  /// Waits for the next unconsumed call that matches `condition`. Concurrent callers are not supported.
  func nextCall(where condition: (FloatingIPRequest) -> Bool = { _ in true }) async
    -> FloatingIPRequest?
  {
    for await call in stream.stream where condition(call) { return call }
    return nil
  }
}

@Suite(.timeLimit(.minutes(2))) struct FloatingIPTests {
  private static let address = "203.0.113.7"

  private static func entry(
    _ node: String, _ number: Int64, _ state: L2Advertisement.FloatingIPState,
    after previous: String? = nil
  ) -> L2Advertisement.FloatingIP {
    .init(address: address, node: node, previousNode: previous, number: number, state: state)
  }

  struct Row: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var lastStatus: L2Advertisement.FloatingIP?
    var owner: String?
    var expectedStep: FloatingIPStep
  }

  @Test(arguments: [
    Row(testDescription: "no owner", owner: nil, expectedStep: .done),
    Row(
      testDescription: "the first owner", owner: "a",
      expectedStep: .call(entry("a", 1000, "Calling"))),
    Row(
      testDescription: "already accepted", lastStatus: entry("a", 5, "Accepted"), owner: "a",
      expectedStep: .done),
    Row(
      testDescription: "an unconfirmed call is repeated",
      lastStatus: entry("a", 5, "Calling"),
      owner: "a", expectedStep: .call(entry("a", 5, "Calling"))),
    Row(
      testDescription: "the owner changes", lastStatus: entry("a", 5, "Accepted"), owner: "b",
      expectedStep: .call(entry("b", 1000, "Calling", after: "a"))),
    Row(
      testDescription: "the clock moved backward", lastStatus: entry("a", 7000, "Accepted"),
      owner: "b",
      expectedStep: .call(entry("b", 7001, "Calling", after: "a"))),
    Row(
      testDescription: "a new owner supersedes a pending call",
      lastStatus: entry("b", 5, "Calling", after: "a"), owner: "c",
      expectedStep: .call(entry("c", 1000, "Calling", after: "a"))),
  ])
  func `Calls the endpoint until it accepts the current owner`(row: Row) {
    #expect(
      FloatingIPStep(row.lastStatus, address: Self.address, owner: row.owner, milliseconds: 1000)
        == row.expectedStep)
  }

  @Test func `A call that is rejected as outdated is retried with a higher number`() {
    let entry = Self.entry("a", 5, "Calling")
    #expect(entry.applying(.outdated(last: 9)).number == 10)
    #expect(entry.applying(.outdated(last: nil)).number == 6)
    let largest = entry.applying(.outdated(last: .max))
    #expect(
      FloatingIPStep(largest, address: Self.address, owner: "b", milliseconds: 1000)
        == .call(Self.entry("b", .max, "Calling")))
    #expect(
      HTTPFloatingIPClient.parseResponse(statusCode: 409, body: Array(#"{"number": 9}"#.utf8))
        == .outdated(last: 9))
    #expect(HTTPFloatingIPClient.parseResponse(statusCode: 302, body: []) == .failed(status: 302))
  }

  // MARK: The controller

  private func createLayer2Status(
    _ service: String, from node: String, in harness: ControllerHarness
  ) async throws -> ServiceL2Status {
    let namespace = harness.cluster.namespace
    var object = try await harness.client.create(
      ServiceL2Status(metadata: ObjectMeta(generateName: "l2-", namespace: namespace)))
    object.status = ServiceL2Status.Status(
      node: node, serviceName: service, serviceNamespace: namespace)
    return try await harness.client.updateStatus(object)
  }

  private func createPoolWithHook(secretName: String? = nil, in harness: ControllerHarness)
    async throws
  {
    let (client, namespace) = (harness.client, harness.cluster.namespace)
    try await harness.createPool("gold", ["\(Self.address)/32"])
    var spec = L2Advertisement.Spec()
    spec.extensions = .init()
    spec.extensions?.floatingIPHook = .init(url: "https://cloud.example/", secretName: secretName)
    _ = try await client.create(
      L2Advertisement(metadata: ObjectMeta(name: "gold", namespace: namespace), spec: spec))
  }

  @Test(.needsExclusiveCluster)
  func `An address does not move back to an old owner while the new owner's status is undecodable`()
    async throws
  {
    let kind = ServiceL2Status.resource
    try await withHarness(
      loosening: ["status", "interfaces"], of: kind, nodes: ["node1", "node2"]
    ) { harness in
      let namespace = harness.cluster.namespace
      try await createPoolWithHook(in: harness)
      _ = try await createLayer2Status("web", from: "node1", in: harness)
      // Creation times have a resolution of one second.
      try await Task.sleep(for: .seconds(1))
      var owner = try await createLayer2Status("web", from: "node2", in: harness)
      owner.metadata.labels = [
        StatusLabel.serviceName: "web", StatusLabel.serviceNamespace: namespace,
      ]
      let name = try await harness.client.update(owner).metadata.name
      @Sendable func setInterfaces(_ value: JSONValue) async throws {
        _ = try await harness.client.patch(
          kind, name, namespace: namespace, .merge(["status": ["interfaces": value]]),
          subresource: "status")
      }
      try await setInterfaces(7)
      let endpoint = RecordingEndpoint()
      try await harness.withController(endpoint: endpoint) {
        try await harness.createService("web")
        _ = try await harness.waitForEvent("IPAllocated", on: "web")
        try await harness.cluster.eventually(IPAddressPool.self, "gold") {
          $0?.status?.assignedIPv4 == 1
        }
        try await setInterfaces(.null)
        #expect(await endpoint.nextCall()?.node == "node2")
      }
    }
  }

  @Test func `Retries continue when another Service stops sharing the address`() async throws {
    try await withHarness(nodes: ["node1", "node2"]) { harness in
      try await createPoolWithHook(in: harness)
      let endpoint = RecordingEndpoint(Array(repeating: .failed("500"), count: 4))
      try await harness.withController(endpoint: endpoint) {
        for (name, port) in [("web", 80), ("mail", 25)] {
          try await harness.createService(name) {
            $0.metadata.annotations["metallb.io/allow-shared-ip"] = "key"
            $0.spec?.ports = [.init(port: port)]
          }
          try await harness.waitForService(name, toHave: [Self.address])
        }
        for name in ["web", "mail"] {
          _ = try await createLayer2Status(name, from: "node1", in: harness)
          _ = await endpoint.nextCall()
        }
        try await harness.client.delete(
          KubernetesAPI.Service.self, "mail", namespace: harness.cluster.namespace)
        try await harness.cluster.eventually(L2Advertisement.self, "gold", within: .seconds(60)) {
          $0?.status?.extensions?.floatingIPs?.first?.state == "Accepted"
        }
      }
    }
  }

  @Test func `Failed calls are retried, and the final call names the current owner`()
    async throws
  {
    try await withHarness(nodes: ["node1", "node2"]) { harness in
      let client = harness.client
      try await createPoolWithHook(in: harness)
      let endpoint = RecordingEndpoint([.failed("500")])
      try await harness.withController(endpoint: endpoint) {
        try await harness.createService("web")
        try await harness.waitForService("web", toHave: [Self.address])
        // Another load balancer uses the same address on a different network.
        var unmanaged = try await harness.createService("foreign") {
          $0.spec?.loadBalancerClass = "example.com/other"
        }
        unmanaged.status = .init(loadBalancer: .init(ingress: [.init(ip: Self.address)]))
        _ = try await client.updateStatus(unmanaged)
        let first = try await createLayer2Status("web", from: "node1", in: harness)
        let rejected = await endpoint.nextCall()
        #expect(rejected?.node == "node1" && rejected?.previousNode == nil)
        // The same call is retried.
        #expect(await endpoint.nextCall() == rejected)
        _ = try await createLayer2Status("web", from: "node2", in: harness)
        try await client.delete(first)
        let moved = await endpoint.nextCall { $0.node == "node2" }
        #expect(moved?.previousNode == "node1")
        #expect(moved?.number ?? 0 > rejected?.number ?? 0)
        let stored = try await harness.cluster.eventually(
          L2Advertisement.self, "gold", "the endpoint accepted", within: .seconds(20)
        ) { $0?.status?.extensions?.floatingIPs?.first?.state == "Accepted" }
        #expect(stored?.status?.extensions?.floatingIPs?.map(\.node) == ["node2"])
        _ = try await harness.waitForEvent("FloatingIPMoved", on: "web")
      }
      #expect(endpoint.calls.last?.node == "node2")
      let reasons = try await harness.events(on: "web").map(\.reason)
      #expect(reasons.contains("FloatingIPMoved") && reasons.contains("FloatingIPFailed"))
    }
  }

  @Test(arguments: [false, true])
  func `A released address that is reused on the same node is moved again`(restarts: Bool)
    async throws
  {
    try await withHarness(nodes: ["node1"]) { harness in
      let namespace = harness.cluster.namespace
      try await createPoolWithHook(in: harness)
      let endpoint = RecordingEndpoint()
      @Sendable func serve(_ name: String) async throws {
        try await harness.createService(name)
        try await harness.waitForService(name, toHave: [Self.address])
        // A status about a node that does not exist is ignored, although it is the newest.
        for node in ["node1", "unknown"] {
          _ = try await createLayer2Status(name, from: node, in: harness)
        }
        _ = try await harness.waitForEvent("FloatingIPMoved", on: name)
        try await harness.client.delete(KubernetesAPI.Service.self, name, namespace: namespace)
      }
      for names in restarts ? [["first"], ["second"]] : [["first", "second"]] {
        try await harness.withController(endpoint: endpoint) {
          for name in names { try await serve(name) }
        }
      }
      #expect(endpoint.calls.map(\.node) == ["node1", "node1"])
      #expect(Set(endpoint.calls.map(\.number)).count == 2)
    }
  }

  @Test func `A Secret is sent only if it has the hook's type and URL`() async throws {
    try await withHarness(nodes: ["node1"]) { harness in
      let (client, namespace) = (harness.client, harness.cluster.namespace)
      let metadata = ObjectMeta(name: "hook", namespace: namespace)
      let values = ["url": "https://cloud.example/\n", "Authorization": "Bearer secret"]
      _ = try await client.create(Secret(metadata: metadata, stringData: values))
      try await createPoolWithHook(secretName: "hook", in: harness)
      let endpoint = RecordingEndpoint()
      try await harness.withController(endpoint: endpoint) {
        try await harness.createService("web")
        _ = try await createLayer2Status("web", from: "node1", in: harness)
        _ = try await harness.waitForEvent("FloatingIPFailed", on: "web")
        #expect(endpoint.calls.isEmpty)
        try await client.delete(Secret.self, "hook", namespace: namespace)
        let secret = try await client.create(
          Secret(metadata: metadata, type: "metallb.io/floating-ip-hook", stringData: values))
        #expect(await endpoint.nextCall()?.node == "node1")
        #expect(
          FloatingIPTarget(url: "https://cloud.example/", secret: secret)?.headers
            == ["Authorization": "Bearer secret"])
        for url in ["https://other.example/", "https://cloud.example/other"] {
          #expect(FloatingIPTarget(url: url, secret: secret) == nil)
        }
      }
    }
  }

  // MARK: The sample receiver

  @Test(.needsInstalledPrograms)
  func `The sample receiver accepts calls over HTTPS and rejects outdated ones`() async throws {
    let directory = FileManager.default.temporaryDirectory.appending(path: "receiver-\(UUID())")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let samples = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "../../../samples/floating-ip").standardizedFileURL
    // The bundle has an intermediate CA, and the server presents another one below it.
    let certificates = """
      new() { name=$1; shift; openssl req -x509 -newkey ed25519 -nodes -subj /CN=$name -keyout $name.key -out $name.crt "$@"; }
      new root
      new ca -CA root.crt -CAkey root.key
      new sub -CA ca.crt -CAkey ca.key
      new tls -CA sub.crt -CAkey sub.key -addext subjectAltName=IP:127.0.0.1
      cat sub.crt >>tls.crt
      """
    try run(["sh", "-ec", certificates], in: directory)
    try Data("secret\n".utf8).write(to: directory.appending(path: "token"))
    let output = Pipe()
    let receiver = Process()
    receiver.executableURL = URL(filePath: "/usr/bin/env")
    receiver.currentDirectoryURL = directory
    receiver.arguments = [
      "python3", samples.appending(path: "receiver.py").path, "--cert", "tls.crt", "--key",
      "tls.key", "--host", "127.0.0.1", "--port", "0", "--token-file", "token", "--", "sh", "-c",
      "test $NODE != broken && echo $ADDRESS $NODE $PROVIDER_ID $PREVIOUS_NODE >> moves",
    ]
    receiver.standardOutput = output
    receiver.standardError = FileHandle.nullDevice
    try receiver.run()
    defer {
      // Use SIGKILL because the process may have inherited a signal mask that blocks SIGTERM.
      kill(receiver.processIdentifier, SIGKILL)
      receiver.waitUntilExit()
    }
    let line = String(decoding: output.fileHandleForReading.availableData, as: UTF8.self)
    let port = try #require(line.split(separator: " ").last?.trimmingCharacters(in: .newlines))
    var target = FloatingIPTarget(
      url: "https://127.0.0.1:\(port)/", headers: ["Authorization": "Bearer secret"],
      caBundle: try String(contentsOf: directory.appending(path: "ca.crt"), encoding: .utf8))
    let endpoint = HTTPFloatingIPClient()
    var call = FloatingIPRequest(
      address: Self.address, node: "a", providerID: "cloud://1", previousNode: nil, number: 5)
    #expect(await endpoint.send(call, to: target) == .accepted)
    // Repeating the call has no effect.
    #expect(await endpoint.send(call, to: target) == .accepted)
    (call.node, call.previousNode, call.number) = ("b", "a", 6)
    #expect(await endpoint.send(call, to: target) == .accepted)
    call.number = 4
    #expect(await endpoint.send(call, to: target) == .outdated(last: 6))
    (call.node, call.number) = ("broken", 7)
    #expect(await endpoint.send(call, to: target) == .failed(status: 502))
    target.headers = [:]
    #expect(await endpoint.send(call, to: target) == .failed(status: 401))
    var misnamed = target
    misnamed.url = "https://localhost:\(port)/"
    let mismatch = """
      the server's certificate does not match localhost: it is valid for 127.0.0.1; use a listed name for the server, \
      or add this name to the certificate
      """
    #expect(await endpoint.send(call, to: misnamed) == .failed(mismatch))
    target.caBundle = nil
    let cause = #"the CA certificate "sub" is signed by an unknown authority, "ca""#
    #expect(await endpoint.send(call, to: target) == .failed(cause))
    let moves = try String(contentsOf: directory.appending(path: "moves"), encoding: .utf8)
    #expect(moves == "\(Self.address) a cloud://1\n\(Self.address) b cloud://1 a\n")
  }

  private func run(_ arguments: [String], in directory: URL) throws {
    let process = Process()
    process.executableURL = URL(filePath: "/usr/bin/env")
    process.currentDirectoryURL = directory
    process.arguments = arguments
    process.standardError = FileHandle.nullDevice
    try process.run()
    process.waitUntilExit()
    try #require(process.terminationStatus == 0)
  }
}

extension FloatingIPResponse {
  /// The result of a call that the endpoint rejects with an HTTP status.
  fileprivate static func failed(status: Int) -> Self {
    .failed("the hook endpoint returned HTTP status \(status)")
  }
}
