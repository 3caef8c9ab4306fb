internal import KubernetesAPI
package import NetworkAddresses

/// The results of the BGP steps: route convergence times, and the requests lost while nodes were taken out of service.
package struct RouterResults: Sendable, Hashable {
  package struct NodeLoss: Sendable, Hashable {
    /// The time from the failure until the router removed the next hop.
    package var timeToWithdrawal: Duration
    /// The requests that the client started during the measurement.
    var requests: RequestCounts
    /// The time from the failure until the last failed request, or zero if none failed.
    package var lossDuration: Duration

    var text: String {
      "next hop removed after \(timeToWithdrawal.secondsText); \(requests.text)"
        + (lossDuration == .zero ? "" : "; last failure after \(lossDuration.secondsText)")
    }

    var measurements: JSONObject {
      [
        "routedSeconds": .double(timeToWithdrawal.roundedSeconds),
        "fetches": .integer(requests.attempts), "lost": .integer(requests.failedToConnect),
        "broken": .integer(requests.interrupted),
        "lostSeconds": .double(lossDuration.roundedSeconds),
      ]
    }
  }

  /// The results of switching the BGP backend on all nodes.
  package struct BackendSwitch: Sendable, Hashable {
    package var backend: String
    /// The time until the new speakers were running on all nodes.
    package var duration: Duration
    /// The longest period during which the router had no route at all.
    package var timeWithoutRoute: Duration
    var requests: RequestCounts

    var text: String {
      "completed after \(duration.secondsText) with no overlapping sessions; \(requests.text)"
        + (timeWithoutRoute == .zero
          ? "" : "; the router had no route for \(timeWithoutRoute.secondsText)")
    }

    var measurements: JSONObject {
      [
        "backend": .string(backend), "seconds": .double(duration.roundedSeconds),
        "withoutRouteSeconds": .double(timeWithoutRoute.roundedSeconds),
        "fetches": .integer(requests.attempts), "lost": .integer(requests.failedToConnect),
        "broken": .integer(requests.interrupted),
      ]
    }
  }

  package var address: IPAddress
  /// The time from address assignment until the route had all nodes as next hops.
  package var timeToRoutes: Duration
  package var crash: NodeLoss
  package var drain: NodeLoss
  package var backendSwitches: [BackendSwitch] = []

  var json: JSONValue {
    [
      "address": .string("\(address)"), "routesSeconds": .double(timeToRoutes.roundedSeconds),
      "crash": .object(crash.measurements), "drain": .object(drain.measurements),
      "switches": .array(backendSwitches.map { .object($0.measurements) }),
    ]
  }
}
