import AsyncHTTPClient
import KubernetesAPI
import KubernetesClient
import NIOCore
import NIOHTTP1
import ServiceLifecycle
import Synchronization
import Testing
import Timekeeping

@testable import WebhookServer

@Suite(.timeLimit(.minutes(2))) struct WebhookEndpointTests {
  let certificates: WebhookCertificates
  let servedCertificate = ServedCertificate()

  init() throws {
    certificates = try makeCertificates()
    try servedCertificate.replace(certificates)
  }

  static let handlers: [String: WebhookHandler] = [
    "/validate": .admission { request in
      request.name == "bad"
        ? .denied("\(request.name) is bad") : .allowed(warnings: ["\(request.name) is fine"])
    },
    "/convert": .conversion { object, version throws in
      guard object["kind"] == "Thing" else { throw UnusableCertificateError("is no Thing") }
      var object = object
      object["apiVersion"] = .string(version)
      return object
    },
  ]

  func withServer(_ body: (WebhookClient) async throws -> Void) async throws {
    try await withWebhooks(
      Self.handlers, served: servedCertificate, trusting: certificates.trustBundle, body)
  }

  static func admissionReview(name: String, padding: Int = 0) -> JSONValue {
    [
      "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
      "request": [
        "uid": "u-1", "kind": ["group": "", "version": "v1", "kind": "Thing"],
        "name": .string(name), "operation": "CREATE",
        "object": ["text": .string(String(repeating: "x", count: padding))],
      ],
    ]
  }

  @Test func `Admission reviews are allowed or denied by the handler`() async throws {
    try await withServer { server in
      let good = try await server.post(
        "/validate?timeout=10s", json: Self.admissionReview(name: "good"))
      #expect(good.status == 200)
      #expect(good.json?[path: ["response", "uid"]] == "u-1")
      #expect(good.json?[path: ["response", "allowed"]] == true)
      #expect(good.json?[path: ["response", "warnings"]] == ["good is fine"])
      let bad = try await server.post("/validate", json: Self.admissionReview(name: "bad"))
      #expect(bad.json?[path: ["response", "allowed"]] == false)
      #expect(bad.json?[path: ["response", "status", "message"]] == "bad is bad")
    }
  }

  @Test func `HTTP/2 is used only when it is enabled`() async throws {
    for usesHTTP2 in [false, true] {
      try await withWebhooks(
        Self.handlers, served: servedCertificate, trusting: certificates.trustBundle,
        usesHTTP2: usesHTTP2
      ) { server in
        let response = try await server.post(
          "/validate", json: Self.admissionReview(name: "good", padding: 100_000))
        #expect(response.json?[path: ["response", "allowed"]] == true)
        #expect(response.version == (usesHTTP2 ? .http2 : .http1_1))
      }
    }
  }

  @Test func `Conversion succeeds for all objects or for none`() async throws {
    func review(_ kinds: [JSONValue]) -> JSONValue {
      [
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "ConversionReview",
        "request": [
          "uid": "c", "desiredAPIVersion": "example.com/v2",
          "objects": .array(
            kinds.map {
              ["apiVersion": "example.com/v1", "kind": $0, "metadata": ["name": "n"]]
            }),
        ],
      ]
    }
    try await withServer { server in
      let good = try await server.post("/convert", json: review(["Thing", "Thing"]))
      #expect(good.json?[path: ["response", "result", "status"]] == "Success")
      #expect(good.json?[path: ["response", "convertedObjects"]]?.arrayValue?.count == 2)
      #expect(
        good.json?[path: ["response", "convertedObjects"]]?[0]?["apiVersion"] == "example.com/v2")
      let bad = try await server.post("/convert", json: review(["Thing", "Other"]))
      #expect(bad.json?[path: ["response", "result", "status"]] == "Failure")
      #expect(bad.json?[path: ["response", "result", "message"]] == "Other n: is no Thing")
      #expect(bad.json?[path: ["response", "convertedObjects"]] == [])
    }
  }

  @Test func `A request that is not a review gets an HTTP error`() async throws {
    try await withServer { server in
      let garbage = Array("\u{0}\u{1} no".utf8)
      let responses = [
        (400, try await server.post("/validate", .bytes(garbage))),
        (400, try await server.post("/validate", .bytes([]))),
        (400, try await server.post("/validate", .bytes(Array("null".utf8)))),
        (400, try await server.post("/validate", .bytes(Array(repeating: 0x5B, count: 1 << 20)))),
        (400, try await server.post("/convert", json: Self.admissionReview(name: "good"))),
        (404, try await server.post("/other", json: Self.admissionReview(name: "good"))),
        (405, try await server.post("/validate", nil, method: .GET)),
        (
          415,
          try await server.post(
            "/validate", .bytes(Self.admissionReview(name: "good").jsonBytes),
            type: "application/yaml")
        ),
      ]
      for (status, response) in responses { #expect(response.status == status, "\(response)") }
      let alive = try await server.post("/validate", json: Self.admissionReview(name: "good"))
      #expect(alive.status == 200)
    }
  }

  @Test func `Body size is limited with or without Content-Length`() async throws {
    try await withServer { server in
      let large = try await server.post(
        "/validate", json: Self.admissionReview(name: "good", padding: 7 << 20))
      #expect(large.status == 200)
      let huge = Self.admissionReview(name: "good", padding: 9 << 20).jsonBytes
      let announced = try? await server.post("/validate", .bytes(huge))
      #expect(announced?.status ?? 413 == 413)
      let chunks = AsyncStream { continuation in
        for _ in 0..<20 { continuation.yield(ByteBuffer(repeating: 0x20, count: 1 << 20)) }
        continuation.finish()
      }
      let streamed = try? await server.post("/validate", .stream(chunks, length: .unknown))
      #expect(streamed?.status ?? 413 == 413)
      for (size, status) in [(16 << 20, 400), (16 << 20 + 1, 413)] {
        let body = [UInt8](repeating: 0x78, count: size)
        #expect((try? await server.post("/convert", .bytes(body)))?.status ?? 413 == status)
      }
      let alive = try await server.post("/validate", json: Self.admissionReview(name: "good"))
      #expect(alive.status == 200)
    }
  }

  @Test func `A released body returns its bytes to the budget`() async throws {
    let budget = BodyBudget(bytes: 100)
    do {
      let share = BodyBudget.Reservation(budget)
      #expect(share.reserve(60))
      #expect(!share.reserve(60))
      #expect(budget.availableBytes == 40)
    }
    #expect(budget.availableBytes == 100)
  }

  @Test func `New connections get a new certificate, and existing ones stay open`() async throws {
    let second = try makeCertificates()
    let bundle = certificates.trustBundle
    try await withWebhooks(
      Self.handlers, served: servedCertificate, trusting: bundle
    ) { server in
      #expect(
        try await server.post("/validate", json: Self.admissionReview(name: "good")).status == 200)
      try servedCertificate.replace(second)
      // This reuses the existing connection, which was established with the first certificate.
      #expect(
        try await server.post("/validate", json: Self.admissionReview(name: "good")).status == 200)
      var configuration = HTTPClient.Configuration(
        tlsConfiguration: try .trusting(second.trustBundle))
      configuration.dnsOverride = ["localhost": "127.0.0.1"]
      let other = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
      let newcomer = WebhookClient(client: other, port: server.port, group: server.group)
      let response = try? await newcomer.post("/validate", json: Self.admissionReview(name: "good"))
      try await other.shutdown()
      #expect(response?.status == 200)
    }
  }

  @Test func `Shutdown completes in-flight requests`() async throws {
    let (started, release) = (Latch(), Latch())
    let handlers: [String: WebhookHandler] = [
      "/validate": .admission { _ in
        started.open()
        try? await release.wait()
        return .allowed()
      }
    ]
    try await withWebhooks(
      handlers, served: servedCertificate, trusting: certificates.trustBundle
    ) { server in
      async let response = server.post("/validate", json: Self.admissionReview(name: "good"))
      try await started.wait()
      await server.group.triggerGracefulShutdown()
      release.open()
      #expect(try await response.status == 200)
    }
  }

  @Test func `The server keeps serving requests during the shutdown delay`() async throws {
    struct Stop: Error {}
    let bundle = certificates.trustBundle
    await #expect(throws: Stop.self) {
      try await withWebhooks(
        Self.handlers, served: servedCertificate, trusting: bundle, shutdownDelay: .seconds(3600)
      ) { server in
        await server.group.triggerGracefulShutdown()
        let response = try await server.post("/validate", json: Self.admissionReview(name: "good"))
        #expect(response.status == 200)
        // Throw to cancel the server, which would otherwise keep serving for an hour.
        throw Stop()
      }
    }
  }
}
