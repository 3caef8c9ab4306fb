import ClusterConfiguration
package import IPAllocation
package import KubernetesAPI
package import NetworkAddresses

/// The outcome of reconciling one Service, including the update to write and the events to record.
package struct ServiceDecision: Sendable, Equatable {
  package enum Outcome: Sendable, Hashable {
    /// This controller does not handle the Service.
    case ignored
    /// The Service does not need an address. Its previous addresses, if any, are released.
    case released
    case assigned(Allocator.Assignment)
    /// The addresses are not in any known pool. They are kept because they may belong to a pool that failed validation.
    case kept([IPAddress])
    /// Allocation failed. The Service has no address, or keeps its current one, until something changes.
    case failed(Failure)
  }

  /// The reason why a Service could not be assigned an address.
  package enum Failure: Sendable, Hashable {
    case noPools
    /// The Service's previous pool is missing, but may be about to be restored.
    case waitingForPool(String)
    /// The Service was restored from a backup and cannot get its previous addresses. Other Services that are being
    /// restored get theirs first.
    case waitingForRestore
    /// The configuration no longer allows the Service's addresses. The Service keeps them for the grace period.
    case addressExpiring(AllocationError)
    case families(ServiceIntent.FamilyError)
    case request(ServiceIntent.RequestError)
    case allocation(AllocationError)
    case internalError
  }

  package var outcome: Outcome
  /// The Service with its desired status and annotations, or `nil` if there is nothing to write.
  package var update: Service?
  /// Whether `update` removes addresses that the Service is not allowed to keep.
  package var isRevocation = false
  /// The events to record once `update` is written.
  package var events: [ServiceEvent] = []
  /// The Services that lost their address to this Service and must be reconciled again.
  package var evictedServices: [ServiceKey] = []
  /// The delay before the Service must be reconciled again, even if nothing changes.
  package var retryAfter: Duration?
  /// Whether the Service's grace period is over, and the decision waits for
  /// ``ServiceConvergence/confirmConfiguration(at:)``.
  package var needsConfigurationCheck = false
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
    /// The raw value contains spaces for compatibility with existing event filters.
    case notEnoughClusterIPs = "not enough clusterips"
    case deprecatedAnnotation = "deprecatedAnnotation"
    /// An annotation appears to be meant for MetalLB but has no effect.
    case unknownAnnotation = "UnknownAnnotation"
    /// The status also contains entries from another controller.
    case foreignIngress = "ForeignIngress"
    /// One of the Service's addresses belongs to a node.
    case addressOfNode = "AddressOfNode"
    /// One of the Service's addresses belongs to the API server.
    case addressOfAPIServer = "AddressOfAPIServer"
    /// One of the Service's addresses is an egress IP or a virtual IP that the platform declares.
    case addressOfPlatform = "AddressOfPlatform"
    /// One of the Service's addresses is in the Service network (the cluster IP range).
    case addressInServiceNetwork = "AddressInServiceNetwork"
    /// Another client keeps overwriting the status.
    case statusOverwritten = "StatusOverwritten"
    /// A user or another controller set an address on the Service, but MetalLB does not announce it.
    case addressNotAnnounced = "AddressNotAnnounced"
    /// The Service received an address that was retained for a deleted Service.
    case retentionOverridden = "RetentionOverridden"
    /// An annotation is malformed and is ignored.
    case invalidAnnotation = "InvalidAnnotation"
    /// The configuration no longer allows an address of the Service, and the grace period has begun.
    case addressExpiring = "AddressExpiring"
    /// The Service has lost some of its addresses and keeps the others.
    case addressLost = "AddressLost"
    /// The API server did not accept the Service's status or annotations.
    case statusUpdateFailed = "StatusUpdateFailed"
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
  package typealias Details = (event: ServiceEvent.Reason, reason: PendingReason, message: String)

  /// The event reason, the machine-readable reason and the human-readable message for logs and `explain`.
  package var details: Details { details(for: .administrator) }

  func details(for audience: Audience) -> Details {
    switch self {
    case .noPools: (.allocationFailed, .noPool, "no address pools are configured")
    case .waitingForPool(let name):
      (
        .allocationFailed, .unknownPool,
        "the Service's previous addresses came from pool \"\(name)\", which does not exist; waiting briefly for that pool before assigning other addresses"
      )
    case .waitingForRestore:
      (
        .allocationFailed, .addressHeld,
        "the Service needs an address that it did not have before; waiting briefly so that other restored Services get their previous addresses first"
      )
    case .addressExpiring(let error):
      (
        .addressExpiring, error.details.reason,
        "\(error.details(for: audience).message); the Service loses the address in \(ValidatedConfiguration.gracePeriod.components.seconds) seconds unless the configuration allows it again"
      )
    case .families(let error):
      (
        error == .notDualStack ? .notEnoughClusterIPs : .noClusterIPsIPFamily, .familyMismatch,
        "\(error)"
      )
    case .request(let error): (.loadBalancerFailed, .invalidRequest, "\(error)")
    case .allocation(let error):
      (.allocationFailed, error.details.reason, error.details(for: audience).message)
    case .internalError:
      (
        .internalError, .controllerUnresponsive,
        "internal error: an assigned address does not belong to any known pool"
      )
    }
  }

  package var description: String { details.message }
}
