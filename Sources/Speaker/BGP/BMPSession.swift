package import BGPMessages
import NetworkAddresses

/// An Established session, as reported to a BMP station.
package struct BMPSession: Sendable, Hashable {
  package var connection: ConnectionID
  /// The per-peer header, without a timestamp.
  package var peer: BMPMessage.PerPeerHeader
  package var addresses: ConnectionAddresses
  package var sentOpen: [UInt8]
  package var receivedOpen: [UInt8]
}

extension Peer {
  /// The session as reported to a BMP station, or nil if it is not Established.
  var bmpSession: BMPSession? {
    guard let index = establishedIndex, let negotiated = connections[index].negotiatedParameters,
      let addresses = connections[index].addresses
    else { return nil }
    return BMPSession(
      connection: connections[index].id,
      peer: BMPMessage.PerPeerHeader(
        address: addresses.remote, asNumber: negotiated.peerAS,
        identifier: negotiated.peerIdentifier,
        hasFourOctetASNumbers: negotiated.format.hasFourOctetASNumbers), addresses: addresses,
      sentOpen: connections[index].sentOpen, receivedOpen: connections[index].receivedOpen)
  }

  /// Returns encoded UPDATEs for all routes advertised to the peer.
  func announcedUpdates(_ table: RouteTable) -> [UInt8] {
    guard let index = establishedIndex, let export,
      let negotiated = connections[index].negotiatedParameters
    else {
      return []
    }
    var packer = UpdatePacker(negotiated.format)
    for group in rib.announcedGroups(in: table) { _ = export.write(group, of: table, to: &packer) }
    if hasSentEndOfRIB {
      for family in negotiated.families.sorted(by: { $0.bitWidth < $1.bitWidth }) {
        packer.appendEndOfRIB(for: family)
      }
    }
    return packer.bytes
  }
}
