package import Announcement
import ClusterConfiguration
package import ClusterModel
package import KubernetesAPI
package import OperatorRendering
package import ServiceAssignment

/// The output of `metallb plan --migrate`: how this version's decisions would differ from those of the running MetalLB.
package struct MigrationReport: Sendable {
  /// A Service whose layer 2 owner would change.
  package struct Move: Sendable, Hashable {
    package var service: NamespacedName
    package var currentNode: String
    /// The node that this version would elect, or nil if no node is eligible.
    package var expectedNode: String?
    /// The reason why no node is eligible.
    package var reason: ReasonDescriptor?
  }

  /// The number of Services that have an address from this MetalLB installation.
  package private(set) var serviceCount = 0
  /// The number of Services with exactly one layer 2 owner.
  package private(set) var announcedCount = 0
  package private(set) var addressChanges: [AssignmentPlan.Change] = []
  package private(set) var moves: [Move] = []
  /// The objects that would be rejected, with the reason.
  package private(set) var rejectionMessages: [String] = []
  /// The Services that MetalLB would no longer handle, because their class would no longer match.
  package private(set) var unhandledServices: [NamespacedName] = []
  /// The workload settings that would be lost when the operator takes over.
  package private(set) var lostSettings: [WorkloadTakeover.LostSetting] = []
  package private(set) var brokenReferences: [BrokenReference] = []
  /// The settings of Flux or Argo CD to change for the migration.
  package private(set) var installerSettings: [InstallerSetting] = []
  /// A message for each kind that could not be checked for references.
  package private(set) var readFailures: [String] = []
  /// The stored fields that this version's CRDs would prune.
  package var prunedFields: [PrunedField] = []
  /// A MetalLB resource that preserves the settings in ``lostSettings`` where possible.
  package private(set) var suggestedResource: JSONValue?
  /// The Helm values to add when switching from upstream's chart. The rest of the report assumes them.
  package private(set) var suggestedValues: JSONValue?

  /// - Parameters:
  ///   - services: All LoadBalancer Services, and all Services with external IPs.
  ///   - endpoints: The endpoints of the announced Services.
  ///   - cluster: The current cluster snapshot.
  ///   - migrated: The cluster snapshot with its post-migration settings and speakers.
  package init(
    _ services: [Service], endpoints: [NamespacedName: UsableEndpoints],
    in cluster: ClusterSnapshot, migrated: ClusterSnapshot
  ) {
    let unsupported = cluster.assessment.warnings.filter { $0.reason == .unsupportedByBackend }
    rejectionMessages =
      cluster.assessment.problems.map(\.description) + unsupported.map(\.description)
    let plan = AssignmentPlan(
      takingOver: services, by: cluster.assessment,
      loadBalancerClass: migrated.loadBalancerClass ?? "")
    addressChanges = plan.changes
    let inventory = ServiceInventory(services, in: cluster)
    let owners = AnnouncementModel(cluster).reportedLayer2Owners
    let handled = Set(ServiceInventory(services, in: migrated).rows.map(\.name))
    for row in inventory.rows where !row.addresses.isEmpty {
      serviceCount += 1
      guard handled.contains(row.name) else {
        unhandledServices.append(row.name)
        continue
      }

      // While an address is moving, two nodes report it.
      guard let nodes = owners[row.name]?.nodes, nodes.count == 1, let node = nodes.first?.name
      else { continue }
      announcedCount += 1
      var move = Move(service: row.name, currentNode: node)
      do throws(Ineligibility) {
        let eligibility = try migrated.eligibility(of: row.service, endpoints: endpoints[row.name])
        move.expectedNode = eligibility.order.first
      } catch {
        move.reason = error.descriptor
      }
      if move.expectedNode != node { moves.append(move) }
    }
  }

  /// Compares the running MetalLB with the workloads that the operator would run.
  package init(
    _ services: [Service], endpoints: [NamespacedName: UsableEndpoints],
    in cluster: ClusterSnapshot, preview: MigrationPreview
  ) throws {
    self.init(
      services, endpoints: endpoints, in: cluster, migrated: try preview.applied(to: cluster))
    lostSettings = preview.lostSettings
    brokenReferences = preview.brokenReferences
    installerSettings = preview.installerSettings
    readFailures = preview.readFailures
    suggestedResource = preview.suggestedResource
    suggestedValues = preview.chartSwitch?.values
  }

  package var hasDifferences: Bool {
    !addressChanges.isEmpty || !moves.isEmpty || !rejectionMessages.isEmpty
      || !unhandledServices.isEmpty || !installerSettings.isEmpty
      || !lostSettings.isEmpty || !prunedFields.isEmpty || !brokenReferences.isEmpty
  }

}
