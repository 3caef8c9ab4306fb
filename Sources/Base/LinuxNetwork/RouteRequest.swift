import CLinuxNetwork

/// An rtnetlink request to dump all objects of one kind (NLM_F_DUMP).
package enum RouteRequest: Hashable, Sendable {
  case links
  /// Addresses of both families.
  case addresses
  /// The neighbor caches of both families.
  case neighbors

  /// Encodes the request as a struct nlmsghdr and a struct rtgenmsg of family AF_UNSPEC, padded to the length that
  /// older kernels require (struct ifinfomsg, struct ifaddrmsg, struct ndmsg).
  package func encode(sequence: UInt32) -> [UInt8] {
    let (type, bodySize) =
      switch self {
      case .links: (RTM_GETLINK, 16)
      case .addresses: (RTM_GETADDR, 8)
      case .neighbors: (RTM_GETNEIGH, 12)
      }
    return NetlinkHeader.encodeRequest(
      type: type, flags: NLM_F_DUMP, sequence: sequence,
      payload: Array(repeating: 0, count: bodySize))
  }
}
