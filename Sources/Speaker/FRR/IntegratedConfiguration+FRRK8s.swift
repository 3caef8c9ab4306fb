import BGP
import ClusterConfiguration
import KubernetesAPI
package import MetalLBAPI
import NetworkAddresses

/// The source of the session passwords that frr-k8s uses.
package enum FRRK8sPasswordSource: Sendable, Hashable {
  /// Passwords are stored in Secrets in the given namespace, where frr-k8s runs.
  case secrets(namespace: String)
  /// Passwords are written into the FRRConfiguration, because frr-k8s reads Secrets only from its own namespace.
  case inline
}

extension IntegratedConfiguration {
  /// Returns the configuration as an frr-k8s spec. Anything that frr-k8s would reject is omitted, because a single
  /// error blocks all objects for the node.
  ///
  /// - Parameter hostname: The value of the Node's `kubernetes.io/hostname` label, which may differ from the Node's
  ///   name.
  package func frrK8sSpec(
    hostname: String, passwords: FRRK8sPasswordSource
  ) -> FRRConfiguration.Spec {
    let spec = FRRConfiguration.Spec(
      bgp: FRRConfiguration.BGP(
        routers: routers.map { $0.frrK8sRouter(passwords) },
        bfdProfiles: bfdProfiles.isEmpty ? nil : bfdProfiles.map(\.frrK8sProfile)),
      nodeSelector: LabelSelector(matchLabels: ["kubernetes.io/hostname": hostname]))
    return inherited?.completing(spec) ?? spec
  }
}

extension BGPInstance {
  fileprivate func frrK8sRouter(_ passwords: FRRK8sPasswordSource) -> FRRConfiguration.Router {
    var router = FRRConfiguration.Router(asn: asn)
    router.id = routerID?.description
    router.vrf = vrf.isEmpty ? nil : vrf
    router.neighbors = neighbors.map { neighbor in
      var result = neighbor.peer.frrK8sNeighbor(passwords)
      result.toAdvertise = neighbor.advertiseSpec(for: routes)
      return result
    }
    router.prefixes = routes.map(\.prefix.description)
    return router
  }
}

extension BGPInstance.Neighbor {
  /// Returns the routes to advertise, limited to the session's families. A prefix of another family would make frr-k8s
  /// reject the whole object.
  fileprivate func advertiseSpec(for routes: [BGPInstance.Route]) -> FRRConfiguration.Advertise {
    let attributes = Dictionary(uniqueKeysWithValues: filters.map { ($0.tag, $0.attributes) })
    let families = peer.families
    var allowed: [String] = []
    var preferences: [UInt32: [String]] = [:]
    var communities: [BGPCommunity: [String]] = [:]
    var prepends: [Int: [String]] = [:]
    for route in routes where families.contains(route.prefix.family) {
      guard let attributes = attributes[route.tag] else { continue }
      let prefix = route.prefix.description
      allowed.append(prefix)
      // Drain with a local preference of 1, because frr-k8s treats 0 as unset.
      if let preference = attributes.isDraining ? 1 : attributes.localPref, peer.isInternal {
        preferences[preference, default: []].append(prefix)
      }
      if attributes.asPathPrepend > 0, !peer.isInternal {
        prepends[attributes.asPathPrepend, default: []].append(prefix)
      }
      for community in attributes.announcedCommunities {
        communities[community, default: []].append(prefix)
      }
    }
    var advertise = FRRConfiguration.Advertise()
    advertise.allowed = FRRConfiguration.AllowedOutPrefixes(
      prefixes: allowed, mode: "filtered")
    if !preferences.isEmpty {
      advertise.withLocalPref = preferences.sorted { $0.key < $1.key }
        .map { FRRConfiguration.LocalPrefPrefixes(localPref: $0.key, prefixes: $0.value) }
    }
    if !communities.isEmpty {
      advertise.withCommunity = communities.sorted { $0.key < $1.key }
        .map { FRRConfiguration.CommunityPrefixes(community: "\($0.key)", prefixes: $0.value) }
    }
    if !prepends.isEmpty {
      advertise.withAsPathPrepend = prepends.sorted { $0.key < $1.key }
        .map { FRRConfiguration.ASPathPrependPrefixes(asPathPrepend: $0.key, prefixes: $0.value) }
    }
    return advertise
  }
}

extension ConfiguredPeer {
  fileprivate func frrK8sNeighbor(_ passwords: FRRK8sPasswordSource) -> FRRConfiguration.Neighbor {
    var neighbor = FRRConfiguration.Neighbor()
    switch peerASN {
    case .number(let number): neighbor.asn = number
    case .internal: neighbor.dynamicASN = "internal"
    case .external: neighbor.dynamicASN = "external"
    }
    switch endpoint {
    case .address(let address): neighbor.address = address.description
    case .interface(let name): neighbor.interface = name
    }
    neighbor.localASN = localASN == myASN ? nil : localASN
    neighbor.sourceaddress = sourceAddress?.description
    neighbor.port = port
    neighbor.holdTime = timers.hold?.goDurationString
    neighbor.keepaliveTime = timers.keepalive?.goDurationString
    neighbor.connectTime = timers.connect?.goDurationString
    neighbor.ebgpMultiHop = ebgpMultiHop && !isInternal && allowsMultihop
    neighbor.bfdProfile = bfdProfile?.name
    neighbor.enableGracefulRestart = gracefulRestart == true ? true : nil
    neighbor.dualStackAddressFamily = dualStackAddressFamily
    if case .secrets(let namespace) = passwords, let passwordSecret {
      neighbor.passwordSecret = SecretReference(name: passwordSecret, namespace: namespace)
    } else {
      neighbor.password = password?.text
    }
    return neighbor
  }
}

extension ConfiguredBFDProfile {
  fileprivate var frrK8sProfile: BFDProfileEntry {
    var profile = BFDProfileEntry(name: name)
    profile.spec.receiveInterval = receiveInterval
    profile.spec.transmitInterval = transmitInterval
    profile.spec.detectMultiplier = detectMultiplier
    profile.spec.echoInterval = echoInterval
    profile.spec.echoMode = echoMode
    profile.spec.passiveMode = passiveMode
    profile.spec.minimumTtl = minimumTTL
    return profile
  }
}
