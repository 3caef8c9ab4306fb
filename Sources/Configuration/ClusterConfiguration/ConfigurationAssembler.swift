import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

/// Combines all sources into one configuration. It runs again after every change.
///
/// Conflicts are resolved by rank: ConfigMap entries come first, in the order written, followed by objects from oldest
/// to newest and then by name. The lower-ranked source is excluded and reported. An object that is equal to an entry
/// (see `EntryDifference`) does not conflict with it, so a ConfigMap can be deleted once objects replace all of its
/// entries. An object that is invalid or loses a conflict keeps its last accepted version, unless that version also
/// conflicts. Accepted versions are stored in this value, so a new assembler has only the current versions.
///
/// Deleting a user's ConfigMap does not remove anything immediately. Its entries stay in effect with the lowest rank
/// until objects replace them, because those objects may be created after the deletion. An accidental deletion is
/// therefore harmless as long as this process keeps running. To remove all entries, write `{}` into the ConfigMap.
///
/// Kinds are processed before the kinds that refer to them: BFD profiles, community names, peers, pools,
/// advertisements.
package struct ConfigurationAssembler: Sendable {
  var profiles = Ledger<ConfiguredBFDProfile>()
  var communities = Ledger<CommunityNames>()
  var peers = Ledger<ConfiguredPeer>()
  var pools = Ledger<PoolVersion>()
  var l2Advertisements = Ledger<ParsedL2Advertisement>()
  var bgpAdvertisements = Ledger<ParsedBGPAdvertisement>()
  /// The ConfigMap that the operator last rendered, kept to detect its deletion.
  private var rendered: ConfigMap?
  /// The user-written ConfigMap, while it exists.
  private var users: ConfigMap?
  /// The deleted user-written ConfigMap, while any of its entries are still in effect.
  private var departed: ConfigMap?

  package init() {}

  package mutating func assemble(_ sources: ConfigurationSources) -> ConfigurationAssessment {
    let legacy = LegacySource(sources.legacy, rendered: &rendered)
    follow(legacy)
    var assessment = ConfigurationAssessment()
    var sources = sources
    let replacements = PoolReplacements(sources.ipAddressPools)
    assessment.warnings += replacements.apply(to: &sources)
    var nodes = NodeSelection(nodes: sources.nodes)
    if let legacy {
      let hidesEntries = pools.lastValid.keys.contains { key in
        key.kind == .legacyPool && !legacy.document.pools.contains { $0.name == key.name }
      }
      assessment.problems += legacy.documentProblems(hidesEntries: hidesEntries)
    }
    let profiles = acceptProfiles(of: sources, legacy, &assessment)
    let communities = acceptCommunities(of: sources, legacy, &assessment)
    let names = communities.values
    let peers = acceptPeers(of: sources, legacy, profiles, &nodes, &assessment)
    assessment.warnings += peers.flatMap { peer in
      nodes.warnings(peer.source, peer.nodeSelectors, consequence: "no node connects to this peer")
    }
    var pools = acceptPools(of: sources, legacy, communities: names, &assessment)
    for name in pools.keys {
      pools[name]?.configured.formerNames = replacements.formerNames(of: name)
    }
    announceLegacyPools(&pools, communities: names, &assessment)
    attachL2Advertisements(of: sources, to: &pools, &nodes, &assessment)
    attachBGPAdvertisements(
      of: sources, to: &pools, communities: names, peers: peers, &nodes, &assessment)
    announceDepartedPools(&pools, communities: names, &assessment)
    if let legacy, legacy.isUsers {
      assessment.unclaimed = unclaimed(
        legacy, pools: pools, peers: peers, profiles: profiles, communities: communities,
        problems: assessment.problems)
    }
    assessment.problems += departureProblems()
    assessment.configuration = ValidatedConfiguration(
      pools: pools.values.map(\.configured), peers: peers)
    for problem in assessment.problems {
      assessment.affectedComponents[problem] = AffectedComponents(
        by: problem, in: assessment.configuration, sources, legacy)
    }
    assessment.warnings += warnings(about: pools, peers: peers, sources)
    assessment.warnings += sources.occupied.warnings(about: assessment.configuration)
    assessment.retained = sources.retained
    assessment.occupied = sources.occupied.relevant(to: assessment.configuration)
    return assessment
  }

  /// Detects that the ConfigMap of a user was deleted, adopted or created again.
  private mutating func follow(_ legacy: LegacySource?) {
    if let legacy, legacy.isUsers {
      users = legacy.configMap
      departed = nil
      profiles.forgetDeparted()
      communities.forgetDeparted()
      peers.forgetDeparted()
      pools.forgetDeparted()
      return
    }
    guard let configMap = users else { return }
    users = nil
    departed = configMap
    profiles.depart(.legacyBFDProfile) { $1.source }
    communities.depart(.legacyCommunities) { _, _ in
      ConfigurationObject(configMap, entry: "bgp-communities")
    }
    peers.depart(.legacyPeer) { $1.source }
    pools.depart(.legacyPool, except: Set((legacy?.document.pools ?? []).map(\.name))) { key, _ in
      ConfigurationObject(configMap, pool: key.name)
    }
  }

  /// Returns a problem that lists the entries of a deleted ConfigMap that are still in effect.
  private mutating func departureProblems() -> [ConfigurationProblem] {
    guard let configMap = departed else { return [] }
    let objects =
      pools.departed.map(\.object) + peers.departed.map(\.object)
      + profiles.departed.map(\.object) + communities.departed.map(\.object)
    guard !objects.isEmpty else {
      departed = nil
      return []
    }
    let entries = objects.compactMap(\.entry).joined(separator: ", ")
    return [
      ConfigurationProblem(
        object: ConfigurationObject(configMap),
        fault: ConfigurationFault(
          .configMapGone, field: "",
          "the ConfigMap was deleted, but no resource replaces its entries for \(entries): apply the output of 'metallb convert', or restore the ConfigMap; to discard the entries, restore the ConfigMap with an empty configuration ({})"
        ), consequence: .lastValidVersion, concernsPools: !pools.departed.isEmpty)
    ]
  }
}
