private import Glibc
private import Subprocess
private import Synchronization

/// A command that runs in a namespace until it exits or is killed.
package struct LabCommand: Sendable, Hashable {
  package var namespace: LabNamespace
  /// The executable and its arguments.
  package var command: [String]
  /// The complete environment. No variables are inherited.
  package var environment: [String: String]
  /// The working directory, or nil to leave it unchanged (`/` in a sandbox).
  package var workingDirectory: String?
  /// The sandbox. If nil, the command runs as root on the machine's own file system.
  package var sandbox: Sandbox?
  /// The path of the log file, or nil to discard the output. Output is appended to the file.
  package var logPath: String?

  package init(
    in namespace: LabNamespace, _ command: [String], environment: [String: String] = [:],
    sandbox: Sandbox? = nil, logPath: String? = nil
  ) {
    self.namespace = namespace
    self.command = command
    self.environment = environment
    self.sandbox = sandbox
    self.logPath = logPath
  }

  /// The full command line, including wrappers such as `nsenter`. Each wrapper execs the next command.
  var arguments: [String] {
    let redirect = logPath.map { ["sh", "-c", "exec >> \"$0\" 2>&1; exec \"$@\"", $0] } ?? []
    let changeDirectory = workingDirectory.map { ["env", "--chdir=\($0)"] } ?? []
    return redirect + namespace.commandPrefix + (sandbox?.commandPrefix ?? []) + changeDirectory
      + command
  }

  /// Runs the command and returns its termination status.
  ///
  /// If the task is canceled, the process and its process group are killed immediately.
  ///
  /// - Parameter started: Called with a handle for signaling the process once the command itself starts. It is not
  ///   called if setting up the sandbox fails.
  /// - Throws: `LabError.commandFailed` if the command could not be started.
  package func run(started: (LabProcess) -> Void = { _ in }) async throws -> CommandRunner.Status {
    var options = PlatformOptions()
    options.createSession = true
    let process = LabProcess()
    let sandboxNamespace = Mutex<String?>(nil)
    // Daemons start their own sessions, so killing the process group would miss them. Kill every process in the
    // sandbox's mount namespace instead.
    defer { if let mounts = sandboxNamespace.withLock(\.self) { Self.killProcesses(in: mounts) } }
    if let sandbox { try LabFiles.remove(sandbox.readyFile) }
    do {
      defer { process.processID.withLock { $0 = nil } }
      let outcome = try await Subprocess.run(
        .name(arguments[0]), arguments: .init(Array(arguments.dropFirst())),
        environment: .custom(
          Dictionary(uniqueKeysWithValues: environment.map { (.init(stringLiteral: $0), $1) })
        ), platformOptions: options, input: .none, output: .discarded, error: .discarded
      ) { execution in
        let id = execution.processIdentifier.value
        process.processID.withLock { $0 = id }
        guard try await waitForSandbox(process: id) else { return }
        if sandbox != nil { sandboxNamespace.withLock { $0 = Self.mountNamespace(of: id) } }
        started(process)
      }
      return CommandRunner.Status(outcome.terminationStatus)
    } catch let error as SubprocessError {
      throw LabError.commandFailed(
        command: command.joined(separator: " "), status: "could not be started",
        message: String(describing: error))
    }
  }
}

extension LabCommand {
  /// Polls until the sandbox is set up. Returns false if the process exits first. Polling is used because waiting for a
  /// kernel event would block a thread, and the setup takes only tens of milliseconds.
  private func waitForSandbox(process: Int32) async throws -> Bool {
    guard let sandbox else { return true }
    while true {
      if let text = try? LabFiles.read(sandbox.readyFile), !text.isEmpty { return true }
      if LabFiles.hasExited(process: process) { return false }
      try await Task.sleep(for: .milliseconds(4))
    }
  }

  /// Returns the mount namespace of a process (namespaces(7)), or nil if the process has exited.
  private static func mountNamespace(of process: some CustomStringConvertible) -> String? {
    LabFiles.target(ofLink: "/proc/\(process)/ns/mnt")
  }

  /// Kills all processes in a sandbox, including any that they start in the meantime.
  private static func killProcesses(in mountNamespace: String) {
    guard mountNamespace != self.mountNamespace(of: "self") else { return }
    for _ in 0..<10 {
      let processes = LabFiles.list("/proc").compactMap { Int32($0) }
        .filter { self.mountNamespace(of: $0) == mountNamespace }
      if processes.isEmpty { return }
      for process in processes { kill(process, SIGKILL) }
    }
  }
}

/// A handle to the process of a running `LabCommand`. Signals sent after the process has exited are discarded.
package final class LabProcess: Sendable {
  fileprivate let processID = Mutex<Int32?>(nil)

  /// The process ID on the host, or nil once the process has exited.
  package var id: Int32? { processID.withLock { $0 } }

  /// Sends a signal to the process unless it has exited. SIGKILL is sent to the whole process group. As in a container,
  /// the process is responsible for forwarding other signals to its children.
  package func send(_ signal: Int32) {
    processID.withLock { id in
      guard let id else { return }
      // The process is a session and process group leader, so the group ID cannot have been reused.
      Glibc.kill(signal == SIGKILL ? -id : id, signal)
    }
  }

  /// Returns the host process IDs of all descendants, including those in other namespaces.
  package func descendants() -> [Int32] {
    guard let id else { return [] }
    var children: [Int32: [Int32]] = [:]
    for process in LabFiles.list("/proc").compactMap({ Int32($0) }) {
      let parentField = LabFiles.statFields(ofProcess: process).dropFirst().first
      guard let parent = parentField.flatMap({ Int32($0) }) else { continue }
      children[parent, default: []].append(process)
    }
    var found = children[id] ?? []
    var next = 0
    while next < found.count {
      found += children[found[next]] ?? []
      next += 1
    }
    return found
  }
}

extension LabNamespace {
  /// Returns the host process IDs of the processes in the namespace.
  package func processes() async throws -> [Int32] {
    try await CommandRunner.run(["ip", "netns", "pids", name]).split(separator: "\n").compactMap {
      Int32($0)
    }
  }

  /// Kills every process in the namespace, including any that they start in the meantime, and waits until they have
  /// exited.
  package func killProcesses() async throws {
    for attempt in 0..<200 {
      let processes = try await processes()
      if processes.isEmpty { return }
      for process in processes where process != getpid() { kill(process, SIGKILL) }
      if attempt > 2 { try await Task.sleep(for: .milliseconds(10)) }
    }
    throw LabError.timedOut("the processes in \(name) to exit")
  }
}
