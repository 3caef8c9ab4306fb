package import NetworkAddresses

/// Finds the hosts that reply for addresses on a link, and checks their TCP ports as an external client would.
///
/// For each address, the link probe sends three ARP requests or neighbor solicitations on every interface, 100 ms
/// apart. It records all replies that arrive within half a second. ARP probes (RFC 5227 §1.1) and solicitations
/// do not update neighbor caches.
///
/// It then sends a raw SYN to each port of the first host that replied, with one retransmission, and immediately
/// resets any accepted connection. An ordinary socket cannot perform this check, because kube-proxy redirects the
/// connection before any frame leaves the node.
///
/// This value type does no I/O. The caller passes in frames and the current time, and sends the returned frames.
package struct LinkProbe: Sendable {
  /// An interface on which to send requests.
  package struct Link: Hashable, Sendable {
    package var interface: ResponderInterface
    /// The local addresses on the link, used as the source of SYNs. Port checks are skipped for an address family
    /// that has no local address.
    package var addresses: [InterfaceAddress]

    package init(interface: ResponderInterface, addresses: [InterfaceAddress] = []) {
      self.interface = interface
      self.addresses = addresses
    }
  }

  /// A host that replied for an address.
  package struct Reply: Hashable, Sendable {
    package var address: IPAddress
    /// The index of the interface on which the reply arrived.
    package var interface: Int32
    package var macAddress: MACAddress
    /// The time between the most recent request and the reply.
    package var delay: Duration
  }

  package struct Connection: Hashable, Sendable {
    package enum Outcome: Hashable, Sendable {
      case open(after: Duration)
      case refused(after: Duration)
      case timedOut
    }

    package var address: IPAddress
    package var port: UInt16
    package var outcome: Outcome

    package init(address: IPAddress, port: UInt16, outcome: Outcome) {
      self.address = address
      self.port = port
      self.outcome = outcome
    }
  }

  package struct Frame: Hashable, Sendable {
    package var interface: Int32
    package var family: AddressFamily
    package var bytes: [UInt8]
  }

  package static let requestCount = 3
  package static let requestInterval = Duration.milliseconds(100)
  package static let replyTimeout = Duration.milliseconds(500)
  package static let retransmissionInterval = Duration.milliseconds(300)
  private static let maximumSYNCount = 2
  /// The upper dynamic ports (RFC 6335 §6), because the kernel's ephemeral range ends at 60999.
  package static let sourcePorts: ClosedRange<UInt16> = 61_000...65_535

  package let addresses: [IPAddress]
  package let links: [Link]
  /// The source port of the SYNs. It is used to recognize the responses.
  package let sourcePort: UInt16
  private let ports: [UInt16]
  /// The host to try first for each address. Requests for other addresses go to all hosts.
  private let knownHosts: [IPAddress: MACAddress]
  /// Whether to stop sending requests for an address after the first reply.
  private let stopsAtFirstReply: Bool
  /// The destination of the SYNs, or nil if it is the address that was resolved.
  private let destination: IPAddress?
  private let initialSequenceNumber: UInt32
  private let startTime: ContinuousClock.Instant
  private var requestsSent = 0
  private var lastRequestTime: ContinuousClock.Instant
  /// The replies in order of arrival, with one entry per host, address and interface.
  package private(set) var replies: [Reply] = []
  /// The MAC address from which the last response to a SYN came.
  package private(set) var responder: MACAddress?
  private var portChecks: [PortCheck] = []

  /// The state of a check for one address and port. The SYNs are sent to the first host that replied for the address.
  private struct PortCheck {
    var source: IPAddress
    var address: IPAddress
    var port: UInt16
    var link: Link
    var hostMACAddress: MACAddress
    /// The sequence number of the SYN. Each check has its own, because a trace identifies connections by it.
    var sequenceNumber: UInt32
    var synCount = 0
    var lastSendTime: ContinuousClock.Instant
    var outcome: Connection.Outcome?
  }

  /// Creates a link probe.
  ///
  /// - Parameters:
  ///   - sourcePort: One of ``sourcePorts`` that no recent link probe has used. A SYN that a node did not translate
  ///     leaves a conntrack entry for two minutes, and a later SYN from the same port would bypass the service proxy.
  ///   - links: The links on which to send requests. There must be at least one.
  ///   - knownHosts: The known host of each address. For such an address, only the last request goes to all hosts.
  ///   - stopsAtFirstReply: Whether to finish early, once each address has one reply.
  ///   - destination: The address for which to send the SYNs, if it differs from the resolved address. This tests
  ///     whether a certain node serves the address.
  ///   - generator: Chooses the sequence number.
  package init(
    _ addresses: [IPAddress], ports: [UInt16], from sourcePort: UInt16, on links: [Link],
    knownHosts: [IPAddress: MACAddress] = [:], stopsAtFirstReply: Bool = false,
    destination: IPAddress? = nil,
    now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) {
    self.addresses = addresses
    self.ports = ports
    self.knownHosts = knownHosts
    self.stopsAtFirstReply = stopsAtFirstReply
    self.links = links
    self.sourcePort = sourcePort
    initialSequenceNumber = UInt32.random(in: .min ... .max, using: &generator)
    startTime = now
    lastRequestTime = now
    self.destination = destination
  }

  // MARK: Time

  /// The deadline for the next call to ``takeFrames(now:)``, or nil if the link probe has finished.
  package var nextDeadline: ContinuousClock.Instant? {
    var times: [ContinuousClock.Instant] = []
    if requestsSent < Self.requestCount {
      times.append(startTime + Self.requestInterval * requestsSent)
    } else if !isResolutionFinished {
      times.append(startTime + Self.replyTimeout)
    }
    for check in portChecks where check.outcome == nil {
      times.append(
        check.synCount == 0 ? check.lastSendTime : check.lastSendTime + Self.retransmissionInterval)
    }
    return isFinished ? nil : times.min()
  }

  /// Whether all replies have arrived or timed out.
  package private(set) var isFinished = false
  private var isResolutionFinished = false

  /// Returns the frames that are due to be sent.
  package mutating func takeFrames(now: ContinuousClock.Instant) -> [Frame] {
    var frames: [Frame] = []
    if requestsSent < Self.requestCount, now >= startTime + Self.requestInterval * requestsSent {
      requestsSent += 1
      lastRequestTime = now
      for link in links {
        for address in addresses
        where link.interface.supports(address.family)
          && !(stopsAtFirstReply && hasReply(for: address))
        {
          frames.append(makeRequest(for: address, on: link.interface))
        }
      }
    }
    isResolutionFinished =
      now >= startTime + Self.replyTimeout
      || stopsAtFirstReply && addresses.allSatisfy { hasReply(for: $0) }
    for index in portChecks.indices where portChecks[index].outcome == nil {
      let isDue = now >= portChecks[index].lastSendTime + Self.retransmissionInterval
      guard portChecks[index].synCount == 0 || isDue else { continue }
      guard portChecks[index].synCount < Self.maximumSYNCount else {
        portChecks[index].outcome = .timedOut
        continue
      }
      portChecks[index].synCount += 1
      portChecks[index].lastSendTime = now
      frames += makeSegment(
        for: portChecks[index], flags: .syn, sequence: portChecks[index].sequenceNumber)
    }
    isFinished =
      isResolutionFinished && portChecks.allSatisfy { $0.outcome != nil }
    return frames
  }

  private func hasReply(for address: IPAddress) -> Bool {
    replies.contains { $0.address == address }
  }

  private func makeRequest(for address: IPAddress, on interface: ResponderInterface) -> Frame {
    let host = requestsSent < Self.requestCount || destination != nil ? knownHosts[address] : nil
    // A node that is configuring its address would treat an ARP probe as a conflict (RFC 5227 §2.1.1).
    return Frame(
      interface: interface.index, family: address.family,
      bytes: AddressProbeFrame(
        address, from: interface, solicitationSource: interface.linkLocalAddress,
        sender: destination == nil ? nil : interface.arpSender(for: address), to: host
      ).frame)
  }

  private func makeSegment(
    for check: PortCheck, flags: TCPSegment.Flags, sequence: UInt32
  ) -> [Frame] {
    var bytes: [UInt8] = []
    TCPSegment(
      source: check.source, destination: check.address, sourcePort: sourcePort,
      destinationPort: check.port, sequence: sequence, flags: flags
    ).encodeFrame(from: check.link.interface.macAddress, to: check.hostMACAddress, into: &bytes)
    return [
      Frame(
        interface: check.link.interface.index, family: check.address.family, bytes: bytes)
    ]
  }

  // MARK: Replies

  /// Handles any received frame. Returns the frames to send immediately.
  package mutating func receive(
    _ frame: RawSpan, receivedOn interface: Int32, now: ContinuousClock.Instant
  ) -> [Frame] {
    guard let link = links.first(where: { $0.interface.index == interface }) else { return [] }
    if let (address, host) = AddressProbeFrame.decodeClaim(from: frame),
      addresses.contains(address),
      host != link.interface.macAddress, !host.isMulticast, host != .zero
    {
      recordReply(for: address, from: host, on: link, now: now)
      return []
    }
    guard let response = TCPSegment(decodingFrame: frame) else { return [] }
    return handleSegment(response, from: EthernetHeader(decoding: frame)?.source, now: now)
  }

  private mutating func recordReply(
    for address: IPAddress, from host: MACAddress, on link: Link, now: ContinuousClock.Instant
  ) {
    let isKnown = replies.contains {
      $0.address == address && $0.macAddress == host && $0.interface == link.interface.index
    }
    guard !isKnown, !isResolutionFinished, replies.count < 64 else {
      return
    }
    replies.append(
      Reply(
        address: address, interface: link.interface.index, macAddress: host,
        delay: now - lastRequestTime))
    // The address that was resolved is the next hop, so it determines the source, as a route's gateway would.
    let nextHop = address
    let address = destination ?? address
    let source = link.addresses.source(for: nextHop.family == address.family ? nextHop : address)
    let isChecked = portChecks.contains { $0.address == address }
    guard !isChecked, let source else { return }
    for port in ports {
      portChecks.append(
        PortCheck(
          source: source, address: address, port: port, link: link, hostMACAddress: host,
          sequenceNumber: initialSequenceNumber
            &+ UInt32(truncatingIfNeeded: portChecks.count << 8), lastSendTime: now))
    }
  }

  /// Handles the response to a SYN. Any MAC address is accepted, because with direct server return another host
  /// responds.
  private mutating func handleSegment(
    _ response: TCPSegment, from sender: MACAddress?, now: ContinuousClock.Instant
  )
    -> [Frame]
  {
    guard response.destinationPort == sourcePort,
      let index = portChecks.firstIndex(where: {
        $0.address == response.source && $0.port == response.sourcePort && $0.outcome == nil
          && $0.sequenceNumber &+ 1 == response.acknowledgement
          && $0.source == response.destination
      })
    else { return [] }
    responder = sender
    let delay = now - portChecks[index].lastSendTime
    if response.flags.contains(.rst) {
      portChecks[index].outcome = .refused(after: delay)
      return []
    }
    guard response.flags.isSuperset(of: [.syn, .ack]) else { return [] }
    portChecks[index].outcome = .open(after: delay)
    // The RST avoids a half-open connection, and the application never sees the connection.
    return makeSegment(for: portChecks[index], flags: .rst, sequence: response.acknowledgement)
  }

  /// The port check results, one per address and port. Addresses that got no reply are omitted.
  package var connections: [Connection] {
    portChecks.map {
      Connection(address: $0.address, port: $0.port, outcome: $0.outcome ?? .timedOut)
    }
  }
}
