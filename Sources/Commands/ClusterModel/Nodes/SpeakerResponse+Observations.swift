package import MetalLBAPI
package import NetworkAddresses

/// A speaker omits the topics that it was not asked about. These lists are then empty.
extension SpeakerResponse {
  /// The nodes that are missing from the speaker's view of the cluster.
  package var missingNodes: [String] { state?.missingNodes ?? [] }

  /// The nodes whose speakers respond to gossip, but use a key that the speaker does not have.
  package var nodesWithOtherKey: [String] { state?.nodesWithOtherKey ?? [] }

  /// What the speaker has observed on the path of Service traffic.
  package var pathFindings: [Finding] { path?.findings ?? [] }

  /// The results of the speaker's test connections.
  package var connectionProbes: [Connection] { connection ?? [] }

  /// Returns the results of the ARP or NDP probes for an address.
  package func neighborProbes(of address: String) -> [Neighbor] {
    (neighbors ?? []).filter { $0.address == address }
  }
}

extension SpeakerResponse.State {
  /// The interfaces whose details the speaker has reported.
  package var knownLinks: [SpeakerResponse.Link] { links ?? [] }

  /// The most readable form of the reason for the outcome.
  package var reasonText: String? { explanation ?? reason }
}

extension SpeakerResponse.Link {
  /// The subnets of the interface.
  package var subnets: [CIDRBlock] { networks.compactMap { CIDRBlock($0) } }
}

extension SpeakerResponse.Neighbor {
  /// The node that replied, or else the MAC address. Nil if no host replied.
  package var responder: String? { node ?? from }
}
