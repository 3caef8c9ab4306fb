import Layer2
import NetworkAddresses

/// A host on the link that periodically sends to every address, with a kernel-like neighbor cache. Gratuitous frames
/// update existing entries, and missing entries are resolved with ARP requests.
struct SimulatedClient {
  static let macAddress = MACAddress(number: 0x0200_0000_c001) ?? .broadcast
  static let address = IPv4Address(rawValue: 0x0a62_00fe)

  private(set) var neighborCache: [IPAddress: MACAddress] = [:]

  mutating func receive(_ frame: [UInt8]) {
    guard frame.count >= EthernetHeader.length + ARPPacket.length,
      let packet = try? ARPPacket(
        decoding: frame.span.bytes.extracting(EthernetHeader.length..<frame.count))
    else { return }
    let address = IPAddress.v4(packet.senderProtocolAddress)
    guard packet.senderProtocolAddress != .unspecified else { return }
    // RFC 826: update existing entries, and add an entry for a reply to our own request.
    if neighborCache[address] != nil || packet.operation == .reply {
      neighborCache[address] = packet.senderHardwareAddress
    }
  }

  mutating func removeNeighbor(_ address: IPAddress) { neighborCache[address] = nil }

  func arpRequest(for address: IPAddress) -> [UInt8] {
    guard case .v4(let target) = address else { return [] }
    var frame: [UInt8] = []
    ARPPacket(
      operation: .request, senderHardwareAddress: Self.macAddress,
      senderProtocolAddress: Self.address, targetHardwareAddress: .zero,
      targetProtocolAddress: target
    ).encodeFrame(to: .broadcast, into: &frame)
    return frame
  }
}
