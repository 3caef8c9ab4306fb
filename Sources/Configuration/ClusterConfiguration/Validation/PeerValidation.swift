import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI
import NetworkAddresses

extension ConfiguredPeer {
  /// The objects that a peer may refer to, and the backend that runs its sessions.
  struct References {
    var profiles: [String: ConfiguredBFDProfile]
    /// The Secrets by name, or nil if passwords are not read.
    var secrets: [String: Secret]?
    var backend: ConfigurationSources.Backend
  }

  /// Validates a peer without considering other peers, and resolves its references.
  /// - Throws: The error of the first rule that fails.
  init(_ peer: BGPPeer, _ references: References) throws(FieldError) {
    let spec = peer.spec
    name = peer.metadata.name
    source = ConfigurationObject(peer)
    guard spec.myASN > 0 else {
      throw FieldError(
        .invalidASN, field: "spec.myASN", "the local ASN is required: set it to 1 or higher")
    }
    myASN = spec.myASN
    peerASN = try Self.peerASN(of: spec)
    if peerASN == .number(spec.myASN), spec.ebgpMultiHop == true {
      throw FieldError(
        .invalidASN, field: "spec.ebgpMultiHop",
        "ebgpMultiHop applies only to eBGP sessions, but the peer is in the local AS: remove ebgpMultiHop"
      )
    }
    localASN = spec.localASN == 0 ? nil : spec.localASN
    endpoint = try Self.endpoint(of: spec)
    vrf = spec.vrf ?? ""
    port = spec.peerPort.flatMap { $0 == 0 ? nil : $0 } ?? 179
    if let text = spec.routerID, !text.isEmpty {
      guard case .v4(let id)? = IPAddress(text)?.unmapped else {
        throw FieldError(
          .invalidRouterID, field: "spec.routerID",
          "invalid router ID \"\(text)\": must be an IPv4 address\(text.strayCharacterHint)")
      }
      routerID = id
    }
    if let text = spec.sourceAddress, !text.isEmpty {
      guard let address = IPAddress(text) else {
        throw FieldError(
          .invalidPeerAddress, field: "spec.sourceAddress",
          "invalid source address \"\(text)\": must be an IP address\(text.strayCharacterHint)")
      }
      sourceAddress = address.unmapped
    }
    timers = try Timers(spec)
    nodeSelectors = spec.nodeSelectors ?? []
    try SelectorValidation.check(nodeSelectors, field: "spec.nodeSelectors")
    (password, passwordSecret) = try Self.password(for: spec, secrets: references.secrets)
    if password == nil, references.secrets != nil {
      (emptyPasswordSecret, passwordSecret) = (passwordSecret, nil)
    }
    if let name = spec.bfdProfile, !name.isEmpty {
      guard let profile = references.profiles[name] else {
        throw FieldError(
          .unknownBFDProfile, field: "spec.bfdProfile",
          "BFDProfile \"\(name)\" does not exist: correct the name, or create the profile")
      }
      bfdProfile = profile
    }
    gracefulRestart = spec.enableGracefulRestart
    if gracefulRestart == true { gracefulRestartTime = Self.requestedGracefulRestartTime }
    if let text = spec.extensions?.gracefulRestartTime {
      guard let seconds = Duration(goDuration: text)?.components.seconds, 1...4095 ~= seconds else {
        throw FieldError(
          .invalidTimer, field: "spec.extensions.gracefulRestartTime",
          "the restart time must be a duration from 1s to 4095s, got \"\(text)\"")
      }
      gracefulRestartTime = .seconds(seconds)
    }
    ebgpMultiHop = spec.ebgpMultiHop ?? false
    dualStackAddressFamily = spec.dualStackAddressFamily ?? false
    ttlSecurityHops = try Self.ttlSecurityHops(of: spec)
    acceptsConnections = spec.extensions?.connectionMode == .activeAndPassive
    try checkInterfaceVRFAndSourceAddress()
    isReturnPath = spec.extensions?.returnPath == .peer
    if isReturnPath { try checkReturnPath() }
    try checkSupport(by: references.backend)
  }

  /// Validates an entry of the legacy ConfigMap, using the legacy default timers.
  init(
    _ peer: LegacyPeer, name: String, source: ConfigurationObject, _ references: References
  ) throws(FieldError) {
    do {
      try self.init(peer.bgpPeer(name: name, namespace: ""), references)
    } catch {
      throw FieldError(error.reason, field: error.field.legacyKeyPath, error.message)
    }
    self.source = source
  }

  private static func peerASN(of spec: BGPPeer.Spec) throws(FieldError) -> PeerASN {
    let number = spec.peerASN ?? 0
    switch spec.dynamicASN ?? "" {
    case "":
      guard number > 0 else {
        throw FieldError(
          .invalidASN, field: "spec.peerASN",
          "the peer's ASN is required: set peerASN or dynamicASN")
      }
      return .number(number)
    case let value where number > 0:
      throw FieldError(
        .invalidASN, field: "spec.dynamicASN",
        "peerASN \(number) and dynamicASN \"\(value)\" are mutually exclusive: remove one of them")
    case "internal": return .internal
    case "external": return .external
    case let value:
      throw FieldError(
        .invalidASN, field: "spec.dynamicASN",
        "unsupported value \"\(value)\": must be 'internal' or 'external'")
    }
  }

  private static func endpoint(of spec: BGPPeer.Spec) throws(FieldError) -> Endpoint {
    switch (spec.peerAddress ?? "", spec.interface ?? "") {
    case ("", ""):
      throw FieldError(
        .invalidPeerAddress, field: "spec.peerAddress",
        "invalid BGPPeer address: no address is specified: set peerAddress, or set the interface field for an unnumbered session"
      )
    case ("", let interface): return .interface(interface)
    case (let text, ""):
      guard let address = IPAddress(text) else {
        throw FieldError(
          .invalidPeerAddress, field: "spec.peerAddress",
          "invalid BGPPeer address \"\(text)\": must be an IP address, not a hostname\(text.strayCharacterHint)"
        )
      }
      // An IPv4-mapped IPv6 address identifies the same router as the plain IPv4 address.
      return .address(address.unmapped)
    case (_, _):
      throw FieldError(
        .invalidPeerAddress, field: "spec.interface",
        "invalid BGPPeer address: peerAddress and interface are mutually exclusive: remove one of them"
      )
    }
  }

  /// Rejects names and addresses that no backend supports and that FRR would misinterpret in its configuration.
  private func checkInterfaceVRFAndSourceAddress() throws(FieldError) {
    if case .interface(let name) = endpoint, !name.isInterfaceName {
      throw FieldError(
        .invalidPeerAddress, field: "spec.interface",
        "\"\(name)\" is not a valid interface name: use a name from the output of 'ip link'")
    }
    if !vrf.isEmpty, !vrf.isInterfaceName {
      throw FieldError(
        .invalidPeerAddress, field: "spec.vrf",
        "\"\(vrf)\" is not a valid VRF name: use a name from the output of 'ip link'")
    }
    if case .address(let address) = endpoint, let sourceAddress,
      sourceAddress.family != address.family
    {
      throw FieldError(
        .invalidPeerAddress, field: "spec.sourceAddress",
        "source address \(sourceAddress) and peer address \(address) are in different IP families: use addresses of the same family"
      )
    }
  }

  /// Rejects peers whose address cannot serve as the next hop for everything that is advertised to them.
  private func checkReturnPath() throws(FieldError) {
    let conflict: String
    if case .interface = endpoint {
      conflict = "interface: set peerAddress instead"
    } else if ebgpMultiHop {
      conflict = "ebgpMultiHop: use a directly connected peer"
    } else if !vrf.isEmpty {
      conflict = "vrf: add the routes to the VRF's table instead"
    } else if dualStackAddressFamily {
      conflict = "dualStackAddressFamily: create one BGPPeer for each IP family"
    } else {
      return
    }
    throw FieldError(
      .invalidExtension, field: Self.returnPathField,
      "the field cannot be combined with \(conflict)")
  }

  private static func ttlSecurityHops(of spec: BGPPeer.Spec) throws(FieldError) -> Int? {
    guard let hops = spec.extensions?.ttlSecurityHops else { return nil }
    let field = "spec.extensions.ttlSecurityHops"
    try checkRange(hops, 1...254, .invalidExtension, field: field)
    guard hops > 1 || spec.ebgpMultiHop != true else {
      throw FieldError(
        .invalidExtension, field: field,
        "a value of 1 requires a directly connected peer, which conflicts with ebgpMultiHop: use at least 2, or remove ebgpMultiHop"
      )
    }
    return hops
  }

  private static func password(
    for spec: BGPPeer.Spec, secrets: [String: Secret]?
  ) throws(FieldError) -> (BGPPassword?, String?) {
    let inline = try BGPPassword(
      reading: spec.password.map { Array($0.utf8) }, field: "spec.password")
    guard let name = spec.passwordSecret?.name, !name.isEmpty else { return (inline, nil) }
    let field = "spec.passwordSecret"
    guard inline == nil else {
      throw FieldError(
        .invalidPassword, field: field,
        "password and passwordSecret are mutually exclusive: remove one of them")
    }
    guard let secrets else { return (nil, name) }
    guard let secret = secrets[name] else {
      throw FieldError(
        .secretNotFound, field: field,
        "Secret \"\(name)\" does not exist in the MetalLB namespace: correct the name, or create the Secret"
      )
    }
    guard secret.type == "kubernetes.io/basic-auth" else {
      throw FieldError(
        .invalidSecret, field: field,
        "Secret \"\(name)\" has type \(secret.type ?? "Opaque"): recreate it with type kubernetes.io/basic-auth"
      )
    }
    guard let value = secret.value("password") else {
      throw FieldError(
        .invalidSecret, field: field,
        "Secret \"\(name)\" has no 'password' key: add the password under that key")
    }
    return (try BGPPassword(reading: value, field: field), name)
  }
}

extension ConfiguredPeer.Timers {
  fileprivate init(_ spec: BGPPeer.Spec) throws(FieldError) {
    hold = try Self.parseWholeSeconds(spec.holdTime, field: "spec.holdTime")
    keepalive = try Self.parseWholeSeconds(spec.keepaliveTime, field: "spec.keepaliveTime")
    // Upstream's converters write 0s for an unset interval. Without keepalives, the router's hold timer would expire.
    if keepalive == .zero { keepalive = nil }
    // The hold time is a 16-bit value that must be zero or at least three seconds (RFC 4271 §4.2).
    if let hold, hold != .zero, !(.seconds(3) ... .seconds(65_535) ~= hold) {
      throw FieldError(
        .invalidTimer, field: "spec.holdTime",
        "invalid hold time \(hold.goDurationString): must be 0s or between 3s and 65535s")
    }
    if let hold, let keepalive, keepalive > hold {
      throw FieldError(
        .invalidTimer, field: "spec.keepaliveTime",
        "invalid keepalive time \(keepalive.goDurationString): must not exceed the hold time of \(hold.goDurationString)"
      )
    }
    if let hold, keepalive == nil { keepalive = .seconds(hold.components.seconds / 3) }
    if let keepalive, hold == nil {
      guard keepalive <= .seconds(21_845) else {
        throw FieldError(
          .invalidTimer, field: "spec.keepaliveTime",
          "invalid keepalive time \(keepalive.goDurationString): must be at most 21845s")
      }
      hold = keepalive * 3
    }
    connect = try Self.parseConnectTime(spec.connectTime)
  }

  private static func parseConnectTime(_ text: String?) throws(FieldError) -> Duration? {
    guard let text, !text.isEmpty, Duration(goDuration: text) != .zero else { return nil }
    guard let duration = Duration(goDuration: text), .seconds(1) ... .seconds(65_535) ~= duration,
      duration.components.attoseconds == 0
    else {
      throw FieldError(
        .invalidTimer, field: "spec.connectTime",
        "invalid connect time \"\(text)\": must be a whole number of seconds between 1s and 65535s")
    }
    return duration
  }

  /// Parses a duration and truncates it to whole seconds.
  private static func parseWholeSeconds(
    _ text: String?, field: String
  ) throws(FieldError) -> Duration? {
    guard let text, !text.isEmpty else { return nil }
    guard let duration = Duration(goDuration: text), duration >= .zero else {
      throw FieldError(
        .invalidTimer, field: field, "\"\(text)\" is not a valid duration: use a value such as 90s")
    }
    return .seconds(duration.components.seconds)
  }
}
