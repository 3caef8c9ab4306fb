package import BGPMessages
import NetworkAddresses

/// An Established session, as reported to a BMP station.
package struct MonitoredSession: Sendable, Hashable {
  package var connection: ConnectionID
  /// The per-peer header, without a timestamp.
  package var peer: MonitoringMessage.Peer
  package var addresses: ConnectionAddresses
  package var sentOpen: [UInt8]
  package var receivedOpen: [UInt8]
}

extension Peer {
  /// The session as reported to a BMP station, or nil if it is not Established.
  var monitoredSession: MonitoredSession? {
    guard let index = established, let agreement = connections[index].agreement,
      let addresses = connections[index].addresses
    else { return nil }
    return MonitoredSession(
      connection: connections[index].id,
      peer: MonitoringMessage.Peer(
        address: addresses.remote, asNumber: agreement.peerAS,
        identifier: agreement.peerIdentifier,
        hasFourOctetASNumbers: agreement.format.hasFourOctetASNumbers), addresses: addresses,
      sentOpen: connections[index].sentOpen, receivedOpen: connections[index].receivedOpen)
  }

  /// Returns encoded UPDATEs for all routes advertised to the peer.
  func announcedUpdates(_ table: RouteTable) -> [UInt8] {
    guard let index = established, let export, let agreement = connections[index].agreement else {
      return []
    }
    var packer = UpdatePacker(agreement.format)
    for group in rib.announced(in: table) { _ = export.write(group, of: table, to: &packer) }
    if hasSentEndOfRIB {
      for family in agreement.families.sorted(by: { $0.bitWidth < $1.bitWidth }) {
        packer.endOfRIB(family)
      }
    }
    return packer.bytes
  }
}
