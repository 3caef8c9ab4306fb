package import NetworkAddresses

/// The MAC addresses of a node, by interface name.
package struct NodeMACAddresses: Hashable, Sendable {
  package var interfaces: [String: MACAddress]

  package init(_ interfaces: [String: MACAddress] = [:]) { self.interfaces = interfaces }

  /// Returns the node's MAC address on the link that the caller reaches through its local interface named `interface`.
  ///
  /// This assumes that nodes use the same interface name on a link, or that the node has only one MAC address apart
  /// from VRRP addresses. Returns nil if neither applies.
  package func address(onLinkOf interface: String) -> MACAddress? {
    if let address = interfaces[interface] { return address }
    let all = Set(interfaces.values.filter { !$0.isVirtualRouter })
    return all.count == 1 ? all.first : nil
  }
}
