import Announcement
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import LinuxNetwork
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Follows the peers, the Services and this node's links.
extension HandoverReconciler {
  /// Returns the other nodes whose speaker is running or about to start.
  func expectedPeers(in view: SpeakerView) -> Set<String> {
    let starting = (nftables.informers.speakerPods?.all ?? []).filter { !$0.isReady }
      .compactMap { $0.spec?.nodeName }.filter { view.cluster.nodes[$0]?.isReady == true }
    return view.cluster.members.union(starting).subtracting([view.node])
  }

  /// Updates the peers from gossip. Returns the reason handover is unavailable cluster-wide, or nil if it is available.
  func updatePeers(_ peers: inout HandoverPeers, view: SpeakerView) -> HandoverLimitation? {
    guard gossip.members != nil else { return .noGossip }
    let others = view.cluster.nodes.filter { $0.key != view.node }
    peers.update(others, now: time.now)
    let hasUpstreamSpeakers = others.values.contains {
      $0.metadata == nil && [.alive, .suspected, .speakerDown].contains($0.gossip)
    }
    return hasUpstreamSpeakers ? .upstreamSpeakers : nil
  }

  func updateServicesAndLinks(_ rules: inout Rules, view: SpeakerView) async throws {
    let (old, new) = (rules.lastView?.cluster.nodes[view.node], view.cluster.nodes[view.node])
    let hasChanges = updateServices(&rules, view: view)
    if old?.metadata?.interfaces != new?.metadata?.interfaces
      || rules.verifier.timeUntilCheck(now: time.now) == .zero
    {
      rules.interfaces = try await nftables.run { try NetworkInterface.all() }
    } else if !hasChanges {
      return
    }
    rules.network = HandoverLinks(
      interfaces: rules.interfaces, node: new,
      serviceAddresses: rules.services.values.flatMap(\.addresses))
  }

  /// Updates `rules` with the changed Services and the current view. Returns whether either has changed.
  private func updateServices(_ rules: inout Rules, view: SpeakerView) -> Bool {
    var keys = state.withLock { exchange(&$0.changedServices, with: []) }
    if view.configuration != rules.lastView?.configuration {
      keys.formUnion(nftables.informers.readableServices)
    }
    var hasChanges = view != rules.lastView
    for key in keys {
      let service = core.read { machine -> CoveredService? in
        let addresses = machine.announceableAddresses(of: key)
        guard !addresses.isEmpty else { return nil }
        return CoveredService(
          addresses: addresses, tcpPort: machine.snapshot(of: key).info?.ports.tcp)
      }
      let isAnnounced = service != nil && core.isAnnounced(key)
      guard rules.services[key] != service || rules.announcedServices.contains(key) != isAnnounced
      else {
        continue
      }
      hasChanges = true
      rules.services[key] = service
      if isAnnounced {
        rules.announcedServices.insert(key)
      } else {
        rules.announcedServices.remove(key)
      }
    }
    guard hasChanges else { return false }
    let services = rules.services
    rules.lastView = view
    rules.lastPlanner = nil
    // Exclude node addresses, because they never move and also receive non-Service traffic.
    rules.serviceAddresses = Set(services.values.flatMap(\.addresses))
      .filter { view.cluster.nodeAddresses[$0] == nil }
    rules.tcpPorts = [:]
    for service in services.values {
      for address in service.addresses where rules.serviceAddresses.contains(address) {
        if let port = service.tcpPort { rules.tcpPorts[address] = port }
      }
    }
    let addresses = Set(rules.announcedServices.flatMap { services[$0]?.addresses ?? [] })
    let withdrawn = state.withLock { $0.heldAddresses.setAnnounced(addresses, now: time.now) }
    if !withdrawn.isDisjoint(with: rules.serviceAddresses) {
      state.withLock { $0.lastWithdrawalTime = time.now }
      scheduleScan()
    }
    return true
  }
}
