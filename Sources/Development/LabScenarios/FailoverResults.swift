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
    /// An address is assigned before the interface for announcing it exists on the nodes.
    case lateInterface
  }

  package struct FaultTrial: Sendable, Hashable {
    package var fault: Fault
    /// The number of requests that the client started after the fault began.
    package var attempts: Int
    package var losses: Losses
  }

  package struct Trial: Sendable, Hashable {
    package var cause: Cause
    /// The time from the failure until another node sends its first gratuitous ARP for the address.
    package var timeToAnnouncement: Duration
    /// The time from the failure to the first subsequent response that the client received.
    package var timeToResponse: Duration
    /// The number of requests that the client started while the address was moving.
    package var attempts: Int
    package var losses: Losses
    /// The requests lost while the address moved back to its original node.
    package var failbackLosses: Losses
  }

  /// Requests that received no response.
  package struct Losses: Sendable, Hashable {
    /// No node accepted the connection, because the address had no owner.
    package var failedToConnect = 0
    /// The connection was open when the address moved. The connection state remains on the old node, so the connection
    /// breaks no matter how fast the failover is.
    package var interrupted = 0

    static func + (left: Losses, right: Losses) -> Losses {
      Losses(
        failedToConnect: left.failedToConnect + right.failedToConnect,
        interrupted: left.interrupted + right.interrupted)
    }

    var text: String { "\(failedToConnect) failed to connect, \(interrupted) interrupted" }

    /// Describes the losses together with the total number of requests.
    func text(outOf attempts: Int) -> String { "\(attempts) requests, \(text)" }
  }

  package var trials: [Trial] = []
  package var faultTrials: [FaultTrial] = []

  /// The combined results of all trials with one cause.
  private struct Summary {
    let trials: [Trial]

    var announcementTimes: Distribution { Distribution(trials.map(\.timeToAnnouncement)) }
    var responseTimes: Distribution { Distribution(trials.map(\.timeToResponse)) }
    var attempts: Int { trials.map(\.attempts).reduce(0, +) }
    var losses: Losses { trials.map(\.losses).reduce(Losses(), +) }
    var failbackLosses: Losses { trials.map(\.failbackLosses).reduce(Losses(), +) }
  }

  private func totals(for fault: Fault) -> (rounds: Int, attempts: Int, losses: Losses) {
    let trials = faultTrials.filter { $0.fault == fault }
    return (
      trials.count, trials.reduce(0) { $0 + $1.attempts },
      trials.reduce(Losses()) { $0 + $1.losses }
    )
  }

  package var text: String {
    var rows: [(String, String)] = []
    for cause in Cause.allCases where trials.contains(where: { $0.cause == cause }) {
      let (name, summary) = (cause.rawValue, Summary(trials: trials.filter { $0.cause == cause }))
      rows += [
        ("\(name): time to announcement", summary.announcementTimes.text),
        ("\(name): time to response", summary.responseTimes.text),
        ("\(name): during failover", summary.losses.text(outOf: summary.attempts)),
        ("\(name): during failback", summary.failbackLosses.text),
      ]
    }
    for fault in Fault.allCases where faultTrials.contains(where: { $0.fault == fault }) {
      let (rounds, attempts, losses) = totals(for: fault)
      rows.append(
        (fault.rawValue, "\(losses.text(outOf: attempts)) (rounds: \(rounds))"))
    }
    return TimelineText.table(rows)
  }

  package var json: JSONValue {
    .object(
      JSONObject(
        Cause.allCases.map { cause -> (String, JSONValue) in
          let summary = Summary(trials: trials.filter { $0.cause == cause })
          return (
            cause.rawValue,
            [
              "rounds": .integer(Int64(summary.trials.count)),
              "announcedSeconds": summary.announcementTimes.json,
              "answeredSeconds": summary.responseTimes.json,
              "attempts": .integer(Int64(summary.attempts)),
              "lost": .integer(Int64(summary.losses.failedToConnect)),
              "broken": .integer(Int64(summary.losses.interrupted)),
              "lostOnReturn": .integer(Int64(summary.failbackLosses.failedToConnect)),
              "brokenOnReturn": .integer(Int64(summary.failbackLosses.interrupted)),
            ]
          )
        }
          + Fault.allCases.map { fault -> (String, JSONValue) in
            let (rounds, attempts, losses) = totals(for: fault)
            return (
              fault.rawValue,
              [
                "rounds": .integer(Int64(rounds)), "attempts": .integer(Int64(attempts)),
                "lost": .integer(Int64(losses.failedToConnect)),
                "broken": .integer(Int64(losses.interrupted)),
              ]
            )
          }))
  }
}

/// The distribution of a duration over many trials.
package struct Distribution: Sendable, Hashable {
  /// The durations in ascending order.
  package let durations: [Duration]

  package init(_ durations: [Duration]) {
    self.durations = durations.sorted()
  }

  /// Returns the shortest duration that the given fraction of the samples did not exceed, or nil if there are no
  /// samples.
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
