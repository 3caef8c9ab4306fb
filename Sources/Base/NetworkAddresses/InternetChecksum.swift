/// The checksum used by IP, ICMPv6, TCP and UDP: the one's complement of the sum of all 16-bit words (RFC 1071).
///
/// The result is 0 if the bytes contain a correct checksum. If the checksum field is zero, the result is the value to
/// store in that field.
package enum InternetChecksum {
  package static func compute(_ bytes: RawSpan) -> UInt16 { foldAndComplement(sumOfWords(bytes)) }

  /// The checksum of a message with its pseudo-header (RFC 8200 §8.1, RFC 9293 §3.1).
  package static func compute(
    _ message: RawSpan, from source: IPAddress, to destination: IPAddress, protocolNumber: UInt8
  ) -> UInt16 {
    var total = sumOfWords(message) + UInt32(message.byteCount) + UInt32(protocolNumber)
    for address in [source.number, destination.number] {
      for shift in stride(from: 0, to: 128, by: 16) {
        total += UInt32(UInt16(truncatingIfNeeded: address >> UInt128(shift)))
      }
    }
    return foldAndComplement(total)
  }

  /// Adds up the 16-bit words. The sum fits in 32 bits because a message is at most 65,535 bytes long.
  private static func sumOfWords(_ bytes: RawSpan) -> UInt32 {
    var sum: UInt32 = 0
    for offset in 0..<bytes.byteCount {
      let byte = UInt32(bytes.unsafeLoad(fromByteOffset: offset, as: UInt8.self))
      sum += offset.isMultiple(of: 2) ? byte << 8 : byte
    }
    return sum
  }

  private static func foldAndComplement(_ sum: UInt32) -> UInt16 {
    var sum = sum
    while sum >> 16 != 0 { sum = sum & 0xffff + sum >> 16 }
    return ~UInt16(truncatingIfNeeded: sum)
  }
}
