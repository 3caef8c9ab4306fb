@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// The top-level objects that the commands print.
extension OutputSchema {
  static let commands = [
    status, service, pool, node, serviceExplanation, addressExplanation, objectExplanation, peers,
    plan, drainPlan, migrationPlan, rebalancePlan,
  ]

  static let status: Self = Self(
    "status", "The output of `metallb status`.",
    [
      ("result", .values(of: InspectionResult.self), "The [result](#results)."),
      ("version", .string, "The installed version. For upstream, the tag of the image."),
      ("namespace", .string, "The namespace of the installation."),
      (
        "distribution", .values(["swift", "upstream"]),
        "Whether the speakers are from this implementation or from upstream MetalLB."
      ),
      ("components", .list(.object(component)), "The workloads."),
      ("pools", .list(.object(pool)), "The valid pools."),
      ("nodes", .list(.object(node)), "The nodes."),
      ("services", .object(serviceCounts), "The number of Services in each state."),
      (
        "failover", .list(.object(forecast)),
        "The cost of a crash for Services with the policy `Cluster` and replicas on several nodes."
      ),
      ("problems", .list(.object(problem)), "The failures, followed by the warnings."),
      (
        "unreadable", .list(.string),
        "The resources that could not be read, and the requests that failed."
      ),
    ])

  static let service: Self = Self(
    "status services", "`metallb status services` prints a list of these objects.",
    rowKeys: ServiceInventory.Row.keys,
    [
      ("namespace", .string, "The namespace of the Service."),
      ("name", .string, "The name of the Service."),
      ("addresses", .list(.string), "The assigned addresses."),
      ("pool", .string, "The pool that contains the addresses."),
      ("owners", .list(.string), "The nodes that announce the Service."),
      (
        "state", .values(of: ServiceInventory.State.self),
        "The state, as described under [Service counts](#service-counts). `otherClass` marks a Service whose class no controller appears to handle."
      ),
      ("since", .string, "The time at which the announcement started."),
    ])

  static let pool: Self = Self(
    "status pools", "`metallb status pools` prints a list of these objects.",
    rowKeys: StatusReport.Pool.keys,
    [
      ("name", .string, "The name of the pool."),
      ("assigned", .integer, "The number of addresses in use."),
      ("available", .integer, "The number of free addresses."),
      ("protocols", .list(.values(["layer2", "bgp"])), "The protocols that advertise the pool."),
      ("addresses", .list(.string), "The address ranges."),
      (
        "retained", .list(.object(retainedAddress)),
        "The addresses that are retained for deleted Services."
      ),
    ])

  static let node: Self = Self(
    "status nodes", "`metallb status nodes` prints a list of these objects.",
    rowKeys: StatusReport.Node.keys,
    [
      ("name", .string, "The name of the node."),
      (
        "speaker", .values(["ready", "notReady", "missing", "unknown"]),
        "The state of the speaker Pod."
      ),
      ("addresses", .integer, "The number of addresses that the node announces in layer 2 mode."),
      ("sessions", .integer, "The number of configured BGP sessions."),
      ("establishedSessions", .integer, "The number of established BGP sessions."),
      (
        "balancedAddresses", .integer,
        "The number of addresses that the node would announce after `metallb rebalance`."
      ),
      ("interfaces", .list(.string), "The interfaces on which the speaker can announce."),
      ("members", .integer, "The number of gossip members that the speaker sees."),
      ("version", .string, "The version of the speaker."),
      ("excludedBy", .string, "The label or condition that prevents the node from announcing."),
    ])

  static let serviceExplanation: Self = Self(
    "explain for a Service",
    "The output of `metallb explain` for a Service, a Gateway or an assigned address. If the target has several Services, the output is a list of these objects.",
    [
      ("service", .object(serviceName), "The Service."),
      ("addresses", .list(.string), "The assigned addresses."),
      ("result", .values(of: InspectionResult.self), "The [result](#results)."),
      ("checks", .list(.object(check)), "The checks, in the order of the text output."),
      ("pools", .list(.object(poolEvaluation)), "Whether each pool could assign an address."),
      (
        "nodes", .list(.object(nodeEvaluation)),
        "Whether each node could announce the Service in layer 2 mode."
      ),
      ("peers", .list(.object(session)), "The BGP sessions that concern the Service."),
      ("failover", .object(forecast), "The cost of a crash. Omitted if a check has failed."),
      (
        "unreadable", .list(.string),
        "The resources that could not be read, and the requests that failed."
      ),
      (
        "history", .list(.object(historyEntry)),
        "With `--history`, the address moves, followed by the node failures."
      ),
    ])

  static let addressExplanation: Self = Self(
    "explain for an unused address",
    "The output of `metallb explain` for an address that no Service has.",
    [
      ("addresses", .list(.string), "The address."),
      ("result", .values(of: InspectionResult.self), "The [result](#results)."),
      (
        "problems", .list(.object(problem)),
        "The problems of the address, its pool or the controller."
      ),
      ("pool", .string, "The pool that contains the address."),
      ("retainedFor", .list(.string), "The deleted Services for which the address is retained."),
    ])

  static let objectExplanation: Self = Self(
    "explain for a pool or node",
    "The output of `metallb explain pool/NAME` and `metallb explain node/NAME`.",
    [
      ("name", .string, "The name of the pool or node."),
      ("result", .values(of: InspectionResult.self), "The [result](#results)."),
      ("problems", .list(.object(problem)), "The problems that concern the pool or node."),
      (
        "restrictions", .list(.object(restriction)),
        "For a node, the reasons why it does not announce some or all Services."
      ),
    ])

  static let peers: Self = Self(
    "peers", "The output of `metallb peers`.",
    [
      ("result", .values(of: InspectionResult.self), "The [result](#results)."),
      ("sessions", .list(.object(session)), "One session for each node and peer."),
      ("errors", .list(.string), "The errors of invalid BGPPeers."),
      (
        "unreadable", .list(.string),
        "The resources that could not be read, and the requests that failed."
      ),
    ])

  static let plan: Self = Self(
    "plan", "The output of `metallb plan` with `--filename` or `--delete`.",
    [
      ("disruptive", .boolean, "Whether the command exits with status 2."),
      (
        "verified", .boolean, "Whether the effect on every working announcement could be predicted."
      ),
      ("changes", .list(.object(addressChange)), "The affected Services."),
      ("problems", .list(.string), "The errors in the change."),
      ("warnings", .list(.string), "The likely mistakes in the change, and what was not checked."),
      ("unverified", .list(.string), "The changed objects whose effect cannot be predicted."),
      ("skipped", .list(.string), "The objects whose effect was not checked."),
    ])

  static let drainPlan: Self = Self(
    "plan for a drain", "The output of `metallb plan --drain`.",
    [
      ("node", .string, "The node to drain."),
      ("disruptive", .boolean, "Whether an address has no other node that is eligible and works."),
      ("moves", .list(.object(drainMove)), "The Services that the node announces."),
      ("verified", .boolean, "Whether the effect on each address of the node could be predicted."),
      (
        "servicesWithoutOtherPods", .list(.string),
        "The Services with the policy `Cluster` whose Pods are all on the node, as `NAMESPACE/NAME`."
      ),
      (
        "heldConnections", .integer,
        "The number of open connections through the node. Requires connection handover."
      ),
    ])

  static let migrationPlan: Self = Self(
    "plan for a migration", "The output of `metallb plan --migrate`.",
    [
      ("services", .integer, "The number of Services that have an address."),
      (
        "announced", .integer,
        "The number of Services that exactly one node announces in layer 2 mode."
      ),
      (
        "addressChanges", .list(.object(addressChange)),
        "The Services whose addresses would change."
      ),
      ("rejections", .list(.string), "The errors of the resources that would be rejected."),
      (
        "unhandledServices", .list(.string),
        "The Services whose load balancer class would no longer match."
      ),
      ("lostSettings", .list(.string), "The settings of the running workloads that would be lost."),
      (
        "brokenReferences", .list(.string),
        "The objects that refer to a name, a label, an annotation or a port that would change."
      ),
      ("unreadable", .list(.string), "The kinds that could not be checked for such references."),
      (
        "installerSettings", .list(.string),
        "The settings to change in the HelmRelease or the Application, if it is readable."
      ),
      (
        "prunedFields", .list(.object(prunedField)),
        "The stored fields that this version's CRDs would prune."
      ),
      ("suggestedResource", .openObject, "A `MetalLB` resource that keeps the settings."),
      (
        "suggestedValues", .openObject,
        "The Helm values to add when switching from upstream's chart."
      ),
      ("moves", .list(.object(migrationMove)), "The Services whose layer 2 node would change."),
    ])

  static let rebalancePlan: Self = Self(
    "rebalance", "The output of `metallb rebalance`.",
    [
      ("moves", .list(.object(rebalanceMove)), "The moves that balance the addresses."),
      ("verified", .boolean, "Whether a speaker reported the state of the nodes."),
    ])
}
