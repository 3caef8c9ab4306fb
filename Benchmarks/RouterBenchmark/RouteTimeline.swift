import NamespaceTesting
import NetworkAddresses
import Subprocess
import Synchronization

/// Records when a router had a route for the Service.
final class RouteTimeline: Sendable {
  typealias Instant = ContinuousClock.Instant

  private struct Change {
    var time: Instant
    var isRouted: Bool
  }

  /// The changes, which alternate between adding and removing the route. The first change adds it.
  private let changes = Mutex<[Change]>([])

  /// How long a state has to last to count as settled.
  private static let stablePeriod = Duration.seconds(20)

  /// Monitors a command's output while `body` runs. Lines that contain the Service address describe its route, and
  /// `Deleted` or `DELROUTE` means that the route was removed.
  func monitor<Result: Sendable>(
    _ command: [String], while body: @Sendable @escaping () async throws -> Result
  ) async throws -> Result {
    let result = try await Subprocess.run(
      .name(command[0]), arguments: Arguments(Array(command.dropFirst())), input: .none,
      output: .sequence, error: .discarded
    ) { execution -> Swift.Result<Result, any Error> in
      let output = execution.standardOutput
      return await withTaskGroup(of: Void.self) { group in
        group.addTask { [self] in
          do {
            for try await line in output.strings() where line.contains("\(Topology.serviceAddress)")
            {
              record(isRouted: !line.contains("Deleted") && !line.contains("DELROUTE"))
            }
          } catch {
            // The command was killed, which ends its output.
          }
        }
        let result = await Swift.Result { try await body() }
        try? execution.send(signal: .kill)
        return result
      }
    }
    return try result.closureResult.get()
  }

  private func record(isRouted: Bool) {
    changes.withLock { changes in
      guard changes.last?.isRouted ?? false != isRouted else { return }
      changes.append(Change(time: .now, isRouted: isRouted))
    }
  }

  /// Waits until the route has been present, or absent, for `stablePeriod`.
  func waitUntilStable(isRouted: Bool) async throws {
    let begin = Instant.now
    try await TestProcess.waitUntil(isRouted ? "a route" : "no route", within: .seconds(500)) {
      let last = changes.withLock { $0.last }
      return (last?.isRouted ?? false) == isRouted
        && Instant.now - max(last?.time ?? begin, begin) > Self.stablePeriod
    }
  }

  /// Returns how long the router's route disagreed with the actual state of a node.
  /// - Parameters:
  ///   - transitions: The times at which the node came up, went down, came back, and so on.
  ///   - span: The period to measure.
  func misroutedTime(_ transitions: [Instant], in span: ClosedRange<Instant>) -> Duration {
    let changes = changes.withLock { $0 }
    let moments = (changes.map(\.time) + transitions).filter(span.contains).sorted()
    let spans = zip([span.lowerBound] + moments, moments + [span.upperBound])
    return spans.reduce(.zero) { sum, part in
      let isRouted = changes.last { $0.time <= part.0 }?.isRouted ?? false
      let isServing = transitions.count { $0 <= part.0 } % 2 == 1
      return isRouted == isServing ? sum : sum + (part.1 - part.0)
    }
  }
}

extension Result where Failure == any Error {
  fileprivate init(_ body: () async throws -> Success) async {
    do {
      self = .success(try await body())
    } catch {
      self = .failure(error)
    }
  }
}
