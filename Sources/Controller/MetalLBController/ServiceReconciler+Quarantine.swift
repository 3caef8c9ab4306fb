import ControllerRuntime
import IPAllocation
import KubernetesAPI
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment
import Synchronization
import Timekeeping

/// Replaces newly assigned addresses that turn out to be in use by another host.
extension ServiceReconciler {
  /// How long to quarantine an address after a conflict with another host. If the host still uses the address
  /// afterward, a speaker detects the conflict again the next time the address is assigned.
  static let quarantineDuration = Duration.seconds(600)

  /// Handles a speaker's status report. If another host uses an address that has not been announced yet, tries to
  /// assign the Service a different address. Once announced, an address is not replaced.
  func handleLayer2Status(_ status: ServiceL2Status?) {
    guard let status, let service = status.announcedService else { return }
    let (key, now) = (ServiceKey(service), time.now)
    let conflicts = (status.status?.extensions?.conflicts ?? []).filter { !$0.announced }
    if conflicts.isEmpty, status.status?.extensions?.announced != false {
      state.withLock { state in
        let held = state.convergence.allocator.assignment(of: key)?.addresses ?? []
        state.recentAssignments.recordAnnouncement(
          of: key, addresses: held, isConfirmed: status.status?.extensions?.addresses == nil,
          now: now)
      }
    }
    for conflict in conflicts {
      guard let address = IPAddress(conflict.address) else { continue }
      let holders = state.withLock { state -> [ServiceKey] in
        guard let stored = services.lookup(service).ifPresent,
          !state.unreadableServices.contains(service),
          state.convergence.allocator.services(on: address).contains(key),
          !state.bgpPoolNames.contains(state.convergence.allocator.pool(of: address) ?? ""),
          state.convergence.hasAlternativeAddress(
            to: address, for: state.latestVersion(of: stored)),
          state.recentAssignments.tryRecordReplacement(of: address, for: key, now: now)
        else { return [] }
        state.reportedQuarantines.insert(address)
        return state.convergence.quarantine(address)
      }
      guard !holders.isEmpty else { continue }
      logger.warning(
        "an assigned address is in use by another host; quarantining the address",
        metadata: [
          "service": "\(service)", "ip": "\(address)", "mac": "\(conflict.macAddress)",
        ])
      for holder in holders {
        queue.add(.service(holder.namespacedName), priority: Self.userChangePriority)
      }
      queue.add(.quarantineExpiry(address), after: Self.quarantineDuration)
      stateReconciler.beginQuarantine(
        of: address, usedBy: conflict.macAddress, for: Self.quarantineDuration)
    }
  }
}
