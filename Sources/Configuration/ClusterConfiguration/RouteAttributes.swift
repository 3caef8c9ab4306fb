/// The single-valued path attributes of a route. Advertisements that announce the same prefix to the same peer must
/// agree on them.
package struct RouteAttributes: Sendable, Hashable {
  /// The LOCAL_PREF for iBGP sessions, or nil to set none.
  package var localPref: UInt32?
  /// The MULTI_EXIT_DISC, or nil to omit the attribute.
  package var med: UInt32?
  /// The number of times to prepend the local ASN to the AS_PATH, from 0 to 10. Applies only to eBGP sessions.
  package var asPathPrepend = 0
  /// What the link bandwidth community is derived from, or nil to omit the community.
  package var linkBandwidth: LinkBandwidth?

  package enum LinkBandwidth: String, Sendable, Hashable, CaseIterable {
    /// The number of the Service's ready endpoints on this node. Applies to Services with
    /// `externalTrafficPolicy: Local`.
    case endpoints = "Endpoints"
  }

  package init() {}

  /// Returns the first field that differs, along with both of its values.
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
