internal import KubernetesAPI
package import NetworkAddresses

/// Losses of a client while nodes behind a router went away.
package struct RouterFigures: Sendable, Hashable {
  package struct Loss: Sendable, Hashable {
    /// From the cause until the router had one next hop less.
    package var routed: Duration
    /// Fetches that the client began meanwhile.
    package var attempts: Int
    package var losses: FailoverFigures.Losses
    /// From the cause until the last fetch that failed; zero when none did.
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

  /// Another program speaks BGP on all nodes.
  package struct Switch: Sendable, Hashable {
    package var backend: String
    /// Until all nodes had their new speakers.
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
  /// From the address to a route with all nodes as next hops.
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
