internal import NIOSSL
internal import NetworkAddresses

/// The subject alternative names that identify a server (RFC 9525 §6).
struct CertificateNames: Sendable {
  var dnsNames: [String] = []
  var addresses: [IPAddress] = []

  /// Whether the certificate is valid for a DNS name or an IP address, by the same rules as in kubectl.
  func matches(_ name: String) -> Bool {
    if let address = IPAddress(name) {
      return addresses.contains { $0.unmapped == address.unmapped }
    }
    let literal = Self.labels(of: name)
    let host = name.hasSuffix(".") ? Array(literal.dropLast()) : literal
    guard !host.contains(where: \.isEmpty) else { return false }
    let wildcard = [[UInt8(ascii: "*")]] + Array(host.dropFirst())
    let accepted = host.count > 1 ? [literal, host, wildcard] : [literal, host]
    return dnsNames.contains { accepted.contains(Self.labels(of: $0)) }
  }

  /// Splits a name into labels, with ASCII letters in lowercase.
  private static func labels(of name: String) -> [[UInt8]] {
    let uppercase = UInt8(ascii: "A")...UInt8(ascii: "Z")
    let bytes: [UInt8] = name.utf8.map { uppercase.contains($0) ? $0 | 0x20 : $0 }
    return bytes.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false).map {
      Array($0)
    }
  }
}

extension CertificateNames {
  init(_ certificate: NIOSSLCertificate) {
    let names = certificate._subjectAlternativeNames()
    self.init(
      dnsNames: names.filter { $0.nameType == .dnsName }.map {
        String(decoding: $0.contents, as: UTF8.self)
      },
      addresses: names.filter { $0.nameType == .ipAddress }.compactMap {
        IPAddress(bytes: $0.contents)
      })
  }
}
