internal import ErrorText
internal import KubernetesAPI
internal import NIOCore
internal import NIOSSL
internal import Synchronization
internal import Timekeeping

/// The credentials and TLS configuration for a request.
struct RequestCredentials: Sendable {
  /// The scheme that precedes `token` in the `Authorization` header.
  var scheme = "Bearer"
  var token: SecretBytes?
  var tls: TLSConfiguration?
  /// A counter that is incremented whenever the TLS configuration changes.
  var tlsGeneration = 0
}

/// A failure of the exec plugin of an attended client. Unlike a `KubernetesError`, it is never retried, because each
/// attempt would prompt the user again.
struct SignInError: Error, CustomStringConvertible {
  var description: String
}

/// Caches and refreshes credentials. Token and certificate files are reloaded after a minute, exec plugins are rerun
/// when their credentials expire, and all credentials are renewed after a 401 response.
actor CredentialProvider {
  /// How long to cache the contents of credential files. Projected service account tokens are valid for at least ten
  /// minutes and are rotated at 80% of their lifetime. That leaves at least two minutes to load the new token.
  static let fileCacheLifetime = Duration.seconds(60)
  /// The minimum time between two sign-ins that 401 responses or a wrong clock cause.
  static let signInInterval = Duration.seconds(30)

  private let configuration: ClientConfiguration
  private let time: TimeSource
  private let runPlugin: ExecPluginRunner
  private let cache = Mutex<(credentials: RequestCredentials, validity: Validity)?>(nil)
  private var lastTLSConfiguration: (configuration: TLSConfiguration?, generation: Int) = (nil, 0)
  private let pluginTime = Mutex(Duration.zero)
  private var signInError: SignInError?
  private var lastSignInAfterRejection: ContinuousClock.Instant?
  /// The renewal in progress. Concurrent requests share it, so that a plugin prompts the user only once.
  private var renewal: Task<RequestCredentials, any Error>?

  private enum Validity {
    case always
    case until(ContinuousClock.Instant)
    case untilTimestamp(Timestamp)
  }

  init(
    configuration: ClientConfiguration, time: TimeSource,
    runPlugin: @escaping ExecPluginRunner = ExecPlugin.run
  ) {
    self.configuration = configuration
    self.time = time
    self.runPlugin = runPlugin
  }

  /// The cached credentials, or `nil` if ``credentials()`` must renew them.
  nonisolated var cachedCredentials: RequestCredentials? {
    cache.withLock { $0.flatMap { isValid($0.validity) ? $0.credentials : nil } }
  }

  /// The total duration of all completed plugin runs.
  nonisolated var timeSpentSigningIn: Duration { pluginTime.withLock { $0 } }

  /// Returns valid credentials, renewing them if necessary. Throws a `KubernetesError` whose `failure` is
  /// `.credentials`, or a ``SignInError``, if the renewal fails.
  func credentials() async throws -> RequestCredentials {
    while true {
      if let cachedCredentials { return cachedCredentials }
      try Task.checkCancellation()
      // Any waiting request cancels the task when it is canceled, which stops a plugin that hangs.
      let task = renewal ?? Task { try await runRenewal() }
      renewal = task
      let result = await withTaskCancellationHandler {
        await task.result
      } onCancel: {
        task.cancel()
      }
      if !task.isCancelled { return try result.get() }
    }
  }

  private func runRenewal() async throws -> RequestCredentials {
    defer { renewal = nil }
    do {
      return try await renew()
    } catch let error as ClientConfigurationError {
      throw KubernetesError(.credentials, detail: "\(error.plainText)", cause: error)
    }
  }

  /// Discards credentials that the server rejected with 401, so that the next request renews them.
  nonisolated func invalidate() { cache.withLock { $0 = nil } }

  /// Renews the credentials after a 401 response. A series of rejected requests prompts the user only once.
  func signInAfterRejection() async throws {
    let isRecent = lastSignInAfterRejection.map { time.now < $0 + Self.signInInterval } ?? false
    if !isRecent {
      lastSignInAfterRejection = time.now
      invalidate()
    }
    _ = try await credentials()
    // Signing in can take longer than the interval.
    if !isRecent { lastSignInAfterRejection = time.now }
  }

  private nonisolated func isValid(_ validity: Validity) -> Bool {
    switch validity {
    case .always: true
    case .until(let deadline): time.now < deadline
    case .untilTimestamp(let expiry): time.wallClock < expiry
    }
  }

  private func renew() async throws -> RequestCredentials {
    var credentials = RequestCredentials()
    var validity = Validity.always
    let fileValidity = Validity.until(time.now.advanced(by: Self.fileCacheLifetime))
    var chain: [NIOSSLCertificateSource] = []
    var key: NIOSSLPrivateKeySource?
    if configuration.tls.certificateAuthority?.isFile ?? false { validity = fileValidity }
    var tokenSource = configuration.credentials
    if case .clientCertificate(let certificate, let privateKey, let token) = tokenSource {
      chain = try Self.parseCertificateChain(certificate.read())
      key = try Self.parsePrivateKey(privateKey.read())
      if certificate.isFile || privateKey.isFile { validity = fileValidity }
      tokenSource = token
    }
    switch tokenSource {
    case .none, .clientCertificate: break
    case .token(let token): credentials.token = token
    case .basic(let username, let password):
      credentials.scheme = "Basic"
      credentials.token = SecretBytes(encodeBase64(Array("\(username):".utf8) + password.bytes))
    case .tokenFile(let path):
      credentials.token = SecretBytes(trimmedText(try readFile(path)))
      validity = fileValidity
    case .exec(let plugin):
      let result = try await signIn(with: plugin)
      credentials.token = result.token
      if let pem = result.clientCertificate { chain = try Self.parseCertificateChain(pem.bytes) }
      if let pem = result.clientKey { key = try Self.parsePrivateKey(pem.bytes) }
      validity = result.expiration.map { .untilTimestamp($0) } ?? .always
      // With a wrong clock, every new credential looks expired.
      if !isValid(validity) { validity = .until(time.now + Self.signInInterval) }
    }
    credentials.tls = try makeTLSConfiguration(chain: chain, key: key)
    if let tls = credentials.tls, lastTLSConfiguration.configuration?.bestEffortEquals(tls) != true
    {
      lastTLSConfiguration = (tls, lastTLSConfiguration.generation + 1)
    }
    credentials.tlsGeneration = lastTLSConfiguration.generation
    cache.withLock { [credentials, validity] in $0 = (credentials, validity) }
    return credentials
  }

  private func signIn(with plugin: ExecPlugin) async throws -> ExecCredential {
    if let signInError { throw signInError }
    let start = time.now
    defer { pluginTime.withLock { $0 += time.now - start } }
    do {
      return try await runPlugin(plugin, configuration)
    } catch let error as KubernetesError where configuration.isAttended && !Task.isCancelled {
      let failure = SignInError(description: error.detail)
      signInError = failure
      throw failure
    }
  }

  private static func parseCertificateChain(_ pem: [UInt8]) throws -> [NIOSSLCertificateSource] {
    try parse(pem, as: "client certificate", NIOSSLCertificate.fromPEMBytes).map {
      .certificate($0)
    }
  }

  private static func parsePrivateKey(_ pem: [UInt8]) throws -> NIOSSLPrivateKeySource {
    .privateKey(try parse(pem, as: "client key") { try NIOSSLPrivateKey(bytes: $0, format: .pem) })
  }

  private static func parse<Value>(
    _ pem: [UInt8], as name: String, _ decode: ([UInt8]) throws -> Value
  ) throws -> Value {
    do {
      return try decode(pem)
    } catch {
      throw KubernetesError(
        .credentials, detail: "invalid \(name): cannot parse the PEM data", cause: error)
    }
  }

  private func makeTLSConfiguration(
    chain: [NIOSSLCertificateSource], key: NIOSSLPrivateKeySource?
  ) throws -> TLSConfiguration? {
    guard configuration.usesTLS else { return nil }
    var tls = TLSConfiguration.client
    // Do not wait long for the server's TLS close_notify.
    tls.shutdownTimeout = .milliseconds(500)
    if let authority = configuration.tls.certificateAuthority {
      tls.trustRoots = .certificates(
        try Self.parse(
          authority.read(), as: "certificate authority", NIOSSLCertificate.fromPEMBytes))
    } else {
      tls.additionalTrustRoots = configuration.tls.additionalSystemRoots.compactMap { path in
        try? .certificates(NIOSSLCertificate.fromPEMBytes(readFile(path)))
      }
    }
    if configuration.tls.insecureSkipVerify { tls.certificateVerification = .none }
    tls.certificateChain = chain
    tls.privateKey = key
    return tls
  }
}

extension ClientConfiguration.Source {
  var isFile: Bool { if case .file = self { true } else { false } }

  func read() throws(ClientConfigurationError) -> [UInt8] {
    switch self {
    case .data(let secret): secret.bytes
    case .file(let path): try readFile(path)
    }
  }
}
