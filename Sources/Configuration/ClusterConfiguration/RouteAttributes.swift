/// The single-valued path attributes of a route. Advertisements that announce the same prefix to the same peer must
/// agree on them.
package struct RouteAttributes: Sendable, Hashable {
  /// The LOCAL_PREF for iBGP sessions, or nil to leave it unset.
  package var localPref: UInt32?
  /// The MULTI_EXIT_DISC, or nil to omit the attribute.
  package var med: UInt32?
  /// The number of times to prepend the local ASN to the AS_PATH, from 0 to 10. Applies only to eBGP sessions.
  package var asPathPrepend = 0
  /// The source of the value in the link bandwidth community, or nil to omit the community.
  package var linkBandwidth: LinkBandwidth?

  package enum LinkBandwidth: String, Sendable, Hashable, CaseIterable {
    /// The number of the Service's ready endpoints on this node. Applies to Services with
    /// `externalTrafficPolicy: Local`.
    case endpoints = "Endpoints"
  }

  package init() {}

  /// Returns the first field that differs, along with both of its values.
  func difference(from other: Self) -> (field: String, value: String, otherValue: String)? {
    zip(fields, other.fields).first { $0.value != $1.value }.map { ($0.name, $0.value, $1.value) }
  }

  private var fields: [(name: String, value: String)] {
    [
      ("localPref", "\(localPref ?? 0)"),
      ("extensions.med", med.map(String.init) ?? "unset"),
      ("asPathPrepend", "\(asPathPrepend)"),
      ("extensions.linkBandwidth", linkBandwidth?.rawValue ?? "unset"),
    ]
  }
}
