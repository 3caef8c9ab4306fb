import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment

/// Checks for a missing installation and for mistakes that the webhooks also report.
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

  /// Whether the Service has an address from a range that causes an `OutsideSubnet` warning.
  var isOutsideNodeSubnets: Bool {
    guard let pool = addressChecker.pool else { return false }
    return cluster.sources.occupiedAddresses.rangesOutsideSubnets(of: pool).contains { range in
      addressChecker.addresses.contains { range.contains($0) }
    }
  }
}
