import NetworkAddresses

extension ConfiguredPeer {
  /// Rejects the settings that a backend cannot run. A single such setting would make FRR or frr-k8s reject the node's
  /// whole configuration. ``PeerConflictChecker`` has the rules that involve several peers.
  func checkSupport(by backend: ConfigurationSources.Backend) throws(FieldError) {
    guard backend.usesFRR else { return }
    if password?.text.utf8.contains(UInt8(ascii: " ")) == true {
      throw FieldError(
        .invalidPassword, field: passwordSecret == nil ? "spec.password" : "spec.passwordSecret",
        "the password contains a space, which FRR does not allow: use the native backend, or choose a different password and set it on the router as well"
      )
    }
    try checkLocalASNForFRR()
    if let name = bfdProfile?.name, name.utf8.count > 63 || !name.isSingleToken {
      throw FieldError(
        .invalidBFDProfile, field: "spec.bfdProfile",
        "FRR does not accept the profile name \"\(name)\": use at most 63 characters and no spaces"
      )
    }
    if backend == .frrK8s, port > 16_384 {
      throw FieldError(
        .invalidPeerAddress, field: "spec.peerPort",
        "frr-k8s does not support port \(port): configure the router to listen on a port no higher than 16384"
      )
    }
  }

  private func checkLocalASNForFRR() throws(FieldError) {
    guard let localASN, localASN != myASN else { return }
    if isInternal {
      throw FieldError(
        .invalidASN, field: "spec.localASN",
        "the peer is in the local AS, but FRR supports localASN only for eBGP sessions: remove localASN"
      )
    }
    if peerASN == .number(localASN) {
      throw FieldError(
        .invalidASN, field: "spec.localASN",
        "FRR does not allow localASN \(localASN) because it is the peer's ASN: use a different value, or remove localASN"
      )
    }
  }
}

extension String {
  /// Whether FRR parses the string as a single token. A token is nonempty and has no spaces or control characters.
  fileprivate var isSingleToken: Bool { !isEmpty && utf8.allSatisfy { $0 > 0x20 && $0 != 0x7F } }
}
