import ErrorText
package import Logging
import NIOCore
package import NIOSSL
import NIOPosix
import Synchronization

/// The source of a server's certificate and private key.
package enum CertificateSource: Sendable {
  /// A certificate that this process generates and renews.
  case selfSigned(SelfSignedCertificate)
  /// A directory with `tls.crt` and `tls.key`, such as a mounted Secret.
  case directory(String)
  /// The paths of a certificate file and a key file.
  case files(certificate: String, key: String)
  /// A closure that returns the current certificate.
  case provider(@Sendable () throws -> ServingCertificate)

  /// Loads the current certificate. This may block on file I/O.
  package func load() throws(CertificateError) -> ServingCertificate {
    switch self {
    case .selfSigned(let certificate): return try Self.provider(certificate.current).load()
    case .directory(let path):
      return try Self.load(
        certificatePath: path + "/tls.crt", keyPath: path + "/tls.key", location: path)
    case .files(let certificate, let key):
      return try Self.load(certificatePath: certificate, keyPath: key, location: certificate)
    case .provider(let current):
      do {
        return try current()
      } catch {
        throw CertificateError(location: "memory", cause: error)
      }
    }
  }

  private static func load(
    certificatePath certificate: String, keyPath key: String, location: String
  ) throws(CertificateError) -> ServingCertificate {
    do {
      let loaded = ServingCertificate(
        chain: try NIOSSLCertificate.fromPEMFile(certificate),
        key: try NIOSSLPrivateKey(file: key, format: .pem))
      // Creating a context checks that the key belongs to the certificate.
      _ = try NIOSSLContext(configuration: loaded.serverConfiguration)
      return loaded
    } catch {
      throw CertificateError(location: location, cause: error)
    }
  }
}

/// A failure to load a usable certificate and key.
package struct CertificateError: Error, CustomStringConvertible {
  /// The path of the certificate directory or file.
  package var location: String
  package var cause: any Error

  package var description: String {
    "cannot load tls.crt and tls.key from \(location): \(cause.plainText)"
  }
}

/// A certificate chain and its private key.
package struct ServingCertificate: Sendable {
  /// The certificates, leaf first.
  package var chain: [NIOSSLCertificate]
  package var key: NIOSSLPrivateKey

  fileprivate var serverConfiguration: TLSConfiguration {
    var configuration = TLSConfiguration.makeServerConfiguration(
      certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
    // The server never verifies client certificates, so avoid loading the system trust store.
    configuration.trustRoots = .certificates([])
    return configuration
  }
}

extension ServingCertificate {
  package init(chainPEM: String, keyPEM: [UInt8]) throws {
    chain = try NIOSSLCertificate.fromPEMBytes(Array(chainPEM.utf8))
    key = try NIOSSLPrivateKey(bytes: keyPEM, format: .pem)
  }
}

/// Holds the most recently loaded certificate. That certificate stays in use if a reload fails, for example while the
/// files are being replaced.
final class CertificateReloader: Sendable {
  private let source: CertificateSource
  private let logger: Logger
  private let latestCertificate: Mutex<ServingCertificate>

  init(_ source: CertificateSource, logger: Logger) throws(CertificateError) {
    self.source = source
    self.logger = logger
    latestCertificate = Mutex(try source.load())
  }

  /// The last certificate that was loaded successfully.
  var certificate: ServingCertificate { latestCertificate.withLock { $0 } }

  /// Reloads the certificate and returns it, or returns the previous one on failure. This may block on file I/O.
  func reload() -> ServingCertificate {
    do {
      let current = try source.load()
      latestCertificate.withLock { $0 = current }
      return current
    } catch {
      logger.warning(
        "cannot reload the serving certificate; keeping the previous one", error: error)
      return certificate
    }
  }
}

/// Returns a server configuration that reloads the certificate from `source` for each handshake.
package func tlsConfiguration(
  source: CertificateSource, options: ServerTLSOptions, logger: Logger
) throws(CertificateError) -> TLSConfiguration {
  let latest = try CertificateReloader(source, logger: logger)
  var configuration = latest.certificate.serverConfiguration
  // Metrics scrapers keep idle connections open. Use a short TLS shutdown timeout so that they do not delay a server
  // shutdown.
  configuration.shutdownTimeout = .milliseconds(100)
  options.apply(to: &configuration)
  @Sendable func reload() -> NIOSSLContextConfigurationOverride {
    let current = latest.reload()
    var change = NIOSSLContextConfigurationOverride()
    change.certificateChain = current.chain.map { .certificate($0) }
    change.privateKey = .privateKey(current.key)
    return change
  }
  configuration.sslContextCallback = { _, promise in
    let eventLoop = promise.futureResult.eventLoop
    switch source {
    // This source reads no files, so the process does not need to start the thread pool.
    case .selfSigned: eventLoop.submit(reload).cascade(to: promise)
    case .directory, .files, .provider:
      NIOThreadPool.singleton.runIfActive(eventLoop: eventLoop, reload).cascade(to: promise)
    }
  }
  return configuration
}
