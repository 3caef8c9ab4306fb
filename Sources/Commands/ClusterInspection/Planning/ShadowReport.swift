package import Announcement
import ClusterConfiguration
package import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
package import ServiceAssignment

/// The output of `metallb shadow`: what this version would do otherwise than the MetalLB that runs.
package struct ShadowReport: Sendable {
  /// A Service that another node would announce on layer 2.
  package struct Move: Sendable, Hashable {
    package var service: NamespacedName
    package var node: String
    /// Nil if no node may announce it by this version's rules.
    package var expected: String?
    /// Why no node may.
    package var reason: ReasonRow?
  }

  /// The number of Services with an address of this MetalLB.
  package private(set) var services = 0
  /// The number of those that one known node announces on layer 2.
  package private(set) var announced = 0
  package private(set) var addresses: [AssignmentPlan.Change] = []
  package private(set) var moves: [Move] = []
  /// Objects that would be refused, with the reason.
  package private(set) var refused: [String] = []
  /// The latest moves of addresses of Services that were heard on a link.
  private var heard: [(service: NamespacedName, move: HeardMove)] = []
  private var servicesByAddress: [IPAddress: NamespacedName] = [:]

  /// - Parameters:
  ///   - services: all load balancer Services.
  ///   - endpoints: of the announced ones.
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
      // While an address moves, two nodes name it.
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

  /// Adds what was heard on a link of addresses of Services.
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
  /// Compares without writing anything, and without asking a speaker.
  ///
  /// - Throws: ``InspectionError`` when this user may not read what decides about addresses and nodes.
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
