import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import Layer2
import Logging
import MetalLBAPI
import Metrics
import NetworkAddresses
import Synchronization
import Timekeeping

/// Reports to users what this node announces on its links, and why not: in metrics, events and log lines.
final class Layer2News: Sendable {
  private let news: AnnouncementNews
  private let services: Store<KubernetesAPI.Service>
  private let factory: any MetricsFactory
  private let time: TimeSource
  /// The Services that were yielded to a node that is missing from gossip, with the start time and whether an event has
  /// been emitted.
  private let yielded = Mutex<[NamespacedName: (since: ContinuousClock.Instant, isTold: Bool)]>([:])

  init(
    _ news: AnnouncementNews, services: Store<KubernetesAPI.Service>,
    metrics factory: any MetricsFactory, time: TimeSource
  ) {
    self.news = news
    self.services = services
    self.factory = factory
    self.time = time
  }

  private var node: String { news.node }

  // MARK: Services

  /// Reports a decision about a Service.
  func tell(_ change: Layer2Ownership.Change, of key: NamespacedName) {
    if change.hasChanged { tellNews(change, of: key, services[key]) }
    tellYielded(change.outcome, of: key)
    if change.repliesWereLost {
      news.logger.warning(
        "replies sent on behalf of a restarting speaker are not being delivered, possibly because of dynamic ARP inspection; for the next 10 minutes, addresses will move when a speaker restarts. If your switches inspect ARP, set onRestart to 'Move' in the L2Advertisement",
        metadata: [LogKey.service: "\(key)"])
    }
  }

  private func tellNews(
    _ change: Layer2Ownership.Change, of key: NamespacedName, _ service: KubernetesAPI.Service?
  ) {
    news.count(key, from: change.previousAddresses, to: change.addresses)
    switch change.outcome {
    case .announced(let announcement):
      if let shortage = announcement.shortage, shortage != change.previous?.announcement?.shortage {
        record(shortage, on: service)
      }
      let ignored = announcement.ignoredEntries
      if !ignored.isEmpty, ignored != change.previous?.announcement?.ignoredEntries {
        news.tellIgnored(ignored, of: key, service)
      }
      let lost = change.previousAddresses.filter { !announcement.addresses.contains($0) }
      if !lost.isEmpty {
        let shortage = announcement.shortage.flatMap { shortage in
          shortage.addresses.contains { lost.contains($0) } ? shortage : nil
        }
        news.noteWithdrawal(
          key, lost, reason: shortage?.row.word ?? AnnouncementNews.addressChanged)
      }
      guard change.previousAddresses != change.addresses, !change.addresses.isEmpty else { return }
      news.tellAnnounced(key, change.addresses, pool: announcement.pool, service)
    case .interfacesMissing(let shortage):
      news.noteWithdrawal(key, change.previousAddresses, reason: shortage.row.word)
      record(shortage, on: service)
    case .withheld(.notServedYet) where !change.previousAddresses.isEmpty:
      news.noteWithdrawal(
        key, change.previousAddresses, reason: AnnouncementNews.addressChanged)
    case .withheld(let reason):
      let row = reason.row
      news.noteWithdrawal(key, change.previousAddresses, reason: row.word)
      if case .sharedIPWithServiceSelector(leader: node) = reason {
        tellSharing(of: key, row.sentence, service)
      } else if !change.previousAddresses.isEmpty, reason.owner == nil {
        news.record(
          row.weight == .wanted ? .normal : .warning, .serviceWithdrawn,
          "no longer announced from node \"\(node)\": \(row.sentence)", on: service)
      }
    case .yielded:
      news.noteWithdrawal(
        key, change.previousAddresses, reason: Layer2Ownership.Outcome.splitBrain)
    }
  }

  /// Reports that a live node is missing from gossip. A returning node answers on the link shortly before it rejoins
  /// gossip, so the event is emitted only if the state persists.
  private func tellYielded(_ outcome: Layer2Ownership.Outcome, of key: NamespacedName) {
    guard case .yielded(_, let leader) = outcome else {
      return yielded.withLock { $0[key] = nil }
    }
    let now = time.now
    let isNews = yielded.withLock { yielded in
      let (since, isTold) = yielded[key] ?? (now, false)
      let isDue = now - since >= SplitBrainResolver.observationLifetime
      yielded[key] = (since, isTold || isDue)
      return isDue && !isTold
    }
    guard isNews else { return }
    news.record(
      .warning, .splitBrain,
      "node \"\(node)\" stopped announcing: node \"\(leader)\", which was considered dead, is announcing the same addresses and takes precedence",
      on: services[key])
  }

  private func tellSharing(
    of key: NamespacedName, _ message: String, _ service: KubernetesAPI.Service?
  ) {
    news.logger.warning(
      "not announcing a shared address",
      metadata: [LogKey.service: "\(key)", LogKey.reason: "\(message)"])
    news.record(
      .warning, .announceFailed,
      "cannot announce from \(eventSource): \(message)", on: service)
  }

  private var eventSource: String { AnnouncementEvent.source(node: node, protocolName: "layer2") }

  private func record(_ shortage: InterfaceShortage, on service: KubernetesAPI.Service?) {
    let addresses = shortage.addresses.map(\.description).joined(separator: ", ")
    news.record(
      .warning, .announceFailed,
      "cannot announce \(addresses) from \(eventSource): \(shortage)",
      on: service)
  }

  // MARK: The link

  /// Reports an address conflict or the completion of a handover.
  func tell(_ report: AddressReport, _ reaction: Layer2Ownership.Reaction) {
    switch report {
    case .claimed(let claim):
      Counter(
        label: "metallb_layer2_conflicts_total",
        dimensions: [
          ("ip", "\(claim.address)"), ("claimant", claim.peer == nil ? "other" : "node"),
        ], factory: factory
      ).increment()
    case .handedOver(let address, let owner):
      news.logger.debug(
        "address handed over",
        metadata: [
          LogKey.event: "handedOver", LogKey.ips: "\(address)",
          LogKey.mac: "\(owner?.description ?? "none")",
        ])
    case .announcedAfterProbing: break
    }
    if let news = reaction.event { tell(news, reaction.services) }
  }

  private func tell(_ event: Layer2Ownership.ConflictEvent, _ keys: [NamespacedName]) {
    let (claim, reason, message) =
      switch event {
      case .addressInUse(let claim):
        (
          claim, EventReason.addressInUse,
          "node \"\(node)\" is not announcing \(claim.address): the address is already in use by \(claim.host); if that host is a proxy ARP router, set spec.extensions.duplicateAddressDetection to Disabled in the L2Advertisement"
        )
      case .addressConflict(let claim):
        (
          claim, EventReason.addressConflict,
          "\(claim.host) is claiming \(claim.address), which node \"\(node)\" is announcing"
        )
      case .splitBrain(let claim, let other):
        (
          claim, EventReason.splitBrain,
          "\(claim.address) is announced by both node \"\(node)\" and node \"\(other)\" (or a host that impersonates it)"
        )
      }
    news.logger.warning(
      "another host is using the address",
      metadata: [
        LogKey.event: "\(reason.rawValue)", LogKey.ips: "\(claim.address)",
        LogKey.mac: "\(claim.hardwareAddress)", LogKey.interface: "\(claim.interface)",
      ])
    for key in keys { news.record(.warning, reason, message, on: services[key]) }
  }

  // MARK: Shutdown

  /// Logs that other speakers take over a number of addresses.
  func tellLeaving(_ count: Int) {
    news.logger.info(
      "handing over addresses to other nodes",
      metadata: [LogKey.event: "handingOver", LogKey.count: "\(count)"])
  }

  /// Reports that everything is withdrawn.
  ///
  /// - Parameter isLast: whether no other speaker is alive.
  func tellEnd(of announced: [NamespacedName: [IPAddress]], isLast: Bool) {
    for (key, addresses) in announced {
      news.count(key, from: addresses, to: [])
      guard isLast else { continue }
      news.record(
        .warning, .serviceWithdrawn,
        "no longer announced from node \"\(node)\": its speaker is shutting down and no other speaker is running",
        on: services[key])
    }
    if !announced.isEmpty {
      news.logger.info(
        "withdrew all announcements", metadata: [LogKey.services: "\(announced.count)"])
    }
  }
}

extension AddressClaim {
  fileprivate var host: String { "host \(hardwareAddress) on interface \(interface)" }
}
