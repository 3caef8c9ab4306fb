import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import Testing

@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct PacketSocketNamespaceTests {
  private static let senderMAC = "02:00:00:00:00:01"
  private static let receiverMAC = "02:00:00:00:00:02"

  /// Returns an ARP request that is identified by `mark`, the last octet of its target address.
  private static func arpRequest(
    to destination: [UInt8] = [UInt8](repeating: 0xff, count: 6), vlan: UInt16? = nil, mark: UInt8
  ) -> [UInt8] {
    let tag: [UInt8] =
      vlan.map { [0x81, 0, UInt8($0 >> 8), UInt8(truncatingIfNeeded: $0)] } ?? []
    let source: [UInt8] = [2, 0, 0, 0, 0, 1]
    return destination + source + tag + [8, 6, 0, 1, 8, 0, 6, 4, 0, 1] + source + [192, 0, 2, 1]
      + [UInt8](repeating: 0, count: 6) + [192, 0, 2, mark]
      + [UInt8](repeating: 0, count: 18)
  }

  /// Sends frames from one end of a veth pair and returns the marks of those that pass the filter at the other end. The
  /// last frame must pass, because its arrival shows that all earlier frames have been processed.
  private func marksReceived(
    of frames: [[UInt8]], prepare: (TestNamespace, TestNamespace) async throws -> Void = { _, _ in }
  ) async throws -> [UInt8] {
    try await TestNamespace.with(2) { namespaces in
      let (a, b) = (namespaces[0], namespaces[1])
      try await TestNamespace.connect((a, "a0", Self.senderMAC), (b, "b0", Self.receiverMAC))
      try await prepare(a, b)
      let (ready, isReady) = AsyncStream.makeStream(of: Void.self)
      let last = try #require(frames.last?[41])
      let signal = try ThreadSignal()
      async let marks = NetworkThread.run(
        name: "receive", in: b.networkNamespace, signal: signal
      ) {
        defer { isReady.finish() }
        let interface = try #require(try NetworkInterface.all().first { $0.name == "b0" })
        let socket = try PacketSocket(interface: interface.index, filter: .arp)
        let poller = try Poller()
        try poller.add(socket.descriptor, token: 0)
        try poller.add(signal.descriptor, token: 1)
        isReady.finish()
        var tokens: [UInt64] = []
        var batch = ReceivedFrames()
        var marks: [UInt8] = []
        while !signal.isStopped, marks.last != last {
          try poller.wait(timeout: nil, into: &tokens)
          try socket.receive(into: &batch)
          for index in 0..<batch.count {
            let mark = batch.frame(at: index).withUnsafeBytes { $0[41] }
            marks.append(mark)
          }
        }
        return marks
      }
      for await _ in ready {}
      let sent = try await NetworkThread.run(name: "send", in: a.networkNamespace) {
        let interface = try #require(try NetworkInterface.all().first { $0.name == "a0" })
        let socket = try PacketSocket(interface: interface.index, filter: .arp)
        var batch = OutgoingFrames()
        for frame in frames {
          batch.bytes += frame
          batch.endFrame()
        }
        return try socket.send(batch)
      }
      #expect(sent == frames.count)
      return try await marks
    }
  }

  @Test func `Many frames are sent and received in batches`() async throws {
    let frames = (1...200).map { Self.arpRequest(mark: UInt8($0)) }
    #expect(try await marksReceived(of: frames) == Array(1...200))
  }

  @Test func `Frames of an unconfigured VLAN are dropped, but priority-tagged frames pass`()
    async throws
  {
    let marks = try await marksReceived(of: [
      Self.arpRequest(vlan: 5, mark: 1), Self.arpRequest(vlan: 0, mark: 2),
      Self.arpRequest(vlan: 0xe000, mark: 3), Self.arpRequest(vlan: 0xe005, mark: 4),
      Self.arpRequest(mark: 5),
    ])
    #expect(marks == [2, 3, 5])
  }

  /// The same holds for a VLAN interface, which the kernel tests cover.
  @Test func `Frames that the kernel passes on to an upper interface are dropped`() async throws {
    let marks = try await marksReceived(of: [
      Self.arpRequest(to: [2, 0, 0, 0, 0, 9], mark: 1), Self.arpRequest(mark: 2),
    ]) { _, b in
      try await b.ip(
        "link", "add", "m0", "link", "b0", "address", "02:00:00:00:00:09", "up", "type", "macvlan")
    }
    #expect(marks == [2])
  }

  @Test func `Frames for other hosts are dropped even when the interface is promiscuous`()
    async throws
  {
    let marks = try await marksReceived(of: [
      Self.arpRequest(to: [2, 0, 0, 0, 0, 9], mark: 1),
      Self.arpRequest(to: [2, 0, 0, 0, 0, 2], mark: 2),
      Self.arpRequest(mark: 3),
    ]) { _, b in
      try await b.ip("link", "set", "b0", "promisc", "on")
    }
    #expect(marks == [2, 3])
  }

  @Test func `An idle socket returns an empty batch, and a missing interface is an error`()
    async throws
  {
    try await TestNamespace.with { namespaces in
      let waiting = try await NetworkThread.run(
        name: "empty", in: namespaces[0].networkNamespace
      ) {
        let socket = try PacketSocket(interface: 1, filter: .neighborDiscovery)
        var batch = ReceivedFrames()
        try socket.receive(into: &batch)
        return batch.count
      }
      #expect(waiting == 0)
      let error = await #expect(throws: LinuxError.self) {
        try await NetworkThread.run(name: "missing", in: namespaces[0].networkNamespace) {
          _ = try PacketSocket(interface: 99, filter: .arp).descriptor
        }
      }
      #expect(error?.isInterfaceUnavailable == true)
    }
  }
}
