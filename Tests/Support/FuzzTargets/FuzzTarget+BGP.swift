import BGP
import NetworkAddresses

extension FuzzTarget {
  /// The bytes that a router sends on its connections to a speaker that has routes to advertise.
  static let bgp = FuzzTarget(
    name: "bgp",
    seeds: {
      [false, true].map { isInternal in
        // The other side of a session provides an OPEN, a KEEPALIVE, UPDATEs and a NOTIFICATION.
        let router = BGPHarness.established(as: 2, isInternal: isInternal).shuttingDown()
        return [isInternal ? 1 : 0] + Step.encode(router.map { Step(payload: $0) })
      }
    },
    run: { input in
      var harness = BGPHarness(host: 1, isInternal: input.first == 1)
      for step in Step.decode(Array(input.dropFirst())) { harness.handle(step) }
      return harness.machine.statuses.contains { $0.sessionCount > 0 }
    })
}

/// A speaker with one peer, whose connections always succeed.
struct BGPHarness: Sendable {
  private(set) var machine = BGPStateMachine()
  private var timers = Timers<BGPStateMachine.Timer>()
  private var connections: [ConnectionID] = []
  private var sent: [[UInt8]] = []
  private let addresses: ConnectionAddresses

  /// - Parameter host: 1 or 2. The peer is the other host.
  init(host: UInt32, isInternal: Bool) {
    let identifier = IPv4Address(rawValue: 0xc000_0200 + host)
    let (local, remote) = (
      IPAddress.v4(identifier), IPAddress.v4(.init(rawValue: 0xc000_0203 - host))
    )
    let own = [local, IPAddress("2001:db8::\(host)")].compactMap(\.self)
    addresses = ConnectionAddresses(
      NextHopSelector(
        from: local, to: remote, over: PeerLink(interface: "eth0", distance: .onLink),
        among: own.map { LocalAddress($0, prefixLength: 24, interface: "eth0") }))
    var settings = PeerSettings(
      name: "router", endpoint: .address(remote),
      localAS: ASNumber(isInternal ? 64_512 : 64_512 + host),
      remoteAS: isInternal ? .internal : .external, identifier: identifier,
      families: [.ipv4, .ipv6])
    settings.acceptsConnections = true
    let attributes = AnnouncementAttributes(
      localPref: 100, multiExitDiscriminator: 5, asPathPrepend: 2, linkBandwidth: 3)
    advertise(
      ["203.0.113.1/32", "2001:db8:1::/64"].compactMap { CIDRBlock($0) }
        .map { RouteAnnouncement(prefix: $0, attributes: attributes) })
    perform(machine.setPeers([settings], now: timers.now))
    perform(machine.completeInitialRoutes(now: timers.now))
    perform(machine.start(now: timers.now))
    // Let the delays before the connection and before the OPEN pass.
    for _ in 0..<2 { advance(by: .seconds(5)) }
  }

  /// Returns a speaker whose session is established.
  static func established(as host: UInt32, isInternal: Bool) -> BGPHarness {
    var own = BGPHarness(host: host, isInternal: isInternal)
    var other = BGPHarness(host: 3 - host, isInternal: isInternal)
    other.handle(Step(payload: own.sent.flatMap(\.self)))
    own.handle(Step(payload: other.sent.flatMap(\.self)))
    return own
  }

  /// Returns everything that the speaker has sent by the end of its shutdown.
  fileprivate func shuttingDown() -> [[UInt8]] {
    var harness = self
    harness.advertise([])
    harness.perform(harness.machine.shutDown(.withdraw, now: timers.now))
    return harness.sent
  }

  mutating func advertise(_ routes: [RouteAnnouncement]) {
    perform(
      machine.setRoutes([(RouteSource(namespace: "a", name: "web"), routes)], now: timers.now))
  }

  fileprivate mutating func handle(_ step: Step) {
    advance(by: step.delay)
    if step.kind & 3 == 1,
      let accepted = machine.accept(addresses, interface: nil, device: nil, now: timers.now)
    {
      connections.append(accepted.connection)
      perform(accepted.actions)
    }
    guard !connections.isEmpty else { return }
    let connection = connections[Int(step.kind >> 2) % connections.count]
    perform(machine.received(step.payload, on: connection, now: timers.now))
    if step.kind & 3 == 2 {
      connections.removeAll { $0 == connection }
      perform(machine.closed(connection, now: timers.now))
    }
    _ = machine.statuses.map { $0.lastNotification.map { "\($0)" } }
  }

  private mutating func advance(by delay: Duration) {
    for timer in timers.advance(by: delay) { perform(machine.timerFired(timer, now: timers.now)) }
  }

  private mutating func perform(_ actions: [BGPStateMachine.Action]) {
    var pending = actions[...]
    while let action = pending.popFirst() {
      switch action {
      case .connect(let connection, _):
        connections.append(connection)
        pending += machine.connected(connection, addresses, now: timers.now)
      case .send(let bytes, let connection):
        sent.append(bytes)
        pending += machine.sent(bytes.count, on: connection, now: timers.now)
      case .close(let connection): connections.removeAll { $0 == connection }
      case .setTimer(let timer, let delay): timers.set(timer, after: delay.lowerBound)
      case .cancelTimer(let timer): timers.cancel(timer)
      case .report: break
      }
    }
  }
}
