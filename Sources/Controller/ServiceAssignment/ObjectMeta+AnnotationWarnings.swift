import KubernetesAPI
import MetalLBAPI

extension ObjectMeta {
  /// The maximum number of annotations, and of labels, that are examined. An object can have thousands of them.
  private static let maximumExaminedKeys = 5

  /// Warnings about annotations and labels that appear to be meant for MetalLB but have no effect, each with a
  /// suggested fix.
  var annotationWarnings: [String] {
    let unknown = Self.metalLBKeys(in: annotations).filter { key, name in
      let known = ServiceAnnotation(rawValue: name)
      return known?.key != key && known?.deprecatedKey == nil
    }.prefix(Self.maximumExaminedKeys).map { key, name in
      let intended = ServiceAnnotation(rawValue: name) ?? ServiceAnnotation(closestTo: name)
      let remedy = intended.map { "use \($0.key) instead" } ?? "remove it"
      return "annotation \(key) is not recognized and has no effect: \(remedy)"
    }
    let misplaced = Self.metalLBKeys(in: labels).prefix(Self.maximumExaminedKeys).compactMap {
      key, name in
      let intended = ServiceAnnotation(rawValue: name) ?? ServiceAnnotation(closestTo: name)
      return intended.map { "label \(key) has no effect: use the annotation \($0.key) instead" }
    }
    return unknown + misplaced
  }

  /// Returns the keys that have one of MetalLB's prefixes, sorted, each with the name that follows the prefix.
  private static func metalLBKeys(in entries: [String: String]) -> [(key: String, name: String)] {
    let prefixes = ["metallb.io/", ServiceAnnotation.deprecatedPrefix + "/"]
    return entries.keys.filter(ServiceAnnotation.hasMetalLBPrefix).sorted().compactMap { key in
      prefixes.first { key.utf8.starts(with: $0.utf8) }.map {
        (key, String(key.dropFirst($0.count)))
      }
    }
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
    let writtenByController: [Self] = [.allocatedFromPool, .lastAddresses]
    var known = Self.commonMistakes
    for annotation in Self.allCases where !writtenByController.contains(annotation) {
      known[annotation.rawValue] = annotation
    }
    let matches = Set(name.closestMatches(among: known.keys).compactMap { known[$0] })
    guard let annotation = matches.first, matches.count == 1 else { return nil }
    self = annotation
  }
}
