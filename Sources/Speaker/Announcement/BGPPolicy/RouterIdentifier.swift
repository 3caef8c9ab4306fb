import Cryptography
package import NetworkAddresses

/// The default BGP identifier (router ID) of a node, for peers that do not configure one. It is four bytes long, unique
/// within the AS (RFC 6286), and stable across speaker restarts.
package enum RouterIdentifier {
  /// Returns the node's first IPv4 address, or a digest of its name if it has none.
  ///
  /// - Parameter addresses: The Node's addresses in order. Internal addresses come first, because the others may belong
  ///   to a gateway.
  package static func defaultID(forNode node: String, addresses: [IPAddress]) -> IPv4Address {
    for case .v4(let address) in addresses { return address }
    var octets = Array(SHA256Digest(of: Array(node.utf8)).bytes.prefix(4))
    // Some routers reject an identifier that is not a unicast host address.
    if !(1...223).contains(octets[0]) || octets[0] == 127 { octets[0] = 10 }
    return IPv4Address(rawValue: UInt32(bigEndianBytes: octets))
  }
}
