import Announcement
import ControllerRuntime
import FoundationEssentials
import KubernetesAPI
import Logging
import NetworkAddresses
import Timekeeping

/// Waits for kube-proxy to start on this node after a boot.
///
/// The speaker and kube-proxy start at the same time, and the node drops client packets until kube-proxy's rules exist.
/// A speaker takes over addresses when it joins, so a node that rejoins too early would lose every request until
/// kube-proxy is ready.
///
/// The wait applies during the first 5 minutes after a boot, and only if kube-proxy responds on another node with a
/// ready speaker. That response shows both that the cluster uses kube-proxy and that another node can serve in the
/// meantime. The wait times out after 8 seconds. Once its health port is open, kube-proxy gets 2 more seconds to
/// write its rules.
struct KubeProxyStartup: Sendable {
  /// The port of kube-proxy's health server (`--healthz-bind-address`). The port is open even on K3s, which embeds
  /// kube-proxy in another process.
  static let healthPort: UInt16 = 10256
  static let recentBootThreshold = Duration.seconds(300)
  static let timeout = Duration.seconds(8)
  static let ruleProgrammingDelay = Duration.seconds(2)
  private static let pollInterval = Duration.milliseconds(200)
  /// The number of other nodes to probe.
  private static let sampleSize = 3

  var time: TimeSource
  var logger: Logger
  /// The time since the node booted, or nil if it is unknown.
  var uptime: Duration? = .sinceBoot
  var readConnections: @Sendable () -> KernelConnections = { .current }
  var runProbe: TCPProbe.Runner = { await $0.run() }

  private var isKubeProxyRunning: Bool {
    readConnections().listeningPorts.contains(Self.healthPort)
  }

  /// Waits until the speaker may join the gossip cluster.
  ///
  /// - Parameter otherNodes: The addresses of the other nodes that have a ready speaker.
  func wait(otherNodes: [IPAddress]) async throws {
    guard let uptime, uptime < Self.recentBootThreshold, !isKubeProxyRunning else { return }
    let probes = otherNodes.prefix(Self.sampleSize).map {
      TCPProbe(address: $0, port: Self.healthPort)
    }
    guard await probes.runConcurrently(using: runProbe).contains(.success) else { return }
    logger.info("the node booted recently; waiting for kube-proxy")
    let deadline = time.now + Self.timeout
    while !isKubeProxyRunning {
      guard time.now < deadline else { return }
      try await time.sleep(for: Self.pollInterval)
    }
    try await time.sleep(for: Self.ruleProgrammingDelay)
  }
}

extension SpeakerInformers {
  /// Returns one address of each ready node that has a ready speaker.
  func addressesOfSpeakerNodes(except localNode: String) -> [IPAddress] {
    let all = nodes.store.values
    let names = SpeakerMembership.members(nodes: all, speakers: speakerPods?.all).subtracting([
      localNode
    ])
    return all.filter { names.contains($0.metadata.name) }
      .compactMap { NodeInfo($0).addresses.first }
  }
}

extension Duration {
  /// The time since the node booted, read from the first field of `/proc/uptime`.
  fileprivate static var sinceBoot: Duration? {
    guard let text = try? String(contentsOfFile: "/proc/uptime", encoding: .utf8),
      let seconds = text.split(separator: ".").first.flatMap({ Int($0) })
    else { return nil }
    return .seconds(seconds)
  }
}
