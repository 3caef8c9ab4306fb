import Announcement
import BGP
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import NodeRules

/// The state machine of the speaker on `node1`, on a network where every probe succeeds.
struct SpeakerHarness: Sendable {
  static let example = SpeakerHarness(ClusterObjects(ClusterObjects.example))

  private var machine: SpeakerStateMachine
  private var routesByService: [NamespacedName: [RouteAnnouncement]] = [:]
  private var handoverPeers = HandoverPeers()
  private var now = ContinuousClock.now

  init(_ objects: ClusterObjects) {
    var settings = SpeakerStateMachine.Settings(policy: Layer2Policy(node: "node1"))
    settings.usesGracefulRestart = true
    machine = SpeakerStateMachine(settings)
    let metadata = SpeakerMetadata.example(host: 1)
    var interfaces = LocalInterfaces(["eth0": .usable([.ipv4, .ipv6])])
    interfaces.published = metadata.interfaces
    handle(.configuration(objects.assessment.configuration))
    handle(.nodes(objects.nodes))
    handle(.interfaces(interfaces))
    handle(.handoverStatus(metadata.handover))
    for service in objects.services {
      handle(
        .service(service.namespacedName, ServiceInfo(service), UsableEndpoints(objects.slices)))
    }
    for case (let service?, let statuses) in Dictionary(grouping: objects.statuses, by: \.service) {
      handle(.statuses(service, statuses, writer: nil))
    }
    handle(.members([:]))
    handle(.start)
  }

  /// The routes that the speaker announces.
  var routes: [RouteAnnouncement] { routesByService.sorted { $0.key < $1.key }.flatMap(\.value) }

  /// Changes a speaker's state in gossip. Returns whether this speaker then announces anything in layer 2.
  mutating func setMember(_ name: String, to member: GossipMember, after delay: Duration = .zero)
    -> Bool
  {
    now += delay
    handle(.members([name: member]))
    // Let the speaker assign owners to the addresses.
    now += .milliseconds(100)
    handle(.timer)

    let (layer2, cluster) = (machine.layer2, machine.cluster)
    _ = layer2.owners.rebalancingMoves(cluster, policy: layer2.policy)
    handoverPeers.update(cluster.nodes, now: now)
    let planner = HandoverPlanner(
      localNode: "node1", localLinks: cluster.nodes["node1"]?.metadata?.handover?.links ?? [],
      held: AddressBitmap(layer2.announcedAddresses), peers: handoverPeers)
    _ = planner.policies(
      for: machine.serviceNames.flatMap { machine.snapshot(of: $0).info?.addresses ?? [] })
    return !layer2.announcedAddresses.isEmpty
  }

  private mutating func handle(_ input: SpeakerStateMachine.Input) {
    for effect in machine.handle(input, now: now) {
      switch effect {
      case .bgpChanged(let service, let change): routesByService[service] = change.routes
      case .updateStatus(let service):
        _ = machine.layer2.desiredStatus(of: service, exists: true, now: now)
      case .probe(let probe): handle(.probeResult(probe, .success))
      default: break
      }
    }
  }
}
