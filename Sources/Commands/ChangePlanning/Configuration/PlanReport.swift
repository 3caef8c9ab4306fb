import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
package import ServiceAssignment

/// The output of `metallb plan`: the Services that a configuration change affects, and the errors in the change.
package struct PlanReport: Sendable {
  package var plan: AssignmentPlan
  /// The reasons why the change would be rejected, completely or in part.
  package var problems: [String]
  package var warnings: [String]

  /// - Parameter namespace: MetalLB's namespace.
  /// - Throws: ``ConfigurationChangeError`` for a change that cannot be planned.
  package init(
    _ changes: [ConfigurationChange], to state: ClusterState, namespace: String
  ) throws(ConfigurationChangeError) {
    var after = state
    for change in changes { try after.apply(change, namespace: namespace) }
    // Assemble the current configuration first to mimic a running controller. When an object becomes invalid, the
    // controller keeps using its last valid version.
    var assembler = ConfigurationAssembler()
    let old = assembler.assemble(state.sources)
    let new = assembler.assemble(after.sources)
    plan = AssignmentPlan(
      services: state.services, before: old, after: new,
      loadBalancerClass: state.loadBalancerClass, newLoadBalancerClass: after.loadBalancerClass,
      areSpeakersDisabled: state.sources.areSpeakersDisabled
    ) { service, configuration in
      configuration.unannouncedReason(
        for: service, nodes: state.sources.nodes, canReadPeers: state.sources.bgpPeers != nil)
    }
    problems = new.problems.filter { !old.problems.contains($0) }.map(\.description)
    warnings = new.warnings.filter { !old.warnings.contains($0) }.map(\.description)
    plan.addNewAnnouncements(
      of: state.services, before: old.configuration, after: new.configuration
    ) { service in
      after.outlets(of: service, in: new.configuration)
        .subtracting(state.outlets(of: service, in: old.configuration)).summary
    }
    if let denial = state.speakerIdentities.localSharingDenial {
      problems += after.sources.poolsEnablingLocalSharing(since: state.sources)
        .map { "IPAddressPool \(namespace)/\($0): \(denial)" }
    }
    guard problems.isEmpty else { return }
    let profiles = Set(after.sources.bfdProfiles.map(\.metadata.name))
    problems = state.sources.bfdProfiles.map(\.metadata.name).filter { !profiles.contains($0) }
      .compactMap {
        ConfigurationAdmission.denial(deletingBFDProfile: $0, peers: state.sources.knownPeers)
      }
    let partial = PartialApply.states(of: changes, from: state, namespace: namespace)
    problems += orderProblems(in: partial, from: state, old: old, new: new)
  }

  /// Returns the denials, changes of address and announcements that occur only in a certain order of the objects.
  private func orderProblems(
    in states: [PartialApply], from state: ClusterState, old: ConfigurationAssessment,
    new: ConfigurationAssessment
  ) -> [String] {
    let affected = Set(plan.changes.map(\.service))
    var checked: Set = [old, new]
    var reported: Set<String> = []
    return states.flatMap { partial -> [String] in
      var assembler = ConfigurationAssembler()
      let transient = assembler.assemble(partial.sources)
      guard checked.insert(transient).inserted else { return [] }
      let admission = ConfigurationAdmission(
        before: state.sources, after: partial.sources, object: nil)
      var effects: [String]
      if partial.isValidated, let denial = admission.denial {
        effects = ["the change would be denied: \(denial)"]
      } else {
        effects = AssignmentPlan(
          services: state.services, before: old, transient: transient, after: new,
          loadBalancerClass: state.loadBalancerClass,
          areSpeakersDisabled: state.sources.areSpeakersDisabled
        ).changes.filter { $0.kind.isDisruptive && !affected.contains($0.service) }.map(
          \.description)
        effects += state.services.compactMap { service in
          let outlets = state.outlets(of: service, in: transient.configuration)
            .subtracting(state.outlets(of: service, in: old.configuration))
            .subtracting(state.outlets(of: service, in: new.configuration))
          return outlets.summary.map {
            "Service \(service.namespacedName) would be affected temporarily: \($0)"
          }
        }
      }
      return effects.filter { reported.insert($0).inserted }.map { "if \(partial.order), \($0)" }
    }
  }

  /// Whether the user should review the plan before making the change.
  package var isDisruptive: Bool { plan.isDisruptive || !problems.isEmpty }

}

extension ValidatedConfiguration {
  /// Explains why the pool's advertisements would not announce the Service. Returns nil if the Service would be
  /// announced.
  ///
  /// - Parameters:
  ///   - nodes: The labels of each node, or nil if they are unknown.
  ///   - canReadPeers: Whether the BGPPeers could be read.
  fileprivate func unannouncedReason(
    for service: Service, nodes: [[String: String]]?, canReadPeers: Bool
  ) -> String? {
    let addresses = service.ingressIPs.compactMap { IPAddress($0) }
    guard let pool = addresses.compactMap({ self.pool(containing: $0) }).first else { return nil }
    func anyNodeMatches(_ isSelected: ([String: String]) -> Bool) -> Bool {
      guard let nodes, !nodes.isEmpty else { return true }
      return nodes.contains(where: isSelected)
    }
    let layer2 = pool.l2Advertisements(selecting: service)
    let bgp = pool.bgpAdvertisements(selecting: service)
    guard !layer2.isEmpty || !bgp.isEmpty else {
      return "no advertisement would select the Service"
    }
    if layer2.contains(where: { anyNodeMatches($0.selectsNode(labels:)) }) { return nil }
    let routed = bgp.filter { anyNodeMatches($0.selectsNode(labels:)) }
    guard !routed.isEmpty else { return "its advertisements would not select any node" }
    let reachesPeer = routed.contains { advertisement in
      peers.contains { peer in
        advertisement.selectsPeer(peer.name)
          && anyNodeMatches {
            advertisement.selectsNode(labels: $0) && peer.selectsNode(labels: $0)
          }
      }
    }
    return reachesPeer || !canReadPeers ? nil : "no node would advertise it to a BGP peer"
  }
}
