import LinuxNetwork
import Membership
import NetworkAddresses

/// The UDP socket of a member. An error affects only one datagram.
final class GossipSocket: Sendable {
  static let maximumDatagramSize = 64 << 10
  private static let receiveBufferSize: Int32 = 2 << 20

  private let socket: DatagramSocket

  init(on address: TransportAddress) throws(LinuxError) {
    socket = try DatagramSocket(on: address, receiveBufferSize: Self.receiveBufferSize)
  }

  var descriptor: Int32 { socket.descriptor }

  /// Returns the next datagram, or nil if none can be read.
  func receive(using buffer: inout [UInt8]) -> (bytes: [UInt8], sender: MemberAddress)? {
    guard let (bytes, source) = try? socket.receive(using: &buffer),
      let sender = MemberAddress(bytes: source.address.bytes, port: source.port)
    else { return nil }
    return (bytes, sender)
  }

  /// Sends a datagram without queuing it.
  func send(_ bytes: [UInt8], to address: MemberAddress) throws(LinuxError) {
    guard let host = IPAddress(bytes: address.unmappedBytes) else { return }
    try socket.send(bytes, to: TransportAddress(host, port: address.port))
  }
}
