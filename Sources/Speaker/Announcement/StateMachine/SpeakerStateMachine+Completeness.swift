import ClusterConfiguration
import CompactCollections
package import KubernetesAPI
package import NetworkAddresses

/// Handles a configuration from which invalid or unreadable sources are missing.
///
/// The previous speaker and the speakers of other nodes may have the last valid version of such a source. This speaker
/// announces the rest, lets other nodes take the affected addresses, and keeps what its predecessor has left.
extension SpeakerStateMachine {
  /// The protocols for which a Service may lack configuration.
  package struct MissingConfiguration: OptionSet, Sendable, Hashable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    package static let layer2 = Self(rawValue: 1)
    package static let bgp = Self(rawValue: 2)
  }

  struct Completeness {
    /// The gaps, or nil until there is a configuration.
    var gaps: [ConfigurationGap]?
    var isComplete = false
    var affectedServices: [NamespacedName: MissingConfiguration] = [:]
    /// The last effect that concerned the initial routes.
    var routes = Routes.pending

    enum Routes { case pending, partial, complete }
  }

  /// The number of ranges of each family that fit in the gossip metadata.
  private static let maximumUnconfiguredRanges = 3

  /// Whether everything was readable and no assigned address lacked configuration, at any time since the start. Until
  /// then, the speaker is not ready, and whatever the previous speaker has left may still be needed.
  package var isConfigurationComplete: Bool { completeness.isComplete }

  /// Returns the protocols for which a source that this speaker lacks may announce a Service.
  package func missingConfiguration(of key: NamespacedName) -> MissingConfiguration {
    guard let gaps = completeness.gaps, !gaps.isEmpty else { return [] }
    return missingConfiguration(of: snapshot(of: key), gaps: gaps)
  }

  /// The addresses that this node may have to announce over BGP because of a pool or an advertisement that it lacks.
  package var addressesWithUnknownRoutes: Set<IPAddress> {
    let gaps = (completeness.gaps ?? []).filter { !$0.definesOnlyPeers }
    guard !gaps.isEmpty else { return [] }
    return Set(
      completeness.affectedServices.keys.flatMap { key -> [IPAddress] in
        let snapshot = self.snapshot(of: key)
        guard snapshot.hasEndpoint(reachableFrom: settings.policy.node),
          missingConfiguration(of: snapshot, gaps: gaps).contains(.bgp)
        else { return [] }
        return snapshot.info?.addresses ?? []
      })
  }

  private func missingConfiguration(of snapshot: ServiceSnapshot, gaps: [ConfigurationGap])
    -> MissingConfiguration
  {
    guard let info = snapshot.info, !info.addresses.isEmpty else { return [] }
    var missing: MissingConfiguration = []
    for gap in gaps {
      switch snapshot.eligibility {
      case .success(let service):
        func isInScope(_ scope: ConfigurationGap.Scope) -> Bool {
          scope.contains(pool: service.pool.name, labels: info.labels)
        }
        if gap.layer2.contains(where: isInScope) { missing.insert(.layer2) }
        if gap.bgp.contains(where: isInScope) { missing.insert(.bgp) }
      case .failure(.ipNotAllowed) where gap.mayDefinePool:
        // An address that another controller has assigned does not depend on an invalid pool.
        guard info.hasPoolAnnotation || gap.cause != .invalid else { continue }
        if info.addresses.allSatisfy(isOutsidePools) { return [.layer2, .bgp] }
      case .failure(.otherLoadBalancerClass) where gap.mayDefinePool:
        guard let name = info.loadBalancerClass, gap.otherClasses?.contains(name) != false else {
          continue
        }
        if info.addresses.allSatisfy(isOutsidePools) { return [.layer2, .bgp] }
      case .failure: break
      }
    }
    return missing
  }

  /// Returns the addresses of a Service that any node may announce, including those whose pool this speaker lacks.
  package func announceableAddresses(of key: NamespacedName, snapshot known: ServiceSnapshot? = nil)
    -> [IPAddress]
  {
    let snapshot = known ?? snapshot(of: key)
    if case .success(let service) = snapshot.eligibility { return service.addresses }
    return missingConfiguration(of: key).isEmpty ? [] : snapshot.info?.addresses ?? []
  }

  /// Returns the desired state of a Service's `ServiceL2Status`. The object stays if the Service's pool or
  /// advertisement may be missing.
  ///
  /// - Parameter hasRecord: Whether one of the Service's status objects records owners.
  package func desiredLayer2Status(
    of key: NamespacedName, exists: Bool, hasRecord: Bool, now: ContinuousClock.Instant
  ) -> Layer2Ownership.DesiredStatus {
    let status = layer2.desiredStatus(of: key, exists: exists, now: now)
    guard status == .absent, exists, missingConfiguration(of: key).contains(.layer2) else {
      return status
    }
    switch layer2[key] {
    case .withheld(.ineligible), .withheld(.noMatchingAdvertisement), .withheld(.noCandidate):
      return .unchanged
    default: return hasRecord ? .unchanged : .absent
    }
  }

  private func isOutsidePools(_ address: IPAddress) -> Bool {
    configuration.pool(containing: address) == nil
  }

  mutating func setGaps(_ new: [ConfigurationGap]) {
    // A source that becomes invalid later either keeps its last valid version, or is missing on all nodes.
    let known = Set((completeness.gaps ?? []).map(\.source))
    let gaps = new.filter { !completeness.isComplete || known.contains($0.source) }
    if exchange(&completeness.gaps, with: gaps) != gaps { needsFullPass = true }
  }

  /// Finds the Services that lack configuration, and puts the result into this node's metadata.
  mutating func updateAffectedServices() {
    guard completeness.gaps?.isEmpty == false || !completeness.affectedServices.isEmpty else {
      return
    }
    var isAffected = false
    for key in needsFullPass ? dirtyServices.union(services.keys).sorted() : dirtyServices.sorted()
    {
      let missing = missingConfiguration(of: key)
      let old = exchange(&completeness.affectedServices[key], with: missing.isEmpty ? nil : missing)
      if old ?? [] != missing { effects.append(.missingConfigurationChanged(key)) }
      if old != nil || !missing.isEmpty { isAffected = true }
    }
    guard isAffected else { return }
    let affected = completeness.affectedServices
    localNode.metadata.flags.set(
      .incompleteRoutes, to: affected.values.contains { $0.contains(.bgp) })
    localNode.metadata.unconfiguredRanges = unconfiguredRanges(
      containing: affected.filter { $0.value.contains(.layer2) }.keys.flatMap {
        announceableAddresses(of: $0)
      }
    )
  }

  /// Returns the pool range, or the space between two pool ranges, around each address. Unlike the addresses, these
  /// ranges rarely change when Services come and go.
  private func unconfiguredRanges(containing addresses: [IPAddress]) -> [AddressRange] {
    let known = configuration.pools.flatMap(\.ranges)
    var found: [AddressRange] = []
    for address in addresses.sorted() where found.last?.contains(address) != true {
      if let range = known.first(where: { $0.contains(address) }) {
        found.append(range)
      } else if let all = CIDRBlock(address, prefixLength: 0) {
        var space = AddressRange(all)
        for range in known {
          space = space.subtracting(range).first { $0.contains(address) } ?? space
        }
        found.append(space)
      }
    }
    return AddressFamily.allCases.flatMap { family -> [AddressRange] in
      let ranges = found.filter { $0.family == family }
      let rest = ranges.dropFirst(Self.maximumUnconfiguredRanges - 1)
      guard let first = rest.first, let last = rest.last,
        let merged = AddressRange(first.first, last.last)
      else { return ranges }
      return ranges.prefix(Self.maximumUnconfiguredRanges - 1) + [merged]
    }
  }

  /// Adds the effects that follow once the configuration and the routes are as complete as they can be.
  mutating func reportCompleteness() {
    guard let gaps = completeness.gaps, completeness.routes != .complete else { return }
    // Without gossip, a speaker that is not ready announces nothing, so the last one must become ready.
    let mayComplete = completeness.affectedServices.isEmpty || !table.usesGossip && !hasOtherMembers
    if !completeness.isComplete, gaps.allSatisfy({ $0.cause == .invalid }),
      gaps.isEmpty || hasStarted && mayComplete
    {
      completeness.isComplete = true
      effects.append(.configurationCompleted)
    }
    guard hasStarted, !localNode.metadata.flags.contains(.awaitingProbes) else { return }
    if completeness.isComplete {
      completeness.routes = .complete
      effects.append(.completeInitialRoutes)
    } else if completeness.routes == .pending, !gaps.contains(where: { $0.cause == .awaited }) {
      completeness.routes = .partial
      effects.append(.acceptPartialRoutes(missing: gaps.map(\.source)))
    }
  }
}
