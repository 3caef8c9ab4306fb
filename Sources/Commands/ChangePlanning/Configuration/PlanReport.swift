import Announcement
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
  /// A sentence for each changed object whose effect cannot be predicted.
  package private(set) var unverified: [String] = []
  /// The objects of the input whose effect is not checked.
  package private(set) var skipped: [String] = []
  /// The numbers of affected Services, of comparisons of all routes or outlets, and of partly applied states that were checked.
  private(set) var workCounts = (services: 0, routes: 0, orders: 0)

  /// Whether the result can change once the speakers have been queried.
  package private(set) var dependsOnSpeakers = false

  /// - Throws: ``ConfigurationChangeError`` for a change that cannot be planned.
  package init(applying changeSet: ChangeSet, to state: ClusterState)
    throws(ConfigurationChangeError)
  {
    var state = state
    state.changedSecrets = changeSet.changedSecrets
    try self.init(changeSet.changes, to: state)
    // The webhooks see one object at a time, so a denial adds nothing to a problem of the whole change.
    problems = changeSet.rejections + (problems.isEmpty ? changeSet.denials : problems)
    warnings += changeSet.warnings
    unverified = changeSet.unverified
    skipped = changeSet.skipped
  }

  /// - Throws: ``ConfigurationChangeError`` for a change that cannot be planned.
  package init(_ changes: [ConfigurationChange], to state: ClusterState)
    throws(ConfigurationChangeError)
  {
    guard !changes.isEmpty || !state.changedSecrets.isEmpty else {
      let nothing = ConfigurationAssessment()
      plan = AssignmentPlan(services: [], before: nothing, after: nothing)
      problems = []
      warnings = []
      return
    }
    var after = state
    for change in changes { try after.apply(change) }
    // Assemble the current configuration first to mimic a running controller. When an object becomes invalid, the
    // controller keeps using its last valid version.
    var assembler = ConfigurationAssembler()
    let old = assembler.assemble(state.sources)
    let new = assembler.assemble(after.sources)
    plan = AssignmentPlan(
      services: state.services, before: old, after: new,
      loadBalancerClass: state.loadBalancerClass, newLoadBalancerClass: after.loadBalancerClass,
      areSpeakersDisabled: state.sources.areSpeakersDisabled,
      edited: Array(after.changedServices.values), deleted: after.deletedServices)
    let (oldProblems, oldWarnings) = (Set(old.problems), Set(old.warnings))
    problems = new.problems.filter { !oldProblems.contains($0) }.map(\.description)
    warnings = new.warnings.filter { !oldWarnings.contains($0) }.map(\.description)
    addPendingServices(among: state.services)
    if after.isUninstalled {
      problems.append("deleting namespace \(state.cluster.location.namespace) would remove MetalLB")
    }
    let services = state.services(affectedBy: after, old: old.configuration, new: new.configuration)
    workCounts.services = services.count
    if !services.isEmpty { addLostAnnouncements(of: services, from: state, old, to: after, new) }
    addNewAnnouncements(of: services, from: state, old.configuration, to: after, new.configuration)
    let sharingDenial =
      state.cluster.configurationStates.isUnreadable
      ? "spec.extensions.localSharing: upstream's speakers cannot be ruled out, because the ConfigurationStates cannot be read"
      : state.cluster.speakerIdentities.localSharingDenial
    if let denial = sharingDenial {
      problems += after.sources.poolsEnablingLocalSharing(since: state.sources)
        .map { "IPAddressPool \(state.cluster.location.namespace)/\($0): \(denial)" }
    }
    guard problems.isEmpty else { return }
    problems = ConfigurationAdmission.deletionDenials(before: state.sources, after: after.sources)
    let partial = PartialApply.states(
      of: changes, from: state, old: old.configuration, new: new.configuration)
    workCounts.orders = partial.count
    problems += orderProblems(in: partial, from: state, to: after, old: old, new: new)
  }

  /// Adds the Services of the input that would get no address. That is an error unless they are already pending.
  private mutating func addPendingServices(among stored: [Service]) {
    let existing = Set(stored.filter { $0.effectiveType == .loadBalancer }.map(\.namespacedName))
    for (name, reason) in plan.pendingReasons.sorted(by: { $0.key < $1.key }) {
      let message = "Service \(name) would get no address: \(reason)"
      if existing.contains(name) { warnings.append(message) } else { problems.append(message) }
    }
  }

  /// Adds the Services that keep their addresses, but whose announcement would fail or cannot be verified.
  private mutating func addLostAnnouncements(
    of services: [Service], from state: ClusterState, _ old: ConfigurationAssessment,
    to after: ClusterState,
    _ new: ConfigurationAssessment
  ) {
    let current = state.side(with: old)
    var next = after.side(with: new)
    next.changedSecrets = state.changedSecrets
    next.view.apply(changeOf: state.cluster, to: after.cluster.metalLB)
    let unpredictableFields =
      after.cluster.metalLB.map {
        ($0.spec ?? .init()).unpredictableChanges(from: state.cluster.metalLB?.spec ?? .init())
      } ?? []
    let forecast = AnnouncementForecast(
      from: current, to: next, endpoints: state.endpoints, readiness: state.readiness)
    var changes: [NamespacedName: (AssignmentPlan.Change.Kind, String)] = [:]
    var lostPeers: Set<String> = []
    let listed = Set(plan.changes.map(\.service))
    for service in services where !listed.contains(service.namespacedName) {
      // A Service that no advertisement selects has nothing to lose.
      guard !state.advertisements(of: service, in: old.configuration).isEmpty else { continue }
      let name = service.namespacedName
      let updated = after.changedServices[name] ?? service
      guard !after.deletedServices.contains(name), updated.effectiveType == service.effectiveType
      else {
        changes[name] = (.notAnnounced, "it would no longer be a load balancer")
        continue
      }
      let layer2 = forecast.layer2Outcome(of: service)
      let bgp = forecast.bgpOutcome(of: service)
      lostPeers.formUnion(bgp.lostPeers)
      let isAnnounced = layer2 != .unused || bgp.outcome != .unused
      let isSelected = !after.advertisements(of: updated, in: new.configuration).isEmpty
      switch [layer2, bgp.outcome].worst {
      case .broken(let reason): changes[name] = (.notAnnounced, reason)
      case .unverified(let reason): changes[name] = (.notVerified, reason)
      case _ where !isSelected:
        changes[name] = (.notAnnounced, "no advertisement would select the Service")
      case .ended:
        let way = layer2 == .ended ? "in layer 2 mode" : "over BGP"
        changes[name] = (
          .notVerified, "it would no longer be announced \(way), which its clients may need"
        )
      case .safe, .unused:
        let fields = unpredictableFields + updated.unpredictableChanges(from: service)
        guard isAnnounced, !fields.isEmpty else { break }
        changes[name] = (
          .notVerified, "the effect of changing \(fields.formattedList()) cannot be predicted"
        )
      }
    }
    workCounts.routes = forecast.routeChanges.count
    plan.addAnnouncementChanges(
      of: services, before: old.configuration, after: new.configuration
    ) { changes[$0.namespacedName] }
    // Even an addition can send traffic to a node that is known to be faulty.
    let addresses = services.flatMap(\.ingressIPs).compactMap { IPAddress($0) }
    let keepsAdvertisements = addresses.allSatisfy { address in
      let pools = [old, new].map { $0.configuration.pool(containing: address) }
      return pools[0]?.l2Advertisements == pools[1]?.l2Advertisements
        && pools[0]?.bgpAdvertisements == pools[1]?.bgpAdvertisements
    }
    let keepsSessions =
      current.view.members == next.view.members
      && old.configuration.peers == new.configuration.peers
    dependsOnSpeakers =
      !changes.isEmpty || !keepsAdvertisements || !keepsSessions
      || services.contains { after.changedServices[$0.namespacedName] != nil }
    warnings += lostPeers.sorted().map {
      "BGPPeer \($0) would lose routes that other peers keep"
    }
  }

  /// Adds the Services that would get another outlet. Services with the same advertisements share one comparison.
  private mutating func addNewAnnouncements(
    of services: [Service], from state: ClusterState, _ old: ValidatedConfiguration,
    to after: ClusterState, _ new: ValidatedConfiguration
  ) {
    var additions: [[[AddressAdvertisements]]: AnnouncementOutlets] = [:]
    plan.addAnnouncementChanges(of: services, before: old, after: new) { service in
      let updated = after.changedServices[service.namespacedName] ?? service
      let current = state.advertisements(of: service, in: old)
      let next = after.advertisements(of: updated, in: new)
      let added =
        additions[[current, next]]
        ?? AnnouncementOutlets(next, in: new).subtracting(AnnouncementOutlets(current, in: old))
      additions[[current, next]] = added
      return added.summary.map { (.newlyAnnounced, $0) }
    }
    workCounts.routes += additions.count
  }

  /// Returns the denials, changes of address and announcements that occur only in a certain order of the objects.
  private func orderProblems(
    in states: [PartialApply], from state: ClusterState, to after: ClusterState,
    old: ConfigurationAssessment,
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
          areSpeakersDisabled: state.sources.areSpeakersDisabled,
          edited: Array(after.changedServices.values), deleted: after.deletedServices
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

  /// Whether the effect on every working announcement could be predicted.
  package var isVerified: Bool {
    unverified.isEmpty && !plan.changes.contains { $0.kind == .notVerified }
  }
}
