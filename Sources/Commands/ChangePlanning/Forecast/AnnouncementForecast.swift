import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI

/// Predicts whether the announcements of Services survive a change of the cluster. Both `plan` and `plan --drain` use it.
///
/// The speakers' own rules choose the nodes before and after the change. What stays the same needs no evidence. Anything
/// else must be confirmed: a new owner by its speaker and its interfaces, and a BGP route by an established session.
///
/// The nodes and routes are evaluated once for all Services that have the same constraints.
final class AnnouncementForecast {
  /// The cluster before or after the change.
  struct Side {
    var cluster: ClusterSnapshot
    var view: ClusterView
    /// The names of the Secrets whose BGP password may differ from the one in use.
    var changedSecrets: Set<String> = []
    /// The Services that differ from the stored ones.
    var changedServices: [NamespacedName: Service] = [:]
  }

  /// The effect of the change on one protocol of one Service.
  enum Outcome: Hashable {
    /// The protocol is not in use, or does not work, both before and after the change.
    case unused
    case safe
    /// The protocol works before the change, and no advertisement selects the Service afterward.
    case ended
    /// The effect cannot be predicted, for the given reason.
    case unverified(String)
    /// The announcement would fail, for the given reason.
    case broken(String)
  }

  let before: Side
  let after: Side
  let readiness: NodeReadiness
  let model: AnnouncementModel
  let sessions: SessionIndex
  var candidates: (before: CandidateCache, after: CandidateCache) = ([:], [:])
  /// The comparisons so far, keyed by the constraints before and after the change.
  var routeChanges: [[BGPConstraints?]: RouteChange] = [:]
  private let endpoints: [NamespacedName: UsableEndpoints]

  /// - Parameter endpoints: The endpoints of the Services whose `externalTrafficPolicy` is `Local`.
  init(
    from before: Side, to after: Side, endpoints: [NamespacedName: UsableEndpoints],
    readiness: NodeReadiness
  ) {
    self.before = before
    self.after = after
    self.endpoints = endpoints
    self.readiness = readiness
    model = AnnouncementModel(before.cluster)
    sessions = SessionIndex(before: before, after: after)
  }

  /// Returns nil for a Service without endpoints, so that it is checked as if its Pods could run on any node.
  func endpoints(of service: Service) -> UsableEndpoints? {
    endpoints[service.namespacedName].flatMap { $0.hasAny ? $0 : nil }
  }

  /// Returns a Service as the speakers of one side see it.
  func snapshot(of service: Service, in side: Side) -> ServiceSnapshot {
    let service = side.changedServices[service.namespacedName] ?? service
    return side.cluster.snapshot(of: service, endpoints: endpoints(of: service))
  }

  /// Returns whether a node that receives a Service's traffic for the first time can forward it.
  func outcome(ofMovingTo node: String) -> Outcome {
    switch readiness[node] {
    case .confirmed: .safe
    case .unconfirmed(let reason): .unverified("\(node) would take over, but \(reason)")
    case .faulty(let fault): .broken("\(node) would take over, but \(fault)")
    }
  }

  /// Returns a text such as `node-1 and node-2: the node is not ready`.
  static func text(of reasons: [String: ReasonDescriptor]) -> String {
    let groups = reasons.sorted { $0.key < $1.key }.groups { $0.value.message }
    return groups.prefix(3).map { "\($0.members.map(\.key).formattedList(limit: 3)): \($0.cause)" }
      .joined(separator: "; ")
  }
}

extension AnnouncementForecast.Outcome {
  var isBroken: Bool { severity == Self.broken("").severity }

  fileprivate var severity: Int {
    switch self {
    case .unused: 0
    case .safe: 1
    case .ended: 2
    case .unverified: 3
    case .broken: 4
    }
  }
}

extension [AnnouncementForecast.Outcome] {
  /// The first of the most severe outcomes.
  var worst: AnnouncementForecast.Outcome { self.max { $0.severity < $1.severity } ?? .safe }

  /// The first of the least severe outcomes.
  var best: AnnouncementForecast.Outcome? { self.min { $0.severity < $1.severity } }
}
