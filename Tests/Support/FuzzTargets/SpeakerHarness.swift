import Announcement
import BGP
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// The layer 2, BGP and connection handover decisions of the speaker on `node1`.
struct SpeakerHarness: Sendable {
  static let example = SpeakerHarness(ClusterObjects(ClusterObjects.example))

  /// The routes of the last ``reconcile(members:absent:after:)``.
  private(set) var routes: [RouteAnnouncement] = []
  private let nodes: [String: NodeInfo]
  private let nodeAddresses: NodeAddresses
  private let snapshots: [ServiceSnapshot]
  private var ownership = Layer2Ownership(policy: Layer2Policy(node: "node1"))
  private var cache = PeerMetadataCache()
  private var handoverPeers = HandoverPeers()
  private var now = ContinuousClock.now

  init(_ objects: ClusterObjects) {
    nodes = Dictionary(objects.nodes.map { ($0.metadata.name, NodeInfo($0)) }) { first, _ in first }
    nodeAddresses = NodeAddresses(objects.nodes)
    snapshots = objects.services.map { service in
      ServiceSnapshot(
        service.namespacedName, ServiceInfo(service), endpoints: UsableEndpoints(objects.slices),
        configuration: objects.assessment.configuration)
    }
    for (service, statuses) in Dictionary(grouping: objects.statuses, by: \.service) {
      guard let service else { continue }
      _ = ownership.setRecords(statuses.compactMap { AddressOwners.Record($0) }, for: service)
    }
    ownership.finishInitialSync()
  }

  /// Makes all decisions for a gossip membership. Returns whether the speaker announces anything in layer 2.
  mutating func reconcile(
    members: [String: [UInt8]], absent: Set<String> = [], after delay: Duration = .zero
  ) -> Bool {
    now += delay
    cache.update(members, nodes: Set(nodes.keys), absentMembers: absent)
    _ = cache.peers(of: "node1", nodes: nodes.mapValues(\.addresses))
    var view = ClusterView(nodes: nodes, metadata: members, cache: cache, absentMembers: absent)
    view.nodeAddresses = nodeAddresses
    let interfaces = LocalInterfaces(["eth0": .usable([.ipv4, .ipv6])])
    // The first pass records the Services, and the second pass acts on their owners.
    for _ in 0..<2 {
      for snapshot in snapshots {
        _ = ownership.reconcile(snapshot, cluster: view, interfaces: interfaces, now: now)
        _ = ownership.desiredStatus(of: snapshot.key, exists: true, now: now)
      }
      _ = ownership.assignOwners(view)
    }
    _ = ownership.owners.rebalancingMoves(view, policy: ownership.policy)
    routes = snapshots.flatMap { snapshot -> [RouteAnnouncement] in
      switch BGPAnnouncementPolicy(node: "node1").decide(snapshot, cluster: view) {
      case .announce(let announcement), .drain(let announcement, _): announcement.routes
      case .withhold: []
      }
    }
    let statuses = members.compactMapValues { SpeakerMetadata(decoding: $0)?.handover }
    handoverPeers.update(members: statuses, absentMembers: absent, now: now)
    let planner = HandoverPlanner(
      localNode: "node1", localLinks: statuses["node1"]?.links ?? [],
      held: AddressBitmap(ownership.announcedAddresses), peers: handoverPeers)
    _ = planner.policies(for: snapshots.flatMap { $0.info?.addresses ?? [] })
    return !ownership.announcedAddresses.isEmpty
  }
}
