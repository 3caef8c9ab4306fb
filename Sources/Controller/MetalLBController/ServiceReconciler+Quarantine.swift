import ControllerRuntime
import IPAllocation
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment
import Synchronization
import Timekeeping

/// Replaces newly assigned addresses that turn out to be in use by another host or by a node.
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
        guard let stored = services[service],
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
          "service": "\(service)", "ip": "\(address)", "mac": "\(conflict.hardwareAddress)",
        ])
      for holder in holders {
        queue.add(.service(holder.namespacedName), priority: Self.userChangePriority)
      }
      queue.add(.quarantineExpiry(address), after: Self.quarantineDuration)
      stateReconciler.beginQuarantine(
        of: address, usedBy: conflict.hardwareAddress, for: Self.quarantineDuration)
    }
  }

  /// Returns the Service's recently assigned addresses that are configured on a node and were not explicitly requested.
  func recentlyAssignedNodeAddresses(of name: NamespacedName, in state: State) -> [IPAddress] {
    guard state.convergence.hasNodeInterfaceAddresses, let stored = services[name] else {
      return []
    }
    return state.convergence.unrequestedNodeAddresses(of: stored)
      .filter {
        state.recentAssignments.isRecentAndUnannounced($0, of: ServiceKey(name), now: time.now)
      }
  }

  /// Releases automatically assigned addresses that turn out to be configured on a node, unless the Service has been
  /// announced. Such a conflict occurs when the controller assigns an address before the node's speaker has started.
  func releaseNodeAddresses(_ addresses: [IPAddress], of name: NamespacedName) async {
    let key = ServiceKey(name)
    // Check for BGP announcements only, because `recentAssignments` already records layer 2 announcements. If the
    // request fails, the addresses are kept.
    let selector =
      "\(StatusLabel.serviceNamespace)=\(name.namespace),\(StatusLabel.serviceName)=\(name.name)"
    let advertised = try? await client.list(
      ServiceBGPStatus.self, namespace: namespace, options: ListOptions(labelSelector: selector))
    guard let advertised else { return }
    guard advertised.items.isEmpty else {
      return state.withLock {
        $0.recentAssignments.recordAnnouncement(
          of: key, addresses: addresses, isConfirmed: true, now: time.now)
      }
    }
    for address in addresses {
      let isReleased = state.withLock { state in
        state.convergence.allocator.services(on: address) == [key]
          && state.recentAssignments.tryRecordReplacement(of: address, for: key, now: time.now)
          && !state.convergence.quarantine(address).isEmpty
      }
      guard isReleased else { continue }
      logger.warning(
        "an assigned address is configured on a node; releasing the address",
        metadata: ["service": "\(name)", "ip": "\(address)"])
      queue.add(.quarantineExpiry(address), after: Self.quarantineDuration)
    }
  }
}
