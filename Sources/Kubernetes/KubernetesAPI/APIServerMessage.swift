/// An error message of the API server, or an event or a condition that quotes one.
///
/// The API server distinguishes these causes only in prose. No other code depends on its wording.
package struct APIServerMessage: Sendable {
  private let text: String

  package init(_ text: String) { self.text = text }

  /// Whether the user lacks a permission, either for the request or for the roles or owners in its object.
  package var reportsMissingPermission: Bool {
    let isFromAuthorizer = text.contains("User \"") && text.contains("\" cannot ")
    let isEscalation = text.contains("is attempting to grant RBAC permissions")
    let isOwnerReferenceDenied = text.contains("a resource you can't")
    return isFromAuthorizer || isEscalation || isOwnerReferenceDenied
  }

  /// Whether the watch cache for the kind is not ready yet.
  package var reportsInitializingStorage: Bool { text.contains("storage is (re)initializing") }

  /// Whether a server-side apply contains a field that the CRD does not have.
  package var reportsUndeclaredField: Bool { text.contains("field not declared in schema") }

  /// Whether an admission webhook or an admission policy denied the request.
  package var isPolicyDenial: Bool {
    text.contains("denied the request") || text.contains("denied request")
  }

  /// Whether an admission webhook denied the request.
  package var isWebhookDenial: Bool { text.contains("admission webhook") }

  /// Returns whether an admission webhook whose name is in the domain denied the request.
  package func isWebhookDenial(from domain: String) -> Bool {
    text.contains(".\(domain)\" denied the request")
  }

  /// Whether the API server could not call an admission webhook.
  package var reportsUnreachableWebhook: Bool { text.contains("failed calling webhook") }

  /// Whether a Pod was rejected because of its ServiceAccount.
  package var concernsServiceAccount: Bool { text.contains("service account") }

  /// Whether a ResourceQuota has no room for the object.
  package var reportsExceededQuota: Bool { text.contains("exceeded quota") }

  /// Whether Pod Security admission rejected a Pod.
  package var isPodSecurityDenial: Bool { text.contains("violates PodSecurity") }

  /// Whether none of OpenShift's SecurityContextConstraints admits a Pod.
  package var isSCCDenial: Bool { text.contains("security context constraint") }
}
