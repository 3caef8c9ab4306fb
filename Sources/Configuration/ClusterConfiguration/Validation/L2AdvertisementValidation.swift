package import KubernetesAPI
package import MetalLBAPI

/// An `L2Advertisement` that is valid on its own.
package struct ParsedL2Advertisement: Sendable, Hashable {
  package var selection: PoolSelection
  package var nodeSelectors: [LabelSelector]
  package var interfaces: [String]
  package var serviceSelectors: [LabelSelector]
  package var preferredNodes: [ConfiguredL2Advertisement.PreferredNodes]
  package var detectsDuplicates: Bool
  package var refreshInterval: Duration?
  package var drainTriggers: Set<DrainTrigger>
  package var isBalanced: Bool
  package var needsCamelCaseSupport: Bool
  package var staysOnRestart: Bool
  package var respondsToAddressResolution: Bool
  package var floatingIPHook: L2Advertisement.FloatingIPHook?

  /// Runs all checks of an advertisement that do not depend on other objects.
  /// - Throws: The first error, in field order.
  package init(_ advertisement: L2Advertisement) throws(FieldError) {
    let spec = advertisement.spec ?? L2Advertisement.Spec()
    selection = try PoolSelection(
      names: spec.ipAddressPools ?? [], selectors: spec.ipAddressPoolSelectors ?? [])
    nodeSelectors = spec.nodeSelectors ?? []
    interfaces = Set(spec.interfaces ?? []).sorted()
    serviceSelectors = spec.serviceSelectors ?? []
    preferredNodes = []
    // The schema allows no other values; those of a newer version are ignored.
    let extensions = spec.extensions
    detectsDuplicates = extensions?.duplicateAddressDetection != .disabled
    refreshInterval = extensions?.gratuitousRefreshSeconds.map { .seconds(max(10, Int64($0))) }
    drainTriggers = DrainTrigger.parse(extensions?.drainOn)
    isBalanced = extensions?.ownership?.value == .balanced
    needsCamelCaseSupport = extensions?.ownership == AnySpelling(.balanced)
    staysOnRestart = extensions?.onRestart != .move
    respondsToAddressResolution = extensions?.addressResolution != .disabled
    floatingIPHook = extensions?.floatingIPHook

    try SelectorValidation.check(nodeSelectors, field: "spec.nodeSelectors")
    try SelectorValidation.check(serviceSelectors, field: "spec.serviceSelectors")
    for (index, preferred) in (spec.preferredNodeSelectors ?? []).enumerated() {
      let field = "spec.preferredNodeSelectors[\(index)]"
      guard 1...100 ~= preferred.weight else {
        throw FieldError(
          .invalidWeight, field: "\(field).weight",
          "\(preferred.weight) is out of range: must be between 1 and 100")
      }
      try SelectorValidation.check(preferred.preference, field: "\(field).preference")
      preferredNodes.append(.init(weight: Int(preferred.weight), selector: preferred.preference))
    }
    if let floatingIPHook, !floatingIPHook.hasUsableURL {
      throw FieldError(
        .invalidExtension, field: "spec.extensions.floatingIPHook.url",
        "\"\(floatingIPHook.url)\" is not a valid hook URL: use an https:// URL with a host and a path, and without a username or password"
      )
    }
  }

  func configured(source: ConfigurationObject) -> ConfiguredL2Advertisement {
    var configured = ConfiguredL2Advertisement(
      source: source, nodeSelectors: nodeSelectors, interfaces: interfaces,
      serviceSelectors: serviceSelectors, preferredNodes: preferredNodes)
    configured.detectsDuplicates = detectsDuplicates
    configured.refreshInterval = refreshInterval
    configured.drainTriggers = drainTriggers
    configured.isBalanced = isBalanced
    configured.needsCamelCaseSupport = needsCamelCaseSupport
    configured.staysOnRestart = staysOnRestart
    configured.respondsToAddressResolution = respondsToAddressResolution
    configured.floatingIPHook = floatingIPHook
    return configured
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
