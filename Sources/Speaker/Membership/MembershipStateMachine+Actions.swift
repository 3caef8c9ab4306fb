/// The identifier that the state machine and its transport use for a TCP connection.
package struct StreamID: Hashable, Sendable {
  let number: UInt64
}

/// The identifier that the state machine and its transport use for a kernel probe.
package struct KernelProbeID: Hashable, Sendable {
  let number: UInt32
}

extension MembershipStateMachine {
  /// An action for the transport to perform. Actions must be performed in order.
  package enum Action: Hashable, Sendable {
    /// Send a datagram. It may get lost.
    case send([UInt8], to: MemberAddress)
    /// Connect, and send the bytes once connected. Report any failure or close with ``streamClosed(_:now:using:)``.
    case openStream(StreamID, to: MemberAddress, sending: [UInt8])
    /// Send the bytes, then close the stream.
    case finishStream(StreamID, sending: [UInt8])
    /// Close the stream immediately, without reporting the close back.
    case closeStream(StreamID)
    /// Connect to the gossip port of a node and close the connection immediately. Report the result with
    /// ``kernelProbeCompleted(_:for:now:using:)``. One probe may use several connections.
    case probeKernel(KernelProbeID, at: MemberAddress)
    /// Call ``timerFired(_:now:using:)`` after the delay. If the timer is already pending, reschedule it.
    case setTimer(Timer, after: Duration)
    case cancelTimer(Timer)
    case report(Event)
  }

  package enum Timer: Hashable, Sendable {
    case probe
    case probeTimeout
    case probeDeadline
    case relay(UInt32)
    case suspicion(String)
    case gossip
    case pushPull
    case rejoin
    case leave
    case stream(StreamID)
    case failureDetector
  }

  /// A membership event, for observers and for the log.
  package enum Event: Hashable, Sendable {
    /// A member joined, or came back.
    case joined(Member)
    /// A member changed its metadata or its address, or refuted a suspicion.
    case updated(Member)
    /// A member is gone. Its state shows whether it died or left.
    case left(Member)
    /// A member is suspected because it did not respond to a probe. `by` names the accuser. The member may still refute
    /// the suspicion.
    case suspected(Member, by: String)
    /// The health of a member's node changed. If the health is nil, only the gossip state applies.
    case nodeHealthChanged(Member, NodeHealth?)
    /// Another host claims the name of a member.
    case conflict(Member, claimed: MemberAddress)
    /// This member sent a refutation, because it was reported as suspect or dead or was described with outdated data.
    case refuted(incarnation: UInt32)
    /// A member responds over TCP but not over UDP.
    case reachableOnlyOverTCP(Member)
    /// This process stalled for the given duration.
    case stalled(Duration)
    /// A peer exchanged member tables with this member.
    case peerJoined(MemberAddress)
    case peerFailed(MemberAddress, StreamFailure)
    case ignored(MessageIgnoreReason, from: MemberAddress?)
    /// This member's leave message has reached enough other members.
    case hasLeft
  }

  package enum StreamFailure: Error, Hashable, Sendable {
    /// The connection was refused, reset, or closed before the response arrived.
    case closed
    case timedOut
    /// The peer rejected this member for the given reason.
    case rejected(String)
    case undecodable(WireError)
    /// The peer sent a message other than the expected response.
    case unexpectedMessage
    /// The named member uses protocol versions that other members do not support.
    case incompatible(member: String, ProtocolVersions)

    /// Whether the peer responded with an unknown key, or only one side uses encryption.
    var isKeyMismatch: Bool {
      guard case .undecodable(let error) = self else { return false }
      return [.notDecryptable, .notEncrypted, .noKey].contains(error)
    }
  }

  /// The reason why a message had no effect.
  package enum MessageIgnoreReason: Hashable, Sendable {
    case undecodable(WireError)
    /// The ping was addressed to another member, because its sender has an outdated name for this address.
    case wrongRecipient(String)
    case invalidVersions(String)
    /// The message has an implausibly high incarnation for the named member.
    case invalidIncarnation(String)
    /// The named member is unreachable because its address is in a different IP family from this member's.
    case otherFamily(String)
    /// The member table is full.
    case tooManyMembers
    /// The limit on concurrent streams or relayed pings has been reached.
    case tooBusy
    case userMessage
  }
}

extension MembershipStateMachine.StreamFailure: CustomStringConvertible {
  package var description: String {
    switch self {
    case .closed: "the connection was refused or closed"
    case .timedOut: "the connection timed out"
    case .rejected(let reason): "the peer rejected this member: \(reason)"
    case .undecodable(let error): "invalid response: \(error)"
    case .unexpectedMessage: "the peer sent an unexpected message"
    case .incompatible(let member, _): "member \(member) uses incompatible protocol versions"
    }
  }
}
