import Announcement
import BGP
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

extension BGPReconciler {
  /// The families that an established session should carry, but does not.
  var uncarriedFamilies: [(peer: String, family: AddressFamily, isNegotiated: Bool)] {
    let configured = peers
    return backend.peers.flatMap { status -> [(String, AddressFamily, Bool)] in
      // The negotiated families are unknown if FRR runs the session.
      guard let negotiated = status.negotiated?.families,
        let peer = configured.first(where: { $0.name == status.name })
      else { return [] }
      let carried = negotiated.subtracting(status.familiesWithoutNextHop)
      return peer.families.filter { !carried.contains($0) }.map {
        (peer.name, $0, negotiated.contains($0))
      }
    }
  }

  /// Returns the routes that an established session does not carry, with one finding for each peer and family.
  ///
  /// - Parameter service: The Service whose routes to check, or nil for all Services.
  func unsentRouteFindings(of service: NamespacedName?) -> [SpeakerResponse.Finding] {
    uncarriedFamilies.compactMap { peer, family, isNegotiated in
      let prefix = core.read { machine in
        let announcements = (service.map { [$0] } ?? machine.bgp.announcedServices)
          .compactMap { machine.bgp[$0]?.announcement }
        return announcements.flatMap { $0.prefixes(for: peer) }
          .filter { $0.family == family }.min { $0.address < $1.address }
      }
      guard let prefix else { return nil }
      let text = "\(options.nodeName) does not send \(prefix) to \(peer)"
      return isNegotiated
        ? .init(
          .peer, .familyNotCarried, "\(text): \(family.missingNextHopMessage)", peer: peer,
          prefix: "\(prefix)", side: .node)
        : .init(
          .peer, .familyNotCarried, "\(text), because the router did not negotiate \(family)",
          nextSteps: ["enable \(family) unicast for this neighbor on the router"],
          peer: peer, prefix: "\(prefix)", side: .router)
    }
  }
}
