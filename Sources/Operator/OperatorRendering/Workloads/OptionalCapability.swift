/// A Linux capability that the speakers use by default, but can run without. Upstream's speaker has none of them, so an
/// admission policy that was written for upstream may reject them.
package enum OptionalCapability: String, Sendable, CaseIterable {
  /// Needed for connection handover, and for the bypass of a failed node's Pods.
  case netAdmin = "NET_ADMIN"
  /// Needed to accept BGP connections on port 179.
  case netBindService = "NET_BIND_SERVICE"

  /// The annotation of the DaemonSet that records why the speakers lack the capability. It preserves the result across
  /// operator restarts.
  package var rejectionAnnotation: String {
    switch self {
    case .netAdmin: "metallb.io/net-admin-rejected"
    case .netBindService: "metallb.io/net-bind-service-rejected"
    }
  }
}

/// The API server's reason for each capability that it rejects.
package typealias CapabilityRejections = [OptionalCapability: String]
