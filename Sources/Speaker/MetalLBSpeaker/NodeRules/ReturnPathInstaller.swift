import ClusterConfiguration
import NodeRules
import Layer2
import LinuxNetwork
import NetworkAddresses

/// Brings the kernel's return paths in line with the requests, in the calling thread's network namespace.
///
/// Each update compares against the kernel, so it restores whatever a link flap or another process has removed.
struct ReturnPathInstaller: Sendable {
  private static let probeTimeout = Duration.milliseconds(250)

  let settings: ReturnPathSettings
  private var planner: ReturnPathPlanner
  private var writer = TableWriter<Never, Never>()

  init(node: String, settings: ReturnPathSettings) {
    self.settings = settings
    planner = ReturnPathPlanner(node: node, settings: settings)
  }

  /// Performs one round, and returns the warnings. Blocks while it probes routers. Without requests, it removes
  /// everything.
  mutating func update(
    _ rules: ReturnPathRules, now: ContinuousClock.Instant, report: inout WriteReport
  )
    throws(LinuxError) -> [ConfigurationWarning]
  {
    let interfaces = try NetworkInterface.all()
    let usable = interfaces.compactMap { interface -> ReturnPathInterface? in
      var usable = ReturnPathInterface(interface)
      usable?.isSharedGatewayBridge = interface.name == rules.sharedGatewayBridge
      return usable
    }
    for probe in planner.update(requests: rules.requests, interfaces: usable, now: now) {
      guard let interface = interfaces.first(where: { $0.index == probe.nextHop.interface })
      else { continue }
      planner.record(try? Self.send(probe, on: interface), from: probe.nextHop)
    }

    let routing = try RoutingSocket(owner: ReturnPathTable.owner)
    let existing = try routing.entries()
    var failure: LinuxError?
    let plan = planner.plan(
      installed: ReturnPathTable.installedPaths(in: existing, settings: settings),
      isTableInUse: { table, family in
        do throws(LinuxError) {
          return try routing.isUsedByOthers(table: table, family)
        } catch {
          failure = error
          return true
        }
      }, sysctl: { try? KernelParameter.readInteger($0) })
    let table = ReturnPathTable(settings: settings, paths: plan.paths)
    let wanted = table.routingEntries
    // An entry that the kernel rejects must not block the other paths.
    func attempt(_ change: () throws -> Void) {
      do { try change() } catch { failure = failure ?? error as? LinuxError }
    }
    for entry in existing.subtracting(wanted) { attempt { try routing.delete(entry) } }
    for entry in wanted where !existing.contains(entry) { attempt { try routing.add(entry) } }

    try writer.write(table.table, through: NetfilterSocket(), now: now, report: &report)
    if let failure { throw failure }
    return plan.warnings
  }

  /// Returns the MAC address of the router, or nil if it does not answer in time.
  private static func send(_ probe: ReturnPathPlanner.Probe, on interface: NetworkInterface)
    throws(LinuxError) -> MACAddress?
  {
    let address = probe.nextHop.address
    let socket = try PacketSocket(
      interface: interface.index, filter: address.family == .ipv4 ? .arp : .neighborDiscovery,
      receiveBufferSize: 1 << 18)
    let poller = try Poller()
    try poller.add(socket.descriptor, token: 0)
    let sender: IPv4Address? = if case .v4(let source)? = probe.source { source } else { nil }
    let local = ResponderInterface(
      index: interface.index, name: interface.name, macAddress: interface.macAddress ?? .zero)
    var request = OutgoingFrames()
    request.bytes =
      AddressProbeFrame(
        address, from: local, solicitationSource: interface.linkLocalAddress, sender: sender,
        to: probe.destination
      ).frame
    request.endFrame()
    _ = try socket.send(request)

    let deadline = ContinuousClock.now + probeTimeout
    var frames = ReceivedFrames()
    var tokens: [UInt64] = []
    while case let remaining = deadline - .now, remaining > .zero {
      try poller.wait(timeout: remaining, into: &tokens)
      try socket.receive(into: &frames)
      for index in 0..<frames.count {
        if let claim = AddressProbeFrame.decodeClaim(from: frames.frame(at: index)),
          claim.address == address, !claim.host.isMulticast
        {
          return claim.host
        }
      }
    }
    return nil
  }
}

extension ReturnPathInterface {
  /// Returns nil for an interface that cannot reach a router, and for a member of a bridge, a bond or a VRF.
  fileprivate init?(_ interface: NetworkInterface) {
    guard interface.flags.isSuperset(of: [.up, .running]),
      interface.flags.isDisjoint(with: [.loopback, .noARP]), interface.master == nil,
      interface.macAddress != nil
    else { return nil }
    let addresses = interface.addresses.filter {
      !$0.address.isLinkLocal || $0.address.family == .ipv4
    }
    self.init(index: interface.index, name: interface.name, addresses: addresses)
  }
}
