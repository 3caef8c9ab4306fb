/// A situation that has caused an outage, or that a ``Mechanism`` exists for. Each runs with the default settings.
package enum NamedScenario: String, Sendable, CaseIterable, Scenario {
  /// A Service's address is also on a node's interface, and that node dies.
  case addressOnDeadNode
  /// A node that advertises routes reboots while the API server is down.
  case bgpRebootWithoutAPIServer
  /// The application of a Service stops working, or has never worked.
  case brokenService
  /// A rebooted node returns before its service proxy has rules.
  case slowProxyAfterReboot
  /// A rebooted node returns while its `Local` endpoints from before the boot are still ready.
  case staleEndpointsAfterReboot
  /// Each node in turn is `NetworkUnavailable` for seconds, while it keeps forwarding.
  case briefNetworkUnavailable
  /// A node loses or lacks the network of the pool, and no interfaces are listed.
  case lostNetwork
  /// A node loses the network of the pool, and has more interfaces than fit in the gossip metadata.
  case lostNetworkWithManyInterfaces
  /// A speaker restarts while it waits for an address that another host holds.
  case restartWhileAddressIsInUse
  /// With `placement: Balanced`, a node is silent for six seconds while the API server is down.
  case balancedSilenceWithoutAPIServer
  /// With `placement: Balanced`, a node reboots while the API server is down.
  case balancedRebootWithoutAPIServer
  /// An address passes directly from one Service to another.
  case reusedAddress
  /// `maxNextHops` would select nodes that no BGPPeer selects.
  case nextHopWithoutPeer
  /// `maxNextHops` would select a node whose session is down.
  case nextHopWithoutSession
  /// A node is silent for six seconds while the API server is down.
  case silenceWithoutAPIServer
  /// The switch drops the replies that nodes send on behalf of a crashed speaker.
  case filteredReplies
  /// Nothing happens for five minutes.
  case idleCluster
  /// In a cluster of two, the firewall of the node that has all Pods stops forwarding.
  case firewallOnNodeWithOnlyPod
  /// A firewall or a network policy starts to admit only the clients.
  case filterAdmitsOnlyClients
  /// Every speaker restarts behind such a filter.
  case restartBehindFilter
  /// One Service's Pods stop accepting connections, also while speakers restart.
  case fullAcceptQueue
  /// A backend allows six connections per source in 30 seconds, and a speaker restarts.
  case rateLimitedBackend
  /// The interface of the announced network, which gossip does not use, briefly loses its carrier, its address or both.
  case shortLinkEvents
  /// A link that has failed returns for moments at a time.
  case flappingLink
  /// A speaker restarts on a node whose interfaces have other names than on the remaining nodes.
  case restartWithOtherInterfaceNames
  /// A node is `NetworkUnavailable` and has lost its Pod routes, while its `Local` Services still work.
  case lostPodRoutes, bgpLostPodRoutes
  /// The same, but the Services that still work have backends in the hosts' network or outside the cluster.
  case lostPodRoutesWithHostBackends, lostPodRoutesWithExternalBackends
  /// In a cluster of two, a node's containers are killed, and the rules of its service proxy are removed a moment later.
  case killScript
  /// A speaker crashes on a node that cannot be probed.
  case crashWithoutSubnet, crashWithDisabledProbes, crashBehindFilter
  /// No node has an address on the announced network, and each in turn gets one for six seconds.
  case temporaryAddress
  /// No node has an address on the announced network, and a speaker restarts whose interface has another name.
  case restartOnUnnumberedNetwork, balancedRestartOnUnnumberedNetwork
  /// A speaker restarts while no node has a carrier on the announced network. Its link returns last.
  case restartDuringSharedOutage, balancedRestartDuringSharedOutage
  /// A node shuts down while the API server hangs.
  case shutdownWithHangingAPIServer, bgpShutdownWithHangingAPIServer
  /// With `placement: Balanced`, the only node that cannot reach the API server is silent for six seconds.
  case balancedSilenceOfNodeWithoutAPIServer
  /// All speakers stop, and start again six seconds apart.
  case staggeredStart
  /// A node returns to a cluster of two, in which a filter drops all probes.
  case returnBehindFilter
  /// The same, but the node has the only Pod of `Local` Services until a second one becomes ready.
  case returnWithOnlyPod
  /// A speaker's container is stopped and started on a node that stays up.
  case containerRestart
  /// Probes are turned off, and a node goes through each state in which it would be probed.
  case disabledProbes
  case lostProxyRules, hungNode, speakerCrash, simultaneousRestart, cordon, gossipPartition
  case newService, bgpSpeakerRestart
}
