import KubernetesAPI

/// Determines the owner of each address from the status objects of all nodes. A term is a counter that increases
/// whenever an address changes owner. When terms are not in use, only the current owner has a status object, so an
/// object without terms is always considered current.
extension [ServiceL2Status] {
  /// The status objects of the nodes that still own at least one address and are currently announcing.
  package var effective: [ServiceL2Status] {
    var highestTerms: [Claim: Int64] = [:]
    for object in self {
      for owned in object.status?.extensions?.addresses ?? [] {
        let claim = Claim(object, owned.address)
        highestTerms[claim] = Swift.max(highestTerms[claim] ?? owned.term, owned.term)
      }
    }
    return filter { object in
      guard object.status?.extensions?.announced != false else { return false }
      guard let addresses = object.status?.extensions?.addresses else { return true }
      return addresses.contains { highestTerms[Claim(object, $0.address)] == $0.term }
    }
  }

  /// Whether two nodes claim the same address. All objects must be for the same Service.
  package var hasConflictingOwners: Bool {
    let nodes = Set(compactMap(\.reportingNode))
    guard nodes.count > 1 else { return false }
    var claimed: [String: String] = [:]
    for object in self {
      let node = object.reportingNode ?? ""
      guard let addresses = object.status?.extensions?.addresses else { return true }
      for owned in addresses {
        if let other = claimed.updateValue(node, forKey: owned.address), other != node {
          return true
        }
      }
    }
    return false
  }

  /// Returns the node that owns an address. All objects must be for the same Service. During a takeover, the highest
  /// term wins. Ties go to the most recently created object.
  package func owner(of address: String) -> String? {
    compactMap { object -> (term: Int64, since: Int64, node: String)? in
      guard let node = object.status?.node, object.status?.extensions?.announced != false else {
        return nil
      }
      let since = object.metadata.creationTimestamp?.microseconds ?? 0
      guard let addresses = object.status?.extensions?.addresses else { return (0, since, node) }
      return addresses.first { $0.address == address }.map { ($0.term, since, node) }
    }.max { $0 < $1 }?.node
  }
}

extension ServiceL2Status {
  /// The node that wrote the object.
  package var reportingNode: String? { status?.node ?? metadata.labels[StatusLabel.node] }
}

/// An address of one Service.
private struct Claim: Hashable {
  var namespace: String?
  var service: String?
  var address: String

  init(_ object: ServiceL2Status, _ address: String) {
    namespace = object.metadata.labels[StatusLabel.serviceNamespace]
    service = object.metadata.labels[StatusLabel.serviceName]
    self.address = address
  }
}
