import KubernetesAPI
import MetalLBAPI

extension ObjectMeta {
  /// Warnings about annotations and labels that appear to be meant for MetalLB but have no effect, each with a
  /// suggested fix.
  var annotationWarnings: [String] {
    let groups = ["metallb.io", ServiceAnnotation.deprecatedPrefix]
    func unprefixedName(of key: String) -> String? {
      let parts = key.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
      return parts.count == 2 && groups.contains(String(parts[0])) ? String(parts[1]) : nil
    }
    let unknown = annotations.keys.filter(ServiceAnnotation.hasMetalLBPrefix).sorted().compactMap {
      key -> String? in
      guard let name = unprefixedName(of: key) else { return nil }
      let known = ServiceAnnotation(rawValue: name)
      guard known?.key != key, known == nil || known?.deprecatedKey == nil else { return nil }
      let remedy =
        (known ?? ServiceAnnotation(closestTo: name)).map { "use \($0.key) instead" } ?? "remove it"
      return "annotation \(key) is not recognized and has no effect: \(remedy)"
    }
    let misplaced = labels.keys.filter(ServiceAnnotation.hasMetalLBPrefix).sorted().compactMap {
      key -> String? in
      guard let name = unprefixedName(of: key) else { return nil }
      let annotation = ServiceAnnotation(rawValue: name) ?? ServiceAnnotation(closestTo: name)
      return annotation.map { "label \(key) has no effect: use the annotation \($0.key) instead" }
    }
    return unknown + misplaced
  }
}

extension ServiceAnnotation {
  /// Annotation names that users often guess, each mapped to the intended annotation. Typos are matched separately.
  private static let commonMistakes: [String: Self] = [
    "pool": .addressPool, "pool-name": .addressPool, "ip-address-pool": .addressPool,
    "ip": .loadBalancerIPs, "ips": .loadBalancerIPs, "ip-address": .loadBalancerIPs,
    "address": .loadBalancerIPs, "load-balancer-ip": .loadBalancerIPs,
    "shared-ip": .allowSharedIP, "sharing-key": .allowSharedIP, "share-ip": .allowSharedIP,
  ]

  /// Finds the annotation that was most likely intended. Returns `nil` if there is no clear match.
  fileprivate init?(closestTo name: String) {
    let writtenByController: [Self] = [.allocatedFromPool, .configuredOnNodes, .lastAddresses]
    var known = Self.commonMistakes
    for annotation in Self.allCases where !writtenByController.contains(annotation) {
      known[annotation.rawValue] = annotation
    }
    let matches = Set(name.closestMatches(among: known.keys).compactMap { known[$0] })
    guard let annotation = matches.first, matches.count == 1 else { return nil }
    self = annotation
  }
}
