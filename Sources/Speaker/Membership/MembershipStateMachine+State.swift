// The states of members, and how messages change them.
extension MembershipStateMachine {
  // MARK: Alive

  /// Announces this member with its current metadata.
  mutating func announceSelf(_ context: inout EventContext<some RandomNumberGenerator>) {
    localMember.incrementIncarnation()
    if table[name] == nil {
      table.insert(
        MemberTable.Record(
          member: localMember.member, wireMetadata: localMember.wireMetadata,
          wireVersions: localMember.versions, stateChangeTime: context.now),
        using: &context.generator)
    }
    broadcastSelf()
    sendToMembers(.alive(localMember.aliveMessage), &context)
  }

  /// Updates the local member's record and queues it for broadcast.
  private mutating func broadcastSelf() {
    table[name]?.member.incarnation = localMember.incarnation
    table[name]?.member.metadata = localMember.metadata
    table[name]?.wireMetadata = localMember.wireMetadata
    broadcastQueue.add(Message.alive(localMember.aliveMessage).encoded, about: name)
  }

  /// Refutes a message about this member by broadcasting an `alive` message with a higher incarnation.
  private mutating func refute(
    accusedIncarnation: UInt32, _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    localMember.incrementIncarnation(above: accusedIncarnation)
    // Worsen the local health score, because the accusation suggests that this member was too slow to respond.
    awareness.adjustScore(by: 1)
    broadcastSelf()
    context.report(.refuted(incarnation: localMember.incarnation))
    guard failureDetector.isEnabled else { return }
    sendToMembers(.alive(localMember.aliveMessage), &context)
    // This member may have been cut off, so let the members that it has declared dead refute that too.
    let dead = table.randomRecords(Limits.maximumDirectRecipients, using: &context.generator) {
      $0.member.state == .dead
    }
    for member in dead.map(\.member) {
      // The `alive` message comes first, so that the member includes this one when it sends its refutation.
      resendSuspicion(to: member, after: .alive(localMember.aliveMessage), &context)
    }
  }

  /// Sends a correction to a peer that has recorded an impossibly high incarnation for this member.
  ///
  /// Members that run this implementation revert to the real incarnation, but other implementations accept only an
  /// even higher incarnation. The correction therefore contains one `alive` message for each case.
  private mutating func correctIncarnation(
    _ incarnation: UInt32, heldBy peer: MemberAddress?,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard phase == .running, let peer else { return }
    var replies = [Message.alive(localMember.aliveMessage).encoded]
    if incarnation < .max {
      var higher = localMember.aliveMessage
      higher.incarnation = incarnation + 1
      replies.insert(Message.alive(higher).encoded, at: 0)
    }
    send(replies, to: peer, receiver: nil, &context)
  }

  /// Handles an `alive` message.
  ///
  /// - Parameter source: The sender of the message, if known.
  mutating func handle(
    _ alive: Alive, from source: MemberAddress?,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    if let versions = alive.versions, !versions.isValid {
      return context.report(.ignored(.invalidVersions(alive.node), from: nil))
    }
    guard alive.node != name else { return handleAliveAboutSelf(alive, from: source, &context) }
    guard alive.address.hasSameFamily(as: localMember.address) else {
      return context.report(.ignored(.otherFamily(alive.node), from: nil))
    }
    if let known = table[alive.node] {
      if known.member.address != alive.address {
        guard canReclaim(known, at: alive.address, now: context.now) else {
          return context.report(.conflict(known.member, claimed: alive.address))
        }
      } else {
        switch Self.compareIncarnation(alive.incarnation, with: known.member, from: source) {
        case .newer: break
        case .same, .older: return
        case .invalid:
          return context.report(.ignored(.invalidIncarnation(alive.node), from: nil))
        }
      }
    } else {
      guard alive.incarnation > 0 else { return }
      guard table.count < Limits.maximumMembers else {
        return context.report(.ignored(.tooManyMembers, from: nil))
      }
      let member = Member(
        name: alive.node, address: alive.address, metadata: [], incarnation: 0, state: .dead,
        versions: .unknown)
      table.insert(
        MemberTable.Record(member: member, stateChangeTime: context.now), using: &context.generator)
    }
    accept(alive, &context)
  }

  /// Whether a message's incarnation is older than, equal to, or newer than the member's known incarnation.
  private enum IncarnationOrder {
    case newer
    case same
    case older
    /// The incarnation is implausibly high. If the message were accepted, the member could not refute it.
    case invalid
  }

  /// Compares a message's incarnation with the member's known incarnation. If the difference is implausibly large,
  /// the message is accepted only if it comes from the member itself.
  private static func compareIncarnation(
    _ incarnation: UInt32, with member: Member, from source: MemberAddress?
  ) -> IncarnationOrder {
    guard incarnation != member.incarnation else { return .same }
    let isHigher = incarnation > member.incarnation
    let distance =
      isHigher ? incarnation - member.incarnation : member.incarnation - incarnation
    guard distance >= Limits.forgedIncarnationThreshold else { return isHigher ? .newer : .older }
    guard source == member.address else { return isHigher ? .invalid : .older }
    return .newer
  }

  private mutating func accept(
    _ alive: Alive, _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard var record = table[alive.node] else { return }
    let before = record.member
    if record.suspicion != nil {
      record.suspicion = nil
      context.cancelTimer(.suspicion(alive.node))
    }
    record.member.incarnation = alive.incarnation
    record.member.address = alive.address
    record.member.metadata = alive.metadata ?? []
    record.wireMetadata = alive.metadata
    if let versions = alive.versions {
      record.wireVersions = versions
      record.member.versions = versions
    }
    if before.state != .alive {
      record.member.state = .alive
      record.stateChangeTime = context.now
    }
    table[alive.node] = record
    peerKeys.recordIncarnation(of: record.member, in: table)
    seedPeers.addressesWithOtherKey.remove(alive.address)
    broadcastQueue.add(Message.alive(alive).encoded, about: alive.node)
    failureDetector.handleAlive(record.member, now: context.now)
    // A member that was cut off has missed any change of this member's metadata, and gossip has stopped repeating it.
    let isNew = before.incarnation == 0
    let wasSilent = before.state == .suspect || before.state == .dead && !isNew
    if wasSilent, failureDetector.isEnabled, phase == .running {
      let message = Message.alive(localMember.aliveMessage)
      send([message.encoded], to: alive.address, receiver: record.member, &context)
    }
    if !before.state.isPresent {
      context.report(.joined(record.member))
    } else if before.state == .suspect || before.metadata != record.member.metadata
      || before.address != record.member.address
    {
      context.report(.updated(record.member))
    }
  }

  /// Returns whether a known name may be reused with a different address.
  private func canReclaim(
    _ known: MemberTable.Record, at address: MemberAddress, now: ContinuousClock.Instant
  ) -> Bool {
    if let expectedAddress = seedPeers.addressesByName[known.member.name] {
      return expectedAddress == address
    }
    return switch known.member.state {
    case .left: true
    case .dead:
      parameters.deadNodeReclaimTime > .zero
        && now - known.stateChangeTime > parameters.deadNodeReclaimTime
    case .alive, .suspect: false
    }
  }

  /// Handles a forwarded `alive` message about this member. The message may predate a restart of this member.
  private mutating func handleAliveAboutSelf(
    _ alive: Alive, from source: MemberAddress?,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    // The message is out of date if this member is leaving.
    guard phase == .running, let known = table[name] else { return }
    guard alive.address == localMember.address else {
      return context.report(.conflict(known.member, claimed: alive.address))
    }
    switch Self.compareIncarnation(alive.incarnation, with: known.member, from: nil) {
    case .newer, .same: break
    case .older: return
    case .invalid:
      context.report(.ignored(.invalidIncarnation(name), from: source))
      return correctIncarnation(alive.incarnation, heldBy: source, &context)
    }
    // A message from before a restart can have the same incarnation but different contents.
    if alive.incarnation == localMember.incarnation, alive.metadata ?? [] == localMember.metadata,
      alive.versions == localMember.versions
    {
      return
    }
    refute(accusedIncarnation: alive.incarnation, &context)
    sendToMembers(.alive(localMember.aliveMessage), &context)
  }

  // MARK: Suspect

  /// Returns the accused member's record, or nil if the member is unknown or the accusation's incarnation is outdated
  /// or invalid.
  private mutating func accusedRecord(
    for accusation: Accusation, from source: MemberAddress?,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) -> MemberTable.Record? {
    guard let record = table[accusation.node] else { return nil }
    let isLocal = accusation.node == name
    switch Self.compareIncarnation(
      accusation.incarnation, with: record.member, from: isLocal ? nil : source)
    {
    case .newer, .same: return record
    case .older: return nil
    case .invalid:
      context.report(.ignored(.invalidIncarnation(accusation.node), from: nil))
      if isLocal { correctIncarnation(accusation.incarnation, heldBy: source, &context) }
      return nil
    }
  }

  mutating func handleSuspect(
    _ accusation: Accusation, from source: MemberAddress? = nil,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    alertEndTime = context.now + Self.alertDuration
    if failureDetector.isEnabled, accusation.node == name,
      accusation.incarnation < localMember.incarnation, let source
    {
      // The accusation has already been refuted, but the sender missed the refutation, so resend it.
      if let accuser = table[accusation.accuser]?.member, accuser.state == .dead,
        accuser.address == source
      {
        // The sender is back from an outage, and has yet to learn that it was declared dead.
        return resendSuspicion(to: accuser, after: .alive(localMember.aliveMessage), &context)
      }
      return send(
        [Message.alive(localMember.aliveMessage).encoded], to: source, receiver: nil, &context)
    }
    guard let record = accusedRecord(for: accusation, from: source, &context) else { return }
    if record.suspicion != nil { return confirmSuspicion(accusation, &context) }
    guard record.member.state == .alive else { return }
    guard accusation.node != name else {
      if phase == .running { refute(accusedIncarnation: accusation.incarnation, &context) }
      return
    }
    var minimum = suspicionTimeout(
      multiplier: parameters.suspicionMultiplier, memberCount: table.count,
      probeInterval: parameters.probeInterval)
    if failureDetector.isEnabled, parameters.isSlowerThanDefault {
      // Kernel probes raise a suspicion earlier than gossip does, which must not shorten the tolerated outage.
      minimum = max(minimum, parameters.unreachableTimeout + .seconds(1))
    }
    let suspicion = Suspicion(
      by: accusation.accuser,
      expectedConfirmations: expectedConfirmations(
        suspicionMultiplier: parameters.suspicionMultiplier, memberCount: table.count),
      minimumTimeout: minimum, maximumTimeout: minimum * parameters.suspicionMaxTimeoutMultiplier,
      now: context.now)
    table[accusation.node]?.member.incarnation = accusation.incarnation
    table[accusation.node]?.member.state = .suspect
    table[accusation.node]?.stateChangeTime = context.now
    table[accusation.node]?.suspicion = suspicion
    context.setTimer(.suspicion(accusation.node), at: suspicion.deadline)
    broadcastQueue.add(Message.suspect(accusation).encoded, about: accusation.node)
    failureDetector.handleSuspicion(of: accusation.node, now: context.now)
    if let member = table[accusation.node]?.member {
      context.report(.suspected(member, by: accusation.accuser))
    }
  }

  private mutating func confirmSuspicion(
    _ accusation: Accusation, _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard table[accusation.node]?.suspicion?.confirm(by: accusation.accuser) == true,
      let deadline = table[accusation.node]?.suspicion?.deadline
    else { return }
    context.setTimer(.suspicion(accusation.node), at: deadline)
    broadcastQueue.add(Message.suspect(accusation).encoded, about: accusation.node)
  }

  /// Declares a member dead if it did not refute a suspicion in time.
  mutating func suspicionTimedOut(
    for name: String, _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard let record = table[name], let suspicion = record.suspicion else { return }
    // The suspicion may have been extended since the timer was set. It must also outlast a postponed verdict of the
    // kernel probes, which raised it early and keep probing a node only if they have declared it dead.
    let verdictTime = failureDetector.postponedVerdictTime(for: name)?.advanced(by: .seconds(1))
    let deadline = max(suspicion.deadline, verdictTime ?? suspicion.deadline)
    guard deadline <= context.now else { return context.setTimer(.suspicion(name), at: deadline) }
    handleDead(
      Accusation(incarnation: record.member.incarnation, node: name, accuser: self.name), &context)
  }

  mutating func restartSuspicions(_ context: inout EventContext<some RandomNumberGenerator>) {
    for record in Array(table.allRecords) where record.suspicion != nil {
      let name = record.member.name
      table[name]?.suspicion?.restart(now: context.now)
      if let deadline = table[name]?.suspicion?.deadline {
        context.setTimer(.suspicion(name), at: deadline)
      }
    }
  }

  // MARK: Dead

  mutating func handleDead(
    _ accusation: Accusation, from source: MemberAddress? = nil,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard let record = accusedRecord(for: accusation, from: source, &context) else { return }
    // Every member hears of a suspicion seconds before it expires, unless the accuser was cut off.
    if failureDetector.isEnabled, accusation.accuser != accusation.node,
      record.member.state == .alive
        || record.suspicion != nil
          && context.now - record.stateChangeTime < parameters.probeInterval
    {
      return handleSuspect(accusation, from: source, &context)
    }
    if record.suspicion != nil {
      table[accusation.node]?.suspicion = nil
      context.cancelTimer(.suspicion(accusation.node))
    }
    guard record.member.state.isPresent else { return }
    if accusation.node == name, phase == .running {
      return refute(accusedIncarnation: accusation.incarnation, &context)
    }
    broadcastQueue.add(Message.dead(accusation).encoded, about: accusation.node)
    table[accusation.node]?.member.incarnation = accusation.incarnation
    table[accusation.node]?.member.state = accusation.node == accusation.accuser ? .left : .dead
    table[accusation.node]?.stateChangeTime = context.now
    guard accusation.node != name, let member = table[accusation.node]?.member else { return }
    if member.state == .dead { lastDeathTime = context.now }
    failureDetector.handleDeparture(of: member, now: context.now)
    context.report(.left(member))
    // Members that left receive no gossip, so forward the leave message to the member directly. If the message is
    // forged, the member can then refute it.
    if member.state == .left, source != member.address {
      send([Message.dead(accusation).encoded], to: member.address, receiver: member, &context)
    }
  }

  // MARK: Push/pull

  /// Merges another member's table into the local table. Members that it lists as dead are marked as suspect
  /// instead, which gives them a chance to refute the report.
  ///
  /// - Parameter source: The address of the other member, if known.
  mutating func merge(
    _ rows: [PushPull.Row], from source: MemberAddress? = nil,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    let departed = rows.filter { $0.state == .left && table[$0.alive.node] == nil }
    if !departed.isEmpty {
      let metadata = departed.map { ($0.alive.node, $0.alive.metadata ?? []) }
      departedMemberMetadata = Dictionary(metadata) { _, last in last }
    }
    for row in rows {
      let (node, incarnation) = (row.alive.node, row.alive.incarnation)
      switch row.state {
      case .alive: handle(row.alive, from: source, &context)
      case .left:
        handleDead(
          Accusation(incarnation: incarnation, node: node, accuser: node), from: source, &context)
      case .suspect, .dead:
        handleSuspect(
          Accusation(incarnation: incarnation, node: node, accuser: name), from: source, &context)
      }
    }
    // After this member restarts, the other members ignore it until they receive its refutation. Now that all
    // members are known, send the refutation directly, because gossip can take seconds to reach some of them.
    let isMisreported = rows.contains { $0.alive.node == name && $0.state != .alive }
    if isMisreported, phase == .running {
      sendToMembers(.alive(localMember.aliveMessage), &context)
    }
  }

  /// Returns the local member table as a push/pull message.
  func pushPullMessage(isJoin: Bool) -> StreamMessage {
    let rows = table.allRecords.map { record in
      let alive = Alive(
        incarnation: record.member.incarnation, node: record.member.name,
        address: record.member.address, metadata: record.wireMetadata, versions: record.wireVersions
      )
      return PushPull.Row(alive: alive, state: record.member.state)
    }
    return .pushPull(PushPull(isJoin: isJoin, rows: rows))
  }
}
