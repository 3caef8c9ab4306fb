/// Names a TCP connection between the core and its shell.
package struct StreamID: Hashable, Sendable {
  let number: UInt64
}

/// Names a question to a kernel between the core and its shell.
package struct KernelQuestion: Hashable, Sendable {
  let number: UInt32
}

extension Memberlist {
  /// The output to the shell, in order.
  package enum Action: Hashable, Sendable {
    /// Send a datagram. It may get lost.
    case send([UInt8], to: MemberAddress)
    /// Connect, and send bytes once connected. Report every failure, and the end, with ``streamClosed(_:now:using:)``.
    case openStream(StreamID, to: MemberAddress, sending: [UInt8])
    /// Send bytes, then close.
    case finishStream(StreamID, sending: [UInt8])
    /// Close at once. The shell does not report the end of such a stream.
    case closeStream(StreamID)
    /// Connect to the gossip port of a node, and close at once. Report the answer with
    /// ``kernelAnswered(_:to:now:using:)``. One question may have several connections.
    case askKernel(KernelQuestion, of: MemberAddress)
    /// Call ``timerFired(_:now:using:)`` after a time; it replaces an older setting of the same timer.
    case setTimer(Timer, after: Duration)
    case cancelTimer(Timer)
    case report(Event)
  }

  package enum Timer: Hashable, Sendable {
    case probe
    case probeTimeout
    case probeEnd
    case relay(UInt32)
    case suspicion(String)
    case gossip
    case pushPull
    case rejoin
    case leave
    case stream(StreamID)
    case nodes
  }

  /// An event for the users of the membership and for the log.
  package enum Event: Hashable, Sendable {
    /// A member joined, or came back.
    case joined(Member)
    /// A member changed its metadata.
    case updated(Member)
    /// A member is gone; its state says whether it died or left.
    case left(Member)
    /// A member did not answer a probe of the member `by`. It may still refute that.
    case suspected(Member, by: String)
    /// The verdict about the node of a member has changed. Without one, gossip decides alone.
    case judged(Member, NodeVerdict?)
    /// Another host claims the name of a member.
    case conflict(Member, claimed: MemberAddress)
    /// Another member took this one for suspect or dead, or had an old record of it, and this one refuted that.
    case refuted(incarnation: UInt32)
    /// A member answers over TCP and not over UDP.
    case answersOnlyStreams(Member)
    /// This process stood still for this time.
    case paused(Duration)
    /// A peer exchanged tables with us.
    case peerJoined(MemberAddress)
    case peerFailed(MemberAddress, StreamFailure)
    case ignored(IgnoredReason, from: MemberAddress?)
    /// Enough other members know that this one leaves.
    case hasLeft
  }

  package enum StreamFailure: Error, Hashable, Sendable {
    /// Refused, reset, or ended before the answer.
    case closed
    case timedOut
    /// The peer refuses this member, with this reason.
    case refused(String)
    case unreadable(WireError)
    /// The peer sent another message than the expected answer.
    case unexpectedMessage
    /// This member uses protocol versions that others do not understand.
    case incompatible(member: String, ProtocolVersions)
  }

  /// Why a message had no effect.
  package enum IgnoredReason: Hashable, Sendable {
    case unreadable(WireError)
    /// A ping for another member at our address: its sender has an old name.
    case notForUs(String)
    case impossibleVersions(String)
    /// A statement about a member with an incarnation that it cannot have reached.
    case impossibleIncarnation(String)
    /// A member at an address of the other family, to which this one cannot send.
    case otherFamily(String)
    /// The table is full.
    case tooManyMembers
    /// There are too many streams or relayed pings at the same time.
    case tooBusy
    case userMessage
  }
}

extension Memberlist.StreamFailure: CustomStringConvertible {
  package var description: String {
    switch self {
    case .closed: "the connection was refused or closed"
    case .timedOut: "the connection timed out"
    case .refused(let reason): "the peer rejected this member: \(reason)"
    case .unreadable(let error): "invalid response: \(error)"
    case .unexpectedMessage: "the peer sent an unexpected message"
    case .incompatible(let member, _): "member \(member) uses incompatible protocol versions"
    }
  }
}
