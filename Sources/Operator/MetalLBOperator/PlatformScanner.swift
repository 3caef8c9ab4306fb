import ControllerRuntime
import ErrorText
import KubernetesAPI
import KubernetesClient
import Logging
import OperatorRendering
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Periodically scans the cluster for the problems that the `PlatformSupported` condition reports.
///
/// The scanner reads one page at a time and keeps only the findings. It skips a kind if RBAC denies access,
/// because the check is advisory and must not warn without evidence.
final class PlatformScanner: ServiceLifecycle.Service {
  /// Sends an event after the first successful scan, and when the findings change.
  let changes = EventSource<Void>()
  private let client: APIClient
  private let namespace: String
  private let interval: Duration
  private let time: TimeSource
  private let logger: Logger
  private let firstScanLatch = Latch()
  private let state: Mutex<State>

  private struct State {
    var platformInfo: PlatformInfo
    var hasScanned = false
    var hasScannedDaemonSets = false
    /// The resources that the last scan skipped because access was forbidden.
    var forbiddenResources: Set<String> = []
  }

  /// - Parameter client: The API client, which is used only for reading.
  init(
    client: APIClient, namespace: String, version: KubernetesVersion?, interval: Duration,
    time: TimeSource, logger: Logger
  ) {
    self.client = client.withTimeout(.seconds(30))
    self.namespace = namespace
    self.interval = interval
    self.time = time
    self.logger = logger
    state = Mutex(State(platformInfo: PlatformInfo(version: version)))
  }

  var platformInfo: PlatformInfo { state.withLock { $0.platformInfo } }

  /// Whether a scan has succeeded. Until then, ``platformInfo`` contains only the version.
  var hasScanned: Bool { state.withLock { $0.hasScanned } }

  /// Whether the last successful scan could list the DaemonSets and the bindings, and would therefore have found other speakers.
  var hasScannedDaemonSets: Bool { state.withLock { $0.hasScannedDaemonSets } }

  /// Whether the namespace still contains the speakers of upstream's chart, which a migration is about to delete.
  private var isMigrating: Bool {
    platformInfo.otherSpeakerDaemonSet?.namespace == namespace
  }

  /// A watch on the findings. It counts as synced after the first scan, even if that scan failed.
  var watch: Watch<Void> {
    Watch(waitForSync: { try await self.firstScanLatch.wait() }) { self.changes.subscribe($0) }
  }

  func run() async throws {
    try? await cancelWhenGracefulShutdown {
      while true {
        let succeeded = try await self.updateFindings()
        let isSettled = succeeded && !self.isMigrating
        let delay = isSettled ? self.interval : min(self.interval, .seconds(30))
        self.firstScanLatch.open()
        try await self.time.sleep(for: delay)
      }
    }
  }

  /// Scans the cluster and sends an event if the findings have changed.
  ///
  /// - Returns: Whether the scan succeeded. If it did not, the findings are unchanged.
  private func updateFindings() async throws -> Bool {
    let found: PlatformInfo
    do {
      found = try await scan()
    } catch let error where !(error is CancellationError) {
      logger.debug("platform check failed", metadata: ["error": "\(error.plainText)"])
      return false
    }
    let hasChanged = state.withLock { state in
      let before = (state.platformInfo, state.hasScanned, state.hasScannedDaemonSets)
      state.platformInfo = found
      state.hasScanned = true
      state.hasScannedDaemonSets = state.forbiddenResources.isDisjoint(with: [
        DaemonSet.resource.plural, ClusterRoleBinding.resource.plural,
      ])
      return before != (found, true, state.hasScannedDaemonSets)
    }
    if hasChanged { changes.send(()) }
    return true
  }

  private func scan() async throws -> PlatformInfo {
    var platformInfo = PlatformInfo(version: platformInfo.version)
    // Read the version on every scan, because the cluster may have been upgraded.
    try await skippingIfForbidden("version") {
      platformInfo.version =
        KubernetesVersion(try await client.getJSON("/version")) ?? platformInfo.version
    }
    let options = ListOptions(limit: 100)
    try await skippingIfForbidden("nodes") {
      try await client.forEach(Node.resource, options: options) { node in
        // The speakers report a Node that cannot be decoded.
        if let node = try? node.decode(Node.self) { platformInfo.add(node) }
      }
    }
    var registered: Set<String> = [namespace]
    try await skippingIfForbidden(ClusterRoleBinding.resource.plural) {
      try await client.forEach(ClusterRoleBinding.resource, options: options) { binding in
        let accounts = try binding.decode(ClusterRoleBinding.self).metalLBAccounts
        registered.formUnion(accounts.map(\.namespace))
      }
    }
    for kind in [DaemonSet.resource, Deployment.resource] {
      try await skippingIfForbidden(kind.plural) {
        try await client.forEach(kind, options: options) { object in
          platformInfo.add(
            workload: try object.value(), kind, ownNamespace: namespace,
            registeredNamespaces: registered)
        }
      }
    }
    for key in PlatformInfo.configMaps {
      try await skippingIfForbidden(key.name) {
        if let found = try await client.find(ConfigMap.self, key.name, namespace: key.namespace) {
          platformInfo.add(configMap: found)
        }
      }
    }
    return platformInfo
  }

  /// Runs `body`, which reads `resource`. If the read is forbidden, ignores the error and logs a warning once.
  private func skippingIfForbidden(_ resource: String, _ body: () async throws -> Void) async throws
  {
    do {
      try await body()
      _ = state.withLock { $0.forbiddenResources.remove(resource) }
    } catch let error as KubernetesError where error.isForbidden {
      guard state.withLock({ $0.forbiddenResources.insert(resource).inserted }) else { return }
      logger.warning(
        "skipping part of the platform check: missing RBAC permissions",
        metadata: ["what": "\(resource)", "error": "\(error.plainText)"])
    }
  }
}
