// The states of members, and how messages change them.
extension Memberlist {
  // MARK: Alive

  /// Announces this member with its current metadata.
  mutating func announceSelf(_ step: inout Step<some RandomNumberGenerator>) {
    own.raiseIncarnation()
    if table[name] == nil {
      table.insert(
        MemberTable.Record(
          member: own.member, metadata: own.sentMetadata, versions: own.versions, since: step.now),
        using: &step.generator)
    }
    broadcastSelf()
    tellOthers(.alive(own.alive), &step)
  }

  /// Updates the local member's record and queues it for broadcast.
  private mutating func broadcastSelf() {
    table[name]?.member.incarnation = own.incarnation
    table[name]?.member.metadata = own.metadata
    table[name]?.metadata = own.sentMetadata
    queue.add(Message.alive(own.alive).encoded, about: name)
  }

  /// Refutes a message about this member, with a higher incarnation.
  private mutating func refute(
    accused: UInt32, _ step: inout Step<some RandomNumberGenerator>
  ) {
    own.raiseIncarnation(above: accused)
    // A member that has to refute a message may have been too slow to respond.
    awareness.apply(1)
    broadcastSelf()
    step.report(.refuted(incarnation: own.incarnation))
    if watch.isOn { tellOthers(.alive(own.alive), &step) }
  }

  /// Corrects a member that holds an impossibly high incarnation for this member.
  ///
  /// Members running this implementation revert to the real incarnation. Other implementations need a higher one.
  private mutating func object(
    to incarnation: UInt32, of believer: MemberAddress?,
    _ step: inout Step<some RandomNumberGenerator>
  ) {
    guard phase == .running, let believer else { return }
    var higher = own.alive
    higher.incarnation = incarnation
    var answers = [Message.alive(own.alive).encoded]
    if incarnation < .max {
      higher.incarnation += 1
      answers.insert(Message.alive(higher).encoded, at: 0)
    }
    send(answers, to: believer, knownAs: nil, &step)
  }

  /// Handles an `alive` message.
  ///
  /// - Parameter source: The sender of the message, if known.
  mutating func handle(
    _ alive: Alive, from source: MemberAddress?, _ step: inout Step<some RandomNumberGenerator>
  ) {
    if let versions = alive.versions, !versions.isPossible {
      return step.report(.ignored(.impossibleVersions(alive.node), from: nil))
    }
    guard alive.node != name else { return handleAliveSelf(alive, from: source, &step) }
    guard alive.address.isOfSameFamily(as: own.address) else {
      return step.report(.ignored(.otherFamily(alive.node), from: nil))
    }
    if let known = table[alive.node] {
      var isReplaced = false
      if known.member.address != alive.address {
        guard mayReclaim(known, at: alive.address, now: step.now) else {
          return step.report(.conflict(known.member, claimed: alive.address))
        }
        isReplaced = true
      }
      if !isReplaced {
        switch Self.standing(of: alive.incarnation, known.member, from: source) {
        case .newer: break
        case .same, .older: return
        case .impossible:
          return step.report(.ignored(.impossibleIncarnation(alive.node), from: nil))
        }
      }
    } else {
      guard alive.incarnation > 0 else { return }
      guard table.count < Limits.members else {
        return step.report(.ignored(.tooManyMembers, from: nil))
      }
      let member = Member(
        name: alive.node, address: alive.address, metadata: [], incarnation: 0, state: .dead,
        versions: .unknown)
      table.insert(
        MemberTable.Record(member: member, since: step.now), using: &step.generator)
    }
    accept(alive, &step)
  }

  /// The incarnation of a message compared with the known one.
  private enum Standing {
    case newer
    case same
    case older
    /// No member can have reached this incarnation. If it were accepted, the member could not refute it.
    case impossible
  }

  /// Compares an incarnation with the known one. If they are impossibly far apart, only a message from the member
  /// itself is accepted.
  private static func standing(
    of incarnation: UInt32, _ member: Member, from source: MemberAddress?
  ) -> Standing {
    guard incarnation != member.incarnation else { return .same }
    let isHigher = incarnation > member.incarnation
    let distance =
      isHigher ? incarnation - member.incarnation : member.incarnation - incarnation
    guard distance >= Limits.incarnationStep else { return isHigher ? .newer : .older }
    guard source == member.address else { return isHigher ? .impossible : .older }
    return .newer
  }

  private mutating func accept(_ alive: Alive, _ step: inout Step<some RandomNumberGenerator>) {
    guard var record = table[alive.node] else { return }
    let before = record.member
    if record.suspicion != nil {
      record.suspicion = nil
      step.cancelTimer(.suspicion(alive.node))
    }
    record.member.incarnation = alive.incarnation
    record.member.address = alive.address
    record.member.metadata = alive.metadata ?? []
    record.metadata = alive.metadata
    if let versions = alive.versions {
      record.versions = versions
      record.member.versions = versions
    }
    if before.state != .alive {
      record.member.state = .alive
      record.since = step.now
    }
    table[alive.node] = record
    queue.add(Message.alive(alive).encoded, about: alive.node)
    watch.noteAlive(record.member, now: step.now)
    if !before.state.isPresent {
      step.report(.joined(record.member))
    } else if before.metadata != record.member.metadata || before.address != record.member.address {
      step.report(.updated(record.member))
    }
  }

  /// Returns whether a known name may be reused with a different address.
  private func mayReclaim(
    _ known: MemberTable.Record, at address: MemberAddress, now: ContinuousClock.Instant
  ) -> Bool {
    if let place = peers.address(of: known.member.name) { return place == address }
    return switch known.member.state {
    case .left: true
    case .dead: parameters.deadNodeReclaim > .zero && now - known.since > parameters.deadNodeReclaim
    case .alive, .suspect: false
    }
  }

  /// Handles a forwarded `alive` message about this member, which may originate from a previous process.
  private mutating func handleAliveSelf(
    _ alive: Alive, from source: MemberAddress?, _ step: inout Step<some RandomNumberGenerator>
  ) {
    // The message is out of date if this member is leaving.
    guard phase == .running, let known = table[name] else { return }
    guard alive.address == own.address else {
      return step.report(.conflict(known.member, claimed: alive.address))
    }
    switch Self.standing(of: alive.incarnation, known.member, from: nil) {
    case .newer, .same: break
    case .older: return
    case .impossible:
      step.report(.ignored(.impossibleIncarnation(name), from: source))
      return object(to: alive.incarnation, of: source, &step)
    }
    // A message from before a restart can have the same incarnation but different contents.
    if alive.incarnation == own.incarnation, alive.metadata ?? [] == own.metadata,
      alive.versions == own.versions
    {
      return
    }
    refute(accused: alive.incarnation, &step)
    tellOthers(.alive(own.alive), &step)
  }

  // MARK: Suspect

  /// The accused member; nil when it is unknown or has already refuted the accusation.
  private mutating func accused(
    by accusation: Accusation, from source: MemberAddress?,
    _ step: inout Step<some RandomNumberGenerator>
  ) -> MemberTable.Record? {
    guard let record = table[accusation.node] else { return nil }
    let isOwn = accusation.node == name
    switch Self.standing(of: accusation.incarnation, record.member, from: isOwn ? nil : source) {
    case .newer, .same: return record
    case .older: return nil
    case .impossible:
      step.report(.ignored(.impossibleIncarnation(accusation.node), from: nil))
      if isOwn { object(to: accusation.incarnation, of: source, &step) }
      return nil
    }
  }

  mutating func handleSuspect(
    _ accusation: Accusation, from source: MemberAddress? = nil,
    _ step: inout Step<some RandomNumberGenerator>
  ) {
    if watch.isOn, accusation.node == name, accusation.incarnation < own.incarnation, let source {
      // The sender has missed the refutation.
      return send([Message.alive(own.alive).encoded], to: source, knownAs: nil, &step)
    }
    guard let record = accused(by: accusation, from: source, &step) else { return }
    if record.suspicion != nil { return confirm(accusation, &step) }
    guard record.member.state == .alive else { return }
    guard accusation.node != name else {
      if phase == .running { refute(accused: accusation.incarnation, &step) }
      return
    }
    let minimum = suspicionTimeout(
      multiplier: parameters.suspicionMultiplier, memberCount: table.count,
      probeInterval: parameters.probeInterval)
    let suspicion = Suspicion(
      by: accusation.from,
      expectedConfirmations: expectedConfirmations(
        suspicionMultiplier: parameters.suspicionMultiplier, memberCount: table.count),
      minimum: minimum, maximum: minimum * parameters.suspicionMaxTimeoutMultiplier,
      now: step.now)
    table[accusation.node]?.member.incarnation = accusation.incarnation
    table[accusation.node]?.member.state = .suspect
    table[accusation.node]?.since = step.now
    table[accusation.node]?.suspicion = suspicion
    step.setTimer(.suspicion(accusation.node), at: suspicion.deadline)
    queue.add(Message.suspect(accusation).encoded, about: accusation.node)
    watch.noteSuspicion(of: accusation.node, now: step.now)
    if let member = table[accusation.node]?.member {
      step.report(.suspected(member, by: accusation.from))
    }
  }

  private mutating func confirm(
    _ accusation: Accusation, _ step: inout Step<some RandomNumberGenerator>
  ) {
    guard table[accusation.node]?.suspicion?.confirm(by: accusation.from) == true,
      let deadline = table[accusation.node]?.suspicion?.deadline
    else { return }
    step.setTimer(.suspicion(accusation.node), at: deadline)
    queue.add(Message.suspect(accusation).encoded, about: accusation.node)
  }

  /// Declares a member dead if it did not refute a suspicion in time.
  mutating func endSuspicion(of name: String, _ step: inout Step<some RandomNumberGenerator>) {
    guard let record = table[name], let suspicion = record.suspicion else { return }
    // The suspicion may have been extended since the timer was set.
    guard suspicion.deadline <= step.now else {
      return step.setTimer(.suspicion(name), at: suspicion.deadline)
    }
    handleDead(
      Accusation(incarnation: record.member.incarnation, node: name, from: self.name), &step)
  }

  mutating func restartSuspicions(_ step: inout Step<some RandomNumberGenerator>) {
    for record in Array(table.all) where record.suspicion != nil {
      let name = record.member.name
      table[name]?.suspicion?.restart(now: step.now)
      if let deadline = table[name]?.suspicion?.deadline {
        step.setTimer(.suspicion(name), at: deadline)
      }
    }
  }

  // MARK: Dead

  mutating func handleDead(
    _ accusation: Accusation, from source: MemberAddress? = nil,
    _ step: inout Step<some RandomNumberGenerator>
  ) {
    guard let record = accused(by: accusation, from: source, &step) else { return }
    if record.suspicion != nil {
      table[accusation.node]?.suspicion = nil
      step.cancelTimer(.suspicion(accusation.node))
    }
    guard record.member.state.isPresent else { return }
    if accusation.node == name, phase == .running {
      return refute(accused: accusation.incarnation, &step)
    }
    queue.add(Message.dead(accusation).encoded, about: accusation.node)
    table[accusation.node]?.member.incarnation = accusation.incarnation
    table[accusation.node]?.member.state = accusation.node == accusation.from ? .left : .dead
    table[accusation.node]?.since = step.now
    guard accusation.node != name, let member = table[accusation.node]?.member else { return }
    watch.noteDeparture(of: member, now: step.now)
    step.report(.left(member))
    // Gossip does not reach members that left, so the member gets this message directly, in case it did not leave.
    if member.state == .left, source != member.address {
      send([Message.dead(accusation).encoded], to: member.address, knownAs: member, &step)
    }
  }

  // MARK: Whole tables

  /// Merges the table of another member. Members that it lists as dead only become suspect, so that they can refute it.
  ///
  /// - Parameter source: The address of the other member, if known.
  mutating func merge(
    _ rows: [PushPull.Row], from source: MemberAddress? = nil,
    _ step: inout Step<some RandomNumberGenerator>
  ) {
    let departed = rows.filter { $0.state == .left && table[$0.name] == nil }
    if !departed.isEmpty {
      earlierDepartures = Dictionary(departed.map { ($0.name, $0.metadata ?? []) }) { $1 }
    }
    for row in rows {
      switch row.state {
      case .alive:
        handle(
          Alive(
            incarnation: row.incarnation, node: row.name, address: row.address,
            metadata: row.metadata, versions: row.versions), from: source, &step)
      case .left:
        handleDead(
          Accusation(incarnation: row.incarnation, node: row.name, from: row.name), from: source,
          &step)
      case .suspect, .dead:
        handleSuspect(
          Accusation(incarnation: row.incarnation, node: row.name, from: name), from: source, &step)
      }
    }
    // After a restart, the other members ignore this member until they receive its refutation. Send it now that they
    // are all known, because gossip can miss one of them for seconds.
    let isMisreported = rows.contains { $0.name == name && $0.state != .alive }
    if isMisreported, phase == .running { tellOthers(.alive(own.alive), &step) }
  }

  /// Returns the local member table as a push/pull message.
  func tableMessage(isJoin: Bool) -> StreamMessage {
    .pushPull(
      PushPull(
        isJoin: isJoin,
        rows: table.all.map { record in
          PushPull.Row(
            name: record.member.name, address: record.member.address, metadata: record.metadata,
            incarnation: record.member.incarnation, state: record.member.state,
            versions: record.versions)
        }))
  }
}
