import ControllerRuntime
import IPAllocation
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment
import Synchronization

/// Reports the reconciler's decisions in Kubernetes events and log messages.
extension ServiceReconciler {
  /// Reports that another client keeps overwriting the status, and names that client if possible.
  func reportStatusContention(on service: Service, with update: Service) async {
    let name = service.namespacedName
    let reason = ServiceEvent.Reason.statusOverwritten.rawValue
    guard service.ingressIPs != update.ingressIPs else {
      let keys = [ServiceAnnotation.allocatedFromPool, .lastAddresses].map(\.key).joined(
        separator: " and ")
      return recorder.record(
        .warning, reason: reason,
        "another client keeps overwriting the annotations \(keys); the address is not affected; configure the tool that manages this Service to ignore them",
        on: service)
    }
    let stored = try? await client.get(Service.resource, name.name, namespace: name.namespace)
    let manager = stored.flatMap(StatusContentionTracker.statusManager(of:))
    let conflict = ConfigurationState.ContestedService(service: "\(name)", manager: manager)
    logger.warning(
      "another controller keeps overwriting the status of a Service",
      metadata: ["service": "\(name)", "manager": "\(manager ?? "unknown")"])
    recorder.record(
      .warning, reason: reason,
      ConfigurationState.ContestedService.message(for: [conflict]), on: service)
    stateReconciler.addContestedService(name, conflict)
  }

  /// Records an event for a failed status write, unless the cause has nothing to do with the Service.
  func reportWriteFailure(_ error: any Error, on service: Service) {
    guard let error = error.asKubernetesError, !error.affectsAllRequests,
      error.failure != .writeRefused,
      let event = state.withLock({
        $0.convergence.reportWriteFailure(of: ServiceKey(service.namespacedName), cause: "\(error)")
      })
    else { return }
    recorder.record(.warning, reason: event.reason.rawValue, event.message, on: service)
  }

  /// Records the events of a decision and logs its outcome.
  func report(_ decision: ServiceDecision, on service: Service) {
    for event in decision.events {
      recorder.record(
        event.reason.isWarning ? .warning : .normal, reason: event.reason.rawValue, event.message,
        on: service)
    }
    var name: Logger.MetadataValue { .string(service.namespacedName.description) }
    switch decision.outcome {
    case .ignored: break
    case .released where decision.update == nil: break
    case .released:
      logger.info("address released", metadata: ["service": name])
    case .assigned where decision.update == nil: break
    case .assigned(let assignment):
      logger.info(
        "address assigned",
        metadata: [
          "service": name, "ip": .addressList(assignment.addresses),
          "pool": .string(assignment.pool),
        ])
    case .kept(let addresses):
      logger.warning(
        "the Service's address is not in any valid pool; keeping the address as long as its pool is invalid",
        metadata: ["service": name, "ip": .addressList(addresses)])
    case .failed(.addressExpiring): break
    case .failed(let failure):
      guard !decision.events.isEmpty else { break }
      logger.warning(
        "failed to allocate an address", metadata: ["service": name, "reason": "\(failure)"])
    }
  }
}

extension Logger.MetadataValue {
  fileprivate static func addressList(_ addresses: [IPAddress]) -> Self {
    .array(addresses.map { .string($0.description) })
  }
}
