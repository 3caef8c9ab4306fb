/// The names of TLS versions, cipher suites and curves. Flags and environment variables use IANA names, whereas
/// OpenShift's profiles use OpenSSL names.
enum TLSNames {
  static let versions = ["VersionTLS10", "VersionTLS11", "VersionTLS12", "VersionTLS13"]

  /// The suites of TLS 1.3, which are always enabled.
  static let tls13CipherSuites = [
    "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256",
  ]

  /// Every cipher suite that our servers or upstream's accept in `--tls-cipher-suites`.
  static let cipherSuites = Set(ianaNames.values).union(tls13CipherSuites).union([
    // These names are missing from `ianaNames`, because no OpenShift profile has an OpenSSL name that maps to them.
    "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305",
  ])

  /// The numbers in the TLS Supported Groups registry, keyed by the names in OpenShift's profiles.
  static let curvesByName: [String: UInt16] = [
    "secp256r1": 23, "secp384r1": 24, "secp521r1": 25, "X25519": 29, "SecP256r1MLKEM768": 4587,
    "X25519MLKEM768": 4588, "SecP384r1MLKEM1024": 4589,
  ]
  static let curves = Set(curvesByName.values)

  /// Returns the IANA name of a cipher suite from an OpenShift TLS profile, or `nil` if Go and BoringSSL do not
  /// support the suite. For example, profiles list finite-field Diffie-Hellman suites for use by other servers.
  static func ianaName(for name: String) -> String? {
    name.hasPrefix("TLS_") && cipherSuites.contains(name) ? name : ianaNames[name]
  }

  private static let ianaNames = [
    "ECDHE-ECDSA-AES128-GCM-SHA256": "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "ECDHE-RSA-AES128-GCM-SHA256": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "ECDHE-ECDSA-AES256-GCM-SHA384": "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
    "ECDHE-RSA-AES256-GCM-SHA384": "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
    "ECDHE-ECDSA-CHACHA20-POLY1305": "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
    "ECDHE-RSA-CHACHA20-POLY1305": "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
    "ECDHE-ECDSA-AES128-SHA256": "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
    "ECDHE-RSA-AES128-SHA256": "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256",
    "ECDHE-ECDSA-AES128-SHA": "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
    "ECDHE-RSA-AES128-SHA": "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
    "ECDHE-ECDSA-AES256-SHA": "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
    "ECDHE-RSA-AES256-SHA": "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
    "AES128-GCM-SHA256": "TLS_RSA_WITH_AES_128_GCM_SHA256",
    "AES256-GCM-SHA384": "TLS_RSA_WITH_AES_256_GCM_SHA384",
    "AES128-SHA256": "TLS_RSA_WITH_AES_128_CBC_SHA256",
    "AES128-SHA": "TLS_RSA_WITH_AES_128_CBC_SHA",
    "AES256-SHA": "TLS_RSA_WITH_AES_256_CBC_SHA",
    "DES-CBC3-SHA": "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
  ]
}

extension OperatorEnvironment.TLSOptions {
  /// The options, adjusted to values that the servers support. An unsupported value keeps a server from starting.
  ///
  /// Neither our servers nor upstream's accept a minimum version below TLS 1.2. Upstream's servers before 0.16.2 also
  /// reject a cipher suite list if only TLS 1.3 is enabled, because TLS 1.3 suites are not configurable.
  package var normalizedForServers: Self {
    var options = self
    switch minVersion {
    case "VersionTLS10", "VersionTLS11", "VersionTLS12": options.minVersion = "VersionTLS12"
    case "": options.cipherSuites = ""
    // Unknown, newer TLS versions are also treated as TLS 1.3.
    default: (options.minVersion, options.cipherSuites) = ("VersionTLS13", "")
    }
    return options
  }

  var cipherSuiteNames: [String] {
    cipherSuites.split(separator: ",").map { String($0.filter { $0 != " " }) }.filter {
      !$0.isEmpty
    }
  }
}
