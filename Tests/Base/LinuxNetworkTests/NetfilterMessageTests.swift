import CLinuxNetwork
import SeededRandomness
import Testing

@testable import LinuxNetwork

@Suite struct NetfilterMessageTests {
  /// A kernel response with two elements, 192.0.2.1 and 192.0.2.2.
  private var elementListMessage: [UInt8] {
    var writer = NetfilterWriter()
    writer.writeMessage(NFT_MSG_NEWSETELEM, sequence: 7) {
      $0.writeString(NFTA_SET_ELEM_LIST_TABLE, "trial")
      $0.writeNested(NFTA_SET_ELEM_LIST_ELEMENTS) {
        for last: UInt8 in [1, 2] {
          $0.writeNested(NFTA_LIST_ELEM) { $0.writeData(NFTA_SET_ELEM_KEY, [192, 0, 2, last]) }
        }
      }
    }
    return writer.bytes
  }

  @Test func `Element keys are decoded from nested attributes`() {
    #expect(
      NetfilterMessage.decode(elementListMessage.span.bytes) == [
        NetfilterMessage(sequence: 7, body: .elements([[192, 0, 2, 1], [192, 0, 2, 2]]))
      ])
  }

  /// Returns a conntrack entry for a SYN from 10.0.0.2 to port 80 of 192.0.2.1.
  private func conntrackMessage(status: UInt32 = 8, state: UInt8 = 1) -> [UInt8] {
    var writer = NetfilterWriter()
    writer.writeMessage(IPCTNL_MSG_CT_NEW, flags: 0, sequence: 1, family: 2) {
      $0.writeNested(CTA_TUPLE_ORIG) {
        $0.writeNested(CTA_TUPLE_IP) {
          $0.writeAttribute(CTA_IP_V4_SRC, [10, 0, 0, 2])
          $0.writeAttribute(CTA_IP_V4_DST, [192, 0, 2, 1])
        }
        $0.writeNested(CTA_TUPLE_PROTO) {
          $0.writeInteger(CTA_PROTO_NUM, UInt8(6))
          $0.writeInteger(CTA_PROTO_SRC_PORT, UInt16(40_000))
          $0.writeInteger(CTA_PROTO_DST_PORT, UInt16(80))
        }
      }
      $0.writeInteger(CTA_STATUS, status)
      $0.writeNested(CTA_PROTOINFO) {
        $0.writeNested(CTA_PROTOINFO_TCP) { $0.writeInteger(CTA_PROTOINFO_TCP_STATE, state) }
      }
      $0.writeInteger(CTA_ID, UInt32(7))
    }
    return writer.bytes
  }

  @Test func `A TCP connection is restartable only until its SYN is answered`() throws {
    func read(_ bytes: [UInt8]) -> RestartableConnection? {
      guard
        case .restartableConnection(let connection) = NetfilterMessage.decode(bytes.span.bytes)
          .first?
          .body
      else { return nil }
      return connection
    }
    let waiting = try #require(read(conntrackMessage()))
    #expect(waiting.destination == [192, 0, 2, 1])
    #expect(waiting.destinationPort == 80)
    #expect(waiting.identifier == [0, 0, 0, 7])
    #expect(read(conntrackMessage(status: 1 << 5)) != nil, "translated")
    #expect(read(conntrackMessage(status: 1 << 5 | 1 << 1)) == nil, "translated and answered")
    #expect(read(conntrackMessage(status: 1 << 1)) == nil, "answered")
    #expect(read(conntrackMessage(state: 3)) == nil, "open")
  }

  @Test(arguments: [0, 1]) func `Corrupted messages never trap`(kind: Int) {
    var random = SeededGenerator(seed: 28)
    let complete = kind == 0 ? elementListMessage : conntrackMessage()
    for length in 0...complete.count {
      let part = Array(complete[..<length])
      _ = NetfilterMessage.decode(part.span.bytes)
    }
    for _ in 0..<20_000 {
      var bytes = complete
      for _ in 0..<Int.random(in: 1...6, using: &random) {
        bytes[Int.random(in: 0..<bytes.count, using: &random)] = .random(
          in: 0...255, using: &random)
      }
      _ = NetfilterMessage.decode(bytes.span.bytes)
    }
  }
}
