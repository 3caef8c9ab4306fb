package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// Connects the layer 2 decisions to ``AddressOwners``, which balances addresses by recording their owners in status
/// objects.
extension Layer2Ownership {
  /// Reads a Service's status objects from all nodes. Returns whether the Service must be reconciled.
  mutating func setStatuses(_ statuses: [ServiceL2Status], for service: NamespacedName) -> Bool {
    let reports = statuses.compactMap(\.status).filter { $0.extensions?.announced != false }.map {
      Set(
        ($0.extensions?.conflicts ?? []).filter { !$0.announced }.compactMap {
          IPAddress($0.address)
        })
    }
    // An address is blocked unless some node announces it.
    duplicateDetector.setBlocked(
      reports.reduce(reports.first ?? []) { $0.intersection($1) }, of: service)
    return setRecords(statuses.compactMap { AddressOwners.Record($0) }, for: service)
  }

  /// Replaces a Service's ownership records with the current records from all nodes. Returns whether that can change
  /// an owner.
  package mutating func setRecords(
    _ records: [AddressOwners.Record], for service: NamespacedName
  ) -> Bool { owners.setRecords(records, for: service) }

  /// Returns whether a Service's status object must outlive the speaker's Pod, because it records an owner or an
  /// address that another host uses.
  package func hasPersistentStatus(_ service: NamespacedName, now: ContinuousClock.Instant) -> Bool
  {
    owners.recordsOwners(for: service)
      || conflicts(of: service, now: now).contains { !$0.conflict.isAnnounced }
  }

  /// Records that every Service has been reconciled at least once, so that the address counts are complete.
  package mutating func finishInitialSync() { owners.hasSynced = true }

  /// Assigns owners to unowned addresses and returns the Services to reconcile.
  package mutating func assignOwners(_ cluster: ClusterView) -> Set<NamespacedName> {
    isShuttingDown ? [] : owners.assignOwners(cluster, policy: policy)
  }

  /// Records which addresses this node has acquired or released. While a Service is not announced, its addresses keep
  /// their owners.
  ///
  /// - Returns: Whether owner recording was turned on or off for the Service since the last call.
  mutating func recordOwnership(_ outcome: Outcome, of snapshot: ServiceSnapshot) -> Bool {
    guard owners.recordsOwners(for: snapshot.key) else {
      return servicesWithRecordedOwners.remove(snapshot.key) != nil
    }
    switch outcome {
    case .announced(let announcement):
      owners.acquire(snapshot.sharedElectionAddresses ?? announcement.addresses)
      owners.release(announcement.otherOwners.keys)
    case .withheld(.ownedByOtherNode), .withheld(.noMatchingAdvertisement), .yielded:
      owners.release(snapshot.sharedElectionAddresses ?? snapshot.info?.addresses ?? [])
    case .withheld, .interfacesMissing: break
    }
    return servicesWithRecordedOwners.insert(snapshot.key).inserted
  }

  /// The desired state of this node's `ServiceL2Status` for a Service.
  package enum DesiredStatus: Sendable, Hashable {
    /// The node announces addresses. If the Service uses recorded ownership, the status object includes the
    /// ownership term of each address.
    case announced(Layer2Announcement, terms: [IPAddress: Int64])
    /// The node owns addresses that are not announced at the moment.
    case standby([IPAddress: Int64])
    /// The object is deleted if it exists.
    case absent
    /// The object stays unchanged.
    case unchanged
  }

  /// Returns the desired state of the status object for a Service.
  ///
  /// - Parameter exists: Whether the Service exists.
  package func desiredStatus(
    of service: NamespacedName, exists: Bool, now: ContinuousClock.Instant
  ) -> DesiredStatus {
    let terms = owners.recordsOwners(for: service) ? owners.terms(of: service) : nil
    switch self[service] {
    case .announced(let announcement):
      // An address that is being probed is not announced yet and needs no status object. With recorded
      // ownership, however, write the object immediately to prevent other nodes from taking the address.
      guard
        terms != nil || !addresses(of: service).isEmpty
          || !conflicts(of: service, now: now).isEmpty
      else { return duplicateDetector.isBlocked(service) ? .unchanged : .absent }
      return .announced(
        announcement, terms: (terms ?? [:]).filter { announcement.addresses.contains($0.key) })
    case .withheld(.ownedByOtherNode), .yielded:
      // Keep the previous owner's object until the next owner has written its own.
      return terms?.isEmpty == false || duplicateDetector.isBlocked(service) ? .unchanged : .absent
    // The node may have kept the Service through a restart. If another node has it, that node deletes the object.
    case .withheld(.starting) where terms == nil: return .unchanged
    case .withheld, .interfacesMissing:
      if duplicateDetector.isBlocked(service) { return .unchanged }
      guard let terms, !terms.isEmpty else { return .absent }
      return .standby(terms)
    case nil:
      guard exists else { return .absent }
      // During shutdown, keep the objects that must survive a restart.
      return isShuttingDown && terms == nil && !duplicateDetector.isBlocked(service)
        ? .absent : .unchanged
    }
  }
}
