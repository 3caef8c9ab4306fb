import ClusterConfiguration
import ControllerRuntime
import ErrorText
import FoundationEssentials
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import Timekeeping

/// Removes the frr-k8s announcements that a previous speaker left for this node, before this speaker opens its own
/// sessions.
///
/// To a router, two processes with the same address look like one peer that restarts constantly. Each speaker removes
/// only the announcements of its own node, so the other nodes keep announcing in the meantime.
struct FRRK8sTakeover: Sendable {
  /// The time to wait for frr-k8s, which takes 3 to 5 seconds to apply changes to its objects.
  private static let timeout = Duration.seconds(20)
  private static let pollInterval = Duration.milliseconds(500)
  /// The timeout for the API requests. Delaying the sessions any longer would be worse than overlapping with frr-k8s.
  private static let requestTimeout = Duration.seconds(5)

  let options: SpeakerOptions
  let client: APIClient
  let time: TimeSource
  let logger: Logger
  /// Returns this node's TCP connections.
  let readConnections: @Sendable () -> KernelConnections

  /// Waits until this speaker may open its sessions. Throws `CancellationError`.
  ///
  /// - Parameter peers: Returns the peers of this node once they are known.
  func perform(peers: () async throws -> [ConfiguredPeer]) async throws {
    let didDelete = try await time.withTimeout(Self.requestTimeout) {
      await deleteOldConfigurations()
    }
    if didDelete == true { try await waitForConnectionsToClose(peers: peers) }
  }

  /// Deletes the FRRConfigurations that a previous speaker created for this node. Returns whether there were any.
  private func deleteOldConfigurations() async -> Bool {
    do {
      let name = "metallb-\(options.nodeName)"
      let found = try await client.list(
        FRRConfiguration.resource, namespace: nil,
        options: ListOptions(fieldSelector: "metadata.name=\(name)")
      ) { FRRConfiguration(metadata: try $0.metadata(), spec: nil) }
      let others = found.items.filter { $0.metadata.namespace != options.frrK8sNamespace }
      for object in others {
        logger.info(
          "taking over from frr-k8s", metadata: [LogKey.path: "\(object.namespacedName)"])
        try await client.delete(object)
      }
      return !others.isEmpty
    } catch {
      if let error = error as? KubernetesError,
        await client.provesAbsence(error, of: FRRConfiguration.resource)
      {
        // frr-k8s was never installed.
        return false
      }
      logger.warning(
        "cannot determine whether frr-k8s is advertising routes for this node",
        metadata: [LogKey.error: "\(error.plainText)"])
      return false
    }
  }

  /// Waits until no process on this node has a connection to a peer, or until the timeout expires.
  private func waitForConnectionsToClose(peers: () async throws -> [ConfiguredPeer]) async throws {
    // The timeout starts once the peers are known.
    _ = try await peers()
    let deadline = time.now + Self.timeout
    while time.now < deadline {
      let connections = readConnections()
      let isConnected = try await peers().contains { peer in
        switch peer.endpoint {
        case .address(let address): connections.remotePorts[address]?.contains(peer.port) == true
        case .interface:
          connections.remotePorts.contains { $0.key.isLinkLocal && $0.value.contains(peer.port) }
        }
      }
      if !isConnected { return }
      try await time.sleep(for: Self.pollInterval)
    }
    logger.warning("another process on this node has BGP sessions with the same routers")
  }
}

extension SpeakerOptions {
  /// The namespace of this node's FRRConfigurations, or nil unless the backend is frr-k8s.
  var frrK8sNamespace: String? {
    guard bgpType == .frrK8s else { return nil }
    return frr.frrK8sNamespace.isEmpty ? namespace : frr.frrK8sNamespace
  }
}
