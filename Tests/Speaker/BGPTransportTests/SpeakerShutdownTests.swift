import BGP
import BGPTransport
import Foundation
import InMemoryLogging
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests what a router does with the routes when the speaker shuts down.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct SpeakerShutdownTests {
  private static let prefix = "203.0.113.1/32"

  /// Monitors the kernel routes in a namespace while `body` runs, and returns the changes.
  private func recordRouteChanges(
    in namespace: TestNamespace, _ body: @Sendable @escaping () async throws -> Void
  ) async throws -> String {
    let file = FileManager.default.temporaryDirectory.appending(
      path: "monitor-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: file) }
    try Data().write(to: file)
    let command = "exec ip monitor route > \(file.path)"
    // Events arrive in order, so all earlier changes are in the file once the marker is.
    @Sendable func waitForMarker(_ marker: String) async throws {
      try await TestProcess.waitUntil("the monitor to report \(marker)") {
        try await namespace.run(
          "sh", "-c", "ip route add \(marker) dev lo && ip route del \(marker)")
        return try String(contentsOf: file, encoding: .utf8).contains(marker)
      }
    }
    try await TestProcess.run(["ip", "netns", "exec", namespace.name, "sh", "-c", command]) {
      try await waitForMarker("192.0.2.8")
      try await body()
      try await waitForMarker("192.0.2.9")
    }
    return try String(contentsOf: file, encoding: .utf8)
  }

  @Test(arguments: [Router.Implementation.bird, .frr])
  func `The router's kernel keeps the route during a speaker restart`(
    implementation: Router.Implementation
  )
    async throws
  {
    let router = Router(implementation: implementation)
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        let settings = try RouterLink.peerSettings(for: router)
        let routes = [try RouterLink.route(Self.prefix)]
        let changes = try await recordRouteChanges(in: link.router) {
          try await link.runSpeaker([settings], routes: routes) { speaker in
            try await router.waitForRoute(Self.prefix, in: link.router)
            try await TestProcess.waitUntil("a kernel route") {
              try await link.router.ip("route", "show", Self.prefix).contains("10.99.0.1")
            }
            await speaker.shutDown(.restart, within: .seconds(2))
          }
          try await TestProcess.waitUntil("the router to close the connection") {
            try await link.routerConnectionCount() == 0
          }
          try await link.runSpeaker([settings], routes: routes) { speaker in
            try await speaker.waitForPeer("a new session") { $0.state == .established }
            // The router purges stale routes when it processes End-of-RIB.
            try await link.waitUntilRouterCatchesUp(with: speaker, marker: "203.0.113.2/32")
            try await router.waitForRoute(Self.prefix, in: link.router)
          }
        }
        #expect(!changes.contains("Deleted 203.0.113.1"))
      }
    }
  }

  @Test(arguments: Router.Implementation.allCases)
  func `A permanent shutdown removes the route and the router accepts a new session`(
    implementation: Router.Implementation
  ) async throws {
    let router = Router(implementation: implementation)
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        let settings = try RouterLink.peerSettings(for: router)
        let routes = [try RouterLink.route(Self.prefix)]
        try await link.runSpeaker([settings], routes: routes) { speaker in
          try await router.waitForRoute(Self.prefix, in: link.router)
          await speaker.shutDown(.withdraw, within: .seconds(2))
          if implementation != .exabgp {
            try await router.waitForWithdrawal(Self.prefix, in: link.router)
          }
        }
        try await link.runSpeaker([settings], routes: routes) { speaker in
          // GoBGP waits five seconds after a session closes.
          try await speaker.waitForPeer("a new session", within: .seconds(15)) {
            $0.state == .established
          }
        }
      }
    }
  }

  @Test func `Draining lowers the route's preference and then withdraws it`() async throws {
    let router = Router(implementation: .frr)
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        let routes = [try RouterLink.route(Self.prefix)]
        try await link.runSpeaker([RouterLink.peerSettings(for: router)], routes: routes) {
          speaker in
          try await router.waitForRoute(Self.prefix, in: link.router)
          async let end: Void = speaker.shutDown(.drain, within: .seconds(10))
          try await router.waitForRoute(
            Self.prefix, ["64512 64512", "graceful-shutdown", "localpref 0"], in: link.router)
          await end
          try await router.waitForWithdrawal(Self.prefix, in: link.router)
        }
      }
    }
  }

  @Test func `A second speaker on the node waits for the first speaker to exit`() async throws {
    let router = Router(implementation: .bird)
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        let settings = try RouterLink.peerSettings(for: router)
        try await link.runSpeaker([settings], routes: [try RouterLink.route(Self.prefix)]) {
          first in
          try await first.waitForPeer("a session") { $0.state == .established }
          let log = InMemoryLogHandler()
          let second = Task {
            try await link.runSpeaker(
              [settings], routes: [try RouterLink.route(Self.prefix)], log: log
            ) {
              second in
              try await second.waitForPeer("the second session") { $0.state == .established }
            }
          }
          // The second speaker's first log entry reports that it is waiting for the lock.
          try await TestProcess.waitUntil("the second speaker to start") { !log.entries.isEmpty }
          try await link.waitUntilRouterCatchesUp(with: first, marker: "203.0.113.2/32")
          #expect(log.entries.count == 1, "\(log.entries)")
          #expect(try await link.routerConnectionCount() == 1)
          #expect(first.peers.map(\.sessionCount) == [1])
          #expect(first.peers.map(\.state) == [.established])
          await first.shutDown(.restart, within: .seconds(1))
          return second
        }.value
      }
    }
  }
}
