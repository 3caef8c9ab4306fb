import FoundationEssentials
import Logging
import Timekeeping

/// Waits for kube-proxy to start on this node after a boot.
///
/// The speaker and kube-proxy start at the same time, and the node drops client packets until kube-proxy's rules exist.
/// A speaker takes over addresses when it joins, so a node that rejoins too early would lose every request until
/// kube-proxy is ready.
///
/// The wait applies during the first 5 minutes after a boot. It times out after 30 seconds, because a replacement for
/// kube-proxy may never open the port. Once the port is open, kube-proxy gets 2 more seconds to write its rules.
struct ProxyStart: Sendable {
  /// The port of kube-proxy's health server (`--healthz-bind-address`), which is also open when K3s embeds kube-proxy
  /// in another process.
  static let port: UInt16 = 10256
  static let bootTime = Duration.seconds(300)
  static let timeout = Duration.seconds(30)
  static let rulesDelay = Duration.seconds(2)
  private static let interval = Duration.milliseconds(200)

  var time: TimeSource
  var logger: Logger
  /// The time since the boot; nil when unknown.
  var uptime: Duration? = .sinceBoot
  var connections: @Sendable () -> KernelConnections = { .present }

  private var isRunning: Bool { connections().listeningPorts.contains(Self.port) }

  func wait() async throws {
    guard let uptime, uptime < Self.bootTime, !isRunning else { return }
    logger.info("the node booted recently; waiting for kube-proxy")
    let end = time.now + Self.timeout
    while !isRunning {
      guard time.now < end else { return }
      try await time.sleep(for: Self.interval)
    }
    try await time.sleep(for: Self.rulesDelay)
  }
}

extension Duration {
  /// `/proc/uptime` begins with the seconds since the boot.
  fileprivate static var sinceBoot: Duration? {
    guard let text = try? String(contentsOfFile: "/proc/uptime", encoding: .utf8),
      let seconds = text.split(separator: ".").first.flatMap({ Int($0) })
    else { return nil }
    return .seconds(seconds)
  }
}
