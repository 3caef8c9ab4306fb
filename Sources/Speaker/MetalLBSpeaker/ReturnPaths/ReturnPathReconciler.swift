import Announcement
import ClusterConfiguration
import ControllerRuntime
import HostRules
import KubernetesAPI
import LinuxNetwork
import MetalLBAPI
import Synchronization
import Timekeeping

/// Maintains the return paths that the configuration requests on this node. `ReturnPathPlanner` makes the decisions.
///
/// The paths exist on every selected node, whether or not it announces an address, so a failover does not wait for them.
final class ReturnPathReconciler: Reconciler {
  enum Key: Hashable, Sendable { case paths }

  let queue: WorkQueue<Key>
  private let node: String
  private let nftables: NftablesSupport
  private let core: SpeakerCore
  private let time: TimeSource
  private let settings: ReturnPathSettings
  private let installer: Mutex<ReturnPathInstaller>
  private let currentWarnings = Mutex<[ConfigurationWarning]>([])

  init(manager: Manager, options: SpeakerOptions, nftables: NftablesSupport, core: SpeakerCore) {
    (node, self.nftables, self.core) = (options.nodeName, nftables, core)
    (queue, time) = (manager.makeQueue(), manager.time)
    settings = options.returnPaths
    installer = Mutex(ReturnPathInstaller(node: options.nodeName, settings: options.returnPaths))
    nftables.dataPlane.changes.subscribe { [queue] in queue.add(.paths) }
  }

  var warnings: [ConfigurationWarning] { currentWarnings.withLock { $0 } }

  var pathsMayExist: Bool { !installer.withLock(\.isClean) }

  func reconcile(_ key: Key) async -> ReconcileResult {
    let isComplete = core.read { $0.isConfigurationComplete }
    // The previous speaker's paths stay until the configuration and the service proxy are known.
    if let dataPlane = nftables.dataPlane.current, let configuration = core.view?.configuration,
      let labels = nftables.informers.node(named: node)?.metadata.labels
    {
      let warnings = await apply(
        configuration.returnPathRequests(nodeLabels: labels), isComplete: isComplete, on: dataPlane)
      if currentWarnings.withLock({ exchange(&$0, with: warnings) }) != warnings {
        core.configurationChecks.send(())
      }
    }
    return .requeue(after: ReturnPathPlanner.interval)
  }

  func removePaths() async { _ = try? await install([], isComplete: true) }

  private func apply(_ requests: [ReturnPathRequest], isComplete: Bool, on dataPlane: DataPlane)
    async
    -> [ConfigurationWarning]
  {
    let reason: String
    if let failure = dataPlane.returnPathsFailure {
      await removePaths()
      reason = "\(failure)"
    } else {
      configureInstaller(for: dataPlane)
      do {
        return try await install(requests, isComplete: isComplete)
      } catch {
        reason = (error as? LinuxError).map { HostRulesFailure($0).description } ?? "\(error)"
      }
    }
    return requests.map {
      $0.warning("node \"\(node)\" cannot send replies through \($0.address): \(reason)")
    }
  }

  private func configureInstaller(for dataPlane: DataPlane) {
    let bridge = dataPlane == .ovnSharedGateway ? nftables.dataPlane.ovnGateway?.bridge : nil
    var settings = settings
    settings.avoidsOVNMarks = dataPlane.isOVN
    installer.withLock { [settings] installer in
      if installer.settings != settings {
        installer = ReturnPathInstaller(node: node, settings: settings)
      }
      installer.sharedGatewayBridge = bridge
    }
  }

  private func install(_ requests: [ReturnPathRequest], isComplete: Bool) async throws
    -> [ConfigurationWarning]
  {
    guard !requests.isEmpty || pathsMayExist else { return [] }
    return try await nftables.run { [self] in
      try installer.withLock { installer in
        installer.mayLackRequests = !isComplete
        return try installer.update(requests, now: time.now)
      }
    }
  }
}
