import CoreMetrics
import Glibc
import Logging
import NIOCore
import NIOSSL
import PrometheusMetrics
import Synchronization
import Testing
import Timekeeping

@testable import HTTPServing

@Suite(.timeLimit(.minutes(3))) struct MetricsEndpointTests {
  let registry = PrometheusRegistry()
  let expectedResponse = Response(
    status: 200, body: "# TYPE x counter\nx 1\n",
    contentType: "text/plain; version=0.0.4; charset=utf-8")

  init() {
    Counter(label: "x", factory: registry).increment()
  }

  func makeEndpoint(
    _ security: MetricsEndpoint.Security, _ authorizer: MetricsAuthorizer? = nil,
    _ onListening: @escaping @Sendable (Int) async -> Void
  ) -> MetricsEndpoint {
    MetricsEndpoint(
      address: .loopback(port: 0), security: security, authorizer: authorizer,
      logger: Logger(label: "test"), onListening: onListening
    ) { registry.render() }
  }

  static func clientConfiguration(trusting certificate: ServingCertificate) -> TLSConfiguration {
    var configuration = TLSConfiguration.makeClientConfiguration()
    configuration.trustRoots = .certificates(certificate.chain)
    // Tests connect to 127.0.0.1, which is not among the certificate's names.
    configuration.certificateVerification = .noHostnameVerification
    return configuration
  }

  @Test func `Serves the registry over plain HTTP`() async throws {
    try await withService({ makeEndpoint(.plain, nil, $0) }) {
      (server: EndpointClient) async throws in
      #expect(try await server.get("/metrics") == expectedResponse)
      #expect(try await server.get("/").status == 404)
    }
  }

  @Test func `Serves custom metrics and an unauthenticated liveness path`() async throws {
    let failure = Mutex<String?>(nil)
    try await withService({ onListening in
      var endpoint = MetricsEndpoint(
        address: .loopback(port: 0), security: .plain, path: "/frr", authorizer: nil,
        logger: Logger(label: "test"), onListening: onListening
      ) { "y 2\n" }
      endpoint.liveness = ("/livez", { failure.withLock { $0 } })
      return endpoint
    }) { (server: EndpointClient) async throws in
      #expect(try await server.get("/frr").body == "y 2\n")
      #expect(try await server.get("/metrics").status == 404)
      #expect(try await server.get("/livez").status == 200)
      failure.withLock { $0 = "not running: bgpd" }
      let response = try await server.get("/livez")
      #expect(response.status == 404 && response.body.contains("bgpd"), "\(response)")
    }
  }

  @Test func `Serves the registry over HTTPS with a self-signed certificate`() async throws {
    let certificate = SelfSignedCertificate(name: "speaker")
    try await withService(
      { makeEndpoint(.tls(.selfSigned(certificate), ServerTLSOptions()), nil, $0) },
      tls: Self.clientConfiguration(trusting: try certificate.current())
    ) { (server: EndpointClient) async throws in
      #expect(try await server.get("/metrics") == expectedResponse)
    }
  }

  @Test(arguments: [(-1, true), (0, false), (334, false), (336, true), (400, true)])
  func `A running server renews its self-signed certificate`(ageInDays: Int, isRenewed: Bool)
    async throws
  {
    let age = Mutex(Duration.seconds(ageInDays * 86_400))
    let time = TimeSource(clock: ContinuousClock()) {
      TimeSource.systemTime() - age.withLock { $0 }
    }
    let certificate = SelfSignedCertificate(name: "speaker", time: time)
    let first = try certificate.current()
    try await withService(
      { makeEndpoint(.tls(.selfSigned(certificate), ServerTLSOptions()), nil, $0) },
      tls: Self.clientConfiguration(trusting: first)
    ) { (server: EndpointClient) async throws in
      age.withLock { $0 = .zero }
      let current = try certificate.current()
      #expect((current.chain != first.chain) == isRenewed)
      // The client also checks the validity period.
      let tls = Self.clientConfiguration(trusting: current)
      #expect(try await server.get("/metrics", tls: tls) == expectedResponse)
    }
  }

  @Test func `Rejects TLS versions below the minimum`() async throws {
    let certificate = SelfSignedCertificate(name: "speaker")
    var client = Self.clientConfiguration(trusting: try certificate.current())
    client.maximumTLSVersion = .tlsv12
    let limits = try ServerTLSOptions(
      minimumVersion: "VersionTLS12", cipherSuites: "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
      curvePreferences: "4588,29,23,24")
    try await withService(
      { makeEndpoint(.tls(.selfSigned(certificate), limits), nil, $0) }, tls: client
    ) {
      (server: EndpointClient) async throws in
      #expect(try await server.get("/metrics") == expectedResponse)
    }
    try await withService(
      { makeEndpoint(.tls(.selfSigned(certificate), ServerTLSOptions()), nil, $0) }, tls: client
    ) { (server: EndpointClient) async throws in
      await #expect(throws: (any Error).self) { try await server.get("/metrics") }
    }
  }

  @Test func `A renewed certificate is used for the next connection`() async throws {
    let directory = try TemporaryDirectory()
    let first = try PEMPair(name: "first")
    try first.write(to: directory.path)
    let second = try PEMPair(name: "second")
    let source = CertificateSource.directory(directory.path)
    var both = Self.clientConfiguration(trusting: try source.load())
    try second.write(to: directory.path)
    let renewed = try source.load()
    both.trustRoots = .certificates(renewed.chain)
    try first.write(to: directory.path)
    try await withService({ makeEndpoint(.tls(source, ServerTLSOptions()), nil, $0) }, tls: both) {
      (server: EndpointClient) async throws in
      // The client trusts only the second certificate.
      await #expect(throws: (any Error).self) { try await server.get("/metrics") }
      try second.write(to: directory.path)
      #expect(try await server.get("/metrics") == expectedResponse)
      // The server keeps using the last valid certificate while the files are being replaced.
      try "garbage".write(toPath: directory.path + "/tls.crt")
      #expect(try await server.get("/metrics") == expectedResponse)
      try second.write(to: directory.path)
      #expect(try await server.get("/metrics") == expectedResponse)
    }
  }

  @Test func `Shutdown does not wait for idle TLS connections to close`() async throws {
    let certificate = SelfSignedCertificate(name: "speaker")
    let configuration = try tlsConfiguration(
      source: .selfSigned(certificate), options: ServerTLSOptions(), logger: Logger(label: "test"))
    #expect(configuration.shutdownTimeout <= .milliseconds(100))
    try await withService(
      { makeEndpoint(.tls(.selfSigned(certificate), ServerTLSOptions()), nil, $0) },
      tls: Self.clientConfiguration(trusting: try certificate.current())
    ) { (server: EndpointClient) async throws in
      // Leave a connection open in the client's pool. The service must stop anyway.
      #expect(try await server.get("/metrics", keepsConnection: true) == expectedResponse)
    }
  }

  @Test func `A key that belongs to another certificate is not loaded`() throws {
    let first = try TemporaryDirectory()
    let second = try TemporaryDirectory()
    try PEMPair(name: "first").write(to: first.path)
    try PEMPair(name: "second").write(to: second.path)
    let mixed = CertificateSource.files(
      certificate: first.path + "/tls.crt", key: second.path + "/tls.key")
    #expect(throws: CertificateError.self) { try mixed.load() }
    _ = try CertificateSource.directory(first.path).load()
    _ = try CertificateSource.directory(second.path).load()
  }

  @Test func `Requires a bearer token with permission to read metrics`() async throws {
    let authorizer = MetricsAuthorizer { token in
      switch token {
      case "good": .allowed
      case "poor": .denied
      case "broken": throw CancellationError()
      default: .unauthenticated
      }
    }
    try await withService({ makeEndpoint(.plain, authorizer, $0) }) {
      (server: EndpointClient) async throws in
      #expect(try await server.get("/metrics", authorization: "Bearer good") == expectedResponse)
      #expect(try await server.get("/metrics", authorization: "bearer good") == expectedResponse)
      #expect(try await server.get("/metrics").status == 401)
      #expect(try await server.get("/metrics", authorization: "Basic good").status == 401)
      #expect(try await server.get("/metrics", authorization: "Bearer unknown").status == 401)
      #expect(try await server.get("/metrics", authorization: "Bearer poor").status == 403)
      #expect(try await server.get("/metrics", authorization: "Bearer broken").status == 500)
    }
  }
}

/// Returns the current Unix time in seconds.
func currentUnixTime() -> Int64 {
  Int64(time(nil))
}
