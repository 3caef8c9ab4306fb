import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI

/// Checks whether the addresses are advertised.
extension ServiceChecker {
  func advertisementCheck() -> Finding {
    guard !cluster.areSpeakersDisabled else {
      return Finding(
        at: .advertised, .unknown, .announcedExternally,
        "the speakers are disabled, so other software must announce \(formattedAddresses)")
    }
    guard addressChecker.canReadPool else {
      return readFailureCheck(.advertised, "address pools", IPAddressPool.resource)
    }
    guard let pool = addressChecker.pool else { return Finding(at: .advertised, .skipped, "") }
    let headline = "no node is announcing \(formattedAddresses)"
    let advertisements: [any Advertisement] = pool.l2Advertisements + pool.bgpAdvertisements
    let labels = service.service.metadata.labels
    let suitable = advertisements.filter { $0.selectsService(labels: labels) }
    if suitable.isEmpty, !cluster.canRead(L2Advertisement.resource, BGPAdvertisement.resource) {
      return readFailureCheck(
        .advertised, "advertisements", L2Advertisement.resource, BGPAdvertisement.resource)
    }
    guard !advertisements.isEmpty else { return notAdvertisedCheck(for: pool, headline: headline) }
    guard !suitable.isEmpty else {
      return Finding(
        at: .advertised, .failed, .otherServicesOnly,
        "\(advertisements.map(\.source.reference.kindAndName).formattedList()) \(advertisements.count == 1 ? "selects" : "select") pool \(pool.name), but the serviceSelectors do not match this Service",
        advice: advertisements.prefix(1).map {
          .nextStep(
            "label the Service, or change the serviceSelectors",
            command: commands.edit($0.source.reference))
        }, headline: headline)
    }
    let selective = l2Advertisements.filter { !$0.serviceSelectors.isEmpty }
    if !selective.isEmpty, ServiceInfo(service.service).hasSharingAnnotation {
      let names = selective.compactMap(\.source.reference.name)
      return Finding(
        at: .advertised, .failed, .sharedWithSelector,
        Layer2WithholdReason.sharedIPWithServiceSelector(leader: nil).descriptor.message,
        advice: [
          .fix(
            commands.mergePatch(
              "l2advertisement \(names)", in: cluster.location.namespace,
              ["spec": ["serviceSelectors": .null]]),
            caveat: "without serviceSelectors, an advertisement announces all Services of its pools"
          )
        ], headline: headline)
    }
    if cluster.usesLocalSharing(service.service),
      let denial = cluster.speakerIdentities.localSharingDenial
    {
      return Finding(at: .advertised, .warning, .likelyMistake, "pool \(pool.name): \(denial)")
    }
    return Finding(
      at: .advertised, .ok,
      "by \(suitable.map(\.source.reference.kindAndName).formattedList()), \(nodeSelectionText(for: suitable))"
    )
  }

  /// Describes the nodes that the advertisements select.
  private func nodeSelectionText(for advertisements: [any Advertisement]) -> String {
    guard let nodes = cluster.nodes, !advertisements.contains(where: { $0.nodeSelectors.isEmpty })
    else { return "from all nodes" }
    let selected = nodes.filter { node in
      advertisements.contains { $0.selectsNode(labels: node.metadata.labels) }
    }
    return "from \(selected.count) of \(nodes.count.counted("node"))"
  }

  /// Returns the errors of the advertisements that would select the pool if they were valid.
  func rejectedAdvertisements(of pool: ConfiguredPool) -> [ConfigurationProblem] {
    let selecting = cluster.sources.poolSelections.filter {
      $0.pools.contains(pool.name) || $0.pools.isEmpty && !$0.hasSelectors
    }.map(\.advertisement)
    return cluster.assessment.problems.filter {
      selecting.contains($0.object.reference.kindAndName)
    }
  }

  private func notAdvertisedCheck(for pool: ConfiguredPool, headline: String) -> Finding {
    if let rejected = rejectedAdvertisements(of: pool).first {
      return Finding(
        at: .advertised, .failed, .advertisementRejected, "\(rejected)",
        advice: [commands.editAdvice(for: rejected.object.reference)], headline: headline)
    }
    if cluster.succeededThroughRoute(probeReport.connectionAttempts) {
      return Finding(
        at: .advertised, .warning, .announcedExternally,
        "no L2Advertisement or BGPAdvertisement selects pool \(pool.name), but connections succeed, so other software probably announces the pool",
        advice: [
          .nextStep(
            "unless other software announces the pool, advertise it",
            command: advertiseCommand(forPool: pool.name))
        ])
    }
    let list = cluster.sources.poolSelections.filter { !$0.pools.isEmpty }.prefix(3)
      .map { "\($0.advertisement) selects only \($0.pools.formattedList())" }
    let problem = "no L2Advertisement or BGPAdvertisement selects pool \(pool.name)"
    return Finding(
      at: .advertised, .failed, .notAdvertised, ([problem] + list).joined(separator: "; "),
      advice: [.fix(advertiseCommand(forPool: pool.name))], headline: headline)
  }

  /// Returns a command that adds the pool to an unrestricted advertisement. If there is none, the command creates
  /// an advertisement.
  private func advertiseCommand(forPool pool: String) -> ShellCommand {
    // Clients on the nodes' subnet resolve an on-link address with ARP or NDP, so a BGP route would not help them.
    let isRouted =
      !cluster.configuration.peers.isEmpty
      && !addressChecker.addresses.contains { address in
        cluster.nodeAddresses.contains { $0.probablySharesSubnet(with: address) }
      }
    let invalid = cluster.assessment.problems.map(\.object.reference.kindAndName)
    let existing = cluster.sources.l2Advertisements.sortedByName().first { advertisement in
      var unrestricted = L2Advertisement.Spec()
      unrestricted.ipAddressPools = advertisement.spec?.ipAddressPools
      return advertisement.spec == unrestricted && unrestricted.ipAddressPools?.isEmpty == false
        && !invalid.contains("L2Advertisement \(advertisement.metadata.name)")
    }
    // Never suggest adding a pool to an existing BGPAdvertisement, because its route attributes may not suit that pool.
    if let existing, !isRouted {
      return commands.add(
        .string(pool), at: "/spec/ipAddressPools/-",
        to: "l2advertisement \(existing.metadata.name)", in: cluster.location.namespace)
    }
    // Choose an unused name. Otherwise, `kubectl apply` would overwrite the pools of an existing advertisement.
    var kind = L2Advertisement.resource
    var taken = cluster.sources.l2Advertisements.map(\.metadata.name)
    if isRouted {
      kind = BGPAdvertisement.resource
      taken = cluster.sources.bgpAdvertisements.map(\.metadata.name)
    }
    var name = pool
    var number = 1
    while taken.contains(name) {
      number += 1
      name = "\(pool)-\(number)"
    }
    return commands.apply(
      kind, name, in: cluster.location.namespace, spec: ["ipAddressPools": [.string(pool)]])
  }
}

/// The fields that L2Advertisements and BGPAdvertisements share.
private protocol Advertisement {
  var source: ConfigurationObject { get }
  var nodeSelectors: [LabelSelector] { get }
  func selectsService(labels: [String: String]) -> Bool
  func selectsNode(labels: [String: String]) -> Bool
}

extension ConfiguredL2Advertisement: Advertisement {}
extension ConfiguredBGPAdvertisement: Advertisement {}
