import CompactCollections
package import NetworkAddresses
import Timekeeping

/// Handles address conflicts with other hosts.
///
/// | Timer | Duration | Source |
/// |---|---|---|
/// | probe interval, and wait after the last probe | 100 ms | our choice; RFC 5227 §1.1 uses seconds |
/// | lifetime of the result of early probing | 2 s | ANNOUNCE_WAIT of RFC 5227 §1.1 |
/// | delay before rechecking an unknown host's claim | 1 s | ``UnknownClaimants`` |
/// | delay before accepting such a claim while a peer is partitioned | 30 s | ``UnknownClaimants`` |
/// | peer query interval per interface | 500 ms, with backoff while new hosts make claims | ``reservePeerQuerySlot(on:now:)`` |
/// | delay before reprobing an address that another host uses | 500 ms | |
/// | timeout before that address is considered released | 1 s without a reply | |
/// | request interval for a watched address | 1 s | |
/// | minimum interval between defenses of an address | 10 s | DEFEND_INTERVAL of RFC 5227 §1.1 |
/// | minimum interval between claim reports per address | 1 s, or 30 s if not yet announced | |
extension Layer2Responder {
  package static let probeCount = 3
  package static let probeInterval = Duration.milliseconds(100)
  private static let earlyProbingLifetime = Duration.seconds(2)
  package static let inUseProbeInterval = Duration.milliseconds(500)
  /// The number of unanswered probes required to conclude that a conflicting host has released an address.
  static let releaseProbeCount = 10
  private static let inUseReportInterval = Duration.seconds(30)
  package static let watchInterval = Duration.seconds(1)
  package static let defendInterval = Duration.seconds(10)
  package static let claimReportInterval = Duration.seconds(1)

  /// Sets the peers, which may legitimately reply for the same addresses as this node. The responder learns
  /// additional MAC addresses from the peers' frames.
  package mutating func setPeers(_ new: Layer2Peers) {
    peerTable.peers = new
  }

  /// Whether there are peers whose MAC addresses can be learned.
  package var hasPeerAddresses: Bool { !peerTable.peers.addresses.isEmpty }

  /// Returns the name of the peer that has a MAC address, if known.
  package func peerName(for macAddress: MACAddress) -> String? { peerTable[macAddress] }

  /// Records the MAC address of a host if the IP address belongs to a peer.
  package mutating func learn(_ macAddress: MACAddress, for address: IPAddress) {
    peerTable.learn(macAddress, for: address)
  }

  // MARK: Transfer

  /// Starts a transfer. This node stops sending gratuitous frames, but keeps replying until another host announces
  /// the address or the deadline passes.
  ///
  /// The transfer completes immediately if a peer claimed the address within the last second. If this node's own
  /// burst is still in progress, the transfer waits for the peer's next claim instead. This method does nothing if
  /// the address is not announced.
  package mutating func transfer(
    _ address: IPAddress, until deadline: ContinuousClock.Instant, now: ContinuousClock.Instant
  ) {
    guard var entry = entries[address], entry.stage == .announced else { return }
    if let claim = entry.lastClaim, now - claim.time < Self.claimReportInterval,
      !isBursting(address)
    {
      // The next owner has already announced the address.
      withdraw(address)
      pendingEvents.append(.transferred(address, to: claim.by))
      return
    }
    entry.stage = .transferring
    entry.transfer = (deadline, nil)
    replaceEntry(for: address, with: entry, now: now)
    setTimer(address, due: deadline)
  }

  /// Stops replying for an address and sends an ARP request or neighbor solicitation for it every second. Replies are
  /// reported as claims.
  package mutating func watch(
    _ address: IPAddress, on selection: NameSelection, now: ContinuousClock.Instant
  ) {
    guard entries[address]?.stage != .watched else { return }
    replaceEntry(
      for: address, with: Entry(interfaceSelection: selection, stage: .watched), now: now)
    setTimer(address, due: now + Self.watchInterval)
  }

  /// Repeats the burst for an announced address after another host has claimed it.
  ///
  /// This happens at most every ten seconds, so that two hosts defending one address do not flood the link (RFC 5227
  /// §2.4 (c)).
  ///
  /// - Parameter isLimited: Pass false if the cause is not a frame, and the previous burst may have been lost.
  package mutating func defend(
    _ address: IPAddress, isLimited: Bool = true, now: ContinuousClock.Instant
  ) {
    guard var entry = entries[address], entry.stage == .announced else { return }
    if isLimited, let last = entry.lastDefenseTime, now - last < Self.defendInterval { return }
    if isLimited { entry.lastDefenseTime = now }
    entries[address] = entry
    repeatBurst(address, entry, now: now)
  }

  // MARK: Claims

  /// Handles a frame in which a host claims an address.
  mutating func handleClaim(
    by sender: MACAddress, to address: IPAddress, on interface: ResponderInterface,
    now: ContinuousClock.Instant
  ) {
    peerTable.learn(sender, for: address)
    proxyDetector.recordReply(from: sender, for: address)
    guard let entry = entries[address], interface.isSelected(by: entry.interfaceSelection) else {
      return
    }
    // The regular probing finds out who the host is.
    guard entry.earlyProbing == nil else { return withdraw(address) }
    let peer = peerTable[sender]
    // Speakers that reply on behalf of this node use its previous MAC address until they learn the new one.
    guard peer != nil || !previousMACAddresses.contains(sender) else { return }
    switch entry.stage {
    case .announced:
      if peer != nil { entries[address]?.lastClaim = (now, sender) }
      guard peer != nil || confirmClaim(by: sender, to: address, on: interface, now: now) else {
        return
      }
      reportClaim(
        by: sender, peer: peer, stage: .announcing, address: address, on: interface, now: now)
    case .watched:
      reportClaim(
        by: sender, peer: peer, stage: .watching, address: address, on: interface, now: now)
    case .transferring:
      guard peer == nil else {
        withdraw(address)
        return pendingEvents.append(.transferred(address, to: sender))
      }
      // An unknown host may be the next owner, so shorten the transfer. Even if it is not, the actual next owner
      // will announce the address soon.
      guard let transfer = entry.transfer, transfer.claimant == nil else { return }
      let end = min(transfer.end, now + Self.claimReportInterval)
      entries[address]?.transfer = (end, sender)
      setTimer(address, due: end)
    case .respondingForOwner:
      // Frames can be forged, so keep replying on the owner's behalf until gossip reports that the owner is back.
      // After that, accept a claim from any sender, because the owner's MAC address may have changed.
      guard entry.transfer == nil else { return withdraw(address) }
      entries[address]?.lastClaim = (now, sender)
    case .probing, .confirmingConflict, .inUse:
      // A peer's reply is not a conflict, because the peer is about to release the address.
      guard peer == nil, !proxyDetector.isProxy(sender, for: address, on: interface),
        confirmClaim(by: sender, to: address, on: interface, now: now)
      else { return }
      entries[address]?.stage = .inUse
      entries[address]?.wasInUse = true
      setTimer(address, due: now + Self.inUseProbeInterval)
      reportClaim(by: sender, peer: nil, stage: .probing, address: address, on: interface, now: now)
    }
  }

  /// Returns whether a claim by an unknown host is confirmed. If not, queries the peers on the link, tests whether the
  /// host is a proxy, and schedules a request for the address one second later.
  private mutating func confirmClaim(
    by sender: MACAddress, to address: IPAddress, on interface: ResponderInterface,
    now: ContinuousClock.Instant
  ) -> Bool {
    guard var entry = entries[address] else { return false }
    let isProbing = !entry.sendsReplies
    let due = entry.unknownClaimants.recordClaim(
      by: sender, on: interface.index, mayBePeer: !peerTable.peers.isComplete, now: now
    ) {
      let due = schedulePeerQuery(on: interface.index, now: now)
      if isProbing { testForProxyARP(sender, claiming: address, on: interface, now: now) }
      timers.insert(.peerQuerySent(address, sender), due: due)
      return due
    }
    var needsRecheck = false
    if due != nil {
      switch entry.stage {
      case .announced:
        needsRecheck = !entry.isRecheckScheduled
        entry.isRecheckScheduled = true
      case .probing:
        needsRecheck = true
        entry.stage = .confirmingConflict
      case .confirmingConflict, .inUse, .transferring, .watched, .respondingForOwner: break
      }
    }
    entries[address] = entry
    if needsRecheck, let due {
      // While probing, do not wait for the peer query, which may be postponed for a long time. This node must detect
      // quickly that the other host has released the address.
      setTimer(address, due: isProbing ? now + UnknownClaimants.confirmationDelay : due)
    }
    return due == nil
  }

  /// Schedules a peer query and returns its send time. A peer query discovers the peers' MAC addresses by sending
  /// an ARP request or neighbor solicitation for each peer address.
  ///
  /// The query is needed because upstream speakers do not publish their MAC addresses, and gossip about a new
  /// interface may not have arrived yet. A peer's kernel replies for its node's addresses on all links, unless
  /// `arp_ignore` prevents it.
  mutating func schedulePeerQuery(
    on interface: Int32, now: ContinuousClock.Instant
  ) -> ContinuousClock.Instant {
    let (due, isNew) = reservePeerQuerySlot(on: interface, now: now)
    // If a peer query is already scheduled on this interface, it also covers this claim.
    guard isNew else { return due }
    // Sort the keys, so that simulations are deterministic.
    for address in peerTable.peers.addresses.keys.sorted() {
      let query = Timer.probe(Target(address: address, interface: interface))
      // Send the request twice, because frames can be lost.
      timers.insert(query, due: due)
      timers.insert(query, due: due + Self.peerQueryInterval)
    }
    return due
  }

  /// Schedules the probes of a ``ProxyARPDetector`` test. They are sent twice, because frames can be lost.
  private mutating func testForProxyARP(
    _ host: MACAddress, claiming address: IPAddress, on interface: ResponderInterface,
    now: ContinuousClock.Instant
  ) {
    for tested in proxyDetector.beginTest(of: host, claiming: address, on: interface, now: now) {
      let probe = Timer.probe(Target(address: tested, interface: interface.index, host: host))
      timers.insert(probe, due: now)
      timers.insert(probe, due: now + Self.peerQueryInterval)
    }
  }

  private mutating func reportClaim(
    by sender: MACAddress, peer: String?, stage: AddressClaim.Stage, address: IPAddress,
    on interface: ResponderInterface, now: ContinuousClock.Instant
  ) {
    let entry = entries[address]
    let last = peer == nil ? entry?.lastHostReportTime : entry?.lastPeerReportTime
    let interval = stage == .probing ? Self.inUseReportInterval : Self.claimReportInterval
    if let last, now - last < interval { return }
    if peer == nil {
      entries[address]?.lastHostReportTime = now
    } else {
      entries[address]?.lastPeerReportTime = now
    }
    pendingEvents.append(
      .claimed(
        AddressClaim(
          address: address, macAddress: sender, interface: interface.name, peer: peer,
          stage: stage)))
  }

  // MARK: Probes

  /// Probes an address without announcing it. An `announce` that follows in time uses these probes instead of its own,
  /// unless any host has claimed the address or an interface has changed.
  package mutating func probeEarly(
    _ address: IPAddress, on selection: NameSelection, now: ContinuousClock.Instant
  ) {
    guard entries[address] == nil else { return }
    announce(address, on: selection, options: AddressOptions(probesFirst: true), now: now)
    entries[address]?.earlyProbing = .running
  }

  mutating func setTimer(_ address: IPAddress, due: ContinuousClock.Instant) {
    lastGeneration += 1
    entries[address]?.timerGeneration = lastGeneration
    timers.insert(.step(address, generation: lastGeneration), due: due)
  }

  /// The deadline for the next call to ``takeDueProbes(now:)``.
  var nextTimerDeadline: ContinuousClock.Instant? {
    timers.first.map { max($0.due, probeLimiter.nextAllowedTime ?? $0.due) }
  }

  /// Fires expired timers and returns the targets to probe, subject to the rate limit. Call this method until it
  /// returns no targets.
  package mutating func takeDueProbes(now: ContinuousClock.Instant) -> [Target] {
    var targets: [Target] = []
    while probeLimiter.allows(at: now), let (due, timer) = timers.first, due <= now {
      timers.popFirst()
      let probed: [Target]
      switch timer {
      case .probe(let target): probed = [target]
      case .peerQuerySent(let address, let host):
        entries[address]?.unknownClaimants.recordQuerySent(for: host, now: now)
        continue
      case .step(let address, let generation):
        guard let entry = entries[address], entry.timerGeneration == generation else { continue }
        probed = handleTimeout(address, entry, now: now)
      }
      for _ in probed { probeLimiter.record(at: now) }
      targets += probed
    }
    return targets
  }

  private mutating func handleTimeout(
    _ address: IPAddress, _ entry: Entry, now: ContinuousClock.Instant
  ) -> [Target] {
    var entry = entry
    switch entry.stage {
    case .announced:
      guard entry.isRecheckScheduled else { return [] }
      entries[address]?.isRecheckScheduled = false
      // A peer would have been identified by now, so the claim comes from a conflicting host.
      if entry.unknownClaimants.hosts.contains(where: { peerTable[$0] == nil }) {
        defend(address, now: now)
      }
      return targets(of: address, entry)
    case .transferring:
      withdraw(address)
      pendingEvents.append(.transferred(address, to: entry.transfer?.claimant))
      return []
    case .respondingForOwner:
      withdraw(address)
      return []
    case .watched:
      setTimer(address, due: now + Self.watchInterval)
      return targets(of: address, entry)
    case .confirmingConflict, .inUse:
      return advanceProbing(address, entry, probesSent: 0, now: now)
    case .probing(let sent):
      guard sent >= entry.requiredProbeCount else {
        return advanceProbing(address, entry, probesSent: sent, now: now)
      }
      switch entry.earlyProbing {
      case .running:
        entries[address]?.earlyProbing = .passed
        setTimer(address, due: now + Self.earlyProbingLifetime)
      case .passed: withdraw(address)
      case nil:
        entry.stage = .announced
        replaceEntry(for: address, with: entry, now: now)
        pendingEvents.append(.announcedAfterProbing(address))
      }
      return []
    }
  }

  private mutating func advanceProbing(
    _ address: IPAddress, _ entry: Entry, probesSent sent: Int, now: ContinuousClock.Instant
  ) -> [Target] {
    let claimants = claimantTargets(of: address, entry)
    let targets = claimants.isEmpty ? targets(of: address, entry) : claimants
    // If there is no interface to probe on, no reply can arrive, so finish probing immediately.
    entries[address]?.stage = .probing(sent: targets.isEmpty ? entry.requiredProbeCount : sent + 1)
    setTimer(address, due: targets.isEmpty ? now : now + Self.probeInterval)
    return targets
  }

  /// Returns a unicast target for each host that has claimed an address and is neither a peer nor a proxy.
  ///
  /// A broadcast probe cannot confirm a claim, because an EVPN leaf replies from its cache for minutes after the host
  /// has released the address.
  private func claimantTargets(of address: IPAddress, _ entry: Entry) -> [Target] {
    targets(of: address, entry).flatMap { target -> [Target] in
      guard let interface = interfaces[target.interface] else { return [] }
      return entry.unknownClaimants.hosts(on: interface.index)
        .filter { peerTable[$0] == nil && !proxyDetector.isProxy($0, for: address, on: interface) }
        .map { Target(address: address, interface: interface.index, host: $0) }
    }
  }

  private func targets(of address: IPAddress, _ entry: Entry) -> [Target] {
    interfaces.values.filter { $0.canAnnounce(address, selection: entry.interfaceSelection) }
      .map { Target(address: address, interface: $0.index) }.sorted { $0.interface < $1.interface }
  }

  /// Returns a frame that asks which host owns an address: an ARP probe (RFC 5227 §1.1) or a neighbor solicitation.
  ///
  /// A request for a peer's node address is sent from the interface's IPv4 address, if it has one.
  ///
  /// A solicitation uses duplicate address detection (DAD, RFC 4862 §5.4.2) only while this node is probing the
  /// address. DAD is avoided at other times because upstream speakers ignore it, and because it would make a host
  /// abandon an address that the host is about to configure.
  ///
  /// The second probe of an address is an ordinary request, because EVPN leaf switches may suppress ARP probes, DAD
  /// probes, or their replies.
  package func probeFrame(for target: Target) -> [UInt8]? {
    guard let interface = interfaces[target.interface] else { return nil }
    var (source, sender) = (interface.linkLocalAddress, IPv4Address?.none)
    if target.host == nil {
      switch entries[target.address]?.stage {
      case nil, .probing(sent: 2): sender = interface.arpSender(for: target.address)
      case .probing: source = nil
      case .announced, .confirmingConflict, .inUse, .transferring, .watched, .respondingForOwner:
        break
      }
    }
    return AddressProbeFrame(
      target.address, from: interface, solicitationSource: source, sender: sender, to: target.host
    ).frame
  }

  // MARK: Peer queries

  private static let peerQueryInterval = Duration.milliseconds(500)

  /// Returns the time of the next peer query on an interface, and whether this call scheduled it.
  ///
  /// The first few queries use a short interval, because several interfaces or nodes may appear at the same time.
  /// Later queries back off, because each query sends frames for every peer and an attacker can trigger queries by
  /// spoofing any number of hosts.
  private mutating func reservePeerQuerySlot(on interface: Int32, now: ContinuousClock.Instant)
    -> (due: ContinuousClock.Instant, isNew: Bool)
  {
    var limiter =
      peerQueryBackoffs[interface]
      ?? BackoffLimiter(
        burstSize: 8, burstInterval: Self.peerQueryInterval,
        backoffRange: Self.peerQueryInterval ... .seconds(30), resetAfter: .seconds(60))
    if let scheduled = limiter.lastEventTime, scheduled > now { return (scheduled, false) }
    let due = now + limiter.delay(at: now)
    limiter.record(at: due)
    peerQueryBackoffs[interface] = limiter
    return (due, true)
  }
}
