import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Layer2
import Logging
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

@Suite(.timeLimit(.minutes(2))) struct APIServerOutageTests {
  @Test(
    .enabled(
      if: (processEnvironment()["METALLB_TEST_KUBECONFIG"] ?? "").isEmpty,
      "an external cluster's certificate need not name loopback"))
  func `Needs three connections, keeps announcing while they are down, and then catches up`()
    async throws
  {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let server = fixture.cluster.configuration.server
      try #require(server.hasPrefix("https://localhost:"))
      let serverPort = try #require(Int(server.split(separator: ":")[2]))
      let relay = try await Relay(to: serverPort)
      var configuration = fixture.cluster.configuration
      configuration.server = "https://localhost:\(relay.port)"
      let log = WatchFailureRecorder()
      let logger = Logger(label: "speaker") { _ in log }
      try await fixture.withSpeaker(
        on: fixture.nodes[0], client: APIClient(configuration: configuration), logger: logger
      ) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        try await TestProcess.waitUntil("at most three connections") {
          relay.openConnectionCount <= 3
        }
        let port = relay.port
        await relay.disconnect()
        await log.waitForFailure(of: "services")
        await log.waitForFailure(of: "nodes")
        #expect(speaker.announcer.current.announcedAddresses == [fixture.address: .all])
        #expect(speaker.announcer.current.withdrawalCounts.isEmpty)

        // A change during the outage is picked up afterward.
        try await fixture.client.delete(Service.self, "web", namespace: fixture.namespace)
        let again = try await Relay(port: port, to: serverPort)
        try await speaker.waitUntilAnnouncing([])
        await again.disconnect()
      }
    }
  }
}

/// A log handler that records which watches failed.
private struct WatchFailureRecorder: LogHandler {
  var metadata: Logger.Metadata = [:]
  var logLevel = Logger.Level.debug
  private let failures: AsyncStream<String>
  private let continuation: AsyncStream<String>.Continuation

  init() { (failures, continuation) = AsyncStream.makeStream() }

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    if event.message == "watch failed", let kind = metadata["kind"] {
      continuation.yield("\(kind)")
    }
  }

  /// Waits for a watch of the given kind to fail. Supports one caller at a time.
  func waitForFailure(of kind: String) async {
    for await failed in failures where failed.hasPrefix(kind) { return }
  }
}
