import KubernetesAPI
import MetalLBAPI

extension ConfigurationSources {
  /// Warnings about fields that are set but have no effect.
  var ignoredFieldWarnings: [ConfigurationWarning] {
    bgpAdvertisements.sortedByPrecedence.flatMap { unsupportedFieldWarnings(for: $0) }
      + (bgpPeers ?? []).sortedByPrecedence.flatMap {
        unsupportedFieldWarnings(for: $0) + overriddenFieldWarnings(for: $0)
      }
  }

  /// Warnings about the enum values of a later version. The enums outside `spec.extensions` have no default, so an unknown
  /// value there is an error.
  var unknownValueWarnings: [ConfigurationWarning] {
    var warnings: [ConfigurationWarning] = []
    func check(_ extensions: (some SchemaChecked)?, of object: some KubernetesResource) {
      for message in extensions?.schemaViolations.unknownValues ?? [] {
        warnings.append(
          ConfigurationWarning(object: ConfigurationObject(object), reason: .unknownValue, message))
      }
    }
    for pool in ipAddressPools.sortedByPrecedence { check(pool.spec.extensions, of: pool) }
    for item in l2Advertisements.sortedByPrecedence { check(item.spec?.extensions, of: item) }
    for item in bgpAdvertisements.sortedByPrecedence { check(item.spec?.extensions, of: item) }
    for peer in knownPeers.sortedByPrecedence { check(peer.spec.extensions, of: peer) }
    return warnings
  }

  private func unsupportedFieldWarnings(for advertisement: BGPAdvertisement)
    -> [ConfigurationWarning]
  {
    guard backend == .frrK8s else { return [] }
    let extensions = advertisement.spec?.extensions
    let fields: [(name: String, isSet: Bool)] = [
      ("extensions.med", extensions?.med != nil),
      (
        "extensions.linkBandwidth",
        extensions?.linkBandwidth == RouteAttributes.LinkBandwidth.endpoints.rawValue
      ),
      ("extensions.extendedCommunities", extensions?.extendedCommunities?.isEmpty == false),
    ]
    return fields.filter(\.isSet).map { field in
      ConfigurationWarning(
        object: ConfigurationObject(advertisement), reason: .unsupportedByBackend,
        "spec.\(field.name) has no effect with frr-k8s, so the routes are advertised without it: use the native or frr backend"
      )
    }
  }

  private func unsupportedFieldWarnings(for peer: BGPPeer) -> [ConfigurationWarning] {
    let extensions = peer.spec.extensions
    var messages: [String] = []
    if backend == .frrK8s, extensions?.ttlSecurityHops != nil {
      messages.append(
        "spec.extensions.ttlSecurityHops has no effect with frr-k8s, so the session does not use TTL security: use the native or frr backend"
      )
    }
    if backend == .frrK8s, extensions?.gracefulRestartTime != nil {
      messages.append(
        "spec.extensions.gracefulRestartTime has no effect with frr-k8s, so the restart time of frr-k8s applies: use the native or frr backend"
      )
    }
    if backend.usesFRR, extensions?.connectionMode == .activeAndPassive {
      messages.append(
        "spec.extensions.connectionMode has no effect with the FRR backends, so the router must accept connections from the nodes: use the native backend"
      )
    }
    return messages.map {
      ConfigurationWarning(object: ConfigurationObject(peer), reason: .unsupportedByBackend, $0)
    }
  }

  /// Returns warnings about ignored fields whose values differ from the actual behavior of the session.
  private func overriddenFieldWarnings(for peer: BGPPeer) -> [ConfigurationWarning] {
    let spec = peer.spec
    var messages: [String] = []
    let carriesBothFamilies =
      spec.dualStackAddressFamily == true || spec.interface?.isEmpty == false
    if spec.disableMP == true, carriesBothFamilies {
      messages.append(
        "spec.disableMP has no effect, and the session carries both IP families: remove the field")
    }
    let usesGracefulRestart = spec.enableGracefulRestart ?? !backend.usesFRR
    if backend != .frrK8s, spec.extensions?.gracefulRestartTime != nil, !usesGracefulRestart {
      messages.append(
        "spec.extensions.gracefulRestartTime has no effect on a session without graceful restart: remove the field, or recreate the peer with spec.enableGracefulRestart set to true"
      )
    }
    let secretNamespace = spec.passwordSecret?.namespace ?? ""
    let isSecretElsewhere = !secretNamespace.isEmpty && secretNamespace != peer.metadata.namespace
    // With secretPassthrough, the Secret belongs in the namespace of frr-k8s.
    if backend != .frrK8s, isSecretElsewhere {
      messages.append(
        "spec.passwordSecret.namespace has no effect, because the Secret is read from the MetalLB namespace: create the Secret there, and remove the field"
      )
    }
    return messages.map {
      ConfigurationWarning(object: ConfigurationObject(peer), reason: .ignoredField, $0)
    }
  }
}
