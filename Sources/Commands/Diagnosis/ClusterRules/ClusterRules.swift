package import ClusterModel
package import MetalLBAPI

/// The rules of `status` and `explain`. Each rule is a method that returns findings, and needs no knowledge of the other rules.
package struct ClusterRules {
  let cluster: ClusterSnapshot
  let commands: CommandBuilder
  let componentPods: [ComponentPod]
  /// The Services, or nil if they were not read.
  var inventory: ServiceInventory?
  var pools: [StatusReport.Pool] = []
  var sessions: [SessionReport.Session] = []
  var speakerResponses: [String: SpeakerResponse] = [:]
  /// The nodes whose speaker Pod is ready but did not respond to a query.
  var unresponsiveNodes: [String] = []

  package init(cluster: ClusterSnapshot, commands: CommandBuilder) {
    self.cluster = cluster
    self.commands = commands
    componentPods = cluster.componentPods
  }

  var namespace: String { cluster.location.namespace }
  var services: [ServiceInventory.Row] { inventory?.rows ?? [] }

  /// The rules, in the order in which their findings are shown.
  private var rules: [() -> [Finding]] {
    [
      imageProblems, conflictingInstallationProblems, driftProblems, conditionProblems,
      missingOperatorProblems,
      scaledDownWorkloadProblems, rejectedTokenProblems, unreadyPodProblems, missingPodProblems,
      missingWorkloadProblems,
      restartProblems, speakerCoverageProblems, inactiveOptionProblems, exclusionProblems,
      webhookProblems,
      rejectedObjectProblems, missingPoolProblems, configurationWarnings, examplePoolProblems,
      frrProblems, componentReportedProblems,
      proxyProblems, annotationProblems, unhandledClassProblems, nearlyFullPoolProblems,
      duplicateAddressProblems, pendingServiceProblems,
      proxyNameLabelProblems, lostSpeakerProblems, gossipPartitionProblems, multipleOwnerProblems,
      sharedAddressOwnerProblems, addressConflictProblems,
      bgpSessionProblems, pathProblems, metricsProblems, platformProblems,
    ]
  }

  /// Returns the findings of all rules, including those that another finding explains.
  func allFindings() -> [Finding] {
    guard !cluster.isUninstalled else { return [notInstalledProblem] }
    return addingUnannouncedServices(to: rules.flatMap { $0() })
  }

  /// Returns the findings that no other finding explains, with the failures first.
  func findings() -> [Finding] {
    let all = allFindings()
    let index = CauseIndex(all)
    return all.filter { index.cause(of: $0) == nil }.failuresFirst
  }

  /// Returns the unmet prerequisite that keeps all Pods of a component from starting, or nil if there is none.
  package func cause(ofStopped component: MetalLBComponent) -> Finding? {
    guard !cluster.isUninstalled else { return notInstalledProblem }
    guard let components = cluster.components else { return nil }
    let awaitsOperator =
      components.missingComponents.contains(component) && components[.operator] != nil
    guard !awaitsOperator else { return findings().first }
    return imageProblems().first { $0.affects.contains(.component(component)) }
  }
}
