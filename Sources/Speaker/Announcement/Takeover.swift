package import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// A Service that moved to this node.
package struct Takeover: Sendable, Hashable {
  package var service: NamespacedName
  package var addresses: [IPAddress]
  /// The node that announced it before.
  package var previous: String
  package var cause: MoveCause
  /// When this node began to announce it.
  package var time: Timestamp
  /// An upper bound for the outage, measured from when the previous node was last seen. Nil if it was never seen.
  package var gap: Duration?

  package init(
    service: NamespacedName, addresses: [IPAddress], previous: String, cause: MoveCause,
    time: Timestamp, gap: Duration?
  ) {
    self.service = service
    self.addresses = addresses
    self.previous = previous
    self.cause = cause
    self.time = time
    self.gap = gap
  }

  /// Describes how a former member left.
  package struct Departure: Sendable, Hashable {
    /// Whether the speaker left gracefully.
    package var isPolite: Bool
    /// When the speaker was last seen, or nil if it never was.
    package var lastSign: ContinuousClock.Instant?

    package init(isPolite: Bool = false, lastSign: ContinuousClock.Instant? = nil) {
      self.isPolite = isPolite
      self.lastSign = lastSign
    }
  }
}

extension Layer2Ownership.Change {
  /// Whether this node starts to announce the Service.
  fileprivate var isBeginning: Bool {
    outcome.announcement != nil && previous?.announcement == nil && !addresses.isEmpty
  }

  /// The last known owner.
  fileprivate var lastOwner: String? {
    switch previous {
    case .withheld(let reason): reason.owner
    case .yielded(_, let owner): owner
    case .announced, .interfacesMissing, nil: nil
    }
  }
}

/// The recent moves to this node, and the latest move of each Service that this node announces.
package struct MoveMemory: Sendable {
  package static let limit = 128

  package let start: Timestamp
  /// The recent moves, oldest first.
  package private(set) var moves: [Takeover] = []
  private var present: [NamespacedName: Takeover] = [:]
  /// The Services that this node has announced since startup and whose previous owner is unknown, with the time of the
  /// first announcement.
  private var unexplained: [NamespacedName: Timestamp] = [:]

  package init(start: Timestamp) { self.start = start }

  /// The move that brought the Service here; nil when it had no previous owner, or is not announced here.
  package subscript(service: NamespacedName) -> Takeover? { present[service] }

  /// Records a decision about a Service.
  ///
  /// - Parameters:
  ///   - now: The monotonic and wall-clock time at which this node started announcing the Service, if it did.
  ///   - departure: Returns how a node left, or nil if it is still a member.
  ///   - isDrained: Returns whether a member is being drained.
  /// - Returns: The move, or nil if the Service did not move to this node.
  package mutating func note(
    _ change: Layer2Ownership.Change, of service: NamespacedName,
    now: (instant: ContinuousClock.Instant, time: Timestamp),
    departure: (String) -> Takeover.Departure?, isDrained: (String) -> Bool
  ) -> Takeover? {
    guard change.outcome.announcement != nil else {
      present[service] = nil
      unexplained[service] = nil
      return nil
    }
    guard change.isBeginning else { return nil }
    guard let previous = change.lastOwner else {
      if change.previous == nil { unexplained[service] = now.time }
      return nil
    }
    let cause: MoveCause
    var gap: Duration? = .zero
    if let departure = departure(previous) {
      cause = departure.isPolite ? .handover : .death
      gap = departure.lastSign.map { max(.zero, now.instant - $0) }
    } else {
      cause = isDrained(previous) ? .drain : .configuration
    }
    let move = Takeover(
      service: service, addresses: change.addresses, previous: previous, cause: cause,
      time: now.time,
      gap: gap)
    add(move)
    return move
  }

  /// Records which node announced a Service when this node started. Only the first call has an effect.
  ///
  /// - Returns: The move, or nil if the Service did not move to this node.
  package mutating func explain(
    _ service: NamespacedName, _ addresses: [IPAddress], previous: String?
  ) -> Takeover? {
    guard let time = unexplained.removeValue(forKey: service), let previous else { return nil }
    // The other node answered until this one took over, so there was no gap.
    let move = Takeover(
      service: service, addresses: addresses, previous: previous, cause: .start, time: time,
      gap: .zero)
    add(move)
    return move
  }

  private mutating func add(_ move: Takeover) {
    present[move.service] = move
    moves.append(move)
    if moves.count > Self.limit { moves.removeFirst() }
  }
}
