import ArgumentParser
import ClusterInspection
import ErrorText
import KubectlPlugin
import KubernetesAPI
import Layer2Transport
import Synchronization
import Timekeeping

/// The plugin's `shadow` command, extended on Linux with the ability to listen on a link.
struct ListeningShadowCommand: AsyncParsableCommand {
  static let configuration = ShadowCommand.configuration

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
    let moves = ObservedMoves()
    let (signals, continuation) = AsyncStream.makeStream(
      of: Void.self, bufferingPolicy: .bufferingNewest(1))
    try await withThrowingTaskGroup { group in
      group.addTask {
        try await listener.watchMoves { move in
          moves.add(ObservedMove(time: TimeSource.system.wallClock, move: move))
          continuation.yield()
        }
      }
      defer { group.cancelAll() }
      try await shadow.run(externalEvents: signals) { moves.all }
    }
  }
}

/// Stores only the most recent moves, because the command may run for weeks.
private final class ObservedMoves: Sendable {
  private static let limit = 10_000
  private let moves = Mutex<[ObservedMove]>([])

  var all: [ObservedMove] { moves.withLock(\.self) }

  func add(_ move: ObservedMove) {
    moves.withLock { moves in
      if moves.count >= Self.limit { moves.removeFirst(Self.limit / 10) }
      moves.append(move)
    }
  }
}
