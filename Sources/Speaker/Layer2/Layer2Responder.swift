package import NetworkAddresses

/// Announces addresses on a link, in answers and in gratuitous frames: ARP for IPv4 (RFC 826), neighbour discovery for
/// IPv6 (RFC 4861).
///
/// The state has the announced addresses, the interfaces, and the running bursts of gratuitous frames. Frames,
/// interface changes and the time go in; frames, reports and group memberships come out. Looking up an address takes
/// constant time.
///
/// ```
///             announce(probesFirst)             no host answers
///  (nothing) ───────────────────────▶ probing ─────────────────▶ announced ──handOver──▶ handing over
///      │                               ▲    │ a host does           ▲  │                     │
///      │            after half a minute└──◀ taken                   │  │watch                │ another host tells the
///      ├────────────────────── announce ────────────────────────────┘  ▼                     ▼ network, or time is up
///      └──────────────────────── watch ───────────────────────────▶ watched               (nothing)
/// ```
///
/// `withdraw` leads from every state to nothing. This node answers for addresses that are announced or being handed over, and
/// for those of nodes whose speaker is away: see ``assist(_:on:as:)``.
///
/// A burst starts when an address becomes announced on an interface: because this node got the address, or because the
/// interface appeared, got its carrier back, or has a new hardware address. A repeated `announce` sends nothing.
///
/// A host that is no known peer is asked twice, a second apart, before its claim counts: see ``Strangers``.
///
/// A withdrawal sends no frame on purpose: the burst of the next owner corrects the caches.
package struct Layer2Responder: Sendable {
  /// One address on one interface.
  package struct Target: Hashable, Sendable {
    package var address: IPAddress
    package var interface: Int32

    package init(address: IPAddress, interface: Int32) {
      self.address = address
      self.interface = interface
    }
  }

  /// The result of a received frame.
  package enum Outcome: Hashable, Sendable {
    /// One frame was appended: the answer for this address.
    case answered(IPAddress)
    case ignored(IgnoredFrame)
  }

  struct Entry {
    var selection: NameSelection
    var options: AnnouncementOptions
    var stage: Stage
    /// The ticket of its valid timer.
    var ticket: UInt64 = 0
    /// When a claim was last reported: those of peers, and those of others.
    var lastReport: (peer: ContinuousClock.Instant?, other: ContinuousClock.Instant?)
    var lastDefence: ContinuousClock.Instant?
    /// The last claim by a peer while it was announced, or by anybody while this node answered in the owner's place.
    var lastClaim: (time: ContinuousClock.Instant, by: MACAddress)?
    var strangers = Strangers()
    /// While it is announced: whether to ask again for the hosts that claim it.
    var isQuestioned = false
    /// While it is handed over: the end of that time, and the first unknown host that claimed it.
    var handover: (end: ContinuousClock.Instant, claimant: MACAddress?)?
    /// The node for which this one assists.
    var owner = LinkAddresses()

    var isOwned: Bool { stage == .announced || stage == .handingOver }
    var isAnswered: Bool { isOwned || stage == .assisting }
  }

  enum Stage: Hashable {
    case announced
    case probing(sent: Int)
    /// Probing found an unknown host. The address is probed again after ``Strangers/confirmationTime``.
    case doubted
    /// The same host was found again.
    case taken
    case handingOver
    case watched
    /// This node answers in the place of the owner.
    case assisting
  }

  var entries: [IPAddress: Entry] = [:]
  var interfaces: [Int32: ResponderInterface] = [:]
  var peers = PeerTable()
  var ownHardwareAddresses: Set<MACAddress> = []
  /// The last hardware addresses that interfaces of this node had before, the latest last.
  var formerHardwareAddresses: [MACAddress] = []
  var reports: [AddressReport] = []
  var limiter: RequesterLimiter?
  /// The next step of probing, watching and handing over.
  var timers = DueQueue<Timer>()
  /// The questions for peers on each interface.
  var inquiries: [Int32: InquiryPace] = [:]
  var proxyHosts = ProxyHosts()
  var lastTicket: UInt64 = 0
  var probePace = Pace(burst: 64, interval: .microseconds(200))
  /// By interface, as each link has its own rate limit.
  private var schedules: [Int32: GratuitousSchedule<IPAddress>] = [:]
  private let timing: GratuitousSchedule<IPAddress>.Timing
  private var groups = SolicitedNodeGroups()

  enum Timer {
    /// The next step of an address.
    case step(IPAddress, ticket: UInt64)
    /// A peer is to be asked for.
    case inquiry(Target)
    /// The peers are being asked for, because of a host that claims an address.
    case inquired(IPAddress, MACAddress)
  }

  package init(
    timing: GratuitousSchedule<IPAddress>.Timing = .init(), requesterLimit: RequesterLimit? = nil
  ) {
    self.timing = timing
    limiter = requesterLimit.map(RequesterLimiter.init)
  }

  /// The addresses that this node answers for as their owner, in no order.
  package var addresses: some Collection<IPAddress> {
    entries.lazy.filter(\.value.isOwned).map(\.key)
  }

  package func answers(_ address: IPAddress) -> Bool { entries[address]?.isOwned ?? false }

  /// The events since the last call, in order.
  package mutating func takeReports() -> [AddressReport] {
    defer { reports = [] }
    return reports
  }

  // MARK: Addresses

  /// Announces an address, or changes where and how it is announced. It gets a burst on interfaces that are new to it.
  /// Without `probesFirst`, an address that is being probed is announced at once.
  package mutating func announce(
    _ address: IPAddress, on selection: NameSelection, options: AnnouncementOptions = .init(),
    now: ContinuousClock.Instant
  ) {
    guard let old = entries[address] else {
      if options.probesFirst {
        beginProbing(address, on: selection, options: options, now: now)
      } else {
        replace(address, with: entry(selection, options, .announced), now: now)
      }
      return
    }
    var new = old
    new.selection = selection
    new.options = options
    switch old.stage {
    case .announced:
      guard old.selection != selection || old.options != options else { return }
    case .probing, .doubted, .taken:
      guard !options.probesFirst else {
        entries[address] = new
        return
      }
      new.stage = .announced
      reports.append(.announcedAfterProbing(address))
    case .handingOver, .watched, .assisting:
      new = entry(selection, options, .announced)
    }
    replace(address, with: new, now: now)
  }

  /// Stops answering for an address and ends its bursts.
  package mutating func withdraw(_ address: IPAddress) {
    replace(address, with: nil, now: nil)
  }

  func entry(
    _ selection: NameSelection, _ options: AnnouncementOptions, _ stage: Stage
  ) -> Entry {
    Entry(selection: selection, options: options, stage: stage, lastReport: (nil, nil))
  }

  /// Replaces the entry of an address, and updates bursts and groups on each interface. Without a time, no burst starts.
  mutating func replace(
    _ address: IPAddress, with entry: Entry?, now: ContinuousClock.Instant?
  ) {
    let old = entries[address]
    entries[address] = entry
    for interface in interfaces.values where interface.answers(address.family) {
      let before = old.map { $0.isAnswered && $0.selection.contains(interface.name) } ?? false
      let after = entry.map { $0.isAnswered && $0.selection.contains(interface.name) } ?? false
      switch (before, after) {
      case (true, false): end(address, on: interface)
      case (false, true): begin(address, on: interface)
      case (true, true), (false, false): break
      }
      guard let entry, entry.stage == .announced, after else {
        schedules[interface.index]?.stop(address)
        continue
      }
      guard let now else { continue }
      let interval = entry.options.refreshInterval
      if !before || old?.stage != .announced {
        startBurst(address, entry, on: interface, now: now)
      } else if old?.options.refreshInterval != interval {
        schedules[interface.index]?.setRefreshInterval(interval, of: address, now: now)
      }
    }
  }

  // MARK: Interfaces

  /// Updates an interface that appeared or changed.
  package mutating func update(_ interface: ResponderInterface, now: ContinuousClock.Instant) {
    let old = interfaces.updateValue(interface, forKey: interface.index)
    if old == nil { schedules[interface.index] = GratuitousSchedule(timing: timing) }
    guard old != interface else { return }
    if let old, old.hardwareAddress != interface.hardwareAddress { noteFormer(old) }
    let isTold = old.map { $0.tellsTheSame(as: interface) } ?? false
    for (address, entry) in entries where entry.isAnswered {
      let before = old.map { $0.announces(address, entry.selection) } ?? false
      let after = interface.announces(address, entry.selection)
      if before && !after, let old { end(address, on: old) }
      if after && !before { begin(address, on: interface) }
      if after && !(before && isTold) && entry.stage == .announced {
        startBurst(address, entry, on: interface, now: now)
      }
    }
  }

  /// Removes an interface that is gone or no longer usable.
  package mutating func removeInterface(_ index: Int32) {
    guard let interface = interfaces.removeValue(forKey: index) else { return }
    noteFormer(interface)
    inquiries[index] = nil
    for (address, entry) in entries
    where entry.isAnswered && interface.announces(address, entry.selection) {
      end(address, on: interface)
    }
    schedules[index] = nil
  }

  private mutating func noteFormer(_ interface: ResponderInterface) {
    formerHardwareAddresses.removeAll { $0 == interface.hardwareAddress }
    formerHardwareAddresses = formerHardwareAddresses.suffix(7) + [interface.hardwareAddress]
  }

  /// The hardware addresses of all interfaces of this node, usable or not: two of them may be on one link, and receive
  /// each other's frames.
  package mutating func setOwnHardwareAddresses(_ addresses: Set<MACAddress>) {
    ownHardwareAddresses = addresses
  }

  private mutating func begin(_ address: IPAddress, on interface: ResponderInterface) {
    if case .v6(let address) = address { groups.join(address, on: interface.index) }
  }

  private mutating func end(_ address: IPAddress, on interface: ResponderInterface) {
    schedules[interface.index]?.stop(address)
    if case .v6(let address) = address { groups.leave(address, on: interface.index) }
  }

  /// The group memberships to change since the last call, in order.
  package mutating func takeGroupChanges() -> [SolicitedNodeGroups.Change] {
    groups.takeChanges()
  }

  // MARK: Gratuitous frames

  /// The targets that have a round now; see ``GratuitousSchedule/takeRounds(now:)``.
  package mutating func takeRounds(now: ContinuousClock.Instant) -> [Target] {
    // Sorted, so that replays have the same order.
    var targets: [Target] = []
    for interface in schedules.keys.sorted() {
      let addresses = schedules[interface]?.takeRounds(now: now) ?? []
      targets += addresses.map { Target(address: $0, interface: interface) }
    }
    return targets
  }

  /// When ``takeRounds(now:)`` or ``takeProbes(now:)`` has something to return; nil while there is nothing to wait for.
  package mutating func nextRound(now: ContinuousClock.Instant) -> ContinuousClock.Instant? {
    var times = [nextTimer]
    for interface in schedules.keys { times.append(schedules[interface]?.nextRound(now: now)) }
    return times.compactMap(\.self).min()
  }

  /// Whether a burst for an address is going on.
  func isBursting(_ address: IPAddress) -> Bool {
    schedules.values.contains { $0.isBursting(address) }
  }

  private mutating func startBurst(
    _ address: IPAddress, _ entry: Entry, on interface: ResponderInterface,
    now: ContinuousClock.Instant
  ) {
    schedules[interface.index]?
      .start(address, refreshInterval: entry.options.refreshInterval, now: now)
  }

  /// Starts another burst for an announced address.
  mutating func repeatBurst(
    _ address: IPAddress, _ entry: Entry, now: ContinuousClock.Instant
  ) {
    for interface in interfaces.values where interface.announces(address, entry.selection) {
      startBurst(address, entry, on: interface, now: now)
    }
  }

  /// The frames of one round: for IPv4 a gratuitous request and a gratuitous reply, for IPv6 one unsolicited
  /// advertisement to all nodes (RFC 4861 §7.2.6). None when the target is no longer announced.
  package func gratuitousFrames(for target: Target) -> [[UInt8]] {
    guard let interface = interfaces[target.interface],
      let entry = entries[target.address], entry.stage == .announced,
      entry.selection.contains(interface.name)
    else { return [] }
    let owner = interface.hardwareAddress
    switch target.address {
    case .v4(let address):
      return [ARPPacket.Operation.request, .reply].map { operation in
        var frame: [UInt8] = []
        ARPPacket.gratuitous(operation, for: address, from: owner)
          .encodeFrame(to: .broadcast, into: &frame)
        return frame
      }
    case .v6(let address):
      guard let source = interface.linkLocalAddress else { return [] }
      var frame: [UInt8] = []
      NeighborAdvertisement(
        source: source, destination: .allNodes, isSolicited: false, isOverride: true,
        target: address, targetLinkLayerAddress: owner
      ).encodeFrame(
        from: owner, to: IPv6Address.allNodes.multicastHardwareAddress, into: &frame)
      return [frame]
    }
  }
}

extension ResponderInterface {
  func announces(_ address: IPAddress, _ selection: NameSelection) -> Bool {
    answers(address.family) && selection.contains(name)
  }

  /// Whether earlier gratuitous frames are still valid after the change to `newer`: the hardware address is the same,
  /// and the carrier did not come back, after which switches may have lost our address.
  fileprivate func tellsTheSame(as newer: ResponderInterface) -> Bool {
    hardwareAddress == newer.hardwareAddress && (hasCarrier || !newer.hasCarrier)
  }
}
