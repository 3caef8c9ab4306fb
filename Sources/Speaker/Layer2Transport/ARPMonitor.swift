internal import Glibc
package import Layer2
package import LinuxNetwork

/// Passively captures the ARP frames on one interface, including those that this host sends.
package final class ARPMonitor: Sendable {
  private let socket: PacketSocket

  /// Opens the socket, which requires the NET_RAW capability. Throws `ENODEV` for an unknown interface.
  package init(interface name: String) throws(LinuxError) {
    guard let index = NetworkInterface.index(of: name) else {
      throw LinuxError("listen on interface \(name)", code: ENODEV)
    }
    socket = try PacketSocket(interface: index, filter: .arpIncludingOutgoing)
  }

  /// Calls `body` each time an address moves to another host, until the task is canceled.
  package func watchMoves(_ body: (AddressMoveDetector.Move) -> Void) async throws {
    var detector = AddressMoveDetector()
    var batch = ReceivedFrames()
    while true {
      try socket.receive(into: &batch)
      for index in 0..<batch.count {
        let frame = batch.frame(at: index)
        guard frame.byteCount > EthernetHeader.length,
          let packet = try? ARPPacket(
            decoding: frame.extracting(EthernetHeader.length..<frame.byteCount)),
          let move = detector.receive(packet, now: .now)
        else { continue }
        body(move)
      }
      if !batch.isFull { try await Task.sleep(for: .milliseconds(20)) }
    }
  }
}
