import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment

/// Applies the findings of `metallb status`, the webhooks and the controller to one Service.
extension ServiceChecker {
  /// Reports why the component that the Service needs next is not running, or returns nil if there is no such cause.
  func installationCheck() -> Finding? {
    let needsSpeaker = !addressChecker.addresses.isEmpty
    if needsSpeaker, cluster.areSpeakersDisabled { return nil }
    var cause = rules.cause(ofStopped: needsSpeaker ? .speaker : .controller)
    cause?.step = .installation
    cause?.state = .failed
    return cause
  }

  /// Reports the annotations and labels that appear to be meant for MetalLB but have no effect.
  func annotationChecks() -> [Finding] {
    service.service.metadata.annotationWarnings.map { warning in
      let mayBlockAllocation = warning.replacement != nil && addressChecker.addresses.isEmpty
      return Finding(
        at: .annotations, mayBlockAllocation ? .failed : .warning, .unknownAnnotation,
        warning.message,
        advice: [commands.correctionAdvice(for: warning, of: service.service)],
        headline: warning.replacement.map { _ in "its annotation \(warning.key) is misspelled" })
    }
  }

  /// Reports the warnings about the addresses of the Service's pool.
  func poolChecks() -> [Finding] {
    guard let pool = addressChecker.pool else { return [] }
    // A successful connection shows that the network routes the addresses to the nodes.
    let isMisplaced = isOutsideNodeSubnets && !isReachable()
    let wasTested = !probeReport.connectionAttempts.isEmpty
    return cluster.assessment.warnings.filter { $0.object == pool.source }.compactMap { warning in
      let isCause = warning.reason == .outsideSubnet && isMisplaced
      guard isCause || warning.reason == .occupiedAddresses else { return nil }
      let problem = Finding(warning, commands: commands)
      return Finding(
        at: .pool, .warning, problem.reason, problem.message, advice: problem.advice,
        headline: isCause && wasTested ? "its address is outside the nodes' subnets" : nil)
    }
  }

  /// Whether the Service has an address from a range that causes an `OutsideSubnet` warning.
  var isOutsideNodeSubnets: Bool {
    guard let pool = addressChecker.pool else { return false }
    return cluster.sources.occupiedAddresses.rangesOutsideSubnets(of: pool).contains { range in
      addressChecker.addresses.contains { range.contains($0) }
    }
  }
}
