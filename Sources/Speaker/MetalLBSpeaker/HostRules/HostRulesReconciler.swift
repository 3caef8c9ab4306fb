import Announcement
import ClusterConfiguration
import ControllerRuntime
import HostRules
import KubernetesAPI
import KubernetesClient
import LinuxNetwork
import Logging
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Performs the I/O for `icmpReplies`. ``HostRules`` makes the decisions.
final class HostRulesReconciler: Reconciler {
  enum Key: Hashable, Sendable { case table }

  private struct State {
    var rules = HostRules()
    var table = HostTable()
    /// Whether ``rules`` contains all Services.
    var isLoaded = false
    /// The nftables ruleset generation after this process's last transaction, or nil before its first transaction.
    var generation: UInt32?
    /// Whether this process or its predecessor may have created the table.
    var tableMayExist = true
    var failure: HostRulesFailure?
  }

  /// The timeout for the initial sync, after which the rules are written for the Services that are known.
  private static let initialSyncTimeout = Duration.seconds(20)

  let queue: WorkQueue<Key>
  private let node: String
  private let nftables: NftablesSupport
  private let core: SpeakerCore
  private let time: TimeSource
  private let logger: Logger
  private let state = Mutex(State())

  init(manager: Manager, node: String, nftables: NftablesSupport, core: SpeakerCore) {
    (self.node, self.nftables, self.core) = (node, nftables, core)
    (queue, time, logger) = (manager.makeQueue(), manager.time, manager.logger)
    core.serviceChanges.subscribe { [self] in updateHostRules(for: $0) }
    nftables.dataPlane.changes.subscribe { [queue] in queue.add(.table) }
  }

  func waitUntilReady() async throws {
    try await nftables.informers.waitForSync()
    queue.add(.table)
  }

  var tableMayExist: Bool { state.withLock(\.tableMayExist) }

  var warning: ConfigurationWarning? {
    guard let failure = state.withLock(\.failure) else { return nil }
    let object = ObjectReference(apiVersion: "metallb.io/v1beta1", kind: "MetalLB", name: "metallb")
    return ConfigurationWarning(
      object: ConfigurationObject(reference: object, entry: "spec.extensions.icmpReplies"),
      reason: .noHostRules, failure.description)
  }

  private func updateHostRules(for key: NamespacedName) {
    guard core.view != nil else { return }
    var service = nftables.informers.services.store.lookup(key).ifPresent.flatMap { service in
      HostedService(
        service, core.snapshot(of: key), isAnnounced: core.isAnnounced(key),
        node: node)
    }
    service?.mayHaveInheritedRoutes = core.read { $0.missingConfiguration(of: key).contains(.bgp) }
    state.withLock { [service] in $0.rules.update(service, of: key, now: time.now) }
    if core.started.isOpen { queue.add(.table) }
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult {
    if !state.withLock(\.isLoaded) {
      _ = try await time.withTimeout(Self.initialSyncTimeout) { [core] in
        try await cancelWhenGracefulShutdown { try await core.started.wait() }
      }
      for name in nftables.informers.readableServices { updateHostRules(for: name) }
      state.withLock { $0.isLoaded = true }
    }
    if let failure = nftables.dataPlane.current?.icmpRepliesFailure {
      await removeTable()
      setFailure(failure)
      return .done
    }
    do {
      try await nftables.run { [self] in try writeTable() }
      setFailure(state.withLock(\.table.rejectsClosedPorts) ? nil : .pingOnly)
      return .requeue(after: HostRules.updateInterval)
    } catch let error as LinuxError {
      return recover(from: error)
    } catch {
      return .requeue(after: NftablesSupport.retryInterval)
    }
  }

  func removeTable() async {
    let mayExist = state.withLock { state in
      defer { (state.tableMayExist, state.generation) = (false, nil) }
      state.rules.invalidate()
      return state.tableMayExist
    }
    guard mayExist else { return }
    await nftables.removeTable(HostTable.name)
  }

  private func writeTable() throws(LinuxError) {
    let socket = try NetfilterSocket()
    let generation = try socket.generation()
    let (table, lastGeneration) = state.withLock { state in
      state.tableMayExist = true
      return (state.table, state.generation)
    }
    if lastGeneration == nil {
      let addresses = HostTable.readAddresses(from: socket)
      state.withLock { $0.rules.adopt(addresses) }
    } else if generation != lastGeneration,
      try socket.ruleCount(in: HostTable.name) != table.ruleCount
    {
      state.withLock { $0.rules.invalidate() }
      nftables.recordRuleRemoval(inTable: "inet \(HostTable.name)")
    }
    let change = state.withLock { $0.rules.nextChange(now: time.now) }
    if !change.isEmpty { try socket.commit(table.transaction(change)) }
    // Another process may have changed the ruleset just before this commit. The next check detects such a change.
    state.withLock { $0.generation = change.isEmpty ? generation : generation &+ 1 }
    deleteStaleConnections(socket)
  }

  /// Deletes stale conntrack entries that predate the rules. A client that keeps sending would otherwise keep its
  /// entry alive and never get a reply.
  private func deleteStaleConnections(_ socket: borrowing NetfilterSocket) {
    guard state.withLock({ $0.rules.takeDueConntrackScan(now: time.now) }) else { return }
    do {
      let rules = state.withLock(\.rules)
      let stale = try socket.restartableConnections(isTranslated: false) {
        HostRuleElement($0).map(rules.contains) ?? false
      }
      try socket.deleteConnections(stale)
    } catch {
      logger.debug(
        "cannot delete stale conntrack entries; clients that connected before the host rules were installed may stall",
        metadata: [LogKey.reason: "\(error)"])
    }
  }

  private func recover(from error: LinuxError) -> ReconcileResult {
    let (isFirstWrite, couldReject) = state.withLock { state in
      defer {
        state.rules.invalidate()
        state.generation = nil
        if error.isUnsupported { state.table.rejectsClosedPorts = false }
      }
      return (state.generation == nil, state.table.rejectsClosedPorts)
    }
    // Retry immediately with a full rewrite: an element may have expired before it was renewed, or the kernel may not
    // support the reject rules.
    if !isFirstWrite || error.isUnsupported && couldReject { return .requeue(after: .zero) }
    setFailure(HostRulesFailure(error))
    return .requeue(after: NftablesSupport.retryInterval)
  }

  private func setFailure(_ failure: HostRulesFailure?) {
    guard state.withLock({ exchange(&$0.failure, with: failure) }) != failure else {
      return
    }
    if let failure {
      logger.warning(
        "host rules are not fully active on this node", metadata: [LogKey.reason: "\(failure)"])
    } else {
      logger.info(
        "host rules are active: announced addresses respond to ping and reject connections to closed ports"
      )
    }
    core.configurationChecks.send(())
  }
}

extension HostRuleElement {
  /// Creates the set element that matches a connection's destination. Returns nil if no element can match it.
  init?(_ connection: RestartableConnection) {
    guard let address = IPAddress(bytes: connection.destination) else { return nil }
    if connection.isEchoRequest {
      self = .echo(address)
    } else if let transport = HostPort.Transport(rawValue: connection.transportProtocol),
      let port = connection.destinationPort
    {
      self = .port(address, HostPort(transport, port))
    } else {
      return nil
    }
  }
}
