import KubernetesAPI

extension MetalLB {
  /// The values of `spec.extensions.failover.detection`.
  package struct Detection: OpenEnum {
    package static let standard: Self = "Standard"
    package static let fast: Self = "Fast"
    package static let gossipOnly: Self = "GossipOnly"

    /// Whether this version supports the value.
    package var isKnown: Bool { [.standard, .fast, .gossipOnly].contains(self) }

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// The values of `spec.extensions.failover.failedNodePods`.
  package struct FailedNodePodPolicy: OpenEnum {
    package static let markNotReady: Self = "MarkNotReady"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// The values of `spec.extensions.failover.connections`.
  package struct ConnectionPolicy: OpenEnum {
    package static let handover: Self = "Handover"
    package static let reset: Self = "Reset"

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
}

extension L2Advertisement {
  /// The values of `spec.extensions.placement`.
  package struct Placement: OpenEnum {
    package static let balanced: Self = "Balanced"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }
}

extension BGPPeer {
  /// The values of `spec.extensions.connectionMode`.
  package struct ConnectionMode: OpenEnum {
    package static let activeAndPassive: Self = "ActiveAndPassive"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// The values of `spec.extensions.returnPath`.
  package struct ReturnPath: OpenEnum {
    package static let peer: Self = "Peer"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }
}
