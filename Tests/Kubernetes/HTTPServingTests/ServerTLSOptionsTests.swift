import HTTPServing
import NIOSSL
import Testing

@Suite struct ServerTLSOptionsTests {
  @Test func `Parses the flags`() throws {
    let defaults = try ServerTLSOptions(minimumVersion: "", cipherSuites: "", curvePreferences: "")
    #expect(defaults == ServerTLSOptions())
    let limits = try ServerTLSOptions(
      minimumVersion: "VersionTLS12",
      cipherSuites:
        "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
      curvePreferences: "29,23")
    #expect(limits.minimumVersion == .tlsv12)
    #expect(
      limits.cipherSuites == [
        .TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, .TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
      ])
    #expect(limits.curves == [.x25519, .secp256r1])
  }

  @Test func `Valid but unsupported values from a TLS profile are ignored`() throws {
    let old = try ServerTLSOptions(
      minimumVersion: "VersionTLS10",
      cipherSuites: """
        TLS_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_3DES_EDE_CBC_SHA
        """, curvePreferences: "4587,29")
    #expect(old.minimumVersion == .tlsv12)
    #expect(old.cipherSuites == [.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256])
    #expect(old.curves == [.x25519])
    let modern = try ServerTLSOptions(
      minimumVersion: "VersionTLS13", cipherSuites: "TLS_AES_128_GCM_SHA256", curvePreferences: ""
    )
    #expect(modern == ServerTLSOptions())
    let weak = try ServerTLSOptions(
      minimumVersion: "VersionTLS12", cipherSuites: "TLS_RSA_WITH_AES_128_CBC_SHA",
      curvePreferences: "")
    #expect(weak.minimumVersion == .tlsv13, "no suite of TLS 1.2 is left")
  }

  @Test func `Lenient parsing ignores and reports invalid values`() {
    var problems: [TLSOptionsError] = []
    let limits = ServerTLSOptions(
      minimumVersion: "VersionTLS12",
      cipherSuites: "AES,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", curvePreferences: "29,x,29,23",
      problems: &problems)
    #expect(problems == [.unknownCipherSuite("AES"), .unknownCurve("x"), .duplicateCurve(29)])
    #expect(limits.minimumVersion == .tlsv12)
    #expect(limits.cipherSuites == [.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256])
    #expect(limits.curves == [.x25519, .secp256r1])
  }

  @Test(arguments: ["", "VersionTLS13", "VersionTLS14"])
  func `Cipher suites are ignored unless the minimum version is TLS 1.2`(version: String) {
    var problems: [TLSOptionsError] = []
    let limits = ServerTLSOptions(
      minimumVersion: version, cipherSuites: "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
      curvePreferences: "", problems: &problems)
    #expect(problems == (version == "VersionTLS14" ? [.unknownVersion(version)] : []))
    #expect(limits == ServerTLSOptions())
  }

  struct InvalidFlagCase: CustomTestStringConvertible {
    var version = "VersionTLS12"
    var suites = ""
    var curves = ""
    var expectedError: TLSOptionsError
    var testDescription: String { "\(expectedError)" }

    static let rows = [
      InvalidFlagCase(version: "1.2", expectedError: .unknownVersion("1.2")),
      InvalidFlagCase(version: "VersionTLS14", expectedError: .unknownVersion("VersionTLS14")),
      InvalidFlagCase(suites: "AES", expectedError: .unknownCipherSuite("AES")),
      InvalidFlagCase(curves: "x25519", expectedError: .unknownCurve("x25519")),
      InvalidFlagCase(curves: "0", expectedError: .unknownCurve("0")),
      InvalidFlagCase(curves: "65536", expectedError: .unknownCurve("65536")),
      InvalidFlagCase(curves: "29,29", expectedError: .duplicateCurve(29)),
      InvalidFlagCase(curves: "4587,4587", expectedError: .duplicateCurve(4587)),
    ]
  }

  @Test(arguments: InvalidFlagCase.rows)
  func `An invalid flag value throws the matching error`(row: InvalidFlagCase) {
    #expect(throws: row.expectedError) {
      try ServerTLSOptions(
        minimumVersion: row.version, cipherSuites: row.suites, curvePreferences: row.curves)
    }
  }
}
