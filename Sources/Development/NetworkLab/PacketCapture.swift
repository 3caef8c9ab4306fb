private import Subprocess
private import Synchronization

/// A packet capture on one interface.
///
/// The capture keeps the most recent 100,000 frames. Timestamps record when the kernel captured each frame, not
/// when this process read it.
package final class PacketCapture: Sendable {
  private struct State {
    var parser = PcapParser()
    var frames: [CapturedFrame] = []
    var subscribers: [AsyncStream<[CapturedFrame]>.Continuation] = []
    var hasEnded = false
  }

  private static let maximumFrameCount = 100_000

  private let state = Mutex(State())

  /// Whether the capture has ended.
  package var hasEnded: Bool { state.withLock { $0.hasEnded } }

  /// The captured frames, oldest first.
  package var frames: [CapturedFrame] { state.withLock { $0.frames } }

  /// Returns the oldest matching frame, waiting for one if necessary. Returns nil if the capture ends or the task is
  /// canceled first.
  package func first(where matches: (CapturedFrame) -> Bool) async -> CapturedFrame? {
    let (batches, subscriber) = AsyncStream.makeStream(of: [CapturedFrame].self)
    defer { subscriber.finish() }
    state.withLock { state in
      subscriber.yield(state.frames)
      if state.hasEnded { subscriber.finish() } else { state.subscribers.append(subscriber) }
    }
    for await frames in batches {
      if let frame = frames.first(where: matches) { return frame }
    }
    return nil
  }

  func append(_ bytes: [UInt8]) throws {
    try state.withLock { state in
      let frames = try state.parser.append(bytes)
      state.frames += frames
      state.frames.removeFirst(max(0, state.frames.count - Self.maximumFrameCount))
      for subscriber in state.subscribers { subscriber.yield(frames) }
    }
  }

  func finish() {
    state.withLock { state in
      state.hasEnded = true
      for subscriber in state.subscribers { subscriber.finish() }
    }
  }
}

extension LabNamespace {
  /// Captures packets on one interface while `body` runs. The capture starts before `body` is called. Throws
  /// `LabError.commandFailed` if the capture stops before `body` returns.
  ///
  /// - Parameter filter: A pcap-filter(7) expression, such as `arp`.
  package func withCapture<Value: Sendable>(
    on interface: String, filter: String = "", _ body: (PacketCapture) async throws -> Value
  ) async throws -> Value {
    let capture = PacketCapture()
    let command =
      commandPrefix + [
        "tcpdump", "--immediate-mode", "-U", "-n", "-i", interface, "-Z", "root", "-w", "-",
      ]
      + (filter.isEmpty ? [] : [filter])
    let outcome = try await Subprocess.run(
      .name(command[0]), arguments: .init(Array(command.dropFirst())),
      input: .none, output: .sequence, error: .discarded
    ) { execution in
      try await withThrowingTaskGroup(of: Void.self) { group in
        let (begun, begin) = AsyncStream.makeStream(of: Void.self)
        group.addTask {
          defer {
            begin.finish()
            capture.finish()
          }
          for try await chunk in execution.standardOutput {
            try capture.append(chunk.withUnsafeBytes { Array($0) })
            // tcpdump writes the pcap header once it has opened the interface, so any output means that the capture has
            // started.
            begin.yield()
          }
        }
        guard await begun.contains(where: { true }) else {
          throw LabError.commandFailed(
            command: command.joined(separator: " "), status: "the capture did not start",
            message: "")
        }
        let result: Result<Value, any Error>
        do { result = .success(try await body(capture)) } catch { result = .failure(error) }
        if case .success = result, capture.hasEnded {
          throw LabError.commandFailed(
            command: command.joined(separator: " "), status: "exited unexpectedly", message: "")
        }
        try? execution.send(signal: .terminate)
        try await group.waitForAll()
        return try result.get()
      }
    }
    return outcome.closureResult
  }
}
