package import Announcement
import ClusterConfiguration
package import KubernetesAPI
import KubernetesYAML
package import MetalLBAPI
import OperatorRendering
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
  private(set) var lostSettings: [WorkloadTakeover.LostSetting] = []
  private(set) var brokenReferences: [BrokenReference] = []
  /// A message for each kind that could not be checked for references.
  package private(set) var readFailures: [String] = []
  /// The stored fields that this version's CRDs would prune.
  fileprivate(set) var prunedFields: [PrunedField] = []
  /// A MetalLB resource that preserves the settings in ``lostSettings`` where possible.
  private(set) var suggestedResource: JSONValue?
  /// The Helm values to add when switching from upstream's chart. The rest of the report assumes them.
  private(set) var suggestedValues: JSONValue?

  /// - Parameters:
  ///   - services: All LoadBalancer Services, and all Services with external IPs.
  ///   - endpoints: The endpoints of the announced Services.
  ///   - cluster: The current cluster snapshot.
  ///   - migrated: The cluster snapshot with its post-migration settings and speakers.
  init(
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
    let owners = Dictionary(grouping: cluster.layer2Statuses.items.effective) { $0.service }
    let handled = Set(ServiceInventory(services, in: migrated).rows.map(\.name))
    for row in inventory.rows where !row.addresses.isEmpty {
      serviceCount += 1
      guard handled.contains(row.name) else {
        unhandledServices.append(row.name)
        continue
      }
      let nodes = Set((owners[row.name] ?? []).compactMap { $0.status?.node ?? $0.node })
      // While an address is moving, two nodes report it.
      guard nodes.count == 1, let node = nodes.first else { continue }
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
  init(
    _ services: [Service], endpoints: [NamespacedName: UsableEndpoints],
    in cluster: ClusterSnapshot, preview: MigrationPreview
  ) throws {
    self.init(
      services, endpoints: endpoints, in: cluster, migrated: try preview.applied(to: cluster))
    lostSettings = preview.lostSettings
    brokenReferences = preview.brokenReferences
    readFailures = preview.readFailures
    suggestedResource = preview.suggestedResource
    suggestedValues = preview.chartSwitch?.values
  }

  package var hasDifferences: Bool {
    !addressChanges.isEmpty || !moves.isEmpty || !rejectionMessages.isEmpty
      || !unhandledServices.isEmpty
      || !lostSettings.isEmpty || !prunedFields.isEmpty || !brokenReferences.isEmpty
  }

  package func text(_ style: TerminalStyle) -> String {
    let kept = serviceCount - unhandledServices.count - addressChanges.count { !$0.before.isEmpty }
    var lines = [
      "\(kept) of \(serviceCount.counted("Service")) would keep the same address.",
      "\(announcedCount - moves.count) of \(announcedCount.counted("layer 2 Service")) would stay on the same node.",
    ]
    lines += addressChanges.map(\.description)
    lines += unhandledServices.map {
      "Service \($0) would no longer be handled, because its class differs from spec.loadBalancerClass"
    }
    lines += moves.map { move in
      let what =
        move.expectedNode.map { "would move from \(move.currentNode) to \($0)" }
        ?? "is announced by \(move.currentNode), but would no longer be announced\(move.reason.map { ": \($0.message)" } ?? "")"
      return "Service \(move.service) \(what)"
    }
    if !rejectionMessages.isEmpty {
      lines.append(
        "\(rejectionMessages.count.counted("object")) would be fully or partially rejected:")
      lines += rejectionMessages.map { "  \($0)" }
    }
    if !prunedFields.isEmpty {
      lines.append(
        "\(prunedFields.count.counted("stored field")) would be pruned by this version's CRDs:")
      lines += prunedFields.map { "  \($0)" }
    }
    if !lostSettings.isEmpty {
      lines.append(
        "\(lostSettings.count.counted("setting")) of the running workloads would be lost:")
      lines += lostSettings.map { "  \($0)" }
    }
    if !brokenReferences.isEmpty {
      lines.append("\(brokenReferences.count.counted("reference")) to MetalLB would stop working:")
      lines += brokenReferences.map { "  \($0)" }
    }
    if !readFailures.isEmpty {
      lines.append("Some objects were not checked for references to MetalLB:")
      lines += readFailures.map { "  \($0)" }
    }
    let manifest = try? (suggestedValues ?? suggestedResource)?.yamlText()
    if suggestedValues != nil {
      lines.append("When you switch the chart, keep your values and add these:")
    } else if manifest != nil {
      lines.append("To keep the settings that have a field, use this resource:")
    }
    return lines.map { style.paragraph($0) }.joined() + (manifest.map { "---\n\($0)" } ?? "")
  }

  package var json: JSONValue {
    [
      "services": .integer(Int64(serviceCount)), "announced": .integer(Int64(announcedCount)),
      "addressChanges": addressChanges.json, "rejections": .strings(rejectionMessages),
      "unhandledServices": .strings(unhandledServices.map(\.description)),
      "lostSettings": .strings(lostSettings.map(\.description)),
      "brokenReferences": .strings(brokenReferences.map(\.description)),
      "unreadable": .strings(readFailures),
      "prunedFields": prunedFields.json,
      "suggestedResource": suggestedResource ?? .null,
      "suggestedValues": suggestedValues ?? .null,
      "moves": .array(
        moves.map { move in
          [
            "namespace": .string(move.service.namespace), "name": .string(move.service.name),
            "currentNode": .string(move.currentNode),
            "expectedNode": move.expectedNode.map { .string($0) } ?? .null,
            "reason": move.reason.map { .string($0.reason) } ?? .null,
          ]
        }),
    ]
  }
}

extension Inspector {
  /// Compares this version with the running MetalLB, without writing anything or querying a speaker.
  ///
  /// - Parameter proposed: The MetalLB resource to preview. The default depends on the existing installation.
  /// - Throws: ``InspectionError`` if the user cannot read the objects needed to compute address assignments and
  ///   announcing nodes.
  package func migrationReport(with proposed: MetalLB? = nil) async throws -> MigrationReport {
    let reader = ClusterReader(client: client)
    async let found = reader.servicesUsingAddresses()
    var cluster = try await readSnapshot(using: reader)
    let services = try await found.items
    let announced = Set(cluster.layer2Statuses.items.compactMap(\.service))
    let endpoints = try await reader.endpoints(
      of: services.map(\.namespacedName).filter { announced.contains($0) })
    cluster.copyReadFailures(from: reader)
    try cluster.requireReadable(
      Service.resource, Node.resource, Namespace.resource, EndpointSlice.resource,
      IPAddressPool.resource, L2Advertisement.resource, ServiceL2Status.resource)
    let preview = try await MigrationPreview(
      ClusterReader(client: client), cluster: cluster, proposed: proposed)
    var report = try MigrationReport(services, endpoints: endpoints, in: cluster, preview: preview)
    report.prunedFields = try await ClusterReader(client: client).prunedFields(
      in: cluster.location.namespace)
    return report
  }
}
