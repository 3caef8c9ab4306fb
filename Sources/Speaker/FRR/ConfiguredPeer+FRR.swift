import ClusterConfiguration
import NetworkAddresses

extension ConfiguredPeer {
  /// The name prefix of the neighbor's route maps in FRR: the address or interface, followed by the VRF.
  var frrIdentifier: String { Self.frrIdentifier(name: frrName, vrf: vrf) }

  static func frrIdentifier(name: String, vrf: String) -> String {
    vrf.isEmpty ? name : "\(name)-\(vrf)"
  }

  /// The name that identifies the peer in FRR's `neighbor` lines.
  var frrName: String {
    switch endpoint {
    case .address(let address): address.description
    case .interface(let name): name
    }
  }

  /// Whether the peer can be more than one hop away. FRR rejects the options for multihop sessions otherwise.
  var allowsMultihop: Bool {
    switch endpoint {
    case .address: true
    case .interface: false
    }
  }

  /// Returns an error if this peer conflicts with one of `others` in the same node's FRR configuration.
  func frrConflict(with others: [ConfiguredPeer]) -> FieldError? {
    for other in others where other.vrf == vrf {
      if other.endpoint == endpoint {
        return FieldError(
          .conflictingPeers, field: "spec.peerAddress",
          "\(other.source) already connects to \(frrName): remove one of the peers"
        )
      }
      if other.myASN != myASN {
        return FieldError(
          .conflictingPeers, field: "spec.myASN",
          "\(myASN) differs from \(other.myASN) in \(other.source), but FRR supports only one ASN per node and VRF: use the same value"
        )
      }
      if let id = routerID, let otherID = other.routerID, id != otherID {
        return FieldError(
          .conflictingPeers, field: "spec.routerID",
          "\(id) differs from \(otherID) in \(other.source), but FRR supports only one router ID per node and VRF: use the same value"
        )
      }
    }
    return nil
  }
}
