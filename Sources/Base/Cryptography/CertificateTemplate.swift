import CLibCrypto

/// A template for issuing a certificate.
package struct CertificateTemplate: Sendable {
  package enum Role: Sendable {
    /// A CA that can sign server and client certificates but not other CAs. It can also be used as a server
    /// certificate.
    case authority
    case server
    case client
  }

  package var role: Role
  package var subject: CertificateSubject
  package var dnsNames: [String] = []
  /// The IP addresses, each 4 or 16 bytes long.
  package var ipAddresses: [[UInt8]] = []
  /// The validity period in seconds since the Unix epoch.
  package var validity: Range<Int64>

  package init(
    _ role: Role, _ subject: CertificateSubject, dnsNames: [String] = [],
    ipAddresses: [[UInt8]] = [], validity: Range<Int64>
  ) {
    self.role = role
    self.subject = subject
    self.dnsNames = dnsNames
    self.ipAddresses = ipAddresses
    self.validity = validity
  }

  /// Signs the certificate with its own key.
  package func selfSigned(with key: PrivateKey) throws(CryptographyError) -> Certificate {
    try issue(for: key, issuer: nil, issuerKey: key)
  }

  /// Issues a certificate for `key`, signed by the CA `issuer`. If `issuer` is nil, the certificate is self-issued.
  package func issue(
    for key: PrivateKey, issuer: Certificate?, issuerKey signer: PrivateKey
  ) throws(CryptographyError) -> Certificate {
    let certificate = X509_new()
    defer { X509_free(certificate) }
    let isComplete =
      X509_set_version(certificate, 2) == 1  // Zero-based, so this is X.509 v3.
      && setSerialNumber(of: certificate)
      && ASN1_TIME_set(X509_getm_notBefore(certificate), Int(validity.lowerBound)) != nil
      && ASN1_TIME_set(X509_getm_notAfter(certificate), Int(validity.upperBound)) != nil
      && key.withPointer { X509_set_pubkey(certificate, $0) } == 1
      && addSubject(to: X509_get_subject_name(certificate))
    let isIssued: Bool
    if let issuer {
      isIssued = issuer.withX509 { finalizeAndSign(certificate, by: $0, signer: signer) } ?? false
    } else {
      isIssued = finalizeAndSign(certificate, by: certificate, signer: signer)
    }
    guard isComplete, isIssued, let result = certificate.flatMap(Certificate.init) else {
      throw CryptographyError("cannot issue the certificate")
    }
    return result
  }

  private func finalizeAndSign(
    _ certificate: OpaquePointer?, by issuer: OpaquePointer?, signer: PrivateKey
  ) -> Bool {
    X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1
      && extensions.allSatisfy { entry in
        // An external CA may lack the key identifier that this extension refers to (RFC 5280 §4.2.1.1).
        entry.kind == NID_authority_key_identifier && X509_get0_subject_key_id(issuer) == nil
          || addExtension(entry, to: certificate, issuer: issuer)
      }
      && addSubjectAltNames(to: certificate)
      && signer.withPointer { X509_sign(certificate, $0, EVP_sha256()) } > 0
  }

  /// The X.509 extensions for the role (RFC 5280 §4.2.1), written in OpenSSL's configuration syntax.
  private var extensions: [(kind: Int32, value: String)] {
    switch role {
    case .authority:
      [
        (NID_basic_constraints, "critical,CA:TRUE,pathlen:0"),
        (NID_key_usage, "critical,digitalSignature,keyCertSign"),
        // The key identifier distinguishes CAs that have the same name.
        (NID_subject_key_identifier, "hash"),
      ]
    case .server, .client:
      [
        (NID_basic_constraints, "critical,CA:FALSE"),
        (NID_key_usage, "critical,digitalSignature"),
        (NID_ext_key_usage, role == .server ? "serverAuth" : "clientAuth"),
        (NID_authority_key_identifier, "keyid"),
      ]
    }
  }

  private func addExtension(
    _ entry: (kind: Int32, value: String), to certificate: OpaquePointer?, issuer: OpaquePointer?
  ) -> Bool {
    var context = X509V3_CTX()
    X509V3_set_ctx(&context, issuer, certificate, nil, nil, 0)
    let x509Extension = X509V3_EXT_conf_nid(nil, &context, entry.kind, entry.value)
    defer { X509_EXTENSION_free(x509Extension) }
    return x509Extension != nil && X509_add_ext(certificate, x509Extension, -1) == 1
  }

  /// Sets a random serial number. It has 127 bits so that it cannot be negative.
  private func setSerialNumber(of certificate: OpaquePointer?) -> Bool {
    let number = BN_new()
    defer { BN_free(number) }
    return BN_rand(number, 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1
      && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != nil
  }

  /// Adds the subject attributes as UTF8String values. This bypasses the X.520 limit of 64 characters, which
  /// account names can exceed.
  private func addSubject(to name: OpaquePointer?) -> Bool {
    let attributes =
      subject.organizations.map { (NID_organizationName, $0) }
      + [(NID_commonName, subject.commonName)]
    return attributes.allSatisfy { kind, value in
      let bytes = Array(value.utf8)
      return X509_NAME_add_entry_by_NID(
        name, kind, V_ASN1_UTF8STRING, bytes, Int32(bytes.count), -1, 0) == 1
    }
  }

  private func addSubjectAltNames(to certificate: OpaquePointer?) -> Bool {
    guard !dnsNames.isEmpty || !ipAddresses.isEmpty else { return true }
    let names = GENERAL_NAMES_new()
    defer { GENERAL_NAMES_free(names) }
    let isFilled =
      dnsNames.allSatisfy {
        let bytes = Array($0.utf8)
        return libcrypto_add_name(names, GEN_DNS, bytes, Int32(bytes.count)) == 1
      } && ipAddresses.allSatisfy { libcrypto_add_name(names, GEN_IPADD, $0, Int32($0.count)) == 1 }
    return isFilled
      && X509_add1_ext_i2d(
        certificate, NID_subject_alt_name, names.map(UnsafeMutableRawPointer.init), 0, 0) == 1
  }
}
