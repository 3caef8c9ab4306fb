/// A fault to inject into requests to an API server. It specifies the affected requests, the schedule and the effect.
package struct Fault: Sendable, Hashable {
  package var effect: Effect
  package var match: Match
  package var schedule: Schedule

  package init(_ effect: Effect, _ match: Match = Match(), _ schedule: Schedule = Schedule()) {
    self.effect = effect
    self.match = match
    self.schedule = schedule
  }

  package enum Effect: Sendable, Hashable {
    /// Delays the request before it is processed or, with `afterProcessing`, delays the response.
    case latency(Duration, afterProcessing: Bool = false)
    /// Rejects the request with a `Status` without processing it. `retryAfter` is in seconds.
    case status(Int, retryAfter: Int? = nil)
    /// Returns 409, as if another write had intervened. Applies to `update` and `patch` unless the match specifies
    /// verbs.
    case conflict
    /// Simulates a compaction: watches get an ERROR event with code 410, and list pages after the first get status 410.
    /// Applies to `watch` and `list` unless the match specifies verbs.
    case gone
    /// Closes the connection without a response, either before or after the request is processed.
    case reset(afterProcessing: Bool = false)
    /// Closes a watch connection midstream, after the given number of events.
    case closeWatch(afterEvents: Int = 0)
  }

  /// Selects the requests that a fault applies to. An empty list matches everything.
  package struct Match: Sendable, Hashable {
    /// The verb that selects the discovery documents of API groups. An empty list of verbs does not include it.
    package static let discoveryVerb = "discover"

    /// The RBAC verbs: `get`, `list`, `watch`, `create`, `update`, `patch`, `delete`, `deletecollection`.
    package var verbs: [String]
    /// The resources, for example `pods`, `deployments.apps` or `services/status`. A name without a group matches that
    /// resource in every group. A name without a subresource does not match subresources.
    package var resources: [String]
    package var namespaces: [String]
    /// The user names of service accounts, for example `system:serviceaccount:metallb-system:controller`.
    package var users: [String]

    package init(
      verbs: [String] = [], resources: [String] = [], namespaces: [String] = [],
      users: [String] = []
    ) {
      self.verbs = verbs
      self.resources = resources
      self.namespaces = namespaces
      self.users = users
    }
  }

  /// Determines which matching requests are affected. Requests are counted from the time the fault is injected.
  package struct Schedule: Sendable, Hashable {
    /// The number of requests to let through first.
    package var after: Int
    /// Affects every nth remaining request. For example, 2 skips the first request and affects the second.
    package var every: Int
    /// The maximum number of affected requests.
    package var count: Int
    /// The probability that a scheduled request is affected. The same seed selects the same requests.
    package var probability: Double
    package var seed: UInt64

    package init(
      after: Int = 0, every: Int = 1, count: Int = .max, probability: Double = 1, seed: UInt64 = 0
    ) {
      self.after = after
      self.every = every
      self.count = count
      self.probability = probability
      self.seed = seed
    }
  }
}
