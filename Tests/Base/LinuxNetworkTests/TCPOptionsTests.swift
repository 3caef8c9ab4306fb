import Glibc
import LinuxNetwork
import NIOCore
import NIOPosix
import NamespaceTesting
import NetworkAddresses
import Testing

/// Two linked namespaces with an event loop in each. The client has `192.0.2.1` and `fd00::1`, and the server has
/// `192.0.2.2` and `fd00::2`.
private struct TCPLink {
  /// A closure that configures a socket before it connects or listens.
  typealias SocketSetup = @Sendable (Int32) throws -> Void

  let clientNamespace: TestNamespace
  let clientLoop: MultiThreadedEventLoopGroup
  let serverLoop: MultiThreadedEventLoopGroup

  static func with(_ body: (TCPLink) async throws -> Void) async throws {
    try await TestNamespace.with(2) { namespaces in
      let (near, far) = (namespaces[0], namespaces[1])
      try await TestNamespace.connect(
        (near, "a0", "02:00:00:00:00:01"), (far, "b0", "02:00:00:00:00:02"))
      for (namespace, interface, host) in [(near, "a0", 1), (far, "b0", 2)] {
        try await namespace.ip("addr", "add", "192.0.2.\(host)/24", "dev", interface)
        try await namespace.ip("addr", "add", "fd00::\(host)/64", "dev", interface, "nodad")
      }
      // A new thread inherits the namespace of the thread that starts it.
      func loop(_ namespace: TestNamespace) async throws -> MultiThreadedEventLoopGroup {
        try await NetworkThread.run(name: "loop", in: namespace.networkNamespace) {
          MultiThreadedEventLoopGroup(numberOfThreads: 1)
        }
      }
      let link = TCPLink(
        clientNamespace: near, clientLoop: try await loop(near), serverLoop: try await loop(far))
      do {
        try await body(link)
      } catch {
        try await link.shutDown()
        throw error
      }
      try await link.shutDown()
    }
  }

  private func shutDown() async throws {
    try await clientLoop.shutdownGracefully()
    try await serverLoop.shutdownGracefully()
  }

  private static func configureSocket(
    of channel: any Channel, _ body: @escaping SocketSetup
  ) -> EventLoopFuture<Void> {
    channel.eventLoop.makeCompletedFuture {
      _ = try channel.pipeline.syncOperations.withUnsafeTransportIfAvailable {
        (descriptor: NIOBSDSocket.Handle) in try body(descriptor)
      }
    }
  }

  /// Listens in the server namespace while `body` runs. `body` receives a function for reconfiguring the socket.
  func withListener(
    on address: String = "::", _ preparation: @escaping SocketSetup = { _ in },
    _ body: ((@escaping SocketSetup) async throws -> Void) async throws -> Void
  ) async throws {
    // A socket belongs to the namespace of the thread that creates it.
    let channel = try await serverLoop.next().flatSubmit { [serverLoop] in
      ServerBootstrap(group: serverLoop)
        .serverChannelInitializer { Self.configureSocket(of: $0, preparation) }
        .bind(host: address, port: 179)
    }.get()
    try await body { change in
      try await channel.eventLoop.flatSubmit { Self.configureSocket(of: channel, change) }.get()
    }
    try await channel.close()
  }

  func connect(
    to address: String = "192.0.2.2", from source: String? = nil,
    timeoutMilliseconds limit: Int64 = 20_000,
    _ preparation: @escaping SocketSetup = { _ in }
  ) async throws {
    let peer = try SocketAddress(ipAddress: address, port: 179)
    let source = try source.map { try SocketAddress(ipAddress: $0, port: 0) }
    try await clientLoop.next().flatSubmit { [clientLoop] in
      let bootstrap = ClientBootstrap(group: clientLoop)
        .connectTimeout(.milliseconds(limit))
        .channelInitializer { Self.configureSocket(of: $0, preparation) }
      return (source.map { bootstrap.bind(to: $0) } ?? bootstrap).connect(to: peer)
    }.get().close()
  }

  /// Expects a connection attempt to time out.
  func expectConnectTimeout(
    to address: String = "192.0.2.2", sourceLocation: SourceLocation = #_sourceLocation,
    _ preparation: @escaping SocketSetup = { _ in }
  ) async {
    await #expect(throws: ChannelError.self, sourceLocation: sourceLocation) {
      try await connect(to: address, timeoutMilliseconds: 300, preparation)
    }
  }
}

@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct TCPSignatureNamespaceTests {
  private static func peers(_ block: String) throws -> TCPMD5Signature.PeerRange {
    .init(try #require(CIDRBlock(block)))
  }

  /// Returns a closure that sets a socket's key for a CIDR block.
  private static func keySetup(_ key: String, for block: String = "192.0.2.2/32")
    -> TCPLink.SocketSetup
  {
    { try TCPMD5Signature.setKey(key, for: try peers(block), on: $0) }
  }

  @Test func `Only a peer with the same key can connect`() async throws {
    try await TCPLink.with { link in
      try await link.withListener(on: "192.0.2.2", Self.keySetup("right", for: "192.0.2.1/32")) {
        _ in
        try await link.connect(Self.keySetup("right"))
        await link.expectConnectTimeout(Self.keySetup("wrong"))
        await link.expectConnectTimeout()
      }
    }
  }

  @Test func `A key applies to a whole block, and a more specific block takes precedence`()
    async throws
  {
    try await TCPLink.with { link in
      try await link.clientNamespace.ip("addr", "add", "192.0.2.11/24", "dev", "a0")
      try await link.withListener {
        try Self.keySetup("block", for: "192.0.2.0/24")($0)
        try Self.keySetup("single", for: "192.0.2.11/32")($0)
      } _: { _ in
        try await link.connect(Self.keySetup("block"))
        try await link.connect(from: "192.0.2.11", Self.keySetup("single"))
      }
    }
  }

  @Test func `Keys can be changed while a socket is listening`() async throws {
    try await TCPLink.with { link in
      let block = "192.0.2.0/24"
      try await link.withListener(Self.keySetup("old", for: block)) { change in
        try await link.connect(Self.keySetup("old"))
        try await change(Self.keySetup("new", for: block))
        try await link.connect(Self.keySetup("new"))
        await link.expectConnectTimeout(Self.keySetup("old"))
        try await change { try TCPMD5Signature.removeKey(for: try Self.peers(block), on: $0) }
        try await link.connect()
      }
    }
  }

  @Test func `A dual-stack socket holds keys for both families`() async throws {
    try await TCPLink.with { link in
      try await link.withListener {
        try Self.keySetup("four", for: "192.0.2.0/24")($0)
        try Self.keySetup("six", for: "fd00::/64")($0)
      } _: { _ in
        try await link.connect(Self.keySetup("four"))
        try await link.connect(to: "fd00::2", Self.keySetup("six", for: "fd00::2/128"))
        await link.expectConnectTimeout(Self.keySetup("six"))
        await link.expectConnectTimeout(to: "fd00::2", Self.keySetup("four", for: "fd00::2/128"))
      }
    }
  }

  @Test func `Errors include the peers' CIDR block but not the key`() async throws {
    try await TCPLink.with { link in
      let peers = try Self.peers("192.0.2.0/24")
      var vrf = peers
      // Index 1 is the loopback interface, which is not a VRF.
      vrf.vrfIndex = 1
      for (key, peers) in [
        ("", peers), (String(repeating: "ü", count: 41), peers), ("secret", vrf),
      ] {
        let error = await #expect(throws: LinuxError.self) {
          try await link.connect { try TCPMD5Signature.setKey(key, for: peers, on: $0) }
        }
        #expect(error?.code == EINVAL)
        #expect(error?.operation.contains("192.0.2.0/24") == true)
        // An oversized key is rejected before the system call, and the error includes the limit.
        #expect(error?.operation.contains("80") == (key.utf8.count > 80))
      }
    }
  }
}

@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct TCPOptionsNamespaceTests {
  private static func optionsSetup(_ options: TCPOptions) -> TCPLink.SocketSetup {
    { try options.apply(to: $0) }
  }

  @Test(arguments: ["192.0.2.2", "fd00::2"])
  func `GTSM accepts only packets within the hop limit`(address: String) async throws {
    try await TCPLink.with { link in
      let secured = Self.optionsSetup(TCPOptions(ttlSecurityHops: 1))
      // The listener is a dual-stack socket.
      try await link.withListener(secured) { change in
        try await link.connect(to: address, secured)
        // This connection arrives with a TTL of 64, as if it came from 192 hops away.
        await link.expectConnectTimeout(to: address)
        try await change(Self.optionsSetup(TCPOptions(ttlSecurityHops: 192)))
        try await link.connect(to: address)
      }
    }
  }

  @Test func `A connection uses the specified interface`() async throws {
    try await TCPLink.with { link in
      try await link.withListener { _ in
        try await link.connect(Self.optionsSetup(TCPOptions(device: "a0")))
        // The peer is not reachable through the loopback interface.
        await #expect(throws: (any Error).self) {
          try await link.connect(
            timeoutMilliseconds: 300, Self.optionsSetup(TCPOptions(device: "lo")))
        }
        let error = await #expect(throws: LinuxError.self) {
          try await link.connect(Self.optionsSetup(TCPOptions(device: "eth7")))
        }
        #expect(error?.code == ENODEV)
        #expect(error?.operation.contains("eth7") == true)
      }
    }
  }
}
