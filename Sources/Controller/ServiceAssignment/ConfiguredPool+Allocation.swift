import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import NetworkAddresses

extension ConfiguredPool {
  /// The pool in the allocator's representation.
  var allocationPool: Pool {
    Pool(
      name: name, blocks: ranges.flatMap(\.blocks), autoAssign: autoAssign,
      avoidBuggyIPs: avoidBuggyIPs,
      serviceAllocation: serviceAllocation.map {
        IPAllocation.ServiceAllocation(
          priority: $0.priority, namespaces: $0.namespaces,
          serviceSelectors: $0.serviceSelectors.map { ServiceSelector($0) })
      }, retainFor: extensions.retainFor, allowsLocalSharing: extensions.allowsLocalSharing,
      advertising: advertising)
  }

  var advertising: Pool.Advertising {
    guard l2Advertisements.isEmpty else { return .layer2 }
    return bgpAdvertisements.isEmpty ? .unadvertised : .bgpOnly
  }
}

extension ServiceSelector {
  /// Converts a label selector that has passed validation.
  fileprivate init(_ selector: LabelSelector) {
    let labels = (selector.matchLabels ?? [:]).map {
      Requirement.isIn(key: $0.key, values: [$0.value])
    }
    let expressions = (selector.matchExpressions ?? []).map { requirement -> Requirement in
      let values = Set(requirement.values ?? [])
      switch requirement.operator {
      case .notIn: return .isNotIn(key: requirement.key, values: values)
      case .exists: return .exists(key: requirement.key)
      case .doesNotExist: return .doesNotExist(key: requirement.key)
      default: return .isIn(key: requirement.key, values: values)
      }
    }
    self.init(labels + expressions)
  }
}
