import CLibCrypto

/// An X.509 certificate (RFC 5280). Certificates are equal if their DER encodings are equal.
package struct Certificate: Sendable {
  package let der: [UInt8]
  package let subject: CertificateSubject
  /// The validity period in seconds since the Unix epoch. The end is exclusive.
  package let validity: Range<Int64>
  /// The DNS names in the subjectAltName extension (RFC 5280 §4.2.1.6).
  package let dnsNames: Set<String>
  /// Whether the certificate may sign other certificates (RFC 5280 §4.2.1.9).
  package let isCA: Bool
  /// The DER-encoded SubjectPublicKeyInfo, in the same form as ``PrivateKey/publicKey``.
  package let publicKey: [UInt8]

  package init(der: [UInt8]) throws(CryptographyError) {
    let decoded = Self.withX509(der) { Self($0) }
    guard let decoded = decoded ?? nil else { throw CryptographyError("invalid certificate") }
    self = decoded
  }

  /// Returns all certificates in PEM text, ignoring any other content. The result may be empty.
  package static func parseAll(fromPEM text: [UInt8]) throws(CryptographyError) -> [Certificate] {
    var certificates: [Certificate] = []
    let isComplete = withMemoryBIO(text) { file in
      while let certificate = PEM_read_bio_X509(file, nil, libcrypto_no_password, nil) {
        defer { X509_free(certificate) }
        guard let read = Self(certificate) else { return false }
        certificates.append(read)
      }
      return ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE
    }
    guard isComplete == true else { throw CryptographyError("invalid PEM certificate") }
    ERR_clear_error()
    return certificates
  }

  /// - Parameter certificate: A pointer to an `X509`. The caller keeps ownership.
  init?(_ certificate: OpaquePointer) {
    guard let der = derEncoded({ i2d_X509(certificate, $0) }),
      let begin = Self.unixSeconds(X509_get0_notBefore(certificate)),
      let end = Self.unixSeconds(X509_get0_notAfter(certificate)),
      let key = X509_get0_pubkey(certificate), let publicKey = derEncoded({ i2d_PUBKEY(key, $0) })
    else { return nil }
    self.der = der
    self.publicKey = publicKey
    validity = begin..<max(begin, end)
    subject = CertificateSubject(X509_get_subject_name(certificate))
    // The flag is not set if the certificate has no basicConstraints extension.
    isCA = X509_get_extension_flags(certificate) & UInt32(EXFLAG_CA) != 0
    dnsNames = Self.dnsNames(certificate)
  }

  private static func dnsNames(_ certificate: OpaquePointer) -> Set<String> {
    guard let names = X509_get_ext_d2i(certificate, NID_subject_alt_name, nil, nil) else {
      return []
    }
    let list = OpaquePointer(names)
    defer { GENERAL_NAMES_free(list) }
    return Set(
      (0..<libcrypto_name_count(list)).compactMap { index in
        libcrypto_dns_name(list, index).map { decodeASN1String($0) }
      })
  }

  /// Converts a time to seconds since the Unix epoch. Returns `nil` if the time is invalid.
  private static func unixSeconds(_ time: UnsafePointer<ASN1_TIME>?) -> Int64? {
    let epoch = ASN1_TIME_set(nil, 0)
    defer { ASN1_TIME_free(epoch) }
    var (days, seconds): (Int32, Int32) = (0, 0)
    guard time != nil, ASN1_TIME_diff(&days, &seconds, epoch, time) == 1 else { return nil }
    return Int64(days) * 86_400 + Int64(seconds)
  }

  private static func withX509<Result>(
    _ der: [UInt8], _ body: (OpaquePointer) -> Result
  ) -> Result? {
    der.withUnsafeBufferPointer { buffer in
      var next = buffer.baseAddress
      guard let certificate = d2i_X509(nil, &next, buffer.count) else { return nil }
      defer { X509_free(certificate) }
      return body(certificate)
    }
  }

  func withX509<Result>(_ body: (OpaquePointer) -> Result) -> Result? {
    Self.withX509(der, body)
  }
}

extension Certificate: Hashable {
  package static func == (left: Self, right: Self) -> Bool { left.der == right.der }
  package func hash(into hasher: inout Hasher) { hasher.combine(der) }
}

extension Certificate {
  /// The PEM encoding, with a trailing newline.
  package var pem: String {
    let text = withX509 { certificate in
      pemEncoded { PEM_write_bio_X509($0, certificate) }
    }
    return (text ?? nil) ?? ""
  }

  /// Whether `issuer` signed this certificate. Checks both the issuer name and the signature.
  package func isSigned(by issuer: Certificate) -> Bool {
    defer { ERR_clear_error() }
    let isSigned = withX509 { certificate in
      issuer.withX509 { issuer in
        X509_NAME_cmp(X509_get_issuer_name(certificate), X509_get_subject_name(issuer)) == 0
          && X509_verify(certificate, X509_get0_pubkey(issuer)) == 1
      }
    }
    return (isSigned ?? nil) ?? false
  }
}

/// Decodes the contents of an ASN.1 string as UTF-8, regardless of its string type.
private func decodeASN1String(_ string: UnsafePointer<ASN1_STRING>) -> String {
  let bytes = UnsafeBufferPointer(
    start: ASN1_STRING_get0_data(string), count: Int(ASN1_STRING_length(string)))
  return String(decoding: bytes, as: UTF8.self)
}

/// The subject attributes that Kubernetes uses. They identify either a server, or a user and the user's groups.
package struct CertificateSubject: Sendable, Hashable {
  package var commonName: String
  package var organizations: [String]

  package init(commonName: String, organizations: [String] = []) {
    self.commonName = commonName
    self.organizations = organizations
  }

  init(_ name: OpaquePointer?) {
    func values(_ attribute: Int32) -> [String] {
      var values: [String] = []
      var index = X509_NAME_get_index_by_NID(name, attribute, -1)
      while index >= 0 {
        let value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, index))
        if let value { values.append(decodeASN1String(value)) }
        index = X509_NAME_get_index_by_NID(name, attribute, index)
      }
      return values
    }
    commonName = values(NID_commonName).last ?? ""
    organizations = values(NID_organizationName)
  }
}
