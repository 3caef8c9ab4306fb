import BGPSimulation
import NetworkAddresses
import BGP
import BGPMessages
import GoldenFiles
import Testing

struct SessionFailureTests {
  @Test func `Descriptions match the golden file`() throws {
    let failures: [SessionFailure] = [
      .notConnected(.refused), .notConnected(.timedOut), .notConnected(.unreachable), .rejected,
      .rejectedAfterCease(.cease(.administrativeShutdown)), .noOpen, .noResponse, .connectionLost,
      .notification(.badPeerAS), .unexpectedAS(64_513), .holdTimerExpired, .bfdDown,
    ]
    try expectGolden(failures.map { "\($0)\n" }.joined(), "session-failures.txt")
  }
}
