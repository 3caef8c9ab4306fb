import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

extension ConfigurationAssembler {
  /// Returns the entries that exist only in the ConfigMap, and explains why each has not been migrated.
  func unmigratedEntries(
    _ legacy: LegacySource, pools: [String: AcceptedPool], peers: [ConfiguredPeer],
    profiles: [String: ConfiguredBFDProfile], communities: AcceptedCommunities,
    problems: [ConfigurationProblem]
  ) -> [UnmigratedEntry] {
    var entries: [UnmigratedEntry] = []
    for pool in legacy.document.pools {
      let name = legacy.poolNames[pool.name] ?? pool.name
      guard let accepted = pools[name] else { continue }
      if accepted.configured.source.isConfigMap {
        let reason = problems.problemDescription(
          kinds: ["AddressPool", "IPAddressPool"], name: name)
        entries.append(UnmigratedEntry(entry: "pool \"\(pool.name)\"", reason: reason))
      } else if accepted.advertisementSources.contains(where: \.isConfigMap) {
        entries.append(UnmigratedEntry(entry: "the advertisement of pool \"\(pool.name)\""))
      }
    }
    for peer in legacy.document.peers {
      let source = legacy.configurationObject(forEntry: "peers[\(peer.index)]")
      guard let accepted = peers.first(where: { $0.source == source }) else { continue }
      entries.append(
        UnmigratedEntry(
          entry: peer.description,
          reason: problems.problemDescription(kinds: ["BGPPeer"], name: accepted.name)
            ?? problems.first {
              $0.object.reference.kind == "BGPPeer"
                && $0.error.rival == accepted.source
            }?.summary
            ?? peers.lazy.filter { !$0.source.isConfigMap && $0.endpoint == accepted.endpoint }
            .compactMap { other in
              other.difference(from: accepted).map {
                "\(other.source): \($0.conflictError(owner: accepted.source))"
              }
            }.first))
    }
    for profile in legacy.document.bfdProfiles {
      let name = legacy.profileNames[profile.name] ?? profile.name
      guard let accepted = profiles[profile.name], accepted.source.isConfigMap else { continue }
      if let other = profiles[name], other.difference(from: accepted) == nil,
        !other.source.isConfigMap
      {
        continue
      }
      let reason = problems.problemDescription(kinds: ["BFDProfile"], name: name)
      entries.append(UnmigratedEntry(entry: "BFD profile \"\(profile.name)\"", reason: reason))
    }
    for community in legacy.document.communities
    where communities.sourcesByName[community.name]?.isConfigMap == true {
      entries.append(
        UnmigratedEntry(
          entry: "community \"\(community.name)\"",
          reason: problems.first { $0.error.communityName == community.name }?.summary))
    }
    entries += problems.filter(\.object.isConfigMap).map {
      UnmigratedEntry(entry: $0.object.entry ?? "the configuration", reason: "\($0.error)")
    }
    return entries
  }
}

extension [ConfigurationProblem] {
  /// Describes the first problem of an object that has the given name and one of the given kinds.
  fileprivate func problemDescription(kinds: Set<String>, name: String) -> String? {
    first { kinds.contains($0.object.reference.kind ?? "") && $0.object.reference.name == name }?
      .summary
  }
}
