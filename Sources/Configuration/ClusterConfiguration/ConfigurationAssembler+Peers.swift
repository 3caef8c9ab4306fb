import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI
import NetworkAddresses

extension ConfigurationAssembler {
  mutating func acceptProfiles(
    from sources: ConfigurationSources, legacy: LegacySource?,
    assessment: inout ConfigurationAssessment
  ) -> [String: ConfiguredBFDProfile] {
    var candidates: [Candidate<ConfiguredBFDProfile>] = []
    if let legacy {
      candidates = legacy.document.bfdProfiles.map { profile in
        let object = legacy.configurationObject(forEntry: "bfd-profile \"\(profile.name)\"")
        return Candidate(
          key: CandidateKey(kind: .legacyBFDProfile, name: profile.name), object: object,
          version: Result { () throws(FieldError) in
            try ConfiguredBFDProfile(profile, source: object)
          })
      }
      candidates += legacy.invalidCandidates(
        .legacyBFDProfile, accepted: profiles, readable: candidates)
    }
    candidates += sources.bfdProfiles.sortedByPrecedence.map {
      Candidate($0, .bfdProfile, ConfiguredBFDProfile.init(_:))
    }
    var accepted: [String: ConfiguredBFDProfile] = [:]
    assessment.problems += profiles.accept(candidates) { profile, object in
      // An entry from a deleted ConfigMap is superseded by the BFDProfile that has the entry's converted name.
      let name = object.isConfigMap ? LegacyDocument.objectName(profile.name) : nil
      if let other = accepted[profile.name]
        ?? name.flatMap({ accepted[$0] }).flatMap({ $0.source.isConfigMap ? nil : $0 })
      {
        guard other.source.isConfigMap, !object.isConfigMap else {
          return FieldError(
            .duplicateName, field: "metadata.name", rival: other.source,
            "BFD profile \"\(profile.name)\" already exists as \(other.source): rename one of them")
        }
        if let difference = profile.difference(from: other) {
          return difference.conflictError(owner: other.source)
        }
        assessment.warnings.append(.duplicateDefinition(by: other.source, and: object))
      }
      accepted[profile.name] = profile
      return nil
    }
    return accepted
  }

  mutating func acceptCommunities(
    from sources: ConfigurationSources, legacy: LegacySource?,
    assessment: inout ConfigurationAssessment
  ) -> AcceptedCommunities {
    var candidates: [Candidate<CommunityNames>] = []
    if let legacy {
      let names = legacy.document.communities
      if !names.isEmpty {
        candidates.append(
          Candidate(
            key: CandidateKey(kind: .legacyCommunities, name: ""),
            object: legacy.configurationObject(forEntry: "bgp-communities"),
            version: Result { () throws(FieldError) in try CommunityNames(names) }))
      }
      candidates += legacy.invalidCandidates(
        .legacyCommunities, accepted: communities, readable: candidates)
    }
    candidates += sources.communities.sortedByPrecedence.map {
      Candidate($0, .community, CommunityNames.init(_:))
    }
    var accepted = AcceptedCommunities()
    assessment.problems += communities.accept(candidates) { accepted.admit($0, $1) }
    assessment.warnings += accepted.warnings
    return accepted
  }

  mutating func acceptPeers(
    from sources: ConfigurationSources, legacy: LegacySource?,
    profiles: [String: ConfiguredBFDProfile], nodes: inout NodeSelection,
    assessment: inout ConfigurationAssessment
  ) -> [ConfiguredPeer] {
    let references = ConfiguredPeer.References(
      profiles: profiles, secrets: sources.secrets, backend: sources.backend)
    var candidates: [Candidate<ConfiguredPeer>] = []
    if let legacy {
      candidates = legacy.document.peers.map { peer in
        let name = LegacySource.peerName(peer.index)
        let object = legacy.configurationObject(forEntry: "peers[\(peer.index)]")
        return Candidate(
          key: CandidateKey(kind: .legacyPeer, name: name), object: object,
          version: Result { () throws(FieldError) in
            try ConfiguredPeer(peer, name: name, source: object, references)
          })
      }
      candidates += legacy.invalidCandidates(.legacyPeer, accepted: peers, readable: candidates)
    }
    let hasEntries = !candidates.isEmpty
    candidates += (sources.bgpPeers ?? []).sortedByPrecedence.map { peer in
      Candidate(peer, .bgpPeer) { (peer) throws(FieldError) in
        try ConfiguredPeer(peer, references)
      }
    }
    var accepted: [ConfiguredPeer] = []
    var byName: [String: ConfigurationObject] = [:]
    var conflictChecker = PeerConflictChecker(backend: sources.backend)
    var overlaps: [ConfigurationProblem] = []
    // The names of the BGPPeers that lost a conflict with a ConfigMap entry, keyed by entry name.
    var displaced: [String: String] = [:]
    assessment.problems += peers.accept(candidates) { peer, object in
      var peer = peer
      // Peer entries in the ConfigMap are unnamed, so an equivalent BGPPeer may have any name.
      let duplicateIndex =
        hasEntries && !object.isConfigMap
        ? accepted.firstIndex { $0.source.isConfigMap && peer.difference(from: $0) == nil } : nil
      if let other = byName[peer.name], other != duplicateIndex.map({ accepted[$0].source }) {
        if other.isConfigMap, !object.isConfigMap,
          let entry = accepted.first(where: { $0.source == other }),
          let difference = peer.difference(from: entry)
        {
          return difference.conflictError(owner: other)
        }
        return .duplicatePeer(peer.name, of: other)
      }
      // An entry from a deleted ConfigMap is superseded by any BGPPeer for the same router.
      if object.isConfigMap,
        let other = accepted.first(where: { !$0.source.isConfigMap && $0.router == peer.router })
      {
        return .duplicatePeer(peer.name, of: other.source)
      }
      if let duplicateIndex {
        let other = accepted[duplicateIndex]
        assessment.warnings.append(.duplicateDefinition(by: other.source, and: object))
        byName[other.name] = nil
        accepted.remove(at: duplicateIndex)
        peer.excludedNodeSelectors = other.excludedNodeSelectors
      } else {
        switch conflictChecker.evaluate(peer, &nodes) {
        case .rejected(let error):
          // Report the differing field, which explains why the BGPPeer does not replace the ConfigMap entry.
          let entry = accepted.first { $0.source.isConfigMap && $0.router == peer.router }
          guard !object.isConfigMap, let entry else { return error }
          if displaced[entry.name] == nil { displaced[entry.name] = peer.name }
          return peer.difference(from: entry)?.conflictError(owner: entry.source) ?? error
        case .accepted(let excludedNodeSelectors, let error):
          peer.excludedNodeSelectors = excludedNodeSelectors
          if let error {
            overlaps.append(
              ConfigurationProblem(object: object, error: error, consequence: .exceptSharedNodes))
          }
        }
        conflictChecker.insert(peer)
      }
      byName[peer.name] = object
      accepted.append(peer)
      return nil
    }
    // If a BGPPeer was rejected in favor of a ConfigMap entry, give the entry the BGPPeer's name. Advertisements that
    // refer to the BGPPeer then still reach the router.
    let referenced = Set(sources.bgpAdvertisements.flatMap { $0.spec?.peers ?? [] })
    for index in accepted.indices where !referenced.contains(accepted[index].name) {
      guard let name = displaced[accepted[index].name], referenced.contains(name),
        !accepted.contains(where: { $0.name == name })
      else { continue }
      accepted[index].name = name
    }
    assessment.problems += overlaps
    return accepted
  }
}

extension FieldError {
  fileprivate static func duplicatePeer(_ name: String, of other: ConfigurationObject) -> Self {
    FieldError(
      .duplicateName, field: "metadata.name", rival: other,
      "peer \"\(name)\" already exists as \(other): rename one of them")
  }
}

/// Accumulates the accepted community names as sources are admitted in order of precedence.
struct AcceptedCommunities {
  private(set) var values: [String: BGPCommunity] = [:]
  private(set) var sourcesByName: [String: ConfigurationObject] = [:]
  fileprivate private(set) var warnings: [ConfigurationWarning] = []

  fileprivate mutating func admit(
    _ names: CommunityNames, _ object: ConfigurationObject
  ) -> FieldError? {
    if object.isConfigMap {
      // Names defined by Community objects supersede the names from a deleted ConfigMap.
      let rest = names.names.filter { sourcesByName[$0] == nil }
      guard !rest.isEmpty else {
        return CommunityNames.duplicateNameError(
          names.names.first ?? "", field: "bgp-communities", detail: "")
      }
      for name in rest { sourcesByName[name] = object }
      values.merge(names.values) { first, _ in first }
      return nil
    }
    var entry: ConfigurationObject?
    for (index, name) in names.names.enumerated() {
      guard let owner = sourcesByName[name] else { continue }
      let isSame = values[name] == names.values[name]
      guard owner.isConfigMap, isSame else {
        let value = values[name].map { isSame ? "" : " with the value \($0)" } ?? ""
        return CommunityNames.duplicateNameError(
          name, field: "spec.communities[\(index)]", rival: owner,
          detail: " (also defined in \(owner)\(value))")
      }
      entry = owner
    }
    if let entry { warnings.append(.duplicateDefinition(by: entry, and: object)) }
    for name in names.names { sourcesByName[name] = object }
    values.merge(names.values) { first, _ in first }
    return nil
  }
}
