package import NetworkAddresses

/// An ARP request or neighbor solicitation that asks which host owns an address. By default, the ARP request is a
/// probe, which updates no neighbor cache (RFC 5227 §1.1).
package struct AddressProbeFrame {
  /// The complete Ethernet frame.
  package let frame: [UInt8]

  /// Builds an ARP request or neighbor solicitation for `address`.
  ///
  /// - Parameters:
  ///   - source: The source address of a solicitation. If nil, the frame is a duplicate address detection probe
  ///     (RFC 4862 §5.4.2). Upstream speakers do not reply to such probes.
  ///   - sender: The sender address of an ARP request. If nil, the frame is an ARP probe.
  ///   - host: The destination MAC address, or nil to broadcast or multicast the request.
  package init(
    _ address: IPAddress, from interface: ResponderInterface,
    solicitationSource source: IPv6Address?,
    sender: IPv4Address? = nil, to host: MACAddress? = nil
  ) {
    var frame: [UInt8] = []
    switch address {
    case .v4(let address):
      ARPPacket(
        operation: .request, senderHardwareAddress: interface.macAddress,
        senderProtocolAddress: sender ?? .unspecified, targetHardwareAddress: .zero,
        targetProtocolAddress: address
      ).encodeFrame(to: host ?? .broadcast, into: &frame)
    case .v6(let address):
      let group = address.solicitedNodeGroup
      EthernetHeader(
        destination: host ?? group.multicastMACAddress, source: interface.macAddress,
        etherType: EthernetHeader.ipv6
      ).encode(into: &frame)
      NeighborSolicitation(
        source: source ?? .unspecified, destination: group, target: address,
        sourceLinkLayerAddress: source == nil ? nil : interface.macAddress
      ).encode(into: &frame)
    }
    self.frame = frame
  }

  /// Returns the IP address that an ARP packet or neighbor advertisement claims, and the claimant's MAC address.
  package static func decodeClaim(from frame: RawSpan) -> (address: IPAddress, host: MACAddress)? {
    guard let header = EthernetHeader(decoding: frame) else { return nil }
    let payload = frame.extracting(EthernetHeader.length..<frame.byteCount)
    switch header.etherType {
    case EthernetHeader.arp:
      guard let packet = try? ARPPacket(decoding: payload) else { return nil }
      return (.v4(packet.senderProtocolAddress), packet.senderHardwareAddress)
    case EthernetHeader.ipv6:
      guard let advertisement = try? NeighborAdvertisement(decoding: payload) else { return nil }
      return (.v6(advertisement.target), advertisement.targetLinkLayerAddress ?? header.source)
    default: return nil
    }
  }
}
