package import KubernetesAPI

/// The client-side measurements from repeated failovers of an address.
package struct FailoverResults: Sendable, Hashable {
  /// The reason why the node lost the address.
  package enum Cause: String, Sendable, Hashable, CaseIterable {
    /// All of the node's processes are killed and its link is taken down.
    case crash
    /// The node's speaker is shut down gracefully.
    case termination
    /// The node's speaker is paused for a while and then resumed.
    case pause
  }

  /// A fault during which the speakers keep running and no Service loses its address.
  package enum Fault: String, Sendable, Hashable, CaseIterable {
    /// The address owner's link is down for 0.7 s.
    case linkDown
    /// The owning node's kernel rejects outgoing gossip packets for three seconds.
    case refusal
    /// Another node's speaker uses a gossip address from the other IP family.
    case otherFamily
    /// An address is assigned before the nodes have the interface needed to announce it.
    case lateInterface
  }

  struct Trial: Sendable, Hashable {
    /// The time from the failure until another node sends its first gratuitous ARP for the address.
    var timeToAnnouncement: Duration
    /// The time from the failure until the client receives its next response.
    var timeToResponse: Duration
    /// The requests that the client started while the address was moving.
    var failover: RequestCounts
    /// The requests that the client started while the address was moving back to its original node.
    var failback: RequestCounts
  }

  var trials: [Cause: [Trial]] = [:]
  /// The requests that the client started after a fault began, with one element per round.
  var faultTrials: [Fault: [RequestCounts]] = [:]

  package var text: String {
    var rows: [(String, String)] = []
    for cause in Cause.allCases {
      guard let trials = trials[cause] else { continue }
      let name = cause.rawValue
      rows += [
        ("\(name): time to announcement", Distribution(trials.map(\.timeToAnnouncement)).text),
        ("\(name): time to response", Distribution(trials.map(\.timeToResponse)).text),
        ("\(name): during failover", trials.map(\.failover).total.text),
        ("\(name): during failback", trials.map(\.failback).total.lossText),
      ]
    }
    for fault in Fault.allCases {
      guard let rounds = faultTrials[fault] else { continue }
      rows.append((fault.rawValue, "\(rounds.total.text) (rounds: \(rounds.count))"))
    }
    return TimelineText.table(rows)
  }

  package var json: JSONValue {
    var object = JSONObject()
    for cause in Cause.allCases {
      let trials = trials[cause] ?? []
      let (failover, failback) = (trials.map(\.failover).total, trials.map(\.failback).total)
      object[cause.rawValue] = [
        "rounds": .integer(Int64(trials.count)),
        "announcedSeconds": Distribution(trials.map(\.timeToAnnouncement)).json,
        "answeredSeconds": Distribution(trials.map(\.timeToResponse)).json,
        "attempts": .integer(failover.attempts), "lost": .integer(failover.failedToConnect),
        "broken": .integer(failover.interrupted),
        "lostOnReturn": .integer(failback.failedToConnect),
        "brokenOnReturn": .integer(failback.interrupted),
      ]
    }
    for fault in Fault.allCases {
      let rounds = faultTrials[fault] ?? []
      let total = rounds.total
      object[fault.rawValue] = [
        "rounds": .integer(Int64(rounds.count)), "attempts": .integer(total.attempts),
        "lost": .integer(total.failedToConnect), "broken": .integer(total.interrupted),
      ]
    }
    return .object(object)
  }
}

/// The distribution of a duration over many trials.
package struct Distribution: Sendable, Hashable {
  /// The durations in ascending order.
  package let durations: [Duration]

  package init(_ durations: [Duration]) {
    self.durations = durations.sorted()
  }

  /// Returns the nearest-rank percentile, or nil if there are no samples. For example, pass 0.99 for p99.
  package func percentile(_ fraction: Double) -> Duration? {
    guard !durations.isEmpty else { return nil }
    let rank = Int((fraction * Double(durations.count)).rounded(.up))
    return durations[min(max(rank, 1), durations.count) - 1]
  }

  var text: String {
    guard let p50 = percentile(0.5), let p99 = percentile(0.99), let last = durations.last else {
      return "-"
    }
    return
      "p50 \(p50.millisecondsText), p99 \(p99.millisecondsText), max \(last.millisecondsText) (n=\(durations.count))"
  }

  var json: JSONValue {
    [
      "p50": percentile(0.5).jsonSeconds, "p90": percentile(0.9).jsonSeconds,
      "p99": percentile(0.99).jsonSeconds, "max": durations.last.jsonSeconds,
    ]
  }
}
