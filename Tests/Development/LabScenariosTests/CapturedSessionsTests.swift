import NetworkAddresses
import Testing

@testable import LabScenarios
@testable import NetworkLab

@Suite struct CapturedSessionsTests {
  private let router = IPv4Address(rawValue: 0xc000_0201)
  private let node = IPv4Address(rawValue: 0xc000_020b)

  private enum SegmentKind { case open, keepalive, fin }

  private func frame(_ content: SegmentKind, port: UInt16, isFromNode: Bool = true) -> CapturedFrame
  {
    func bytes(_ address: IPv4Address) -> [UInt8] {
      (0..<4).map { UInt8(truncatingIfNeeded: address.rawValue >> (24 - 8 * $0)) }
    }
    func bytes(_ port: UInt16) -> [UInt8] { [UInt8(port >> 8), UInt8(port & 0xff)] }
    var packet: [UInt8] = Array(repeating: 0, count: 12) + [8, 0]
    packet += [0x45, 0, 0, 0, 0, 0, 0, 0, 64, 6, 0, 0]
    packet += isFromNode ? bytes(node) + bytes(router) : bytes(router) + bytes(node)
    packet += isFromNode ? bytes(port) + bytes(179) : bytes(179) + bytes(port)
    packet += Array(repeating: 0, count: 8) + [0x50, content == .fin ? 0x11 : 0x18]
    packet += Array(repeating: 0, count: 6)
    if content != .fin {
      packet += Array(repeating: 0xff, count: 16) + [0, 29, content == .open ? 1 : 4]
    }
    return CapturedFrame(time: .zero, bytes: packet)
  }

  @Test func `Consecutive sessions of a node are not reported as two speakers`() {
    let sessions = CapturedSessions(
      in: [
        frame(.keepalive, port: 40_000), frame(.fin, port: 40_000), frame(.open, port: 40_001),
        frame(.open, port: 40_001, isFromNode: false), frame(.open, port: 40_001),
        frame(.fin, port: 40_001, isFromNode: false), frame(.open, port: 40_002),
      ], with: .v4(router))
    #expect(sessions.sessionCounts == [node: 2])
    #expect(sessions.overlappingNodes.isEmpty)
  }

  @Test func `A second concurrent session is detected`() {
    let sessions = CapturedSessions(
      in: [frame(.open, port: 40_001), frame(.open, port: 40_002)], with: .v4(router))
    #expect(sessions.overlappingNodes == [node])
  }

  @Test func `Truncated frames are skipped`() {
    let complete = frame(.open, port: 40_001)
    for length in 0..<complete.bytes.count {
      let truncated = CapturedFrame(time: .zero, bytes: Array(complete.bytes.prefix(length)))
      #expect(CapturedSessions(in: [truncated], with: .v4(router)).sessionCounts.isEmpty)
    }
  }
}
