import Membership
import NIOCore
import NIOPosix
import Testing
import LinuxNetwork

@testable import MembershipTransport

/// Tests kernel probes against the local kernel, without an event loop.
@Suite(.timeLimit(.minutes(1))) struct KernelProbeTests {
  private let addressBlock = LoopbackBlock()

  /// Probes host 1 and returns the outcome, which is `pending` if the kernel does not respond.
  private func runProbe() throws -> KernelProbe.Outcome {
    let probe = try #require(try addressBlock.memberAddress(1).socketAddress).withSockAddr(
      KernelProbe.init)
    let end = ContinuousClock.now + .seconds(20)
    while probe.outcome == .pending, .now < end {}
    return probe.outcome
  }

  @Test func `A node without a speaker refuses the probe`() throws {
    #expect(try runProbe() == .refused)
  }

  @Test func `The node of a stalled speaker accepts more probes than its listen backlog holds`()
    async throws
  {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let configuration = MembershipConfiguration(
      name: "frozen", bindAddress: try addressBlock.host(1))
    let streams = try await MembershipSockets.listen(configuration, on: loop) {
      $0.eventLoop.makeSucceededVoidFuture()
    }
    defer { streams.close(promise: nil) }
    // Stop accepting connections.
    try await streams.setOption(.autoRead, value: false).get()
    for _ in 0..<5000 { try #require(try runProbe() == .accepted) }
  }
}
