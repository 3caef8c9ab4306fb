import Testing

@testable import BGPMessages

struct RecordedMessagesTests {
  @Test func `There are recordings of all message types`() {
    #expect(RecordedMessage.all.count == 100)
    #expect(Set(RecordedMessage.all.map(\.type)) == [1, 2, 3, 5])
  }

  /// Returns the expected error for a message from a scripted speaker that deliberately violated the protocol.
  private static func expectedError(_ message: RecordedMessage) -> NotificationMessage? {
    guard message.type == 1 else { return nil }
    if message.bytes[19] != 4 { return .unsupportedVersion }
    return message.bytes[22...23].elementsEqual([0, 1]) ? .unacceptableHoldTime : nil
  }

  @Test(arguments: RecordedMessage.all)
  func `Messages recorded from real speakers decode and round-trip`(
    recorded: RecordedMessage
  ) throws {
    if let expectedError = Self.expectedError(recorded) {
      #expect(throws: expectedError) { try decode(recorded.bytes, recorded.format) }
      return
    }
    let message = try #require(try decode(recorded.bytes, recorded.format))
    var bytes = message.encoded() ?? []
    if message != .update { #expect(try decode(bytes, recorded.format) == message) }
    // Upstream's UPDATEs are byte-identical to ours. Other implementations encode capabilities and lengths differently;
    // for example, FRR uses an extended length for AS_PATH.
    let hasLongLength = recorded.bytes.dropFirst(27).starts(with: [0x50, 2])
    if recorded.type != 1, recorded.recording.hasPrefix("bgp-native"), !hasLongLength {
      try decodeUpdate(recorded.bytes, recorded.format)?.encode(recorded.format, into: &bytes)
      #expect(bytes == recorded.bytes)
    }
  }

  @Test(arguments: RecordedMessage.all)
  func `An incomplete message is not decoded until the rest arrives`(recorded: RecordedMessage)
    throws
  {
    for length in 0..<recorded.bytes.count {
      #expect(try decode(Array(recorded.bytes.prefix(length)), recorded.format) == nil)
    }
  }

  @Test(arguments: RecordedMessage.all)
  func `A truncated body never traps`(recorded: RecordedMessage) {
    let body = recorded.bytes.dropFirst(19)
    for length in 0..<body.count {
      _ = try? decode(message(recorded.type, Array(body.prefix(length))), recorded.format)
    }
  }
}
