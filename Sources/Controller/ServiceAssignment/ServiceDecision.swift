package import IPAllocation
package import KubernetesAPI
package import NetworkAddresses

/// The decision about one Service.
package struct ServiceDecision: Sendable, Equatable {
  package enum Outcome: Sendable, Hashable {
    /// The Service is not ours.
    case ignored
    /// The Service has no address of ours, and needs none.
    case released
    case assigned(Allocator.Assignment)
    /// Its addresses belong to no known pool, but a pool has a fault: they stay.
    case kept([IPAddress])
    /// It stays without an address, or with the one it has, until something changes.
    case failed(Failure)
  }

  /// The closed list of reasons why a Service has no address.
  package enum Failure: Sendable, Hashable {
    case noPools
    case families(ServiceIntent.FamilyFault)
    case request(ServiceIntent.RequestFault)
    case allocation(AllocationError)
    case internalError
  }

  package var outcome: Outcome
  /// The Service with the status and the annotation that it should have; nil when there is nothing to write.
  package var update: Service?
  /// The events to record once `update` is written.
  package var events: [ServiceEvent] = []
  /// Services that lost their claim to this one, and have to be converged again.
  package var evicted: [ServiceKey] = []
}

/// An event on a Service.
package struct ServiceEvent: Sendable, Hashable {
  package enum Reason: String, Sendable, Hashable, CaseIterable {
    case ipAllocated = "IPAllocated"
    case clearAssignment = "ClearAssignment"
    case additionalAssignFailed = "AdditionalAssignFailed"
    case allocationFailed = "AllocationFailed"
    case loadBalancerFailed = "LoadBalancerFailed"
    case noLBIPsIPFamily = "nolbIPsIPFamily"
    case noClusterIPsIPFamily = "noclusterIPsIPFamily"
    /// With the spaces that users' filters expect.
    case notEnoughClusterIPs = "not enough clusterips"
    case deprecatedAnnotation = "deprecatedAnnotation"
    /// An annotation that looks like a request to MetalLB but has no effect.
    case unknownAnnotation
    /// Another controller has written into the status, too.
    case foreignIngress
    /// An address of the Service is that of a node.
    case addressOfNode
    case internalError = "InternalError"

    package var isWarning: Bool {
      ![.ipAllocated, .clearAssignment, .additionalAssignFailed].contains(self)
    }
  }

  package var reason: Reason
  package var message: String

  package init(_ reason: Reason, _ message: String) {
    self.reason = reason
    self.message = message
  }
}

extension ServiceDecision.Failure: CustomStringConvertible {
  /// The reason of the event, the word for machines, and the sentence for people.
  package var row: (event: ServiceEvent.Reason, word: RefusalWord, sentence: String) {
    switch self {
    case .noPools: (.allocationFailed, .noPool, "no address pools are configured")
    case .families(let fault):
      (
        fault == .notDualStack ? .notEnoughClusterIPs : .noClusterIPsIPFamily, .familyMismatch,
        "\(fault)"
      )
    case .request(let fault): (.loadBalancerFailed, .invalidRequest, "\(fault)")
    case .allocation(let error): (.allocationFailed, error.row.word, error.row.sentence)
    case .internalError:
      (
        .internalError, .controllerSilent,
        "internal error: an assigned address does not belong to any known pool"
      )
    }
  }

  package var description: String { row.sentence }
}
