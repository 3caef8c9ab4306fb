package import KubernetesAPI

/// The keys of Service annotations. To add an annotation, add a case. The compiler then requires it to be handled in
/// ``hasDeprecatedKey`` and ``ServiceAnnotations``.
///
/// Each upstream annotation also has a deprecated key under `metallb.universe.tf/`, which is used if the stable key is
/// absent. A stable key with an empty value overrides the deprecated key.
package enum ServiceAnnotation: String, Sendable, Hashable, CaseIterable {
  /// Requests a pool by name.
  case addressPool = "address-pool"
  /// Requests one or two addresses, separated by a comma.
  case loadBalancerIPs = "loadBalancerIPs"
  /// Services with the same value can share an address.
  case allowSharedIP = "allow-shared-ip"
  /// Written by the controller: the pool that the addresses come from.
  case allocatedFromPool = "ip-allocated-from-pool"
  /// Requests a number of addresses per family, each announced from a different node. Not supported by upstream.
  case addressCount = "addresses"
  /// Written by the controller: the Service's most recent addresses. The controller prefers them when it reallocates.
  case lastAddresses = "last-addresses"

  private var hasDeprecatedKey: Bool {
    switch self {
    case .addressPool, .loadBalancerIPs, .allowSharedIP, .allocatedFromPool: true
    case .addressCount, .lastAddresses: false
    }
  }

  package static let deprecatedPrefix = "metallb.universe.tf"

  package var key: String { "metallb.io/\(rawValue)" }
  /// The deprecated key, or nil if the annotation never had one.
  package var deprecatedKey: String? {
    hasDeprecatedKey ? "\(Self.deprecatedPrefix)/\(rawValue)" : nil
  }

  /// Returns whether the key may be a MetalLB annotation with either prefix. This fast check rules out most keys.
  package static func hasMetalLBPrefix(_ key: String) -> Bool {
    key.utf8.starts(with: "metallb.".utf8)
  }
}

/// The MetalLB annotations of a Service. No other type reads the raw annotations. An empty annotation is treated as
/// absent.
package struct ServiceAnnotations: Sendable, Hashable {
  package var pool: String?
  /// The requested addresses, unparsed.
  package var addresses: String?
  package var sharingKey: String?
  /// Whether a sharing key is present, even if it is empty. Upstream speakers check only for its presence.
  package var hasSharingKey = false
  /// The requested number of addresses per family, unparsed.
  package var rawAddressCount: String?
  package var allocatedFromPool: String?
  package var lastAddresses: String?

  package init(_ metadata: ObjectMeta) {
    guard metadata.annotations.keys.contains(where: ServiceAnnotation.hasMetalLBPrefix) else {
      return
    }
    for annotation in ServiceAnnotation.allCases {
      // The stable key takes precedence over the deprecated key.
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
      case .addressCount: rawAddressCount = value
      case .lastAddresses: lastAddresses = value
      }
    }
  }

  /// The number of addresses per family, or nil if the annotation is not a number.
  package var addressCount: Int? {
    guard let rawAddressCount else { return 1 }
    return Int(rawAddressCount)
  }

  /// The annotation that requests specific addresses or a pool, if there is one.
  package var request: ServiceAnnotation? {
    addresses != nil ? .loadBalancerIPs : pool != nil ? .addressPool : nil
  }
}

extension ObjectMeta {
  /// The deprecated annotation keys that the object uses, sorted.
  package var deprecatedAnnotationKeys: [String] {
    annotations.keys.filter { key in
      ServiceAnnotation.hasMetalLBPrefix(key)
        && ServiceAnnotation.allCases.contains { $0.deprecatedKey == key }
    }.sorted()
  }
}
