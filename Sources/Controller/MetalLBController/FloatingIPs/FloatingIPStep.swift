import MetalLBAPI

/// The next step in moving an address through a floating IP hook.
///
/// The request number increases whenever the owner changes, which lets the endpoint reject stale calls. A new number
/// is at least the current Unix time in milliseconds, so numbers keep increasing even if the controller restarts or
/// the address is reused.
enum FloatingIPStep: Hashable {
  /// The endpoint has accepted the move to the current owner, or the address has no owner.
  case done
  /// Record this entry in the status, then call the endpoint.
  case call(L2Advertisement.FloatingIP)

  /// Determines the next step.
  ///
  /// - Parameters:
  ///   - lastStatus: The last recorded call.
  ///   - owner: The node that currently owns the address.
  ///   - isNewlyAssigned: Whether a Service has received the address since the last call. The address may have been
  ///     moved elsewhere while it was unused, so the endpoint is called even if the owner is the same.
  ///   - milliseconds: The current Unix time in milliseconds.
  init(
    _ lastStatus: L2Advertisement.FloatingIP?, address: String, owner: String?,
    isNewlyAssigned: Bool = false, milliseconds: Int64
  ) {
    guard let owner else {
      self = .done
      return
    }
    guard let lastStatus, lastStatus.node == owner, !isNewlyAssigned else {
      let previous = lastStatus.flatMap { $0.state == .accepted ? $0.node : $0.previousNode }
      self = .call(
        L2Advertisement.FloatingIP(
          address: address, node: owner,
          previousNode: isNewlyAssigned ? nil : previous,
          number: max(lastStatus?.number.saturatingSuccessor ?? 0, milliseconds), state: .calling))
      return
    }
    // Repeat the call, unless the endpoint has accepted it.
    self = lastStatus.state == .accepted ? .done : .call(lastStatus)
  }
}

/// The result of a call to a floating IP hook endpoint.
enum FloatingIPResponse: Hashable, Sendable {
  case accepted
  /// The endpoint has already seen a higher request number. `last` is that number, if the endpoint reported it.
  case outdated(last: Int64?)
  case failed(String)
}

extension L2Advertisement.FloatingIP {
  /// Returns a copy of this status entry, updated with the hook's response.
  func applying(_ response: FloatingIPResponse) -> Self {
    var next = self
    switch response {
    case .accepted: (next.state, next.message) = (.accepted, nil)
    case .outdated(let last):
      next.number = max(number, last ?? number).saturatingSuccessor
      next.message = "the hook endpoint rejected request number \(number) as outdated"
    case .failed(let reason): next.message = reason
    }
    return next
  }
}

extension Int64 {
  /// The next request number. The endpoint can report any number, including the largest.
  fileprivate var saturatingSuccessor: Int64 { self == .max ? self : self + 1 }
}
