import CompactCollections
import IPAllocation
import KubernetesAPI
import NetworkAddresses

extension ServiceConvergence {
  /// The per-Service state that is kept between decisions.
  struct Record {
    /// What a Service waits for before its addresses change. A wait that follows another keeps the start time.
    enum Wait {
      /// A restore may still bring back the Service's pool or its previous addresses.
      case restore(since: Timestamp)
      /// The Service's addresses violate the configuration, which may be corrected in time.
      case gracePeriod(since: Timestamp)

      var start: Timestamp {
        switch self {
        case .restore(let since), .gracePeriod(let since): since
        }
      }
    }

    /// The effect of a time without any pool. The Service takes part in a restore until its next assignment, even if it
    /// has lost its pool annotation along with its addresses. A ``Wait`` can follow in the meantime.
    enum PoolOutage {
      case keepingAddresses(since: Timestamp)
      case withoutAddresses

      var keptSince: Timestamp? {
        if case .keepingAddresses(let since) = self { since } else { nil }
      }
    }

    /// What is reported about a Service. It is remembered so that it is not repeated on every pass.
    struct Report {
      /// The failure or warning that results from a decision.
      var event: String?
      /// The warnings about settings that have no effect.
      var warnings: [ServiceEvent] = []
    }

    var creationOrder: CreationOrder
    /// The hash of the Service's UID, or `nil` if it has not been seen with one.
    var identity: Int?
    private(set) var wait: Wait?
    private(set) var poolOutage: PoolOutage?
    /// The report of the last confirmed decision.
    private(set) var reported = Report()
    /// The report of the current decision.
    var pending = Report()
    /// Whether the allocated addresses have yet to be written to the Service's status.
    var needsStatusWrite = false
    /// Whether the Service's status is out of date because the last decision has not been confirmed.
    var isStatusStale = false
    /// Whether a failed write of the last decision has been reported.
    var hasReportedWriteFailure = false
    /// The addresses whose removal has been decided. They get no second grace period if the write fails.
    private(set) var revokedAddresses: [IPAddress] = []
    /// The addresses that the Service held until the pools changed. They remain MetalLB's to remove, even if the
    /// Service's owner has removed the pool annotation.
    var formerAddresses: [IPAddress] = []
    var listedAddresses = ListedAddresses()
    /// The properties that selected the Service's pool when its addresses were last valid.
    private(set) var poolSelection: (labels: [String: String], requestedPool: String?)?
    /// The only pool on which the last decision depends, or `nil` if any change to the configuration may affect it.
    var decidingPool: String?

    init(creationOrder: CreationOrder) { self.creationOrder = creationOrder }

    /// Whether the Service may still be waiting for a restore to finish. Only its next decision can end that wait.
    var mayAwaitRestore: Bool { wait != nil || poolOutage != nil }

    /// Starts or continues a wait, and returns its start time.
    mutating func beginWait(_ kind: (Timestamp) -> Wait, now: Timestamp) -> Timestamp {
      let start = wait?.start ?? now
      wait = kind(start)
      return start
    }

    mutating func endWait() { wait = nil }

    /// Records that no pool exists. Pass `nil` if the Service has no addresses to keep.
    mutating func recordPoolOutage(keepingAddressesAt now: Timestamp?) {
      wait = nil
      poolOutage =
        now.map { .keepingAddresses(since: poolOutage?.keptSince ?? $0) } ?? .withoutAddresses
    }

    mutating func revoke(_ addresses: [IPAddress]) {
      wait = nil
      revokedAddresses += addresses.filter { !revokedAddresses.contains($0) }
    }

    mutating func recordAssignment(labels: [String: String], requestedPool: String?) {
      (wait, poolOutage) = (nil, nil)
      poolSelection = (labels, requestedPool)
    }

    mutating func confirmDecision(isComplete: Bool) {
      needsStatusWrite = false
      isStatusStale = false
      if isComplete { hasReportedWriteFailure = false }
      reported = pending
      revokedAddresses = []
      listedAddresses.confirmWrite()
    }

    mutating func forgetUnlistedAddresses() {
      formerAddresses = formerAddresses.filter(listedAddresses.all.contains)
    }
  }

  /// Creates or updates the record of a Service. A work queue merges a deletion with a creation that follows it closely,
  /// so a new UID can be the only sign that the recorded Service is gone.
  mutating func updateRecord(of service: Service, _ order: CreationOrder, now: Timestamp?) {
    let identity = service.metadata.uid?.hashValue
    if let identity, let known = records[order.key]?.identity, known != identity {
      releaseAndRetain(order.key, now: now)
    }
    records[order.key, default: Record(creationOrder: order)].creationOrder = order
    records[order.key]?.identity = identity
  }

  /// A sort key that orders Services by creation time. It is the tiebreaker when two Services have the same address.
  struct CreationOrder: Comparable {
    /// Whether the Service has changed the terms on which it shares its address. Such a Service sorts after all others.
    var hasChangedSharing: Bool
    /// The creation time in microseconds. A Service that has not been stored yet has the maximum value, and sorts last.
    var creationTime: Int64
    var key: ServiceKey

    static func < (left: CreationOrder, right: CreationOrder) -> Bool {
      guard left.hasChangedSharing == right.hasChangedSharing else {
        return right.hasChangedSharing
      }
      return (left.creationTime, left.key) < (right.creationTime, right.key)
    }
  }
}
