import Announcement
import FoundationEssentials
import KubernetesAPI
import Layer2
import LinuxNetwork
import MetalLBAPI
import NetworkAddresses
import PathTracing

/// Captures the handshakes of test connections on this node while `metallb explain` runs, and probes the Service's
/// endpoints. It needs no capability other than NET_RAW.
final class PathTracer: Sendable {
  /// The time after which a capture ends by itself.
  private static let timeLimit = Duration.seconds(10)
  /// How long the capture continues after it was stopped, so that packets in transit are still recorded.
  private static let drainTime = Duration.milliseconds(50)

  private let signal: ThreadSignal
  /// The task that runs the capture and the probes. It is canceled when the tracer is released.
  private let task: Task<SpeakerResponse.Path, Never>

  /// Starts the trace. Every packet that arrives after this call returns is captured.
  init(
    node: String, dataPlane: DataPlane, gatewayBridge: String?, target: QueryTarget,
    endpoints: [EndpointProbe],
    runProbe: @escaping TCPProbe.Runner
  ) throws(LinuxError) {
    let (signal, capture) = (try ThreadSignal(), try? Capture())
    self.signal = signal
    let (addresses, info) = (target.service.addresses, target.service.info)
    let drops = Self.reversePathDropCount
    task = Task {
      async let trace = try? NetworkThread.run(name: "trace", signal: signal) {
        try capture?.run(
          HandshakeTrace(addresses: addresses, endpoints: endpoints.map(\.address)), until: signal)
      }
      var diagnosis = PathDiagnosis(node: node, addresses: addresses)
      diagnosis.dataPlane = dataPlane
      diagnosis.gatewayBridge = gatewayBridge
      diagnosis.hasLocalTrafficPolicy = target.object.spec?.externalTrafficPolicy == .local
      diagnosis.sourceRanges = info.ports.sourceRanges.compactMap {
        CIDRBlock($0.filter { $0 != " " })
      }
      // Source ranges and the Local policy treat the node's own connections differently from those of clients.
      let controls =
        diagnosis.sourceRanges.isEmpty && !info.hasLocalTrafficPolicy
        ? target.ports.prefix(1).flatMap { port in
          addresses.map { TCPProbe(address: $0, port: port) }
        } : []
      let direct = endpoints.map { TCPProbe(address: $0.address, port: $0.targetPort) }
      let outcomes = await Self.outcomes(of: Set(controls + direct), runProbe)
      diagnosis.addressesFailingLocally = Set(
        controls.filter { outcomes[$0] == .unreachable }.map(\.address))
      diagnosis.endpoints = zip(endpoints, direct).map { endpoint, probe in
        var endpoint = endpoint
        endpoint.outcome = outcomes[probe] ?? .unreachable
        return endpoint
      }
      diagnosis.filterSteps = await ThirdPartyFilters.nextSteps(
        for: addresses, on: node, dataPlane: diagnosis.dataPlane)
      diagnosis.trace = await trace
      diagnosis.hasReversePathDrops = Self.reversePathDropCount != drops
      for connection in diagnosis.trace?.connections ?? [] {
        diagnosis.settings[connection] = capture?.settings(for: connection)
      }
      return diagnosis.path
    }
  }

  deinit { task.cancel() }

  /// Ends the capture, and waits for the probes.
  func finish() async -> SpeakerResponse.Path {
    signal.stop()
    return await task.value
  }

  /// Runs the probes concurrently. A probe that times out is repeated once.
  private static func outcomes(
    of probes: Set<TCPProbe>, _ runProbe: @escaping TCPProbe.Runner
  ) async -> [TCPProbe: EndpointProbe.Outcome] {
    await withTaskGroup(of: (TCPProbe, EndpointProbe.Outcome).self) { group in
      for probe in probes {
        group.addTask {
          var result = await runProbe(probe)
          if result == .timedOut { result = await runProbe(probe) }
          return (probe, result == .success ? .open : result == .refused ? .refused : .unreachable)
        }
      }
      return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }
  }

  /// The kernel's counter `IPReversePathFilter`. The file has pairs of lines, with the names and then the values.
  private static var reversePathDropCount: Substring? {
    var rows: [[Substring]] = []
    KernelTable.forEachRow(of: "netstat", limit: 2) { rows.append($0.split(separator: " ")) }
    return zip(rows.first ?? [], rows.last ?? []).first { $0.0 == "IPReversePathFilter" }?.1
  }

  /// Returns the name of the sysctl that turns off forwarding, or nil if the node forwards packets of the family.
  ///
  /// - Parameter interface: The arrival interface. Only IPv4 has a setting for each interface.
  static func disabledForwarding(of family: AddressFamily, on interface: String) -> String? {
    func isOff(_ path: String) -> Bool { (try? KernelParameter.readInteger(path)) == 0 }
    guard family == .ipv4 else {
      return isOff("net/ipv6/conf/all/forwarding") ? "net.ipv6.conf.all.forwarding" : nil
    }
    let own = "net/ipv4/conf/\(interface)/forwarding"
    guard isOff(own) else { return nil }
    return isOff("net/ipv4/ip_forward") ? "net.ipv4.ip_forward" : own
  }

  /// A capture socket, and the interfaces that existed when it was opened.
  private final class Capture: Sendable {
    private let socket: HandshakeCapture
    private let interfaces: [Int32: NetworkInterface]

    init() throws(LinuxError) {
      interfaces = Dictionary(try NetworkInterface.all().map { ($0.index, $0) }) { $1 }
      socket = try HandshakeCapture()
    }

    /// Returns the name of an interface, or of its bridge or bond if it is a port.
    private func name(of index: Int32) -> String {
      let master = interfaces[index]?.master.flatMap { interfaces[$0] }
      let interface = ["bridge", "bond"].contains(master?.kind) ? master : interfaces[index]
      return interface?.name ?? "interface \(index)"
    }

    /// Records packets until the signal stops. Returns nil if packets were lost or the time limit was reached.
    func run(_ trace: HandshakeTrace, until signal: ThreadSignal) throws -> HandshakeTrace? {
      let poller = try Poller()
      try poller.add(socket.descriptor, token: 0)
      try poller.add(signal.descriptor, token: 1)
      var (trace, tokens, deadline) = (trace, [UInt64](), ContinuousClock.now + timeLimit)
      while ContinuousClock.now < deadline {
        try poller.wait(timeout: deadline - .now, into: &tokens)
        let isStopped = signal.isStopped
        if recordPendingPackets(in: &trace), isStopped, trace.acceptsNewConnections {
          poller.remove(signal.descriptor)
          (trace.acceptsNewConnections, deadline) = (false, .now + drainTime)
        }
      }
      let isComplete = recordPendingPackets(in: &trace) && socket.takeDropCount() == 0
      return isComplete && !trace.acceptsNewConnections ? trace : nil
    }

    /// Records a bounded number of packets. Returns whether no more are pending.
    private func recordPendingPackets(in trace: inout HandshakeTrace) -> Bool {
      for _ in 0..<4096 {
        guard let captured = socket.receive() else { return true }
        guard let packet = HandshakePacket(decoding: captured.bytes.span.bytes) else { continue }
        let interface = name(of: captured.interface)
        if captured.direction == .outgoing {
          trace.recordOutgoing(packet, on: interface)
        } else {
          trace.recordIncoming(
            packet, on: interface, isForOtherHost: captured.direction == .otherHost)
        }
      }
      return false
    }

    func settings(for connection: HandshakeTrace.Connection) -> PathDiagnosis.Settings {
      let (family, arrival) = (connection.address.family, connection.arrival)
      var settings = PathDiagnosis.Settings()
      settings.disabledForwarding = PathTracer.disabledForwarding(of: family, on: arrival)
      settings.hasAddress = interfaces.values.contains { interface in
        interface.name == arrival
          && interface.addresses.contains { $0.address.family == family && !$0.address.isLinkLocal }
      }
      guard family == .ipv4 else { return settings }
      settings.reversePathFilter =
        ["all", arrival].compactMap {
          try? KernelParameter.readInteger("net/ipv4/conf/\($0)/rp_filter")
        }.max() ?? 0
      settings.routeToSource = (try? RouteLookup(to: connection.source))
        .map { name(of: $0.interfaceIndex) }
      return settings
    }
  }
}
