import CLinuxNetwork

/// Writes a sequence of nfnetlink messages. Integers in attributes are big-endian, whereas netlink headers and
/// other netlink families use host byte order.
struct NetfilterWriter: Sendable {
  /// NFPROTO_INET, the family of tables that handle both IPv4 and IPv6.
  static let inetFamily: UInt8 = 1

  private(set) var bytes: [UInt8] = []
  private var lastMessageOffset = 0

  /// Writes a struct nlmsghdr, a struct nfgenmsg (1-byte family, 1-byte version, 2-byte resource ID), and the
  /// attributes.
  mutating func writeMessage(
    type: UInt16, flags: Int32, sequence: UInt32, family: UInt8 = inetFamily, resource: UInt16 = 0,
    _ attributes: (inout Self) -> Void = { _ in }
  ) {
    lastMessageOffset = bytes.count
    bytes += NetlinkHeader.encodeRequest(
      type: Int(type), flags: flags, sequence: sequence, payload: [family, 0])
    bytes.append(hostOrder: resource.bigEndian)
    attributes(&self)
    overwrite(UInt32(truncatingIfNeeded: bytes.count - lastMessageOffset), at: lastMessageOffset)
  }

  /// Writes an nftables message.
  mutating func writeMessage(
    _ type: nf_tables_msg_types, flags: Int32 = 0, sequence: UInt32, family: UInt8 = inetFamily,
    _ attributes: (inout Self) -> Void = { _ in }
  ) {
    let type = UInt16(NFNL_SUBSYS_NFTABLES) << 8 | UInt16(truncatingIfNeeded: type.rawValue)
    writeMessage(type: type, flags: flags, sequence: sequence, family: family, attributes)
  }

  /// Writes a conntrack message.
  mutating func writeMessage(
    _ type: cntl_msg_types, flags: Int32, sequence: UInt32, family: UInt8,
    _ attributes: (inout Self) -> Void
  ) {
    let type = UInt16(NFNL_SUBSYS_CTNETLINK) << 8 | UInt16(truncatingIfNeeded: type.rawValue)
    writeMessage(type: type, flags: flags, sequence: sequence, family: family, attributes)
  }

  /// Requests an acknowledgment for the last message.
  mutating func requestAcknowledgment() {
    guard bytes.count > lastMessageOffset + 6 else { return }
    // The flags are in host byte order; NLM_F_ACK is in the lower byte.
    let index = lastMessageOffset + (UInt16(1).littleEndian == 1 ? 6 : 7)
    bytes[index] |= UInt8(truncatingIfNeeded: NLM_F_ACK)
  }

  /// Writes an attribute: a 2-byte length that includes the header, a 2-byte type, and the value padded to 4 bytes.
  mutating func writeAttribute(
    _ type: some RawRepresentable<UInt32>, _ value: some Collection<UInt8>
  ) {
    bytes.append(hostOrder: UInt16(truncatingIfNeeded: 4 + value.count))
    bytes.append(hostOrder: UInt16(truncatingIfNeeded: type.rawValue))
    bytes += value
    bytes += repeatElement(0, count: -value.count & 3)
  }

  /// Writes a NUL-terminated string attribute.
  mutating func writeString(_ type: some RawRepresentable<UInt32>, _ text: String) {
    writeAttribute(type, Array(text.utf8) + [0])
  }

  mutating func writeInteger(
    _ type: some RawRepresentable<UInt32>, _ number: some FixedWidthInteger & Sendable
  ) {
    writeAttribute(type, withUnsafeBytes(of: number.bigEndian) { Array($0) })
  }

  /// Writes an attribute that contains other attributes.
  mutating func writeNested(_ type: some RawRepresentable<UInt32>, _ body: (inout Self) -> Void) {
    let start = bytes.count
    bytes.append(hostOrder: UInt16(0))
    bytes.append(hostOrder: UInt16(truncatingIfNeeded: type.rawValue) | UInt16(NLA_F_NESTED))
    body(&self)
    overwrite(UInt16(truncatingIfNeeded: bytes.count - start), at: start)
  }

  /// Writes a struct nft_data that contains a value.
  mutating func writeData(_ type: some RawRepresentable<UInt32>, _ value: [UInt8]) {
    writeNested(type) { $0.writeAttribute(NFTA_DATA_VALUE, value) }
  }

  private mutating func overwrite(_ value: some FixedWidthInteger, at offset: Int) {
    withUnsafeBytes(of: value) { bytes.replaceSubrange(offset..<offset + $0.count, with: $0) }
  }
}
