import Announcement
import NIOCore
import NIOPosix
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

@Suite(.timeLimit(.minutes(1))) struct TCPProbeTests {
  private final class EchoHandler: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      context.writeAndFlush(data, promise: nil)
    }
  }

  @Test func `A probe distinguishes a hung server from a running and a stopped one`() async throws {
    // With `autoRead` off, the server appears hung: the kernel completes handshakes, but nothing responds.
    let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .serverChannelOption(.autoRead, value: false)
      .childChannelInitializer { $0.pipeline.addHandler(EchoHandler()) }
      .bind(host: "127.0.0.1", port: 0).get()
    let connection = TCPProbe(
      address: try #require(IPAddress("127.0.0.1")),
      port: UInt16(try #require(server.localAddress?.port)))
    var request = connection
    request.path = "/healthz"
    #expect(await connection.run() == .success)
    #expect(await request.run() == .stalled)
    try await server.setOption(.autoRead, value: true).get()
    // On a loaded machine, the server may miss the timeout.
    var result = ProbeResult.stalled
    while result == .stalled { result = await request.run() }
    #expect(result == .success)
    try await server.close()
    request.port = 1
    #expect(await request.run() == .refused)
  }
}
