import FoundationEssentials
import Logging
import Timekeeping

/// Waits after a boot until kube-proxy runs on this node.
///
/// Both start at the same time, and without kube-proxy's rules the node drops the packets of clients. A speaker that joins
/// gets addresses from the others: so a node that comes back too early would lose every request until kube-proxy is ready.
///
/// | Time | Length |
/// |---|---|
/// | after a boot in which this applies | 5 min |
/// | at most, as replacements of kube-proxy may not have its port | 30 s |
/// | from the port to the rules | 2 s |
struct ProxyStart: Sendable {
  /// Of kube-proxy's health server (`--healthz-bind-address`), which also exists where K3s runs kube-proxy inside of another
  /// program.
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
