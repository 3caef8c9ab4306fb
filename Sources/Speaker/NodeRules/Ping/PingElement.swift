package import NetworkAddresses

/// An element of one of the sets in the nftables table of ``NodeFeature/ping``.
package enum PingElement: Hashable, Sendable {
  /// New connections to this address are rejected, except to the ports in ``port(_:_:)``.
  case address(IPAddress)
  /// The node replies to ICMP echo requests for this address.
  case echo(IPAddress)
  /// Connections to this port are not rejected.
  case port(IPAddress, HostPort)
  /// The node sends rejections and ping replies for this address only to clients in a ``source(_:_:)`` range. The rules
  /// do not apply to other clients.
  case restricted(IPAddress)
  case source(IPAddress, CIDRBlock)

  package var address: IPAddress {
    switch self {
    case .address(let address), .echo(let address), .port(let address, _),
      .restricted(let address), .source(let address, _):
      address
    }
  }

  /// Whether the element allows traffic that would otherwise be rejected or go unanswered.
  var allowsResponse: Bool {
    switch self {
    case .echo, .port: true
    case .address, .restricted, .source: false
    }
  }
}
