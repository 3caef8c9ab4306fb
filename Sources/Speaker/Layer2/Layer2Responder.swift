import CompactCollections
package import NetworkAddresses
import Timekeeping

/// Announces addresses on a link with replies and gratuitous frames, using ARP for IPv4 (RFC 826) and neighbor
/// discovery for IPv6 (RFC 4861).
///
/// The state consists of the announced addresses, the interfaces and the bursts of gratuitous frames in progress. The
/// inputs are frames, interface changes and the current time. The outputs are frames, events and multicast group
/// changes. Looking up an address takes constant time.
///
/// ```
///             announce(probesFirst)             no host answers
///  (nothing) ───────────────────────▶ probing ─────────────────▶ announced ──transfer──▶ transferring
///      │                               ▲    │ a host does           ▲  │                     │
///      │            after half a second└──◀ in use                  │  │watch                │ another host announces
///      ├────────────────────── announce ────────────────────────────┘  ▼                     ▼ it, or timeout
///      └──────────────────────── watch ───────────────────────────▶ watched               (nothing)
/// ```
///
/// `withdraw` removes an address in any state. This node replies for addresses that are announced or being transferred,
/// and for those of nodes whose speaker is temporarily down (see ``respond(for:on:onBehalfOf:)``).
///
/// A burst starts when an address becomes announced on an interface: when this node acquires the address, or when the
/// interface appears, regains its carrier or changes its MAC address. Repeating `announce` sends nothing.
///
/// A host that is not a known peer must claim an address twice, a second apart, before the claim is accepted (see
/// ``UnknownClaimants``).
///
/// A withdrawal deliberately sends no frame, because the next owner's burst updates the neighbor caches.
package struct Layer2Responder: Sendable {
  /// One address on one interface.
  package struct Target: Hashable, Sendable {
    package var address: IPAddress
    package var interface: Int32
    /// The destination of a unicast probe, or nil to probe all hosts.
    package var host: MACAddress?
  }

  /// Whether a received frame was answered or ignored.
  package enum Outcome: Hashable, Sendable {
    /// A reply for this address was appended.
    case replied(IPAddress)
    case ignored(FrameIgnoreReason)
  }

  struct Entry {
    var interfaceSelection: NameSelection
    var options = AddressOptions()
    var stage: Stage
    /// Identifies the current timer. Timers with another generation are stale.
    var timerGeneration: UInt64 = 0
    /// When a claim was last reported, tracked separately for peers and for other hosts.
    @RarelySet var lastPeerReportTime: ContinuousClock.Instant?
    @RarelySet var lastHostReportTime: ContinuousClock.Instant?
    @RarelySet var lastDefenseTime: ContinuousClock.Instant?
    /// The most recent claim. While the address is announced, only claims by peers are recorded. While this node
    /// replies on behalf of the owner, claims by any host are recorded.
    @RarelySet var lastClaim: (time: ContinuousClock.Instant, by: MACAddress)?
    var unknownClaimants = UnknownClaimants()
    /// Whether probing has found that another host uses the address.
    var wasInUse = false
    /// The progress of ``Layer2Responder/probeEarly(_:on:now:)``, or nil once the address has been announced.
    var earlyProbing: EarlyProbing?
    /// Whether a request is scheduled to recheck the claims to an announced address.
    var isRecheckScheduled = false
    /// The deadline of a transfer, and the first unknown host that claimed the address during it.
    @RarelySet var transfer: (end: ContinuousClock.Instant, claimant: MACAddress?)?
    /// The owner's MAC address for each local interface, used when this node replies on the owner's behalf.
    var ownerMACAddresses: [String: MACAddress] = [:]

    /// The number of consecutive probes that must go unanswered before the address is announced.
    var requiredProbeCount: Int { wasInUse ? releaseProbeCount : probeCount }
    var isOwned: Bool { stage == .announced || stage == .transferring }
    var sendsReplies: Bool { isOwned || stage == .respondingForOwner }

    func sendsReplies(on interface: ResponderInterface) -> Bool {
      sendsReplies && interface.isSelected(by: interfaceSelection)
    }
  }

  enum EarlyProbing { case running, passed }

  enum Stage: Hashable {
    case announced
    case probing(sent: Int)
    /// Probing found an unknown host. The address is probed again after ``UnknownClaimants/confirmationDelay``.
    case confirmingConflict
    /// The same host claimed the address again, which confirms the conflict.
    case inUse
    case transferring
    case watched
    /// This node replies on behalf of the owner.
    case respondingForOwner
  }

  /// The state of each address. Add and remove entries only through ``replaceEntry(for:with:now:)``.
  var entries: CompactDictionary<IPAddress, Entry> = [:]
  private var ipv6EntryCount = 0
  var interfaces: [Int32: ResponderInterface] = [:]
  var peerTable = PeerTable()
  var localMACAddresses: Set<MACAddress> = []
  /// The MAC addresses that this node's interfaces recently had, oldest first.
  var previousMACAddresses: [MACAddress] = []
  var pendingEvents: [AddressEvent] = []
  var replyLimiter: ReplyRateLimiter?
  /// The timers for probing, watching and transfers.
  var timers = DeadlineQueue<Timer>()
  /// The rate limit for peer queries on each interface.
  var peerQueryBackoffs: [Int32: BackoffLimiter] = [:]
  var proxyDetector = ProxyARPDetector()
  var lastGeneration: UInt64 = 0
  var probeLimiter = RateLimiter(burst: 64, interval: .microseconds(200))
  /// The gratuitous frame schedules, one per interface because each link has its own rate limit.
  private var gratuitousSchedules: [Int32: GratuitousSchedule<IPAddress>] = [:]
  private let timing: GratuitousSchedule<IPAddress>.Timing
  private var solicitedNodeGroups = SolicitedNodeGroups()

  enum Timer {
    /// Advances an address to the next step of its stage, such as sending the next probe or ending a transfer.
    case step(IPAddress, generation: UInt64)
    /// Sends a request for a peer's address, or a probe that tests whether a host is a proxy.
    case probe(Target)
    /// Records that a peer query has been sent. The address and host identify the claim that triggered the query.
    case peerQuerySent(IPAddress, MACAddress)
  }

  package init(
    timing: GratuitousSchedule<IPAddress>.Timing = .init(), requesterLimit: ReplyRateLimit? = nil
  ) {
    self.timing = timing
    replyLimiter = requesterLimit.map(ReplyRateLimiter.init)
  }

  package func owns(_ address: IPAddress) -> Bool { entries[address]?.isOwned ?? false }

  /// Returns whether the responder may still send any frame for an address.
  package func handles(_ address: IPAddress) -> Bool { entries[address] != nil }

  /// Returns the events since the last call, in order.
  package mutating func takeEvents() -> [AddressEvent] { exchange(&pendingEvents, with: []) }

  // MARK: Addresses

  /// Announces an address, or changes its interfaces or options.
  ///
  /// A burst starts on each interface where the address is newly announced. If `probesFirst` is false, the address
  /// is announced immediately, even if probing is in progress.
  package mutating func announce(
    _ address: IPAddress, on selection: NameSelection, options: AddressOptions = .init(),
    now: ContinuousClock.Instant
  ) {
    if let early = entries[address], early.earlyProbing != nil {
      entries[address]?.earlyProbing = nil
      if early.earlyProbing == .passed { setTimer(address, due: now) }
      if early.interfaceSelection != selection || !options.probesFirst { withdraw(address) }
    }
    guard let old = entries[address] else {
      let stage: Stage = options.probesFirst ? .probing(sent: 0) : .announced
      let entry = Entry(interfaceSelection: selection, options: options, stage: stage)
      replaceEntry(for: address, with: entry, now: now)
      if options.probesFirst { setTimer(address, due: now) }
      return
    }
    var new = old
    new.interfaceSelection = selection
    new.options = options
    switch old.stage {
    case .announced:
      if options.probesFirst { pendingEvents.append(.announcedAfterProbing(address)) }
      guard old.interfaceSelection != selection || old.options != options else { return }
    case .probing, .confirmingConflict, .inUse:
      guard !options.probesFirst else {
        entries[address] = new
        return
      }
      new.stage = .announced
      pendingEvents.append(.announcedAfterProbing(address))
    case .transferring, .watched, .respondingForOwner:
      // The cluster already uses the address, so it is not probed. The caller still waits for the end of probing.
      if options.probesFirst { pendingEvents.append(.announcedAfterProbing(address)) }
      new = Entry(interfaceSelection: selection, options: options, stage: .announced)
    }
    replaceEntry(for: address, with: new, now: now)
  }

  /// Stops replying for an address and cancels its bursts.
  package mutating func withdraw(_ address: IPAddress) {
    replaceEntry(for: address, with: nil, now: nil)
  }

  /// Replaces the entry of an address and updates the bursts and multicast groups on each interface. No burst starts if
  /// `now` is nil.
  mutating func replaceEntry(
    for address: IPAddress, with entry: Entry?, now: ContinuousClock.Instant?
  ) {
    let old = entries[address]
    entries[address] = entry
    if address.family == .ipv6 { ipv6EntryCount += (entry == nil ? 0 : 1) - (old == nil ? 0 : 1) }
    for interface in interfaces.values where interface.supports(address.family) {
      let before = old?.sendsReplies(on: interface) ?? false
      let after = entry?.sendsReplies(on: interface) ?? false
      if before && !after { stopResponding(for: address, on: interface) }
      if after && !before { startResponding(for: address, on: interface) }
      guard let entry, entry.stage == .announced, after else {
        gratuitousSchedules[interface.index]?.stop(address)
        continue
      }
      guard let now else { continue }
      if !before || old?.stage != .announced {
        startBurst(address, entry, on: interface, now: now)
      }
    }
  }

  // MARK: Interfaces

  /// Updates an interface that appeared or changed.
  package mutating func update(_ interface: ResponderInterface, now: ContinuousClock.Instant) {
    let old = interfaces.updateValue(interface, forKey: interface.index)
    if old == nil { gratuitousSchedules[interface.index] = GratuitousSchedule(timing: timing) }
    guard old != interface else { return }
    for (address, entry) in entries where entry.earlyProbing != nil { withdraw(address) }
    if let old, old.macAddress != interface.macAddress { recordPreviousMACAddress(old) }
    let isAnnouncementValid =
      old.map { $0.announcementsRemainValid(afterChangingTo: interface) } ?? false
    for (address, entry) in entries where entry.sendsReplies {
      let before = old.map { $0.canAnnounce(address, selection: entry.interfaceSelection) } ?? false
      let after = interface.canAnnounce(address, selection: entry.interfaceSelection)
      if before && !after, let old { stopResponding(for: address, on: old) }
      if after && !before { startResponding(for: address, on: interface) }
      if after && !(before && isAnnouncementValid) && entry.stage == .announced {
        startBurst(address, entry, on: interface, now: now)
      }
    }
    // Linux flushes its neighbor cache when the carrier drops, and retries address resolution only once per second.
    // Until the cache is refilled, this node cannot respond to gossip probes. Query the peers, because their
    // replies refill the cache immediately.
    if old?.hasCarrier == false, interface.hasCarrier,
      entries.values.contains(where: { $0.sendsReplies(on: interface) })
    {
      _ = schedulePeerQuery(on: interface.index, now: now)
    }
  }

  /// Removes an interface that is gone or no longer usable.
  package mutating func removeInterface(_ index: Int32) {
    guard let interface = interfaces.removeValue(forKey: index) else { return }
    recordPreviousMACAddress(interface)
    peerQueryBackoffs[index] = nil
    for (address, entry) in entries
    where entry.sendsReplies && interface.canAnnounce(address, selection: entry.interfaceSelection)
    {
      stopResponding(for: address, on: interface)
    }
    gratuitousSchedules[index] = nil
  }

  private mutating func recordPreviousMACAddress(_ interface: ResponderInterface) {
    guard !interface.macAddress.isVirtualRouter else { return }
    previousMACAddresses.removeAll { $0 == interface.macAddress }
    previousMACAddresses = previousMACAddresses.suffix(7) + [interface.macAddress]
  }

  /// Sets the MAC addresses of all local interfaces, usable or not. Two interfaces may share a link and receive each
  /// other's frames. VRRP MAC addresses are ignored, because other hosts use them too.
  package mutating func setLocalMACAddresses(_ addresses: Set<MACAddress>) {
    localMACAddresses = addresses.filter { !$0.isVirtualRouter }
  }

  private mutating func startResponding(for address: IPAddress, on interface: ResponderInterface) {
    if case .v6(let address) = address { solicitedNodeGroups.join(address, on: interface.index) }
  }

  private mutating func stopResponding(for address: IPAddress, on interface: ResponderInterface) {
    gratuitousSchedules[interface.index]?.stop(address)
    if case .v6(let address) = address { solicitedNodeGroups.leave(address, on: interface.index) }
  }

  /// Returns the multicast group joins and leaves that have accumulated since the last call, in order.
  package mutating func takeGroupChanges() -> [SolicitedNodeGroups.Change] {
    solicitedNodeGroups.takeChanges()
  }

  // MARK: Gratuitous frames

  /// Returns the targets whose next round of gratuitous frames is due. See ``GratuitousSchedule/takeDueRounds(now:)``.
  package mutating func takeDueRounds(now: ContinuousClock.Instant) -> [Target] {
    // Sort the keys, so that simulations are deterministic.
    var targets: [Target] = []
    for interface in gratuitousSchedules.keys.sorted() {
      let addresses = gratuitousSchedules[interface]?.takeDueRounds(now: now) ?? []
      targets += addresses.map { Target(address: $0, interface: interface) }
    }
    return targets
  }

  /// Returns when ``takeDueRounds(now:)`` or ``takeDueProbes(now:)`` must be called next, or nil if nothing is
  /// scheduled.
  package mutating func nextDeadline(now: ContinuousClock.Instant) -> ContinuousClock.Instant? {
    var times = [nextTimerDeadline]
    for interface in gratuitousSchedules.keys {
      times.append(gratuitousSchedules[interface]?.nextDeadline(now: now))
    }
    return times.compactMap(\.self).min()
  }

  /// Returns whether a burst of gratuitous frames is in progress for an address.
  func isBursting(_ address: IPAddress) -> Bool {
    gratuitousSchedules.values.contains { $0.isBursting(address) }
  }

  private mutating func startBurst(
    _ address: IPAddress, _ entry: Entry, on interface: ResponderInterface,
    now: ContinuousClock.Instant
  ) {
    gratuitousSchedules[interface.index]?
      .start(address, refreshInterval: entry.options.refreshInterval, now: now)
  }

  /// Starts another burst of gratuitous frames for an announced address.
  mutating func repeatBurst(
    _ address: IPAddress, _ entry: Entry, now: ContinuousClock.Instant
  ) {
    for interface in interfaces.values
    where interface.canAnnounce(address, selection: entry.interfaceSelection) {
      startBurst(address, entry, on: interface, now: now)
    }
  }

  /// Returns one round of gratuitous frames, or none if the target is no longer announced.
  ///
  /// An IPv4 round is a gratuitous request and a gratuitous reply. An IPv6 round is one unsolicited advertisement to
  /// all nodes (RFC 4861 §7.2.6).
  ///
  /// An EVPN leaf with ARP and ND suppression does not forward these frames to other leaves. Each round therefore
  /// ends with a frame that leaves do forward, sent from the announced address:
  ///
  /// - For IPv4, an ordinary ARP request for a target that no leaf has learned. Any request makes receivers update
  ///   their existing cache entry for the sender (RFC 826, "Packet Reception").
  /// - For IPv6, a router solicitation, which updates the neighbor caches of routers (RFC 4861 §6.2.6).
  package func gratuitousFrames(for target: Target) -> [[UInt8]] {
    guard let interface = interfaces[target.interface],
      let entry = entries[target.address], entry.stage == .announced,
      interface.isSelected(by: entry.interfaceSelection)
    else { return [] }
    let owner = interface.macAddress
    switch target.address {
    case .v4(let address):
      let gratuitous = [ARPPacket.Operation.request, .reply].map { operation in
        var frame: [UInt8] = []
        ARPPacket.gratuitous(operation, for: address, from: owner)
          .encodeFrame(to: .broadcast, into: &frame)
        return frame
      }
      let request = AddressProbeFrame(
        .v4(.dummy), from: interface, solicitationSource: nil, sender: address)
      return gratuitous + [request.frame]
    case .v6(let address):
      guard interface.supports(.ipv6) else { return [] }
      var frame: [UInt8] = []
      NeighborAdvertisement(
        source: address, destination: .allNodes, isSolicited: false, isOverride: true,
        target: address, targetLinkLayerAddress: owner
      ).encodeFrame(
        from: owner, to: IPv6Address.allNodes.multicastMACAddress, into: &frame)
      guard ipv6EntryCount <= Self.routerSolicitationLimit else { return [frame] }
      return [frame, RouterSolicitation(source: address, sourceLinkLayerAddress: owner).frame]
    }
  }

  /// The IPv6 address limit for sending router solicitations. With more addresses, rounds omit the solicitation.
  ///
  /// Each solicitation creates a neighbor cache entry on every host that forwards packets, including all nodes. By
  /// default, Linux limits the cache to 1,024 entries.
  static let routerSolicitationLimit = 100
}

extension ResponderInterface {
  func canAnnounce(_ address: IPAddress, selection: NameSelection) -> Bool {
    supports(address.family) && isSelected(by: selection)
  }

  /// Returns whether earlier gratuitous frames remain valid after the interface changes to `newer`.
  ///
  /// A new MAC address invalidates them. So does regaining the carrier, because switches may have flushed the MAC
  /// address while the link was down.
  fileprivate func announcementsRemainValid(afterChangingTo newer: ResponderInterface) -> Bool {
    macAddress == newer.macAddress && (hasCarrier || !newer.hasCarrier)
  }
}
