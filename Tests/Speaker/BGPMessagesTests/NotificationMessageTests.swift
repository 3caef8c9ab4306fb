import Testing

@testable import BGPMessages

struct NotificationMessageTests {
  @Test(arguments: [
    ("04 00", "Hold Timer Expired (4/0)"),
    ("02 02", "OPEN Message Error: Bad Peer AS (2/2)"),
    ("06 01 0001 01 0000000a", "Cease: Maximum Number of Prefixes Reached (6/1)"),
    ("06 02 05 68656c6c6f", "Cease: Administrative Shutdown (6/2): \"hello\""),
    ("06 04 05 68656c6c6f", "Cease: Administrative Reset (6/4): \"hello\""),
    ("06 09 06 02 05 68656c6c6f", "Cease: Hard Reset (6/9): \"hello\""),
    ("06 0a", "Cease: BFD Down (6/10)"),
    // GoBGP sends this in response to a route of a family that was not negotiated.
    ("00 00", "unknown error (0/0)"),
    ("06 63", "Cease (6/99)"),
    // Shutdown communications that have the wrong length, use a subcode that allows none, or contain a terminal escape
    // sequence.
    ("06 02 06 68656c6c6f", "Cease: Administrative Shutdown (6/2)"),
    ("06 03 05 68656c6c6f", "Cease: Peer De-configured (6/3)"),
    ("06 02 04 1b5b326a", "Cease: Administrative Shutdown (6/2): \"?[2j\""),
    ("06 02 02 ff41", "Cease: Administrative Shutdown (6/2): \"\u{fffd}A\""),
    ("06 09 06 09 06 09 06 02 01 41", "Cease: Hard Reset (6/9)"),
  ])
  func `NOTIFICATIONs have readable descriptions`(body: String, text: String) throws {
    let bytes = message(3, hex(body))
    let decoded = try #require(try decode(bytes))
    guard case .notification(let notification) = decoded else {
      Issue.record("no NOTIFICATION")
      return
    }
    #expect(notification.description == text)
    #expect(decoded.encoded() == bytes)
  }

  @Test func `A Cease carries a shutdown communication only where RFC 9003 allows it`() {
    #expect(
      NotificationMessage.cease(.administrativeShutdown, text: "bye").shutdownCommunication == "bye"
    )
    #expect(NotificationMessage.cease(.administrativeReset, text: "bye").data == [3] + "bye".utf8)
    #expect(NotificationMessage.cease(.peerDeconfigured, text: "bye").data.isEmpty)
    let long = String(repeating: "a", count: 256)
    #expect(NotificationMessage.cease(.administrativeShutdown, text: long).data.isEmpty)
    #expect(
      NotificationMessage.cease(.administrativeShutdown, text: String(long.dropLast()))
        .shutdownCommunication?.count
        == 255)
  }
}
