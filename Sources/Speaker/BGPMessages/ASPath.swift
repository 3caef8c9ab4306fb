package import NetworkAddresses

/// The AS_PATH attribute of a route that this speaker originates: one AS_SEQUENCE, or no segment if there are no AS
/// numbers (RFC 4271 §5.1.2).
package struct ASPath: Sendable, Hashable {
  private static let sequenceSegmentType: UInt8 = 2

  private let numbers: [ASNumber]

  package init(sequence numbers: [ASNumber] = []) {
    self.numbers = numbers
  }

  /// Whether the path contains an AS number that does not fit in two octets.
  var needsFourOctets: Bool { numbers.contains { $0.rawValue > UInt16.max } }

  func encodedLength(fourOctets: Bool) -> Int {
    numbers.isEmpty ? 0 : 2 + numbers.count * (fourOctets ? 4 : 2)
  }

  /// Encodes the path. A segment can hold at most 255 numbers, and the paths that we send are far shorter.
  func encode(fourOctets: Bool, into bytes: inout [UInt8]) {
    guard !numbers.isEmpty else { return }
    bytes += [Self.sequenceSegmentType, UInt8(truncatingIfNeeded: numbers.count)]
    for number in numbers {
      if fourOctets {
        bytes.append(bigEndian: number.rawValue)
      } else {
        bytes.append(bigEndian: number.twoOctetValue)
      }
    }
  }
}
