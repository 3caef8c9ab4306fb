package import Announcement
package import KubernetesAPI
import MetalLBAPI

/// A way to announce an address. The raw values appear in JSON output.
package enum AnnouncementProtocol: String, Sendable, Hashable, CaseIterable {
  case layer2, bgp
}

/// The nodes that announce each Service. All commands get them from here, so they agree, and none counts a dead node.
///
/// ```swift
/// let model = AnnouncementModel(cluster)
/// model[service, endpoints].announcers(.bgp)
/// ```
package struct AnnouncementModel: Sendable {
  package let health: NodeLivenessTable
  let cluster: ClusterSnapshot
  let view: ClusterView
  let layer2Statuses: [NamespacedName?: [ServiceL2Status]]
  let bgpStatuses: [NamespacedName?: [ServiceBGPStatus]]
  let downPeersByNode: [String: Set<String>]
  let peers: PeerSelection

  /// Indexes all status objects and sessions, which takes linear time. Create one model for a snapshot, and pass it on.
  package init(_ cluster: ClusterSnapshot) {
    self.cluster = cluster
    health = cluster.nodeHealth
    view = cluster.view
    let layer2 = cluster.layer2Statuses.items.filter { $0.metadata.deletionTimestamp == nil }
    layer2Statuses = Dictionary(grouping: layer2.effective, by: \.service)
    let bgp = cluster.bgpStatuses.items.filter { $0.metadata.deletionTimestamp == nil }
    bgpStatuses = Dictionary(grouping: bgp) { object in
      guard let name = object.status?.serviceName, let namespace = object.status?.serviceNamespace
      else { return object.service }
      return NamespacedName(namespace: namespace, name: name)
    }
    let sessions = SessionReport(cluster)
    downPeersByNode = sessions.downPeersByNode
    peers = sessions.selection
  }

  /// The announcement of a Service. Pass nil for endpoints that were not read.
  package subscript(service: Service, endpoints: UsableEndpoints?) -> ServiceModel {
    ServiceModel(
      model: self, service: service,
      endpoints: cluster.canRead(EndpointSlice.resource) ? endpoints : nil)
  }

  /// The announcement of a Service whose objects were read.
  package subscript(objects: ServiceObjects) -> ServiceModel {
    self[objects.service, objects.usableEndpoints]
  }

  /// The owners of each Service that has a ServiceL2Status.
  package var reportedLayer2Owners: [NamespacedName: Layer2Owners] {
    Dictionary(
      uniqueKeysWithValues: layer2Statuses.keys.compactMap(\.self).map {
        ($0, reportedOwners(of: $0))
      })
  }

  func reportedOwners(of service: NamespacedName) -> Layer2Owners {
    let statuses = layer2Statuses[service, default: []]
    var owners = owners(from: statuses.filter { $0.health(in: health).canAnnounce(.layer2) })
    owners.unconfirmedNodes = statuses.compactMap(\.reportingNode).filter {
      health[$0] == .unconfirmed
    }.sorted()
    return owners
  }

  private func owners(from statuses: [ServiceL2Status]) -> Layer2Owners {
    var sorted =
      statuses
      .sorted {
        ($0.metadata.creationMicroseconds, $0.metadata.name) < (
          $1.metadata.creationMicroseconds, $1.metadata.name
        )
      }
    var owners = Layer2Owners(evidence: .status, nodes: [])
    if sorted.hasConflictingOwners {
      let age = sorted.last?.metadata.creationTimestamp.map { cluster.now.duration(since: $0) }
      // Use the absolute value of the age, because the local clock may be behind the API server's.
      owners.isTakeoverInProgress =
        age.map { max($0, .zero - $0) < Layer2Owners.convergenceTime } ?? false
      owners.isContested = !owners.isTakeoverInProgress
      if owners.isTakeoverInProgress { sorted.reverse() }
    }
    owners.usesBalancedOwnership = sorted.contains { $0.status?.extensions?.addresses != nil }
    for status in sorted {
      guard let node = status.reportingNode,
        !owners.nodes.contains(where: { $0.name == node })
      else { continue }
      if owners.nodes.isEmpty { owners.previousOwner = status.status?.extensions?.previous }
      owners.nodes.append(.init(name: node, since: status.metadata.creationTimestamp))
      owners.interfaces += (status.status?.interfaces ?? []).compactMap(\.name)
      owners.conflicts += status.status?.extensions?.conflicts ?? []
    }
    return owners
  }

}

extension ClusterSnapshot {
  /// Returns whether the cluster serves the protocol's status objects, and they could be read.
  package func hasStatusObjects(for announcementProtocol: AnnouncementProtocol) -> Bool {
    switch announcementProtocol {
    case .layer2: layer2Statuses.value != nil
    case .bgp: bgpStatuses.value != nil
    }
  }

  /// Whether some announcers have to be inferred, which requires the endpoints of all Services.
  package var infersAnnouncers: Bool { !AnnouncementProtocol.allCases.allSatisfy(hasStatusObjects) }
}

extension ServiceL2Status {
  func health(in table: NodeLivenessTable) -> NodeLiveness {
    reportingNode.map { table[$0] } ?? .down
  }
}
