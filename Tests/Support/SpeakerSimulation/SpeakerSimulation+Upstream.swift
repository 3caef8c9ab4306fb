import Announcement
import KubernetesAPI
import Layer2
import NetworkAddresses

/// Models upstream's speaker.
///
/// It uses the same memberlist protocol, but publishes no metadata, probes nothing, and retries lost peers once a
/// minute. It elects owners among the members, repeats its announcements whenever the members change, and ignores the
/// frames of other hosts. It stops answering on SIGTERM, and does not use BGP graceful restart.
extension SpeakerSimulation {
  static let upstreamRejoinInterval = Duration.seconds(60)

  /// Updates the announcements of a node if it runs upstream's speaker.
  mutating func reconcileUpstream(at index: Int, repeatsAnnouncements: Bool) {
    guard speakers[index].core == nil, speakers[index].hasStarted,
      let objects = speakers[index].objects
    else { return }
    let eligible = speakers.indices.filter { node in
      let status = speakers[index].members[speakers[node].name]?.status
      return (node == index || status == .alive || status == .suspected)
        && !objects.nodes[node].isNetworkUnavailable
        && (!hasLocalTrafficPolicy || objects.nodes[node].isReady)
    }
    let old = speakers[index].upstreamAddresses
    var new: Set<IPAddress> = []
    for (key, service) in objects.services.sorted(by: { $0.key < $1.key }) {
      let isAnnounced = service.hasEndpoint && eligible.contains(index)
      if usesBGP {
        router.setRoute(isAnnounced ? .preferred : nil, to: key, through: index)
      } else if isAnnounced, leader(of: service.address, among: eligible) == index {
        new.insert(service.address)
      }
      if old.contains(service.address) != new.contains(service.address) {
        schedule(.writeStatus(key), at: index)
      }
    }
    speakers[index].upstreamAddresses = new
    let isRepeated = repeatsAnnouncements && eligible != speakers[index].upstreamCandidates
    speakers[index].upstreamCandidates = eligible
    for address in isRepeated ? old : old.subtracting(new) {
      speakers[index].responder.withdraw(address)
    }
    for address in new.sorted() where isRepeated || !old.contains(address) {
      speakers[index].responder.announce(address, on: .all, options: AddressOptions(), now: now)
      if !old.contains(address) { moves.append(Move(time: now, address: address, node: index)) }
    }
  }
}
