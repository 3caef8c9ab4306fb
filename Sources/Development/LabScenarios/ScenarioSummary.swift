package import KubernetesAPI

/// The results of a scenario.
package struct ScenarioSummary: Sendable, Hashable {
  package var address: String?
  package var ownerBeforeFailover: String?
  package var ownerAfterFailover: String?
  /// The time from the creation of the MetalLB object until it is Available.
  package var timeToAvailable: Duration?
  /// The time from the creation of the Service until it has an address.
  package var timeToAddress: Duration?
  /// The time from address assignment until the client gets its first response.
  package var timeToReachable: Duration?
  /// The time from the crash of the announcing node until the client gets a response again.
  package var failoverTime: Duration?
  /// The time from the same crash until the last failed request.
  package var timeToLastFailure: Duration?
  /// The router results, or nil if the lab has no router.
  package var router: RouterResults?
  /// Resident memory of the operator, in bytes.
  package var operatorMemoryBytes: Int?
  /// The number of objects that remain after the MetalLB object was deleted.
  package var remainingObjectCount: Int?

  package init() {}

  /// The results, one per line, aligned.
  package var text: String {
    func text(_ duration: Duration?) -> String { duration?.secondsText ?? "-" }
    let routed = router.map {
      [("BGP node crash", $0.crash.requests.text), ("BGP node drain", $0.drain.requests.text)]
        + $0.backendSwitches.map { ("Switch to \($0.backend) backend", $0.requests.text) }
    }
    return TimelineText.table(
      [
        ("Service address", address ?? "-"),
        ("Node before failover", ownerBeforeFailover ?? "-"),
        ("Node after failover", ownerAfterFailover ?? "-"),
        ("Time to deploy MetalLB", text(timeToAvailable)),
        ("Time to assign address", text(timeToAddress)),
        ("Time to first response", text(timeToReachable)),
        ("Failover time", text(failoverTime)),
        ("Time to last failure", text(timeToLastFailure)),
      ] + (routed ?? []) + [
        ("Operator memory", operatorMemoryBytes.map(BinaryMemoryUsage.format) ?? "-"),
        ("Objects remaining", remainingObjectCount.map(String.init) ?? "-"),
      ])
  }

  package var json: JSONValue {
    func string(_ text: String?) -> JSONValue { text.map { .string($0) } ?? .null }
    return [
      "address": string(address), "ownerBefore": string(ownerBeforeFailover),
      "ownerAfter": string(ownerAfterFailover), "availableSeconds": timeToAvailable.jsonSeconds,
      "addressSeconds": timeToAddress.jsonSeconds, "reachableSeconds": timeToReachable.jsonSeconds,
      "failoverSeconds": failoverTime.jsonSeconds,
      "lastFailureSeconds": timeToLastFailure.jsonSeconds, "router": router?.json ?? .null,
      "operatorMemoryBytes": operatorMemoryBytes.map { .integer(Int64($0)) } ?? .null,
      "objectsLeft": remainingObjectCount.map { .integer(Int64($0)) } ?? .null,
    ]
  }
}
