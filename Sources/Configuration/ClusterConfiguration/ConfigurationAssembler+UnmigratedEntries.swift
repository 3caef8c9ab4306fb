import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

extension ConfigurationAssembler {
  /// Returns the entries that exist only in the ConfigMap, each with the reason why no object replaces it.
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
        entries.append(
          UnmigratedEntry(
            entry: "pool \"\(pool.name)\"",
            reason: problems.problemDescription(
              kinds: ["AddressPool", "IPAddressPool"], name: name)))
      } else if accepted.isAnnouncedByConfigMap {
        entries.append(UnmigratedEntry(entry: "the advertisement of pool \"\(pool.name)\""))
      }
    }
    for peer in legacy.document.peers {
      guard
        let accepted = peers.first(where: {
          $0.source == legacy.configurationObject(forEntry: "peers[\(peer.index)]")
        })
      else { continue }
      entries.append(
        UnmigratedEntry(
          entry: peer.description,
          reason: problems.problemDescription(kinds: ["BGPPeer"], name: accepted.name)
            ?? problems.first {
              $0.object.reference.kind == "BGPPeer"
                && $0.error.message.contains("\(accepted.source)")
            }.map { "\($0.object): \($0.error)" }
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
      entries.append(
        UnmigratedEntry(
          entry: "BFD profile \"\(profile.name)\"",
          reason: problems.problemDescription(kinds: ["BFDProfile"], name: name)))
    }
    for community in legacy.document.communities
    where communities.sourcesByName[community.name]?.isConfigMap == true {
      entries.append(
        UnmigratedEntry(
          entry: "community \"\(community.name)\"",
          reason: problems.first {
            $0.error.reason == .duplicateCommunity
              && $0.error.message.contains("\"\(community.name)\"")
          }.map { "\($0.object): \($0.error)" }))
    }
    entries += problems.filter(\.object.isConfigMap).map {
      UnmigratedEntry(entry: $0.object.entry ?? "the configuration", reason: "\($0.error)")
    }
    return entries
  }
}

extension AcceptedPool {
  fileprivate var isAnnouncedByConfigMap: Bool {
    configured.l2Advertisements.contains { $0.source.isConfigMap }
      || configured.bgpAdvertisements.contains { $0.source.isConfigMap }
  }
}

extension [ConfigurationProblem] {
  /// Describes the first problem of an object that has the given name and one of the given kinds.
  fileprivate func problemDescription(kinds: Set<String>, name: String) -> String? {
    first { kinds.contains($0.object.reference.kind ?? "") && $0.object.reference.name == name }
      .map { "\($0.object): \($0.error)" }
  }
}
