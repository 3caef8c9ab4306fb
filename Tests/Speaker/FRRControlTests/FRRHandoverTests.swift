import Foundation
import Subprocess
import Testing

@testable import FRRControl

/// Tests that use a script that emulates upstream's reloader.
@Suite(.timeLimit(.minutes(3))) struct FRRHandoverTests {
  private func withReloader(
    answer: String = "success", _ body: (URL, FRRHandover) async throws -> Void
  ) async throws {
    let folder = FileManager.default.temporaryDirectory.appending(path: "frr-\(UUID())")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    let script = folder.appending(path: "frr-reloader.sh")
    try """
    cd \(folder.path)
    trap 'cp frr.conf taken; printf "%s" "1 \(answer)" > .status' HUP
    echo $$ > reloader.pid
    while true; do sleep 0.01; done
    """.write(to: script, atomically: true, encoding: .utf8)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        _ = try await Subprocess.run(
          .name("bash"), arguments: [script.path], output: .discarded, error: .discarded)
      }
      // The shell creates the file before it writes its PID to it.
      let pidFile = folder.appending(path: "reloader.pid")
      while (try? String(contentsOf: pidFile, encoding: .utf8))?.hasSuffix("\n") != true {
        try await Task.sleep(for: .milliseconds(5))
      }
      try await body(folder, handover(folder))
      group.cancelAll()
    }
  }

  private func handover(_ folder: URL, timeout: Duration = .seconds(20)) -> FRRHandover {
    FRRHandover(
      configuration: folder.appending(path: "frr.conf").path,
      pidFile: folder.appending(path: "reloader.pid").path, timeout: timeout)
  }

  @Test func `Each handover waits for its own result even if the status text is unchanged`()
    async throws
  {
    try await withReloader { folder, handover in
      for text in ["first", "second", "third"] {
        let outcome = try await handover.hand(over: text)
        #expect(outcome == .applied)
        let taken = folder.appending(path: "taken")
        #expect(try String(contentsOf: taken, encoding: .utf8) == text)
      }
    }
  }

  @Test func `A rejection includes the reason if the reloader provides it`() async throws {
    try await withReloader(answer: "failure") { folder, handover in
      let first = try await handover.hand(over: "a")
      #expect(first == .refused("check the logs of the reloader container"))
      try "line 3".write(
        to: folder.appending(path: ".problem"), atomically: true, encoding: .utf8)
      let second = try await handover.hand(over: "a")
      #expect(second == .refused("line 3"))
    }
  }

  /// The output is what FRR's reload tool prints when the `frr` container is not running.
  @Test func `A stopped FRR is not reported as a rejection, and tracebacks are removed`()
    async throws
  {
    let stack = """
      Traceback (most recent call last):
        File "/usr/lib/frr/frr-reload.py", line 110, in is_config_available
          output = self("configure")
                   ^^^^^^^^^^^^^^^^^
      VtyshException: vtysh returned status 1 for command "configure"
      """
    let complaint = FRRComplaint(output: "Exiting: failed to connect to any daemons.\n\(stack)")
    #expect(complaint.description == FRRComplaint.notRunning)
    #expect(
      FRRComplaint(output: stack).description == #"vtysh returned status 1 for command "configure""#
    )
    try await withReloader(answer: "failure") { folder, handover in
      try complaint.description.write(
        to: folder.appending(path: ".problem"), atomically: true, encoding: .utf8)
      #expect(try await handover.hand(over: "a") == .unheard(complaint.description))
    }
  }

  @Test func `A stale PID file does not cause another process to be signaled`() async throws {
    let folder = FileManager.default.temporaryDirectory.appending(path: "frr-\(UUID())")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    let pidFile = folder.appending(path: "reloader.pid")
    let nobody = FRRHandover.Outcome.unheard("the FRR reloader is not running")
    let outcome = try await handover(folder).hand(over: "a")
    #expect(outcome == nobody)
    // SIGHUP would terminate this process.
    for text in ["\(getpid())", "1", "", "nonsense", "2147483647"] {
      try text.write(to: pidFile, atomically: true, encoding: .utf8)
      let outcome = try await handover(folder).hand(over: "a")
      #expect(outcome == nobody)
    }
  }
}
