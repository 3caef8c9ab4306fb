package import KubernetesAPI

/// The keys of annotations on Services. For a new one, add a case: the compiler asks for its ``traits`` and for its value in
/// ``ServiceAnnotations``.
///
/// Those of upstream have a deprecated twin below `metallb.universe.tf/`, which counts where the stable key is absent; a stable key
/// with an empty value hides its twin.
package enum ServiceAnnotation: String, Sendable, Hashable, CaseIterable {
  /// Asks for a pool by name.
  case addressPool = "address-pool"
  /// Asks for one or two addresses, separated by a comma.
  case loadBalancerIPs = "loadBalancerIPs"
  /// Services with the same value may hold one address together.
  case allowSharedIP = "allow-shared-ip"
  /// Written by the controller: the pool that the addresses come from.
  case allocatedFromPool = "ip-allocated-from-pool"
  /// The number of addresses of each family, each on another node. Upstream does not have it.
  case addressCount = "addresses"

  /// Whether the annotation has a deprecated twin, and whether speakers need it. They keep no others in memory.
  private var traits: (hasTwin: Bool, isForSpeakers: Bool) {
    switch self {
    case .addressPool, .loadBalancerIPs, .allocatedFromPool: (hasTwin: true, isForSpeakers: false)
    case .allowSharedIP: (hasTwin: true, isForSpeakers: true)
    case .addressCount: (hasTwin: false, isForSpeakers: true)
    }
  }

  package static let deprecatedPrefix = "metallb.universe.tf"

  package var key: String { "metallb.io/\(rawValue)" }
  /// Nil where there never was one.
  package var deprecatedKey: String? {
    traits.hasTwin ? "\(Self.deprecatedPrefix)/\(rawValue)" : nil
  }

  /// Whether a key may be one of ours, in either group: a quick check that most keys fail.
  package static func mayBeOurs(_ key: String) -> Bool { key.utf8.starts(with: "metallb.".utf8) }

  /// Whether a key is that of an annotation which speakers need.
  package static func isForSpeakers(_ key: String) -> Bool {
    mayBeOurs(key)
      && allCases.contains { $0.traits.isForSpeakers && [$0.key, $0.deprecatedKey].contains(key) }
  }
}

/// The annotations of a Service as values. No other type reads the annotations themselves. An empty annotation counts as absent.
package struct ServiceAnnotations: Sendable, Hashable {
  package var pool: String?
  /// Addresses as they are written.
  package var addresses: String?
  package var sharingKey: String?
  /// Whether there is a sharing key, even an empty one: speakers of upstream look at nothing else.
  package var hasSharingKey = false
  /// The number of addresses of each family, as it is written.
  package var writtenCount: String?
  package var allocatedFromPool: String?

  package init(_ metadata: ObjectMeta) {
    guard metadata.annotations.keys.contains(where: ServiceAnnotation.mayBeOurs) else { return }
    for annotation in ServiceAnnotation.allCases {
      // The text in force.
      guard
        let text = metadata.annotations[annotation.key]
          ?? annotation.deprecatedKey.flatMap({ metadata.annotations[$0] })
      else { continue }
      let value = text.isEmpty ? nil : text
      switch annotation {
      case .addressPool: pool = value
      case .loadBalancerIPs: addresses = value
      case .allowSharedIP: (sharingKey, hasSharingKey) = (value, true)
      case .allocatedFromPool: allocatedFromPool = value
      case .addressCount: writtenCount = value
      }
    }
  }

  /// The number of addresses of each family; nil where it is no number.
  package var count: Int? {
    guard let writtenCount else { return 1 }
    return Int(writtenCount)
  }

  /// The annotation that asks for certain addresses or a pool.
  package var request: ServiceAnnotation? {
    addresses != nil ? .loadBalancerIPs : pool != nil ? .addressPool : nil
  }
}

extension ObjectMeta {
  /// Removes the annotations of other programs, which may have 256 KB.
  package mutating func dropForeignAnnotations() {
    annotations = annotations.filter { ServiceAnnotation.mayBeOurs($0.key) }
  }

  /// Keys of the deprecated group that are in use, sorted.
  package var deprecatedAnnotationKeys: [String] {
    annotations.keys.filter { key in
      ServiceAnnotation.mayBeOurs(key)
        && ServiceAnnotation.allCases.contains { $0.deprecatedKey == key }
    }.sorted()
  }
}
