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
    var mayExist = true
    var failure: HostRulesFailure?
  }

  /// How long to wait for the advertisers' initial sync, so that an advertiser that hangs does not delay the rules for
  /// the others.
  private static let initialSyncTimeout = Duration.seconds(20)

  func updateHostRules(of key: NamespacedName) {
    guard let view = view.current else { return }
    let service = informers.services.store[key].flatMap { service in
      HostedService(
        service, informers.snapshot(of: key, in: view), isAnnounced: tracker.isAnnounced(key),
        node: options.nodeName)
    }
    state.withLock { $0.host.rules.update(service, of: key, now: time.now) }
    if tracker.hasSynced { queue.add(.hostTable) }
  }

  func reconcileHostTable() async throws -> ReconcileResult {
    if !state.withLock(\.host.isLoaded) {
      _ = try await time.withTimeout(Self.initialSyncTimeout) { [tracker] in
        try await cancelWhenGracefulShutdown { try await tracker.waitForInitialSync() }
      }
      for key in informers.services.store.keys { updateHostRules(of: key) }
      state.withLock { $0.host.isLoaded = true }
    }
    switch state.withLock(\.proxy) {
    case .unknown: return .done
    case .unsupported(let failure):
      await removeHostTable()
      report(failure)
      return .done
    case .supported: break
    }
    do {
      try await onNetfilterThread { [self] in try writeHostTable() }
      report(state.withLock(\.host.table.rejectsClosedPorts) ? nil : .pingOnly)
      return .requeue(after: HostRules.updateInterval)
    } catch let error as LinuxError {
      return recover(from: error)
    } catch {
      return .requeue(after: Self.retryInterval)
    }
  }

  func removeHostTable() async {
    let mayExist = state.withLock { state in
      defer { (state.host.mayExist, state.host.generation) = (false, nil) }
      state.host.rules.invalidate()
      return state.host.mayExist
    }
    guard mayExist else { return }
    try? await onNetfilterThread { try NetfilterSocket().commit(HostTable.removalTransaction) }
  }

  private func writeHostTable() throws(LinuxError) {
    let socket = try NetfilterSocket()
    let generation = try socket.generation()
    let (table, lastGeneration) = state.withLock { state in
      state.host.mayExist = true
      return (state.host.table, state.host.generation)
    }
    if lastGeneration == nil {
      let addresses = HostTable.addresses(socket)
      state.withLock { $0.host.rules.adopt(addresses) }
    } else if generation != lastGeneration,
      try socket.ruleCount(in: HostTable.name) != table.ruleCount
    {
      state.withLock { $0.host.rules.invalidate() }
      recordRemoval(of: "inet \(HostTable.name)")
    }
    let change = state.withLock { $0.host.rules.nextChange(now: time.now) }
    if !change.isEmpty { try socket.commit(table.transaction(change)) }
    // If another process wrote between reading the generation and committing, the next check detects it.
    state.withLock { $0.host.generation = change.isEmpty ? generation : generation &+ 1 }
    deleteStaleConnections(socket)
  }

  /// Deletes stale conntrack entries. Otherwise, clients that started before the rules existed and keep sending would
  /// never get a reply.
  private func deleteStaleConnections(_ socket: borrowing NetfilterSocket) {
    guard state.withLock({ $0.host.rules.takeDueConntrackScan(now: time.now) }) else { return }
    do {
      let connections = try socket.unrepliedConnections()
      let stale = state.withLock { state in
        connections.filter { HostRuleElement($0).map(state.host.rules.contains) ?? false }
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
        state.host.rules.invalidate()
        state.host.generation = nil
        if error.isUnsupported { state.host.table.rejectsClosedPorts = false }
      }
      return (state.host.generation == nil, state.host.table.rejectsClosedPorts)
    }
    // An element may have expired before it was renewed, in which case the whole table is rewritten.
    if !isFirstWrite || error.isUnsupported && couldReject { return .requeue(after: .zero) }
    report(HostRulesFailure(error))
    return .requeue(after: Self.retryInterval)
  }

  private func report(_ failure: HostRulesFailure?) {
    guard state.withLock({ exchange(&$0.host.failure, with: failure) }) != failure else {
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
    view.scheduleConfigurationCheck()
  }
}

extension HostRuleElement {
  /// Creates the element that would allow a reply to the connection.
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
