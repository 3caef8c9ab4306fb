import NIOCore
import NIOEmbedded
import NIOHTTP2
import Testing

@testable import KubernetesClient

@Suite struct ConnectionHealthCheckTests {
  private let channel = EmbeddedChannel(handler: ConnectionHealthCheck())

  init() throws {
    channel.connect(to: try SocketAddress(ipAddress: "127.0.0.1", port: 443), promise: nil)
  }

  @Test(arguments: [1, 4, 8, 9, 10, 17])
  func `a connection is closed within 30 seconds of its last frame`(second: Int64) throws {
    channel.embeddedEventLoop.advanceTime(by: .seconds(second))
    try receiveFrame()
    channel.embeddedEventLoop.advanceTime(by: .seconds(18) - .milliseconds(1))
    #expect(channel.isActive)
    channel.embeddedEventLoop.advanceTime(by: .seconds(11))
    #expect(!channel.isActive)
  }

  @Test func `an idle connection stays open while the server answers each PING`() throws {
    var pingCount = 0
    for _ in 0..<180 {
      channel.embeddedEventLoop.advanceTime(by: .seconds(1))
      guard case .ping(_, ack: false)? = try channel.readOutbound(as: HTTP2Frame.self)?.payload
      else { continue }
      pingCount += 1
      try receiveFrame()
    }
    #expect(channel.isActive)
    #expect(pingCount == 10)
  }

  private func receiveFrame() throws {
    try channel.writeInbound(
      HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(), ack: true)))
  }
}
