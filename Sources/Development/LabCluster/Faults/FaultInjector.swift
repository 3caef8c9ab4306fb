private import Synchronization

/// The active faults and their counters for one proxied API server.
///
/// Each request is matched against all faults in injection order. Latencies are summed. For all other effects, the
/// first one wins.
final class FaultInjector: Sendable {
  private struct Entry {
    let id: Int
    let fault: Fault
    /// The numbers of matching and affected requests.
    var counts = FaultCounts()
    var generator: SplitMix64Generator

    /// Counts one matching request and returns whether it is affected.
    mutating func recordMatch() -> Bool {
      counts.matched += 1
      let schedule = fault.schedule
      let number = counts.matched - schedule.after
      guard number > 0, number.isMultiple(of: schedule.every), counts.affected < schedule.count,
        schedule.probability == 1
          || Double.random(in: 0..<1, using: &generator) < schedule.probability
      else { return false }
      counts.affected += 1
      return true
    }
  }

  private let entries = Mutex<(lastID: Int, active: [Entry])>((0, []))

  /// Activates a fault and returns its ID.
  func inject(_ fault: Fault) -> Int {
    entries.withLock { entries in
      entries.lastID += 1
      entries.active.append(
        Entry(
          id: entries.lastID, fault: fault,
          generator: SplitMix64Generator(state: fault.schedule.seed)
        ))
      return entries.lastID
    }
  }

  func counts(_ id: Int) -> FaultCounts {
    entries.withLock { $0.active.first { $0.id == id }?.counts ?? FaultCounts() }
  }

  /// Deactivates a fault and returns its counters.
  func remove(_ id: Int) -> FaultCounts {
    entries.withLock { entries in
      guard let index = entries.active.firstIndex(where: { $0.id == id }) else { return .init() }
      return entries.active.remove(at: index).counts
    }
  }

  /// Returns the combined effect of the active faults on a request.
  func outcome(for request: RequestAttributes) -> FaultOutcome {
    entries.withLock { entries in
      var outcome = FaultOutcome()
      for index in entries.active.indices
      where entries.active[index].fault.applies(to: request)
        && entries.active[index].recordMatch()
      {
        outcome.add(entries.active[index].fault.effect)
      }
      return outcome
    }
  }
}

/// The number of requests that matched a fault, and the number that it affected.
package struct FaultCounts: Sendable, Hashable {
  package var matched = 0
  package var affected = 0
}

/// A SplitMix64 generator, so that the same seed produces the same faults.
private struct SplitMix64Generator: RandomNumberGenerator {
  var state: UInt64

  mutating func next() -> UInt64 {
    state &+= 0x9E37_79B9_7F4A_7C15
    var mixed = state
    mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
    mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
    return mixed ^ (mixed >> 31)
  }
}

/// The combined effect of all faults on one request.
struct FaultOutcome: Sendable {
  private(set) var delay = Duration.zero
  private(set) var responseDelay = Duration.zero
  /// The first effect other than latency. It determines the response.
  private(set) var responseEffect: Fault.Effect?

  mutating func add(_ effect: Fault.Effect) {
    switch effect {
    case .latency(let duration, afterProcessing: false): delay += duration
    case .latency(let duration, afterProcessing: true): responseDelay += duration
    case .status, .conflict, .gone, .reset, .closeWatch: responseEffect = responseEffect ?? effect
    }
  }
}
