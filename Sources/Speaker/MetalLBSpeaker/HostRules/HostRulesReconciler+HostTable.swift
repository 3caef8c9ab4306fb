import ControllerRuntime
import HostRules
import KubernetesAPI
import LinuxNetwork
import Logging
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Performs the I/O for `hostRules`. ``HostRules`` makes the decisions.
extension HostRulesReconciler {
  struct HostTableState {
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

  func updateHostRules(for key: NamespacedName) {
    guard core.view != nil else { return }
    let service = informers.services.store[key].flatMap { service in
      HostedService(
        service, core.snapshot(of: key), isAnnounced: core.isAnnounced(key),
        node: options.nodeName)
    }
    state.withLock { $0.hostTable.rules.update(service, of: key, now: time.now) }
    if core.hasSynced { queue.add(.hostTable) }
  }

  func reconcileHostTable() async throws -> ReconcileResult {
    if !state.withLock(\.hostTable.isLoaded) {
      _ = try await time.withTimeout(Self.initialSyncTimeout) { [core] in
        try await cancelWhenGracefulShutdown { try await core.waitForInitialSync() }
      }
      for key in informers.services.store.keys { updateHostRules(for: key) }
      state.withLock { $0.hostTable.isLoaded = true }
    }
    switch state.withLock(\.proxySupport) {
    case .unknown: return .done
    case .unsupported(let failure):
      await removeHostTable()
      setHostRulesFailure(failure)
      return .done
    case .supported: break
    }
    do {
      try await onNetfilterThread { [self] in try writeHostTable() }
      setHostRulesFailure(state.withLock(\.hostTable.table.rejectsClosedPorts) ? nil : .pingOnly)
      return .requeue(after: HostRules.updateInterval)
    } catch let error as LinuxError {
      return recover(from: error)
    } catch {
      return .requeue(after: Self.retryInterval)
    }
  }

  func removeHostTable() async {
    let mayExist = state.withLock { state in
      defer { (state.hostTable.tableMayExist, state.hostTable.generation) = (false, nil) }
      state.hostTable.rules.invalidate()
      return state.hostTable.tableMayExist
    }
    guard mayExist else { return }
    try? await onNetfilterThread { try NetfilterSocket().commit(HostTable.removalTransaction) }
  }

  private func writeHostTable() throws(LinuxError) {
    let socket = try NetfilterSocket()
    let generation = try socket.generation()
    let (table, lastGeneration) = state.withLock { state in
      state.hostTable.tableMayExist = true
      return (state.hostTable.table, state.hostTable.generation)
    }
    if lastGeneration == nil {
      let addresses = HostTable.readAddresses(from: socket)
      state.withLock { $0.hostTable.rules.adopt(addresses) }
    } else if generation != lastGeneration,
      try socket.ruleCount(in: HostTable.name) != table.ruleCount
    {
      state.withLock { $0.hostTable.rules.invalidate() }
      recordRuleRemoval(inTable: "inet \(HostTable.name)")
    }
    let change = state.withLock { $0.hostTable.rules.nextChange(now: time.now) }
    if !change.isEmpty { try socket.commit(table.transaction(change)) }
    // Another process may have changed the ruleset just before this commit. The next check detects such a change.
    state.withLock { $0.hostTable.generation = change.isEmpty ? generation : generation &+ 1 }
    deleteStaleConnections(socket)
  }

  /// Deletes stale conntrack entries that predate the rules. A client that keeps sending would otherwise keep its
  /// entry alive and never get a reply.
  private func deleteStaleConnections(_ socket: borrowing NetfilterSocket) {
    guard state.withLock({ $0.hostTable.rules.takeDueConntrackScan(now: time.now) }) else { return }
    do {
      let connections = try socket.unrepliedConnections()
      let stale = state.withLock { state in
        connections.filter { HostRuleElement($0).map(state.hostTable.rules.contains) ?? false }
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
        state.hostTable.rules.invalidate()
        state.hostTable.generation = nil
        if error.isUnsupported { state.hostTable.table.rejectsClosedPorts = false }
      }
      return (state.hostTable.generation == nil, state.hostTable.table.rejectsClosedPorts)
    }
    // Retry immediately with a full rewrite: an element may have expired before it was renewed, or the kernel may not
    // support the reject rules.
    if !isFirstWrite || error.isUnsupported && couldReject { return .requeue(after: .zero) }
    setHostRulesFailure(HostRulesFailure(error))
    return .requeue(after: Self.retryInterval)
  }

  private func setHostRulesFailure(_ failure: HostRulesFailure?) {
    guard state.withLock({ exchange(&$0.hostTable.failure, with: failure) }) != failure else {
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
  init?(_ connection: UnrepliedConnection) {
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
