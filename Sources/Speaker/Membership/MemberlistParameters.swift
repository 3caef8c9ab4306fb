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
  /// The multiplier for broadcast retransmissions. The number of transmissions is this value times the number of
  /// decimal digits in the member count.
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
  /// The maximum multiplier that the local health score applies to the duration of a probe.
  package var awarenessMaxMultiplier: Int
  /// The number of recipients per gossip round, and the interval between rounds. Zero disables gossip.
  package var gossipNodes: Int
  package var gossipInterval: Duration
  /// How long to keep gossiping to dead members before removing them. This gives a member that was wrongly declared
  /// dead a chance to send a refutation.
  package var gossipToTheDeadTime: Duration
  /// Whether to reject unencrypted incoming messages, and whether to encrypt outgoing messages. Both settings apply
  /// only if a key is configured.
  package var verifiesIncoming: Bool
  package var verifiesOutgoing: Bool
  package var isCompressionEnabled: Bool
  /// The maximum size of an outgoing datagram, in bytes.
  package var maximumDatagramSize: Int
  /// The delay before a dead member's name can be reused with a different address.
  ///
  /// If zero, the name cannot be reused until the dead member is removed from the table. The name of a member that
  /// left gracefully can be reused immediately.
  package var deadNodeReclaimTime: Duration
  /// The interval between attempts to join peers that are not members. This is not part of the protocol.
  package var rejoinInterval: Duration
  /// How long a node can be unresponsive before kernel probes declare it dead. This is not part of the protocol.
  ///
  /// The timeout avoids a failover during a short outage. Short outages are more common than crashes, and moving an
  /// address resets its connections. Gossip that is tuned to be faster can declare the node dead first.
  package var unreachableTimeout = MemberlistParameters.defaultUnreachableTimeout

  package static let defaultUnreachableTimeout = Duration.seconds(3)
  /// How long a member's speaker may be down while its node responds. This is not part of the protocol.
  package static let restartTimeout = Duration.seconds(30)

  /// The earliest time at which gossip alone declares a silent member dead, in a cluster of up to 10 members: one
  /// failed probe and a suspicion. Without probes, gossip never does, which a year approximates.
  var gossipDetectionTime: Duration {
    probeInterval > .zero ? probeInterval * (suspicionMultiplier + 1) : .seconds(365 * 86_400)
  }

  /// Returns the time within which the members detect a crash. Gossip alone needs a few rounds until one member probes the
  /// node and others confirm the suspicion.
  package func crashDetectionTime(memberCount: Int, usesKernelProbes: Bool) -> Duration {
    let suspicion = suspicionTimeout(
      multiplier: suspicionMultiplier, memberCount: memberCount, probeInterval: probeInterval)
    let gossip = max(suspicion + probeInterval * 5, gossipDetectionTime)
    return usesKernelProbes ? min(gossip, unreachableTimeout + .seconds(1)) : gossip
  }

  var isSlowerThanDefault: Bool { gossipDetectionTime > Self.lan.gossipDetectionTime }

  /// Keeps kernel probes from overriding gossip timing that was chosen to tolerate longer outages.
  package mutating func adaptUnreachableTimeout() {
    unreachableTimeout =
      isSlowerThanDefault
      ? gossipDetectionTime : min(unreachableTimeout, Self.lan.unreachableTimeout)
  }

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
    parameters.adaptUnreachableTimeout()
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
