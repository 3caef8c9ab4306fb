import NetworkAddresses

/// The Services that are associated with each address.
struct AddressIndex: Sendable {
  private var services: [IPAddress: Set<ServiceKey>] = [:]

  var addresses: some Collection<IPAddress> { services.keys }

  subscript(address: IPAddress) -> Set<ServiceKey> { services[address] ?? [] }

  mutating func insert(_ service: ServiceKey, at address: IPAddress) {
    services[address, default: []].insert(service)
  }

  mutating func remove(_ service: ServiceKey, at address: IPAddress) {
    services[address]?.remove(service)
    if services[address]?.isEmpty == true { services[address] = nil }
  }
}
