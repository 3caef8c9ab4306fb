import ErrorText
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import OperatorRendering
import Synchronization

/// Removes the speakers' objects for frr-k8s, `FRRConfiguration metallb-NODE`, once another backend is in use:
/// otherwise, FRR would keep its sessions beside those of the speakers.
///
/// Our speakers remove the object of their node before they start sessions of their own, so that the other nodes still
/// announce. This type removes the remaining ones after the last speaker of the old backend has ended. Upstream's speakers
/// remove none: then this type also runs before the first speaker of the new backend starts. It also runs without a MetalLB
/// object.
final class FRRConfigurationSweep: Sendable {
  private let client: APIClient
  /// The operator's namespace.
  private let namespace: String
  /// Whether new speakers do not remove the objects of old ones.
  private let isEarly: Bool
  private let logger: Logger
  private let state: Mutex<State>

  private struct State {
    /// The namespaces to search, in which frr-k8s runs.
    var pending: Set<String>
    /// The namespaces in which an earlier MetalLB object may have put FRRConfigurations. Used only without a MetalLB
    /// object.
    var configured: Set<String>
  }

  /// - Parameters:
  ///   - namespace: the operator's namespace, which may have objects from before a restart.
  ///   - external: the namespace of a frr-k8s that the operator does not install.
  ///   - isEarly: whether new speakers do not remove the objects of old ones.
  init(
    client: APIClient, namespace: String, external: String?, isEarly: Bool, logger: Logger
  ) {
    self.isEarly = isEarly
    self.client = client
    self.namespace = namespace
    self.logger = logger
    state = Mutex(State(pending: [namespace], configured: Set([external].compactMap(\.self))))
  }

  /// - Parameters:
  ///   - speaker: the running speakers.
  ///   - backend: the backend that they are going to use.
  ///   - target: the namespace of their future objects for frr-k8s, if any.
  func run(
    leaving speaker: DaemonSet?, for backend: BGPBackend, telling target: String?
  ) async throws {
    note(speaker)
    if let target { state.withLock { _ = $0.pending.insert(target) } }
    guard isEarly, backend == .native || backend == .frr else { return }
    try await sweepAll(isLast: false)
  }

  /// Call it when all speakers run in their latest version.
  func finish(for backend: BGPBackend) async throws {
    guard backend == .native || backend == .frr else { return }
    try await sweepAll(isLast: true)
  }

  /// Call it without a MetalLB object.
  ///
  /// - Parameters:
  ///   - speaker: the last known speakers.
  ///   - isLast: whether the last speaker has ended.
  func runWithoutBackend(leaving speaker: DaemonSet?, isLast: Bool) async throws {
    note(speaker)
    state.withLock { state in
      state.pending.formUnion(state.configured)
      state.configured = []
    }
    try await sweepAll(isLast: isLast)
  }

  /// Records the namespace of the speakers' objects for frr-k8s.
  private func note(_ speaker: DaemonSet?) {
    guard let speaker else { return }
    switch BGPBackend(speaker: speaker) {
    case .native, .frr, nil: return
    case .frrK8s, .frrK8sExternal:
      let named = Self.frrK8sNamespace(of: speaker) ?? namespace
      state.withLock { _ = $0.pending.insert(named) }
    }
  }

  private func sweepAll(isLast: Bool) async throws {
    for namespace in state.withLock({ $0.pending }).sorted() {
      try await sweep(namespace)
      if isLast { state.withLock { _ = $0.pending.remove(namespace) } }
    }
  }

  private func sweep(_ namespace: String) async throws {
    do {
      let list = try await client.list(FRRConfiguration.self, namespace: namespace)
      for object in list.items where Self.isSpeakers(object) {
        try await delete(object, namespace)
      }
    } catch let error as KubernetesError where error.isNotFound {
      // frr-k8s was never installed.
    } catch let error as KubernetesError where error.isForbidden {
      logger.warning(
        "cannot clean up unused speaker FRRConfigurations: missing RBAC permissions",
        metadata: ["namespace": "\(namespace)", "error": "\(error.plainText)"])
    }
  }

  private func delete(_ object: FRRConfiguration, _ namespace: String) async throws {
    do {
      try await client.delete(
        FRRConfiguration.resource, object.metadata.name, namespace: namespace,
        options: DeleteOptions(uid: object.metadata.uid))
      logger.info(
        "deleted unused speaker FRRConfiguration",
        metadata: ["object": "\(namespace)/\(object.metadata.name)"])
    } catch let error as KubernetesError where error.isNotFound || error.isConflict {
      return
    }
  }

  /// Whether a speaker wrote the object. A user's object has another name, or does not select the one node in its name. Our
  /// speakers add a label, as the name of a node may differ from its host name.
  static func isSpeakers(_ object: FRRConfiguration) -> Bool {
    if object.metadata.labels[StatusLabel.node] != nil { return true }
    let node = object.spec?.nodeSelector?.matchLabels?["kubernetes.io/hostname"]
    return node.map { object.metadata.name == "metallb-\($0)" } ?? false
  }

  private static func frrK8sNamespace(of speaker: DaemonSet) -> String? {
    let flag = "--frrk8s-namespace="
    let container = speaker.spec?.template.spec.containers?.first {
      $0.name == ComponentName.speaker
    }
    return container?.args?.first { $0.hasPrefix(flag) }.map { String($0.dropFirst(flag.count)) }
  }
}
