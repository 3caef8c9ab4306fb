import NetworkAddresses

/// The interfaces of a node without those of its Pod network.
///
/// A node can have hundreds of Pod interfaces, which come and go all the time. Filtering their changes first keeps the
/// cost of everything else independent of the Pods.
package struct HostInterfaces: Sendable {
  /// The names of interfaces to keep even if they look like part of the Pod network. A new value affects only later
  /// changes.
  package var includedNames: Set<String> = []
  private var interfacesByIndex: [Int32: NetworkInterface] = [:]

  package init() {}

  /// The interfaces, sorted by index.
  package var all: [NetworkInterface] { interfacesByIndex.values.sorted { $0.index < $1.index } }

  var indexes: Set<Int32> { Set(interfacesByIndex.keys) }

  /// Applies changes, and returns those that concern host interfaces. An interface that turns out to belong to the Pod
  /// network is reported as removed.
  package mutating func apply(_ changes: [InterfaceTable.Change]) -> [InterfaceTable.Change] {
    changes.compactMap { change in
      if case .updated(let interface) = change,
        !interface.belongsToPodNetwork || includedNames.contains(interface.name)
      {
        interfacesByIndex[interface.index] = interface
        return change
      }
      return interfacesByIndex.removeValue(forKey: change.index).map { .removed(index: $0.index) }
    }
  }
}

extension NetworkInterface {
  /// The overlay devices of Calico and Cilium, which carry only traffic between Pods.
  private static let overlayNames: Set = [
    "vxlan.calico", "vxlan-v6.calico", "cilium_vxlan", "cilium_geneve",
  ]

  /// Whether the interface is the node's end of a Pod's link, or an overlay device of the network plugin.
  ///
  /// The kernel does not record which end of a veth pair faces the network, and a node that is itself a container has
  /// veth uplinks, some without an address. The name makes the difference: network plugins derive it from a hash, as in
  /// `eni3f2a9c01b7e`. A shorter hash is enough for a port of a bridge, which cannot be used directly in any case.
  var belongsToPodNetwork: Bool {
    guard kind == "veth" || kind == "netkit" else { return Self.overlayNames.contains(name) }
    let hasSubnet = addresses.contains {
      !$0.address.isLinkLocal && $0.prefixLength < $0.address.family.bitWidth
    }
    let hashLength = master == nil ? 8 : 6
    return !hasSubnet && name.utf8.split { !$0.isHexDigit }.contains { $0.count >= hashLength }
  }
}

extension UInt8 {
  fileprivate var isHexDigit: Bool {
    switch self {
    case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "a")...UInt8(ascii: "f"): true
    default: false
    }
  }
}
