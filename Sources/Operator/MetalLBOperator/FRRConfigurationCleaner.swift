import ErrorText
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import OperatorRendering
import Synchronization

/// Deletes the speakers' `FRRConfiguration metallb-NODE` objects after a switch from frr-k8s to another backend.
/// Otherwise, FRR would keep its BGP sessions open in addition to the speakers' sessions.
///
/// Each of our speakers deletes only its own node's object before starting its sessions, so the other nodes keep
/// announcing. This type deletes the remaining objects after the last speaker of the old backend has exited.
///
/// Upstream's speakers never delete these objects. With upstream's images, the cleanup therefore also runs before
/// the first speaker of the new backend starts. The cleanup always runs when there is no MetalLB resource.
///
/// While the backend uses frr-k8s, this type deletes the objects of nodes that should no longer have a speaker.
final class FRRConfigurationCleaner: Sendable {
  private let client: APIClient
  /// The operator's namespace.
  private let namespace: String
  /// Whether to delete the objects before the rollout, which is necessary if the new speakers do not delete them.
  private let cleansUpBeforeRollout: Bool
  private let logger: Logger
  private let state: Mutex<State>

  private struct State {
    /// The namespaces that may still contain the speakers' FRRConfigurations.
    var pendingNamespaces: Set<String>
    /// The external frr-k8s namespaces that the operator's environment specifies. They may contain FRRConfigurations
    /// left by earlier speakers, and are searched only when there is no MetalLB resource.
    var configuredNamespaces: Set<String>
    /// The nodes with a speaker at the last cleanup. The objects are large, so they are listed only if this set changes.
    var speakerNodes: Set<String>?
  }

  /// - Parameters:
  ///   - namespace: The operator's namespace, which may contain objects from before a restart.
  ///   - external: The namespace of an frr-k8s installation that the operator does not manage.
  ///   - cleansUpBeforeRollout: Whether to delete the objects before the rollout, which is necessary if the new speakers
  ///     do not delete them.
  init(
    client: APIClient, namespace: String, external: String?, cleansUpBeforeRollout: Bool,
    logger: Logger
  ) {
    self.cleansUpBeforeRollout = cleansUpBeforeRollout
    self.client = client
    self.namespace = namespace
    self.logger = logger
    state = Mutex(
      State(
        pendingNamespaces: [namespace], configuredNamespaces: Set([external].compactMap(\.self))))
  }

  /// Records the namespaces that need to be cleaned up, and deletes the speakers' FRRConfigurations now if they must be
  /// gone before the rollout.
  ///
  /// - Parameters:
  ///   - speaker: The DaemonSet of the running speakers.
  ///   - backend: The backend that the speakers are going to use.
  ///   - target: The namespace in which the new speakers will create FRRConfigurations, if any.
  func prepareRollout(
    replacing speaker: DaemonSet?, for backend: BGPBackend, targetNamespace target: String?
  ) async throws {
    recordNamespace(of: speaker)
    if let target { state.withLock { _ = $0.pendingNamespaces.insert(target) } }
    guard cleansUpBeforeRollout, backend == .native || backend == .frr else { return }
    try await cleanUpPendingNamespaces(isFinal: false)
  }

  /// Deletes the speakers' remaining FRRConfigurations, unless the backend uses frr-k8s. Call this after the
  /// speaker rollout has completed.
  ///
  /// - Parameter isFinal: Whether the last speaker of the old backend has exited.
  func finishRollout(for backend: BGPBackend, isFinal: Bool) async throws {
    guard backend == .native || backend == .frr else { return }
    try await cleanUpPendingNamespaces(isFinal: isFinal)
  }

  /// Deletes the FRRConfigurations of nodes without a speaker. Otherwise, frr-k8s would advertise their last routes
  /// indefinitely.
  ///
  /// - Parameter speakerNodes: The nodes that have a speaker, or `nil` if they are unknown.
  func cleanUpNodes(except speakerNodes: Set<String>?, in namespace: String) async throws {
    if let speakerNodes, speakerNodes != state.withLock({ $0.speakerNodes }) {
      try await deleteSpeakerConfigurations(
        in: namespace, keeping: Set(speakerNodes.map { "metallb-\($0)" }))
    }
    state.withLock { $0.speakerNodes = speakerNodes }
  }

  /// Deletes the speakers' FRRConfigurations. Call this when there is no MetalLB resource.
  ///
  /// - Parameters:
  ///   - speaker: The last known DaemonSet of the speakers.
  ///   - isFinal: Whether the last speaker has exited.
  func cleanUpAfterUninstall(speaker: DaemonSet?, isFinal: Bool) async throws {
    recordNamespace(of: speaker)
    state.withLock { state in
      state.pendingNamespaces.formUnion(state.configuredNamespaces)
      state.configuredNamespaces = []
    }
    try await cleanUpPendingNamespaces(isFinal: isFinal)
  }

  /// Records the namespace in which the speakers create FRRConfigurations, if they use frr-k8s.
  private func recordNamespace(of speaker: DaemonSet?) {
    guard let speaker, [.frrK8s, .frrK8sExternal].contains(BGPBackend(speaker: speaker)) else {
      return
    }
    state.withLock {
      _ = $0.pendingNamespaces.insert(Self.frrK8sNamespace(of: speaker) ?? namespace)
    }
  }

  private func cleanUpPendingNamespaces(isFinal: Bool) async throws {
    for namespace in state.withLock({ $0.pendingNamespaces }).sorted() {
      try await deleteSpeakerConfigurations(in: namespace)
      if isFinal { state.withLock { _ = $0.pendingNamespaces.remove(namespace) } }
    }
  }

  private func deleteSpeakerConfigurations(in namespace: String, keeping names: Set<String> = [])
    async throws
  {
    do {
      let list = try await client.list(FRRConfiguration.self, namespace: namespace)
      for object in list.items
      where Self.isWrittenBySpeaker(object) && !names.contains(object.metadata.name) {
        guard try await client.deleteIfPresent(object) else { continue }
        logger.info(
          "deleted unused speaker FRRConfiguration",
          metadata: ["object": "\(namespace)/\(object.metadata.name)"])
      }
    } catch let error as KubernetesError where error.isNotFound {
      // frr-k8s was never installed.
    } catch let error as KubernetesError where error.isForbidden {
      logger.warning(
        "cannot clean up unused speaker FRRConfigurations: missing RBAC permissions",
        metadata: ["namespace": "\(namespace)", "error": "\(error.plainText)"])
    }
  }

  /// Returns whether a speaker created the object. A speaker's object is named `metallb-NODE` and selects that node by
  /// hostname. Our speakers also add a label, because a node's name can differ from its hostname.
  static func isWrittenBySpeaker(_ object: FRRConfiguration) -> Bool {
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
