import Testing

@testable import BGPMessages

/// Tests the handling of errors in UPDATE messages (RFC 7606).
struct UpdateErrorTests {
  typealias AttributeError = ReceivedUpdate.AttributeError

  /// Returns an UPDATE for one prefix. Each given attribute replaces the valid attribute of that type, or is added.
  private static func update(
    _ attributes: [String], external: Bool = true, nlri: String = "20 cb007101"
  ) -> [UInt8] {
    var all = [
      1: "40010100", 2: external ? "400206 0201 0000fc00" : "400200", 3: "400304 0a62000e",
    ]
    if !external { all[5] = "400504 00000064" }
    var extra: [String] = []
    for attribute in attributes {
      let type = Int(hex(attribute)[1])
      if all[type] != nil { all[type] = attribute } else { extra.append(attribute) }
    }
    let encoded = hex((all.sorted { $0.key < $1.key }.map(\.value) + extra).joined())
    return message(
      2, [0, 0, UInt8(encoded.count >> 8), UInt8(encoded.count & 0xff)] + encoded + hex(nlri))
  }

  struct Row: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var attribute: String
    var handling: ErrorHandling
    var isExternal = true

    init(_ name: String, _ attribute: String, _ handling: ErrorHandling, isExternal: Bool = true) {
      testDescription = "\(name): \(attribute)"
      self.attribute = attribute
      self.handling = handling
      self.isExternal = isExternal
    }
  }

  @Test(arguments: [
    // §7.1 onward: invalid lengths, values and flags
    Row("ORIGIN", "40010103", .treatAsWithdraw), Row("ORIGIN", "4001020000", .treatAsWithdraw),
    Row("ORIGIN", "400100", .treatAsWithdraw), Row("ORIGIN flags", "c0010100", .treatAsWithdraw),
    Row("AS_PATH segment type", "400206 0901 0000fc00", .treatAsWithdraw),
    Row("AS_PATH segment overrun", "400206 0202 0000fc00", .treatAsWithdraw),
    Row("AS_PATH segment underrun", "400207 0201 0000fc00 02", .treatAsWithdraw),
    Row("AS_PATH empty segment", "400202 0200", .treatAsWithdraw),
    Row("AS_PATH with AS 0", "400206 0201 00000000", .treatAsWithdraw),
    Row("AS_PATH flags", "800206 0201 0000fc00", .treatAsWithdraw),
    Row("NEXT_HOP length", "400305 0a62000e00", .treatAsWithdraw),
    Row("NEXT_HOP 224.0.0.1", "400304 e0000001", .treatAsWithdraw),
    Row("NEXT_HOP 0.0.0.0", "400304 00000000", .treatAsWithdraw),
    Row("MULTI_EXIT_DISC length", "800403 000001", .treatAsWithdraw),
    Row("LOCAL_PREF length", "400503 000064", .treatAsWithdraw, isExternal: false),
    Row("LOCAL_PREF from another AS", "400504 00000064", .attributeDiscard),
    Row("ATOMIC_AGGREGATE length", "400601 00", .attributeDiscard),
    Row("AGGREGATOR length", "c00706 fc00 0a62000e", .attributeDiscard),
    Row("AGGREGATOR with AS 0", "c00708 00000000 0a62000e", .attributeDiscard),
    Row("COMMUNITIES length", "c00803 fde900", .treatAsWithdraw),
    Row("empty COMMUNITIES", "c00800", .treatAsWithdraw),
    Row("ORIGINATOR_ID length", "800903 0a6200", .treatAsWithdraw, isExternal: false),
    Row("ORIGINATOR_ID from another AS", "800904 0a62000e", .attributeDiscard),
    Row("CLUSTER_LIST length", "800a05 0a62000e00", .treatAsWithdraw, isExternal: false),
    Row("CLUSTER_LIST from another AS", "800a04 0a62000e", .attributeDiscard),
    Row("extended communities length", "c01007 0004fc00487424", .treatAsWithdraw),
    Row("empty extended communities", "c01000", .treatAsWithdraw),
    Row("AS4_PATH segment", "c01106 0902 0000fc00", .attributeDiscard),
    Row("AS4_AGGREGATOR length", "c01206 fc00 0a62000e", .attributeDiscard),
    Row("large communities length", "c0200b 0000fc00 00000001 000000", .treatAsWithdraw),
    Row("empty large communities", "c02000", .treatAsWithdraw),
    // §3 c: wrong Optional or Transitive flags
    Row("COMMUNITIES flags", "400804 fde90064", .treatAsWithdraw),
    Row("ATOMIC_AGGREGATE flags", "c00600", .treatAsWithdraw),
  ])
  func `A malformed attribute is handled as RFC 7606 specifies`(row: Row) throws {
    let format = MessageFormat(isInternal: !row.isExternal)
    let bytes = Self.update([row.attribute], external: row.isExternal)
    guard case .update(let update)? = try decode(bytes, format) else {
      Issue.record("no UPDATE")
      return
    }
    #expect(update.errors == [AttributeError(type: hex(row.attribute)[1], handling: row.handling)])
    #expect(update.isTreatedAsWithdraw == (row.handling == .treatAsWithdraw))
    #expect(update.message.announced.count == 1)
  }

  @Test(
    arguments: [
      ("", "20 cb007101", []),
      // Unknown optional attributes, both transitive and non-transitive
      ("c0c8020000 80c9020000", "20 cb007101", []),
      // §3 g: the first occurrence is kept
      ("40010100", "20 cb007101", [AttributeError(type: 1, handling: .attributeDiscard)]),
      // §4: the list ends inside an attribute
      ("c0", "20 cb007101", [AttributeError(type: 0, handling: .treatAsWithdraw)]),
      ("c00804 fde9", "20 cb007101", [AttributeError(type: 0, handling: .treatAsWithdraw)]),
      ("d008 00", "20 cb007101", [AttributeError(type: 0, handling: .treatAsWithdraw)]),
    ] as [(String, String, [AttributeError])])
  func `Unknown, duplicate and truncated attributes do not reset the session`(
    extra: String, nlri: String, errors: [AttributeError]
  ) throws {
    let list = hex("40010100 400206 0201 0000fc00 400304 0a62000e" + extra)
    let bytes = message(2, [0, 0, 0, UInt8(list.count)] + list + hex(nlri))
    guard case .update(let update)? = try decode(bytes) else {
      Issue.record("no UPDATE")
      return
    }
    #expect(update.errors == errors)
  }

  @Test(
    arguments: [
      ("400206 0201 0000fc00 400304 0a62000e", 1, true), ("40010100 400304 0a62000e", 2, true),
      ("40010100 400206 0201 0000fc00", 3, true),
      ("40010100 400200 400304 0a62000e", 5, false),
    ] as [(String, UInt8, Bool)])
  func `A missing mandatory attribute withdraws the route (RFC 7606 section 3 d)`(
    attributes: String, missing: UInt8, external: Bool
  ) throws {
    let list = hex(attributes)
    let bytes = message(2, [0, 0, 0, UInt8(list.count)] + list + hex("20 cb007101"))
    let format = MessageFormat(isInternal: !external)
    guard case .update(let update)? = try decode(bytes, format) else {
      Issue.record("no UPDATE")
      return
    }
    #expect(update.errors == [AttributeError(type: missing, handling: .treatAsWithdraw)])
  }

  @Test(
    arguments: [
      // §3 b: lengths that run past the end of the message
      ("0001 0000", .malformedAttributeList), ("0000 0001", .malformedAttributeList),
      ("0005 0000", .malformedAttributeList),
      // §5.3: malformed prefixes
      ("0000 0000 21 cb00710100", .invalidNetworkField),
      ("0000 0000 20 cb0071", .invalidNetworkField),
      ("0002 2101 0000", .invalidNetworkField),
      // RFC 4271 §6.3: an unrecognized well-known attribute
      ("0000 0004 40630100", .unrecognizedWellKnownAttribute(hex("40630100"))),
      // §3 g
      ("0000 000c 800f03 000201 800f03 000201", .malformedAttributeList),
      // §5.2: an error in a message that announces no routes
      ("0000 0004 40010103", .malformedAttributeList),
      // §7.11, §7.12: invalid next hop lengths, invalid prefixes and missing fields
      (
        "0000 000f 800e0c 0002 01 07 00000000000000 00",
        .optionalAttributeError(hex("800e0c 0002 01 07 00000000000000 00"))
      ),
      (
        "0000 000c 800e09 0002 01 04 0a62000e 00",
        .optionalAttributeError(hex("800e09 0002 01 04 0a62000e 00"))
      ),
      ("0000 0005 800e02 0002", .optionalAttributeError(hex("800e02 0002"))),
      ("0000 0007 800f04 000201 81", .optionalAttributeError(hex("800f04 000201 81"))),
      ("0000 0005 800f02 0002", .optionalAttributeError(hex("800f02 0002"))),
    ] as [(String, NotificationMessage)])
  func `Errors that make an UPDATE unparsable reset the session`(
    body: String, notification: NotificationMessage
  ) {
    #expect(throws: notification) { try decode(message(2, hex(body))) }
  }

  @Test func `Routes of unsupported families are skipped`() throws {
    // VPNv4 and EVPN routes
    let list = hex("800e06 0001 80 00 00 00 800f04 0019 46 ff")
    guard case .update(let update)? = try decode(message(2, [0, 0, 0, UInt8(list.count)] + list))
    else {
      Issue.record("no UPDATE")
      return
    }
    #expect(update.errors.isEmpty && update.message.reachable == nil)
    #expect(update.message.unreachable == nil)
  }

  @Test func `The most severe of several errors determines the handling`() throws {
    let bytes = Self.update(["400601 00", "c00803 fde900"])
    guard case .update(let update)? = try decode(bytes) else {
      Issue.record("no UPDATE")
      return
    }
    #expect(update.errors.map(\.handling).max() == .treatAsWithdraw)
    #expect(update.isTreatedAsWithdraw)
  }
}
