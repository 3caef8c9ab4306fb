package import NetworkAddresses

/// The MAC addresses of a node, by interface name.
package struct NodeMACAddresses: Hashable, Sendable {
  package var interfaces: [String: MACAddress]

  package init(_ interfaces: [String: MACAddress] = [:]) { self.interfaces = interfaces }

  /// Returns the node's MAC address on the same link as the caller's local interface named `interface`.
  ///
  /// This assumes that interfaces with the same name are on the same link. If no name matches, it falls back to the
  /// node's only non-VRRP MAC address, and returns nil unless there is exactly one.
  package func address(onLinkOf interface: String) -> MACAddress? {
    if let address = interfaces[interface] { return address }
    let all = Set(interfaces.values.filter { !$0.isVirtualRouter })
    return all.count == 1 ? all.first : nil
  }
}
