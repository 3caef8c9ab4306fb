import NIOCore
import NIOEmbedded
import NIOHTTP1
import Testing

@testable import KubernetesClient

@Suite struct RequestHeadCoalescerTests {
  @Test(arguments: [HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(string: "{}"))), .end(nil)])
  func `a request head is flushed together with the next part`(next: HTTPClientRequestPart) throws {
    let channel = EmbeddedChannel(handler: HTTPRequestEncoder())
    try RequestHeadCoalescer.add(to: channel)
    let head = HTTPRequestHead(version: .http1_1, method: .PUT, uri: "/api")
    channel.writeAndFlush(HTTPClientRequestPart.head(head), promise: nil)
    #expect(try channel.readOutbound(as: ByteBuffer.self) == nil)

    channel.writeAndFlush(next, promise: nil)
    let sent = try #require(try channel.readOutbound(as: ByteBuffer.self))
    #expect(String(buffer: sent).hasPrefix("PUT /api HTTP/1.1\r\n"))
  }
}
