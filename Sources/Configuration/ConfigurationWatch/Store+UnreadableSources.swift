package import ClusterConfiguration
package import ControllerRuntime
package import KubernetesAPI

extension Store {
  /// The rejection of the kind and the undecodable objects, for reporting. A list that has not arrived is not included.
  package var unreadableSources: [UnreadableSource] {
    readFailures.compactMap { failure in
      let hasEarlierVersion =
        if case .undecodable(let object) = failure {
          lookup(object.key).ifPresent != nil
        } else {
          !keys().partial.isEmpty
        }
      return UnreadableSource(failure, hasEarlierVersion: hasEarlierVersion)
    }
  }
}

extension UnreadableSource {
  /// Returns nil for a list that has not arrived, which is not an error.
  package init?(_ failure: ReadFailure, hasEarlierVersion: Bool = false) {
    switch failure {
    case .notListed: return nil
    case .rejected(let kind, let error):
      let advice =
        error.isForbidden
        ? "restore the RBAC permissions to list and watch \(kind.plural)" : "check the API server"
      self.init(
        kind: kind, message: "\(failure): \(advice)", hasEarlierVersion: hasEarlierVersion)
    case .undecodable(let object):
      // The reason starts with a field unless the object as a whole is malformed.
      let prefix = object.reason.prefix { $0 != " " }
      let hasField = prefix.hasSuffix(":")
      let cause = object.reason.dropFirst(hasField ? prefix.count + 1 : 0)
      self.init(
        kind: object.kind, metadata: object.metadata,
        field: hasField ? String(prefix.dropLast()) : "",
        message:
          "cannot be decoded: \(cause): correct the value, or upgrade to a version of MetalLB that supports it",
        hasEarlierVersion: hasEarlierVersion)
    }
  }
}
