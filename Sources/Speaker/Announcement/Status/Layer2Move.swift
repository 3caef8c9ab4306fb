import CompactCollections
package import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// A record of a Service's move from another node to this node.
package struct Layer2Move: Sendable, Hashable {
  package var service: NamespacedName
  package var addresses: [IPAddress]
  /// The node that previously announced the Service.
  package var previousOwner: String
  package var cause: MoveCause
  /// The time at which this node began to announce the Service.
  package var time: Timestamp
  /// An upper bound for the outage, measured from when the previous owner was last seen. Nil if that node was
  /// never seen.
  package var outage: Duration?
  /// The addresses that had not already moved here with another Service that shares them.
  package var newAddresses: [IPAddress] = []

  /// Describes how a former member left.
  package struct Departure: Sendable, Hashable {
    /// Whether the speaker left gracefully.
    package var isGraceful: Bool
    /// The time at which the speaker was last seen, or nil if it never was.
    package var lastSeen: ContinuousClock.Instant?

    package init(isGraceful: Bool = false, lastSeen: ContinuousClock.Instant? = nil) {
      self.isGraceful = isGraceful
      self.lastSeen = lastSeen
    }
  }
}

extension Layer2Ownership.Change {
  /// Whether this is the first decision about the Service for which the speaker was ready.
  package var isAtStartup: Bool {
    previousOutcome == nil || previousOutcome == .withheld(.starting)
  }

  /// The last known owner.
  package var lastOwner: String? {
    switch previousOutcome {
    case .withheld(let reason): reason.owner
    case .yielded(_, let owner): owner
    case .announced, .interfacesMissing, nil: nil
    }
  }
}

/// The recent moves to this node, and the latest move of each Service that this node announces.
package struct Layer2MoveHistory: Sendable {
  package static let capacity = 128

  package let startTime: Timestamp
  /// The recent moves, oldest first.
  package private(set) var moves: [Layer2Move] = []
  private var latestByService: CompactDictionary<NamespacedName, Layer2Move> = [:]
  /// The previous owner of each Service for which this node is waiting, for example for kube-proxy.
  private var formerOwners: CompactDictionary<NamespacedName, String> = [:]
  /// The addresses that have moved to this node and have not been withdrawn since.
  private var movedAddresses: Set<IPAddress> = []
  /// The time of each Service's first announcement. Includes only Services that this node has announced since
  /// startup, and only while their previous owner is unknown.
  private var initialAnnouncementTimes: CompactDictionary<NamespacedName, Timestamp> = [:]

  package init(startTime: Timestamp) { self.startTime = startTime }

  /// The Service's latest move to this node, or nil if the Service had no previous owner or is not announced here.
  package subscript(service: NamespacedName) -> Layer2Move? { latestByService[service] }

  /// Updates the history with the result of reconciling a Service.
  ///
  /// - Parameters:
  ///   - now: The monotonic and wall-clock time at which this node started announcing the Service, if it did.
  ///   - departure: Returns how a node left, or nil if it is still a member.
  ///   - isDrained: Returns whether a member is being drained.
  /// - Returns: The move, or nil if the Service did not move to this node.
  package mutating func record(
    _ change: Layer2Ownership.Change, of service: NamespacedName,
    now: (instant: ContinuousClock.Instant, time: Timestamp),
    departure: (String) -> Layer2Move.Departure?, isDrained: (String) -> Bool
  ) -> Layer2Move? {
    movedAddresses.subtract(change.previousAddresses.filter { !change.addresses.contains($0) })
    movedAddresses.shrinkIfSparse()
    let lastOwner = change.lastOwner ?? formerOwners.removeValue(forKey: service)
    // A wait during startup is not included, because `recordInitialOwner` reports that move with its own cause.
    if [.withheld(.kubeProxyPending), .withheld(.ownerUndecided)].contains(change.outcome) {
      formerOwners[service] = lastOwner
    }
    guard change.outcome.announcement != nil else {
      latestByService[service] = nil
      initialAnnouncementTimes[service] = nil
      return nil
    }
    guard !change.addresses.isEmpty else { return nil }
    guard let previous = lastOwner else {
      if change.isAtStartup { initialAnnouncementTimes[service] = now.time }
      return nil
    }
    let cause: MoveCause
    var outage: Duration? = .zero
    if let departure = departure(previous) {
      cause = departure.isGraceful ? .shutdown : .death
      outage = departure.lastSeen.map { max(.zero, now.instant - $0) }
    } else {
      cause = isDrained(previous) ? .drain : .configuration
    }
    let move = Layer2Move(
      service: service, addresses: change.addresses, previousOwner: previous, cause: cause,
      time: now.time,
      outage: outage)
    return add(move)
  }

  /// Records which node announced a Service when this node started. Only the first call has an effect.
  ///
  /// - Returns: The move, or nil if the Service did not move to this node.
  package mutating func recordInitialOwner(
    of service: NamespacedName, addresses: [IPAddress], previous: String?
  ) -> Layer2Move? {
    guard let time = initialAnnouncementTimes.removeValue(forKey: service), let previous else {
      return nil
    }
    // The previous owner replied until this node took over, so there was no outage.
    let move = Layer2Move(
      service: service, addresses: addresses, previousOwner: previous, cause: .start, time: time,
      outage: .zero)
    return add(move)
  }

  private mutating func add(_ move: Layer2Move) -> Layer2Move {
    var move = move
    move.newAddresses = move.addresses.filter { !movedAddresses.contains($0) }
    movedAddresses.formUnion(move.addresses)
    latestByService[move.service] = move
    moves.append(move)
    if moves.count > Self.capacity { moves.removeFirst() }
    return move
  }
}
