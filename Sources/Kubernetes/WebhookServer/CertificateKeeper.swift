import ControllerRuntime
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
/// 1. `CertificatePlanner` checks the Secret, and any changes are stored. Replicas share the Secret, so a conflict
///    causes the plan to be recomputed.
/// 2. Each target's CA bundle is set to exactly the CAs in the Secret. Other fields are left unchanged.
/// 3. The server switches to the Secret's certificate once every target has trusted it for `propagationTime`. Until
///    then it serves the previous certificate, which is still trusted, so no call fails.
package final class CertificateKeeper: ServiceLifecycle.Service {
  /// The field manager name, which matches upstream's.
  static let fieldManager = "MetalLB"
  /// The time allowed for API servers to pick up a changed webhook registration.
  static let propagationTime = Duration.seconds(2)

  package let served = ServedCertificate()
  private let secretName: NamespacedName
  private let planner: CertificatePlanner
  private let client: APIClient
  private let time: TimeSource
  private let logger: Logger
  private let readiness: @Sendable (_ failure: String?) -> Void
  private let onSwitchedOff: @Sendable () -> Void
  private let secrets: Informer<Secret>
  private let targets: [(target: InjectionTarget, informer: Informer<InjectedObject>)]
  private let queue: WorkQueue<Key>
  private let state = Mutex(State())

  struct Key: Hashable, Sendable, CustomStringConvertible {
    var description: String { "certificates" }
  }

  private struct State {
    /// The CA that signed the Secret's certificate, and the time since which all targets have trusted it.
    var trusted: (authority: String, since: ContinuousClock.Instant)?
    var paces: [InjectionTarget: BackoffLimiter] = [:]
    /// The backoff for writes that admission mutated, which could otherwise repeat indefinitely.
    var secretPace = BackoffLimiter.repairs
    var isReady = false
    /// Whether webhooks are disabled because reading the Secret is forbidden.
    var isOff = false
    /// The targets that this service account is not permitted to update.
    var refused: Set<InjectionTarget> = []
    /// The last message logged about targets that cannot be updated.
    var complaint = ""
  }

  /// Creates a certificate keeper.
  ///
  /// - Parameters:
  ///   - secret: The Secret that stores the certificates.
  ///   - names: The DNS names that API servers use to call the webhook, such as `SERVICE.NAMESPACE.svc`.
  ///   - targets: The objects that need the CA bundle. Targets that do not exist are ignored.
  ///   - readiness: Called with the reason why the server is not ready for calls, or with `nil` once it is.
  ///   - onSwitchedOff: Called if reading the Secret is forbidden, in which case no webhooks are served.
  package convenience init(
    secret: NamespacedName, names: [String], targets: [InjectionTarget], client: APIClient,
    time: TimeSource = .system, logger: Logger,
    readiness: @escaping @Sendable (_ failure: String?) -> Void = { _ in },
    onSwitchedOff: @escaping @Sendable () -> Void = {}
  ) {
    self.init(
      secret: secret, planner: CertificatePlanner(names: names), targets: targets, client: client,
      time: time, logger: logger, readiness: readiness, onSwitchedOff: onSwitchedOff)
  }

  init(
    secret: NamespacedName, planner: CertificatePlanner, targets: [InjectionTarget],
    client: APIClient, time: TimeSource, logger: Logger,
    readiness: @escaping @Sendable (_ failure: String?) -> Void,
    onSwitchedOff: @escaping @Sendable () -> Void = {}
  ) {
    secretName = secret
    self.planner = planner
    self.client = client.timeout(.seconds(10))
    self.time = time
    self.logger = logger
    self.readiness = readiness
    self.onSwitchedOff = onSwitchedOff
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
    queue = WorkQueue(maximumDelay: .seconds(15), time: time)
  }

  /// Runs until graceful shutdown or cancellation.
  package func run() async throws {
    let queue = queue
    secrets.enqueue(into: queue) { _ in Key() }
    for (_, informer) in targets { informer.enqueue(into: queue) { _ in Key() } }
    readiness("waiting for a certificate")
    let controller = Controller(
      name: "certificates", queue: queue, logger: logger,
      ready: {
        try await self.secrets.waitForSync()
        for (_, informer) in self.targets { try await informer.waitForSync() }
        queue.add(Key())
      },
      reconcile: { _ in try await self.reconcile() })
    let informers: [any ServiceLifecycle.Service] = [secrets] + targets.map(\.informer)
    try await ServiceGroup(parts: informers + [controller], logger: logger).run()
  }

  /// The interval for rechecking missing RBAC permissions or webhooks.
  private static let checkInterval = Duration.seconds(30)

  private func reconcile() async throws -> ReconcileResult {
    if let error = secrets.unavailable {
      switchOff(because: error)
      return .requeue(after: Self.checkInterval)
    }
    let secret = secrets.store[secretName]
    let plan = try planner.plan(
      for: secret.map { $0.data ?? [:] }, served: served.certificates, now: time.wall)
    switch plan {
    case .write(let certificates, let reason):
      let delay = state.withLock { $0.secretPace.delay(at: time.now) }
      guard delay == .zero else { return .requeue(after: delay) }
      guard try await store(certificates, in: secret, because: reason) else {
        // Another replica wrote the Secret first. The informer will deliver it shortly.
        return .requeue(after: .milliseconds(200))
      }
      // The informer will deliver the written Secret shortly, which triggers another reconcile.
      return .done
    case .keep(let certificates, let nextLook):
      let microseconds = nextLook.microseconds - time.wall.microseconds
      var next = max(.seconds(1), Duration.microseconds(microseconds))
      let wait = try await inject(certificates, secret)
      if let wait { next = min(next, wait) }
      if let wait = try serve(certificates) { next = min(next, wait) }
      // There is no event when an informer regains access to a target that does not exist.
      if targets.contains(where: { $0.informer.unavailable?.isForbidden == true }) {
        next = min(next, Self.checkInterval)
      }
      return .requeue(after: next)
    }
  }

  /// Disables webhooks because this service account cannot read the Secret, as in installations that predate webhooks.
  private func switchOff(because error: KubernetesError) {
    let isNews = state.withLock { state in
      defer { state.isOff = true }
      return !state.isOff
    }
    guard isNews else { return }
    logger.warning("not serving webhooks", metadata: ["reason": "\(error)"])
    if served.certificates == nil { onSwitchedOff() }
  }

  // MARK: The Secret

  /// Writes the certificates to the Secret. Returns `false` if another replica changed the Secret first.
  private func store(
    _ certificates: WebhookCertificates, in existing: Secret?, because reason: String
  ) async throws -> Bool {
    let data = certificates.secretData
    let stored: Secret
    do {
      if var secret = existing {
        secret.data = (secret.data ?? [:]).merging(data) { _, new in new }
        if certificates.authorityKey == nil { secret.data?["ca.key"] = nil }
        stored = try await client.update(
          secret, options: WriteOptions(fieldManager: Self.fieldManager))
      } else {
        let metadata = ObjectMeta(name: secretName.name, namespace: secretName.namespace)
        stored = try await client.create(
          Secret(metadata: metadata, data: data),
          options: WriteOptions(fieldManager: Self.fieldManager))
      }
    } catch let error as KubernetesError
      where error.isConflict || error.isAlreadyExists || existing != nil && error.isNotFound
    {
      return false
    }
    logger.info(
      "issued certificates", metadata: ["secret": "\(secretName)", "reason": "\(reason)"])
    if data.contains(where: { stored.data?[$0.key] != $0.value }) {
      state.withLock { $0.secretPace.record(at: time.now) }
      logger.warning(
        "an admission policy changed the certificates; exclude the Secret from the policy",
        metadata: ["secret": "\(secretName)"])
    }
    return true
  }

  // MARK: The targets

  /// Updates all targets. Returns the delay until the next check, if there are pending updates.
  private func inject(
    _ certificates: WebhookCertificates, _ secret: Secret?
  ) async throws -> Duration? {
    let bundle = certificates.trustBundle
    var wait: Duration?
    for (target, informer) in targets {
      guard let object = informer.store.values.first,
        let changed = object.injecting(bundle, service: target.service)
      else {
        // The target is gone or up to date, so it no longer matters that an update was forbidden.
        _ = state.withLock { $0.refused.remove(target) }
        continue
      }
      let now = time.now
      let delay = state.withLock {
        $0.paces[target, default: BackoffLimiter.repairs].delay(at: now)
      }
      guard delay == .zero else {
        wait = min(wait ?? delay, delay)
        continue
      }
      // A replica with an outdated Secret must not revert the update of another one.
      let live = try await client.find(
        Secret.self, secretName.name, namespace: secretName.namespace)
      guard live?.metadata.resourceVersion == secret?.metadata.resourceVersion else {
        return .milliseconds(200)
      }
      do {
        _ = try await client.update(
          changed, target.resource, options: WriteOptions(fieldManager: Self.fieldManager))
      } catch let error as KubernetesError where error.isConflict || error.isNotFound {
        wait = .milliseconds(200)
        continue
      } catch let error as KubernetesError where error.isForbidden {
        _ = state.withLock { $0.refused.insert(target) }
        wait = min(wait ?? Self.checkInterval, Self.checkInterval)
        continue
      }
      state.withLock { state in
        state.refused.remove(target)
        state.paces[target, default: BackoffLimiter.repairs].record(at: now)
      }
      logger.info(
        "injected the CA bundle", metadata: ["object": "\(target)"])
    }
    return wait
  }

  /// Returns a message about missing RBAC permissions that prevent injecting the CA bundle, which makes webhook calls
  /// fail, or `nil` if none are missing. A changed message is also logged.
  private func complaint() -> String? {
    let refused = state.withLock { $0.refused }
    let names = targets.filter { target, informer in
      refused.contains(target) || informer.unavailable?.isForbidden ?? false
    }.map(\.target.description)
    let text =
      names.isEmpty
      ? ""
      : "not permitted to update \(names.joined(separator: ", ")), so the API server does not trust the webhook's CA: add the name to the resourceNames of the RBAC role. With Kustomize, use the directory that contains the manifest as the base, not the manifest file, so that the roles are updated as well"
    let isNews = state.withLock { state in
      defer { state.complaint = text }
      return state.complaint != text
    }
    if isNews, !text.isEmpty { logger.error("\(text)") }
    return text.isEmpty ? nil : text
  }

  // MARK: The served certificate

  /// Starts to use the certificates if the targets trust them; otherwise returns the delay until the next check.
  private func serve(_ certificates: WebhookCertificates) throws -> Duration? {
    let authority = certificates.authority
    let waiting = targets.filter { _, informer in
      informer.store.values.contains { !$0.trusts(authority: authority) }
    }
    let now = time.now
    let trustedFor: Duration? = state.withLock { state in
      guard waiting.isEmpty else {
        state.trusted = nil
        return nil
      }
      if state.trusted?.authority != authority { state.trusted = (authority, now) }
      return state.trusted.map { $0.since.duration(to: now) }
    }
    let present = served.certificates
    let isUsable = present.map { $0.isUsable(at: time.wall) } ?? false
    var wait: Duration?
    if present?.chain != certificates.chain {
      if !isUsable || (trustedFor ?? .zero) >= Self.propagationTime {
        try served.replace(certificates)
        logger.info("serving a new certificate")
      } else if let trustedFor {
        wait = Self.propagationTime - trustedFor
      }
    } else if present != certificates {
      try served.replace(certificates)
    }
    report(waiting.map(\.target), isServed: served.certificates?.chain == certificates.chain)
    return wait
  }

  /// Reports readiness once every target trusts the served certificate. Only missing RBAC permissions revoke it, until
  /// they are restored. Other problems are repaired automatically, and removing the server from the Service in the
  /// meantime would not help.
  private func report(_ waiting: [InjectionTarget], isServed: Bool) {
    if let complaint = complaint() {
      state.withLock { $0.isReady = false }
      return readiness(complaint)
    }
    let isNews = state.withLock { state in
      guard !state.isReady, isServed, waiting.isEmpty else { return false }
      state.isReady = true
      return true
    }
    if isNews {
      readiness(nil)
    } else if !state.withLock({ $0.isReady }) {
      let names = waiting.map(\.description).joined(separator: ", ")
      readiness(
        names.isEmpty
          ? "waiting for a certificate" : "waiting for the CA bundle to be injected into \(names)")
    }
  }
}
