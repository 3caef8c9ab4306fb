import BFD
import BFDTransport
import Foundation
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests interoperability with real routers.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct RouterNamespaceTests {
  private static let fastTimers =
    "receive-interval 50\n transmit-interval 50\n detect-multiplier 30"

  @Test func `FRR: the session survives new intervals and recovers after a restart`() async throws {
    try await BFDLink.with { link in
      try await RunningBFDDaemon.with(in: link.node, [try session()]) { node in
        try await Router.withFRR(in: link.router, " peer 192.0.2.1\n  \(Self.fastTimers)") {
          router in
          #expect(await node.nextEvent() == .up)
          try await TestProcess.waitUntil("FRR is up") {
            try await router.runCLICommand("show bfd peers json").contains("\"status\":\"up\"")
          }
          node.daemon.setSessions([
            try session {
              $0.transmitInterval = .milliseconds(400)
              $0.detectMultiplier = 7
            }
          ])
          try await TestProcess.waitUntil("FRR has the intervals") {
            let output = try await router.runCLICommand("show bfd peers json")
            return output.contains("\"remote-transmit-interval\":400")
              && output.contains("\"remote-detect-multiplier\":7")
          }
        }
        #expect(await node.nextEvent() == .down(.detectionTimeExpired))
        try await Router.withFRR(in: link.router, " peer 192.0.2.1") { _ in
          #expect(await node.nextEvent() == .up)
        }
      }
    }
  }

  @Test(arguments: [true, false])
  func `FRR: the session comes up when one end is passive`(isSpeaker: Bool) async throws {
    try await BFDLink.with { link in
      let settings = try session { $0.isPassive = isSpeaker }
      try await RunningBFDDaemon.with(in: link.node, [settings]) { node in
        let mode = isSpeaker ? "" : "\n  passive-mode"
        try await Router.withFRR(in: link.router, " peer 192.0.2.1\(mode)") { _ in
          #expect(await node.nextEvent() == .up)
        }
      }
    }
  }

  @Test func `FRR: both ends send echo packets`() async throws {
    try await BFDLink.with { link in
      // Raise FRR's detect multiplier, because a busy machine can stall either end for three echo intervals (150 ms).
      let settings = try session { $0.isEchoEnabled = true }
      let peer = " peer 192.0.2.1\n  echo-mode\n  detect-multiplier 30"
      try await RunningBFDDaemon.with(in: link.node, [settings]) { node in
        try await Router.withFRR(in: link.router, peer) { router in
          #expect(await node.nextEvent() == .up)
          try await node.waitUntil("echoes return") {
            ($0.first?.counters.echoPacketsReceived ?? 0) > 20
          }
          try await TestProcess.waitUntil("FRR's echoes return") {
            let output = try await router.runCLICommand("show bfd peers counters json")
            let rest = output.split(separator: "\"echo-packet-input\":").dropFirst().first ?? ""
            return (Int(rest.prefix { $0.isNumber }) ?? 0) > 20
          }
          #expect(node.daemon.statuses.first?.counters.downEvents == 0)
          // The router's kernel stops looping back echo packets, while Control packets still arrive.
          try await link.router.run("sh", "-c", "echo 0 > /proc/sys/net/ipv4/ip_forward")
          #expect(await node.nextEvent() == .down(.echoFailed))
        }
      }
    }
  }

  @Test func `FRR: only the router sends echo packets`() async throws {
    try await BFDLink.with { link in
      let peer = " peer 192.0.2.1\n  echo-mode\n  detect-multiplier 30"
      try await RunningBFDDaemon.with(in: link.node, [try session()]) { node in
        try await Router.withFRR(in: link.router, peer) { router in
          #expect(await node.nextEvent() == .up)
          try await TestProcess.waitUntil("FRR's echo packets return") {
            let output = try await router.runCLICommand("show bfd peers counters json")
            let rest = output.split(separator: "\"echo-packet-input\":").dropFirst().first ?? ""
            return (Int(rest.prefix { $0.isNumber }) ?? 0) > 0
          }
          #expect(node.daemon.statuses.first?.counters.echoPacketsSent == 0)
        }
      }
    }
  }

  @Test func `FRR: a multihop session works across a router`() async throws {
    try await BFDLink.with { link in
      try await TestNamespace.with { far in
        try await TestNamespace.connect(
          (link.router, "c0", "02:00:00:00:00:03"), (far[0], "d0", "02:00:00:00:00:04"))
        try await link.router.ip("addr", "add", "198.51.100.2/24", "dev", "c0")
        try await far[0].ip("addr", "add", "198.51.100.1/24", "dev", "d0")
        try await far[0].ip("route", "add", "default", "via", "198.51.100.2")
        try await link.node.ip("route", "add", "default", "via", "192.0.2.2")
        let settings = try session("198.51.100.1", kind: .multihop)
        try await RunningBFDDaemon.with(in: link.node, [settings]) { node in
          try await Router.withFRR(
            in: far[0], " peer 192.0.2.1 multihop local-address 198.51.100.1\n  \(Self.fastTimers)"
          ) { _ in
            #expect(await node.nextEvent() == .up)
            try await link.router.run("sh", "-c", "echo 0 > /proc/sys/net/ipv4/ip_forward")
            #expect(await node.nextEvent() == .down(.detectionTimeExpired))
          }
        }
      }
    }
  }

  @Test func `FRR: AdminDown is sent on shutdown`() async throws {
    try await BFDLink.with { link in
      try await Router.withFRR(in: link.router, " peer 192.0.2.1") { router in
        try await RunningBFDDaemon.with(in: link.node, [try session()]) { node in
          #expect(await node.nextEvent() == .up)
          await node.daemon.shutDown(.adminDown)
        }
        try await TestProcess.waitUntil("FRR to report AdminDown") {
          let output = try await router.runCLICommand("show bfd peers json")
          return output.contains("\"status\":\"down\"")
            && output.contains("\"remote-diagnostic\":\"administratively down\"")
        }
      }
    }
  }

  /// FRR shortens its detection time on the first fast packet and expects the next one on time.
  ///
  /// A stall of either process also causes flaps. A session with half the detection time is up throughout each round
  /// and reveals such a stall, in which case the round is repeated.
  @Test func `FRR: no session flaps in 200 starts`() async throws {
    func fastSession(host: Int, interval: Duration) throws -> SessionSettings {
      try session(local: "192.0.2.\(host)") {
        ($0.transmitInterval, $0.receiveInterval, $0.detectMultiplier) = (interval, interval, 3)
      }
    }
    let hosts = 11...60
    let sessions = try hosts.map { try fastSession(host: $0, interval: .milliseconds(300)) }
    let witness = try fastSession(host: 1, interval: .milliseconds(150))
    let peers =
      hosts.map { " peer 192.0.2.\($0) local-address 192.0.2.2" }
      + [" peer 192.0.2.1 local-address 192.0.2.2\n  receive-interval 150\n  transmit-interval 150"]
    try await BFDLink.with { link in
      for host in hosts { try await link.node.ip("addr", "add", "192.0.2.\(host)/24", "dev", "a0") }
      try await Router.withFRR(in: link.router, peers.joined(separator: "\n")) { _ in
        var flapCounts: [Int] = []
        while flapCounts.count < 4 {
          try Task.checkCancellation()
          try await RunningBFDDaemon.with(in: link.node, [witness]) { node in
            try await node.waitUntil("the witness is up") { $0.first?.state == .up }
            node.daemon.setSessions([witness] + sessions)
            // A late packet would take a session down 0.9 s (three intervals) after it came up.
            try await node.waitUntil("all sessions are up for a while") { states in
              states.count > sessions.count
                && states.allSatisfy {
                  $0.counters.upEvents > 0 && $0.counters.controlPacketsReceived > 12
                }
            }
            let flaps = node.daemon.statuses.filter { $0.counters.downEvents > 0 }.map(\.key)
            if !flaps.contains(witness.key) { flapCounts.append(flaps.count) }
            await node.daemon.shutDown(.adminDown)
          }
        }
        #expect(flapCounts == [0, 0, 0, 0])
      }
    }
  }

  @Test(arguments: ["192.0.2.1", "fd00::1"])
  func `BIRD: the session comes up and detects a crash`(address: String) async throws {
    try await BFDLink.with { link in
      let peer = address.contains(":") ? "fd00::2" : "192.0.2.2"
      try await RunningBFDDaemon.with(in: link.node, [try session(peer)]) { node in
        try await Router.withBIRD(
          in: link.router,
          "interface \"b0\" { interval 50 ms; multiplier 30; };\nneighbor \(address) dev \"b0\";"
        ) { router in
          #expect(await node.nextEvent() == .up)
          try await TestProcess.waitUntil("BIRD is up") {
            try await router.runCLICommand("show bfd sessions").contains("Up")
          }
        }
        #expect(await node.nextEvent() == .down(.detectionTimeExpired))
      }
    }
  }

  /// For iBGP on a shared link, BIRD uses multihop BFD with TTL 64.
  @Test func `BIRD: a single-hop session adopts multihop with TTL 64`() async throws {
    try await BFDLink.with { link in
      try await RunningBFDDaemon.with(in: link.node, [try session()]) { node in
        try await Router.withBIRD(
          in: link.router, "neighbor 192.0.2.1 local 192.0.2.2 multihop yes;"
        ) { _ in
          #expect(await node.nextEvent() == .up)
          #expect(node.daemon.statuses.map(\.kind) == [.multihop])
        }
      }
    }
  }
}
