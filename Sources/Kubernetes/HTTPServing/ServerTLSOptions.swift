package import NIOSSL

/// The values of the TLS flags `--tls-min-version`, `--tls-cipher-suites` and `--tls-curve-preferences`.
package struct ServerTLSOptions: Sendable, Hashable {
  package var minimumVersion: TLSVersion = .tlsv13
  /// The TLS 1.2 cipher suites, or empty for the defaults.
  package var cipherSuites: [NIOTLSCipher] = []
  /// The elliptic curves in order of preference, or empty for the defaults.
  package var curves: [NIOTLSCurve] = []

  /// Creates the default settings: TLS 1.3 with the library's cipher suites and curves.
  package init() {}

  /// Parses the flag values. An empty string selects the default.
  ///
  /// A cluster's TLS profile applies to many kinds of servers, so it can include valid values that this server does
  /// not support: versions before 1.2, suites without forward secrecy, and some curves. These values are ignored.
  /// The server offers only values that the profile allows.
  ///
  /// - Parameters:
  ///   - minimumVersion: `VersionTLS10` to `VersionTLS13`. Versions below 1.2 are treated as 1.2.
  ///   - cipherSuites: Comma-separated IANA names. TLS 1.3 suites are always enabled; other suites apply only to TLS 1.2.
  ///   - curvePreferences: Comma-separated numbers from the TLS Supported Groups registry.
  package init(
    minimumVersion: String, cipherSuites: String, curvePreferences: String
  ) throws(TLSOptionsError) {
    var problems: [TLSOptionsError] = []
    self.init(
      minimumVersion: minimumVersion, cipherSuites: cipherSuites,
      curvePreferences: curvePreferences, problems: &problems)
    if let first = problems.first { throw first }
  }

  /// Parses the values leniently. Use this for settings shared by several servers, such as environment variables.
  /// Invalid values fall back to the defaults: TLS 1.3 and the library's cipher suites and curves.
  ///
  /// - Parameter problems: Receives an error for each invalid value.
  package init(
    minimumVersion: String, cipherSuites: String, curvePreferences: String,
    problems: inout [TLSOptionsError]
  ) {
    switch minimumVersion {
    case "", "VersionTLS13": self.minimumVersion = .tlsv13
    case "VersionTLS10", "VersionTLS11", "VersionTLS12": self.minimumVersion = .tlsv12
    default: problems.append(.unknownVersion(minimumVersion))
    }
    let names = Self.splitList(cipherSuites)
    for name in names where !Self.tls13CipherSuites.contains(name) {
      guard let suite = Self.supportedCipherSuites[name] else {
        if !Self.insecureCipherSuites.contains(name) { problems.append(.unknownCipherSuite(name)) }
        continue
      }
      self.cipherSuites.append(suite)
    }
    if self.minimumVersion == .tlsv13 { self.cipherSuites = [] }
    // If none of the listed TLS 1.2 suites is usable, disable TLS 1.2, because an empty list would enable the default
    // suites.
    if self.cipherSuites.isEmpty, !names.isEmpty { self.minimumVersion = .tlsv13 }
    var seen: Set<UInt16> = []
    for text in Self.splitList(curvePreferences) {
      guard let number = UInt16(text),
        Self.curves.contains(number) || Self.unsupportedCurves.contains(number)
      else {
        problems.append(.unknownCurve(text))
        continue
      }
      guard seen.insert(number).inserted else {
        problems.append(.duplicateCurve(number))
        continue
      }
      if Self.curves.contains(number) { curves.append(NIOTLSCurve(rawValue: number)) }
    }
  }

  func apply(to configuration: inout TLSConfiguration) {
    configuration.minimumTLSVersion = minimumVersion
    if !cipherSuites.isEmpty { configuration.cipherSuiteValues = cipherSuites }
    if !curves.isEmpty { configuration.curves = curves }
  }

  private static func splitList(_ list: String) -> [String] {
    list.split(separator: ",").map { String($0.filter { $0 != " " }) }.filter { !$0.isEmpty }
  }

  /// The supported TLS 1.2 cipher suites, all of which have forward secrecy.
  private static let supportedCipherSuites: [String: NIOTLSCipher] = [
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256": .TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384": .TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256": .TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384": .TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256":
      .TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256": .TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305": .TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305": .TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA": .TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA,
    "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA": .TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA,
    "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA": .TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
    "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA": .TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
  ]

  private static let tls13CipherSuites: Set = [
    "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256",
  ]

  /// Cipher suites that are valid in a TLS profile but are ignored because they are no longer secure.
  private static let insecureCipherSuites: Set = [
    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256",
    "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA", "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
    "TLS_RSA_WITH_AES_128_CBC_SHA", "TLS_RSA_WITH_AES_128_CBC_SHA256",
    "TLS_RSA_WITH_AES_128_GCM_SHA256", "TLS_RSA_WITH_AES_256_CBC_SHA",
    "TLS_RSA_WITH_AES_256_GCM_SHA384",
  ]

  /// The supported curves: P-256, P-384, P-521, X25519 and X25519MLKEM768.
  private static let curves: Set<UInt16> = [23, 24, 25, 29, 4588]

  /// The valid curves that the TLS library does not support: SecP256r1MLKEM768 and SecP384r1MLKEM1024.
  private static let unsupportedCurves: Set<UInt16> = [4587, 4589]
}

/// An invalid value of a TLS flag.
package enum TLSOptionsError: Error, Hashable {
  case unknownVersion(String)
  case unknownCipherSuite(String)
  case unknownCurve(String)
  case duplicateCurve(UInt16)
}

extension TLSOptionsError: CustomStringConvertible {
  /// The flag that has the invalid value.
  package var flag: String {
    switch self {
    case .unknownVersion: "--tls-min-version"
    case .unknownCipherSuite: "--tls-cipher-suites"
    case .unknownCurve, .duplicateCurve: "--tls-curve-preferences"
    }
  }

  package var description: String {
    switch self {
    case .unknownVersion(let text):
      "\(flag): unsupported TLS version \"\(text)\": must be VersionTLS12 or VersionTLS13"
    case .unknownCipherSuite(let name):
      "\(flag): unsupported cipher suite \"\(name)\""
    case .unknownCurve(let text):
      "\(flag): unsupported curve ID \"\(text)\""
    case .duplicateCurve(let number):
      "\(flag): \(number) is listed twice"
    }
  }
}
