import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import Synchronization
import Testing

@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct InterfaceMonitorNamespaceTests {
  /// Runs a monitor on its own thread until `isFinished` returns true, and returns the observed changes.
  private func monitorInterfaces(
    in namespace: TestNamespace, until isFinished: @escaping @Sendable ([NetworkInterface]) -> Bool,
    whenReady: @escaping @Sendable () -> Void
  ) async throws -> [InterfaceTable.Change] {
    let signal = try ThreadSignal()
    return try await NetworkThread.run(
      name: "monitor", in: namespace.networkNamespace, signal: signal
    ) {
      defer { whenReady() }
      var monitor = try InterfaceMonitor()
      let poller = try Poller()
      var changes = try monitor.resynchronize()
      try poller.add(monitor.descriptor, token: 0)
      try poller.add(signal.descriptor, token: 1)
      whenReady()
      var tokens: [UInt64] = []
      while !signal.isStopped, !isFinished(monitor.interfaces) {
        try poller.wait(timeout: nil, into: &tokens)
        changes += try monitor.processNotifications()
      }
      return changes
    }
  }

  @Test func `All interfaces of a namespace are listed`() async throws {
    try await TestNamespace.with { namespaces in
      let namespace = namespaces[0]
      try await namespace.ip("link", "add", "a0", "type", "veth", "peer", "name", "b0")
      try await namespace.ip("addr", "add", "192.0.2.1/24", "dev", "a0")
      let all = try await NetworkThread.run(name: "list", in: namespace.networkNamespace) {
        try NetworkInterface.all()
      }
      #expect(Set(all.map(\.name)) == ["lo", "a0", "b0"])
      let veth = try #require(all.first { $0.name == "a0" })
      #expect(veth.addresses.map(\.address) == [IPAddress("192.0.2.1")])
      #expect(!veth.flags.contains(.up))
    }
  }

  @Test(arguments: [("br0", 300), ("kube-ipvs0", 0), ("kube-dummy-if", 0)])
  func `A dump yields one change for an interface, without the addresses of a service proxy`(
    name: String, addressCount: Int
  ) async throws {
    try await TestNamespace.with { namespaces in
      let namespace = namespaces[0]
      try await namespace.ip("link", "add", name, "type", "bridge")
      try await namespace.run(
        "sh", "-c", "seq 300 | sed 's|.*|address add fd00::&/128 dev \(name)|' | ip -batch -")
      let changes = try await monitorInterfaces(in: namespace) { _ in
        true
      } whenReady: {
      }
      let addressCounts = changes.compactMap { change -> Int? in
        guard case .updated(let interface) = change, interface.name == name else { return nil }
        return interface.addresses.count
      }
      #expect(addressCounts == [addressCount])
    }
  }

  @Test(arguments: [
    ("link set a0 up", true), ("link set b0 mtu 1400", true), ("link delete a0", true),
    ("address add 192.0.2.1/24 dev a0", true), ("address add 2001:db8::1/64 dev b0", true),
    ("link set eni00000001 up", false), ("link delete eni00000001", false),
    ("address add fe80::1/64 dev eni00000001", false),
    ("link add eni00000003 type veth peer name eni00000004", false),
  ])
  func `Only a change of a host interface sets the signal`(command: String, isSet: Bool)
    async throws
  {
    try await TestNamespace.with { namespaces in
      let namespace = namespaces[0]
      for (name, peer) in [("a0", "b0"), ("eni00000001", "eni00000002")] {
        try await namespace.ip("link", "add", name, "type", "veth", "peer", "name", peer)
      }
      #expect(try await isSignalSet(by: command, in: namespace) == isSet)
    }
  }

  @Test func `The signal works with more host interfaces than its filter can list`() async throws {
    try await TestNamespace.with { namespaces in
      let namespace = namespaces[0]
      try await namespace.run(
        "sh", "-c", "seq 130 | sed 's/.*/link add a& type veth peer name b&/' | ip -batch -")
      #expect(try await isSignalSet(by: "link set a130 up", in: namespace))
    }
  }

  private func isSignalSet(by command: String, in namespace: TestNamespace) async throws -> Bool {
    let reset = try await NetworkThread.run(name: "open", in: namespace.networkNamespace) {
      var interfaces = HostInterfaces()
      _ = interfaces.apply(try NetworkInterface.all().map { .updated($0) })
      let signal = Mutex(try HostChangeSignal())
      return { @Sendable [interfaces] in
        try signal.withLock { try $0.reset(watching: interfaces) }
      }
    }
    _ = try reset()
    try await namespace.run("sh", "-c", "ip \(command)")
    return try reset()
  }

  @Test func `Each change to a link is reported`() async throws {
    try await TestNamespace.with { namespaces in
      let namespace = namespaces[0]
      try await namespace.ip("link", "add", "a0", "type", "veth", "peer", "name", "b0")
      let (ready, continuation) = AsyncStream.makeStream(of: Void.self)
      async let followed = monitorInterfaces(in: namespace) { interfaces in
        !interfaces.contains { $0.name == "a0" }
      } whenReady: {
        continuation.finish()
      }
      for await _ in ready {}
      try await namespace.ip("link", "set", "b0", "up")
      try await namespace.ip("link", "set", "a0", "up")
      try await namespace.waitForCarrier("a0")
      try await namespace.ip("link", "set", "a0", "address", "02:00:00:00:00:77")
      try await namespace.ip("link", "del", "a0")
      let changes = try await followed
      let states = changes.compactMap { change -> NetworkInterface? in
        guard case .updated(let interface) = change, interface.name == "a0" else { return nil }
        return interface
      }
      #expect(states.first?.flags.contains(.up) == false)
      #expect(states.contains { $0.flags.isSuperset(of: [.up, .running]) })
      #expect(states.contains { $0.macAddress == MACAddress("02:00:00:00:00:77") })
      let index = try #require(states.first?.index)
      #expect(changes.contains(.removed(index: index)))
    }
  }

  @Test func `The monitor resynchronizes after the kernel drops notifications`() async throws {
    try await TestNamespace.with { namespaces in
      let namespace = namespaces[0]
      try await namespace.ip("link", "add", "a0", "type", "veth", "peer", "name", "b0")
      let (ready, isReady) = AsyncStream.makeStream(of: Void.self)
      let resume = try ThreadSignal()
      async let mtu = NetworkThread.run(
        name: "monitor", in: namespace.networkNamespace, signal: resume
      ) { () -> (Int?, Bool) in
        defer { isReady.finish() }
        var monitor = try InterfaceMonitor()
        _ = try monitor.resynchronize()
        let poller = try Poller()
        try poller.add(resume.descriptor, token: 0)
        isReady.finish()
        var tokens: [UInt64] = []
        while !resume.isStopped { try poller.wait(timeout: nil, into: &tokens) }
        let changes = try monitor.processNotifications()
        let interfaces = monitor.interfaces
        // 2,000 changes were made; seeing fewer proves that some were dropped.
        return (interfaces.first { $0.name == "a0" }?.mtu, changes.count < 1_500)
      }
      for await _ in ready {}
      let script =
        (0..<2_000).map { "link set a0 mtu \(1000 + $0 % 500)" } + [
          "link set a0 mtu 1432", "link add last type bridge",
        ]
      try await namespace.run(
        "sh", "-c", "echo '\(script.joined(separator: "\n"))' | ip -batch -")
      resume.stop()
      let result = try await mtu
      #expect(result.0 == 1432)
      #expect(result.1)
    }
  }
}
