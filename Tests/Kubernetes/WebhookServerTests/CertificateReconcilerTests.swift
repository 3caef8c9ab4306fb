import TestEnvironment
import Cryptography
import HTTPServing
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import ServiceLifecycle
import Synchronization
import Testing
import Timekeeping

@testable import WebhookServer

/// Tests certificate management against a real API server, and checks that certificate changes never make a webhook
/// call fail.
@Suite(.timeLimit(.minutes(3))) struct CertificateReconcilerTests {
  static let configMaps = ResourceKind(version: "v1", kind: "ConfigMap", plural: "configmaps")

  /// A test cluster with a webhook that is registered for the ConfigMaps in the test's namespace.
  struct Fixture: Sendable {
    var cluster: TestCluster
    var registration: InjectionTarget
    var secret: NamespacedName

    func makeReconciler(
      targets: [InjectionTarget]? = nil, time: TimeSource = .system,
      onReadinessChange: @escaping @Sendable (String?) -> Void = { _ in }
    ) -> CertificateReconciler {
      CertificateReconciler(
        secret: secret, names: ["localhost"], targets: targets ?? [registration],
        client: cluster.client, time: time, logger: noOpLogger, onReadinessChange: onReadinessChange
      )
    }

    /// Registers a validating webhook that calls the test server at `port`. That server denies ConfigMaps whose names
    /// start with `bad`.
    func registerWebhook(port: Int) async throws {
      let body: JSONValue = [
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": ["name": .string(registration.name), "labels": ["theirs": "yes"]],
        "webhooks": [
          [
            "name": "configmaps.example.com", "sideEffects": "None",
            "admissionReviewVersions": ["v1"], "failurePolicy": "Fail",
            "clientConfig": ["url": .string("https://localhost:\(port)/validate")],
            "namespaceSelector": [
              "matchLabels": ["kubernetes.io/metadata.name": .string(cluster.namespace)]
            ],
            "rules": [
              [
                "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
                "resources": ["configmaps"],
              ]
            ],
          ]
        ],
      ]
      _ = try await cluster.client.create(body, registration.resource)
    }

    func createConfigMap(_ name: String) async throws {
      _ = try await cluster.client.create(
        ConfigMap(metadata: ObjectMeta(name: name, namespace: cluster.namespace)))
    }

    /// Creates a ConfigMap. Retries while the webhook call fails, because the API server applies a changed registration
    /// asynchronously.
    func createConfigMapWhenAdmitted(_ name: String) async throws {
      try await pollUntil("the ConfigMap is admitted") {
        do {
          try await createConfigMap(name)
          return true
        } catch let error as KubernetesError where error.code == 500 {
          return false
        }
      }
    }

    /// Waits until the API server calls the webhook and trusts its certificate. Only a denial proves both, because the
    /// API server admits every ConfigMap until it has loaded the registration.
    func waitUntilWebhookIsCalled() async throws {
      let probe = ConfigMap(metadata: ObjectMeta(name: "bad-probe", namespace: cluster.namespace))
      try await pollUntil("the webhook is called") {
        do {
          _ = try await cluster.client.create(probe, options: WriteOptions(dryRun: true))
        } catch let error as KubernetesError {
          if error.serverMessage.isPolicyDenial { return true }
          guard error.code == 500 else { throw error }
        }
        return false
      }
    }

    /// Returns the CA bundle in the registration.
    func caBundle() async throws -> String {
      let object = try await cluster.client.get(registration.resource, registration.name)
      return Self.caBundle(of: object) ?? ""
    }

    static func caBundle(of object: JSONValue?) -> String? {
      let text = object?["webhooks"]?[0]?[path: ["clientConfig", "caBundle"]]?.stringValue
      return text.flatMap { decodeBase64($0) }.map { String(decoding: $0, as: UTF8.self) }
    }

    func storedCertificates() async throws -> StoredCertificates {
      let secret = try await cluster.client.get(
        Secret.self, secret.name, namespace: secret.namespace)
      return StoredCertificates(secret.data ?? [:])
    }
  }

  func withFixture(_ body: (Fixture) async throws -> Void) async throws {
    try await withTestCluster { cluster in
      let fixture = Fixture(
        cluster: cluster,
        registration: .validatingWebhooks(cluster.uniqueName("webhooks")),
        secret: NamespacedName(namespace: cluster.namespace, name: "webhook-cert"))
      try await body(fixture)
      try? await cluster.client.delete(
        fixture.registration.resource, fixture.registration.name)
    }
  }

  /// Runs the reconcilers, and an endpoint for each, while `body` runs. `body` receives the endpoints' ports.
  func withRunningReconcilers(
    _ reconcilers: [CertificateReconciler], _ body: ([Int]) async throws -> Void
  ) async throws {
    let (ports, continuation) = AsyncStream<Int>.makeStream()
    let endpoints = reconcilers.map { reconciler in
      WebhookEndpoint(
        address: .loopback(port: 0), certificateSource: reconciler.servedCertificate.source,
        tlsOptions: ServerTLSOptions(),
        handlers: [
          "/validate": .admission {
            $0.name.hasPrefix("bad") ? .denied("no \($0.name)") : .allowed()
          }
        ],
        logger: noOpLogger,
        waitUntilReady: { try await reconciler.servedCertificate.waitUntilAvailable() },
        onListening: { continuation.yield($0) })
    }
    let services: [any ServiceLifecycle.Service] = reconcilers + endpoints
    let group = ServiceGroup(services: services, logger: noOpLogger)
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      var open: [Int] = []
      for await port in ports {
        open.append(port)
        if open.count == reconcilers.count { break }
      }
      try await body(open)
      await group.triggerGracefulShutdown()
      try await tasks.waitForAll()
    }
  }

  /// A latch that opens when a reconciler reports that it is ready.
  final class ReadyLatch: Sendable {
    let latch = Latch()
    let failures = Mutex<[String]>([])
    func record(_ failure: String?) {
      if let failure { failures.withLock { $0.append(failure) } } else { latch.open() }
    }
  }

  @Test func `Webhook calls succeed once the CA is injected, and other fields are unchanged`()
    async throws
  {
    try await withFixture { fixture in
      let ready = ReadyLatch()
      let reconciler = fixture.makeReconciler { ready.record($0) }
      try await withRunningReconcilers([reconciler]) { ports in
        try await fixture.registerWebhook(port: ports[0])
        try await fixture.cluster.eventually(
          fixture.registration.resource, fixture.registration.name, "the authority is injected"
        ) { Fixture.caBundle(of: $0) != nil }
        try await fixture.waitUntilWebhookIsCalled()
        try await ready.latch.wait()
        try await fixture.createConfigMapWhenAdmitted("good")
        let rejection = await #expect(throws: KubernetesError.self) {
          try await fixture.createConfigMap("bad")
        }
        #expect(
          rejection?.message.contains("\"configmaps.example.com\" denied the request: no bad")
            == true
        )
        let object = try await fixture.cluster.client.get(
          fixture.registration.resource, fixture.registration.name)
        #expect(object[path: ["metadata", "labels", "theirs"]] == "yes")
        #expect(object["webhooks"]?[0]?["failurePolicy"] == "Fail")
        let managers = object[path: ["metadata", "managedFields"]]?.arrayValue ?? []
        let own = managers.first { $0["manager"] == "MetalLB" }
        #expect(
          own?["fieldsV1"]?.jsonText.contains("f:caBundle") == true
            && own?["fieldsV1"]?.jsonText.contains("f:rules") == false)
        let stored = try await fixture.storedCertificates()
        #expect(stored.canSign)
        #expect(stored.chain.first?.dnsNames == ["localhost"])
      }
    }
  }

  @Test func `The reconciler is not ready until every existing registration has the CA`()
    async throws
  {
    try await withFixture { fixture in
      // Nothing listens on this port. Only the registration matters here.
      try await fixture.registerWebhook(port: 1)
      let ready = ReadyLatch()
      try await withRunningReconcilers([fixture.makeReconciler { ready.record($0) }]) { _ in
        try await ready.latch.wait()
        let stored = try await fixture.storedCertificates()
        let authority = try #require(stored.authorities.first).pem
        #expect(try await fixture.caBundle().contains(authority))
        #expect(ready.failures.withLock { $0.first } == "waiting for a certificate")
      }
    }
  }

  @Test func `Readiness recovers when a forbidden update is no longer needed`() async throws {
    try await withFixture { fixture in
      let target = fixture.registration
      let read = ["get", "list", "watch"]
      let client = try await fixture.cluster.createAccount(
        "reconciler",
        [
          PolicyRule(apiGroups: [""], resources: ["secrets"], verbs: read + ["create", "update"]),
          PolicyRule(
            apiGroups: [target.resource.group], resources: [target.resource.plural], verbs: read),
        ])
      let (states, continuation) = AsyncStream<Bool>.makeStream()
      let reconciler = CertificateReconciler(
        secret: fixture.secret, names: ["localhost"], targets: [target], client: client,
        logger: noOpLogger, onReadinessChange: { continuation.yield($0 == nil) })
      try await withRunningReconcilers([reconciler]) { _ in
        for await isReady in states where isReady { break }
        try await fixture.registerWebhook(port: 1)
        for await isReady in states where !isReady { break }
        try await fixture.cluster.client.delete(target.resource, target.name)
        #expect(await states.contains(true))
      }
    }
  }

  @Test func `Webhooks are disabled if the service account cannot read the Secret`()
    async throws
  {
    try await withTestCluster { cluster in
      let account = ServiceAccount(
        metadata: ObjectMeta(name: "classic", namespace: cluster.namespace))
      _ = try await cluster.client.create(account)
      let path = ServiceAccount.resource.path(
        namespace: cluster.namespace, name: "classic", subresource: "token")
      let response = try await cluster.client.send(
        APIRequest(
          .post, path,
          json: [
            "apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": .object([:]),
          ]))
      var configuration = cluster.configuration
      configuration.credentials = .token(
        .init(try #require(response[path: ["status", "token"]]?.stringValue)))
      let off = Latch()
      let reconciler = CertificateReconciler(
        secret: NamespacedName(namespace: cluster.namespace, name: "webhook-cert"),
        names: ["localhost"], targets: [.validatingWebhooks("webhooks")],
        client: APIClient(configuration: configuration), logger: noOpLogger,
        onDisabled: { off.open() })
      try await withThrowingTaskGroup(of: Void.self) { tasks in
        tasks.addTask { try await reconciler.run() }
        defer { tasks.cancelAll() }
        try await off.wait()
      }
      #expect(reconciler.servedCertificate.certificates == nil)
    }
  }

  @Test func `An edited or removed CA bundle is restored`() async throws {
    try await withFixture { fixture in
      let ready = ReadyLatch()
      try await withRunningReconcilers([fixture.makeReconciler { ready.record($0) }]) { ports in
        try await fixture.registerWebhook(port: ports[0])
        let injected = try await fixture.cluster.eventually(
          fixture.registration.resource, fixture.registration.name, "the authority is injected"
        ) { Fixture.caBundle(of: $0) != nil }
        let original = try #require(Fixture.caBundle(of: injected))
        let path: JSONValue = "/webhooks/0/clientConfig/caBundle"
        let edits: [JSONValue] = [
          [["op": "remove", "path": path]],
          [
            [
              "op": "replace", "path": path,
              "value": .string(encodeBase64(Array(try makeCertificates().trustBundle.utf8))),
            ]
          ],
        ]
        for edit in edits {
          let changed = try await fixture.cluster.client.patch(
            fixture.registration.resource, fixture.registration.name, .json(edit))
          #expect(Fixture.caBundle(of: changed) != original)
          try await fixture.cluster.eventually(
            fixture.registration.resource, fixture.registration.name, "the bundle is back"
          ) { Fixture.caBundle(of: $0) == original }
        }
        try await fixture.createConfigMapWhenAdmitted("good")
      }
    }
  }

  @Test func `The CA is injected into the conversion webhook of a CRD`() async throws {
    try await withFixture { fixture in
      let plural = fixture.cluster.uniqueName("things")
      let name = "\(plural).example.com"
      func version(_ name: String, isStored: Bool) -> JSONValue {
        [
          "name": .string(name), "served": true, "storage": .bool(isStored),
          "schema": [
            "openAPIV3Schema": ["type": "object", "x-kubernetes-preserve-unknown-fields": true]
          ],
        ]
      }
      let target = InjectionTarget.conversion(ofCRD: name)
      let definition: JSONValue = [
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": ["name": .string(name)],
        "spec": [
          "group": "example.com", "scope": "Namespaced",
          "names": ["plural": .string(plural), "kind": "Thing"],
          "versions": [version("v1", isStored: true), version("v2", isStored: false)],
          "conversion": [
            "strategy": "Webhook",
            "webhook": [
              "conversionReviewVersions": ["v1"],
              "clientConfig": ["url": "https://localhost:1/convert"],
            ],
          ],
        ],
      ]
      _ = try await fixture.cluster.client.create(definition, target.resource)
      let ready = ReadyLatch()
      try await withRunningReconcilers([
        fixture.makeReconciler(targets: [target]) { ready.record($0) }
      ]) { _ in
        try await ready.latch.wait()
        let object = try await fixture.cluster.client.get(target.resource, name)
        let bundle = object[path: ["spec", "conversion", "webhook", "clientConfig", "caBundle"]]?
          .stringValue.flatMap { decodeBase64($0) }
        let authority = try #require(try await fixture.storedCertificates().authorities.first)
        #expect(
          String(decoding: bundle ?? [], as: UTF8.self)
            == authority.pem)
      }
      try await fixture.cluster.client.delete(target.resource, name)
    }
  }

  @Test func `Multiple replicas converge on one shared Secret`() async throws {
    try await withFixture { fixture in
      let latches = (0..<3).map { _ in ReadyLatch() }
      let reconcilers = latches.map { latch in fixture.makeReconciler { latch.record($0) } }
      try await withRunningReconcilers(reconcilers) { ports in
        try await fixture.registerWebhook(port: ports[2])
        for latch in latches { try await latch.latch.wait() }
        try await fixture.cluster.eventually(
          fixture.registration.resource, fixture.registration.name, "the authority is injected"
        ) { Fixture.caBundle(of: $0) != nil }
        try await fixture.createConfigMapWhenAdmitted("good")
        let chains = Set(reconcilers.map { $0.servedCertificate.certificates?.chain })
        #expect(chains == [try await fixture.storedCertificates().chain])
        let secret = try await fixture.cluster.client.get(
          Secret.self, fixture.secret.name, namespace: fixture.secret.namespace)
        try await fixture.cluster.client.delete(secret)
        try await fixture.cluster.eventually(
          Secret.self, fixture.secret.name, "another Secret, filled"
        ) { other in
          other.map { $0.metadata.uid != secret.metadata.uid && $0.data?.count == 4 } ?? false
        }
        try await fixture.createConfigMapWhenAdmitted("better")
      }
    }
  }

  /// Creates ConfigMaps continuously until `body` returns, and throws if any is rejected. Returns the number created.
  func withAdmissionLoad(_ fixture: Fixture, _ body: @Sendable () async throws -> Void) async throws
    -> Int
  {
    let done = Latch()
    return try await withThrowingTaskGroup(of: Int.self) { tasks in
      for worker in 0..<2 {
        tasks.addTask {
          var count = 0
          while !done.isOpen {
            count += 1
            try await fixture.createConfigMap("load-\(worker)-\(count)")
          }
          return count
        }
      }
      defer { done.open() }
      try await body()
      done.open()
      return try await tasks.reduce(0, +)
    }
  }

  func waitUntilServingStoredCertificate(_ reconciler: CertificateReconciler, _ fixture: Fixture)
    async throws
  {
    let chain = try await fixture.storedCertificates().chain
    while reconciler.servedCertificate.certificates?.chain != chain {
      try await TimeSource.system.sleep(for: .milliseconds(50))
    }
  }

  @Test func `A deleted or corrupted Secret is regenerated without failing any call`() async throws
  {
    try await withFixture { fixture in
      let ready = ReadyLatch()
      let reconciler = fixture.makeReconciler { ready.record($0) }
      try await withRunningReconcilers([reconciler]) { ports in
        try await fixture.registerWebhook(port: ports[0])
        try await fixture.cluster.eventually(
          fixture.registration.resource, fixture.registration.name, "the authority is injected"
        ) { Fixture.caBundle(of: $0) != nil }
        try await fixture.waitUntilWebhookIsCalled()
        let client = fixture.cluster.client
        let calls = try await withAdmissionLoad(fixture) {
          var chain = try await fixture.storedCertificates().chain
          for round in 0..<2 {
            if round == 0 {
              try await client.delete(
                Secret.self, fixture.secret.name, namespace: fixture.secret.namespace)
            } else {
              _ = try await client.patch(
                Secret.self, fixture.secret.name, namespace: fixture.secret.namespace,
                .merge(["data": ["ca.crt": "AAAA", "tls.crt": "AAAA"]]))
            }
            let before = chain
            try await fixture.cluster.eventually(
              Secret.self, fixture.secret.name, "another certificate"
            ) { secret in
              let stored = StoredCertificates(secret?.data ?? [:])
              return !stored.chain.isEmpty && stored.chain != before
            }
            try await waitUntilServingStoredCertificate(reconciler, fixture)
            chain = try await fixture.storedCertificates().chain
          }
        }
        #expect(calls > 0)
      }
    }
  }

  @Test func `An expiring CA is rotated without failing any call`() async throws {
    try await withFixture { fixture in
      // Issue the first certificates in the past, so that they are due for renewal as soon as the clock is corrected.
      let ahead = Mutex(Duration.seconds(-3580 * 86_400))
      let time = TimeSource(
        clock: ContinuousClock(),
        timeSinceEpoch: { TimeSource.systemTime() + ahead.withLock(\.self) })
      var policy = CertificatePolicy()
      policy.serverLifetime = policy.authorityLifetime
      policy.renewBefore = 1
      let early = try CertificatePlanner(dnsNames: ["localhost"], policy: policy).plan(
        for: nil, served: nil, now: time.wallClock)
      guard case .write(let first, _) = early else {
        throw UnusableCertificateError("nothing to write")
      }
      _ = try await fixture.cluster.client.create(
        Secret(
          metadata: ObjectMeta(name: fixture.secret.name, namespace: fixture.secret.namespace),
          data: first.secretData))
      let reconciler = fixture.makeReconciler(time: time)
      try await withRunningReconcilers([reconciler]) { ports in
        #expect(reconciler.servedCertificate.certificates == first)
        try await fixture.registerWebhook(port: ports[0])
        try await fixture.cluster.eventually(
          fixture.registration.resource, fixture.registration.name, "the authority is injected"
        ) { Fixture.caBundle(of: $0) != nil }
        try await fixture.waitUntilWebhookIsCalled()
        let calls = try await withAdmissionLoad(fixture) {
          ahead.withLock { $0 = .zero }
          // Label the Secret to trigger a reconcile. Otherwise, the next check could be up to twelve hours away.
          _ = try await fixture.cluster.client.patch(
            Secret.self, fixture.secret.name, namespace: fixture.secret.namespace,
            .merge(["metadata": ["labels": ["look": "now"]]]))
          try await fixture.cluster.eventually(
            Secret.self, fixture.secret.name, "a second authority"
          ) { StoredCertificates($0?.data ?? [:]).authorities.count == 2 }
          try await waitUntilServingStoredCertificate(reconciler, fixture)
        }
        #expect(calls > 0)
        #expect(
          reconciler.servedCertificate.certificates?.authorities.first != first.authorities.first)
        #expect(
          try await fixture.caBundle() == reconciler.servedCertificate.certificates?.trustBundle)
      }
    }
  }
}
