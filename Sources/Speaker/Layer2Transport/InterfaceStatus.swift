package import Layer2
import LinuxNetwork
import NetworkAddresses

/// An interface that is not excluded by its name, and whether addresses are announced on it.
package struct InterfaceStatus: Hashable, Sendable {
  package var index: Int32
  package var name: String
  /// The name of the bridge, bond or VRF that it belongs to.
  package var master: String?
  package var usability: Usability

  package enum Usability: Hashable, Sendable {
    case usable(ResponderInterface)
    case unusable(UnusableInterface)
  }

  package init(index: Int32, name: String, master: String? = nil, usability: Usability) {
    self.index = index
    self.name = name
    self.master = master
    self.usability = usability
  }

  /// The interface for the responder. Nil when it cannot be used.
  package var responderInterface: ResponderInterface? {
    switch usability {
    case .usable(let interface): interface
    case .unusable: nil
    }
  }
}

extension InterfaceStatus {
  init(_ interface: NetworkInterface, master: String?) {
    let properties = LinkProperties(
      index: interface.index, name: interface.name, macAddress: interface.macAddress,
      isUp: interface.flags.contains(.up), hasCarrier: interface.flags.contains(.running),
      hasMaster: interface.master != nil,
      hasAddressResolution: !interface.flags.contains(.noARP),
      canBroadcast: interface.flags.contains(.broadcast),
      linkLocalAddress: interface.linkLocalAddress, ipv4Address: interface.ipv4Address)
    let subnets = interface.addresses.filter { $0.address.family == .ipv4 && $0.prefixLength <= 30 }
      .compactMap { CIDRBlock($0.address, prefixLength: $0.prefixLength) }
    self.init(
      index: interface.index, name: interface.name, master: master,
      usability: {
        do throws(UnusableInterface) {
          var usable = try properties.responderInterface()
          usable.ipv4Subnets = Set(subnets).sorted()
          return .usable(usable)
        } catch {
          return .unusable(error)
        }
      }())
  }
}
