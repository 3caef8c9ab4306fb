/// The timing parameters and limits of the gossip protocol. They are named after memberlist's settings, so that the
/// fields of a memberlist tuning file map onto them.
///
/// Members with different parameters interoperate. All members of a cluster should still use the same probe interval
/// and suspicion multiplier, because the smallest values determine when a member is declared dead.
package struct MemberlistParameters: Hashable, Sendable {
  /// The timeout for a complete TCP exchange, including connection setup.
  package var streamTimeout: Duration
  /// The number of members that are asked to ping an unresponsive member.
  package var indirectChecks: Int
  /// The factor that determines how often a broadcast is sent. It is multiplied by the number of decimal digits in the
  /// member count.
  package var retransmitMultiplier: Int
  /// The minimum suspicion timeout, in probe intervals. It is scaled up in clusters with more than 10 members.
  package var suspicionMultiplier: Int
  /// The timeout of an unconfirmed suspicion, as a multiple of the minimum suspicion timeout.
  package var suspicionMaxTimeoutMultiplier: Int
  /// The interval between push/pull exchanges with a random member. Zero disables them.
  package var pushPullInterval: Duration
  /// The interval between probes. Zero disables them.
  package var probeInterval: Duration
  /// The time to wait for an ack before requesting indirect pings.
  package var probeTimeout: Duration
  /// Whether a member that does not respond to a direct ping is also pinged over TCP.
  package var usesTCPPings: Bool
  /// The maximum factor by which the local health score lengthens a probe.
  package var awarenessMaxMultiplier: Int
  /// The number of recipients per gossip round, and the interval between rounds. Zero disables gossip.
  package var gossipNodes: Int
  package var gossipInterval: Duration
  /// The time for which dead members still receive gossip, so that a wrongly accused member can refute its death. Dead
  /// members are removed afterward.
  package var gossipToTheDeadTime: Duration
  /// Whether unencrypted messages are rejected, and whether this member encrypts. Both apply only if there is a key.
  package var verifiesIncoming: Bool
  package var verifiesOutgoing: Bool
  package var isCompressionEnabled: Bool
  /// The maximum size of an outgoing datagram, in bytes.
  package var maximumDatagramSize: Int
  /// The time after which the name of a dead member may be reused with another address.
  ///
  /// If zero, the dead member must be removed from the table first. The name of a member that left can be reused
  /// immediately.
  package var deadNodeReclaimTime: Duration
  /// The interval between attempts to join peers that are not members. This is not part of the protocol.
  package var rejoinInterval: Duration
  /// The time for which a node may be silent before kernel probes declare it dead. This is not part of the protocol.
  ///
  /// Moving an address resets its connections, and short outages are more common than crashes. The value must be at
  /// least a second below the minimum suspicion timeout, or gossip declares the node dead first.
  package var unreachableTimeout = Duration.seconds(3)

  /// The memberlist defaults for a local network, which MetalLB uses.
  ///
  /// With three nodes, a crash is detected after 6 s: one to two probe rounds, followed by a suspicion of 4 s.
  package static let lan = MemberlistParameters(
    streamTimeout: .seconds(10), indirectChecks: 3, retransmitMultiplier: 4,
    suspicionMultiplier: 4, suspicionMaxTimeoutMultiplier: 6, pushPullInterval: .seconds(30),
    probeInterval: .seconds(1), probeTimeout: .milliseconds(500), usesTCPPings: true,
    awarenessMaxMultiplier: 8, gossipNodes: 3, gossipInterval: .milliseconds(200),
    gossipToTheDeadTime: .seconds(30), verifiesIncoming: true, verifiesOutgoing: true,
    isCompressionEnabled: true, maximumDatagramSize: 1400, deadNodeReclaimTime: .zero,
    rejoinInterval: .seconds(10))

  /// The memberlist defaults for a wide area network.
  package static let wan = {
    var parameters = lan
    parameters.streamTimeout = .seconds(30)
    parameters.suspicionMultiplier = 6
    parameters.pushPullInterval = .seconds(60)
    parameters.probeInterval = .seconds(5)
    parameters.probeTimeout = .seconds(3)
    parameters.gossipNodes = 4
    parameters.gossipInterval = .milliseconds(500)
    parameters.gossipToTheDeadTime = .seconds(60)
    parameters.rejoinInterval = .seconds(30)
    return parameters
  }()

  /// Parameters that detect a crash within a second, for nodes that share a switch.
  ///
  /// With three nodes, the two survivors each probe the crashed node every 300 ms, so the first failing probe starts
  /// 0–300 ms after the crash and lasts 150 ms. The suspicion lasts 450 ms if the other node confirms it, and 1.8 s
  /// otherwise. The total is 0.6–0.9 s. In exchange, a node that stalls for longer is considered dead until it sends a
  /// refutation, and each node sends about 7 pings per second.
  package static let fast = {
    var parameters = lan
    parameters.streamTimeout = .seconds(2)
    parameters.suspicionMultiplier = 3
    parameters.suspicionMaxTimeoutMultiplier = 4
    parameters.pushPullInterval = .seconds(10)
    parameters.probeInterval = .milliseconds(150)
    parameters.probeTimeout = .milliseconds(60)
    parameters.gossipInterval = .milliseconds(50)
    parameters.deadNodeReclaimTime = .seconds(2)
    parameters.rejoinInterval = .seconds(2)
    parameters.unreachableTimeout = .zero
    return parameters
  }()
}
