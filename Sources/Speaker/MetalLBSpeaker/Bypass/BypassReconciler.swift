import Announcement
import ControllerRuntime
import HostRules
import KubernetesAPI
import LinuxNetwork
import Logging
import MetalLBAPI
import NIOCore
import NetworkAddresses
import Synchronization
import Timekeeping

/// Performs the I/O for `Bypass`, which keeps new connections away from the Pods of failed nodes.
///
/// It uses only the informers' caches, so it works without the API server. It does nothing while no node has failed.
actor BypassReconciler: Reconciler {
  enum Key: Hashable, Sendable { case table }

  private static let checkInterval = Duration.seconds(1)
  private static let debounceInterval = Duration.milliseconds(100)
  /// The port for probes of a Pod that serves no TCP. Its kernel responds with a reset.
  private static let discardPort: UInt16 = 9
  private static let probeTimeout = Duration.milliseconds(150)
  /// A network policy can drop the probes to some Pods.
  private static let probesPerNode = 4

  nonisolated let queue: WorkQueue<Key>
  private let nftables: NftablesSupport
  private let core: SpeakerCore
  private let time: TimeSource
  private let logger: Logger
  private nonisolated let hasFailedNodes = Atomic(false)
  private var failedNodes = FailedNodes()
  /// The last mark that kube-proxy has reported.
  private var masqueradeMark: UInt32?
  private var installed: (table: BypassTable, time: ContinuousClock.Instant)?
  /// Whether conntrack entries can still lead to a Pod that the installed table avoids.
  private var hasStaleConnections = false
  /// Whether this speaker may use nftables, or nil before its first request.
  private var isPermitted: Bool?

  init(manager: Manager, nftables: NftablesSupport, core: SpeakerCore) {
    (self.nftables, self.core) = (nftables, core)
    (queue, time, logger) = (manager.makeQueue(), manager.time, manager.logger)
  }

  nonisolated var watches: [Watch<Key>] {
    [
      Watch { [self, core, dataPlane = nftables.dataPlane] enqueue in
        core.nodeChanges.subscribe { _ in enqueue(.table) }
        dataPlane.changes.subscribe { enqueue(.table) }
        core.serviceChanges.subscribe { [self] _ in
          guard hasFailedNodes.load(ordering: .relaxed) else { return }
          queue.add(.table, after: Self.debounceInterval)
        }
      }
    ]
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult {
    guard let dataPlane = nftables.dataPlane.current, BypassTable.proxyModes[dataPlane] != nil,
      await checkPermission()
    else {
      await deactivate()
      return .done
    }
    let candidates = makeBypass(around: updateFailedNodes())
    guard !candidates.isEmpty else {
      await deactivate()
      return .done
    }
    let silent = try await silentNodes(of: candidates)
    let responding = candidates.avoidedPods.keys.filter { !silent.contains($0) }
    for node in responding { failedNodes.recordResponse(from: node) }
    let bypass = responding.isEmpty ? candidates : makeBypass(around: silent)
    if installed == nil, !bypass.isEmpty, let page = await KubeProxyClient().configuration() {
      let current = await nftables.dataPlane.detect()
      masqueradeMark = BypassTable.masqueradeMark(inConfiguration: page, of: current)
    }
    if let masqueradeMark, !bypass.isEmpty {
      try await install(BypassTable(bypass, masqueradeMark: masqueradeMark))
      try await restartConnections()
    } else {
      await deactivate()
    }
    return .requeue(after: Self.checkInterval)
  }

  /// Returns whether this speaker has NET_ADMIN. The first call also removes the table of a speaker that has crashed.
  private func checkPermission() async -> Bool {
    if let isPermitted { return isPermitted }
    do {
      let count = try await nftables.run { try NetfilterSocket().ruleCount(in: BypassTable.name) }
      if count > 0 { await nftables.removeTable(BypassTable.name) }
      isPermitted = true
    } catch {
      if (error as? LinuxError)?.isPermissionDenied == true { isPermitted = false }
    }
    return isPermitted == true
  }

  private func updateFailedNodes() -> Set<String> {
    failedNodes.update(missing: core.read { $0.missingReadyNodes }, now: time.now)
    let names = failedNodes.names
    hasFailedNodes.store(!names.isEmpty, ordering: .relaxed)
    return names
  }

  private func makeBypass(around nodes: Set<String>) -> Bypass {
    var bypass = Bypass()
    guard !nodes.isEmpty else { return bypass }
    let (informers, now) = (nftables.informers, time.now)
    for service in informers.services.store.list().partial where !service.bypassablePorts.isEmpty {
      let key = service.info.key
      let slices = informers.slices(of: key).map(\.backends)
      bypass.addService(
        addresses: core.read { $0.announceableAddresses(of: key) }, ports: service.bypassablePorts,
        sourceRanges: service.info.ports.sourceRanges, slices: slices,
        removed: failedNodes.removedEndpoints(of: key, slices: slices, now: now), failedNodes: nodes
      )
    }
    return bypass
  }

  /// Returns the nodes whose Pods do not respond. A node can seem dead because a firewall has blocked the gossip port.
  ///
  /// A reset from a Pod's own port is no response. A node that boots sends it for the Pods in its host network.
  private func silentNodes(of bypass: Bypass) async throws -> Set<String> {
    let probes = try bypass.avoidedPods.mapValues { addresses in
      try addresses.shuffled().prefix(Self.probesPerNode).map { address in
        let port = bypass.tcpPorts[address]
        let target = try SocketAddress(ipAddress: "\(address)", port: Int(port ?? Self.discardPort))
        return (probe: target.withSockAddr(KernelProbe.init), isDiscardPort: port == nil)
      }
    }
    try await time.sleep(for: Self.probeTimeout)
    let silent = probes.filter { _, probes in
      !probes.contains { $0.outcome == .accepted || $0.outcome == .refused && $1 }
    }
    return Set(silent.keys)
  }

  private func install(_ table: BypassTable) async throws {
    let (previous, now) = (installed, time.now)
    if let previous, previous.table == table, now - previous.time < BypassTable.renewalInterval {
      return
    }
    try await nftables.run { try NetfilterSocket().commit(table.transaction) }
    installed = (table, now)
    let (avoided, before) = (table.bypass.avoidedPods, previous?.table.bypass.avoidedPods ?? [:])
    if avoided.contains(where: { !$0.value.isSubset(of: before[$0.key] ?? []) }) {
      hasStaleConnections = true
    }
    if Set(avoided.keys) != Set(before.keys) {
      logger.info(
        "keeping new connections away from the Pods of failed nodes",
        metadata: [
          LogKey.nodes: "\(avoided.keys.sorted())",
          LogKey.count: "\(table.bypass.translations.count)",
        ])
    }
  }

  private func restartConnections() async throws {
    guard hasStaleConnections, let table = installed?.table else { return }
    try await nftables.run { try table.restartConnections(through: NetfilterSocket()) }
    hasStaleConnections = false
  }

  /// Removes the table, if this speaker has installed it.
  func deactivate() async {
    guard exchange(&installed, with: nil) != nil else { return }
    await nftables.removeTable(BypassTable.name)
    logger.info("no longer keeping new connections away from any Pods")
  }
}
