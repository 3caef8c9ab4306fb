import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

/// Combines all sources into one configuration. It runs again after every change.
///
/// Conflicts are resolved by precedence: ConfigMap entries come first, in the order written, followed by objects from
/// oldest to newest and then by name. The source with the lower precedence is excluded and reported. An object that is
/// equal to an entry (see `EntryDifference`) does not conflict with it, so a ConfigMap can be deleted once objects
/// replace all of its entries. An object that is invalid or loses a conflict keeps its last accepted version, unless
/// that version also conflicts. Accepted versions are stored only in the assembler, so this fallback is not available
/// after a restart.
///
/// Deleting a user's ConfigMap does not remove anything immediately. Its entries stay in effect with the lowest
/// precedence until objects replace them, because those objects may be created after the deletion. An accidental
/// deletion is therefore harmless as long as this process keeps running. To remove all entries, write `{}` into the
/// ConfigMap.
///
/// Kinds are processed before the kinds that refer to them: BFD profiles, community names, peers, pools,
/// advertisements.
package struct ConfigurationAssembler: Sendable {
  var profiles = LastValidVersions<ConfiguredBFDProfile>()
  var communities = LastValidVersions<CommunityNames>()
  var peers = LastValidVersions<ConfiguredPeer>()
  var pools = LastValidVersions<PoolVersion>()
  var l2Advertisements = LastValidVersions<ParsedL2Advertisement>()
  var bgpAdvertisements = LastValidVersions<ParsedBGPAdvertisement>()
  /// The ConfigMap that the operator last rendered, kept to detect its deletion.
  private var renderedConfigMap: ConfigMap?
  /// The user-written ConfigMap, or nil if there is none.
  private var userConfigMap: ConfigMap?
  /// The deleted user-written ConfigMap, kept as long as any of its entries is still in effect.
  private var deletedConfigMap: ConfigMap?

  package init() {}

  package mutating func assemble(_ sources: ConfigurationSources) -> ConfigurationAssessment {
    let legacy = LegacySource(sources.legacy, rendered: &renderedConfigMap)
    trackConfigMap(legacy)
    var assessment = ConfigurationAssessment()
    var nodes = NodeSelection(nodes: sources.nodes)
    if let legacy {
      let hasUnreadablePools = pools.versionsByKey.keys.contains { key in
        key.kind == .legacyPool && !legacy.document.pools.contains { $0.name == key.name }
      }
      assessment.problems += legacy.documentProblems(hasUnreadablePools: hasUnreadablePools)
    }
    let profiles = acceptProfiles(from: sources, legacy: legacy, assessment: &assessment)
    let communities = acceptCommunities(from: sources, legacy: legacy, assessment: &assessment)
    let names = communities.values
    let peers = acceptPeers(
      from: sources, legacy: legacy, profiles: profiles, nodes: &nodes, assessment: &assessment)
    assessment.warnings += peers.flatMap { peer in
      nodes.warnings(
        for: peer.source, selectors: peer.nodeSelectors,
        consequence: "no node connects to this peer")
    }
    var pools = acceptPools(
      from: sources, legacy: legacy, communities: names, assessment: &assessment)
    attachLegacyAdvertisements(to: &pools, communities: names, &assessment)
    attachL2Advertisements(from: sources, to: &pools, nodes: &nodes, assessment: &assessment)
    attachBGPAdvertisements(
      from: sources, to: &pools, communities: names, peers: peers, nodes: &nodes,
      assessment: &assessment)
    attachDeletedConfigMapAdvertisements(to: &pools, communities: names, &assessment)
    if let legacy, legacy.isUserManaged {
      assessment.unmigratedEntries = unmigratedEntries(
        legacy, pools: pools, peers: peers, profiles: profiles, communities: communities,
        problems: assessment.problems)
    }
    assessment.problems += deletedConfigMapProblems()
    assessment.configuration = ValidatedConfiguration(
      pools: pools.values.map(\.configured), peers: peers)
    assessment.warnings += warnings(about: pools, peers: peers, sources: sources)
    assessment.warnings += sources.occupiedAddresses.warnings(about: assessment.configuration)
    assessment.warnings += sources.occupiedAddresses.subnetWarnings(about: assessment.configuration)
    assessment.warnings += sources.ignoredFieldWarnings + sources.unknownValueWarnings
    if sources.hasReturnPaths == false {
      assessment.warnings += assessment.configuration.disabledReturnPathWarnings(
        nodeLabels: nil)
    }
    assessment.reportUnreadableSources(of: sources)
    for problem in assessment.problems {
      assessment.affectedComponents[problem] = AffectedComponents(
        by: problem, in: assessment.configuration, sources, legacy)
    }
    assessment.isAwaitingAddressPools = sources.hasUnrenderedAddressPools
    assessment.retainedAddresses = sources.retainedAddresses
    assessment.occupiedAddresses = sources.occupiedAddresses.relevant(to: assessment.configuration)
    return assessment
  }

  /// Tracks whether the user-written ConfigMap has been deleted, adopted by the operator, or recreated.
  private mutating func trackConfigMap(_ legacy: LegacySource?) {
    if let legacy, legacy.isUserManaged {
      userConfigMap = legacy.configMap
      deletedConfigMap = nil
      profiles.removeOrphanedEntries()
      communities.removeOrphanedEntries()
      peers.removeOrphanedEntries()
      pools.removeOrphanedEntries()
      return
    }
    guard let configMap = userConfigMap else { return }
    userConfigMap = nil
    deletedConfigMap = configMap
    profiles.markOrphaned(.legacyBFDProfile) { $1.source }
    communities.markOrphaned(.legacyCommunities) { _, _ in
      ConfigurationObject(configMap, entry: "bgp-communities")
    }
    peers.markOrphaned(.legacyPeer) { $1.source }
    pools.markOrphaned(.legacyPool, except: Set((legacy?.document.pools ?? []).map(\.name))) {
      key, _ in
      ConfigurationObject(configMap, pool: key.name)
    }
  }

  /// Returns a problem that lists the entries of a deleted ConfigMap that are still in effect.
  private mutating func deletedConfigMapProblems() -> [ConfigurationProblem] {
    guard let configMap = deletedConfigMap else { return [] }
    let objects =
      pools.orphanedEntries.map(\.object) + peers.orphanedEntries.map(\.object)
      + profiles.orphanedEntries.map(\.object) + communities.orphanedEntries.map(\.object)
    guard !objects.isEmpty else {
      deletedConfigMap = nil
      return []
    }
    let entries = objects.compactMap(\.entry).joined(separator: ", ")
    return [
      ConfigurationProblem(
        object: ConfigurationObject(configMap),
        error: FieldError(
          .configMapGone, field: "",
          "the ConfigMap was deleted, but no resource replaces its entries for \(entries): apply the output of 'metallb convert', or restore the ConfigMap; to discard the entries, restore the ConfigMap with an empty configuration ({})"
        ), consequence: .lastValidVersion, affectsPools: !pools.orphanedEntries.isEmpty)
    ]
  }
}
