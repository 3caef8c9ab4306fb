import ArgumentParser
import ClusterInspection
import ErrorText
import KubectlPlugin
import KubernetesAPI
import Layer2Transport
import Synchronization
import Timekeeping

/// The plugin's `shadow` command, extended on Linux with an option to capture ARP traffic on an interface.
struct ListeningShadowCommand: AsyncParsableCommand {
  static let configuration = ShadowCommand.configuration
  /// The maximum number of stored moves. Older moves are discarded, because the command may run for weeks.
  private static let maximumStoredMoves = 10_000

  @OptionGroup var shadow: ShadowCommand

  @Option(
    name: .customLong("listen"),
    help: .init(
      """
      Capture ARP traffic on this interface and report how long client requests went \
      unanswered when an address moved. Run it on a node, or on another host in the same \
      layer 2 network. Implies --watch. Requires root.
      """,
      valueName: "interface"))
  var interface: String?

  func run() async throws {
    guard let interface else { return try await shadow.run() }
    let listener: ARPMonitor
    do {
      listener = try ARPMonitor(interface: interface)
    } catch {
      throw ValidationError("cannot capture ARP traffic on \(interface): \(error.plainText)")
    }
    let moves = Mutex<[ObservedMove]>([])
    let (signals, continuation) = AsyncStream.makeStream(
      of: Void.self, bufferingPolicy: .bufferingNewest(1))
    try await withThrowingTaskGroup { group in
      group.addTask { @Sendable in
        try await listener.watchMoves { move in
          moves.withLock { moves in
            if moves.count >= Self.maximumStoredMoves {
              moves.removeFirst(Self.maximumStoredMoves / 10)
            }
            moves.append(ObservedMove(time: TimeSource.system.wallClock, move: move))
          }
          continuation.yield()
        }
      }
      group.addTask { @Sendable in
        try await shadow.run(externalEvents: signals) { moves.withLock(\.self) }
      }
      defer { group.cancelAll() }
      try await group.next()
    }
  }
}
