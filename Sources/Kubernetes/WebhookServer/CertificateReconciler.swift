package import ControllerRuntime
package import KubernetesAPI
package import KubernetesClient
package import Logging
import ServiceLifecycle
import Synchronization
package import Timekeeping

/// Maintains a webhook server's certificates in three places: its Secret, the running server, and the CA bundles of the
/// objects that register the webhooks (the targets).
///
/// It is level-triggered. Every timer and every change to the Secret or a target runs the same three steps:
///
/// 1. `CertificatePlanner` checks the Secret, and any changes are stored. Replicas share the Secret, so the plan is
///    recomputed after a write conflict.
/// 2. Each target's CA bundle is set to exactly the CAs in the Secret. Fields that the installer applies are left
///    unchanged. A ``SingleObjectWebhook`` is then activated.
/// 3. The server switches to the Secret's certificate once every target has trusted it for `propagationDelay`. Until
///    then it serves the previous certificate, which is still trusted, so no call fails.
package final class CertificateReconciler: SingletonReconciler, ServiceLifecycle.Service {
  /// The options for all writes. The field manager name matches upstream's.
  private static let writeOptions = WriteOptions(fieldManager: "MetalLB")
  /// The time allowed for API servers to pick up a changed webhook registration.
  static let propagationDelay = Duration.seconds(2)

  package let servedCertificate = ServedCertificate()
  package let trigger: Trigger
  private let manager: Manager
  private let secretName: NamespacedName
  private let planner: CertificatePlanner
  private let client: APIClient
  private let time: TimeSource
  private let logger: Logger
  private let onReadinessChange: @Sendable (_ failure: String?) -> Void
  private let onDisabled: @Sendable () -> Void
  private let secrets: Informer<Secret>
  private let targets: [(target: InjectionTarget, informer: Informer<LiveObject>)]
  private let state = Mutex(State())

  private struct State {
    /// The CA that signed the Secret's certificate, and when it became trusted by all targets.
    var trustedAuthority: (authority: String, since: ContinuousClock.Instant)?
    var targetBackoffs: [InjectionTarget: BackoffLimiter] = [:]
    /// The backoff for rewriting the Secret. It prevents a tight loop if an admission policy mutates every write.
    var secretBackoff = BackoffLimiter.repairs
    var isReady = false
    /// Whether webhooks are disabled because reading the Secret is forbidden.
    var isDisabled = false
    /// The targets that this service account is not permitted to update.
    var forbiddenTargets: Set<InjectionTarget> = []
    /// The last message logged about targets that cannot be updated.
    var lastPermissionError = ""
  }

  /// Creates a reconciler.
  ///
  /// - Parameters:
  ///   - secret: The Secret that stores the certificates.
  ///   - names: The DNS names that API servers use to call the webhook, such as `SERVICE.NAMESPACE.svc`.
  ///   - targets: The objects that need the CA bundle. Targets that do not exist are ignored.
  ///   - onReadinessChange: Called with the reason why the server is not ready to serve requests, or with `nil` once it is
  ///     ready.
  ///   - onDisabled: Called if reading the Secret is forbidden, in which case no webhooks are served.
  package init(
    secret: NamespacedName, names: [String], targets: [InjectionTarget], client: APIClient,
    time: TimeSource = .system, logger: Logger,
    onReadinessChange: @escaping @Sendable (_ failure: String?) -> Void = { _ in },
    onDisabled: @escaping @Sendable () -> Void = {}
  ) {
    secretName = secret
    planner = CertificatePlanner(dnsNames: names)
    self.client = client.withTimeout(.seconds(10))
    self.time = time
    self.logger = logger
    self.onReadinessChange = onReadinessChange
    self.onDisabled = onDisabled
    secrets = Informer(
      client: client, namespace: secret.namespace, fieldSelector: "metadata.name=\(secret.name)",
      isOptional: true, time: time, logger: logger)
    self.targets = targets.map { target in
      (
        target,
        Informer(
          client: client, kind: target.resource, fieldSelector: "metadata.name=\(target.name)",
          isOptional: true, time: time, logger: logger)
      )
    }
    manager = Manager(time: time, logger: logger)
    trigger = manager.makeTrigger(maximumDelay: .seconds(15))
  }

  /// Runs the reconciler and its informers until graceful shutdown or cancellation. Every replica runs them, without
  /// leader election.
  package func run() async throws {
    onReadinessChange("waiting for a certificate")
    manager.add(services: [secrets] + targets.map(\.informer))
    manager.add(self, name: "certificates")
    try await manager.run()
  }

  package var watches: [Watch<Void>] {
    [.changes(of: secrets)] + targets.map { .changes(of: $0.informer) }
  }

  package func waitUntilReady() { trigger.schedule() }

  /// The interval between retries while RBAC does not permit updating a target.
  private static let accessRetryInterval = Duration.seconds(30)

  package func reconcile() async throws -> ReconcileResult {
    if let error = secrets.store.availability.rejection {
      disable(after: error)
      return .done
    }
    let secret = try secrets.store.lookup(secretName).get()
    let plan = try planner.plan(
      for: secret.map { $0.data ?? [:] }, served: servedCertificate.certificates,
      now: time.wallClock)
    switch plan {
    case .write(let certificates, let reason):
      let delay = state.withLock { $0.secretBackoff.delay(at: time.now) }
      guard delay == .zero else { return .requeue(after: delay) }
      guard try await store(certificates, in: secret, reason: reason) else {
        // Another replica wrote the Secret first. The informer will deliver that version shortly.
        return .requeue(after: .milliseconds(200))
      }
      // The informer will deliver the written Secret shortly, which triggers another reconcile.
      return .done
    case .keep(let certificates, let nextCheck):
      var next = max(.seconds(1), nextCheck.duration(since: time.wallClock))
      let wait = try await injectCABundle(certificates, secret: secret)
      if let wait { next = min(next, wait) }
      if let wait = try updateServedCertificate(certificates) { next = min(next, wait) }
      return .requeue(after: next)
    }
  }

  /// Disables webhooks because this service account cannot read the Secret, as in installations that predate webhooks.
  private func disable(after error: KubernetesError) {
    guard !state.withLock({ exchange(&$0.isDisabled, with: true) }) else { return }
    logger.warning("not serving webhooks", metadata: ["reason": "\(error)"])
    if servedCertificate.certificates == nil { onDisabled() }
  }

  // MARK: The Secret

  /// Writes the certificates to the Secret. Returns `false` if another replica changed the Secret first.
  private func store(
    _ certificates: WebhookCertificates, in existing: Secret?, reason: String
  ) async throws -> Bool {
    let data = certificates.secretData
    let stored: Secret
    do {
      if var secret = existing {
        secret.data = (secret.data ?? [:]).merging(data) { _, new in new }
        if certificates.authorityKey == nil { secret.data?["ca.key"] = nil }
        stored = try await client.update(secret, options: Self.writeOptions)
      } else {
        let metadata = ObjectMeta(name: secretName.name, namespace: secretName.namespace)
        stored = try await client.create(
          Secret(metadata: metadata, data: data), options: Self.writeOptions)
      }
    } catch let error as KubernetesError
      where error.isConflict || error.isAlreadyExists || existing != nil && error.isNotFound
    {
      return false
    }
    logger.info(
      "issued certificates", metadata: ["secret": "\(secretName)", "reason": "\(reason)"])
    if data.contains(where: { stored.data?[$0.key] != $0.value }) {
      state.withLock { $0.secretBackoff.record(at: time.now) }
      logger.warning(
        "an admission policy changed the certificates; exclude the Secret from the policy",
        metadata: ["secret": "\(secretName)"])
    }
    return true
  }

  // MARK: The targets

  /// Injects the CA bundle into all targets. Returns the delay before the next attempt, or `nil` if no update is
  /// pending.
  private func injectCABundle(
    _ certificates: WebhookCertificates, secret: Secret?
  ) async throws -> Duration? {
    let bundle = certificates.trustBundle
    var wait: Duration?
    for (target, informer) in targets {
      guard let object = informer.store.list().partial.first,
        let changed = object.injectingCABundle(bundle)
          ?? target.inactiveWebhook?.activated(in: object.value)
      else {
        // The target is gone or up to date, so clear any earlier permission error.
        _ = state.withLock { $0.forbiddenTargets.remove(target) }
        continue
      }
      let now = time.now
      let delay = state.withLock {
        $0.targetBackoffs[target, default: BackoffLimiter.repairs].delay(at: now)
      }
      guard delay == .zero else {
        wait = min(wait ?? delay, delay)
        continue
      }
      // Check that the cached Secret is current, so that this replica does not revert another replica's update.
      let live = try await client.find(
        Secret.self, secretName.name, namespace: secretName.namespace)
      guard live?.metadata.resourceVersion == secret?.metadata.resourceVersion else {
        return .milliseconds(200)
      }
      do {
        _ = try await client.update(changed, target.resource, options: Self.writeOptions)
      } catch let error as KubernetesError where error.isConflict || error.isNotFound {
        wait = .milliseconds(200)
        continue
      } catch let error as KubernetesError where error.isForbidden {
        _ = state.withLock { $0.forbiddenTargets.insert(target) }
        wait = min(wait ?? Self.accessRetryInterval, Self.accessRetryInterval)
        continue
      }
      state.withLock { state in
        state.forbiddenTargets.remove(target)
        state.targetBackoffs[target, default: BackoffLimiter.repairs].record(at: now)
      }
      logger.info("updated the webhook registration", metadata: ["object": "\(target)"])
    }
    return wait
  }

  /// Returns a message if missing RBAC permissions prevent the CA bundle from being injected, or `nil` otherwise.
  /// Webhook calls fail without the bundle. The message is also logged whenever it changes.
  private func checkTargetPermissions() -> String? {
    let forbidden = state.withLock { $0.forbiddenTargets }
    let names = targets.filter { target, informer in
      forbidden.contains(target) || informer.store.availability.rejection?.isForbidden == true
    }.map(\.target.description)
    let text =
      names.isEmpty
      ? ""
      : "not permitted to update \(names.joined(separator: ", ")), so the API server does not trust the webhook's CA: add the name to the resourceNames of the RBAC role. With Kustomize, use the directory that contains the manifest as the base, not the manifest file, so that the roles are updated as well"
    let previous = state.withLock { exchange(&$0.lastPermissionError, with: text) }
    if text != previous, !text.isEmpty { logger.error("\(text)") }
    return text.isEmpty ? nil : text
  }

  // MARK: The served certificate

  /// Switches the server to `certificates` once all targets have trusted them for `propagationDelay`, or immediately if
  /// the server has no usable certificate. Returns the remaining propagation delay, if any.
  private func updateServedCertificate(_ certificates: WebhookCertificates) throws -> Duration? {
    let authority = certificates.signingAuthorityPEM
    let waiting = targets.filter { _, informer in
      // A target that cannot be read may still trust only the previous CA.
      informer.store.list().ifComplete?.allSatisfy { $0.trusts(authority: authority) } != true
    }
    let now = time.now
    let trustedFor: Duration? = state.withLock { state in
      guard waiting.isEmpty else {
        state.trustedAuthority = nil
        return nil
      }
      if state.trustedAuthority?.authority != authority {
        state.trustedAuthority = (authority, now)
      }
      return state.trustedAuthority.map { $0.since.duration(to: now) }
    }
    let current = servedCertificate.certificates
    let isUsable = current.map { $0.isUsable(at: time.wallClock) } ?? false
    var wait: Duration?
    if current?.chain != certificates.chain {
      if !isUsable || (trustedFor ?? .zero) >= Self.propagationDelay {
        try servedCertificate.replace(certificates)
        logger.info("serving a new certificate")
      } else if let trustedFor {
        wait = Self.propagationDelay - trustedFor
      }
    } else if current != certificates {
      try servedCertificate.replace(certificates)
    }
    reportReadiness(
      pendingTargets: waiting.map(\.target),
      isServed: servedCertificate.certificates?.chain == certificates.chain)
    return wait
  }

  /// Reports the server as ready once every target trusts the served certificate. After that, only missing RBAC
  /// permissions make the server unready. Other problems are repaired automatically, and removing the server from
  /// the Service in the meantime would not help.
  private func reportReadiness(pendingTargets waiting: [InjectionTarget], isServed: Bool) {
    if let message = checkTargetPermissions() {
      state.withLock { $0.isReady = false }
      return onReadinessChange(message)
    }
    let becameReady = state.withLock { state in
      guard !state.isReady, isServed, waiting.isEmpty else { return false }
      state.isReady = true
      return true
    }
    if becameReady {
      onReadinessChange(nil)
    } else if !state.withLock({ $0.isReady }) {
      let names = waiting.map(\.description).joined(separator: ", ")
      onReadinessChange(
        names.isEmpty
          ? "waiting for a certificate" : "waiting for the CA bundle to be injected into \(names)")
    }
  }
}
