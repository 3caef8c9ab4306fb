import Layer2
import LinuxNetwork
import NetworkAddresses
import Testing

/// A test client that sends ARP requests in bulk from one interface in the calling thread's network namespace.
final class ARPClient {
  private let socket: PacketSocket
  private let poller: Poller
  private let macAddress: MACAddress

  init(interface name: String) throws {
    let interface = try #require(try NetworkInterface.all().first { $0.name == name })
    macAddress = try #require(interface.macAddress)
    socket = try PacketSocket(
      interface: interface.index, filter: .allFrames(etherType: EthernetHeader.arp))
    poller = try Poller()
    try poller.add(socket.descriptor, token: 0)
  }

  /// Sends a request for every address, with up to `maxInFlight` requests in flight, and returns the number of replies.
  /// Gives up after five seconds without a reply.
  func sendRequests(for addresses: [IPv4Address], maxInFlight: Int) throws -> Int {
    var next = 0
    var replyCount = 0
    var tokens: [UInt64] = []
    var received = ReceivedFrames()
    var outgoing = OutgoingFrames()
    while replyCount < addresses.count {
      outgoing.removeAll()
      while next < addresses.count, next - replyCount < maxInFlight {
        ARPPacket(
          operation: .request, senderHardwareAddress: macAddress,
          senderProtocolAddress: IPv4Address(rawValue: 0x0a62_0064), targetHardwareAddress: .zero,
          targetProtocolAddress: addresses[next]
        ).encodeFrame(to: .broadcast, into: &outgoing.bytes)
        outgoing.endFrame()
        next += 1
      }
      _ = try socket.send(outgoing)
      try poller.wait(timeout: .seconds(5), into: &tokens)
      guard !tokens.isEmpty else { return replyCount }
      try socket.receive(into: &received)
      for index in 0..<received.count {
        let frame = received.frame(at: index)
        let packet = try ARPPacket(
          decoding: frame.extracting(EthernetHeader.length..<frame.byteCount))
        if packet.operation == .reply { replyCount += 1 }
      }
    }
    return replyCount
  }
}
