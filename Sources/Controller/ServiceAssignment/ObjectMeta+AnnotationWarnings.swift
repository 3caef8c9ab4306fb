package import KubernetesAPI
import MetalLBAPI

/// An annotation or label of a Service that appears to be meant for MetalLB but has no effect.
package struct AnnotationWarning: Sendable, Hashable {
  package var key: String
  /// The key to rename the annotation to. Nil for a label, if no key is similar, or if the Service has both keys.
  package var replacement: String?
  package var message: String
}

extension ObjectMeta {
  /// The maximum number of annotations, and of labels, that are examined. An object can have thousands of them.
  private static let maximumExaminedKeys = 5

  /// Warnings about annotations and labels that appear to be meant for MetalLB but have no effect, each with a
  /// suggested fix.
  package var annotationWarnings: [AnnotationWarning] {
    let unknown = Self.metalLBKeys(in: annotations).filter { key, name in
      let known = ServiceAnnotation(rawValue: name)
      return known?.key != key && (known?.deprecatedKey == nil || !Self.hasKnownPrefix(key))
    }.prefix(Self.maximumExaminedKeys).map { key, name in
      let intended = ServiceAnnotation(rawValue: name) ?? ServiceAnnotation(closestTo: name)
      let remedy = intended.map { "use \($0.key) instead" } ?? "remove it"
      let isMissing = intended?.firstKey(in: annotations) == nil
      return AnnotationWarning(
        key: key, replacement: isMissing ? intended?.key : nil,
        message: "annotation \(key) is not recognized and has no effect: \(remedy)")
    }
    let misplaced = Self.metalLBKeys(in: labels).prefix(Self.maximumExaminedKeys).compactMap {
      key, name in
      let intended = ServiceAnnotation(rawValue: name) ?? ServiceAnnotation(closestTo: name)
      return intended.map {
        AnnotationWarning(
          key: key, message: "label \(key) has no effect: use the annotation \($0.key) instead")
      }
    }
    return unknown + misplaced
  }

  private static func hasKnownPrefix(_ key: String) -> Bool {
    ["metallb.io/", ServiceAnnotation.deprecatedPrefix + "/"].contains {
      key.utf8.starts(with: $0.utf8)
    }
  }

  /// Returns whether the key has one of MetalLB's prefixes, or one of its names under a similar prefix such as
  /// `metallb.org` or `metalb.io`.
  package static func isMeantForMetalLB(_ key: String) -> Bool {
    if hasKnownPrefix(key) { return true }
    let expected = "metallb"
    let vendor = key.utf8.prefix { $0 != UInt8(ascii: ".") && $0 != UInt8(ascii: "/") }
    let hasSimilarLength = abs(vendor.count - expected.utf8.count) <= 1
    guard hasSimilarLength, ServiceAnnotation(rawValue: unprefixedName(of: key)) != nil else {
      return false
    }
    // Two edits would match other projects, such as `metal3.io`.
    return String(decoding: vendor, as: UTF8.self).lowercased().editDistance(to: expected) <= 1
  }

  private static func unprefixedName(of key: String) -> String {
    String(key.drop { $0 != "/" }.dropFirst())
  }

  /// Returns the sorted keys that are meant for MetalLB, each with the name that follows the prefix.
  private static func metalLBKeys(in entries: [String: String]) -> [(key: String, name: String)] {
    entries.keys.filter(isMeantForMetalLB).sorted().map { ($0, unprefixedName(of: $0)) }
  }
}

extension Service {
  /// Returns the Service with the annotations that its misspelled annotations and misplaced labels stand for, along
  /// with the first of their keys and its replacement. Returns `nil` if it has no such mistake.
  func correctingAnnotations() -> (key: String, replacement: String, service: Service)? {
    let warnings = metadata.annotationWarnings
    guard !warnings.isEmpty else { return nil }
    var corrections = warnings.compactMap { warning in
      warning.replacement.map { (warning.key, $0, metadata.annotations[warning.key]) }
    }
    // A label with a similar name may be meant for a pool's `serviceSelectors`.
    for annotation in ServiceAnnotation.allCases {
      guard let key = annotation.firstKey(in: metadata.labels),
        annotation.firstKey(in: metadata.annotations) == nil
      else { continue }
      corrections.append((key, annotation.key, metadata.labels[key]))
    }
    guard let (firstKey, firstReplacement, _) = corrections.first else { return nil }
    var corrected = self
    corrected.metadata.annotations = metadata.annotations.filter { key, _ in
      ServiceAnnotation.allCases.contains { $0.key == key || $0.deprecatedKey == key }
    }
    for (_, replacement, value) in corrections {
      corrected.metadata.annotations[replacement] = value
      if replacement == ServiceAnnotation.loadBalancerIPs.key {
        corrected.spec?.loadBalancerIP = nil
      }
    }
    return (firstKey, firstReplacement, corrected)
  }
}

extension ServiceAnnotation {
  /// Returns the annotation's current or deprecated key, if the entries have one.
  func firstKey(in entries: [String: String]) -> String? {
    [key, deprecatedKey].compactMap(\.self).first { entries[$0] != nil }
  }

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
