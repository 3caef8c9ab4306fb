import NetworkAddresses

/// The Services that have released each address. A shared address can have thousands of them, so only the subscript
/// visits them all.
struct FormerHolders: Sendable {
  private struct Entry {
    var namesByNamespace: [String: Set<String>] = [:]
    var releaseTime: Duration
  }

  private var entries: [IPAddress: Entry] = [:]

  var addresses: some Collection<IPAddress> { entries.keys }

  subscript(address: IPAddress) -> [ServiceKey] {
    entries[address]?.namesByNamespace.flatMap { namespace, names in
      names.map { ServiceKey(namespace: namespace, name: $0) }
    } ?? []
  }

  func contains(_ service: ServiceKey, at address: IPAddress) -> Bool {
    entries[address]?.namesByNamespace[service.namespace]?.contains(service.name) == true
  }

  /// Returns whether a Service of any other namespace has released the address.
  func containsNamespace(otherThan namespace: String, at address: IPAddress) -> Bool {
    entries[address]?.namesByNamespace.keys.contains { $0 != namespace } == true
  }

  /// Returns when an address was last released, or `nil` if it has no former holders.
  func releaseTime(of address: IPAddress) -> Duration? {
    entries.isEmpty ? nil : entries[address]?.releaseTime
  }

  mutating func insert(_ service: ServiceKey, at address: IPAddress, releasedAt time: Duration) {
    var entry = entries.removeValue(forKey: address) ?? Entry(releaseTime: time)
    entry.namesByNamespace[service.namespace, default: []].insert(service.name)
    entry.releaseTime = max(entry.releaseTime, time)
    entries[address] = entry
  }

  mutating func remove(_ service: ServiceKey, at address: IPAddress) {
    guard var entry = entries.removeValue(forKey: address) else { return }
    entry.namesByNamespace[service.namespace]?.remove(service.name)
    if entry.namesByNamespace[service.namespace]?.isEmpty == true {
      entry.namesByNamespace[service.namespace] = nil
    }
    if !entry.namesByNamespace.isEmpty { entries[address] = entry }
  }
}
