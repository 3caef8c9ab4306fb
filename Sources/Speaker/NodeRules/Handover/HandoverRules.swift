import Announcement
package import NetworkAddresses

/// A network interface that is up, other than the loopback interface.
package struct NodeInterface: Sendable, Hashable {
  package let name: String
  /// The type of a virtual link, such as `veth` or `bridge`.
  let kind: String?
  let macAddress: MACAddress?
  let addresses: [InterfaceAddress]
  /// Whether the interface belongs to a bridge, a bond or a VRF.
  let hasMaster: Bool

  package init(
    name: String, kind: String? = nil, macAddress: MACAddress? = nil, addresses: [InterfaceAddress],
    hasMaster: Bool = false
  ) {
    self.name = name
    self.kind = kind
    self.macAddress = macAddress
    self.addresses = addresses
    self.hasMaster = hasMaster
  }

  /// The subnets that the interface shares with other hosts or with Pods.
  fileprivate var subnets: Set<CIDRBlock> {
    Set(addresses.compactMap { LinkAddress($0.address, prefixLength: $0.prefixLength)?.subnet })
  }

  func has(_ address: IPAddress) -> Bool { addresses.contains { $0.address == address } }

  /// Returns whether the interface's neighbors are the node's own Pods. A Pod is behind a bridge without any of the
  /// `links`, or behind a veth or netkit device without a subnet.
  func leadsToPods(links: [IPAddress]) -> Bool {
    kind == "bridge"
      ? !links.contains(where: has) : ["veth", "netkit"].contains(kind) && subnets.isEmpty
  }
}

/// The contents that the handover tables of a node should have.
package struct HandoverRules: Sendable, Hashable {
  package var policies: [IPAddress: HandoverPolicy] = [:]
  /// The destination of the probes to count. See ``HandoverProbe``.
  package var probeDestinations: Set<IPAddress> = []
  /// The families that keep the previous speaker's table, because new rules would omit the nodes whose speaker is
  /// restarting.
  package var inheritedFamilies: Set<AddressFamily> = []
  /// The MAC address of each Linux bridge, keyed by name. A frame for another address was flooded by the switch.
  package private(set) var bridges: [String: MACAddress] = [:]
  /// The interfaces on which packets arrive from other hosts. All others lead to the node's own Pods.
  package private(set) var uplinks: Set<String> = []
  /// The subnets of the Pods that are behind a bridge, keyed by its name.
  package private(set) var podSubnets: [String: Set<CIDRBlock>] = [:]

  package init() {}

  /// Decides which packets come from the node's own Pods. They are never forwarded, because no other node can hold their
  /// connection, and their replies would not return to this node.
  package mutating func setInterfaces(_ interfaces: [NodeInterface], links: [IPAddress]) {
    (bridges, uplinks, podSubnets) = ([:], [], [:])
    for interface in interfaces {
      let (name, isBridge) = (interface.name, interface.kind == "bridge")
      let leadsToPods = interface.leadsToPods(links: links)
      // A bridge can also have an uplink as a port, so its Pods are recognized by their addresses.
      if isBridge { bridges[name] = interface.macAddress }
      if isBridge, leadsToPods { podSubnets[name] = interface.subnets }
      if !interface.subnets.isEmpty || !interface.hasMaster && (isBridge || !leadsToPods) {
        uplinks.insert(name)
      }
    }
  }
}
