package import Announcement
package import KubernetesAPI
package import KubernetesClient
import MetalLBAPI
import NetworkAddresses

/// The moves that `metallb rebalance` makes to distribute addresses evenly across nodes.
///
/// Only addresses with Balanced placement are moved. Other addresses use hash-based ownership, as in upstream
/// MetalLB.
package struct RebalancePlan: Sendable {
  package private(set) var moves: [AddressOwners.Move] = []
  /// The number of Services that use Balanced placement.
  package private(set) var balancedServiceCount = 0
  /// Whether the plan is based on a speaker's view of the nodes.
  package let isVerified: Bool
  /// The annotations that request the moves, keyed by the name of the current owner's status object.
  private var requestsByStatusName: [String: String] = [:]

  /// - Parameters:
  ///   - services: All LoadBalancer Services.
  ///   - endpoints: The endpoints, keyed by Service. Omits Services whose endpoints are not known.
  package init(
    services: [Service], endpoints: [NamespacedName: UsableEndpoints],
    in cluster: ClusterSnapshot
  ) {
    isVerified = cluster.reportedNodes != nil
    let owners = cluster.recordedOwners(of: services, endpoints: endpoints, in: cluster.view)
    balancedServiceCount = services.count { owners.recordsOwners(for: $0.namespacedName) }
    moves = owners.rebalancingMoves(cluster.view, policy: cluster.layer2Policy)
    var successorsByStatusName: [String: [IPAddress: String]] = [:]
    for move in moves {
      guard let address = move.addresses.first else { continue }
      let objects = cluster.layer2Statuses.items.filter { object in
        object.status?.node == move.from
          && move.services.contains { object.service == $0 }
      }
      for object in objects {
        successorsByStatusName[object.metadata.name, default: [:]][address] = move.to
      }
    }
    for object in cluster.layer2Statuses.items {
      guard let successors = successorsByStatusName[object.metadata.name] else { continue }
      requestsByStatusName[object.metadata.name] = AddressOwners.Record(object)?.annotationValue(
        successors: successors)
    }
  }

  /// Returns the net change in the number of addresses that a node owns.
  func netAddressChange(for node: String) -> Int {
    moves.reduce(0) { sum, move in
      let count = move.addresses.count
      return sum + (move.to == node ? count : 0) - (move.from == node ? count : 0)
    }
  }

  /// Requests that the owners transfer the addresses. An owner keeps responding for an address until it sees the next
  /// owner's announcement on the link.
  ///
  /// - Parameter namespace: MetalLB's namespace.
  package func execute(using client: APIClient, namespace: String) async throws {
    for (name, text) in requestsByStatusName.sorted(by: { $0.key < $1.key }) {
      do {
        _ = try await client.patch(
          ServiceL2Status.self, name, namespace: namespace,
          .merge([
            "metadata": ["annotations": [AddressOwners.Record.successorAnnotation: .string(text)]]
          ]))
      } catch let error as KubernetesError where error.isNotFound {
        // Another node already owns the addresses.
        continue
      }
    }
  }

  package func text(_ style: TerminalStyle) -> String {
    guard balancedServiceCount > 0 else {
      return style.paragraph(
        "No Services use Balanced placement. To enable it, set spec.extensions.placement to Balanced in an L2Advertisement."
      )
    }
    guard !moves.isEmpty else { return "Addresses are already evenly distributed.\n" }
    return TextTable(moves).text(style) + (isVerified ? "" : style.unverifiedPlanNote)
  }

  package var json: JSONValue { ["moves": moves.json, "verified": .bool(isVerified)] }
}

extension AddressOwners.Move: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "NAMESPACE") { .list(Set($0.services.map(\.namespace)).sorted()) },
    .init(column: "SERVICE") { .list($0.services.map(\.name)) },
    .init(key: "services") { .list($0.services) },
    .init(column: "ADDRESS", key: "addresses") { .list($0.addresses) },
    .init(column: "FROM", key: "from") { .text($0.from) },
    .init(column: "TO", key: "to") { .text($0.to) },
  ]
}
