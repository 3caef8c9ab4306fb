package import ClusterConfiguration
package import MetalLBAPI
package import NetworkAddresses

/// The configuration that the previous speaker has left in FRR.
///
/// That speaker may have had the last valid version of a source that this speaker lacks. Until the source is fixed, two
/// parts of its configuration are added to the current one:
///
/// - The neighbors that no valid peer has replaced. They lose the routes that this node no longer announces.
/// - The routes that may come from a missing pool or advertisement, with their attributes.
package struct InheritedConfiguration: Sendable, Hashable {
  /// The previous configuration, in the form of the FRR instance that has it.
  package enum Content: Sendable, Hashable {
    case text(String)
    case spec(FRRConfiguration.Spec)
    /// FRR has no neighbors from a previous speaker.
    case empty
  }

  package let content: Content
  /// The `frrIdentifier` of every peer that has been valid in this speaker.
  private var replacedNeighbors: Set<String> = []
  private var addressesWithUnknownRoutes: Set<IPAddress> = []
  /// The tag of each prefix that this node announces, even if no valid peer receives it.
  var currentTags: [CIDRBlock: Int] = [:]

  package init(_ content: Content) { self.content = content }

  /// Records which parts of the current configuration are known.
  ///
  /// - Parameter addressesWithUnknownRoutes: The addresses whose inherited routes stay unchanged.
  package mutating func update(
    validPeers: [ConfiguredPeer], addressesWithUnknownRoutes: Set<IPAddress>
  ) {
    replacedNeighbors.formUnion(validPeers.map(\.frrIdentifier))
    self.addressesWithUnknownRoutes = addressesWithUnknownRoutes
  }

  /// Returns whether an inherited neighbor stays.
  ///
  /// - Parameter name: The neighbor's address or interface.
  func keepsNeighbor(_ name: String, vrf: String) -> Bool {
    !replacedNeighbors.contains(ConfiguredPeer.frrIdentifier(name: name, vrf: vrf))
  }

  /// Returns whether an inherited route stays unchanged.
  func keepsRoute(_ prefix: CIDRBlock) -> Bool {
    prefix.first == prefix.last
      ? addressesWithUnknownRoutes.contains(prefix.first)
      : addressesWithUnknownRoutes.contains { prefix.contains($0) }
  }
}
