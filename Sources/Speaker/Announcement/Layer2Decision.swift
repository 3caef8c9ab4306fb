package import NetworkAddresses

/// The decision of this node about a Service on layer 2.
package enum Layer2Decision: Sendable, Hashable {
  case announce(Layer2Announcement)
  case withhold(WithholdReason)
}

/// The announcement of a Service by this node.
package struct Layer2Announcement: Sendable, Hashable {
  package var pool: String
  /// In the order of the Service's status.
  package var addresses: [IPAddress]
  package var terms: AnnouncementTerms
  /// Further addresses of the Service for which this node cannot answer.
  package var shortage: InterfaceShortage?
  /// Entries of the status that belong to no pool: addresses and host names of other controllers.
  package var ignoredEntries: [String]
  /// Further addresses of the Service, with the nodes that own them.
  package var elsewhere: [IPAddress: String] = [:]
  /// The addresses of ``elsewhere`` whose owner is cut off from gossip.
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
  /// The Service shares addresses, and an advertisement selects Services by label: Services with one address could end
  /// up on different nodes. Without the selector, `leader` would announce it.
  case sharedIPWithServiceSelector(leader: String?)
  /// No advertisement selects the Service and this node. `leader` announces it instead.
  case noMatchingAdvertisement(leader: String?)
  /// No node may announce it.
  case noCandidate
  /// One of the addresses belongs to a node that does not announce the Service. No other node may.
  case addressOfNode(String)
  case otherNodeLeads(String)
  /// The owners of the addresses are still undecided: not all Services have been read.
  case ownerUnsettled
  /// This node leads, but kube-proxy has no rules for the Service here yet.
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
