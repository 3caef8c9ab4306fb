import CompactCollections
import NetworkAddresses
import Testing

@testable import Layer2

@Suite struct AddressConflictTests {
  private let start = ContinuousClock.now
  private static let conflictingMAC = mac(0x99)
  private static let knownPeerMAC = mac(0x0c)

  private func responder(_ timing: GratuitousSchedule<IPAddress>.Timing = .init())
    throws -> Layer2Responder
  {
    var responder = Layer2Responder(timing: timing)
    responder.update(
      ResponderInterface(
        index: 1, name: "eth0", macAddress: mac(0x0d),
        linkLocalAddress: try ipv6("fe80::ff:fe00:d")), now: start)
    responder.setPeers(Layer2Peers(addresses: [try address("10.98.0.12"): "node2"]))
    responder.learn(Self.knownPeerMAC, for: try address("10.98.0.12"))
    return responder
  }

  /// Returns a frame in which a host claims an address.
  private func claimFrame(for text: String, by owner: MACAddress) throws -> [UInt8] {
    var frame: [UInt8] = []
    switch try address(text) {
    case .v4(let address):
      ARPPacket.gratuitous(.request, for: address, from: owner)
        .encodeFrame(to: .broadcast, into: &frame)
    case .v6(let address):
      NeighborAdvertisement(
        source: try ipv6("fe80::99"), destination: .allNodes, isSolicited: false, isOverride: true,
        target: address, targetLinkLayerAddress: owner
      ).encodeFrame(from: owner, to: IPv6Address.allNodes.multicastMACAddress, into: &frame)
    }
    return frame
  }

  /// Passes a frame to the responder and returns the resulting events.
  private func receive(
    _ frame: [UInt8], _ responder: inout Layer2Responder, at time: Duration = .zero
  ) -> [AddressEvent] {
    var bytes: [UInt8] = []
    _ = responder.handleFrame(frame.span.bytes, receivedOn: 1, now: start + time, into: &bytes)
    return responder.takeEvents()
  }

  private func respondsTo(_ text: String, _ responder: Layer2Responder) throws -> Bool {
    responder.ownedAddresses.contains(try address(text))
  }

  /// Advances through each deadline and returns the times of requests for our addresses, in milliseconds.
  private func run(_ responder: inout Layer2Responder, from: Duration = .zero, until: Duration)
    -> [Double]
  {
    var sent: [Double] = []
    var now = start + from
    while true {
      for target in responder.takeDueProbes(now: now) where responder.entries[target.address] != nil
      {
        sent.append((now - start) / .milliseconds(1))
      }
      _ = responder.takeDueRounds(now: now)
      guard let next = responder.nextDeadline(now: now), next <= start + until else { return sent }
      now = max(next, now)
    }
  }

  @Test(arguments: [true, false])
  func `A node that announces addresses resolves its peers when the carrier returns`(
    isAnnouncing: Bool
  ) throws {
    var responder = try responder()
    if isAnnouncing {
      responder.announce(try address("10.98.0.150"), on: .all, options: .init(), now: start)
    }
    var interface = try #require(responder.interfaces[1])
    interface.hasCarrier = false
    responder.update(interface, now: start)
    #expect(responder.takeDueProbes(now: start).isEmpty)
    interface.hasCarrier = true
    responder.update(interface, now: start)
    let peer = try address("10.98.0.12")
    #expect(responder.takeDueProbes(now: start).map(\.address) == (isAnnouncing ? [peer] : []))
  }

  // MARK: Probing

  @Test(arguments: ["10.98.0.150", "fd98::1000"])
  func `An address is announced after three unanswered probes`(text: String) throws {
    var responder = try responder()
    responder.announce(
      try address(text), on: .all, options: .init(probesFirst: true), now: start)
    #expect(try !respondsTo(text, responder))
    #expect(run(&responder, until: .milliseconds(299)) == [0, 100, 200])
    #expect(responder.takeEvents() == [])
    #expect(run(&responder, from: .milliseconds(300), until: .seconds(10)) == [])
    #expect(responder.takeEvents() == [.announcedAfterProbing(try address(text))])
    #expect(try respondsTo(text, responder))
  }

  @Test(arguments: ["10.98.0.150", "fd98::1000"], [150, 1000, 2299, 2301])
  func `Early probes replace the regular ones for two seconds`(text: String, wait: Int) throws {
    var (responder, target, time) = (
      try responder(), try address(text), Duration.milliseconds(wait)
    )
    responder.perform(.probeEarly(target, .all), now: start)
    var probes = run(&responder, until: time)
    #expect(try !respondsTo(text, responder) && responder.takeEvents().isEmpty)
    #expect(responder.handles(target) == (wait < 2300))
    responder.announce(target, on: .all, options: .init(probesFirst: true), now: start + time)
    let end = wait < 2300 ? max(time, .milliseconds(300)) : time + .milliseconds(300)
    probes += run(&responder, from: time, until: end)
    #expect(probes == [0, 100, 200] + (wait < 2300 ? [] : [2301, 2401, 2501]))
    #expect(responder.takeEvents() == [.announcedAfterProbing(target)])
    _ = run(&responder, from: end, until: .seconds(10))
    #expect(try respondsTo(text, responder) && responder.takeEvents().isEmpty)
  }

  @Test(arguments: [150, 900, nil])
  func `A claim or other interfaces discard early probes`(claimTime: Int?) throws {
    var (responder, target) = (try responder(), try address("10.98.0.150"))
    responder.perform(.probeEarly(target, claimTime == nil ? .named(["eth1"]) : .all), now: start)
    let time = Duration.milliseconds(claimTime ?? 900)
    _ = run(&responder, until: time)
    if claimTime != nil {
      let frame = try claimFrame(for: "10.98.0.150", by: Self.conflictingMAC)
      #expect(receive(frame, &responder, at: time) == [])
    }
    responder.announce(
      target, on: .all, options: .init(probesFirst: true), now: start + .seconds(1))
    #expect(run(&responder, from: .seconds(1), until: .milliseconds(1299)) == [1000, 1100, 1200])
    #expect(try !respondsTo("10.98.0.150", responder))
  }

  @Test func `An interface that appears after early probes is probed too`() throws {
    var (responder, target) = (try responder(), try address("10.98.0.150"))
    responder.perform(.probeEarly(target, .named(["eth1"])), now: start)
    #expect(run(&responder, until: .seconds(1)) == [])
    let time = start + .seconds(1)
    responder.update(
      ResponderInterface(index: 2, name: "eth1", macAddress: mac(0x0e), linkLocalAddress: nil),
      now: time)
    responder.announce(target, on: .named(["eth1"]), options: .init(probesFirst: true), now: time)
    #expect(run(&responder, from: .seconds(1), until: .seconds(2)) == [1000, 1100, 1200])
  }

  @Test func `Probes have an unspecified source so that they update no cache`() throws {
    var responder = try responder()
    for text in ["10.98.0.150", "fd98::1000"] {
      responder.announce(
        try address(text), on: .all, options: .init(probesFirst: true), now: start)
    }
    let frames = responder.takeDueProbes(now: start).compactMap { responder.probeFrame(for: $0) }
    let (first, last) = (try #require(frames.first), try #require(frames.last))
    let packet = try ARPPacket(decoding: first.span.bytes.extracting(14..<first.count))
    #expect(packet.senderProtocolAddress == .unspecified)
    #expect(packet.operation == .request && packet.targetHardwareAddress == .zero)
    let solicitation = try NeighborSolicitation(
      decoding: last.span.bytes.extracting(14..<last.count))
    #expect(solicitation.source == .unspecified && solicitation.sourceLinkLayerAddress == nil)
    #expect(solicitation.destination == (try ipv6("fd98::1000").solicitedNodeGroup))
  }

  @Test(arguments: ["10.98.0.150", "fd98::1000"])
  func `An address in use is not announced until the other host is gone`(text: String) throws {
    var responder = try responder()
    let target = try address(text)
    responder.announce(target, on: .all, options: .init(probesFirst: true), now: start)
    _ = run(&responder, until: .milliseconds(150))
    let frame = try claimFrame(for: text, by: Self.conflictingMAC)
    // The host may be a peer that is not known yet, so the address is probed again.
    #expect(receive(frame, &responder, at: .milliseconds(150)) == [])
    #expect(run(&responder, from: .milliseconds(151), until: .milliseconds(1151)) == [1150])
    #expect(
      receive(frame, &responder, at: .milliseconds(1151)) == [
        .claimed(
          AddressClaim(
            address: target, macAddress: Self.conflictingMAC, interface: "eth0", stage: .probing))
      ])
    // The host misses a few probes, which does not count as a release.
    #expect(run(&responder, from: .milliseconds(1152), until: .milliseconds(2600)).count == 10)
    #expect(receive(frame, &responder, at: .milliseconds(2600)) == [])
    #expect(try !respondsTo(text, responder))
    // The host releases the address right after its last reply.
    _ = run(&responder, from: .milliseconds(2600), until: .milliseconds(4600))
    #expect(responder.takeEvents() == [.announcedAfterProbing(target)])
    #expect(try respondsTo(text, responder))
  }

  @Test(arguments: ["10.98.0.150", "fd98::1000"])
  func `A host identified as a peer within a second is not a conflict`(text: String) throws {
    var responder = try responder()
    let (target, frame) = (try address(text), try claimFrame(for: text, by: Self.conflictingMAC))
    responder.announce(target, on: .all, options: .init(probesFirst: true), now: start)
    _ = run(&responder, until: .milliseconds(150))
    #expect(receive(frame, &responder, at: .milliseconds(150)) == [])
    // Gossip delivers the peer's MAC address.
    responder.setPeers(Layer2Peers(macAddresses: [Self.conflictingMAC: "node3"]))
    _ = run(&responder, from: .milliseconds(150), until: .milliseconds(1200))
    #expect(receive(frame, &responder, at: .milliseconds(1200)) == [])
    _ = run(&responder, from: .milliseconds(1200), until: .seconds(2))
    #expect(responder.takeEvents() == [.announcedAfterProbing(target)])
  }

  /// Upstream speakers do not publish their MAC addresses.
  @Test(arguments: [nil, "10.98.0.11"])
  func `A claim triggers a peer query on the same link`(own: String?) throws {
    var responder = try responder()
    let (target, node) = (try address("10.98.0.150"), try address("10.98.0.13"))
    let ownAddress = own.flatMap { IPv4Address($0) }
    responder.update(
      ResponderInterface(
        index: 1, name: "eth0", macAddress: mac(0x0d),
        ipv4Addresses: ownAddress.map { [InterfaceAddress(address: .v4($0), prefixLength: 24)] }
          ?? []),
      now: start)
    responder.setPeers(Layer2Peers(addresses: [node: "node3"]))
    responder.announce(target, on: .all, now: start)
    let frame = try claimFrame(for: "10.98.0.150", by: Self.conflictingMAC)
    #expect(receive(frame, &responder) == [])
    let requests = responder.takeDueProbes(now: start)
    #expect(requests == [Layer2Responder.Target(address: node, interface: 1)])
    let bytes = try #require(responder.probeFrame(for: requests[0]))
    let request = try ARPPacket(decoding: bytes.span.bytes.extracting(14..<bytes.count))
    #expect(request.operation == .request)
    #expect(request.senderProtocolAddress == ownAddress ?? .unspecified)
    #expect(request.targetProtocolAddress == IPv4Address("10.98.0.13"))
    // A repeated claim does not trigger another query.
    _ = receive(frame, &responder, at: .milliseconds(10))
    #expect(responder.takeDueProbes(now: start + .milliseconds(10)).isEmpty)
    // The host's kernel replies for the peer's node address, and then the host claims our address again.
    _ = receive(
      try claimFrame(for: "10.98.0.13", by: Self.conflictingMAC), &responder, at: .milliseconds(20))
    guard case .claimed(let claim)? = receive(frame, &responder, at: .milliseconds(30)).first else {
      Issue.record("no claim")
      return
    }
    #expect(claim.peer == "node3")
  }

  /// When an interface is added to several nodes, it appears on each node at a different time.
  @Test func `A claim by a new host triggers another peer query`()
    throws
  {
    var responder = try responder()
    let (target, node) = (try address("10.98.0.150"), try address("10.98.0.13"))
    responder.setPeers(Layer2Peers(addresses: [node: "node3"]))
    responder.announce(target, on: .all, now: start)
    _ = receive(try claimFrame(for: "10.98.0.150", by: mac(0x98)), &responder)
    // The query is sent twice, because frames can be lost.
    #expect(responder.takeDueProbes(now: start).map(\.address) == [node])
    #expect(responder.takeDueProbes(now: start + .milliseconds(500)).map(\.address) == [node])
    let frame = try claimFrame(for: "10.98.0.150", by: Self.conflictingMAC)
    #expect(receive(frame, &responder, at: .milliseconds(510)) == [])
    #expect(responder.takeDueProbes(now: start + .milliseconds(510)).map(\.address) == [node])
    // More than a second has passed since the first host's claim, but less since this host's.
    #expect(receive(frame, &responder, at: .milliseconds(1509)) == [])
    #expect(receive(frame, &responder, at: .milliseconds(1510)).count == 1)
  }

  /// After a stall, received frames are read before overdue frames are sent.
  @Test func `A claim is not accepted before the peer query has been sent`() throws {
    var responder = try responder()
    let (target, node) = (try address("10.98.0.150"), try address("10.98.0.13"))
    responder.setPeers(Layer2Peers(addresses: [node: "node3"]))
    responder.announce(target, on: .all, now: start)
    _ = receive(try claimFrame(for: "10.98.0.150", by: mac(0x98)), &responder)
    #expect(responder.takeDueProbes(now: start).map(\.address) == [node])
    // The next query is due after half a second, but the process stalls before then.
    let frame = try claimFrame(for: "10.98.0.150", by: Self.conflictingMAC)
    #expect(receive(frame, &responder, at: .milliseconds(100)) == [])
    #expect(receive(frame, &responder, at: .seconds(5)) == [])
    #expect(responder.takeDueProbes(now: start + .seconds(5)).contains { $0.address == node })
    #expect(receive(frame, &responder, at: .milliseconds(5999)) == [])
    var peer = responder
    #expect(receive(frame, &responder, at: .seconds(6)).count == 1)
    #expect(responder.peerName(for: Self.conflictingMAC) == nil)
    // If the host had been the peer, its kernel would have replied.
    _ = receive(
      try claimFrame(for: "10.98.0.13", by: Self.conflictingMAC), &peer, at: .milliseconds(5001))
    #expect(peer.peerName(for: Self.conflictingMAC) == "node3")
  }

  @Test func `While a peer is partitioned, an unknown host's claim is accepted after 30 s`() throws
  {
    var responder = try responder()
    let target = try address("10.98.0.150")
    responder.setPeers(Layer2Peers(isComplete: false))
    responder.announce(target, on: .all, options: .init(probesFirst: true), now: start)
    let frame = try claimFrame(for: "10.98.0.150", by: Self.conflictingMAC)
    for second in 0..<30 {
      let time = Duration.seconds(second) + .milliseconds(50)
      _ = run(&responder, from: max(.zero, time - .seconds(1)), until: time)
      #expect(receive(frame, &responder, at: time) == [])
      #expect(try !respondsTo("10.98.0.150", responder))
    }
    let time = Duration.seconds(30) + .milliseconds(50)
    _ = run(&responder, from: time - .seconds(1), until: time)
    #expect(receive(frame, &responder, at: time).count == 1)
  }

  @Test func `A router that replies for several peers is not treated as a peer`() throws {
    var responder = try responder()
    responder.setPeers(
      Layer2Peers(addresses: [
        try address("10.98.0.13"): "node3", try address("10.98.0.14"): "node4",
      ]))
    _ = receive(try claimFrame(for: "10.98.0.13", by: Self.conflictingMAC), &responder)
    #expect(responder.peerName(for: Self.conflictingMAC) == "node3")
    _ = receive(try claimFrame(for: "10.98.0.14", by: Self.conflictingMAC), &responder)
    #expect(responder.peerName(for: Self.conflictingMAC) == nil)
    // One address now belongs to another node, so what was learned about it is discarded.
    responder.setPeers(
      Layer2Peers(addresses: [
        try address("10.98.0.13"): "node5", try address("10.98.0.14"): "node4",
      ]))
    #expect(responder.peerName(for: Self.conflictingMAC) == "node4")
  }

  @Test func `A peer that still replies does not block the announcement`() throws {
    var responder = try responder()
    responder.announce(
      try address("10.98.0.150"), on: .all, options: .init(probesFirst: true), now: start)
    _ = run(&responder, until: .milliseconds(150))
    #expect(receive(try claimFrame(for: "10.98.0.150", by: Self.knownPeerMAC), &responder).isEmpty)
    _ = run(&responder, from: .milliseconds(150), until: .seconds(1))
    #expect(try respondsTo("10.98.0.150", responder))
  }

  @Test func `Probing completes immediately without an interface`() throws {
    var responder = Layer2Responder()
    responder.announce(
      try address("10.98.0.150"), on: .all, options: .init(probesFirst: true), now: start)
    #expect(run(&responder, until: .zero) == [])
    #expect(responder.takeEvents() == [.announcedAfterProbing(try address("10.98.0.150"))])
  }

  @Test(arguments: [nil, 150] as [Int?])
  func `An address is announced immediately when probing is disabled`(claimed: Int?) throws {
    var responder = try responder()
    let target = try address("10.98.0.150")
    responder.announce(target, on: .all, options: .init(probesFirst: true), now: start)
    _ = run(&responder, until: .milliseconds(150))
    if let claimed {
      _ = receive(
        try claimFrame(for: "10.98.0.150", by: Self.conflictingMAC), &responder,
        at: .milliseconds(claimed))
    }
    // Changing other options does not stop probing.
    responder.announce(
      target, on: .all, options: .init(probesFirst: true, refreshInterval: .seconds(60)),
      now: start + .milliseconds(160))
    #expect(responder.takeEvents() == [])
    #expect(try !respondsTo("10.98.0.150", responder))
    responder.announce(target, on: .all, options: .init(), now: start + .milliseconds(170))
    #expect(responder.takeEvents() == [.announcedAfterProbing(target)])
    #expect(try respondsTo("10.98.0.150", responder))
    #expect(responder.takeDueRounds(now: start + .milliseconds(170)).count == 1)
    // No further probes are sent.
    #expect(run(&responder, from: .milliseconds(170), until: .seconds(60)) == [])
  }

  @Test func `A withdrawn address is no longer probed`() throws {
    var responder = try responder()
    responder.announce(
      try address("10.98.0.150"), on: .all, options: .init(probesFirst: true), now: start)
    responder.withdraw(try address("10.98.0.150"))
    #expect(run(&responder, until: .seconds(60)) == [])
    #expect(responder.takeEvents() == [])
  }

  /// Probes addresses for three seconds while a host replies for some addresses. Returns the announced addresses.
  private func probe(
    _ texts: [String], host: MACAddress = Self.conflictingMAC, _ responder: inout Layer2Responder,
    repliesFor: (String) -> Bool
  ) throws -> Set<String> {
    for text in texts {
      responder.announce(
        try address(text), on: .all, options: .init(probesFirst: true), now: start)
    }
    for tick in 0..<30 {
      let time = Duration.milliseconds(tick * 100)
      for target in responder.takeDueProbes(now: start + time) where repliesFor("\(target.address)")
      {
        _ = receive(try claimFrame(for: "\(target.address)", by: host), &responder, at: time)
      }
    }
    return Set(responder.ownedAddresses.map(\.description))
  }

  @Test(arguments: ["10.98.0.15", "fd98::100"])
  func `A host with many addresses is not mistaken for a proxy`(prefix: String) throws {
    var responder = try responder()
    let held = (0...9).map { "\(prefix)\($0)" }
    #expect(try probe(held, &responder, repliesFor: held.contains) == [])
  }

  @Test(arguments: ["10.98.0.150", "fd98::1000"])
  func `A host that replies for every address is immediately treated as a proxy`(
    text: String
  ) throws {
    var responder = try responder()
    #expect(try probe([text], &responder) { _ in true } == [text])
  }

  /// Each new claim increases the peer query backoff, which must not delay detecting that an address was released.
  @Test func `Addresses are announced soon after a release, however many claims came before`()
    throws
  {
    var responder = try responder()
    let held = (150..<170).map { "10.98.0.\($0)" }
    let release = Duration.seconds(held.count)
    for tick in 0...(held.count + 2) * 10 {
      let time = Duration.milliseconds(tick * 100)
      if tick % 10 == 0, time < release {
        responder.announce(
          try address(held[tick / 10]), on: .all, options: .init(probesFirst: true),
          now: start + time)
      }
      for target in responder.takeDueProbes(now: start + time)
      where time <= release && held.contains("\(target.address)") {
        _ = receive(
          try claimFrame(for: "\(target.address)", by: Self.conflictingMAC), &responder, at: time)
      }
      if time == release { #expect(responder.ownedAddresses.isEmpty) }
    }
    #expect(responder.ownedAddresses.count == held.count)
  }

  /// Many routers enable proxy ARP for other networks by default.
  @Test(arguments: [nil, "10.98.0.0/24"])
  func `A proxy ARP router's own address is still treated as in use`(subnet: String?) throws {
    var responder = try responder()
    var interface = ResponderInterface(index: 1, name: "eth0", macAddress: mac(0x0d))
    interface.ipv4Subnets = [subnet.flatMap { CIDRBlock($0) }].compactMap(\.self)
    responder.update(interface, now: start)
    let announced = try probe(["10.98.0.1", "203.0.113.1"], &responder) {
      $0 == "10.98.0.1" || !$0.hasPrefix("10.98.0.")
    }
    #expect(announced == ["203.0.113.1"])
  }

  @Test func `A VRRP MAC address that the nodes share with another host is a conflict`() throws {
    var responder = try responder()
    let router = try #require(MACAddress("00:00:5e:00:01:33"))
    responder.setLocalMACAddresses([mac(0x0d), router])
    responder.setPeers(Layer2Peers(macAddresses: [router: "node2"]))
    #expect(try probe(["10.98.0.150"], host: router, &responder) { $0 == "10.98.0.150" } == [])
  }

  // MARK: Claims

  @Test(arguments: ["10.98.0.150", "fd98::1000"])
  func `A repeated claim to an announced address is reported once a second`(text: String)
    throws
  {
    var responder = try responder()
    responder.announce(try address(text), on: .all, now: start)
    let frame = try claimFrame(for: text, by: Self.conflictingMAC)
    let expected = AddressEvent.claimed(
      AddressClaim(
        address: try address(text), macAddress: Self.conflictingMAC, interface: "eth0",
        stage: .announcing))
    #expect(receive(frame, &responder) == [])
    #expect(receive(frame, &responder, at: .milliseconds(999)) == [])
    // A request checks whether the host still has the address.
    #expect(run(&responder, until: .seconds(1)) == [1000])
    #expect(receive(frame, &responder, at: .seconds(1)) == [expected])
    #expect(receive(frame, &responder, at: .milliseconds(1999)) == [])
    #expect(receive(frame, &responder, at: .seconds(2)) == [expected])
    // A peer's claim is rate-limited separately and reported immediately.
    let reports = receive(
      try claimFrame(for: text, by: Self.knownPeerMAC), &responder, at: .seconds(2))
    #expect(reports.count == 1)
    guard case .claimed(let claim) = reports.first else { return }
    #expect(claim.peer == "node2")
    #expect(try respondsTo(text, responder))
  }

  @Test func `Peers are learned from their frames and removed peers are forgotten`()
    throws
  {
    var responder = try responder()
    responder.setPeers(Layer2Peers(addresses: [try address("10.98.0.13"): "node3"]))
    #expect(responder.peerName(for: Self.knownPeerMAC) == nil)
    _ = receive(try claimFrame(for: "10.98.0.13", by: mac(0x0e)), &responder)
    _ = receive(try claimFrame(for: "10.98.0.14", by: mac(0x0f)), &responder)
    #expect(responder.peerName(for: mac(0x0e)) == "node3")
    #expect(responder.peerName(for: mac(0x0f)) == nil)
  }

  @Test(arguments: ["10.98.0.150", "fd98::1000"])
  func `A peer is identified by its published MAC addresses alone`(
    text: String
  ) throws {
    var responder = try responder()
    let (peerMAC, target) = (mac(0x2c), try address(text))
    responder.setPeers(Layer2Peers(macAddresses: [peerMAC: "node2"]))
    // A peer that still replies during probing does not block the announcement.
    responder.announce(target, on: .all, options: .init(probesFirst: true), now: start)
    _ = run(&responder, until: .milliseconds(150))
    #expect(
      receive(try claimFrame(for: text, by: peerMAC), &responder, at: .milliseconds(150)).isEmpty)
    _ = run(&responder, from: .milliseconds(150), until: .seconds(1))
    #expect(responder.takeEvents() == [.announcedAfterProbing(target)])
    #expect(
      receive(try claimFrame(for: text, by: peerMAC), &responder, at: .seconds(1)) == [
        .claimed(
          AddressClaim(
            address: target, macAddress: peerMAC, interface: "eth0", peer: "node2",
            stage: .announcing))
      ])
    responder.setPeers(Layer2Peers())
    #expect(responder.peerName(for: peerMAC) == nil)
  }

  @Test func `A frame from another local interface is not a claim`() throws {
    var responder = try responder()
    responder.announce(try address("10.98.0.150"), on: .all, now: start)
    responder.setLocalMACAddresses([mac(0x0d), mac(0x1d)])
    #expect(receive(try claimFrame(for: "10.98.0.150", by: mac(0x1d)), &responder).isEmpty)
  }

  @Test func `Claims from a former local MAC are ignored unless a peer now has it`() throws {
    var responder = try responder()
    responder.announce(try address("10.98.0.150"), on: .all, now: start)
    responder.update(
      ResponderInterface(index: 1, name: "eth0", macAddress: mac(0x2d)), now: start)
    #expect(receive(try claimFrame(for: "10.98.0.150", by: mac(0x0d)), &responder).isEmpty)
    _ = run(&responder, until: .seconds(2))
    #expect(
      receive(try claimFrame(for: "10.98.0.150", by: mac(0x0d)), &responder, at: .seconds(2))
        .isEmpty)
    responder.setPeers(Layer2Peers(macAddresses: [mac(0x0d): "node2"]))
    #expect(
      receive(try claimFrame(for: "10.98.0.150", by: mac(0x0d)), &responder, at: .seconds(5)).count
        == 1)
  }

  @Test func `An address is defended at most every ten seconds`() throws {
    var timing = GratuitousSchedule<IPAddress>.Timing()
    timing.rounds = 1
    var responder = try responder(timing)
    let address = try address("10.98.0.150")
    responder.announce(address, on: .all, now: start)
    #expect(responder.takeDueRounds(now: start).count == 1)
    responder.defend(address, now: start)
    responder.defend(address, now: start + .seconds(9))
    #expect(responder.takeDueRounds(now: start + .seconds(9)).count == 1)
    #expect(responder.takeDueRounds(now: start + .seconds(9)).isEmpty)
    responder.defend(address, now: start + .seconds(10))
    #expect(responder.takeDueRounds(now: start + .seconds(10)).count == 1)
  }

  // MARK: Transfers

  @Test func `A transfer keeps replying until the next owner announces the address`() throws {
    var responder = try responder()
    let text = "10.98.0.150"
    responder.announce(try address(text), on: .all, now: start)
    responder.transfer(try address(text), until: start + .seconds(1), now: start)
    // No more gratuitous frames are sent.
    #expect(responder.takeDueRounds(now: start).isEmpty)
    #expect(try respondsTo(text, responder))
    let reports = receive(
      try claimFrame(for: text, by: Self.knownPeerMAC), &responder, at: .milliseconds(20))
    #expect(reports == [.transferred(try address(text), to: Self.knownPeerMAC)])
    #expect(try !respondsTo(text, responder))
  }

  @Test func `A claim by an unknown host completes a transfer after one second`() throws {
    var responder = try responder()
    let text = "10.98.0.150"
    responder.announce(try address(text), on: .all, now: start)
    // The unknown host was already claiming the address before the transfer.
    _ = receive(try claimFrame(for: text, by: Self.conflictingMAC), &responder)
    _ = run(&responder, until: .seconds(5))
    _ = receive(try claimFrame(for: text, by: Self.conflictingMAC), &responder, at: .seconds(5))
    responder.transfer(try address(text), until: start + .seconds(8), now: start + .seconds(5))
    for tick in 0..<10 {
      let time = Duration.seconds(5) + .milliseconds(tick * 100)
      #expect(
        receive(try claimFrame(for: text, by: Self.conflictingMAC), &responder, at: time).isEmpty)
      #expect(try respondsTo(text, responder))
    }
    _ = run(&responder, from: .seconds(5), until: .seconds(6))
    #expect(responder.takeEvents() == [.transferred(try address(text), to: Self.conflictingMAC)])
    #expect(try !respondsTo(text, responder))
  }

  @Test func `Peer queries back off when many forged hosts make claims`() throws {
    var responder = try responder()
    responder.announce(try address("10.98.0.150"), on: .all, now: start)
    var requests = 0
    for tick in 0..<6000 as Range<UInt64> {
      let now = start + .milliseconds(Int64(tick) * 100)
      let host = MACAddress(number: 0x0200_0000_0000 + tick) ?? .zero
      _ = receive(try claimFrame(for: "10.98.0.150", by: host), &responder, at: now - start)
      requests += responder.takeDueProbes(now: now).count { "\($0.address)" == "10.98.0.12" }
    }
    #expect(requests < 100)
  }

  @Test func `A transfer completes immediately if the next owner has already announced`() throws {
    var responder = try responder()
    let text = "10.98.0.150"
    responder.announce(try address(text), on: .all, now: start)
    _ = run(&responder, until: .seconds(5))
    _ = receive(try claimFrame(for: text, by: Self.knownPeerMAC), &responder, at: .seconds(5))
    let now = start + .milliseconds(5500)
    responder.transfer(try address(text), until: now + .seconds(1), now: now)
    let reports = responder.takeEvents()
    #expect(reports == [.transferred(try address(text), to: Self.knownPeerMAC)])
    #expect(try !respondsTo(text, responder))
  }

  @Test func `A transfer needs a new claim after this node defended the address`() throws {
    var responder = try responder()
    let text = "10.98.0.150"
    responder.announce(try address(text), on: .all, now: start)
    _ = run(&responder, until: .seconds(5))
    _ = receive(try claimFrame(for: text, by: Self.knownPeerMAC), &responder, at: .seconds(5))
    responder.defend(try address(text), now: start + .seconds(5))
    _ = run(&responder, from: .seconds(5), until: .milliseconds(5100))
    let now = start + .milliseconds(5100)
    responder.transfer(try address(text), until: now + .seconds(2), now: now)
    #expect(responder.takeEvents().isEmpty)
    #expect(try respondsTo(text, responder))
    let reports = receive(
      try claimFrame(for: text, by: Self.knownPeerMAC), &responder, at: .milliseconds(6100))
    #expect(reports == [.transferred(try address(text), to: Self.knownPeerMAC)])
  }

  @Test(arguments: ["announced", "transferring", "watched"])
  func `A request to probe an address that the cluster already uses ends at once`(stage: String)
    throws
  {
    var responder = try responder()
    let address = try address("10.98.0.150")
    responder.announce(address, on: .all, now: start)
    if stage == "transferring" {
      responder.transfer(address, until: start + .seconds(3), now: start)
    }
    if stage == "watched" { responder.watch(address, on: .all, now: start) }
    responder.announce(address, on: .all, options: AddressOptions(probesFirst: true), now: start)
    #expect(responder.takeEvents() == [.announcedAfterProbing(address)])
    #expect(try respondsTo("10.98.0.150", responder))
  }

  @Test func `A transfer without a next owner times out`() throws {
    var responder = try responder()
    responder.announce(try address("fd98::1000"), on: .all, now: start)
    responder.transfer(try address("fd98::1000"), until: start + .seconds(1), now: start)
    _ = run(&responder, until: .milliseconds(999))
    #expect(try respondsTo("fd98::1000", responder))
    _ = run(&responder, from: .milliseconds(999), until: .seconds(1))
    #expect(responder.takeEvents() == [.transferred(try address("fd98::1000"), to: nil)])
    #expect(try !respondsTo("fd98::1000", responder))
    #expect(responder.takeGroupChanges().count == 2)
  }

  @Test func `An address that is announced again during its transfer gets a new burst`() throws {
    var responder = try responder()
    let address = try address("10.98.0.150")
    responder.announce(address, on: .all, now: start)
    responder.transfer(address, until: start + .seconds(1), now: start)
    responder.announce(address, on: .all, now: start + .milliseconds(10))
    #expect(responder.takeDueRounds(now: start + .milliseconds(10)).count == 1)
    _ = run(&responder, from: .milliseconds(10), until: .seconds(2))
    #expect(responder.takeEvents().isEmpty)
    #expect(try respondsTo("10.98.0.150", responder))
  }

  // MARK: Watching

  @Test func `A watched address is probed every second and requests for it get no reply`() throws {
    var responder = try responder()
    let address = try address("fd98::1000")
    responder.announce(address, on: .all, now: start)
    responder.watch(address, on: .all, now: start)
    #expect(try !respondsTo("fd98::1000", responder))
    #expect(run(&responder, until: .milliseconds(3500)) == [1000, 2000, 3000])
    // Upstream speakers do not reply to solicitations from the unspecified address.
    let frame = try #require(responder.probeFrame(for: .init(address: address, interface: 1)))
    let solicitation = try NeighborSolicitation(
      decoding: frame.span.bytes.extracting(14..<frame.count))
    #expect(solicitation.source == (try ipv6("fe80::ff:fe00:d")))
    guard
      case .claimed(let claim) = receive(
        try claimFrame(for: "fd98::1000", by: Self.knownPeerMAC), &responder, at: .seconds(3)
      ).first
    else {
      Issue.record("no claim")
      return
    }
    #expect(claim.stage == .watching)
    responder.announce(address, on: .all, now: start + .seconds(4))
    #expect(try respondsTo("fd98::1000", responder))
  }
}

extension Layer2Responder {
  /// The addresses that this node replies for as their owner, in no particular order.
  fileprivate var ownedAddresses: some Collection<IPAddress> {
    entries.lazy.filter(\.value.isOwned).map(\.key)
  }
}
