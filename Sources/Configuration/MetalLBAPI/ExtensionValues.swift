import KubernetesAPI

extension MetalLB {
  /// The values of `spec.extensions.gossipProfile`.
  package struct GossipProfile: OpenEnum {
    package static let upstream: Self = "Upstream"
    package static let fast: Self = "Fast"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// The values of `spec.extensions.bfdScheduling`.
  package struct BFDScheduling: OpenEnum {
    package static let normal: Self = "Normal"
    package static let realtime: Self = "Realtime"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// The values of `spec.extensions.nodeFailure`.
  package struct NodeFailureDetectionMode: OpenEnum {
    package static let fast: Self = "Fast"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }
}

extension L2Advertisement {
  /// The values of `spec.extensions.ownership`.
  package struct Ownership: OpenEnum {
    package static let upstream: Self = "Upstream"
    package static let balanced: Self = "Balanced"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }
}
