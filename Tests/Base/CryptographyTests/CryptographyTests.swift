import Cryptography
import NIOSSL
import SeededRandomness
import Testing

@Suite struct CryptographyTests {
  /// Parses hexadecimal digits into bytes.
  private static func bytes(hex text: String) -> [UInt8] {
    let digits = text.compactMap { $0.hexDigitValue.map(UInt8.init) }
    return stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
  }

  /// The one-block example from FIPS 180-4.
  @Test func `Digests match the published test vectors`() {
    let message = Array("abc".utf8)
    #expect(
      SHA256Digest(of: message).bytes
        == Self.bytes(hex: "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"))
    var parts = SHA256Hasher()
    for byte in message { withUnsafeBytes(of: byte) { parts.update($0) } }
    #expect(parts.finalize() == SHA256Digest(of: message))
  }

  @Test func `Digests are ordered as unsigned bytes`() {
    let digests = (0..<100).map { SHA256Digest(of: [$0]) }
    let texts = digests.sorted().map(\.bytes)
    #expect(zip(texts, texts.dropFirst()).allSatisfy { $0.lexicographicallyPrecedes($1) })
  }

  /// Test case 4 of McGrew and Viega, "The Galois/Counter Mode of Operation".
  @Test func `AES-GCM matches the published test vector and rejects modified input`() throws {
    let key = Self.bytes(hex: "feffe9928665731c6d6a8f9467308308")
    let nonce = Self.bytes(hex: "cafebabefacedbaddecaf888")
    let header = Self.bytes(hex: "feedfacedeadbeeffeedfacedeadbeefabaddad2")
    let plaintext = Self.bytes(
      hex: """
        d9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a72
        1c3c0c95956809532fcf0e2449a6b525b16aedf5aa0de657ba637b39
        """)
    let expected = Self.bytes(
      hex: """
        42831ec2217774244b7221b784d0d49ce3aa212f2c02a4e035c17e2329aca12e
        21d514b25466931c7d8f6a5aac84aa051ba30b396a0aac973d58e0915bc94fbc3221a5db94fae95ae7121a47
        """)
    let cipher = try #require(AESGCM(key: key))
    let sealed = cipher.seal(plaintext, nonce: nonce, authenticating: header)
    #expect(sealed == expected)
    func open(_ sealed: [UInt8], _ cipher: AESGCM, _ header: [UInt8]) -> [UInt8]? {
      cipher.open(sealed[...], nonce: nonce, authenticating: header)
    }
    #expect(open(expected, cipher, header) == plaintext)
    #expect(open(expected, cipher, []) == nil)
    let other = try #require(AESGCM(key: key.reversed()))
    #expect(open(expected, other, header) == nil)
    for index in expected.indices {
      var changed = expected
      changed[index] ^= 1
      #expect(open(changed, cipher, header) == nil)
    }
    for length in 0..<16 { #expect(open(Array(expected.prefix(length)), cipher, header) == nil) }
    // Rejected messages leave nothing behind in the context.
    #expect(cipher.seal(plaintext, nonce: nonce, authenticating: header) == expected)
    #expect(open(expected, cipher, header) == plaintext)
  }

  @Test(arguments: [16, 24, 32]) func `Seals an empty message with each key length`(
    length: Int
  ) throws {
    let key = [UInt8](repeating: 7, count: length)
    let nonce = [UInt8](repeating: 1, count: AESGCM.nonceLength)
    let cipher = try #require(AESGCM(key: key))
    let sealed = try #require(cipher.seal([], nonce: nonce, authenticating: []))
    #expect(sealed.count == AESGCM.tagLength)
    #expect(cipher.open(sealed[...], nonce: nonce, authenticating: []) == [])
    #expect(AESGCM(key: key + [1]) == nil)
    #expect(cipher.seal([], nonce: nonce + [1], authenticating: []) == nil)
  }

  private static let authoritySubject = CertificateSubject(
    commonName: "authority", organizations: ["example", "Ünïcode"])

  @Test func `NIOSSL can parse the issued certificates`() throws {
    let authorityKey = try PrivateKey.generateRSA()
    let validity: Range<Int64> = 1_767_225_600..<2_600_000_000
    let authority = try CertificateTemplate(.authority, Self.authoritySubject, validity: validity)
      .selfSigned(with: authorityKey)
    let key = try PrivateKey.generateP256()
    let long = String(repeating: "a", count: 100)
    let leaf = try CertificateTemplate(
      .server, CertificateSubject(commonName: long), dnsNames: ["one.example", "two.example"],
      ipAddresses: [[192, 0, 2, 1]], validity: validity
    ).issue(for: key, issuer: authority, issuerKey: authorityKey)

    #expect(authority.isCA && !leaf.isCA)
    #expect(authority.subject == Self.authoritySubject)
    #expect(leaf.subject.commonName == long)
    #expect(leaf.dnsNames == ["one.example", "two.example"])
    #expect(leaf.validity == validity)
    #expect(leaf.publicKey == key.publicKey)
    #expect(leaf.isSigned(by: authority) && authority.isSigned(by: authority))
    #expect(!leaf.isSigned(by: leaf) && !authority.isSigned(by: leaf))
    #expect(
      try Certificate.parseAll(fromPEM: Array((leaf.pem + authority.pem).utf8)) == [
        leaf, authority,
      ])

    let other = try NIOSSLCertificate(bytes: Array(leaf.pem.utf8), format: .pem)
    #expect(try other.toDERBytes() == leaf.der)
    #expect(Int64(other.notValidBefore) == validity.lowerBound)
    #expect(Int64(other.notValidAfter) == validity.upperBound)
    #expect(try other.extractPublicKey().toSPKIBytes() == key.publicKey)
    #expect(other._subjectAlternativeNames().count == 3)
  }

  @Test func `Keys round-trip through both PEM formats`() throws {
    for key in [try PrivateKey.generateRSA(), try PrivateKey.generateP256()] {
      for text in [key.pem, key.traditionalPEM] {
        #expect(try PrivateKey(pem: Array(text.utf8)).publicKey == key.publicKey)
        _ = try NIOSSLPrivateKey(bytes: Array(text.utf8), format: .pem)
      }
    }
  }

  /// Generated with `openssl genpkey -algorithm ed25519 -aes128 -pass pass:secret`. By default, OpenSSL would prompt
  /// for the password on the terminal.
  @Test func `An encrypted key is rejected without a password prompt`() {
    let text = """
      -----BEGIN ENCRYPTED PRIVATE KEY-----
      MIGbMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAjL31avoHHhXwICCAAw
      DAYIKoZIhvcNAgkFADAdBglghkgBZQMEAQIEEE10+Rj7e6Mf1SsoXEIhGDwEQJKu
      Vjto2TC1GEmwdqcixgpa1TANg33squ0Deaga0ecv3P3gkjA2xlGy2t/KGapqGCFx
      cZ0POaLfxcYa7AgwupI=
      -----END ENCRYPTED PRIVATE KEY-----
      """
    #expect(throws: CryptographyError.self) { try PrivateKey(pem: Array(text.utf8)) }
  }

  @Suite struct Long {
    @Test func `Corrupted certificates and keys never trap`() throws {
      let key = try PrivateKey.generateP256()
      let certificate = try CertificateTemplate(
        .authority, CryptographyTests.authoritySubject, dnsNames: ["one.example"],
        validity: 0..<86_400
      ).selfSigned(with: key)
      var generator = SeededGenerator(seed: 1)
      for _ in 0..<2_000 {
        var der = certificate.der
        for _ in 0..<Int.random(in: 1...4, using: &generator) {
          der[Int.random(in: der.indices, using: &generator)] = .random(
            in: 0...255, using: &generator)
        }
        if let changed = try? Certificate(der: der) { _ = changed.isSigned(by: certificate) }
        _ = try? Certificate(
          der: Array(der.prefix(Int.random(in: 0...der.count, using: &generator))))
        var text = Array((certificate.pem + key.pem).utf8)
        text[Int.random(in: text.indices, using: &generator)] = .random(
          in: 0...255, using: &generator)
        _ = try? Certificate.parseAll(fromPEM: text)
        _ = try? PrivateKey(pem: text)
      }
      #expect(throws: CryptographyError.self) { try Certificate(der: []) }
      #expect(try Certificate.parseAll(fromPEM: []).isEmpty)
    }
  }
}
