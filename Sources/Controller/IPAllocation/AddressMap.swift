import NetworkAddresses

/// A dictionary keyed by IP address. IPv4 keys take only four bytes, so many of them fit in the CPU cache.
struct AddressMap<Value> {
  private var ipv4: [UInt32: Value] = [:]
  private var ipv6: [UInt128: Value] = [:]

  subscript(address: IPAddress) -> Value? {
    get {
      switch address {
      case .v4(let address): ipv4.isEmpty ? nil : ipv4[address.rawValue]
      case .v6(let address): ipv6.isEmpty ? nil : ipv6[address.rawValue]
      }
    }
    _modify {
      switch address {
      case .v4(let address): yield &ipv4[address.rawValue]
      case .v6(let address): yield &ipv6[address.rawValue]
      }
    }
  }
}

extension AddressMap: Sendable where Value: Sendable {}
