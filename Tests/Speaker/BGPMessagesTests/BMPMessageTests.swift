import BGPMessages
import NetworkAddresses
import Testing

/// The wire format of BMP messages (RFC 7854, RFC 8671).
@Suite struct BMPMessageTests {
  private let peer = BMPMessage.PerPeerHeader(
    address: .v4(IPv4Address(rawValue: 0xc000_0201)), asNumber: 64512,
    identifier: IPv4Address(rawValue: 0x0a00_0001), time: .seconds(1) + .microseconds(2))

  private func peerHeaderBytes(flags: UInt8) -> [UInt8] {
    [0, flags] + [UInt8](repeating: 0, count: 8) + [UInt8](repeating: 0, count: 12)
      + [192, 0, 2, 1, 0, 0, 0xfc, 0, 10, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 2]
  }

  private func encode(_ message: BMPMessage) -> [UInt8] {
    var bytes: [UInt8] = []
    message.encode(into: &bytes)
    return bytes
  }

  @Test func `The Initiation message identifies the speaker`() {
    #expect(
      encode(.initiation(systemName: "n1", description: "d"))
        == [3, 0, 0, 0, 17, 4, 0, 1, 0, 1, 0x64, 0, 2, 0, 2, 0x6e, 0x31])
  }

  @Test func `Peer Up contains both OPEN messages`() {
    let message = BMPMessage.peerUp(
      peer,
      BMPMessage.PeerUpInfo(
        localAddress: .v6(IPv6Address(rawValue: 1)), localPort: 40000, remotePort: 179,
        sentOpen: [1, 2], receivedOpen: [3]))
    #expect(
      encode(message)
        == [3, 0, 0, 0, 71, 3] + peerHeaderBytes(flags: 0) + [UInt8](repeating: 0, count: 15)
        + [1, 0x9c, 0x40, 0, 179, 1, 2, 3])
  }

  @Test(arguments: [
    (BMPMessage.PeerDownReason.local(nil), [2, 0, 0] as [UInt8]),
    (.remote(nil), [4]),
    (
      .remote(NotificationMessage(code: 6, subcode: 2)),
      [3] + [UInt8](repeating: 0xff, count: 16) + [0, 21, 3, 6, 2]
    ),
  ]) func `Peer Down contains the reason`(end: BMPMessage.PeerDownReason, bytes: [UInt8]) {
    let length = UInt8(6 + 42 + bytes.count)
    #expect(
      encode(.peerDown(peer, end)) == [3, 0, 0, 0, length, 2] + peerHeaderBytes(flags: 0) + bytes)
  }

  @Test func `Each UPDATE is forwarded separately and other messages are skipped`() {
    let marker = [UInt8](repeating: 0xff, count: 16)
    let update = marker + [0, 23, 2, 0, 0, 0, 0]
    let keepalive = marker + [0, 19, 4]
    var bytes: [UInt8] = []
    BMPMessage.encodeRouteMonitoring(for: peer, messages: update + keepalive + update, into: &bytes)
    let one = [3, 0, 0, 0, 71, 0] + peerHeaderBytes(flags: 0x50) + update
    #expect(bytes == one + one)
    // A truncated message is skipped.
    bytes = []
    BMPMessage.encodeRouteMonitoring(for: peer, messages: Array(update.dropLast()), into: &bytes)
    #expect(bytes.isEmpty)
  }
}
