import Announcement
import BGP
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

extension BGPReconciler {
  /// Returns the routes that an established session does not carry, with one finding for each peer and family.
  ///
  /// - Parameter service: The Service whose routes to check, or nil for all Services.
  func unsentRouteFindings(of service: NamespacedName?) -> [SpeakerResponse.Finding] {
    let configured = peers
    return backend.peers.flatMap { status -> [SpeakerResponse.Finding] in
      // The negotiated families are unknown if FRR runs the session.
      guard let negotiated = status.negotiated?.families,
        let peer = configured.first(where: { $0.name == status.name })
      else { return [] }
      let carried = negotiated.subtracting(status.familiesWithoutNextHop)
      return peer.families.filter { !carried.contains($0) }.compactMap { family in
        let prefix = core.read { machine in
          let announcements = (service.map { [$0] } ?? machine.bgp.announcedServices)
            .compactMap { machine.bgp[$0]?.announcement }
          return announcements.flatMap { $0.prefixes(for: peer.name) }
            .filter { $0.family == family }.min { $0.address < $1.address }
        }
        guard let prefix else { return nil }
        let text = "\(options.nodeName) does not send \(prefix) to \(peer.name)"
        return negotiated.contains(family)
          ? .init(
            .peer, .familyNotCarried, "\(text): \(family.missingNextHopMessage)", peer: peer.name,
            prefix: "\(prefix)", side: .node)
          : .init(
            .peer, .familyNotCarried, "\(text), because the router did not negotiate \(family)",
            nextSteps: ["enable \(family) unicast for this neighbor on the router"],
            peer: peer.name, prefix: "\(prefix)", side: .router
          )
      }
    }
  }
}
