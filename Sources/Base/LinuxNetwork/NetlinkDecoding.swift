import NetworkAddresses

/// Bounds-checked reads in host byte order, which is what netlink uses.
extension RawSpan {
  func hostUInt16(at offset: Int) -> UInt16? {
    guard offset >= 0, offset <= byteCount - 2 else { return nil }
    return unsafeLoadUnaligned(fromByteOffset: offset, as: UInt16.self)
  }

  func hostUInt32(at offset: Int) -> UInt32? {
    guard offset >= 0, offset <= byteCount - 4 else { return nil }
    return unsafeLoadUnaligned(fromByteOffset: offset, as: UInt32.self)
  }

  var byteArray: [UInt8] {
    withUnsafeBytes { Array($0) }
  }

  /// The bytes decoded as a string, stopping at the first NUL if there is one.
  var nulTerminatedString: String {
    String(decoding: byteArray.prefix { $0 != 0 }, as: UTF8.self)
  }
}

/// The header of a netlink message (struct nlmsghdr): length including the header (4 bytes), type (2), flags (2),
/// sequence number (4) and port ID (4).
struct NetlinkHeader {
  var type: UInt16
  var flags: UInt16
  /// The sequence number of the request that this message responds to.
  var sequence: UInt32
  /// The byte range of the payload.
  var payloadRange: Range<Int>

  /// Decodes the message headers in a datagram, stopping at the first message with an invalid length.
  static func decodeAll(in datagram: RawSpan) -> [NetlinkHeader] {
    var headers: [NetlinkHeader] = []
    var offset = 0
    while let length = datagram.hostUInt32(at: offset),
      let type = datagram.hostUInt16(at: offset + 4),
      let flags = datagram.hostUInt16(at: offset + 6),
      let sequence = datagram.hostUInt32(at: offset + 8),
      length >= 16, Int(length) <= datagram.byteCount - offset
    {
      headers.append(
        NetlinkHeader(
          type: type, flags: flags, sequence: sequence,
          payloadRange: offset + 16..<offset + Int(length)))
      offset += (Int(length) + 3) & ~3
    }
    return headers
  }
}

/// The attributes that follow the fixed part of a netlink payload. Each consists of a 16-bit length (which includes the
/// header), a 16-bit type, and the value padded to 4 bytes.
struct NetlinkAttributes {
  private var ranges: [(type: UInt16, value: Range<Int>)] = []

  /// Reads attributes from `offset` to the end. A malformed attribute ends the list; the kernel never sends one.
  init(_ bytes: RawSpan, from offset: Int) {
    var offset = offset
    while let length = bytes.hostUInt16(at: offset), let type = bytes.hostUInt16(at: offset + 2),
      length >= 4, Int(length) <= bytes.byteCount - offset
    {
      // The upper two bits specify how the value is encoded (NLA_F_NESTED, NLA_F_NET_BYTEORDER).
      ranges.append((type & 0x3fff, offset + 4..<offset + Int(length)))
      offset += (Int(length) + 3) & ~3
    }
  }

  /// Returns the byte ranges of all values of one type, in message order.
  func valueRanges(ofType type: Int) -> [Range<Int>] {
    ranges.filter { Int($0.type) == type }.map(\.value)
  }

  /// The byte range of an attribute's value. If a type is repeated, the last occurrence is used.
  subscript(type: Int) -> Range<Int>? {
    ranges.last { Int($0.type) == type }?.value
  }
}

extension RawSpan {
  /// Returns the byte range of the value at a path of nested attributes. The outermost attributes start at `offset`.
  func attribute(
    _ path: any RawRepresentable<UInt32>..., from offset: Int = 0
  ) -> Range<Int>? { attribute(path, from: offset) }

  /// Returns a copy of the value at a path of nested attributes.
  func value(_ path: any RawRepresentable<UInt32>..., from offset: Int = 0) -> [UInt8]? {
    attribute(path, from: offset).map { extracting($0).byteArray }
  }

  /// Returns the NUL-terminated string at a path of nested attributes.
  func string(_ path: any RawRepresentable<UInt32>..., from offset: Int = 0) -> String? {
    attribute(path, from: offset).map { extracting($0).nulTerminatedString }
  }

  /// Returns the 8-bit value at a path of nested attributes.
  func uint8(_ path: any RawRepresentable<UInt32>..., from offset: Int = 0) -> UInt8? {
    attribute(path, from: offset).flatMap { extracting($0).byte(at: 0) }
  }

  /// Returns the big-endian 32-bit value at a path of nested attributes.
  func uint32(_ path: any RawRepresentable<UInt32>..., from offset: Int = 0) -> UInt32? {
    attribute(path, from: offset).flatMap { extracting($0).hostUInt32(at: 0) }
      .map { UInt32(bigEndian: $0) }
  }

  private func attribute(_ path: [any RawRepresentable<UInt32>], from offset: Int) -> Range<Int>? {
    guard offset <= byteCount else { return nil }
    var range = offset..<byteCount
    for type in path {
      guard let next = NetlinkAttributes(extracting(range), from: 0)[Int(type.rawValue)] else {
        return nil
      }
      range = range.lowerBound + next.lowerBound..<range.lowerBound + next.upperBound
    }
    return range
  }
}
