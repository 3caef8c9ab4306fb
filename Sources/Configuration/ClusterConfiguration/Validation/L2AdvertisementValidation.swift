import KubernetesAPI
import MetalLBAPI

/// An `L2Advertisement` that is valid on its own.
struct ParsedL2Advertisement: Sendable, Hashable {
  var poolSelection: PoolSelection
  var configured: ConfiguredL2Advertisement

  /// Validates an advertisement on its own, without considering other objects.
  /// - Throws: The first error, in field order.
  init(_ advertisement: L2Advertisement) throws(FieldError) {
    let spec = advertisement.spec ?? L2Advertisement.Spec()
    poolSelection = try PoolSelection(
      names: spec.ipAddressPools ?? [], selectors: spec.ipAddressPoolSelectors ?? [])
    configured = ConfiguredL2Advertisement(
      source: ConfigurationObject(advertisement), nodeSelectors: spec.nodeSelectors ?? [],
      interfaces: Set(spec.interfaces ?? []).sorted(), serviceSelectors: spec.serviceSelectors ?? []
    )
    let extensions = spec.extensions?.withoutUnknownValues
    configured.detectsDuplicateAddresses = extensions?.duplicateAddressDetection != .disabled
    configured.isBalanced = extensions?.placement == .balanced
    configured.isStickyAcrossRestarts = extensions?.onRestart != .move
    configured.respondsToAddressResolution = extensions?.addressResolution != .disabled
    configured.floatingIPHook = extensions?.floatingIPHook

    try SelectorValidation.check(spec.nodeSelectors, field: "spec.nodeSelectors")
    try SelectorValidation.check(spec.serviceSelectors, field: "spec.serviceSelectors")
    for (index, preferred) in (spec.preferredNodeSelectors ?? []).enumerated() {
      let field = "spec.preferredNodeSelectors[\(index)]"
      try checkRange(preferred.weight, 1...100, .invalidWeight, field: "\(field).weight")
      try SelectorValidation.check(preferred.preference, field: "\(field).preference")
      configured.preferredNodes.append(
        .init(weight: preferred.weight, selector: preferred.preference))
    }
    configured.gateways = try Gateway.parse(extensions?.returnPath?.gateways ?? [])
    if let floatingIPHook = configured.floatingIPHook, !floatingIPHook.hasUsableURL {
      throw FieldError(
        .invalidExtension, field: "spec.extensions.floatingIPHook.url",
        "not a valid hook URL: use an https:// URL with a host and a path, and without a username or password"
      )
    }
  }
}

extension L2Advertisement.FloatingIPHook {
  /// Whether the URL has the form `https://host[:port][/path]`. Credentials belong in the Secret, because anyone who
  /// can read the object can read the URL.
  fileprivate var hasUsableURL: Bool {
    let scheme = "https://"
    guard url.lowercased().hasPrefix(scheme), !url.contains(where: \.isWhitespace) else {
      return false
    }
    let authority = url.dropFirst(scheme.count).prefix { !"/?#".contains($0) }
    return !authority.isEmpty && !authority.contains("@") && !authority.hasPrefix(":")
  }
}
