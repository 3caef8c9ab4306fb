import KubernetesAPI
package import MetalLBAPI

extension LegacyPeer {
  /// The hold time of an entry that does not specify one.
  private static let defaultHoldTime = Duration.seconds(90)

  /// Converts the entry to a BGPPeer. The hold time is always set, in whole seconds. The keepalive time is set only if
  /// the entry has one.
  package func bgpPeer(name: String, namespace: String) -> BGPPeer {
    var spec = BGPPeer.Spec(myASN: myASN, peerASN: peerASN, peerAddress: peerAddress)
    spec.sourceAddress = sourceAddress
    spec.peerPort = peerPort == 0 ? nil : peerPort
    spec.holdTime = (holdTime ?? Self.defaultHoldTime).wholeSeconds.goDurationString
    spec.keepaliveTime = keepaliveTime.map(\.wholeSeconds.goDurationString)
    spec.routerID = routerID
    spec.nodeSelectors = nodeSelectors.isEmpty ? nil : nodeSelectors
    spec.password = password
    spec.bfdProfile = bfdProfile
    spec.ebgpMultiHop = ebgpMultiHop ? true : nil
    return BGPPeer(metadata: ObjectMeta(name: name, namespace: namespace), spec: spec)
  }
}

extension Duration {
  fileprivate var wholeSeconds: Duration { .seconds(components.seconds) }
}
