package import KubernetesAPI
package import NetworkAddresses

/// The contents of the nftables table that makes a node's announced addresses behave like ordinary hosts.
///
/// An address replies to ping while one of its Services has a usable endpoint. It rejects connections to ports
/// that no Service declares.
///
/// Connections to a declared port are rejected only after its Service has had no ready endpoint on any node for
/// 2 s. They are never rejected if the Service restricts its source ranges, because excluded clients must get no
/// response.
///
/// All set elements expire unless a speaker renews them. They are renewed together, because each transaction makes
/// a running `iptables-save` start over.
///
/// | Timer | Duration |
/// |---|---|
/// | element lifetime | 60 s; 90 s for elements that exempt traffic from rejection |
/// | renewal interval | 20 s |
/// | delay before rejecting connections to a Service without endpoints | 2 s |
/// | conntrack scans after a port or ping is enabled | immediately, after 1 s and after 4 s |
package struct HostRules: Sendable {
  package static let elementLifetime = Duration.seconds(60)
  package static let exemptionLifetime = Duration.seconds(90)
  package static let idleTimeout = Duration.seconds(2)
  /// The interval at which to call ``nextChange(now:)`` when nothing else has changed.
  package static let updateInterval = Duration.milliseconds(500)
  /// The limits for all Services of one address together. An address that exceeds a limit gets no rules, because the
  /// kernel blocks kube-proxy's transactions while it adds or renews elements.
  package static let maximumPortCount = 1024
  package static let maximumSourceRangeCount = 256
  private static let renewalInterval = Duration.seconds(20)
  /// The delays before scanning the conntrack table. The scan is repeated because kube-proxy may write its rules
  /// after the speaker does.
  private static let conntrackScanDelays: [Duration] = [.zero, .seconds(1), .seconds(4)]
  private static let conntrackScanInterval = Duration.seconds(1)

  private struct ServiceRecord {
    var service: HostedService
    /// The time at which the Service was first seen without a ready endpoint, or nil if it has one.
    var idleSince: ContinuousClock.Instant?
  }

  private var services: [NamespacedName: ServiceRecord] = [:]
  private var servicesByAddress: [IPAddress: Set<NamespacedName>] = [:]
  /// The Service addresses whose traffic still arrives at this node.
  ///
  /// No node announces the address of a Service without endpoints. However, clients with a cached next hop still
  /// reach the node that last announced the address.
  private var heldAddresses: Set<IPAddress> = []
  private var changedAddresses: Set<IPAddress> = []
  /// The Services that have had no endpoint for less than ``idleTimeout``.
  private var pendingIdleServices: Set<NamespacedName> = []
  /// The elements currently in the nftables table, keyed by address.
  private var entries: [IPAddress: Set<HostRuleElement>] = [:]
  /// When all elements were last written, or nil if the kernel's table may not match ``entries``.
  private var lastRenewalTime: ContinuousClock.Instant?
  /// The scheduled conntrack scans, earliest first. A scan finds connections that started before their nftables
  /// element was added.
  private var conntrackScanTimes: [ContinuousClock.Instant] = []
  private var lastConntrackScanTime: ContinuousClock.Instant?

  package init() {}

  /// Adopts the addresses that the previous speaker process left in the table.
  package mutating func adopt(_ addresses: Set<IPAddress>) { heldAddresses.formUnion(addresses) }

  /// Records the current state of a Service. Pass nil if it was deleted.
  package mutating func update(
    _ service: HostedService?, of key: NamespacedName, now: ContinuousClock.Instant
  ) {
    let old = services[key]
    guard old?.service != service else { return }
    for address in old?.service.addresses ?? [] {
      changedAddresses.insert(address)
      servicesByAddress[address]?.remove(key)
      if servicesByAddress[address]?.isEmpty == true { servicesByAddress[address] = nil }
    }
    guard let service else {
      services[key] = nil
      pendingIdleServices.remove(key)
      return
    }
    for address in service.addresses {
      changedAddresses.insert(address)
      servicesByAddress[address, default: []].insert(key)
    }
    let idleSince = service.hasEndpoints ? nil : old?.idleSince ?? now
    services[key] = ServiceRecord(service: service, idleSince: idleSince)
    if idleSince == nil { pendingIdleServices.remove(key) } else { pendingIdleServices.insert(key) }
  }

  /// Marks the table for a complete rewrite, because it was deleted or a transaction failed.
  package mutating func invalidate() { lastRenewalTime = nil }

  /// Returns whether a conntrack scan is due. If so, removes the scan from the schedule.
  ///
  /// A scan deletes the conntrack entries of unreplied connections that started before their nftables element was
  /// added. The kernel evaluates NAT rules only for a connection's first packet, so without the scan, a running
  /// `ping` would never get a reply.
  package mutating func takeDueConntrackScan(now: ContinuousClock.Instant) -> Bool {
    guard let next = conntrackScanTimes.first, now >= next,
      lastConntrackScanTime.map({ now - $0 >= Self.conntrackScanInterval }) ?? true
    else { return false }
    conntrackScanTimes.removeAll { $0 <= now }
    lastConntrackScanTime = now
    return true
  }

  /// Returns whether the nftables table contains an element.
  package func contains(_ element: HostRuleElement) -> Bool {
    entries[element.address]?.contains(element) ?? false
  }

  /// Returns the next nftables transaction and records it as applied. Call ``invalidate()`` if the transaction fails.
  package mutating func nextChange(now: ContinuousClock.Instant) -> HostRuleChange {
    let change = computeChange(now: now)
    if change.added.contains(where: { $0.allowsResponse && !change.removed.contains($0) }) {
      conntrackScanTimes = Self.conntrackScanDelays.map { now + $0 }
    }
    return change
  }

  private mutating func computeChange(now: ContinuousClock.Instant) -> HostRuleChange {
    for key in pendingIdleServices {
      guard let record = services[key], isIdle(record, now: now) else { continue }
      pendingIdleServices.remove(key)
      changedAddresses.formUnion(record.service.addresses)
    }
    defer { changedAddresses = [] }
    guard let lastRenewalTime else { return rewriteTable(now: now) }
    let isRenewal = now - lastRenewalTime >= Self.renewalInterval
    var change = HostRuleChange()
    if isRenewal { change.removed = Set(entries.values.joined()) }
    for address in changedAddresses {
      let (old, new) = (entries[address] ?? [], elements(of: address, now: now))
      // Unchanged elements keep their existing timeout.
      change.removed.formUnion(old.subtracting(new))
      change.added.formUnion(new.subtracting(old))
      entries[address] = new.isEmpty ? nil : new
    }
    if isRenewal { (change.added, self.lastRenewalTime) = (Set(entries.values.joined()), now) }
    return change
  }

  private mutating func rewriteTable(now: ContinuousClock.Instant) -> HostRuleChange {
    var change = HostRuleChange(replacesTable: true)
    entries = [:]
    for address in servicesByAddress.keys {
      let elements = elements(of: address, now: now)
      guard !elements.isEmpty else { continue }
      entries[address] = elements
      change.added.formUnion(elements)
    }
    lastRenewalTime = now
    return change
  }

  private func isIdle(_ record: ServiceRecord, now: ContinuousClock.Instant) -> Bool {
    record.idleSince.map { now - $0 >= Self.idleTimeout } ?? false
  }

  private mutating func elements(
    of address: IPAddress, now: ContinuousClock.Instant
  ) -> Set<HostRuleElement> {
    let records = (servicesByAddress[address] ?? []).compactMap { services[$0] }
    if records.contains(where: { $0.service.announcedAddresses.contains(address) }) {
      heldAddresses.insert(address)
    } else if records.isEmpty
      || records.contains(where: { $0.service.hasEndpoints && !$0.service.mayHaveInheritedRoutes })
    {
      heldAddresses.remove(address)
    }
    guard heldAddresses.contains(address) else { return [] }
    let isRestricted = records.allSatisfy { !$0.service.sourceRanges.isEmpty }
    let exceedsLimits = Self.exceedsLimits(
      portCounts: records.map(\.service.ports.count),
      sourceRangeCounts: records.map(\.service.sourceRanges.count))
    guard !exceedsLimits else { return [] }
    var elements: Set<HostRuleElement> = [.address(address)]
    if records.contains(where: \.service.hasUsableEndpoint) { elements.insert(.echo(address)) }
    for record in records where !record.service.sourceRanges.isEmpty || !isIdle(record, now: now) {
      for port in record.service.ports { elements.insert(.port(address, port)) }
    }
    if isRestricted {
      elements.insert(.restricted(address))
      let sources = Set(records.flatMap(\.service.sourceRanges)).filter {
        $0.family == address.family
      }
      // The kernel rejects overlapping ranges. A range sorts immediately before the ranges that it contains.
      var previous: CIDRBlock?
      for source in sources.sorted() where previous?.contains(source) != true {
        previous = source
        elements.insert(.source(address, source))
      }
    }
    return elements
  }
}

extension HostRules {
  /// Returns whether an address gets no rules because of its size. Each list has one count per Service of the address.
  package static func exceedsLimits(portCounts: [Int], sourceRangeCounts: [Int]) -> Bool {
    // The source ranges are not installed if any Service admits all clients.
    let rangeCount = sourceRangeCounts.contains(0) ? 0 : sourceRangeCounts.reduce(0, +)
    return portCounts.reduce(0, +) > maximumPortCount || rangeCount > maximumSourceRangeCount
  }
}
