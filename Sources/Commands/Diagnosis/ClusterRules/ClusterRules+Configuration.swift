import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI

/// Finds errors and likely mistakes in the configuration.
extension ClusterRules {

  func rejectedObjectProblems() -> [Finding] {
    cluster.configurationProblems.map { problem in
      let reference = problem.object.reference
      var name = reference.kindAndName
      if let entry = problem.object.entry { name += ", \(entry)," }
      return Finding(
        .failed, .objectRejected, .configuration(problem.object),
        "\(name) is invalid: \(problem.error)",
        advice: [commands.editAdvice(for: reference)],
        affects: problem.affectsPools ? [.allPools] : [])
    }
  }

  func missingPoolProblems() -> [Finding] {
    guard cluster.canReadPools, cluster.configuration.pools.isEmpty else { return [] }
    var finding = Finding(
      .warning, .noPool, .allPools, "no address pool is configured",
      advice: [commands.createPoolAdvice(in: namespace)],
      dependsOn: [.component(.controller), .allPools])
    if !services.isEmpty {
      finding.state = .failed
      finding.message += ", so Services cannot get an address"
    }
    return [finding]
  }

  func configurationWarnings() -> [Finding] {
    // Most warnings are about missing references, so they may be false positives if some kinds could not be read.
    let isComplete = cluster.canRead(
      IPAddressPool.resource, L2Advertisement.resource, BGPAdvertisement.resource, BGPPeer.resource)
    return cluster.assessment.warnings.compactMap { warning in
      let isCertain = isComplete || warning.reason == .noNodeSelected
      let isDisproved =
        [.poolNotAdvertised, .outsideSubnet].contains(warning.reason)
        && cluster.poolProbes[warning.object] == .reachable
      guard isCertain, !isDisproved, warning.reason != .duplicateDefinition else { return nil }
      var finding = Finding(warning, commands: commands)
      if warning.predictsNoAnnouncement { finding.dependsOn = [.configuration(warning.object)] }
      if warning.reason == .familyNotCarried, hasUncarriedAddress(in: warning.object) {
        finding.state = .failed
        finding.reason = .familyNotCarried
      }
      return finding
    }
  }

  func examplePoolProblems() -> [Finding] {
    cluster.configuration.pools.compactMap { pool in
      guard cluster.sources.occupiedAddresses.rangesOutsideSubnets(of: pool).isEmpty,
        let range = pool.ranges.first(where: cluster.isExampleRange)
      else { return nil }
      return Finding(
        .warning, .documentationAddress, .pool(pool.name),
        "pool \(pool.name) contains \(range.notation), which is reserved for documentation and is probably unreachable",
        advice: [commands.replaceAddressesAdvice(for: pool)])
    }
  }

  func frrProblems() -> [Finding] {
    cluster.frrRejections.map { Finding(.failed, .rejectedByFRR, .metalLB, $0) }
  }

  /// Returns the errors and warnings that appear only in the components' ConfigurationStates. Examples are an invalid
  /// password in a Secret and a port that is already in use.
  func componentReportedProblems() -> [Finding] {
    let advertisements = cluster.configuration.pools.flatMap(\.l2Advertisements).map(\.source)
    return cluster.reportedProblems.map { report in
      let line = report.problem.message
      let states = report.states
      let names = states.map(\.metadata.name)
      let first = names[0]
      var finding = Finding(
        .warning, .likelyMistake,
        .object(kind: ConfigurationState.resource.kind, name: first),
        "\(line); reported by \(names.formattedList(limit: 3))",
        advice: [
          .nextStep(
            "read the component's full report",
            command: commands.kubectl("describe configurationstate \(first)", in: namespace))
        ], affects: states.compactMap(\.speakerNode).map { .speaker(node: $0) },
        dependsOn: advertisements.filter(report.problem.reportsNoInterface).map {
          .configuration($0)
        })
      if let kind = report.problem.source?.kind, let name = report.problem.source?.name {
        finding.affects.append(.object(kind: kind, name: name))
      }
      if report.problem.isError {
        finding.state = .failed
        finding.reason = .objectRejected
      }
      return finding
    }
  }

  /// Reports closed metrics endpoints, which leave the alerts without data.
  func metricsProblems() -> [Finding] {
    cluster.metricsFailures.map { failure, states in
      let names = states.map(\.metadata.name)
      return Finding(
        .warning, .metricsUnavailable,
        .object(kind: ConfigurationState.resource.kind, name: names[0]),
        "the metrics endpoint of \(names.formattedList(limit: 3)) is closed: \(failure)",
        affects: states.compactMap(\.speakerNode).map { .speaker(node: $0) })
    }
  }

}

extension Finding {
  /// Converts a warning that the webhooks and the controller also report.
  init(_ warning: ConfigurationWarning, commands: CommandBuilder) {
    let reference = warning.object.reference
    self.init(
      .warning, warning.reason == .outsideSubnet ? .outsideSubnet : .likelyMistake,
      .configuration(warning.object), "\(reference.kindAndName): \(warning.message)",
      advice: [commands.editAdvice(for: reference)])
  }
}
