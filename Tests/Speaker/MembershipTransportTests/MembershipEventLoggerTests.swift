import LinuxNetwork
import Logging
import Membership
import Synchronization
import Testing

@testable import MembershipTransport

struct MembershipEventLoggerTests {
  private final class MessageCounter: Sendable {
    private let storage = Mutex(0)

    var count: Int { storage.withLock { $0 } }

    func increment() { storage.withLock { $0 += 1 } }
  }

  private struct CountingLogHandler: LogHandler {
    let messages: MessageCounter
    var metadata: Logger.Metadata = [:]
    var logLevel = Logger.Level.debug

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
      get { metadata[key] }
      set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { messages.increment() }
  }

  @Test func `A flood of distinct messages suppresses new messages for only one interval`() throws {
    let messages = MessageCounter()
    var now = ContinuousClock.now
    var eventLogger = MembershipEventLogger(
      logger: Logger(label: "memberlist") { _ in CountingLogHandler(messages: messages) },
      currentTime: { now })
    let address = try #require(MemberAddress(bytes: [192, 0, 2, 1], port: 7946))
    for code: Int32 in 1...300 {
      eventLogger.logSendFailure(to: address, error: LinuxError("send", code: code))
    }
    #expect(messages.count == 256)
    now += MembershipEventLogger.suppressionInterval
    eventLogger.logListenerClosed()
    #expect(messages.count == 257)
  }
}
