import ClusterConfiguration
import ControllerRuntime
import ErrorText
import FoundationEssentials
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Timekeeping

/// Removes the frr-k8s announcements that a previous speaker left for this node, before this speaker opens its own
/// sessions.
///
/// To a router, two processes with the same address look like one peer that restarts constantly. Each speaker does this
/// only for its own node, so the other nodes keep announcing in the meantime.
struct BGPTakeover: ServiceLifecycle.Service {
  /// How long to wait for frr-k8s, which takes 3 to 5 seconds to apply changes to its objects.
  private static let timeout = Duration.seconds(20)
  private static let pollInterval = Duration.milliseconds(100)
  /// The timeout for the API requests. Delaying the sessions any longer would be worse than having two speakers.
  private static let answerTime = Duration.seconds(5)

  let node: String
  /// The namespace of the FRRConfigurations that this speaker writes.
  let ownNamespace: String?
  let sessions: BGPSessions
  let client: APIClient
  let time: TimeSource
  let logger: Logger
  /// Reads the kernel's tables.
  let connections: @Sendable () -> KernelConnections

  /// Starts the sessions after the takeover, and waits for graceful shutdown.
  func run() async throws {
    do {
      try await cancelWhenGracefulShutdown {
        let hadPredecessor = try await time.limit(Self.answerTime) { await endPredecessor() }
        if hadPredecessor == true { try await waitForSilence() }
        sessions.open()
        try await gracefulShutdown()
      }
    } catch is CancellationError {
      return
    }
  }

  /// Removes the objects of a previous speaker. Returns whether there were any.
  private func endPredecessor() async -> Bool {
    do {
      let name = "metallb-\(node)"
      let found = try await client.list(
        FRRConfiguration.self, options: ListOptions(fieldSelector: "metadata.name=\(name)"))
      let others = found.items.filter { $0.metadata.namespace != ownNamespace }
      for object in others {
        logger.info(
          "taking over from frr-k8s", metadata: [LogKey.path: "\(object.namespacedName)"])
        try await client.delete(object)
      }
      return !others.isEmpty
    } catch let error as KubernetesError where error.isNotFound {
      // frr-k8s was never installed.
      return false
    } catch {
      logger.warning(
        "cannot determine whether frr-k8s is advertising routes for this node",
        metadata: [LogKey.error: "\(error.plainText)"])
      return false
    }
  }

  /// Waits until no process on this node has a connection to a peer, or until the timeout expires.
  private func waitForSilence() async throws {
    try await sessions.waitForView()
    let end = time.now + Self.timeout
    while time.now < end {
      let connections = connections()
      let isBusy = sessions.peers.contains { peer in
        switch peer.endpoint {
        case .address(let address): connections.remotePorts[address]?.contains(peer.port) == true
        case .interface:
          connections.remotePorts.contains { $0.key.isLinkLocal && $0.value.contains(peer.port) }
        }
      }
      if !isBusy { return }
      try await time.sleep(for: Self.pollInterval)
    }
    logger.warning("another process on this node has BGP sessions with the same routers")
  }
}

extension SpeakerOptions {
  /// The namespace of the FRRConfigurations for this node. Nil for other backends.
  var frrK8sNamespace: String? {
    guard bgpType == .frrK8s else { return nil }
    return frr.frrK8sNamespace.isEmpty ? namespace : frr.frrK8sNamespace
  }
}
