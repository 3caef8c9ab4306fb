package import FRR
internal import FoundationEssentials
internal import KubernetesAPI

/// The file that the reloader uses to report FRR's session states to the speaker. The speaker cannot query FRR
/// directly, because its container has neither FRR's sockets nor FRR's binaries.
package struct FRRSessionStateFile: Sendable {
  /// The maximum interval between writes, in seconds. A much older file means that the reloader has stopped.
  private static let maximumWriteInterval: Int64 = 5

  private let path: String
  private let bgpd: DaemonSocket
  private let bfdd: DaemonSocket
  /// The configuration file that FRR's daemons read when they start.
  private let startupFile: String
  private var lastWrite: (text: String, time: Int64)?
  private var deadlockWorkaround = BFDDeadlockWorkaround()
  /// Whether the running FRR version needs `BFDDeadlockWorkaround`, or nil until the version is known.
  private var needsDeadlockWorkaround: Bool?

  /// - Parameters:
  ///   - directory: The directory that the speaker and the reloader share.
  ///   - startupFile: The file with FRR's configuration.
  ///   - sockets: The directory that contains the daemons' sockets.
  package init(
    directory: String, startupFile: String = "/etc/frr/frr.conf", sockets: String = "/var/run/frr"
  ) {
    self.startupFile = startupFile
    path = "\(directory)/.sessions"
    bgpd = DaemonSocket("bgpd", in: sockets)
    bfdd = DaemonSocket("bfdd", in: sockets)
  }

  /// Queries FRR and updates the file. Called by the reloader.
  ///
  /// - Parameter now: The current time in seconds since the Unix epoch.
  package mutating func refresh(now: Int64) async throws {
    // FRR may run without bfdd.
    let bfdOutput = (try? await bfdd.run(["enable", FRRSessions.bfdCommand])) ?? ""
    let sessions = try await FRRSessions(
      bgp: bgpd.run(["enable", FRRSessions.bgpCommand]), bfd: bfdOutput, bfdCounters: "")
    let states = sessions.states
    try await resolveBFDDeadlocks(states, now: now)
    let text = try JSONValue(encoding: states).jsonText
    if let lastWrite, lastWrite.text == text, now - lastWrite.time < Self.maximumWriteInterval {
      return
    }
    try Data(text.utf8).write(to: URL(filePath: path), options: .atomic)
    lastWrite = (text, now)
  }

  private mutating func resolveBFDDeadlocks(_ states: [FRRSessionState], now: Int64) async throws {
    if needsDeadlockWorkaround == nil {
      needsDeadlockWorkaround = BFDDeadlockWorkaround.isNeeded(
        forVersion: try await bgpd.run(["enable", "show version"]))
    }
    guard needsDeadlockWorkaround == true,
      let text = try? String(contentsOf: URL(filePath: startupFile), encoding: .utf8)
    else { return }
    for commands in deadlockWorkaround.commands(forConfiguration: text, sessions: states, now: now)
    {
      try await bgpd.run(["enable", "configure terminal"] + commands)
    }
  }

  /// Returns the reloader's latest report, or nil if it is stale or missing. Called by the speaker.
  package static func read(
    from directory: String, now: Int64
  ) -> [FRRSessionState]? {
    let path = "\(directory)/.sessions"
    guard let time = FileStamp(path)?.modificationSeconds,
      now - Int64(time) <= 3 * maximumWriteInterval,
      let text = try? String(contentsOf: URL(filePath: path), encoding: .utf8)
    else { return nil }
    return try? JSONValue(parsing: text).decode([FRRSessionState].self)
  }
}
