import Dispatch
import Glibc
import KubectlPlugin
import Logging
import Synchronization

/// Writes log lines to standard output, and never waits for the reader.
///
/// A container runtime stops reading while its disk is busy or while it restarts. A full pipe would then block every
/// thread that logs, including those for gossip and ARP. Lines that do not fit are queued, and finally dropped.
enum LogOutput {
  private struct Backlog {
    var lines: [[UInt8]] = []
    var byteCount = 0
    var droppedLineCount = 0
  }

  private static let maximumBacklogBytes = 2 << 20
  /// The lines that are waiting for ``drain()``, or nil if that function is not running.
  private static let backlog = Mutex<Backlog?>(nil)
  private static let queue = DispatchQueue(label: "metallb.log")
  private static let pendingWrites = DispatchGroup()

  static func write(_ line: [UInt8]) {
    backlog.withLock { backlog in
      if backlog == nil {
        // Writing directly keeps the last lines before a crash.
        if canWrite(byteCount: line.count) { return writeAll(line, to: STDOUT_FILENO) }
        queue.async(group: pendingWrites) { drain() }
      }
      var waiting = backlog.take() ?? Backlog()
      if waiting.byteCount < maximumBacklogBytes {
        waiting.lines.append(line)
        waiting.byteCount += line.count
      } else {
        waiting.droppedLineCount += 1
      }
      backlog = waiting
    }
  }

  /// Waits for up to a second until the queued lines have been written.
  static func flush() {
    _ = pendingWrites.wait(timeout: .now() + 1)
  }

  /// A pipe that is writable has room for `PIPE_BUF` bytes (pipe(7)).
  private static func canWrite(byteCount: Int) -> Bool {
    var output = pollfd(fd: STDOUT_FILENO, events: Int16(POLLOUT), revents: 0)
    return byteCount <= PIPE_BUF && poll(&output, 1, 0) == 1
  }

  private static func drain() {
    while let waiting = takeBacklog() {
      if waiting.droppedLineCount > 0 {
        Logger(label: "metallb").error(
          "dropped log lines because standard output was not read",
          metadata: ["count": "\(waiting.droppedLineCount)"])
      }
      for line in waiting.lines { writeAll(line, to: STDOUT_FILENO) }
    }
  }

  private static func takeBacklog() -> Backlog? {
    backlog.withLock { backlog in
      guard let waiting = backlog.take(), !waiting.lines.isEmpty else { return nil }
      backlog = Backlog()
      return waiting
    }
  }
}
