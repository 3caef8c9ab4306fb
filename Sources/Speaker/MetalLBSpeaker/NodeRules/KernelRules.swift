import ClusterConfiguration
import LinuxNetwork
import NetworkAddresses
import NodeRules
import Synchronization

/// Writes the rules of all features, in the calling thread's network namespace. All methods block.
///
/// Each feature has its own lock, so that a return path's wait for a router does not delay the bypass.
final class KernelRules: Sendable {
  struct Outcome {
    var failure: InactiveReason?
    var report = WriteReport()
    /// The problems of the return paths, or nil for other features.
    var warnings: [ConfigurationWarning]?
  }

  private let node: String
  private let bypass = Mutex(TableWriter<Bypass.Frontend, Bypass.Translation>())
  private let handover = Mutex(HandoverTables())
  private let ping = Mutex(TableWriter<IPAddress, Set<PingElement>>())
  private let returnPaths = Mutex<ReturnPathInstaller?>(nil)
  /// Whether the kernel has everything that a bypass needs.
  private let supportsBypass = Mutex(false)

  init(node: String) { self.node = node }

  /// Returns what the previous speaker has left of some features.
  static func inheritance(of features: Set<NodeFeature>) -> NodeRulesStateMachine.Inheritance {
    var inheritance = NodeRulesStateMachine.Inheritance()
    guard !features.isEmpty else { return inheritance }
    do throws(LinuxError) {
      let socket = try NetfilterSocket()
      _ = try socket.generation()
      if features.contains(.ping) {
        inheritance.pingAddresses = PingTable.readAddresses(from: socket)
      }
      if features.contains(.handover) {
        inheritance.hasHandoverTables = try HandoverTables.exist(socket)
        inheritance.forwardingFamilies = HandoverTables.forwardingFamilies(socket)
      }
      if features.contains(.returnPaths) {
        inheritance.hasReturnPaths = try !RoutingSocket(owner: ReturnPathTable.owner).entries()
          .isEmpty
      }
    } catch {
      inheritance.isPermitted = !error.isPermissionDenied
    }
    return inheritance
  }

  /// Makes the kernel match the rules of a feature, or removes them if they are nil.
  func set(_ rules: RuleSet?, of feature: NodeFeature, now: ContinuousClock.Instant) -> Outcome {
    var outcome = Outcome()
    do {
      try write(rules, of: feature, through: NetfilterSocket(), now: now, outcome: &outcome)
    } catch {
      // No outdated rule may stay in effect. A return path that fails leaves the others intact.
      if feature != .returnPaths {
        try? write(nil, of: feature, through: NetfilterSocket(), now: now, outcome: &outcome)
      }
      let cause = error as? LinuxError
      outcome.failure =
        cause?.isPermissionDenied == true
        ? .permissionDenied : .kernel("\(error)", isUnsupported: cause?.isUnsupported == true)
    }
    return outcome
  }

  private func write(
    _ rules: RuleSet?, of feature: NodeFeature, through socket: borrowing NetfilterSocket,
    now: ContinuousClock.Instant, outcome: inout Outcome
  ) throws {
    func write<Key, Value>(
      _ table: RuleTable<Key, Value>, with writer: borrowing Mutex<TableWriter<Key, Value>>
    ) throws {
      _ = try writer.withLock {
        try $0.write(table, through: socket, now: now, report: &outcome.report)
      }
    }
    switch (feature, rules) {
    case (_, .bypass(let contents, let mark)?):
      try supportsBypass.withLock {
        if !$0 { try BypassTable.sample.check(with: socket) }
        $0 = true
      }
      try write(BypassTable.table(for: contents, masqueradeMark: mark), with: bypass)
    case (.bypass, nil):
      try write(BypassTable.table(for: Bypass(), masqueradeMark: 0), with: bypass)
    case (_, .handover(let contents)?):
      try handover.withLock {
        try $0.write(contents, through: socket, now: now, report: &outcome.report)
      }
    case (.handover, nil):
      try self.write(
        .handover(HandoverRules()), of: feature, through: socket, now: now, outcome: &outcome)
    case (_, .ping(let entries, let rejectsClosedPorts)?):
      try write(PingTable(rejectsClosedPorts: rejectsClosedPorts).table(for: entries), with: ping)
    case (.ping, nil): try write(PingTable().table(for: nil), with: ping)
    case (_, .returnPaths(let contents)?):
      outcome.warnings = try returnPaths.withLock { stored in
        var installer = stored?.settings == contents.settings ? stored : nil
        installer = installer ?? ReturnPathInstaller(node: node, settings: contents.settings)
        defer { stored = installer }
        return try installer?.update(contents, now: now, report: &outcome.report)
      }
    case (.returnPaths, nil):
      let none = ReturnPathRules([], settings: ReturnPathSettings())
      try self.write(.returnPaths(none), of: feature, through: socket, now: now, outcome: &outcome)
    }
  }

  /// Deletes the conntrack entries of some flows.
  static func restart(_ flows: FlowSelection) throws(LinuxError) {
    let socket = try NetfilterSocket()
    let connections: [RestartableConnection]
    switch flows {
    case .translated(let routes):
      connections = try socket.restartableConnections(isTranslated: true) { connection in
        guard let pod = connection.translatedDestination.flatMap({ IPAddress(bytes: $0) }),
          case .port(let address, let port)? = PingElement(connection)
        else { return false }
        return routes.contains(Bypass.Route(Bypass.Frontend(address, port), to: pod))
      }
    case .untranslated(let entries):
      connections = try socket.restartableConnections(isTranslated: false) {
        PingElement($0).map { entries[$0.address]?.contains($0) == true } ?? false
      }
    }
    try socket.deleteConnections(connections)
  }
}

extension PingElement {
  /// Creates the element that matches a connection's destination. Returns nil if no element can match it.
  fileprivate init?(_ connection: RestartableConnection) {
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
