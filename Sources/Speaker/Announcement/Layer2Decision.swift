package import NetworkAddresses

/// This node's decision on whether to announce a Service on layer 2.
package enum Layer2Decision: Sendable, Hashable {
  case announce(Layer2Announcement)
  case withhold(WithholdReason)
}

/// The announcement of a Service by this node.
package struct Layer2Announcement: Sendable, Hashable {
  package var pool: String
  /// The addresses, in the order of the Service's status.
  package var addresses: [IPAddress]
  package var terms: AnnouncementTerms
  /// The Service's other addresses, for which this node has no suitable interface.
  package var shortage: InterfaceShortage?
  /// Status entries that belong to no pool, such as addresses and hostnames set by other controllers.
  package var ignoredEntries: [String]
  /// The Service's addresses that other nodes own, with their owners.
  package var elsewhere: [IPAddress: String] = [:]
  /// The addresses in ``elsewhere`` whose owner is partitioned from gossip.
  package var watched: [IPAddress] = []

  package init(
    pool: String, addresses: [IPAddress], terms: AnnouncementTerms, ignoredEntries: [String] = []
  ) {
    self.pool = pool
    self.addresses = addresses
    self.terms = terms
    self.ignoredEntries = ignoredEntries
  }
}

/// Why this node does not announce a Service on layer 2, in the order in which the reasons are checked.
package enum WithholdReason: Error, Hashable {
  /// No protocol announces the Service.
  case ineligible(Ineligibility)
  /// No endpoint is ready.
  case noUsableEndpoint
  /// The Service shares its addresses and an advertisement selects Services by label, so Services with the same address
  /// could end up on different nodes. Without the selector, `leader` would announce the Service.
  case sharedIPWithServiceSelector(leader: String?)
  /// No advertisement selects the Service and this node. `leader` announces it instead.
  case noMatchingAdvertisement(leader: String?)
  /// No node is eligible to announce the Service.
  case noCandidate
  /// One of the addresses is the own address of a node that does not announce the Service, and no other node may
  /// announce it.
  case addressOfNode(String)
  case otherNodeLeads(String)
  /// The owners of the addresses are still undecided: not all Services have been read.
  case ownerUnsettled
  /// This node is the leader, but kube-proxy has not programmed rules for the Service on it yet.
  case notServedYet
}

extension WithholdReason: CustomStringConvertible {
  package var row: ReasonRow {
    switch self {
    case .ineligible(let reason): reason.row
    case .noUsableEndpoint: ReasonRow("noUsableEndpoint", "the Service has no ready endpoints")
    case .sharedIPWithServiceSelector:
      ReasonRow(
        "sharedIPWithServiceSelector",
        "the Service shares its address, but its L2Advertisement uses serviceSelectors, which could cause two nodes to announce the address: advertise the pool without serviceSelectors"
      )
    case .noMatchingAdvertisement:
      ReasonRow(
        "noMatchingAdvertisement",
        "no L2Advertisement selects both the Service and an eligible node")
    case .noCandidate:
      ReasonRow(
        "noCandidate",
        "none of the nodes selected by an L2Advertisement is available (if externalTrafficPolicy is Local, a node also needs a ready endpoint)"
      )
    case .addressOfNode(let node):
      ReasonRow(
        "addressOfNode",
        "the address belongs to node \"\(node)\", which is not announcing it, and no other node can take it over"
      )
    case .otherNodeLeads(let leader):
      ReasonRow("notOwner", "node \"\(leader)\" announces the address")
    case .ownerUnsettled:
      ReasonRow("ownerUnsettled", "the announcing node is still being elected")
    case .notServedYet:
      ReasonRow(
        "kubeProxyPending", "kube-proxy on the node has not programmed rules for the Service yet")
    }
  }

  package var description: String { row.word }

  /// The node that announces the Service.
  package var owner: String? {
    if case .otherNodeLeads(let leader) = self { return leader }
    guard case .noMatchingAdvertisement(let leader) = self else { return nil }
    return leader
  }
}
