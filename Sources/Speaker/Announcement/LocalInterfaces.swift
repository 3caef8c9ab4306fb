package import Layer2
package import NetworkAddresses

/// This node's interfaces, except those excluded by name, with the address families that each supports.
package struct LocalInterfaces: Sendable, Hashable {
  package enum Ability: Sendable, Hashable {
    /// The interface supports these address families. The set is never empty.
    case answers(Set<AddressFamily>)
    /// The interface supports no address family.
    case unusable(UnusableInterface, master: String?)
  }

  /// The abilities, keyed by interface name.
  package var abilities: [String: Ability]
  /// The interfaces that are used only if an advertisement names them (`ResponderInterface.requiresName`).
  package var requiringName: Set<String> = []

  package init(_ abilities: [String: Ability]) {
    self.abilities = abilities
  }

  /// Returns whether a selection includes an interface.
  func isSelected(_ name: String, by selection: NameSelection) -> Bool {
    requiringName.contains(name) ? selection.names.contains(name) : selection.contains(name)
  }

  /// Whether this node can answer for addresses of a family on any of the interfaces.
  package func answer(_ family: AddressFamily, on selection: NameSelection) -> Bool {
    abilities.contains { name, ability in
      guard isSelected(name, by: selection), case .answers(let families) = ability else {
        return false
      }
      return families.contains(family)
    }
  }

  /// The addresses that this node cannot answer for on any of the interfaces, and why; nil when there are none.
  package func shortage(
    of addresses: [IPAddress], on selection: NameSelection
  ) -> InterfaceShortage? {
    let missing = Set(AddressFamily.allCases.filter { !answer($0, on: selection) })
    let unanswered = addresses.filter { missing.contains($0.family) }
    guard !unanswered.isEmpty else { return nil }
    let families = Set(unanswered.map(\.family))
    let isNamed = selection == .named(selection.names)
    let names =
      isNamed ? selection.names : Set(abilities.keys.filter { isSelected($0, by: selection) })
    var obstacles: [InterfaceObstacle] = []
    for name in names.sorted() {
      switch abilities[name] {
      case nil: obstacles.append(.missing(name))
      case .unusable(let reason, let master):
        obstacles.append(.unusable(name, reason, master: master))
      case .answers(let answered):
        obstacles += AddressFamily.allCases
          .filter { families.contains($0) && !answered.contains($0) }
          .map { .lacksFamily(name, $0) }
      }
    }
    return InterfaceShortage(
      addresses: unanswered, isNamed: isNamed, obstacles: obstacles)
  }

  /// Why an existing interface cannot be used; nil for one that is missing or usable.
  package func obstacle(_ name: String) -> InterfaceObstacle? {
    guard case .unusable(let reason, let master) = abilities[name] else { return nil }
    return .unusable(name, reason, master: master)
  }
}

/// Why one interface does not answer for an address.
package enum InterfaceObstacle: Sendable, Hashable {
  /// The interface does not exist on the node, or is excluded by name.
  case missing(String)
  case unusable(String, UnusableInterface, master: String?)
  case lacksFamily(String, AddressFamily)
}

extension InterfaceObstacle: CustomStringConvertible {
  package var description: String {
    switch self {
    case .missing(let name): "the node has no interface \(name)"
    case .unusable(let name, let reason, let master):
      switch reason {
      case .isDown: "\(name) is down"
      case .hasMaster: "\(name) is a member port of \(master ?? "another interface")"
      case .hasNoAddressResolution: "\(name) has ARP disabled (NOARP)"
      case .hasNoHardwareAddress: "\(name) has no MAC address"
      case .answersNoFamily: "\(name) does not support broadcast and has no link-local IPv6 address"
      }
    case .lacksFamily(let name, .ipv4): "\(name) does not support broadcast, which ARP requires"
    case .lacksFamily(let name, .ipv6): "\(name) has no link-local IPv6 address"
    }
  }
}

/// Addresses for which a node should answer but has no suitable interface.
package struct InterfaceShortage: Sendable, Hashable {
  package var addresses: [IPAddress]
  /// Whether the advertisements list specific interfaces, in which case other interfaces are ignored.
  package var isNamed: Bool
  /// The obstacles, sorted by interface name.
  package var obstacles: [InterfaceObstacle]

  package init(addresses: [IPAddress], isNamed: Bool, obstacles: [InterfaceObstacle]) {
    self.addresses = addresses
    self.isNamed = isNamed
    self.obstacles = obstacles
  }
}

extension InterfaceShortage: CustomStringConvertible {
  package var row: ReasonRow { ReasonRow("interfacesMissing", description) }

  /// The maximum number of interfaces to list. A node may have hundreds of bridge ports.
  private static let limit = 4

  /// The reason, phrased to complete a sentence about the node.
  package var description: String {
    let lacking = obstacles.compactMap { obstacle -> AddressFamily? in
      guard case .lacksFamily(_, let family) = obstacle else { return nil }
      return family
    }
    if !isNamed, let family = lacking.first {
      // Some interface works for the other family.
      return family == .ipv6
        ? "no interface has a link-local IPv6 address"
        : "no interface supports broadcast, which ARP requires"
    }
    if !isNamed {
      return obstacles.isEmpty
        ? "the node has no interface to announce on" : "no interface is usable: \(list)"
    }
    let missing = obstacles.compactMap { obstacle -> String? in
      guard case .missing(let name) = obstacle else { return nil }
      return name
    }
    return missing.count == obstacles.count && missing.count > 1
      ? "the node has none of the interfaces \(missing.joined(separator: ", "))" : list
  }

  private var list: String {
    let shown = obstacles.prefix(Self.limit).map(\.description).joined(separator: ", ")
    return obstacles.count > Self.limit ? "\(shown), and others" : shown
  }
}
