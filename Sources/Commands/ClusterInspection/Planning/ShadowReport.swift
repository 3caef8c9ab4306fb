package import Announcement
import ClusterConfiguration
package import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
package import ServiceAssignment

/// The output of `metallb shadow`: how this version's decisions would differ from those of the running MetalLB.
package struct ShadowReport: Sendable {
  /// A Service that another node would announce on layer 2.
  package struct Move: Sendable, Hashable {
    package var service: NamespacedName
    package var node: String
    /// The node that this version would elect, or nil if no node is eligible.
    package var expected: String?
    /// The reason why no node is eligible.
    package var reason: ReasonRow?
  }

  /// The number of Services that have an address from this MetalLB installation.
  package private(set) var services = 0
  /// The number of those Services that exactly one known node announces on layer 2.
  package private(set) var announced = 0
  package private(set) var addresses: [AssignmentPlan.Change] = []
  package private(set) var moves: [Move] = []
  /// The objects that would be rejected, with the reason.
  package private(set) var refused: [String] = []
  /// The most recent moves of Service addresses that were observed on a link.
  private var heard: [(service: NamespacedName, move: HeardMove)] = []
  private var servicesByAddress: [IPAddress: NamespacedName] = [:]

  /// - Parameters:
  ///   - services: All LoadBalancer Services.
  ///   - endpoints: The endpoints of the announced Services.
  package init(
    _ services: [Service], endpoints: [NamespacedName: UsableEndpoints],
    in cluster: ClusterKnowledge
  ) {
    refused = cluster.assessment.problems.map(\.description)
    let plan = AssignmentPlan(
      takingOver: services, by: cluster.assessment,
      loadBalancerClass: cluster.loadBalancerClass ?? "")
    addresses = plan.changes
    let survey = ServiceSurvey(services, in: cluster)
    let owners = Dictionary(grouping: cluster.layer2Statuses.items.inForce) { $0.service }
    for row in survey.rows where !row.addresses.isEmpty {
      self.services += 1
      for address in row.addresses { servicesByAddress[address] = row.name }
      let nodes = Set((owners[row.name] ?? []).compactMap { $0.status?.node ?? $0.node })
      // While an address is moving, two nodes report it.
      guard nodes.count == 1, let node = nodes.first else { continue }
      announced += 1
      var move = Move(service: row.name, node: node)
      do throws(Ineligibility) {
        let standing = try cluster.standing(of: row.service, endpoints[row.name])
        move.expected = standing.order.first
      } catch {
        move.reason = error.row
      }
      if move.expected != node { moves.append(move) }
    }
  }

  package var isDifferent: Bool { !addresses.isEmpty || !moves.isEmpty || !refused.isEmpty }

  /// Records the moves observed on a link that concern Service addresses.
  package mutating func hear(_ moves: [HeardMove]) {
    heard = moves.compactMap { heard in
      servicesByAddress[heard.address].map { ($0, heard) }
    }
  }

  package func text(_ style: TerminalStyle) -> String {
    let kept = services - addresses.count { !$0.before.isEmpty }
    var lines = [
      "\(kept) of \(services.counted("Service")) would keep the same address.",
      "\(announced - moves.count) of \(announced.counted("layer 2 Service")) would stay on the same node.",
    ]
    lines += addresses.map(\.description)
    lines += moves.map { move in
      let what =
        move.expected.map { "would move from \(move.node) to \($0)" }
        ?? "is announced by \(move.node), but would no longer be announced\(move.reason.map { ": \($0.sentence)" } ?? "")"
      return "Service \(move.service) \(what)"
    }
    if !refused.isEmpty {
      lines.append("\(refused.count.counted("object")) would be fully or partially rejected:")
      lines += refused.map { "  \($0)" }
    }
    lines += heard.suffix(20).map { "\($1.time.rfc3339)  Service \($0): \($1)" }
    return lines.map { style.wrapped($0) + "\n" }.joined()
  }

  package var json: JSONValue {
    [
      "services": .integer(Int64(services)), "announced": .integer(Int64(announced)),
      "addresses": addresses.json, "refused": .strings(refused),
      "heard": .array(heard.map { $1.json(of: $0) }),
      "nodes": .array(
        moves.map { move in
          [
            "namespace": .string(move.service.namespace), "name": .string(move.service.name),
            "node": .string(move.node), "expected": move.expected.map { .string($0) } ?? .null,
            "reason": move.reason.map { .string($0.word) } ?? .null,
          ]
        }),
    ]
  }
}

extension Inspector {
  /// Compares this version with the running MetalLB, without writing anything or querying a speaker.
  ///
  /// - Throws: ``InspectionError`` if the user may not read the objects that determine addresses and nodes.
  package func shadow() async throws -> ShadowReport {
    let reader = SourceReader(client: client)
    async let found = reader.loadBalancers()
    var cluster = try await cluster(reader)
    let services = try await found.items
    let announced = Set(cluster.layer2Statuses.items.compactMap(\.service))
    let endpoints = try await reader.endpoints(
      of: services.map(\.namespacedName).filter { announced.contains($0) })
    cluster.note(reader)
    try cluster.require(
      Service.resource, Node.resource, Namespace.resource, EndpointSlice.resource,
      IPAddressPool.resource, L2Advertisement.resource, ServiceL2Status.resource)
    return ShadowReport(services, endpoints: endpoints, in: cluster)
  }
}
