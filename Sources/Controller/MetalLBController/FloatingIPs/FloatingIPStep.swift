import MetalLBAPI

/// The next step for an address that only a user's endpoint can move.
///
/// The number of a call grows with every new node, even after a restart of the controller or a new use of the address: it is at
/// least the present time in milliseconds. So an endpoint can refuse a late call.
enum FloatingIPStep: Hashable {
  /// The endpoint has accepted the present owner, or there is none.
  case done
  /// Record this, then call.
  case call(L2Advertisement.FloatingIP)

  /// - Parameters:
  ///   - known: the last recorded call.
  ///   - owner: the node that has the address now.
  ///   - milliseconds: the time since 1970.
  init(
    _ known: L2Advertisement.FloatingIP?, address: String, owner: String?, milliseconds: Int64
  ) {
    guard let owner else {
      self = .done
      return
    }
    guard let known, known.node == owner else {
      self = .call(
        L2Advertisement.FloatingIP(
          address: address, node: owner,
          previousNode: known.flatMap { $0.state == Self.accepted ? $0.node : $0.previousNode },
          number: max((known?.number ?? 0) + 1, milliseconds), state: Self.calling))
      return
    }
    // Repeat the call, unless the endpoint has accepted it.
    self = known.state == Self.accepted ? .done : .call(known)
  }

  static let accepted = "Accepted"
  static let calling = "Calling"
}

/// The result of a call.
enum FloatingIPAnswer: Hashable, Sendable {
  case accepted
  /// The endpoint knows a higher number: this one, if it says so.
  case outdated(last: Int64?)
  case failed(String)
}

extension L2Advertisement.FloatingIP {
  /// The record after a call.
  func after(_ answer: FloatingIPAnswer) -> Self {
    var next = self
    switch answer {
    case .accepted: (next.state, next.message) = (FloatingIPStep.accepted, nil)
    case .outdated(let last):
      next.number = max(number, last ?? number) + 1
      next.message = "the hook endpoint rejected request number \(number) as outdated"
    case .failed(let reason): next.message = reason
    }
    return next
  }
}
