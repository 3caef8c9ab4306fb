import Announcement
import BGP
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import LinuxNetwork
import NetworkAddresses
import Synchronization
import Timekeeping

/// Passes the routes of each Service to the backend. `BGPAnnouncementTracker` decides which routes a Service has.
extension BGPReconciler {
  func reconcile(_ service: ServiceSnapshot, in view: SpeakerView) -> AnnouncementResult {
    let (name, now) = (service.key, time.now)
    let decision = state.withLock {
      state -> (BGPAnnouncementTracker.Change, BGPAnnouncementPolicy)? in
      guard !state.isShuttingDown else { return nil }
      let change = state.announcements.reconcile(service, cluster: view.cluster, now: now)
      // Hold the lock so that no route is announced after shutdown has started.
      if change.isRouteChange { backend.setRoutes(change.routes, of: RouteSource(name)) }
      if change.addresses.isEmpty {
        state.servicesAwaitingNodeAssignedEvent.remove(name)
      } else if case .announced = change.outcome, change.addresses != change.previousAddresses {
        state.servicesAwaitingNodeAssignedEvent.insert(name)
      }
      return (change, state.announcements.policy)
    }
    guard let (change, policy) = decision else { return .notAnnounced(.shuttingDown) }
    if change.previousOutcome != change.outcome {
      events.record(change, of: name)
      events.recordSuppressedAggregates(in: change, for: name) {
        policy.isFirstAnnouncer(of: service, cluster: view.cluster)
      }
    }
    scheduleAdvertisedPeersCheck { $0.recordChange(of: name, now: $1) }
    switch change.outcome {
    case .announced: return .announced
    case .draining(_, let reason, let deadline):
      queue.add(.service(name), after: deadline - now, priority: Priority.drainTimer)
      return .notAnnounced(.bgp(reason))
    case .withheld(let reason): return .notAnnounced(.bgp(reason))
    }
  }

  /// Refreshes this node's directly connected subnets. Does nothing unless the configuration has aggregates.
  func updateConnectedSubnets(from view: SpeakerView) {
    guard view.configuration.hasAggregates else { return }
    let (addresses, networks) = (view.nodeAddresses[view.node] ?? [], Self.readConnectedSubnets())
    // If none of the subnets contains a node address, keep the previous subnets. An address that disappears
    // briefly must not change the routes.
    guard addresses.contains(where: { address in networks.contains { $0.contains(address) } })
    else { return }
    state.withLock { $0.announcements.policy.localNetworks = networks }
  }

  /// Returns this node's directly connected subnets, or an empty array if they cannot be read.
  static func readConnectedSubnets() -> [CIDRBlock] {
    ((try? NetworkInterface.all()) ?? []).flatMap(\.addresses)
      .compactMap { CIDRBlock($0.address, prefixLength: $0.prefixLength) }
  }
}

extension BGPAnnouncementTracker.Change {
  var addresses: [IPAddress] { outcome.announcement?.addresses ?? [] }
  var previousAddresses: [IPAddress] { previousOutcome?.announcement?.addresses ?? [] }
}

extension RouteSource {
  init(_ service: NamespacedName) {
    self.init(namespace: service.namespace, name: service.name)
  }

  var service: NamespacedName { NamespacedName(namespace: namespace, name: name) }
}
