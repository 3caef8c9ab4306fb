import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import IPAllocation
import KubernetesAPI
import ServiceAssignment
import Synchronization
import Timekeeping

/// Protects the addresses of undecodable Services, and those in a retention ConfigMap that cannot be read.
extension ServiceReconciler {
  /// Whether the allocator has the entries of the retention ConfigMap.
  enum RetentionRecordState {
    /// The ConfigMap has not been read, and no Service waits for it. Upstream's RBAC rules may not permit reading it.
    case unread
    /// The ConfigMap is unreadable. New addresses from pools with `retainFor` are not written until it has been read.
    case awaited
    case restored
  }

  /// Requeues the Services that were unreadable. They may have been repaired or deleted without a change in the store.
  func handleServiceReadability() {
    state.withLock { state in
      guard state.convergence.isConfigured else { return }
      let previous = exchange(&state.unreadableServices, with: [])
      withholdAddressesOfUndecodableServices(in: &state)
      for name in previous.subtracting(state.unreadableServices) {
        state.convergence.renewRetention(of: name, now: time.wallClock)
        queue.add(.service(name))
      }
    }
  }

  func withholdAddressesOfUndecodableServices(in state: inout State) {
    for object in services.undecodableObjects {
      state.unreadableServices.insert(object.key)
      state.convergence.withholdAddresses(object.encoded.ingressIPs, ofUnreadable: object.metadata)
      state.convergence.renewRetention(of: object.key, now: time.wallClock)
    }
  }

  /// Passes the entries of the retention ConfigMap to the allocator, as soon as the ConfigMap can be read.
  func restoreRetentions(in state: inout State) {
    guard state.retentionRecord != .restored else { return }
    let informer = informers.retainedAddresses
    let configMaps = informer.store.list()
    // An earlier version of the ConfigMap, or one that can be listed but not watched, is good enough.
    guard configMaps.gap == nil || !configMaps.partial.isEmpty else {
      if !informers.configuration.isDeniedByUpstreamRules(informer) {
        state.retentionRecord = .awaited
      }
      return
    }
    let withdrawn = state.convergence.restoreRetentions(
      RetainedAddresses.entries(of: configMaps.partial.first),
      withdrawsClaims: state.retentionRecord == .awaited, now: time.wallClock
    ).map(\.namespacedName)
    state.retentionRecord = .restored
    guard !withdrawn.isEmpty else { return }
    let waiting = withdrawn.compactMap { services.lookup($0).ifPresent }
    state.convergence.adopt(waiting.map { state.latestVersion(of: $0) }, now: time.wallClock)
    for name in withdrawn { queue.add(.service(name)) }
  }

  func reportWaitForRetentions(on service: Service) {
    recorder.record(
      .warning, reason: ServiceEvent.Reason.allocationFailed.rawValue,
      "the Service's pool sets retainFor, and ConfigMap \(RetainedAddresses.configMapName) cannot be read; waiting for it, so that the Service does not get an address that is retained for another Service",
      on: service)
  }
}
