import Glibc
import NetworkAddresses
import Synchronization
import TestEnvironment
import Testing

@testable import NetworkLab

extension Tag {
  /// Tests that need network namespaces, and therefore root.
  @Tag static var namespaces: Self
}

/// Tests with real namespaces, links and packets.
@Suite(
  .tags(.namespaces),
  .enabled(
    if: TestEnvironment.allowsServers && LabRequirements.unmetRequirement() == nil,
    "\(TestEnvironment.skipReason)"),
  .timeLimit(.minutes(3)))
struct LabNamespaceTests {
  static let leftAddress = LabAddress("192.0.2.1/24")
  static let rightAddress = LabAddress("192.0.2.2/24")

  /// Runs `body` in a lab with two namespaces connected by a link.
  static func withConnectedNamespaces<Value: Sendable>(
    _ body: (Lab, LabNamespace, LabNamespace) async throws -> Value
  ) async throws -> Value {
    try await withLab { lab in
      let a = try await lab.addNamespace("a")
      let b = try await lab.addNamespace("b")
      try await lab.connect(
        LinkEnd(a, "eth0", addresses: [try #require(leftAddress)]),
        LinkEnd(b, "eth0", addresses: [try #require(rightAddress)]))
      return try await body(lab, a, b)
    }
  }

  @Test func `Namespaces on a link reach each other, and nothing is left afterwards`() async throws
  {
    let (name, directory) = try await Self.withConnectedNamespaces { lab, a, _ in
      try await a.run(["arping", "-c", "1", "-w", "5", "-I", "eth0", "192.0.2.2"])
      return (lab.name, lab.directory)
    }
    #expect(try await !CommandRunner.run(["ip", "netns", "list"]).contains(name))
    #expect(!LabFiles.exists(directory))
    #expect(LabJournal.all().allSatisfy { !$0.path.contains(name) })
  }

  @Test func `A bridge and the host's interface carry frames`() async throws {
    try await withLab { lab in
      let net = try await lab.addNamespace("switch")
      let node = try await lab.addNamespace("node")
      try await lab.addBridge("br0", in: net)
      try await lab.connect(
        LinkEnd(net, "node", bridge: "br0"),
        LinkEnd(
          node, "eth0", addresses: [try #require(LabAddress("198.51.100.2/30"))],
          macAddress: MACAddress("02:00:00:00:00:0a")))
      #expect(try await node.macAddress(of: "eth0").description == "02:00:00:00:00:0a")
      let interface = try await lab.connectHost(
        LinkEnd(net, "host", bridge: "br0"),
        address: try #require(LabAddress("198.51.100.1/30")))
      try await CommandRunner.run(["arping", "-c", "1", "-w", "5", "-I", interface, "198.51.100.2"])
    }
  }

  @Test func `Captured frames have kernel timestamps`() async throws {
    try await Self.withConnectedNamespaces { _, a, b in
      try await b.withCapture(on: "eth0", filter: "arp") { capture in
        try await a.run(["arping", "-U", "-c", "1", "-I", "eth0", "192.0.2.1"])
        let frame = try #require(
          await capture.first { ObservedARP(frame: $0.bytes)?.isGratuitous == true })
        let packet = try #require(ObservedARP(frame: frame.bytes))
        #expect(packet.senderAddress == IPv4Address("192.0.2.1"))
        #expect(packet.frameSource == (try await a.macAddress(of: "eth0")))
        var now = timespec()
        clock_gettime(CLOCK_REALTIME, &now)
        #expect(abs(Int64(now.tv_sec) - frame.time.components.seconds) < 30)
      }
    }
  }

  @Test func `A capture on a nonexistent interface fails`() async throws {
    try await withLab { lab in
      let a = try await lab.addNamespace("a")
      await #expect(throws: LabError.self) {
        try await a.withCapture(on: "eth7") { _ in }
      }
    }
  }

  @Test func `A link carries no frames while it drops them all or is down`() async throws {
    try await Self.withConnectedNamespaces { _, a, b in
      let probe = ["arping", "-c", "1", "-w", "1", "-I", "eth0", "192.0.2.2"]
      try await b.dropFrames(percent: 100, on: "eth0")
      #expect(try await !a.runUnchecked(probe).status.isSuccess)
      try await b.stopDroppingFrames()
      #expect(try await a.runUnchecked(probe).status.isSuccess)
      try await b.setLink("eth0", up: false)
      #expect(try await !a.runUnchecked(probe).status.isSuccess)
    }
  }

  @Test func `A sandboxed process has its own files and the host's binaries`() async throws {
    try await withLab { lab in
      let a = try await lab.addNamespace("a")
      let log = "\(lab.directory)/log"
      var sandbox = Sandbox(root: "\(lab.directory)/root")
      sandbox.files = ["/etc/hosts": "127.0.0.1 localhost\n"]
      sandbox.directories = ["/var/run/own"]
      let script = """
        cat /etc/hosts; ls /etc; touch /run/own/x && ls /run/own; ls -d /root /work /home 2>/dev/null
        ls /sys/class/net; echo $WORD
        """
      let status = try await LabCommand(
        in: a, ["sh", "-c", script], environment: ["WORD": "it's"], sandbox: sandbox, logPath: log
      ).run()
      let lines = try LabFiles.read(log).split(separator: "\n").map(String.init)
      #expect(status == .exited(0), "\(lines)")
      #expect(
        lines == [
          "127.0.0.1 localhost", "alternatives", "hosts", "ssl", "x", "lo", "it's",
        ])
    }
  }

  @Test func `Signals reach a running process, and cancellation kills it`() async throws {
    try await withLab { lab in
      let a = try await lab.addNamespace("a")
      let ended = try await LabCommand(in: a, ["sleep", "1000"]).run { $0.send(SIGTERM) }
      #expect(ended == .signaled(SIGTERM))

      let (started, start) = AsyncStream.makeStream(of: LabProcess.self)
      let task = Task {
        try await LabCommand(in: a, ["sleep", "1000"]).run { start.yield($0) }
      }
      var iterator = started.makeAsyncIterator()
      let process = try #require(await iterator.next())
      #expect(process.id != nil)
      task.cancel()
      _ = await task.result
      #expect(process.id == nil)
      #expect(try await a.processes().isEmpty)
    }
  }

  @Test func `Descendants of a process are found even in their own namespaces`() async throws {
    try await withLab { lab in
      let a = try await lab.addNamespace("a")
      let (started, start) = AsyncStream.makeStream(of: LabProcess.self)
      let command = ["unshare", "--net", "--pid", "--fork", "--kill-child", "sleep", "1000"]
      let task = Task { try await LabCommand(in: a, command).run { start.yield($0) } }
      var iterator = started.makeAsyncIterator()
      let process = try #require(await iterator.next())
      while process.descendants().isEmpty {}
      #expect(process.descendants().count == 1)
      task.cancel()
      _ = await task.result
      #expect(process.descendants().isEmpty)
    }
  }

  @Test func `An abandoned lab can be cleaned up from its journal`() async throws {
    let directory = "/run/metallb-lab-test-\(getpid())"
    defer { rmdir(directory) }
    let lab = try Lab(name: "mlab-left-\(getpid())", baseDirectory: directory)
    let a = try await lab.addNamespace("a")
    let b = try await lab.addNamespace("b")
    try await lab.connect(LinkEnd(a, "eth0"), LinkEnd(b, "eth0"))
    let task = Task { try await LabCommand(in: a, ["sleep", "1000"]).run() }
    // A process that is still starting could enter the namespace while it is being removed.
    while try await a.processes().isEmpty {}
    let journal = try #require(LabJournal.all(in: directory).first)
    try journal.append(.cgroup("mlab-left-\(getpid())"))
    try await journal.cleanUp()
    _ = await task.result
    #expect(LabFiles.list(directory).isEmpty)
    #expect(!LabFiles.exists(a.path))
    #expect(!LabFiles.exists(b.path))
  }

  @Test func `A reservation belongs to one lab until that lab is removed`() async throws {
    let directory = "/run/metallb-lab-test-reserve-\(getpid())"
    defer { rmdir(directory) }
    let first = try Lab(name: "mlab-first-\(getpid())", baseDirectory: directory)
    let second = try Lab(name: "mlab-second-\(getpid())", baseDirectory: directory)
    #expect(try await first.reserve("network-1"))
    #expect(try await !second.reserve("network-1"))
    #expect(try await second.reserve("network-2"))
    try await first.tearDown()
    #expect(try await second.reserve("network-1"))
    // A reservation left by a lab that no longer exists is taken over.
    try LabFiles.link("\(directory)/network-3.reserved", to: "mlab-gone")
    #expect(try await second.reserve("network-3"))
    try await second.tearDown()
    #expect(LabFiles.list(directory).isEmpty)
  }

  @Test func `The guardian removes the lab of a process that died`() async throws {
    let directory = "/run/metallb-lab-test-guardian-\(getpid())"
    defer { rmdir(directory) }
    let lab = try Lab(name: "mlab-dead-\(getpid())", baseDirectory: directory)
    let a = try await lab.addNamespace("a")
    let guardian = ["sh", "-c", LabJournal.guardianScript, "sh", lab.journal.path]
    try await CommandRunner.run(guardian, input: "done\n")
    #expect(LabFiles.exists(a.path))
    try await CommandRunner.run(guardian, input: "")
    #expect(!LabFiles.exists(a.path))
    #expect(LabFiles.list(directory).isEmpty)
  }

  @Test func `Concurrent cleanups of the same lab all succeed`() async throws {
    let directory = "/run/metallb-lab-test-concurrent-\(getpid())"
    defer { rmdir(directory) }
    let lab = try Lab(name: "mlab-twice-\(getpid())", baseDirectory: directory)
    var namespaces: [LabNamespace] = []
    for index in 1...8 { namespaces.append(try await lab.addNamespace("n\(index)")) }
    try await withThrowingTaskGroup(of: Void.self) { group in
      for _ in 1...4 { group.addTask { try await lab.journal.cleanUp() } }
      try await group.waitForAll()
    }
    #expect(namespaces.filter { LabFiles.exists($0.path) }.isEmpty)
    #expect(LabFiles.list(directory).isEmpty)
  }

  @Test func `A killed process no longer owns its lab, even before it is reaped`() async throws {
    try await withLab { lab in
      // Prints the ID of a process whose parent never reaps it.
      let output = try await lab.addNamespace("a").run([
        "python3", "-c",
        """
        import os, signal
        reader, writer = os.pipe()
        if os.fork() == 0:
            os.closerange(0, 3)
            if os.fork() == 0:
                os.write(writer, b"%d" % os.getpid())
            signal.pause()
        print(os.read(reader, 16).decode(), end="")
        """,
      ])
      let owner = try #require(Int32(output))
      let journal = LabJournal(path: "\(lab.directory)/killed.journal")
      try journal.append(
        .process(id: owner, startTime: #require(LabJournal.startTime(ofProcess: owner))))
      #expect(try journal.ownerProcessID() == owner)
      kill(owner, SIGKILL)
      while try !LabFiles.read("/proc/\(owner)/stat").contains(") Z ") { await Task.yield() }
      #expect(try journal.ownerProcessID() == nil)
    }
  }

  @Test(arguments: ["", "a/b", "a b", "ä"])
  func `Invalid names are rejected`(_ label: String) async throws {
    try await withLab { lab in
      await #expect(throws: LabError.invalidName(label)) { try await lab.addNamespace(label) }
    }
  }
}
