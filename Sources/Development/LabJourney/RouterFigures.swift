internal import KubernetesAPI
package import NetworkAddresses

/// A client's losses while nodes behind a router were removed.
package struct RouterFigures: Sendable, Hashable {
  package struct Loss: Sendable, Hashable {
    /// The time from the failure until the router removed the next hop.
    package var routed: Duration
    /// The number of requests that the client started in the meantime.
    package var attempts: Int
    package var losses: FailoverFigures.Losses
    /// The time from the failure until the last failed request, or zero if none failed.
    package var lasted: Duration

    var text: String {
      "next hop removed after \(routed.secondsText); \(losses.text(of: attempts))"
        + (lasted == .zero ? "" : "; last failure after \(lasted.secondsText)")
    }

    var figures: JSONObject {
      [
        "routedSeconds": .double(routed.inMilliseconds), "fetches": .integer(Int64(attempts)),
        "lost": .integer(Int64(losses.unanswered)), "broken": .integer(Int64(losses.broken)),
        "lostSeconds": .double(lasted.inMilliseconds),
      ]
    }
  }

  /// The results of switching the BGP backend on all nodes.
  package struct Switch: Sendable, Hashable {
    package var backend: String
    /// The time until all nodes had their new speakers.
    package var took: Duration
    /// The longest time in which the router had no route at all.
    package var withoutRoute: Duration
    package var attempts: Int
    package var losses: FailoverFigures.Losses

    var text: String {
      "completed after \(took.secondsText) with no overlapping sessions; "
        + losses.text(of: attempts)
        + (withoutRoute == .zero ? "" : "; the router had no route for \(withoutRoute.secondsText)")
    }

    var figures: JSONObject {
      [
        "backend": .string(backend), "seconds": .double(took.inMilliseconds),
        "withoutRouteSeconds": .double(withoutRoute.inMilliseconds),
        "fetches": .integer(Int64(attempts)), "lost": .integer(Int64(losses.unanswered)),
        "broken": .integer(Int64(losses.broken)),
      ]
    }
  }

  package var address: IPAddress
  /// The time from address assignment until the route had all nodes as next hops.
  package var routesAfter: Duration
  package var crash: Loss
  package var drain: Loss
  package var switches: [Switch] = []

  var json: JSONValue {
    [
      "address": .string("\(address)"), "routesSeconds": .double(routesAfter.inMilliseconds),
      "crash": .object(crash.figures), "drain": .object(drain.figures),
      "switches": .array(switches.map { .object($0.figures) }),
    ]
  }
}
