import Foundation
import Subprocess
import Testing

@testable import FRRControl

/// Tests the client against a script that emulates upstream's reloader.
@Suite(.timeLimit(.minutes(3))) struct FRRReloaderClientTests {
  private func withReloader(
    status: String = "1 success", _ body: (URL, FRRReloaderClient) async throws -> Void
  ) async throws {
    let directory = FileManager.default.temporaryDirectory.appending(path: "frr-\(UUID())")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let script = directory.appending(path: "frr-reloader.sh")
    try """
    cd \(directory.path)
    trap 'cp frr.conf taken; printf "%s" "\(status)" > .status' HUP
    echo $$ > reloader.pid
    while true; do sleep 0.01; done
    """.write(to: script, atomically: true, encoding: .utf8)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        _ = try await Subprocess.run(
          .name("bash"), arguments: [script.path], output: .discarded, error: .discarded)
      }
      // The shell creates the file before it writes its PID to it.
      let pidFile = directory.appending(path: "reloader.pid")
      while (try? String(contentsOf: pidFile, encoding: .utf8))?.hasSuffix("\n") != true {
        try await Task.sleep(for: .milliseconds(5))
      }
      try await body(directory, makeClient(in: directory))
      group.cancelAll()
    }
  }

  private func makeClient(in directory: URL, timeout: Duration = .seconds(20)) -> FRRReloaderClient
  {
    FRRReloaderClient(
      configurationFile: directory.appending(path: "frr.conf").path,
      pidFile: directory.appending(path: "reloader.pid").path, timeout: timeout)
  }

  @Test func `Each call waits for a new result, even if the status text is unchanged`()
    async throws
  {
    try await withReloader { directory, client in
      for text in ["first", "second", "third"] {
        let outcome = try await client.apply(text)
        #expect(outcome == .applied)
        let taken = directory.appending(path: "taken")
        #expect(try String(contentsOf: taken, encoding: .utf8) == text)
      }
    }
  }

  @Test func `A rejection includes the reason if the reloader provides it`() async throws {
    try await withReloader(status: "1 failure") { directory, client in
      let first = try await client.apply("a")
      #expect(first == .rejected("check the logs of the reloader container"))
      try "line 3".write(
        to: directory.appending(path: ".problem"), atomically: true, encoding: .utf8)
      let second = try await client.apply("a")
      #expect(second == .rejected("line 3"))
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
    let reloadError = FRRReloadError(output: "Exiting: failed to connect to any daemons.\n\(stack)")
    #expect(reloadError.description == FRRReloadError.notRunningMessage)
    #expect(
      FRRReloadError(output: stack).description
        == #"vtysh returned status 1 for command "configure""#
    )
    try await withReloader(status: "1 failure") { directory, client in
      try reloadError.description.write(
        to: directory.appending(path: ".problem"), atomically: true, encoding: .utf8)
      #expect(try await client.apply("a") == .unavailable(reloadError.description))
    }
  }

  @Test func `A stale PID file does not cause another process to be signaled`() async throws {
    let directory = FileManager.default.temporaryDirectory.appending(path: "frr-\(UUID())")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let pidFile = directory.appending(path: "reloader.pid")
    let notRunning = FRRReloaderClient.Outcome.unavailable("the FRR reloader is not running")
    let outcome = try await makeClient(in: directory).apply("a")
    #expect(outcome == notRunning)
    // SIGHUP would terminate this process.
    for text in ["\(getpid())", "1", "", "nonsense", "2147483647"] {
      try text.write(to: pidFile, atomically: true, encoding: .utf8)
      let outcome = try await makeClient(in: directory).apply("a")
      #expect(outcome == notRunning)
    }
  }

  /// A shell truncates the file before it writes the result.
  @Test func `An empty status file is not a result`() async throws {
    try await withReloader(status: "") { directory, _ in
      let outcome = try await makeClient(in: directory, timeout: .seconds(1)).apply("a")
      #expect(outcome == .unavailable("the reloader did not respond within 1s"))
    }
  }
}
