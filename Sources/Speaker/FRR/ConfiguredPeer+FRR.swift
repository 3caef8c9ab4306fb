import ClusterConfiguration
import NetworkAddresses

extension ConfiguredPeer {
  /// The name prefix of the neighbor's route maps in FRR: the address or interface, followed by the VRF.
  var frrIdentifier: String { vrf.isEmpty ? frrName : "\(frrName)-\(vrf)" }

  /// The name that identifies the peer in FRR's `neighbor` lines.
  var frrName: String {
    switch endpoint {
    case .address(let address): address.description
    case .interface(let name): name
    }
  }

  var isInternal: Bool {
    switch peerASN {
    case .internal: true
    case .external: false
    case .number(let number): number == myASN
    }
  }

  /// An error if the peer has a setting that other backends support but FRR does not, or nil otherwise. Such a
  /// setting would make FRR reject the whole configuration file or misinterpret a line.
  var frrError: FieldError? { localASNError ?? bfdProfileError }

  private var localASNError: FieldError? {
    guard let localASN, localASN != myASN else { return nil }
    if isInternal {
      return FieldError(
        .invalidASN, field: "spec.localASN",
        "the peer is in the local AS, but FRR supports localASN only for eBGP sessions: remove localASN"
      )
    }
    guard peerASN == .number(localASN) else { return nil }
    return FieldError(
      .invalidASN, field: "spec.localASN",
      "FRR does not allow localASN \(localASN) because it is the peer's ASN: use a different value, or remove localASN"
    )
  }

  private var bfdProfileError: FieldError? {
    guard let name = bfdProfile?.name, name.utf8.count > 63 || !name.isSingleToken else {
      return nil
    }
    return FieldError(
      .invalidBFDProfile, field: "spec.bfdProfile",
      "FRR does not accept the profile name \"\(name)\": use at most 63 characters and no spaces"
    )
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

extension String {
  /// Whether FRR parses the string as a single token. A token is nonempty and has no spaces or control characters.
  fileprivate var isSingleToken: Bool { !isEmpty && utf8.allSatisfy { $0 > 0x20 && $0 != 0x7F } }
}
