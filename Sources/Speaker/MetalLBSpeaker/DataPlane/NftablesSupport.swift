import Announcement
import ControllerRuntime
import KubernetesAPI
import LinuxNetwork
import Logging
import MetalLBAPI
import ServiceLifecycle

/// The parts that the reconcilers of nftables tables share: the data plane, reporting, and the cleanup.
///
/// The reconcilers check their tables periodically. They do not use the kernel's change notifications, because those
/// would include everything that kube-proxy writes.
struct NftablesSupport: Sendable {
  static let retryInterval = Duration.seconds(10)

  let node: String
  let informers: SpeakerInformers
  let dataPlane: DataPlaneDetector
  let recorder: EventRecorder
  let logger: Logger

  /// Runs nftables requests on a thread where blocking is safe. A transaction can be slow, because it can have tens
  /// of thousands of elements.
  func run<Value: Sendable>(
    _ body: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    try await NetworkThread.run(name: "nftables", body)
  }

  /// Removes a table, whether or not it exists. If that fails, the table's elements expire.
  func removeTable(_ name: String, family: NetfilterFamily = .inet) async {
    try? await run { try NetfilterSocket().commit(.removing(table: name, family: family)) }
  }

  /// Reports that another process has deleted rules.
  ///
  /// - Parameter table: The family and name of the table, such as `inet metallb`.
  func recordRuleRemoval(inTable table: String) {
    logger.warning("another process removed the host rules; restoring them")
    guard let object = informers.node(named: node) else { return }
    recorder.record(
      .warning, reason: EventReason.hostRulesRemoved.rawValue,
      "another process on node \"\(node)\" removed rules from the nftables table \"\(table)\"; the speaker restored them",
      on: object)
  }

  /// Removes the tables that are no longer needed when the process exits.
  ///
  /// A table stays in place for the next speaker, unless this speaker is shutting down permanently or its successor
  /// has the feature disabled. Add this service to the manager before the reconcilers, so that they stop first.
  struct Cleanup: ServiceLifecycle.Service {
    let bypass: BypassReconciler?
    let hostRules: HostRulesReconciler?
    let handover: HandoverReconciler?
    let returnPaths: ReturnPathReconciler?
    let core: SpeakerCore
    let workload: WorkloadReader

    func run() async throws {
      try await gracefulShutdown()
      await bypass?.deactivate()
      let leftovers = [
        hostRules?.tableMayExist, handover?.tablesMayExist, returnPaths?.pathsMayExist,
      ]
      guard leftovers.contains(true) else { return }
      let reason = core.read { $0.shutdownReason }
      func keepsTable(enabledBy variable: String, onDeparture: Bool) async -> Bool {
        switch reason {
        case .uninstall: false
        case .restart, .containerStop, nil:
          await workload.replacementPodHas(environmentVariable: variable)
        case .nodeDrain, .nodeShutdown, .eviction: onDeparture
        }
      }
      if let hostRules,
        await !keepsTable(enabledBy: ExtensionVariable.icmpReplies, onDeparture: false)
      {
        await hostRules.removeTable()
      }
      // Other nodes forward packets through a departing node for a while, so its rules are left to expire.
      if let handover, handover.tablesMayExist {
        let isUnused =
          reason == .restart ? await !workload.replacementPodHasHandover() : reason == .uninstall
        if isUnused { await handover.removeTables() }
      }
      // The connections that other nodes forward to a departing node still need their return paths.
      if let returnPaths, returnPaths.pathsMayExist,
        await !keepsTable(
          enabledBy: ExtensionVariable.returnPaths, onDeparture: handover?.tablesMayExist == true)
      {
        await returnPaths.removePaths()
      }
    }
  }
}
