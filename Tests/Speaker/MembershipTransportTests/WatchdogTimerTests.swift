import NIOCore
import NIOPosix
import Testing

@testable import MembershipTransport

@Suite(.timeLimit(.minutes(1))) struct WatchdogTimerTests {
  @Test func `The timer expires at its latest deadline each time that it is started`() async throws
  {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let (expirations, continuation) = AsyncStream.makeStream(of: ContinuousClock.Instant.self)
    let timer = try await WatchdogTimer(on: loop) { continuation.yield(.now) }
    defer { timer.channel.close(promise: nil) }
    var iterator = expirations.makeAsyncIterator()
    for (first, latest) in [(0, 50), (3_600_000, 0), (3_600_000, -1)] {
      let start = ContinuousClock.now
      loop.execute {
        timer.start(after: .milliseconds(first))
        timer.start(after: .milliseconds(latest))
      }
      let expiration = try #require(await iterator.next())
      #expect(expiration - start >= .milliseconds(latest))
    }
  }

  @Test func `A handler can postpone a timer that has just expired`() async throws {
    final class Heartbeat: ChannelInboundHandler, Sendable {
      typealias InboundIn = ByteBuffer
      let timer: WatchdogTimer

      init(timer: WatchdogTimer) { self.timer = timer }

      func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        timer.start(after: .milliseconds(50))
      }
    }
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let (expirations, continuation) = AsyncStream.makeStream(of: ContinuousClock.Instant.self)
    let timer = try await WatchdogTimer(on: loop) { continuation.yield(.now) }
    defer { timer.channel.close(promise: nil) }
    let source = try await WatchdogTimer(on: loop) {}
    defer { source.channel.close(promise: nil) }
    try await source.channel.pipeline.addHandler(Heartbeat(timer: timer), position: .first).get()
    let start = ContinuousClock.now
    loop.execute {
      source.start(after: .zero)
      timer.start(after: .zero)
      // Let both expire before the event loop looks for events.
      loop.execute { while .now < start + .milliseconds(10) {} }
    }
    #expect(await expirations.contains { $0 - start >= .milliseconds(50) })
  }
}
