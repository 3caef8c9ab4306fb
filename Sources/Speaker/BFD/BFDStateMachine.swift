package import NetworkAddresses

/// Manages all Bidirectional Forwarding Detection (BFD) sessions in a process.
///
/// BFD (RFC 5880) exchanges small packets with a neighbor to detect a path failure in either direction within
/// milliseconds. Sessions are single-hop (RFC 5881) or multihop (RFC 5883).
///
/// This type has no sockets and no clock. `BFDTransport` passes in settings, packets and the current time, performs
/// the resulting ``Action``s, and calls ``advance(now:using:into:)`` at ``deadline``. Each ``Session`` implements
/// the RFC's state machine, and this type dispatches packets to sessions.
///
/// Interoperating with real routers requires three additions to the RFCs (see `Session` and `SessionTiming`):
///
/// - A shorter interval applies to a running timer immediately.
/// - The peer gets extra time to apply a shorter interval.
/// - A session that is down switches between single-hop and multihop to match its peer.
///
/// Authentication, multipoint and local demand mode are not implemented. The peer's demand mode is honored.
package struct BFDStateMachine: Sendable {
  package typealias Instant = ContinuousClock.Instant

  /// The sessions, indexed by slot. A session keeps its slot for its lifetime, and free slots are reused.
  private var sessions: [Entry?] = []
  private var freeSlots: [Int] = []
  private var deadlines = DeadlineHeap()
  private var slotsByKey: [SessionKey: Int] = [:]
  private var slotsByDiscriminator: [UInt32: Int] = [:]
  private var slotsByPeer: [IPAddress: [Int]] = [:]
  /// The interface indices by name. A session that specifies an interface accepts packets only from that interface.
  package var interfaceIndices: [String: Int32] = [:]

  /// The number of dropped packets by reason.
  package private(set) var dropCounts: [DropReason: Int] = [:]

  private struct Entry {
    var session: Session
    var lastDrop: SessionStatus.DroppedPacket?
    /// The index of the interface on which the peer's last packet arrived.
    var interfaceIndex: Int32?
  }

  /// The addresses, interface and TTL of a received packet.
  package struct PacketMetadata: Hashable, Sendable {
    package var source: IPAddress
    package var destination: IPAddress
    /// Whether the packet is single-hop or multihop, as determined by its destination port.
    package var kind: SessionKind
    /// The index of the interface on which the packet arrived.
    package var interfaceIndex: Int32
    /// The TTL or hop limit, or -1 if it is unknown.
    package var timeToLive: Int32
    package var vrf: String?

    package init(
      source: IPAddress, destination: IPAddress, kind: SessionKind, interfaceIndex: Int32,
      timeToLive: Int32, vrf: String? = nil
    ) {
      self.source = source
      self.destination = destination
      self.kind = kind
      self.interfaceIndex = interfaceIndex
      self.timeToLive = timeToLive
      self.vrf = vrf
    }
  }

  package init() {}

  package var isEmpty: Bool { slotsByDiscriminator.isEmpty }

  /// The deadline for the next call to ``advance(now:using:into:)``, or nil if no timer is running.
  package var deadline: Instant? { deadlines.first?.due }

  // MARK: Sessions

  /// Replaces the settings of all sessions. If several have the same key, the first is used.
  ///
  /// Existing sessions keep their state and negotiate the new intervals. Peers of removed sessions are sent AdminDown.
  package mutating func setSessions(
    _ desired: [SessionSettings], now: Instant, using generator: inout some RandomNumberGenerator,
    into actions: inout [Action]
  ) {
    let desired = Dictionary(desired.map { ($0.key, $0) }) { first, _ in first }
    for (key, slot) in slotsByKey where desired[key]?.kind != sessions[slot]?.session.settings.kind
    {
      sessions[slot]?.session.shutDown(now: now)
      sessions[slot]?.session.advance(now: now, using: &generator, into: &actions)
      updateDeadline(of: slot, into: &actions)
    }
    for settings in desired.values {
      if let slot = slotsByKey[settings.key], sessions[slot]?.session.isShuttingDown == false {
        sessions[slot]?.session.update(settings, now: now, using: &generator, into: &actions)
        updateDeadline(of: slot, into: &actions)
      } else {
        insert(settings, now: now, using: &generator, into: &actions)
      }
    }
  }

  /// Shuts down all sessions. Each peer is sent AdminDown three times within 100 ms, after which no sessions remain.
  package mutating func shutDown(
    now: Instant, using generator: inout some RandomNumberGenerator, into actions: inout [Action]
  ) {
    setSessions([], now: now, using: &generator, into: &actions)
  }

  private mutating func insert(
    _ settings: SessionSettings, now: Instant, using generator: inout some RandomNumberGenerator,
    into actions: inout [Action]
  ) {
    // Drop any sessions to this peer that are still shutting down. Each has already sent AdminDown once, and a repeat
    // would take the new session down.
    for slot in slotsByPeer[settings.key.peer] ?? []
    where sessions[slot]?.session.isShuttingDown == true {
      remove(slot, into: &actions)
    }
    let session = Session(settings, localDiscr: unusedDiscriminator(using: &generator), now: now)
    let slot = freeSlots.popLast() ?? sessions.count
    if slot == sessions.count { sessions.append(nil) }
    sessions[slot] = Entry(session: session)
    slotsByKey[settings.key] = slot
    slotsByDiscriminator[session.localDiscr] = slot
    slotsByPeer[settings.key.peer, default: []].append(slot)
    deadlines.set(slot, due: session.deadline)
  }

  private mutating func remove(_ slot: Int, into actions: inout [Action]) {
    guard let session = sessions[slot]?.session else { return }
    let key = session.settings.key
    sessions[slot] = nil
    freeSlots.append(slot)
    slotsByKey[key] = nil
    slotsByDiscriminator[session.localDiscr] = nil
    slotsByPeer[key.peer]?.removeAll { $0 == slot }
    if slotsByPeer[key.peer]?.isEmpty == true { slotsByPeer[key.peer] = nil }
    deadlines.set(slot, due: nil)
    actions.append(.close(session: session.localDiscr))
  }

  /// Updates the deadline of a session that changed, or removes the session if it has shut down.
  private mutating func updateDeadline(of slot: Int, into actions: inout [Action]) {
    guard let session = sessions[slot]?.session else { return }
    if session.isShutDown {
      remove(slot, into: &actions)
    } else {
      deadlines.set(slot, due: session.deadline)
    }
  }

  /// Returns a discriminator that is unique, nonzero and random, so that an attacker cannot guess it (§6.8.1).
  private func unusedDiscriminator(using generator: inout some RandomNumberGenerator) -> UInt32 {
    while true {
      let candidate = UInt32.random(in: 1...UInt32.max, using: &generator)
      if slotsByDiscriminator[candidate] == nil { return candidate }
    }
  }

  // MARK: Time

  /// Runs all timers that are due.
  ///
  /// Pass in received packets first, so that a delay on a busy host is not mistaken for a failure of the peer.
  package mutating func advance(
    now: Instant, using generator: inout some RandomNumberGenerator, into actions: inout [Action]
  ) {
    while let first = deadlines.first, first.due <= now {
      sessions[first.slot]?.session.advance(now: now, using: &generator, into: &actions)
      updateDeadline(of: first.slot, into: &actions)
    }
  }

  // MARK: Packets

  /// Handles the payload of a Control packet.
  package mutating func receive(
    _ bytes: RawSpan, _ metadata: PacketMetadata, now: Instant,
    using generator: inout some RandomNumberGenerator, into actions: inout [Action]
  ) {
    do throws(DropReason) {
      let packet = try ControlPacket(decoding: bytes)
      let slot = try slot(of: packet, metadata)
      try validate(metadata, forSlot: slot)
      sessions[slot]?.interfaceIndex = metadata.interfaceIndex
      sessions[slot]?.session.receive(packet, now: now, using: &generator, into: &actions)
      updateDeadline(of: slot, into: &actions)
    } catch {
      dropCounts[error, default: 0] += 1
    }
  }

  /// Finds the session by discriminator, or by address if the peer has not learned the discriminator yet (§6.3).
  private func slot(
    of packet: ControlPacket, _ metadata: PacketMetadata
  ) throws(DropReason) -> Int {
    let slot =
      packet.yourDiscr != 0
      ? slotsByDiscriminator[packet.yourDiscr]
      : slotsByPeer[metadata.source]?.first { session(inSlot: $0, matches: metadata) }
    guard let slot, session(inSlot: slot, matches: metadata) else { throw .noSession }
    return slot
  }

  private func session(inSlot slot: Int, matches metadata: PacketMetadata) -> Bool {
    guard let key = sessions[slot]?.session.settings.key, key.peer == metadata.source,
      key.vrf == metadata.vrf, key.local ?? metadata.destination == metadata.destination
    else { return false }
    guard let interface = key.interface else { return true }
    return interfaceIndices[interface] == metadata.interfaceIndex
  }

  /// Checks that a session can accept a packet. Records a drop and throws if the session is shutting down, the TTL
  /// is too low, or the session rejects the packet's kind (single-hop or multihop).
  private mutating func validate(_ metadata: PacketMetadata, forSlot slot: Int) throws(DropReason) {
    guard var entry = sessions[slot] else { throw .noSession }
    defer { sessions[slot] = entry }
    let minimumTTL =
      switch metadata.kind {
      // RFC 5881 §5: GTSM is required because the session is not authenticated.
      case .singleHop: 255 as Int32
      case .multihop: Int32(entry.session.settings.minimumTimeToLive ?? 0)
      }
    let reason: DropReason? =
      if entry.session.isShuttingDown {
        .administrativelyDown
      } else if metadata.timeToLive < minimumTTL {
        .timeToLive
      } else if !entry.session.accepts(metadata.kind) {
        .hopModeMismatch
      } else {
        nil
      }
    guard let reason else { return }
    entry.session.counters.packetsDropped += 1
    entry.lastDrop = SessionStatus.DroppedPacket(reason: reason, timeToLive: metadata.timeToLive)
    throw reason
  }

  // MARK: Echoes

  /// Returns whether a session exists and currently sends echo packets.
  package func isSendingEchoes(session discriminator: UInt32) -> Bool {
    guard let slot = slotsByDiscriminator[discriminator] else { return false }
    return sessions[slot]?.session.echoTiming.nextTransmission != nil
  }

  /// Records that the peer looped back one of a session's echo packets.
  package mutating func recordReturnedEcho(session discriminator: UInt32, now: Instant) {
    guard let slot = slotsByDiscriminator[discriminator] else { return }
    sessions[slot]?.session.recordReturnedEcho(now: now)
    deadlines.set(slot, due: sessions[slot]?.session.deadline)
  }

  /// Records that an ``Action/sendEcho(session:)`` failed.
  package mutating func recordEchoSendFailure(session discriminator: UInt32) {
    guard let slot = slotsByDiscriminator[discriminator] else { return }
    sessions[slot]?.session.recordEchoSendFailure()
    deadlines.set(slot, due: sessions[slot]?.session.deadline)
  }

  // MARK: Status

  /// The status of all sessions, sorted by peer.
  package var statuses: [SessionStatus] {
    sessions.compactMap(\.self).map { entry in
      let session = entry.session
      return SessionStatus(
        key: session.settings.key, kind: session.kind, state: session.sessionState,
        stateChangedAt: session.stateChangedAt, diagnostic: session.localDiag,
        detectionTime: session.detectionTime, remoteDetectionTime: session.remoteDetectionTime,
        counters: session.counters, lastDrop: entry.lastDrop)
    }.sorted { $0.key.peer < $1.key.peer }
  }

  package func key(ofSession discriminator: UInt32) -> SessionKey? {
    slotsByDiscriminator[discriminator].flatMap { sessions[$0]?.session.settings.key }
  }

  /// Returns the index of the interface on which the peer's last packet arrived.
  package func interfaceIndex(ofSession discriminator: UInt32) -> Int32? {
    slotsByDiscriminator[discriminator].flatMap { sessions[$0]?.interfaceIndex }
  }
}
