import Cryptography
import ErrorText
package import Logging
import NIOCore
package import NIOSSL
import NIOPosix
import Synchronization

/// The origin of a server's certificate.
package enum CertificateSource: Sendable {
  /// A certificate and key that exist only here.
  case fixed(ServingCertificate)
  /// A directory with `tls.crt` and `tls.key`, such as a mounted Secret.
  case directory(String)
  /// Two files.
  case files(certificate: String, key: String)
  /// The present result of a function.
  case changing(@Sendable () throws -> ServingCertificate)

  /// Reads the present certificate. Blocks on files.
  package func load() throws(CertificateError) -> ServingCertificate {
    switch self {
    case .fixed(let certificate): return certificate
    case .directory(let path):
      return try Self.load(path + "/tls.crt", path + "/tls.key", place: path)
    case .files(let certificate, let key):
      return try Self.load(certificate, key, place: certificate)
    case .changing(let current):
      do {
        return try current()
      } catch {
        throw CertificateError(place: "memory", cause: error)
      }
    }
  }
}

extension CertificateSource {
  private static func load(
    _ certificate: String, _ key: String, place: String
  ) throws(CertificateError) -> ServingCertificate {
    do {
      return ServingCertificate(
        chain: try NIOSSLCertificate.fromPEMFile(certificate),
        key: try NIOSSLPrivateKey(file: key, format: .pem))
    } catch {
      throw CertificateError(place: place, cause: error)
    }
  }
}

/// A place without a usable pair of certificate and key.
package struct CertificateError: Error, CustomStringConvertible {
  /// A directory, or the file with the certificate.
  package var place: String
  package var cause: any Error

  package var description: String {
    "cannot load tls.crt and tls.key from \(place): \(cause.plainText)"
  }
}

/// A certificate with its intermediate ones, and its key.
package struct ServingCertificate: Sendable {
  /// The leaf first.
  package var chain: [NIOSSLCertificate]
  package var key: NIOSSLPrivateKey

  package init(chain: [NIOSSLCertificate], key: NIOSSLPrivateKey) {
    self.chain = chain
    self.key = key
  }

  /// A self-signed certificate for `names`: scrapers skip verification, as with upstream.
  ///
  /// - Parameter seconds: the present time since 1970.
  package static func selfSigned(names: [String], at seconds: Int64) throws -> ServingCertificate {
    let (certificate, key) = try selfSignedPEM(names: names, at: seconds)
    return ServingCertificate(
      chain: try NIOSSLCertificate.fromPEMBytes(Array(certificate.utf8)),
      key: try NIOSSLPrivateKey(bytes: Array(key.utf8), format: .pem))
  }

  static func selfSignedPEM(
    names: [String], at seconds: Int64
  ) throws -> (certificate: String, key: String) {
    let key = try PrivateKey.p256()
    // It is an authority, so that a scraper can trust exactly this certificate.
    let certificate = try CertificateTemplate(
      .authority, CertificateSubject(commonName: names.first ?? "metallb"), dnsNames: names,
      validity: seconds - 3600..<seconds + 365 * 86_400
    ).selfSigned(with: key)
    return (certificate.pem, key.pem)
  }
}

/// The certificate that was read last. It stays in use while the source fails, as during the replacement of files.
final class LatestCertificate: Sendable {
  private let source: CertificateSource
  private let logger: Logger
  private let latest: Mutex<ServingCertificate>

  init(_ source: CertificateSource, logger: Logger) throws(CertificateError) {
    self.source = source
    self.logger = logger
    latest = Mutex(try source.load())
  }

  /// The last certificate that was read.
  var certificate: ServingCertificate { latest.withLock { $0 } }

  /// Reads the source again. Blocks on files.
  func refresh() -> ServingCertificate {
    do {
      let current = try source.load()
      latest.withLock { $0 = current }
      return current
    } catch {
      logger.warning(
        "cannot reload the serving certificate; keeping the previous one", error: error)
      return certificate
    }
  }
}

/// The configuration of a server that asks its source for the certificate at each handshake.
package func tlsConfiguration(
  source: CertificateSource, limits: TLSLimits, logger: Logger
) throws(CertificateError) -> TLSConfiguration {
  let latest = try LatestCertificate(source, logger: logger)
  let initial = latest.certificate
  var configuration = TLSConfiguration.makeServerConfiguration(
    certificateChain: initial.chain.map { .certificate($0) }, privateKey: .privateKey(initial.key))
  // No client certificate is ever verified: do not read the system's trust store.
  configuration.trustRoots = .certificates([])
  // Scrapers keep connections open, so a shutdown must not wait long for them.
  configuration.shutdownTimeout = .milliseconds(100)
  limits.apply(to: &configuration)
  if case .fixed = source { return configuration }
  configuration.sslContextCallback = { _, promise in
    let loaded = NIOThreadPool.singleton.runIfActive(eventLoop: promise.futureResult.eventLoop) {
      let current = latest.refresh()
      var change = NIOSSLContextConfigurationOverride()
      change.certificateChain = current.chain.map { .certificate($0) }
      change.privateKey = .privateKey(current.key)
      return change
    }
    loaded.cascade(to: promise)
  }
  return configuration
}
