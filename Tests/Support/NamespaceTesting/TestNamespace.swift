import Glibc
package import LinuxNetwork
import Subprocess
import Synchronization
import TestEnvironment

/// A network namespace with `lo` up that is created for one test and removed afterwards.
package struct TestNamespace: Sendable {
  package let name: String

  /// The reason why this process cannot create network namespaces, or nil if it can.
  package static let missingPrivilege: String? = {
    geteuid() == 0 && TestEnvironment.allowsServers ? nil : TestEnvironment.skipReason
  }()

  /// Returns whether the kernel supports VRFs. Minimal kernels, such as those of virtual machines, may not.
  package static func kernelSupportsVRFs() async -> Bool {
    guard missingPrivilege == nil else { return false }
    return (try? await with { try await $0[0].addVRF("red") }) != nil
  }

  /// Creates a VRF without interfaces.
  package func addVRF(_ name: String) async throws {
    try await ip("link", "add", name, "type", "vrf", "table", "10")
    try await ip("link", "set", name, "up")
  }

  /// Returns the command line that runs one of FRR's daemons in this namespace, with its sockets and its PID file in
  /// `directory`. The directory is mounted in the default place, because the options for those paths differ between
  /// versions.
  package func frrCommand(_ daemon: String, directory: String) -> [String] {
    [
      "ip", "netns", "exec", name, "sh", "-c",
      "mkdir -p /run/frr && mount --bind \"$0\" /run/frr && exec \"$@\"", directory,
      "/usr/lib/frr/\(daemon)", "-P", "0",
    ]
  }

  private static let nameCounter = Atomic<Int>(0)

  /// Runs `body` with `count` new namespaces.
  package static func with<Result>(
    _ count: Int = 1, _ body: ([TestNamespace]) async throws -> Result
  ) async throws -> Result {
    var made: [TestNamespace] = []
    do {
      for _ in 0..<count {
        let number = nameCounter.wrappingAdd(1, ordering: .relaxed).newValue
        let namespace = TestNamespace(name: "mlb-test-\(getpid())-\(number)")
        try await TestProcess.run("ip", "netns", "add", namespace.name)
        made.append(namespace)
        try await namespace.ip("link", "set", "lo", "up")
      }
      let result = try await body(made)
      await remove(made)
      return result
    } catch {
      await remove(made)
      throw error
    }
  }

  private static func remove(_ namespaces: [TestNamespace]) async {
    for namespace in namespaces {
      _ = try? await TestProcess.run("ip", "netns", "del", namespace.name)
    }
  }

  package var networkNamespace: NetworkNamespace { NetworkNamespace(path: "/run/netns/\(name)") }

  /// Runs `ip` with the given arguments in this namespace, and returns its output.
  @discardableResult
  package func ip(_ arguments: String...) async throws -> String {
    try await TestProcess.run("ip", ["-n", name] + arguments)
  }

  /// Runs a command inside the namespace.
  @discardableResult
  package func run(_ command: String...) async throws -> String {
    try await TestProcess.run("ip", ["netns", "exec", name] + command)
  }

  /// Connects two namespaces with a veth pair and waits until both ends carry frames.
  package static func connect(
    _ left: (namespace: TestNamespace, interface: String, mac: String),
    _ right: (namespace: TestNamespace, interface: String, mac: String)
  ) async throws {
    try await left.namespace.ip(
      "link", "add", left.interface, "address", left.mac, "type", "veth",
      "peer", "name", right.interface, "address", right.mac, "netns", right.namespace.name)
    try await left.namespace.ip("link", "set", left.interface, "up")
    try await right.namespace.ip("link", "set", right.interface, "up")
    try await left.namespace.waitForCarrier(left.interface)
    try await right.namespace.waitForCarrier(right.interface)
  }

  /// Waits until an interface has carrier. The kernel detects carrier shortly after the other end comes up, and drops
  /// frames until then.
  package func waitForCarrier(_ interface: String) async throws {
    let signal = try ThreadSignal()
    try await NetworkThread.run(name: "carrier", in: networkNamespace, signal: signal) {
      let poller = try Poller()
      var monitor = try InterfaceMonitor()
      _ = try monitor.resynchronize()
      try poller.add(monitor.descriptor, token: 0)
      try poller.add(signal.descriptor, token: 1)
      var tokens: [UInt64] = []
      while !signal.isStopped,
        !monitor.interfaces.contains(where: { $0.name == interface && $0.flags.contains(.running) })
      {
        try poller.wait(timeout: nil, into: &tokens)
        _ = try monitor.processNotifications()
      }
    }
  }
}

/// Runs external commands that tests use for independent verification.
package enum TestProcess {
  package struct Failure: Error, CustomStringConvertible {
    package var description: String

    package init(description: String) { self.description = description }
  }

  @discardableResult
  package static func run(_ command: String, _ arguments: String...) async throws -> String {
    try await run(command, arguments)
  }

  /// Runs a command to completion and returns its output. Throws if the exit status is not 0.
  @discardableResult
  package static func run(_ command: String, _ arguments: [String]) async throws -> String {
    let result = try await Subprocess.run(
      .name(command), arguments: Arguments(arguments),
      // In a debug build, searching a long PATH takes more time than most of these commands.
      environment: .inherit.updating(["PATH": "/usr/sbin:/usr/bin"]),
      output: .string(limit: 1 << 20),
      error: .combinedWithOutput)
    guard result.terminationStatus.isSuccess else {
      throw Failure(
        description: "\(command) \(arguments.joined(separator: " ")): \(result.standardOutput)")
    }
    return result.standardOutput
  }
}
