// Streams: exchanging whole tables, joining, and pings over TCP.
extension MembershipStateMachine {
  struct Stream: Sendable {
    enum Role: Hashable, Sendable {
      /// Another member opened the connection and sends the first message.
      case inbound
      case pushPull(MemberAddress, isJoin: Bool)
      case ping(sequenceNumber: UInt32)
      /// The final response is being sent.
      case finishing
    }

    /// The request that this member sent on an outbound stream.
    struct Request: Sendable {
      var address: MemberAddress
      var key: GossipKey.Form?
      /// Whether the peer has already rejected the request under another key.
      var isRetry: Bool
    }

    var role: Role
    let request: Request?
    var decoder: StreamDecoder
    /// A snapshot of the wire format from when the stream opened. Later key changes do not affect the stream.
    let format: WireFormat
  }

  // MARK: Peers

  /// Sets the addresses of the peers that are expected to be members.
  ///
  /// A push/pull exchange with each missing peer starts immediately and is retried every
  /// ``MemberlistParameters/rejoinInterval``. Each attempt results in ``Event/peerJoined(_:)`` or
  /// ``Event/peerFailed(_:_:)``. A peer that is already a member is reported as joined immediately. Addresses in the
  /// other IP family are skipped; see ``MemberAddress/hasSameFamily(as:)``.
  ///
  /// - Parameter names: The expected address of each member name. This lets a replacement machine reuse a name at a new
  ///   address immediately.
  package mutating func setPeers(
    _ addresses: some Sequence<MemberAddress>, names: [String: MemberAddress] = [:],
    now: ContinuousClock.Instant, using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    let addresses = Set(addresses)
    return perform(now: now, using: &generator) { machine, context in
      let localAddress = machine.localMember.address
      machine.seedPeers.addresses = addresses.subtracting([localAddress]).filter {
        $0.hasSameFamily(as: localAddress)
      }
      machine.seedPeers.addressesByName = names
      machine.seedPeers.addressesWithOtherKey.formIntersection(addresses)
      guard machine.phase == .running else { return }
      let nonMembers = machine.nonMembers(among: machine.seedPeers.addresses)
      for address in machine.seedPeers.addresses where !nonMembers.contains(address) {
        context.report(.peerJoined(address))
      }
      machine.joinPeers(&context)
    }
  }

  mutating func handleRejoinTick(_ context: inout EventContext<some RandomNumberGenerator>) {
    periodicTimers.scheduleNextTick(.rejoin, parameters.rejoinInterval, &context)
    if phase == .running { joinPeers(&context) }
  }

  /// Starts a round of join attempts with all peers that are not members, a few at a time.
  private mutating func joinPeers(_ context: inout EventContext<some RandomNumberGenerator>) {
    seedPeers.beginRound(nonMembers(among: seedPeers.addresses))
    joinNextPeers(&context)
  }

  /// Starts the next join attempts in the current round, skipping peers that have since become members.
  private mutating func joinNextPeers(_ context: inout EventContext<some RandomNumberGenerator>) {
    guard !seedPeers.untriedPeers.isEmpty, phase == .running else { return }
    let nonMembers = nonMembers(among: seedPeers.untriedPeers)
    var joining = streams.joiningPeers
    while joining.count < Limits.maximumConcurrentJoins, let address = seedPeers.takeNext() {
      guard !joining.contains(address) else { continue }
      if nonMembers.contains(address) {
        joining.insert(address)
        openPushPull(to: address, isJoin: true, &context)
      } else {
        context.report(.peerJoined(address))
      }
    }
  }

  /// Returns the addresses that do not belong to an alive or suspect member.
  private func nonMembers(among addresses: some Sequence<MemberAddress>) -> Set<MemberAddress> {
    var nonMembers = Set(addresses)
    for record in table.allRecords where record.member.state.isPresent {
      // Stop once all addresses are matched. This usually happens early, even with thousands of members.
      guard !nonMembers.isEmpty else { break }
      nonMembers.remove(record.member.address)
    }
    return nonMembers
  }

  // MARK: Outbound streams

  mutating func handlePushPullTick(_ context: inout EventContext<some RandomNumberGenerator>) {
    periodicTimers.scheduleNextTick(
      .pushPull,
      pushPullInterval(parameters.pushPullInterval, memberCount: table.count), &context)
    startPushPull(&context)
  }

  /// Exchanges tables with a random member.
  mutating func startPushPull(_ context: inout EventContext<some RandomNumberGenerator>) {
    let members = table.randomRecords(1, using: &context.generator) {
      $0.member.state == .alive && $0.member.name != name
    }
    for record in members { openPushPull(to: record.member.address, isJoin: false, &context) }
  }

  private mutating func openPushPull(
    to address: MemberAddress, isJoin: Bool, isRetry: Bool = false,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    _ = openStream(
      .pushPull(address, isJoin: isJoin), to: address, pushPullMessage(isJoin: isJoin),
      timeout: parameters.streamTimeout, isRetry: isRetry, &context)
  }

  mutating func openStream(
    _ role: Stream.Role, to address: MemberAddress, _ message: StreamMessage, timeout: Duration,
    isRetry: Bool, _ context: inout EventContext<some RandomNumberGenerator>
  ) -> StreamID {
    let key = keys(for: address, context).first
    let request = Stream.Request(address: address, key: key, isRetry: isRetry)
    let id = addStream(role, request: request, timeout: timeout, &context)
    let bytes = format.encodeStreamMessage(message.encoded, key: key, using: &context.generator)
    context.append(.openStream(id, to: address, sending: format.labelHeader + bytes))
    return id
  }

  private mutating func addStream(
    _ role: Stream.Role, request: Stream.Request? = nil, timeout: Duration,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) -> StreamID {
    let id = streams.add(
      Stream(
        role: role, request: request,
        decoder: StreamDecoder(format: format, isInitiator: role != .inbound),
        format: format))
    context.setTimer(.stream(id), after: timeout)
    return id
  }

  // MARK: Events

  /// Accepts an inbound connection. The returned ID is nil if too many streams are open or the member has not
  /// started. In that case, the caller must close the connection.
  package mutating func acceptStream(
    now: ContinuousClock.Instant, using generator: inout some RandomNumberGenerator
  ) -> (id: StreamID?, actions: [Action]) {
    var id: StreamID?
    let actions = perform(now: now, using: &generator) { machine, context in
      guard machine.phase != .notStarted,
        machine.streams.inboundCount < Limits.maximumInboundStreams
      else { return context.report(.ignored(.tooBusy, from: nil)) }
      id = machine.addStream(.inbound, timeout: machine.parameters.streamTimeout, &context)
    }
    return (id, actions)
  }

  package mutating func receive(
    _ bytes: [UInt8], on id: StreamID, now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { machine, context in
      // Bytes that arrive after the response was sent are ignored.
      guard let role = machine.streams[id]?.role, role != .finishing else { return }
      do throws(WireError) {
        guard let message = try machine.streams.receive(bytes, on: id) else { return }
        machine.handle(message, on: id, &context)
      } catch {
        machine.handleDecodingError(error, role, id, &context)
      }
    }
  }

  /// Handles a stream that was closed or could not be opened.
  package mutating func streamClosed(
    _ id: StreamID, now: ContinuousClock.Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    perform(now: now, using: &generator) { machine, context in
      guard let stream = machine.streams.remove(id) else { return }
      context.cancelTimer(.stream(id))
      machine.reportJoinFailure(.closed, role: stream.role, &context)
    }
  }

  mutating func streamTimedOut(
    _ id: StreamID, _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard let stream = streams.remove(id) else { return }
    context.append(.closeStream(id))
    reportJoinFailure(.timedOut, role: stream.role, &context)
  }

  // MARK: Messages

  /// Handles a complete message. If the peer has rejected the key of a request, repeats the request with the peer's key.
  private mutating func handle(
    _ message: StreamMessage, on id: StreamID,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard let stream = streams[id] else { return }
    guard let request = stream.request, let key = stream.decoder.key else {
      return handle(message, stream.role, id, &context)
    }
    context.sender = (request.address, key)
    guard case .error = message, key != request.key, !request.isRetry else {
      handle(message, stream.role, id, &context)
      return recordSenderKey(isAfterRejection: request.isRetry, context)
    }
    close(id, &context)
    recordSenderKey(isAfterRejection: true, context)
    switch stream.role {
    case .pushPull(let address, let isJoin):
      openPushPull(to: address, isJoin: isJoin, isRetry: true, &context)
    case .ping: startTCPPing(isRetry: true, &context)
    case .inbound, .finishing: assertionFailure("only outbound streams have a request")
    }
  }

  private mutating func handle(
    _ message: StreamMessage, _ role: Stream.Role, _ id: StreamID,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    switch (role, message) {
    case (.inbound, .pushPull(let table)):
      // Respond before merging, so that the response does not echo the rows that the peer just sent.
      finishStream(id, sending: pushPullMessage(isJoin: table.isJoin), &context)
      if let conflict = versionConflict(with: table.rows) {
        context.report(.ignored(.invalidVersions(conflict.name), from: nil))
      } else {
        merge(table.rows, &context)
      }
    case (.inbound, .ping(let ping)):
      guard ping.node.isEmpty || ping.node == name else {
        context.report(.ignored(.wrongRecipient(ping.node), from: nil))
        return close(id, &context)
      }
      finishStream(id, sending: .ack(sequenceNumber: ping.sequenceNumber), &context)
    case (.inbound, .user), (.inbound, .ack), (.inbound, .error):
      context.report(.ignored(.userMessage, from: nil))
      close(id, &context)
    case (.pushPull(let address, let isJoin), .pushPull(let table)):
      close(id, &context)
      if let conflict = versionConflict(with: table.rows) {
        let failure = StreamFailure.incompatible(
          member: conflict.name, conflict.versions)
        return reportJoinFailure(failure, role: role, &context)
      }
      merge(table.rows, from: address, &context)
      if isJoin {
        seedPeers.addressesWithOtherKey.remove(address)
        context.report(.peerJoined(address))
        joinNextPeers(&context)
      }
    case (.pushPull, .error(let text)):
      close(id, &context)
      reportJoinFailure(.rejected(text), role: role, &context)
    case (.pushPull, .ping), (.pushPull, .ack), (.pushPull, .user):
      close(id, &context)
      reportJoinFailure(.unexpectedMessage, role: role, &context)
    case (.ping(let sequenceNumber), .ack(let ackedNumber)):
      if ackedNumber == sequenceNumber, activeProbe?.sequenceNumber == sequenceNumber {
        activeProbe?.receivedTCPAck = true
      }
      close(id, &context)
    case (.ping, .ping), (.ping, .pushPull), (.ping, .user), (.ping, .error), (.finishing, _):
      close(id, &context)
    }
  }

  private func versionConflict(
    with rows: [PushPull.Row]
  ) -> (name: String, versions: ProtocolVersions)? {
    ProtocolVersions.firstIncompatibleMember(
      among: rows.map { ($0.alive.node, $0.state == .alive, $0.alive.versions) }
        + table.allRecords.map { ($0.member.name, $0.member.state == .alive, $0.wireVersions) })
  }

  private mutating func handleDecodingError(
    _ error: WireError, _ role: Stream.Role, _ id: StreamID,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    switch role {
    case .inbound:
      context.report(.ignored(.undecodable(error), from: nil))
      // Members of another cluster get no response.
      if error == .labelMismatch { return close(id, &context) }
      finishStream(id, sending: .error("\(error)"), &context)
    case .pushPull, .ping:
      close(id, &context)
      reportJoinFailure(.undecodable(error), role: role, &context)
    case .finishing: break
    }
  }

  private mutating func finishStream(
    _ id: StreamID, sending message: StreamMessage,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard let stream = streams[id] else { return }
    streams.finish(id)
    let bytes = stream.format.encodeStreamMessage(
      message.encoded, key: stream.decoder.key, using: &context.generator)
    context.append(.finishStream(id, sending: bytes))
  }

  mutating func close(_ id: StreamID, _ context: inout EventContext<some RandomNumberGenerator>) {
    guard streams.remove(id) != nil else { return }
    context.cancelTimer(.stream(id))
    context.append(.closeStream(id))
  }

  /// Reports a failed join. Other failed exchanges are not reported, because they are repeated with another member.
  private mutating func reportJoinFailure(
    _ failure: StreamFailure, role: Stream.Role,
    _ context: inout EventContext<some RandomNumberGenerator>
  ) {
    guard case .pushPull(let address, isJoin: true) = role else { return }
    if failure.isKeyMismatch {
      seedPeers.addressesWithOtherKey.insert(address)
    } else {
      seedPeers.addressesWithOtherKey.remove(address)
    }
    context.report(.peerFailed(address, failure))
    joinNextPeers(&context)
  }
}
