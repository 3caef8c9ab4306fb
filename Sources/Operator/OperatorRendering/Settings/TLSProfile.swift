package import KubernetesAPI

/// The cluster-wide TLS security profile of OpenShift: `spec.tlsSecurityProfile` of `config.openshift.io/v1 APIServer
/// cluster`.
///
/// It overrides the settings in the environment. `spec.tlsAdherence` limits the profile to certain components, which
/// always include MetalLB.
package enum TLSProfile {
  package static let resource = ResourceKind(
    group: "config.openshift.io", version: "v1", kind: "APIServer", plural: "apiservers",
    isNamespaced: false)
  package static let objectName = "cluster"

  /// Returns the server TLS options for an `APIServer` object. A missing or unknown profile type is treated as
  /// `Intermediate`. A custom profile without groups leaves their choice to each server.
  package static func options(_ object: JSONValue) -> OperatorEnvironment.TLSOptions {
    let profile = object[path: ["spec", "tlsSecurityProfile"]]
    switch profile?["type"]?.stringValue {
    case "Old": return options(ciphers: oldCipherSuites, minVersion: "VersionTLS10")
    case "Modern": return options(ciphers: TLSNames.tls13CipherSuites, minVersion: "VersionTLS13")
    case "Custom":
      let custom = profile?["custom"]
      let ciphers = custom?["ciphers"]?.arrayValue?.compactMap(\.stringValue) ?? []
      let groups = custom?["groups"]?.arrayValue?.compactMap(\.stringValue) ?? []
      return options(
        ciphers: ciphers, groups: groups,
        minVersion: custom?["minTLSVersion"]?.stringValue ?? "VersionTLS12")
    default: return options(ciphers: intermediateCipherSuites, minVersion: "VersionTLS12")
    }
  }

  private static func options(
    ciphers: [String], groups: [String] = predefinedGroups, minVersion: String
  ) -> OperatorEnvironment.TLSOptions {
    var options = OperatorEnvironment.TLSOptions()
    options.cipherSuites = ciphers.compactMap(TLSNames.ianaName).joined(separator: ",")
    options.curvePreferences =
      groups.compactMap { TLSNames.curvesByName[$0]?.description }.joined(separator: ",")
    options.minVersion = minVersion
    return options
  }

  // These lists come from OpenShift's API reference and omit the cipher suites that our servers do not support.

  private static let predefinedGroups = ["X25519MLKEM768", "X25519", "secp256r1", "secp384r1"]
  private static let intermediateCipherSuites =
    TLSNames.tls13CipherSuites + [
      "ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-RSA-AES128-GCM-SHA256",
      "ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-RSA-AES256-GCM-SHA384",
      "ECDHE-ECDSA-CHACHA20-POLY1305", "ECDHE-RSA-CHACHA20-POLY1305",
    ]
  private static let oldCipherSuites =
    intermediateCipherSuites + [
      "ECDHE-ECDSA-AES128-SHA256", "ECDHE-RSA-AES128-SHA256", "ECDHE-ECDSA-AES128-SHA",
      "ECDHE-RSA-AES128-SHA", "ECDHE-ECDSA-AES256-SHA", "ECDHE-RSA-AES256-SHA",
      "AES128-GCM-SHA256", "AES256-GCM-SHA384", "AES128-SHA256", "AES128-SHA", "AES256-SHA",
      "DES-CBC3-SHA",
    ]
}

/// The `metallb-tls-config` ConfigMap. The webhook server reads its TLS settings from it at startup. The ConfigMap
/// is created even if no option is set, because upstream's webhook server does not start without it.
package enum TLSSettings {
  /// Renders the ConfigMap, which belongs to the installation rather than to a MetalLB resource.
  ///
  /// - Parameter owner: The operator's Deployment.
  package static func configMap(
    _ options: OperatorEnvironment.TLSOptions, namespace: String, owner: OwnerReference? = nil
  ) throws -> RenderedObject {
    let options = options.normalizedForServers
    return try RenderedObject(
      ConfigMap(
        metadata: ObjectMeta(
          name: ObjectName.tlsConfigMap, namespace: namespace,
          labels: [Inventory.label: namespace], ownerReferences: owner.map { [$0] } ?? []),
        data: [
          "TLS_CIPHER_SUITES": options.cipherSuites,
          "TLS_CURVE_PREFERENCES": options.curvePreferences,
          "TLS_MIN_VERSION": options.minVersion,
        ]))
  }

  /// Returns the options in a stored ConfigMap.
  package static func options(in configMap: JSONValue) -> OperatorEnvironment.TLSOptions {
    var options = OperatorEnvironment.TLSOptions()
    options.cipherSuites = configMap[path: ["data", "TLS_CIPHER_SUITES"]]?.stringValue ?? ""
    options.curvePreferences =
      configMap[path: ["data", "TLS_CURVE_PREFERENCES"]]?.stringValue ?? ""
    options.minVersion = configMap[path: ["data", "TLS_MIN_VERSION"]]?.stringValue ?? ""
    return options
  }
}

/// The webhook server Pods that validate pools and peers, whether they run our image or upstream's.
package enum WebhookServerPods {
  package static let selector = "app=metallb,component=webhook-server"
}
