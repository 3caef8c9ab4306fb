import ClusterConfiguration
import KubernetesAPI

/// A state that a cluster can pass through while a tool applies several changes, one at a time and in any order.
struct PartialApply {
  /// The order that leads to this state, such as `IPAddressPool high is applied first`.
  var order: String
  var sources: ConfigurationSources
  /// Whether an object was created or updated. The webhooks do not validate the result of a deletion.
  var isValidated: Bool

  /// Returns the states after only one change, and after all changes except one.
  ///
  /// A conflict involves at most three objects. Of those, either one has been changed or one has not, so these states
  /// contain every conflict that any order can cause.
  static func states(of changes: [ConfigurationChange], from state: ClusterState) -> [Self] {
    guard changes.count > 1 else { return [] }
    let first = changes.map { (order: "\($0.summary) first", applied: [$0]) }
    let last = changes.map { change in
      (order: "\(change.summary) last", applied: changes.filter { $0 != change })
    }
    return (first + last).map { order, applied in
      var state = state
      // All changes have been applied once without an error. Here, only the deletion of an object that another change
      // creates can fail.
      for change in applied { try? state.apply(change) }
      return Self(
        order: order, sources: state.sources, isValidated: !applied.allSatisfy(\.isDeletion))
    }
  }
}

extension ConfigurationChange {
  fileprivate var isDeletion: Bool {
    switch self {
    case .put: false
    case .delete: true
    }
  }

  fileprivate var summary: String {
    switch self {
    case .put(let object):
      let name = object[path: ["metadata", "name"]]?.stringValue ?? ""
      return "\(object["kind"]?.stringValue ?? "") \(name) is applied"
    case .delete(let kind, let name): return "\(kind) \(name) is deleted"
    }
  }
}
