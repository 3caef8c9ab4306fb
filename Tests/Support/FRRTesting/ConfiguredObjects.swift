package import BGP
package import ClusterConfiguration
internal import KubernetesAPI
package import MetalLBAPI
internal import NetworkAddresses

package func peer(
  _ name: String, _ address: String = "192.0.2.1",
  _ change: (inout BGPPeer.Spec) -> Void = { _ in }
) -> BGPPeer {
  var spec = BGPPeer.Spec(myASN: 64_512, peerASN: 64_513, peerAddress: address)
  change(&spec)
  return BGPPeer(metadata: ObjectMeta(name: name, namespace: "metallb-system"), spec: spec)
}

package func profile(
  _ name: String, _ change: (inout BFDProfile.Spec) -> Void = { _ in }
) -> BFDProfile {
  var spec = BFDProfile.Spec()
  change(&spec)
  return BFDProfile(metadata: ObjectMeta(name: name, namespace: "metallb-system"), spec: spec)
}

/// Returns a route announcement.
///
/// - Parameters:
///   - prefix: An address or a prefix.
///   - peers: The names of the peers that receive the route. If empty, all peers receive it.
package func route(
  _ prefix: String, _ attributes: AnnouncementAttributes = AnnouncementAttributes(),
  peers: String...
) -> RouteAnnouncement {
  let length = prefix.contains(":") ? 128 : 32
  let text = prefix.contains("/") ? prefix : "\(prefix)/\(length)"
  guard let block = CIDRBlock(text) else { preconditionFailure("\(prefix) is not a valid prefix") }
  return RouteAnnouncement(
    prefix: block, attributes: attributes, peers: peers.isEmpty ? .all : .named(Set(peers)))
}

/// Parses peers as the controller and the speakers do. Throws if any object is invalid.
package func configuredPeers(
  _ peers: [BGPPeer], _ profiles: [BFDProfile] = []
) throws -> [ConfiguredPeer] {
  var assembler = ConfigurationAssembler()
  let assessment = assembler.assemble(ConfigurationSources(bgpPeers: peers, bfdProfiles: profiles))
  if let problem = assessment.problems.first { throw problem.error }
  return assessment.configuration.peers
}
