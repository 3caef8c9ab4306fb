import ControllerRuntime
package import KubernetesAPI
package import KubernetesClient
package import Logging
import ServiceLifecycle
import Synchronization
package import Timekeeping

/// Maintains the certificates of a webhook server in three places: in its Secret, in the server, and as authorities in
/// the objects that register the webhooks.
///
/// It is level-triggered: any change of the Secret or of a target, and timers, lead to the same three steps.
///
/// 1. `CertificatePlanner` checks the Secret, and its changes are stored. Replicas share the Secret: after a conflict, the
/// plan is computed again.
/// 2. Every target gets exactly the Secret's authorities. Its other fields stay unchanged.
/// 3. The server uses the Secret's certificate once every target has trusted it for a moment. Until then it uses the
///    earlier one, which is still trusted, so no call fails.
package final class CertificateKeeper: ServiceLifecycle.Service {
  /// The owner of the fields, as with upstream.
  static let fieldManager = "MetalLB"
  /// The time in which API servers should notice a change of their registrations.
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
    /// Since when all targets trust the authority that signed the Secret's certificate.
    var trusted: (authority: String, since: ContinuousClock.Instant)?
    var paces: [InjectionTarget: InjectionPace] = [:]
    var isReady = false
    /// Whether the webhooks are off, because the Secret may not be read.
    var isOff = false
    /// The targets that this account may not change.
    var refused: Set<InjectionTarget> = []
    /// The last message about targets that this account may not change.
    var complaint = ""
  }

  /// - Parameters:
  ///   - secret: where the certificates are kept.
  ///   - names: DNS names under which API servers call: `SERVICE.NAMESPACE.svc`.
  ///   - targets: the objects that need the authorities. Missing ones do no harm.
  ///   - readiness: called with the reason why the server cannot be called yet, or nil once it can.
  ///   - onSwitchedOff: called when the Secret may not be read, so that there will be no webhooks.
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

  /// The interval of checks for missing rights or webhooks.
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
      guard try await store(certificates, in: secret, because: reason) else {
        // Another replica has written the Secret. The store will have it in a moment.
        return .requeue(after: .milliseconds(200))
      }
      // The store will have the written Secret in a moment.
      return .done
    case .keep(let certificates, let nextLook):
      let microseconds = nextLook.microseconds - time.wall.microseconds
      var next = max(.seconds(1), Duration.microseconds(microseconds))
      let wait = try await inject(certificates, secret)
      if let wait { next = min(next, wait) }
      if let wait = try serve(certificates) { next = min(next, wait) }
      return .requeue(after: next)
    }
  }

  /// Runs without webhooks when this account may not read the Secret, as in installations that are older than webhooks.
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

  /// Whether the certificates were stored: false when another replica changed the Secret meanwhile.
  private func store(
    _ certificates: WebhookCertificates, in existing: Secret?, because reason: String
  ) async throws -> Bool {
    let data = certificates.secretData
    do {
      if var secret = existing {
        secret.data = (secret.data ?? [:]).merging(data) { _, new in new }
        if certificates.authorityKey == nil { secret.data?["ca.key"] = nil }
        _ = try await client.update(
          secret, options: WriteOptions(fieldManager: Self.fieldManager))
      } else {
        let metadata = ObjectMeta(name: secretName.name, namespace: secretName.namespace)
        _ = try await client.create(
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
      else { continue }
      let now = time.now
      let delay = state.withLock { $0.paces[target, default: InjectionPace()].delay(at: now) }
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
        state.paces[target, default: InjectionPace()].repaired(at: now)
      }
      logger.info(
        "injected the CA bundle", metadata: ["object": "\(target)"])
    }
    return wait
  }

  /// The missing rights that keep API servers from ever knowing the authority, so that their calls fail.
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

  /// Reports readiness once every target trusts the served certificate. It never revokes it: later faults are repaired,
  /// and a server that leaves the Service meanwhile would not help.
  private func report(_ waiting: [InjectionTarget], isServed: Bool) {
    if let complaint = complaint() { return readiness(complaint) }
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
