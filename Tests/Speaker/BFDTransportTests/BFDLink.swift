import BFD
import BFDTransport
import Foundation
import LinuxNetwork
import Logging
import MetricsTestKit
import NamespaceTesting
import NetworkAddresses
import Testing

/// A node and a router with a link between them: `192.0.2.1` and `fd00::1` on `a0`, `192.0.2.2` and `fd00::2` on `b0`.
struct BFDLink {
  let node: TestNamespace
  let router: TestNamespace

  static func with(_ body: (BFDLink) async throws -> Void) async throws {
    try await TestNamespace.with(2) { namespaces in
      let link = BFDLink(node: namespaces[0], router: namespaces[1])
      for namespace in namespaces {
        try await namespace.run(
          "sh", "-c",
          "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad; "
            + "echo 1 > /proc/sys/net/ipv4/ip_forward; "
            + "echo 1 > /proc/sys/net/ipv6/conf/all/forwarding")
      }
      try await TestNamespace.connect(
        (link.node, "a0", "02:00:00:00:00:01"), (link.router, "b0", "02:00:00:00:00:02"))
      for (namespace, interface, host) in [(link.node, "a0", 1), (link.router, "b0", 2)] {
        try await namespace.ip("addr", "add", "192.0.2.\(host)/24", "dev", interface)
        try await namespace.ip("addr", "add", "fd00::\(host)/64", "dev", interface, "nodad")
      }
      try await body(link)
    }
  }
}

/// A running BFD daemon under test.
struct RunningBFDDaemon {
  let daemon: BFDDaemon
  let metrics: TestMetrics

  static func with(
    in namespace: TestNamespace, _ sessions: [SessionSettings],
    portReuseDelay: Duration = .zero, _ body: (RunningBFDDaemon) async throws -> Void
  ) async throws {
    var configuration = BFDDaemon.Configuration()
    configuration.portReuseDelay = portReuseDelay
    configuration.namespace = namespace.networkNamespace
    let metrics = TestMetrics()
    let speaker = try BFDDaemon(
      configuration: configuration,
      logger: Logger(label: "bfd") { _ in SwiftLogNoOpLogHandler() }, metricsFactory: metrics)
    speaker.setSessions(sessions)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await speaker.run() }
      try await body(RunningBFDDaemon(daemon: speaker, metrics: metrics))
      await speaker.shutDown(.silent)
      try await group.waitForAll()
    }
  }

  /// Waits for the next session transition.
  func nextEvent() async -> SessionTransition.Event? {
    for await report in daemon.transitions { return report.event }
    return nil
  }

  /// Polls the session statuses until a condition holds.
  func waitUntil(_ description: String, _ condition: ([SessionStatus]) -> Bool) async throws {
    try await TestProcess.waitUntil(description) { condition(daemon.statuses) }
  }

  /// Returns the value of a session's counter, or nil if the daemon has not created the counter yet.
  func counterValue(_ name: String, peer: String = "192.0.2.2") -> Int64? {
    try? metrics.expectCounter(
      "metallb_bfd_\(name)", [("peer", peer), ("vrf", "default")]
    ).totalValue
  }
}

extension RunningBFDDaemon {
  /// Returns the number of packets that were dropped for the given reason.
  func dropCount(reason: String) -> Int64 {
    // The counter does not exist until the first drop is recorded.
    let counter = try? metrics.expectCounter(
      "metallb_bfd_packets_dropped_total", [("reason", reason)])
    return counter?.totalValue ?? 0
  }
}

/// Returns the settings for a session with `peer`. The intervals default to 100 ms.
///
/// The detection time defaults to 3 s, so that the session stays up if a busy machine stalls one end.
func session(
  _ peer: String = "192.0.2.2", local: String? = nil, interface: String? = nil,
  kind: SessionKind = .singleHop, _ change: (inout SessionSettings) -> Void = { _ in }
) throws -> SessionSettings {
  var settings = SessionSettings(
    SessionKey(
      peer: try #require(IPAddress(peer)), local: local.flatMap { IPAddress($0) },
      interface: interface), kind: kind)
  settings.transmitInterval = .milliseconds(100)
  settings.receiveInterval = .milliseconds(100)
  settings.detectMultiplier = 30
  change(&settings)
  return settings
}

/// The BFD implementation of a real router.
struct Router {
  /// Runs a command in the router's CLI and returns the output.
  let runCLICommand: @Sendable (String) async throws -> String

  /// Runs FRR's `bfdd` while `body` runs. `configuration` is the content of the `bfd` section.
  static func withFRR(
    in namespace: TestNamespace, _ configuration: String,
    _ body: @Sendable @escaping (Router) async throws -> Void
  ) async throws {
    let directory = FileManager.default.temporaryDirectory.appending(
      path: "mlb-frr-\(namespace.name)"
    ).path
    try FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    // The daemons drop privileges to this user.
    try await TestProcess.run("chown", "frr:frr", directory)
    let file = "\(directory)/frr.conf"
    try "bfd\n\(configuration)\n".write(toFile: file, atomically: true, encoding: .utf8)
    let zebra = namespace.frrCommand("zebra", directory: directory) + ["-f", "/dev/null"]
    let bfdd = namespace.frrCommand("bfdd", directory: directory) + ["-f", file]
    let router = Router { query in
      try await namespace.run("vtysh", "--vty_socket", directory, "-c", query)
    }
    try await TestProcess.run(zebra) {
      try await TestProcess.waitUntil("zebra") {
        FileManager.default.fileExists(atPath: "\(directory)/zserv.api")
      }
      try await TestProcess.run(bfdd) {
        try await TestProcess.waitUntil("bfdd") {
          try await router.runCLICommand("show bfd peers json").contains("[")
        }
        try await body(router)
      }
    }
  }

  /// Runs BIRD while `body` runs. `configuration` is the content of the `protocol bfd` block.
  static func withBIRD(
    in namespace: TestNamespace, _ configuration: String,
    _ body: @Sendable @escaping (Router) async throws -> Void
  ) async throws {
    let directory = FileManager.default.temporaryDirectory.appending(
      path: "mlb-bird-\(namespace.name)"
    ).path
    try FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let file = "\(directory)/bird.conf"
    try "router id 192.0.2.2;\nprotocol device {}\nprotocol bfd {\n\(configuration)\n}\n".write(
      toFile: file, atomically: true, encoding: .utf8)
    let socket = "\(directory)/bird.ctl"
    let router = Router { query in
      try await namespace.run("birdc", "-s", socket, query)
    }
    try await TestProcess.run([
      "ip", "netns", "exec", namespace.name, "bird", "-f", "-c", file, "-s", socket,
    ]) {
      try await TestProcess.waitUntil("BIRD") {
        try await router.runCLICommand("show status").contains("up and running")
      }
      try await body(router)
    }
  }
}
