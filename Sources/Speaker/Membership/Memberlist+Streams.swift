// Streams: exchanging whole tables, joining, and pings over TCP.
extension Memberlist {
  struct Stream: Sendable {
    enum Role: Hashable, Sendable {
      /// Another member opened the connection and sends the first message.
      case inbound
      case pushPull(MemberAddress, isJoin: Bool)
      case ping(sequenceNumber: UInt32)
      /// The final response is being sent.
      case finishing
    }

    var role: Role
    var decoder: StreamDecoder
    /// The format at the start of the stream, as keys may change during it.
    let format: WireFormat
  }

  // MARK: Peers

  /// Sets the addresses that should be members.
  ///
  /// A push/pull exchange with each missing peer starts immediately and is retried every
  /// ``MemberlistParameters/rejoinInterval``. Each attempt results in ``Event/peerJoined(_:)`` or
  /// ``Event/peerFailed(_:_:)``. A peer that is already a member is reported as joined immediately. Addresses in the
  /// other IP family are skipped; see ``MemberAddress/isOfSameFamily(as:)``.
  ///
  /// - Parameter names: The expected address of each member name. This lets a replacement machine reuse a name at a new
  ///   address immediately.
  package mutating func setPeers(
    _ addresses: some Sequence<MemberAddress>, names: [String: MemberAddress] = [:],
    now: ContinuousClock.Instant, using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    let addresses = Set(addresses)
    return perform(now: now, using: &generator) { memberlist, step in
      let own = memberlist.own.address
      memberlist.peers.set(
        addresses.subtracting([own]).filter { $0.isOfSameFamily(as: own) }, names: names)
      guard memberlist.phase == .running else { return }
      let strangers = memberlist.strangers(among: memberlist.peers.addresses)
      for address in memberlist.peers.addresses where !strangers.contains(address) {
        step.report(.peerJoined(address))
      }
      memberlist.joinPeers(&step)
    }
  }

  mutating func rejoinTick(_ step: inout Step<some RandomNumberGenerator>) {
    ticks.next(.rejoin, parameters.rejoinInterval, &step)
    if phase == .running { joinPeers(&step) }
  }

  /// Starts a round of join attempts with all peers that are not members, a few at a time.
  private mutating func joinPeers(_ step: inout Step<some RandomNumberGenerator>) {
    peers.beginRound(strangers(among: peers.addresses))
    joinNextPeers(&step)
  }

  /// Continues the round, skipping peers that have become members in the meantime.
  private mutating func joinNextPeers(_ step: inout Step<some RandomNumberGenerator>) {
    guard !peers.waiting.isEmpty, phase == .running else { return }
    let strangers = strangers(among: peers.waiting)
    var joining = streams.joining
    while joining.count < Limits.joins, let address = peers.next() {
      guard !joining.contains(address) else { continue }
      if strangers.contains(address) {
        joining.insert(address)
        openPushPull(to: address, isJoin: true, &step)
      } else {
        step.report(.peerJoined(address))
      }
    }
  }

  /// Returns the addresses that do not belong to a present member.
  private func strangers(among addresses: some Sequence<MemberAddress>) -> Set<MemberAddress> {
    var strangers = Set(addresses)
    for record in table.all where record.member.state.isPresent {
      // Usually all addresses are found early, even in clusters with thousands of members.
      guard !strangers.isEmpty else { break }
      strangers.remove(record.member.address)
    }
    return strangers
  }

  // MARK: Outbound streams

  mutating func pushPullTick(_ step: inout Step<some RandomNumberGenerator>) {
    ticks.next(
      .pushPull,
      pushPullInterval(parameters.pushPullInterval, memberCount: table.count), &step)
    exchangeTables(&step)
  }

  /// Exchanges tables with a random member.
  mutating func exchangeTables(_ step: inout Step<some RandomNumberGenerator>) {
    let members = table.random(1, using: &step.generator) {
      $0.member.state == .alive && $0.member.name != name
    }
    for record in members { openPushPull(to: record.member.address, isJoin: false, &step) }
  }

  private mutating func openPushPull(
    to address: MemberAddress, isJoin: Bool, _ step: inout Step<some RandomNumberGenerator>
  ) {
    _ = openStream(
      .pushPull(address, isJoin: isJoin), to: address, tableMessage(isJoin: isJoin),
      timeout: parameters.streamTimeout, &step)
  }

  mutating func openStream(
    _ role: Stream.Role, to address: MemberAddress, _ message: StreamMessage, timeout: Duration,
    _ step: inout Step<some RandomNumberGenerator>
  ) -> StreamID {
    let id = addStream(role, timeout: timeout, &step)
    let bytes = format.streamMessage(message.encoded, using: &step.generator)
    step.act(.openStream(id, to: address, sending: format.labelHeader + bytes))
    return id
  }

  private mutating func addStream(
    _ role: Stream.Role, timeout: Duration, _ step: inout Step<some RandomNumberGenerator>
  ) -> StreamID {
    let id = streams.add(
      Stream(
        role: role, decoder: StreamDecoder(format: format, isDialler: role != .inbound),
        format: format))
    step.setTimer(.stream(id), after: timeout)
    return id
  }

  // MARK: Events

  /// Accepts an inbound connection. If the returned ID is nil, the caller must close the connection, because there are
  /// too many or the member has not started.
  package mutating func acceptStream(
    now: ContinuousClock.Instant, using generator: inout some RandomNumberGenerator
  ) -> (id: StreamID?, actions: [Action]) {
    var id: StreamID?
    let actions = perform(now: now, using: &generator) { memberlist, step in
      guard memberlist.phase != .notStarted,
        memberlist.streams.inboundCount < Limits.inboundStreams
      else { return step.report(.ignored(.tooBusy, from: nil)) }
      id = memberlist.addStream(.inbound, timeout: memberlist.parameters.streamTimeout, &step)
    }
    return (id, actions)
  }

  package mutating func receive(
    _ bytes: [UInt8], on id: StreamID, now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { memberlist, step in
      // Bytes that arrive after the response was sent are ignored.
      guard let role = memberlist.streams[id]?.role, role != .finishing else { return }
      do throws(WireError) {
        guard let message = try memberlist.streams.receive(bytes, on: id) else { return }
        memberlist.handle(message, role, id, &step)
      } catch {
        memberlist.refuse(error, role, id, &step)
      }
    }
  }

  /// Handles a stream that was closed or could not be opened.
  package mutating func streamClosed(
    _ id: StreamID, now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { memberlist, step in
      guard let stream = memberlist.streams.remove(id) else { return }
      step.cancelTimer(.stream(id))
      memberlist.reportFailure(.closed, stream.role, &step)
    }
  }

  mutating func streamTimedOut(_ id: StreamID, _ step: inout Step<some RandomNumberGenerator>) {
    guard let stream = streams.remove(id) else { return }
    step.act(.closeStream(id))
    reportFailure(.timedOut, stream.role, &step)
  }

  // MARK: Messages

  private mutating func handle(
    _ message: StreamMessage, _ role: Stream.Role, _ id: StreamID,
    _ step: inout Step<some RandomNumberGenerator>
  ) {
    switch (role, message) {
    case (.inbound, .pushPull(let table)):
      // Respond with the table from before the merge, because the peer already has the rest.
      finish(id, tableMessage(isJoin: table.isJoin), &step)
      if let conflict = versionConflict(with: table.rows) {
        step.report(.ignored(.impossibleVersions(conflict.name), from: nil))
      } else {
        merge(table.rows, &step)
      }
    case (.inbound, .ping(let ping)):
      guard ping.node.isEmpty || ping.node == name else {
        step.report(.ignored(.notForUs(ping.node), from: nil))
        return close(id, &step)
      }
      finish(id, .ack(sequenceNumber: ping.sequenceNumber), &step)
    case (.inbound, .user), (.inbound, .ack), (.inbound, .error):
      step.report(.ignored(.userMessage, from: nil))
      close(id, &step)
    case (.pushPull(let address, let isJoin), .pushPull(let table)):
      close(id, &step)
      if let conflict = versionConflict(with: table.rows) {
        let failure = StreamFailure.incompatible(
          member: conflict.name, conflict.versions)
        return reportFailure(failure, role, &step)
      }
      merge(table.rows, from: address, &step)
      if isJoin {
        step.report(.peerJoined(address))
        joinNextPeers(&step)
      }
    case (.pushPull, .error(let text)):
      close(id, &step)
      reportFailure(.refused(text), role, &step)
    case (.pushPull, .ping), (.pushPull, .ack), (.pushPull, .user):
      close(id, &step)
      reportFailure(.unexpectedMessage, role, &step)
    case (.ping(let sequenceNumber), .ack(let answered)):
      if answered == sequenceNumber, probe?.sequenceNumber == sequenceNumber {
        probe?.answeredStream = true
      }
      close(id, &step)
    case (.ping, .ping), (.ping, .pushPull), (.ping, .user), (.ping, .error), (.finishing, _):
      close(id, &step)
    }
  }

  private func versionConflict(
    with rows: [PushPull.Row]
  ) -> (name: String, versions: ProtocolVersions)? {
    ProtocolVersions.conflict(
      among: rows.map { ($0.name, $0.state == .alive, $0.versions) }
        + table.all.map { ($0.member.name, $0.member.state == .alive, $0.versions) })
  }

  private mutating func refuse(
    _ error: WireError, _ role: Stream.Role, _ id: StreamID,
    _ step: inout Step<some RandomNumberGenerator>
  ) {
    switch role {
    case .inbound:
      step.report(.ignored(.unreadable(error), from: nil))
      // Members of another cluster get no response.
      if error == .labelMismatch { return close(id, &step) }
      finish(id, .error("\(error)"), &step)
    case .pushPull, .ping:
      close(id, &step)
      reportFailure(.unreadable(error), role, &step)
    case .finishing: break
    }
  }

  private mutating func finish(
    _ id: StreamID, _ message: StreamMessage, _ step: inout Step<some RandomNumberGenerator>
  ) {
    guard let format = streams[id]?.format else { return }
    streams.finish(id)
    let bytes = format.streamMessage(message.encoded, using: &step.generator)
    step.act(.finishStream(id, sending: bytes))
  }

  mutating func close(_ id: StreamID, _ step: inout Step<some RandomNumberGenerator>) {
    guard streams.remove(id) != nil else { return }
    step.cancelTimer(.stream(id))
    step.act(.closeStream(id))
  }

  /// Reports a failed join. Other failed exchanges are not reported, because they are repeated with another member.
  private mutating func reportFailure(
    _ failure: StreamFailure, _ role: Stream.Role, _ step: inout Step<some RandomNumberGenerator>
  ) {
    switch role {
    case .pushPull(let address, isJoin: true):
      step.report(.peerFailed(address, failure))
      joinNextPeers(&step)
    case .pushPull, .ping, .inbound, .finishing: break
    }
  }
}
