import CompactCollections
package import KubernetesAPI
import Layer2
package import NetworkAddresses

extension Layer2Ownership {
  /// Whether ``beginShutdown(within:isRestarting:)`` or ``stop()`` has been called.
  package var isShuttingDown: Bool { pendingTransfers != nil }

  /// Whether shutdown has begun and no address is waiting for its next owner.
  package var isTransferComplete: Bool { pendingTransfers?.isEmpty == true }

  /// Stops announcing new addresses and starts transferring the current ones.
  ///
  /// This node keeps answering for each address until its next owner announces it or the timeout expires. Call
  /// ``stop()`` once ``isTransferComplete`` is true.
  ///
  /// - Parameter isRestarting: Whether the speaker is expected to return. If so, addresses that use graceful restart
  ///   stay on this node, which answers for them until ``stop()``.
  package mutating func beginShutdown(
    within timeout: Duration, isRestarting: Bool = false
  ) -> [Command] {
    let addresses = Set(announcementTable.addresses).subtracting(duplicateDetector.probingAddresses)
      .filter {
        !isRestarting || announcementTable.settings(of: $0)?.usesGracefulRestart == false
      }
    pendingTransfers = addresses
    return addresses.sorted().map { .transfer($0, within: timeout) }
  }

  /// Withdraws all addresses. Nothing is announced afterward.
  ///
  /// - Returns: The commands for the links, and the announced Services with the addresses that this node answered for.
  package mutating func stop() -> (commands: [Command], announced: [NamespacedName: [IPAddress]]) {
    pendingTransfers = pendingTransfers ?? []
    let announced = outcomes.filter { $0.value.announcement != nil }.keys.map {
      ($0, addresses(of: $0))
    }
    outcomes = [:]
    activeAddresses = [:]
    let withdrawn = announcementTable.removeAll() + exchange(&proxyCounts, with: [:]).keys.sorted()
    return (withdrawn.map(Command.withdraw), Dictionary(uniqueKeysWithValues: announced))
  }
}
