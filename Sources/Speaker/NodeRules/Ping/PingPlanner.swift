package import KubernetesAPI
package import NetworkAddresses

/// Decides the contents of the nftables table that makes a node's announced addresses behave like ordinary hosts.
///
/// An address replies to ping while one of its Services has a usable endpoint. It rejects connections to ports
/// that no Service declares.
///
/// Connections to a declared port are rejected only after its Service has had no ready endpoint on any node for
/// 2 s. They are never rejected if the Service restricts its source ranges, because excluded clients must get no
/// response.
///
/// The kernel evaluates NAT rules only for a connection's first packet, so a running `ping` would never get a reply.
/// When a port or ping is enabled, the conntrack entries of such flows are therefore deleted.
package struct PingPlanner: Sendable {
  package static let idleTimeout = Duration.seconds(2)
  /// The limits for all Services of one address together. An address that exceeds a limit gets no rules, because the
  /// kernel blocks kube-proxy's transactions while it adds or renews elements.
  package static let maximumPortCount = 1024
  package static let maximumSourceRangeCount = 256
  /// The delays before scanning the conntrack table. The scan is repeated because kube-proxy may write its rules
  /// after the speaker does.
  private static let conntrackScanDelays: [Duration] = [.zero, .seconds(1), .seconds(4)]
  private static let conntrackScanInterval = Duration.seconds(1)

  private struct ServiceRecord {
    var service: PingService
    /// The time at which the Service was first seen without a ready endpoint, or nil if it has one.
    var idleSince: ContinuousClock.Instant?
  }

  /// False once the kernel has turned out to be too old for that.
  var rejectsClosedPorts = true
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
  /// The elements of each address that has any.
  private var entries: [IPAddress: Set<PingElement>] = [:]
  /// The scheduled conntrack scans, earliest first. A scan finds connections that started before their nftables
  /// element was added.
  private var conntrackScanTimes: [ContinuousClock.Instant] = []
  private var lastConntrackScanTime: ContinuousClock.Instant?

  /// - Parameter inheritedAddresses: The addresses that the previous speaker process left in the table.
  package init(inheritedAddresses: Set<IPAddress> = []) { heldAddresses = inheritedAddresses }

  private var nextConntrackScanTime: ContinuousClock.Instant? {
    conntrackScanTimes.first.map {
      max($0, lastConntrackScanTime.map { $0 + Self.conntrackScanInterval } ?? $0)
    }
  }

  /// Records the current state of a Service. Pass nil if it was deleted.
  package mutating func update(
    _ service: PingService?, of key: NamespacedName, now: ContinuousClock.Instant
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

  /// Returns whether a conntrack scan is due. If so, removes the scan from the schedule.
  mutating func takeDueConntrackScan(now: ContinuousClock.Instant) -> Bool {
    guard let next = nextConntrackScanTime, next <= now else { return false }
    conntrackScanTimes.removeAll { $0 <= now }
    lastConntrackScanTime = now
    return true
  }

  /// Returns the elements that the table should have, keyed by address.
  package mutating func plan(now: ContinuousClock.Instant) -> [IPAddress: Set<PingElement>] {
    for key in pendingIdleServices {
      guard let record = services[key], isIdle(record, now: now) else { continue }
      pendingIdleServices.remove(key)
      changedAddresses.formUnion(record.service.addresses)
    }
    for address in exchange(&changedAddresses, with: []) {
      let new = elements(of: address, now: now)
      let old = exchange(&entries[address], with: new.isEmpty ? nil : new)
      if new.subtracting(old ?? []).contains(where: \.allowsResponse) {
        conntrackScanTimes = Self.conntrackScanDelays.map { now + $0 }
      }
    }
    return entries
  }

  private func isIdle(_ record: ServiceRecord, now: ContinuousClock.Instant) -> Bool {
    record.idleSince.map { now - $0 >= Self.idleTimeout } ?? false
  }

  private mutating func elements(
    of address: IPAddress, now: ContinuousClock.Instant
  ) -> Set<PingElement> {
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
    var elements: Set<PingElement> = [.address(address)]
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

extension PingPlanner: FeaturePlanner {
  mutating func update(_ table: inout TableLifecycle, in pass: Pass) -> [Effect] {
    for key in pass.changes.keys { update(pass.services[key]?.ping, of: key, now: pass.now) }
    table.set(.ping(plan(now: pass.now), rejectsClosedPorts: rejectsClosedPorts))
    if takeDueConntrackScan(now: pass.now) { table.restart(.untranslated(entries)) }
    return []
  }

  func deadlines(with table: TableLifecycle) -> [ContinuousClock.Instant?] {
    let idleTimes = pendingIdleServices.map {
      services[$0]?.idleSince.map { $0 + Self.idleTimeout }
    }
    return idleTimes + [nextConntrackScanTime]
  }
}

extension PingPlanner {
  /// Returns whether an address gets no rules because of its size. Each list has one count per Service of the address.
  package static func exceedsLimits(portCounts: [Int], sourceRangeCounts: [Int]) -> Bool {
    // The source ranges are not installed if any Service admits all clients.
    let rangeCount = sourceRangeCounts.contains(0) ? 0 : sourceRangeCounts.reduce(0, +)
    return portCounts.reduce(0, +) > maximumPortCount || rangeCount > maximumSourceRangeCount
  }
}
