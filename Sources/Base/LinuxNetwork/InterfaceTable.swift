import NetworkAddresses

/// The interfaces of a namespace, updated by route messages from ``InterfaceMonitor``.
///
/// Call ``beginDump()`` before a dump and ``endDump()`` after it. Ending a dump removes the interfaces that were
/// missing from it. Notifications that arrive during a dump are applied as usual, so both can share a socket.
///
/// The table omits the addresses of a service proxy's interface, of which there is one for each Service in the cluster.
package struct InterfaceTable: Sendable {
  /// A change to the table.
  package enum Change: Hashable, Sendable {
    /// The interface appeared or changed.
    case updated(NetworkInterface)
    case removed(index: Int32)

    /// The index of the interface that changed.
    package var index: Int32 {
      switch self {
      case .updated(let interface): interface.index
      case .removed(let index): index
      }
    }
  }

  /// The links, keyed by interface index. Their addresses are stored separately and merged in by ``interface(index:)``.
  private var links: [Int32: NetworkInterface] = [:]
  /// The addresses, keyed by interface index. They are stored separately because they may arrive before their link.
  private var addresses: [Int32: [AddressKey: (position: Int, value: InterfaceAddress)]] = [:]
  /// The position of the next new IPv4 address. The order of the addresses affects the choice of a source address.
  private var nextPosition = 0
  /// The changes of links since the last call to ``takeChanges()``, without addresses.
  private var linkChanges: [Change] = []
  private var indexesWithAddressChanges: Set<Int32> = []
  private var linksNotYetDumped: Set<Int32> = []
  private var addressesNotYetDumped: [Int32: Set<AddressKey>] = [:]

  /// Identifies an address entry. The kernel keeps one entry for each pair of address and prefix length.
  private struct AddressKey: Hashable, Comparable {
    var address: IPAddress
    var prefixLength: Int

    static func < (left: Self, right: Self) -> Bool {
      (left.address, left.prefixLength) < (right.address, right.prefixLength)
    }
  }

  package init() {}

  /// All interfaces, sorted by index.
  package var interfaces: [NetworkInterface] {
    links.keys.sorted().compactMap { interface(index: $0) }
  }

  /// Returns the interfaces with the given names, in no particular order.
  func interfaces(named names: Set<String>) -> [NetworkInterface] {
    links.values.filter { names.contains($0.name) }.compactMap { interface(index: $0.index) }
  }

  package func interface(index: Int32) -> NetworkInterface? {
    guard var interface = links[index] else { return nil }
    interface.addresses = (addresses[index] ?? [:])
      .sorted { ($0.value.position, $0.key) < ($1.value.position, $1.key) }.map(\.value.value)
    return interface
  }

  /// Applies a message, in constant time.
  package mutating func apply(_ message: RouteMessage.Body) {
    switch message {
    case .link(let link):
      linksNotYetDumped.remove(link.index)
      if links.updateValue(link, forKey: link.index) != link { linkChanges.append(.updated(link)) }
    case .linkRemoved(let index):
      addresses[index] = nil
      if links.removeValue(forKey: index) != nil { linkChanges.append(.removed(index: index)) }
    case .address(let address, let index):
      guard links[index]?.belongsToServiceProxy != true else { return }
      let key = AddressKey(address: address.address, prefixLength: address.prefixLength)
      addressesNotYetDumped[index]?.remove(key)
      let old = addresses[index]?[key]
      guard old?.value != address else { return }
      let position = address.address.family == .ipv4 ? old?.position ?? nextPosition : .max
      addresses[index, default: [:]][key] = (position, address)
      nextPosition += 1
      indexesWithAddressChanges.insert(index)
    case .addressRemoved(let address, let prefixLength, let index):
      let key = AddressKey(address: address, prefixLength: prefixLength)
      guard addresses[index]?.removeValue(forKey: key) != nil else { return }
      indexesWithAddressChanges.insert(index)
    case .neighbor, .done, .acknowledgment, .other:
      break
    }
  }

  /// Returns the changes since the last call.
  ///
  /// Each change of a link is listed, with the interface's current addresses. Any number of changes to the addresses of
  /// an interface count as one.
  package mutating func takeChanges() -> [Change] {
    defer { (linkChanges, indexesWithAddressChanges) = ([], []) }
    let linkIndexes = Set(linkChanges.map(\.index))
    var current: [Int32: NetworkInterface] = [:]
    for index in linkIndexes.union(indexesWithAddressChanges) {
      current[index] = interface(index: index)
    }
    let changes = linkChanges.map { change -> Change in
      guard case .updated(var link) = change else { return change }
      link.addresses = current[link.index]?.addresses ?? []
      return .updated(link)
    }
    let others = indexesWithAddressChanges.subtracting(linkIndexes).sorted()
    return changes + others.compactMap { current[$0] }.map(Change.updated)
  }

  /// Starts tracking which links and addresses appear in a dump.
  package mutating func beginDump() {
    linksNotYetDumped = Set(links.keys)
    addressesNotYetDumped = addresses.mapValues { Set($0.keys) }
  }

  /// Removes everything that the dump did not contain.
  package mutating func endDump() {
    for index in linksNotYetDumped.sorted() { apply(.linkRemoved(index: index)) }
    for (index, keys) in addressesNotYetDumped {
      for key in keys {
        apply(.addressRemoved(key.address, prefixLength: key.prefixLength, interface: index))
      }
    }
    linksNotYetDumped = []
    addressesNotYetDumped = [:]
  }
}
