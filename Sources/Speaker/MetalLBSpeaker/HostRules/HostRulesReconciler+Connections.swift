import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import LinuxNetwork
import Logging
import NetworkAddresses
import Synchronization
import Timekeeping

/// Reads this node's links and open connections for `connectionHandover`.
extension HostRulesReconciler {
  struct HandoverMetrics: Sendable {
    let forwardedPackets: Counter
    let openConnections: Gauge

    init(factory: any MetricsFactory) {
      forwardedPackets = Counter(
        label: "metallb_handover_forwarded_packets_total", factory: factory)
      openConnections = Gauge(label: "metallb_handover_connections", factory: factory)
      forwardedPackets.increment(by: 0)
    }
  }

  /// The interval between conntrack scans while the node is draining connections to an address that it no longer
  /// announces.
  static let drainingScanInterval = Duration.seconds(2)
  private static let scanInterval = Duration.seconds(15)
  /// The minimum pause between scans, as a multiple of the last scan's duration. It limits CPU usage on a busy node.
  private static let scanPauseFactor = 20

  func reconcileConnections() async -> ReconcileResult {
    // Wait until the Services are loaded. Otherwise, the scan would find no connections to Service addresses.
    guard
      let view = state.withLock({ $0.proxySupport == .supported ? $0.handover.rules.lastView : nil }
      )
    else { return .done }
    let start = time.now
    var counts: [IPAddress: Int]?
    do {
      let interfaces = try await onNetfilterThread { try NetworkInterface.all() }
      let addresses = state.withLock(\.handover.rules.services).values.flatMap(\.addresses)
      let links = [LinkAddress](
        interfaces: interfaces, nodeAddresses: view.cluster.nodes[view.node]?.addresses ?? [],
        serviceAddresses: addresses)
      state.withLock { state in
        state.handover.links = links
        state.handover.bridges = interfaces.bridgeMACAddresses
      }
      // Update the handover tables now, because they need only the links and not the slow conntrack scan.
      queue.add(.handoverTables)
      counts = try await countConnections()
    } catch {
      logger.debug("cannot read the conntrack table", metadata: [LogKey.reason: "\(error)"])
    }
    let pause = (time.now - start) * Self.scanPauseFactor
    let (isDraining, hasChanged) = state.withLock { state in
      state.handover.minimumScanInterval = pause
      let old = state.handover.heldAddresses
      if let counts {
        state.handover.heldAddresses.setAddressesWithConnections(Set(counts.keys), at: start)
      }
      let isFirst = !exchange(&state.handover.hasReadConnections, with: true)
      return (
        state.handover.heldAddresses.isDraining, isFirst || state.handover.heldAddresses != old
      )
    }
    if let counts { handoverMetrics?.openConnections.record(counts.values.reduce(0, +)) }
    if hasChanged { queue.add(.handoverTables) }
    let interval = isDraining ? Self.drainingScanInterval : Self.scanInterval
    return .requeue(after: max(interval, pause))
  }

  /// Returns the number of open connections from external clients to each Service address, omitting addresses without
  /// connections. Returns nil if the service proxy does not keep connections in the conntrack table.
  func countConnections() async throws -> [IPAddress: Int]? {
    let (proxy, services, links) = state.withLock {
      ($0.proxySupport, $0.handover.rules.services, $0.handover.links)
    }
    guard proxy == .supported, let links else { return nil }
    return try await onNetfilterThread {
      let addresses = Set(services.values.flatMap(\.addresses))
      var counter = ConnectionCounter()
      try NetfilterSocket().forEachTranslatedConnection {
        if addresses.contains($0.destination) { counter.add(from: $0.source, to: $0.destination) }
      }
      return try counter.externalConnectionCounts(links: links)
    }
  }
}

extension [LinkAddress] {
  /// Selects the links that a node uses to forward packets.
  ///
  /// The interface with the node's `InternalIP` provides one link per IP family. Links whose subnet contains a
  /// Service address are also selected.
  init(interfaces: [NetworkInterface], nodeAddresses: [IPAddress], serviceAddresses: [IPAddress]) {
    var (primary, attached) = (Self(), Self())
    for interface in interfaces
    where interface.flags.contains(.up) && !interface.flags.contains(.loopback) {
      let isPrimary = interface.addresses.contains { nodeAddresses.contains($0.address) }
      let links = interface.addresses
        .filter { $0.isUsable && $0.flags.isDisjoint(with: [.secondary, .deprecated]) }
        .compactMap { LinkAddress($0.address, prefixLength: $0.prefixLength) }
      if isPrimary { primary += links }
      attached += links.filter { link in serviceAddresses.contains { link.subnet.contains($0) } }
    }
    self = AddressFamily.allCases.compactMap { family in
      let links = primary.filter { $0.address.family == family }
      return links.first { nodeAddresses.contains($0.address) } ?? links.first
    }
    for link in attached
    where count < HandoverStatus.linkLimit && !contains(where: { $0.subnet == link.subnet }) {
      append(link)
    }
  }
}
