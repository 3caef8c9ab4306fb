/// The single-valued path attributes of a route. They must be equal in two advertisements of the same prefix to the
/// same peer.
package struct RouteAttributes: Sendable, Hashable {
  /// The LOCAL_PREF for iBGP sessions, or nil to set none.
  package var localPref: UInt32?
  /// MULTI_EXIT_DISC; nil sends none.
  package var med: UInt32?
  /// Additional copies of the local AS number in the AS_PATH, 0 to 10. For eBGP sessions only.
  package var asPathPrepend = 0
  /// The source of the link bandwidth community; nil sends none.
  package var linkBandwidth: LinkBandwidth?

  package enum LinkBandwidth: String, Sendable, Hashable, CaseIterable {
    /// The ready endpoints of the Service on this node. For Services with `externalTrafficPolicy: Local`.
    case endpoints = "Endpoints"
  }

  package init() {}

  /// The first field with different values, with both values.
  func difference(from other: Self) -> (field: String, own: String, others: String)? {
    if localPref != other.localPref {
      return ("localPref", "\(localPref ?? 0)", "\(other.localPref ?? 0)")
    }
    if med != other.med {
      return (
        "extensions.med", med.map(String.init) ?? "unset", other.med.map(String.init) ?? "unset"
      )
    }
    if asPathPrepend != other.asPathPrepend {
      return ("extensions.asPathPrepend", "\(asPathPrepend)", "\(other.asPathPrepend)")
    }
    if linkBandwidth != other.linkBandwidth {
      return (
        "extensions.linkBandwidth", linkBandwidth?.rawValue ?? "unset",
        other.linkBandwidth?.rawValue ?? "unset"
      )
    }
    return nil
  }
}
