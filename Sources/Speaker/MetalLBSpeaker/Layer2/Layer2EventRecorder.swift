import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import Layer2
import Layer2Transport
import Logging
import MetalLBAPI
import Metrics
import NetworkAddresses

/// Reports layer 2 announcements, withdrawals and problems in logs, Kubernetes events and metrics.
struct Layer2EventRecorder: Sendable {
  let addressCounters: AddressCounters
  /// The recorder for the logs, events and metrics that are common to all protocols.
  let announcementRecorder: AnnouncementEventRecorder
  private let services: Store<CachedService>
  private let failoverTimer: Metrics.Timer

  init(
    _ announcementRecorder: AnnouncementEventRecorder, informers: SpeakerInformers,
    core: SpeakerCore, metrics: any MetricsFactory
  ) {
    self.announcementRecorder = announcementRecorder
    services = informers.services.store
    addressCounters = AddressCounters(factory: metrics) { address in
      core.read { $0.isAssigned(address) }
    }
    failoverTimer = Metrics.Timer(label: "metallb_layer2_failover_seconds", factory: metrics)
  }

  private var node: String { announcementRecorder.node }

  // MARK: Services

  /// Reports a change in this node's announcement of a Service.
  ///
  /// - Parameter isReported: Whether the previous speaker on this node has already reported the announcement.
  func record(_ change: Layer2Ownership.Change, of key: NamespacedName, isReported: Bool) {
    let service = services.lookup(key).ifPresent
    announcementRecorder.updateAnnouncedMetric(
      for: key, from: change.previousAddresses, to: change.addresses)
    switch change.outcome {
    case .announced(let announcement):
      if let missingInterfaces = announcement.missingInterfaces,
        missingInterfaces != change.previousOutcome?.announcement?.missingInterfaces
      {
        record(missingInterfaces, on: service)
      }
      let ignored = announcement.ignoredEntries
      if !ignored.isEmpty, ignored != change.previousOutcome?.announcement?.ignoredEntries {
        announcementRecorder.recordIgnoredLoadBalancerIngress(ignored, for: key, on: service)
      }
      let lost = change.previousAddresses.filter { !announcement.addresses.contains($0) }
      if !lost.isEmpty {
        let cause = announcement.missingInterfaces.flatMap {
          $0.addresses.contains(where: lost.contains) ? $0 : nil
        }
        announcementRecorder.logWithdrawal(
          key, lost,
          reason: cause?.descriptor.code ?? AnnouncementEventRecorder.addressChangedReason)
      }
      guard change.previousAddresses != change.addresses, !change.addresses.isEmpty else { return }
      announcementRecorder.logAnnounced(key, change.addresses, pool: announcement.pool)
      if !isReported { announcementRecorder.recordNodeAssigned(on: service) }
    case .interfacesMissing(let missingInterfaces):
      announcementRecorder.logWithdrawal(
        key, change.previousAddresses, reason: missingInterfaces.descriptor.code)
      record(missingInterfaces, on: service)
    case .withheld(.kubeProxyPending) where !change.previousAddresses.isEmpty:
      announcementRecorder.logWithdrawal(
        key, change.previousAddresses, reason: AnnouncementEventRecorder.addressChangedReason)
    case .withheld(let reason):
      let descriptor = reason.descriptor
      announcementRecorder.logWithdrawal(key, change.previousAddresses, reason: descriptor.code)
      if case .sharedIPWithServiceSelector(leader: node) = reason {
        announcementRecorder.logger.warning(
          "not announcing a shared address",
          metadata: [LogKey.service: "\(key)", LogKey.reason: "\(descriptor.message)"])
        announcementRecorder.recordFailure(descriptor.message, on: service)
      } else if !change.previousAddresses.isEmpty, reason.owner == nil {
        announcementRecorder.record(
          descriptor.severity == .intentional ? .normal : .warning, .serviceWithdrawn,
          "no longer announced from node \"\(node)\": \(descriptor.message)", on: service)
      }
    case .yielded:
      announcementRecorder.logWithdrawal(
        key, change.previousAddresses, reason: Layer2Ownership.Outcome.splitBrainCode)
    }
  }

  /// Reports that this node has yielded a Service to a node outside the gossip cluster.
  func recordYield(of key: NamespacedName, to leader: String) {
    announcementRecorder.record(
      .warning, .splitBrain,
      "node \"\(node)\" stopped announcing: node \"\(leader)\", which was considered dead, is announcing the same addresses and takes precedence",
      on: services.lookup(key).ifPresent)
  }

  /// Counts a move to this node. An address that several Services share counts only once.
  func recordMove(_ move: Layer2Move) {
    guard !move.newAddresses.isEmpty else { return }
    for address in move.newAddresses {
      addressCounters.increment(
        "metallb_layer2_takeovers_total", of: address, label: ("cause", move.cause.metricLabel))
    }
    if let outage = move.outage { failoverTimer.record(duration: outage) }
  }

  private func record(_ missingInterfaces: MissingInterfaces, on service: CachedService?) {
    announcementRecorder.recordFailure(
      "\(missingInterfaces)", of: missingInterfaces.addresses, on: service)
  }

  // MARK: Links

  /// Counts a claim by another host, or logs the completion of a transfer.
  func record(_ addressEvent: AddressEvent) {
    switch addressEvent {
    case .claimed(let claim):
      addressCounters.increment(
        "metallb_layer2_conflicts_total", of: claim.address,
        label: ("claimant", claim.peer == nil ? "other" : "node"))
    case .transferred(let address, let owner):
      announcementRecorder.logger.debug(
        "address transferred",
        metadata: [
          LogKey.event: "transferred", LogKey.ips: "\(address)",
          LogKey.mac: "\(owner?.description ?? "none")",
        ])
    case .announcedAfterProbing: break
    }
  }

  /// Logs an address conflict and records an event on each Service that uses the address.
  func record(_ event: Layer2Ownership.ConflictEvent, on keys: [NamespacedName]) {
    let (claim, reason, message) =
      switch event {
      case .addressInUse(let claim):
        (
          claim, EventReason.addressInUse,
          "node \"\(node)\" is not announcing \(claim.address): the address is already in use by \(claim.hostDescription); if that host is a proxy ARP router, set spec.extensions.duplicateAddressDetection to Disabled in the L2Advertisement"
        )
      case .addressConflict(let claim):
        (
          claim, EventReason.addressConflict,
          "\(claim.hostDescription) is claiming \(claim.address), which node \"\(node)\" is announcing"
        )
      case .splitBrain(let claim, let other):
        (
          claim, EventReason.splitBrain,
          "\(claim.address) is announced by both node \"\(node)\" and node \"\(other)\" (or a host that impersonates it)"
        )
      }
    announcementRecorder.logger.warning(
      "another host is using the address",
      metadata: [
        LogKey.event: "\(reason.rawValue)", LogKey.ips: "\(claim.address)",
        LogKey.mac: "\(claim.macAddress)", LogKey.interface: "\(claim.interface)",
      ])
    for key in keys {
      announcementRecorder.record(.warning, reason, message, on: services.lookup(key).ifPresent)
    }
  }

  // MARK: Probes

  /// Reports that this speaker's probes show that a node does not serve traffic.
  func recordNodeNotServing(_ name: String, _ object: Node?) {
    announcementRecorder.logger.warning(
      "a node no longer serves traffic", metadata: [LogKey.node: "\(name)"])
    guard let object else { return }
    announcementRecorder.recorder.record(
      .warning, reason: EventReason.nodeNotServing.rawValue,
      "the speaker on node \"\(name)\" is down, and clients cannot reach some Services through that node, so other nodes take over their addresses where possible: check the node's Pods, service proxy and network",
      on: object)
  }

  func logOmittedInterfaces() {
    announcementRecorder.logger.warning(
      "this node has too many interfaces for the gossip metadata, which degrades layer 2 failover; add unused interfaces to spec.extensions.excludedInterfaces of the MetalLB resource"
    )
  }

  /// Reports that this node's kernel answers ARP requests for the address of a Service.
  func record(
    _ exposure: KernelAddresses.ARPExposure, of address: IPAddress, service: NamespacedName,
    on object: Node
  ) {
    let message =
      "the kernel of node \"\(node)\" responds to ARP requests for \(address) on \(exposure.link) because the address is assigned to \(exposure.interface) and arp_ignore is \(exposure.arpIgnore), so clients may not reach the announcing node: run kube-proxy in nftables mode, enable strictARP in IPVS mode, or set net.ipv4.conf.all.arp_ignore to 1"
    announcementRecorder.logger.warning(
      "the kernel is responding to ARP requests for Service addresses",
      metadata: [
        LogKey.service: "\(service)", LogKey.ips: "\(address)",
        LogKey.interface: "\(exposure.interface)",
      ])
    announcementRecorder.recorder.record(
      .warning, reason: EventReason.kernelAnswersARP.rawValue, message, on: object)
  }

  // MARK: Shutdown

  /// Logs how many addresses this speaker is transferring to other speakers.
  func logTransfer(addressCount count: Int) {
    announcementRecorder.logger.info(
      "transferring addresses to other nodes",
      metadata: [LogKey.event: "transferring", LogKey.count: "\(count)"])
  }

  /// Reports that the speaker has withdrawn its remaining announcements.
  ///
  /// - Parameter isLastSpeaker: Whether no other speaker is alive.
  func recordShutdown(withdrawing announced: [NamespacedName: [IPAddress]], isLastSpeaker: Bool) {
    for (key, addresses) in announced {
      announcementRecorder.updateAnnouncedMetric(for: key, from: addresses, to: [])
      guard isLastSpeaker else { continue }
      announcementRecorder.record(
        .warning, .serviceWithdrawn,
        "no longer announced from node \"\(node)\": its speaker is shutting down and no other speaker is running",
        on: services.lookup(key).ifPresent)
    }
    if !announced.isEmpty {
      announcementRecorder.logger.info(
        "withdrew all announcements", metadata: [LogKey.services: "\(announced.count)"])
    }
  }
}

extension AddressClaim {
  fileprivate var hostDescription: String { "host \(macAddress) on interface \(interface)" }
}
