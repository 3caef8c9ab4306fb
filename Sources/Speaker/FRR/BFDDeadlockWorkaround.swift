import MetalLBAPI

/// Works around a deadlock between BGP and BFD in FRR 10.2 and 10.3.
///
/// These releases delay a BGP session until BFD is up. However, a router that accepts dynamic neighbors from a
/// range does not start BFD until the BGP session starts. The workaround is to disable BFD until BGP is up:
///
/// ```
///            path down for 5 s                session up, or after 10 s
/// waiting ─────────────────────▶ BFD disabled ───────────────────────────▶ waiting
/// ```
package struct BFDDeadlockWorkaround: Sendable {
  static let disableDelaySeconds: Int64 = 5
  static let connectTimeoutSeconds: Int64 = 10

  private enum Phase {
    case waiting(since: Int64)
    case bfdDisabled(since: Int64)
  }

  /// The phase of each session, keyed by VRF and neighbor name.
  private var phases: [[String]: Phase] = [:]

  package init() {}

  /// Returns whether the given FRR release is affected by the deadlock.
  ///
  /// - Parameter version: The output of `show version`: `FRRouting 10.3 (worker-1) on Linux…`.
  package static func isNeeded(forVersion version: String) -> Bool {
    let number = FRROutput.version(in: version)
    return ["10.2", "10.3"].contains { number == $0 || number.hasPrefix("\($0).") }
  }

  /// Returns the next batches of commands for bgpd. Send each batch over a separate connection.
  ///
  /// - Parameters:
  ///   - text: FRR's current configuration.
  ///   - now: The current time in seconds.
  package mutating func commands(
    forConfiguration text: String, sessions: [FRRSessionState], now: Int64
  ) -> [[String]] {
    let sessionsByKey = Dictionary(sessions.map { ([$0.vrf, $0.neighbor], $0) }) { first, _ in first
    }
    var next: [[String]: Phase] = [:]
    var commands: [[String]] = []
    for neighbor in Self.bfdNeighbors(in: text) {
      let key = [neighbor.vrf, neighbor.name]
      guard let session = sessionsByKey[key] else { continue }
      let isUp = session.state == .established
      let phase = phases[key] ?? .waiting(since: now)
      switch phase {
      case .bfdDisabled(let since) where isUp || now - since >= Self.connectTimeoutSeconds:
        commands.append([neighbor.routerLine] + neighbor.bfdLines + ["end"])
        next[key] = .waiting(since: now)
      case .waiting where isUp || session.isPathUp == true: next[key] = .waiting(since: now)
      case .waiting(let since) where now - since >= Self.disableDelaySeconds:
        let vrf = neighbor.vrf.isEmpty ? "" : "vrf \(neighbor.vrf) "
        commands.append([
          neighbor.routerLine, "no neighbor \(neighbor.name) bfd", "end",
          "clear bgp \(vrf)\(neighbor.name)",
        ])
        next[key] = .bfdDisabled(since: now)
      case .bfdDisabled, .waiting: next[key] = phase
      }
    }
    phases = next
    return commands
  }

  private struct Neighbor {
    var routerLine: String
    var vrf: String
    var name: String
    /// The configuration lines that enable BFD for the neighbor.
    var bfdLines: [String] = []
  }

  /// Returns the neighbors that have BFD enabled.
  private static func bfdNeighbors(in text: String) -> [Neighbor] {
    var neighbors: [Neighbor] = []
    var router = ""
    for line in text.split(separator: "\n") {
      let words = line.words
      if words.first == "router" { router = String(line) }
      guard words.count > 2, words[0] == "neighbor", words[2] == "bfd" else { continue }
      if neighbors.last?.name != words[1] || neighbors.last?.routerLine != router {
        let parts = router.split(separator: " ")
        let vrf = parts.count > 4 ? String(parts[4]) : ""
        neighbors.append(Neighbor(routerLine: router, vrf: vrf, name: words[1]))
      }
      neighbors[neighbors.count - 1].bfdLines.append(words.joined(separator: " "))
    }
    return neighbors
  }
}
