/// Decides when the rules of a feature are written: after a change, to repair and renew them, and again after a failure.
/// Flows are restarted after the write that they depend on. At most one write and one restart are in progress.
struct TableLifecycle: Sendable {
  private enum Write { case rules(restarting: FlowSelection?), removal }

  private static let firstRetryDelay = Duration.seconds(1)

  /// The rules that the kernel should have, or nil if it should have none.
  private(set) var rules: RuleSet?
  /// Whether this speaker or its predecessor may have left rules in the kernel.
  private(set) var mayExist: Bool
  /// Whether the kernel has accepted rules since the last failure or removal.
  private(set) var isInstalled = false
  /// The result of the last write of rules.
  private(set) var failure: InactiveReason?
  private let maximumRetryDelay: Duration
  private var isOutdated = false
  private var isUnwanted = false
  private var write: Write?
  private var refreshTime: ContinuousClock.Instant?
  private var retry: (time: ContinuousClock.Instant?, delay: Duration)?
  /// The flows to restart after the next write, those whose write is done, and those whose restart is in progress.
  private var flows: (waiting: FlowSelection?, due: FlowSelection?, active: FlowSelection?)

  init(_ feature: NodeFeature, mayExist: Bool) {
    self.mayExist = mayExist
    // A kernel that lacks a module stays without it, and the defaults must not keep an idle node busy. One rejected route
    // must not delay the repair of the other return paths.
    maximumRetryDelay =
      switch feature {
      case .bypass, .handover: .seconds(600)
      case .ping: .seconds(10)
      case .returnPaths: ReturnPathPlanner.interval
      }
  }

  /// Whether no write of ``rules`` is due or in progress.
  var isCurrent: Bool { isInstalled && !isOutdated && write == nil }

  var nextDeadline: ContinuousClock.Instant? { write == nil ? retry?.time ?? refreshTime : nil }

  /// Returns whether the last write has failed, and the next one is not due yet.
  mutating func isWaitingForRetry(now: ContinuousClock.Instant) -> Bool {
    if let time = retry?.time, time <= now { retry?.time = nil }
    return retry?.time != nil
  }

  /// - Parameter canWait: Returns whether the previous rules may stay in the kernel until the next write.
  mutating func set(_ new: RuleSet, canWait: (RuleSet) -> Bool = { _ in false }) {
    if exchange(&isUnwanted, with: false) { retry = nil }
    let old = exchange(&rules, with: new)
    if old != new, old.map(canWait) != true { isOutdated = true }
  }

  /// Writes nothing until there are new rules.
  mutating func suspend() {
    if !isUnwanted { (rules, isOutdated, refreshTime) = (nil, false, nil) }
  }

  mutating func remove() {
    guard !exchange(&isUnwanted, with: true) else { return }
    (rules, isOutdated, isInstalled) = (nil, mayExist, false)
    (failure, retry, refreshTime, flows.waiting) = (nil, nil, nil, nil)
  }

  /// Requests a write, which repairs and renews the rules.
  mutating func refresh() { isOutdated = true }

  /// Restarts some flows once the kernel has the current rules.
  mutating func restart(_ selection: FlowSelection) {
    flows.waiting.merge(selection)
    refresh()
  }

  /// Returns whether to write ``rules`` now. If so, call ``endWrite(failure:now:)`` with the result.
  mutating func beginWrite(now: ContinuousClock.Instant) -> Bool {
    guard !isWaitingForRetry(now: now), write == nil,
      isOutdated || refreshTime.map({ $0 <= now }) == true
    else { return false }
    write = rules == nil ? .removal : .rules(restarting: exchange(&flows.waiting, with: nil))
    (isOutdated, mayExist) = (false, true)
    refreshTime = rules?.refreshInterval.map { now + $0 }
    return true
  }

  mutating func endWrite(failure: InactiveReason?, now: ContinuousClock.Instant) {
    let isAccepted = failure == nil
    switch exchange(&write, with: nil) {
    case .rules(let selection) where !isUnwanted:
      (self.failure, isInstalled) = (failure, isAccepted)
      if isAccepted { flows.due.merge(selection) } else { flows.waiting.merge(selection) }
    case .removal where isUnwanted: (mayExist, isOutdated) = (!isAccepted, false)
    // The result is outdated, and the opposite write follows.
    default: return
    }
    let delay = retry.map { min($0.delay * 2, maximumRetryDelay) } ?? Self.firstRetryDelay
    retry = isAccepted ? nil : (now + delay, delay)
    if !isAccepted { isOutdated = true }
  }

  /// Ends a write whose rules are about to be replaced, so that its failure is neither reported nor waited out.
  mutating func abandonWrite() {
    if case .rules(let selection) = exchange(&write, with: nil) { flows.waiting.merge(selection) }
    isOutdated = true
  }

  /// Returns the flows to restart now, if any. Call ``endRestart(hasSucceeded:)`` with the result.
  mutating func beginRestart() -> FlowSelection? {
    guard flows.active == nil else { return nil }
    flows.active = exchange(&flows.due, with: nil)
    return flows.active
  }

  /// A restart that has failed is repeated after the next refresh.
  mutating func endRestart(hasSucceeded: Bool) {
    let selection = exchange(&flows.active, with: nil)
    if !hasSucceeded { flows.waiting.merge(selection) }
  }
}

extension FlowSelection? {
  fileprivate mutating func merge(_ other: FlowSelection?) {
    switch (self, other) {
    case (.translated(let old), .translated(let new)): self = .translated(old.union(new))
    // Each selection of untranslated flows is complete.
    default: self = other ?? self
    }
  }
}
