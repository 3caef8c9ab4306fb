package import Announcement
package import NetworkAddresses

/// The part of a node's network configuration that connection handover depends on.
package struct HandoverLinks: Sendable, Hashable {
  /// The node's addresses on the subnets used for forwarding.
  package let links: [LinkAddress]
  /// The lowest Service address of each family that is outside of all ``links``.
  package let routedAddresses: [IPAddress]
  /// The number of interfaces through which clients may reach the node. This can include the bridge of its Pods.
  let interfaceCount: Int

  /// Selects the links that a node uses to forward packets.
  ///
  /// The interface with the node's `InternalIP` provides one link per IP family. Links whose subnet contains a
  /// Service address are also selected.
  package init(interfaces: [NodeInterface], node: NodeState?, serviceAddresses: [IPAddress]) {
    let nodeAddresses = node?.addresses ?? []
    var (primary, attached) = ([LinkAddress](), [LinkAddress]())
    for interface in interfaces {
      let isPrimary = interface.addresses.contains { nodeAddresses.contains($0.address) }
      let links = interface.addresses.filter(\.isPrimary)
        .compactMap { LinkAddress($0.address, prefixLength: $0.prefixLength) }
      if isPrimary { primary += links }
      attached += links.filter { link in serviceAddresses.contains { link.subnet.contains($0) } }
    }
    var selected = AddressFamily.allCases.compactMap { family in
      let links = primary.filter { $0.address.family == family }
      return links.first { nodeAddresses.contains($0.address) } ?? links.first
    }
    for link in attached
    where selected.count < HandoverStatus.linkLimit
      && !selected.contains(where: { $0.subnet == link.subnet })
    {
      selected.append(link)
    }
    links = selected
    let routed = serviceAddresses.filter { address in
      !selected.contains { $0.subnet.contains(address) }
    }
    routedAddresses = AddressFamily.allCases.compactMap { family in
      routed.lazy.filter { $0.family == family }.min()
    }
    interfaceCount = (node?.metadata?.interfaces ?? []).count { !$0.links.isEmpty }
  }
}
