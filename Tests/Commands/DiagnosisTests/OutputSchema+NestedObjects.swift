import Announcement
import FailoverForecasting
import MetalLBAPI
import ServiceAssignment

@testable import ChangePlanning
@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// The objects that appear inside the output of the commands.
extension OutputSchema {
  static let nestedObjects = [
    addressChange, check, component, drainMove, forecast, historyEntry, migrationMove, nextStep,
    nodeEvaluation, poolEvaluation, problem, prunedField, rebalanceMove, restriction,
    retainedAddress, serviceCounts, serviceName, session, sessionError,
  ]

  private static let nodeReasons = NodeRejection.allCases.map(\.descriptor.reason)

  static let component: Self = Self(
    "Component", "A workload of the installation.", rowKeys: InstalledComponents.Component.keys,
    [
      ("name", .string, "`operator`, `controller`, `speaker` or `frr-k8s`."),
      ("ready", .integer, "The number of ready Pods."),
      ("desired", .integer, "The desired number of Pods."),
      ("version", .string, "The tag or the abbreviated digest of the image."),
    ])

  static let forecast: Self = Self(
    "Failover forecast",
    "The time for which new connections would fail after the crash of one node.",
    rowKeys: ForecastRow.keys,
    [
      (
        "traffic", .values(of: FailoverModel.Traffic.self),
        "The kind of traffic, in the output of `status`. `internal` stands for cluster IPs."
      ),
      ("seconds", .integer, "An upper bound. Omitted if the time is unknown or has no bound."),
      (
        "limit", .values(of: FailoverForecast.Limit.self),
        "The [step that takes longest](forecast.md)."
      ),
      ("cause", .string, "The reason for the time."),
      ("remedy", .string, "The one change that would shorten the time."),
    ])

  static let serviceCounts: Self = Self(
    "Service counts", "The number of LoadBalancer Services in each state.",
    [
      ("total", .integer, "All Services that the installation handles."),
      ("announced", .integer, "Services that a node announces."),
      ("waiting", .integer, "Services without an address."),
      ("withoutEndpoints", .integer, "Services without a ready endpoint."),
      ("notAnnounced", .integer, "Services that no node announces for another reason."),
      (
        "assigned", .integer,
        "Services that have an address while the speakers are disabled, or whose pool other software announces."
      ),
    ])

  static let problem: Self = Self(
    "Problem", "A failure or a warning about the installation.", rowKeys: Finding.keys,
    [
      ("state", .values(["failed", "warning"]), "The severity."),
      ("reason", .reason, "The cause."),
      ("object", .string, "A description of the affected object."),
      ("message", .string, "A description of the problem."),
      ("fixes", .list(.string), "The shell commands that fix the problem."),
      ("nextSteps", .list(.object(nextStep)), "The steps that need your judgment."),
    ])

  static let nextStep: Self = Self(
    "Next step", "A suggestion for investigating or resolving a problem.",
    [
      ("description", .string, "A description of the step."),
      ("command", .string, "A shell command for the step."),
    ])

  static let retainedAddress: Self = Self(
    "Retained address", "An address that is reserved for a deleted Service.",
    rowKeys: ServiceInventory.RetainedAddress.keys,
    [
      ("address", .string, "The address."),
      ("service", .string, "The Service, as `namespace/name`."),
      ("until", .string, "The time at which the address is released."),
    ])

  static let serviceName: Self = Self(
    "Service reference", "A reference to a Service.",
    [
      ("namespace", .string, "The namespace of the Service."),
      ("name", .string, "The name of the Service."),
    ])

  static let check: Self = Self(
    "Check", "One step on the path from a Service to its clients.", rowKeys: CheckRow.keys,
    [
      ("check", .values(of: Finding.Step.self), "The step."),
      ("peer", .string, "The name of the BGPPeer that the check applies to."),
      ("state", .values(of: CheckState.self), "The outcome."),
      ("reason", .reason, "The cause of the finding."),
      ("message", .string, "A description of the finding."),
      ("fixes", .list(.string), "The shell commands that fix the problem."),
      ("nextSteps", .list(.object(nextStep)), "The steps that need your judgment."),
      ("details", .openObject, "Additional messages, keyed by their subject, such as a pool."),
    ])

  static let poolEvaluation: Self = Self(
    "Pool evaluation", "The outcome of trying to assign an address from one pool.",
    [
      ("name", .string, "The name of the pool."),
      (
        "reason",
        .values([
          "Eligible", "AutoAssignDisabled", "NamespaceMismatch", "LabelMismatch", "MissingFamilies",
          "Full", "OnlyAvoidedLeft", "OnlyQuarantinedLeft", "OnlyReservedLeft", "UsedExternally",
          "Held",
        ]), "`Eligible`, or the reason why the pool has no address for the Service."
      ),
    ])

  static let nodeEvaluation: Self = Self(
    "Node evaluation", "The eligibility of one node.",
    [
      ("name", .string, "The name of the node."),
      (
        "reason", .values(["Eligible"] + nodeReasons),
        "`Eligible`, or the reason why the node does not announce the Service."
      ),
    ])

  static let restriction: Self = Self(
    "Restriction", "A limit on the Services that a node announces.",
    [
      ("reason", .values(nodeReasons), "The cause."),
      ("message", .string, "A description of the restriction."),
    ])

  static let session: Self = Self(
    "Session", "A BGP session between a node and a router.", rowKeys: SessionReport.Session.keys,
    [
      ("node", .string, "The name of the node."),
      ("peer", .string, "The name of the BGPPeer."),
      (
        "address", .string, "The address of the router, or the interface on which it is discovered."
      ),
      ("port", .integer, "The TCP port of the router."),
      ("peerASN", .integer, "The ASN of the router, if the BGPPeer specifies a number."),
      ("state", .string, "The state as defined in RFC 4271, such as `Established`."),
      ("since", .string, "The time at which the session entered this state."),
      ("sent", .integer, "The number of advertised prefixes. Unknown with frr-k8s."),
      ("bfd", .values(["up", "down", "init"]), "The state of the BFD session."),
      (
        "detectionTime", .string,
        "The longest time that the router needs to detect a dead node, such as `9s`, or `never`."
      ),
      ("vrf", .string, "The VRF. Empty for the default VRF."),
      ("localASN", .integer, "The ASN of the node."),
      ("error", .object(sessionError), "The last error."),
      ("nextStep", .string, "A suggestion for fixing the error."),
    ])

  static let sessionError: Self = Self(
    "Session error", "The error that closed a session or prevents a new session.",
    [
      ("code", .integer, "The error code of the BGP NOTIFICATION message."),
      ("subcode", .integer, "The error subcode."),
      (
        "reason", .values(["ConnectionRefused", "NoReply"]),
        "Why no TCP connection was established."
      ),
      ("prefixLimit", .integer, "The prefix limit that the session exceeded."),
      ("message", .string, "A description of the error."),
    ])

  static let historyEntry: Self = Self(
    "History entry", "An address move, or a node failure that removed endpoints.",
    rowKeys: MoveHistory.Entry.keys,
    [
      ("time", .string, "The time of the move or failure."),
      ("from", .string, "The previous node."),
      ("to", .string, "The new node."),
      (
        "cause", .values(MoveCause.allCases.map(\.metricLabel) + ["nodeFailure"]),
        "The cause of the move, or `nodeFailure`."
      ),
      ("addresses", .list(.string), "The addresses that moved."),
      (
        "downtimeMilliseconds", .integer,
        "An upper bound on the time during which no node announced the addresses."
      ),
      ("message", .string, "A description of the node failure."),
    ])

  static let addressChange: Self = Self(
    "Address change", "The effect of a plan on one Service.", rowKeys: AssignmentPlan.Change.keys,
    [
      ("namespace", .string, "The namespace of the Service."),
      ("name", .string, "The name of the Service."),
      (
        "change",
        .values(["Loses", "Changes", "NotAnnounced", "NotVerified", "NewlyAnnounced", "Gains"]),
        "Whether the Service loses an address, gets a different address, is no longer announced, may no longer be announced, is announced in a new way, or gains an address."
      ),
      ("before", .list(.string), "The current addresses."),
      ("after", .list(.string), "The addresses after the change."),
      ("poolsBefore", .list(.string), "The current pools."),
      ("poolsAfter", .list(.string), "The pools after the change."),
      ("message", .string, "A description of the cause."),
    ])

  static let drainMove: Self = Self(
    "Drain move", "A Service that leaves a drained node.", rowKeys: DrainPlan.Row.keys,
    [
      ("namespace", .string, "The namespace of the Service."),
      ("name", .string, "The name of the Service."),
      ("addresses", .list(.string), "The addresses that move."),
      ("protocol", .values(["layer2", "bgp"]), "The protocol of the announcement."),
      ("nextNodes", .list(.string), "The nodes that announce the Service afterward."),
      (
        "movesOnCordon", .boolean,
        "Whether the addresses move when the node is cordoned, rather than when it shuts down."
      ),
      (
        "movesOnEviction", .boolean,
        "Whether the node stops announcing as soon as its Pods of the Service are evicted."
      ),
      (
        "followsPod", .boolean,
        "Whether another node takes over only once it runs a Pod of the Service."
      ),
      ("message", .string, "The reason why the next nodes would fail or could not be verified."),
    ])

  static let prunedField: Self = Self(
    "Pruned field", "A stored field that this version does not support.", rowKeys: PrunedField.keys,
    [
      ("kind", .string, "The kind of the resources."),
      ("field", .string, "The path of the field."),
      ("objects", .list(.string), "The resources that set the field."),
    ])

  static let migrationMove: Self = Self(
    "Migration move", "A Service whose layer 2 node would change.",
    [
      ("namespace", .string, "The namespace of the Service."),
      ("name", .string, "The name of the Service."),
      ("currentNode", .string, "The node that announces the Service."),
      ("expectedNode", .string, "The node that would announce the Service."),
      (
        "reason", .string,
        "The reason why no node would announce the Service, such as `IPNotAllowed`."
      ),
    ])

  static let rebalanceMove: Self = Self(
    "Rebalance move", "Addresses that move to another node together.",
    rowKeys: AddressOwners.Move.keys,
    [
      ("services", .list(.string), "The Services that use the addresses."),
      ("addresses", .list(.string), "The addresses."),
      ("from", .string, "The current node."),
      ("to", .string, "The new node."),
    ])
}
