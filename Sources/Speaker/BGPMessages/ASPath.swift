package import NetworkAddresses

/// The AS_PATH attribute (RFC 4271 §4.3). Each segment consists of a type, a count and AS numbers.
package struct ASPath: Sendable, Hashable {
  package struct Segment: Sendable, Hashable {
    package enum Kind: UInt8, Sendable, Hashable, CaseIterable {
      case set = 1
      case sequence = 2
      /// An AS_CONFED_SEQUENCE segment (RFC 5065).
      case confederationSequence = 3
      case confederationSet = 4
    }

    package var kind: Kind
    package var numbers: [ASNumber]
  }

  package var segments: [Segment]

  package init(segments: [Segment] = []) {
    self.segments = segments
  }

  /// Creates a path with one AS_SEQUENCE, or with no segments if `numbers` is empty (RFC 4271 §5.1.2).
  package init(sequence numbers: [ASNumber]) {
    segments = numbers.isEmpty ? [] : [Segment(kind: .sequence, numbers: numbers)]
  }
}

// MARK: - Codec

extension ASPath {
  /// Decodes a path. Returns nil if it is malformed (RFC 7606 §7.2) or contains AS 0 (RFC 7607 §2).
  init?(decoding value: ArraySlice<UInt8>, fourOctets: Bool) {
    segments = []
    var reader = ByteReader(value)
    while !reader.isAtEnd {
      guard let kind = reader.readUInt8().flatMap(Segment.Kind.init),
        let count = reader.readUInt8(),
        count > 0
      else { return nil }
      var numbers: [ASNumber] = []
      for _ in 0..<count {
        let number = fourOctets ? reader.readUInt32() : reader.readUInt16().map(UInt32.init)
        guard let number, number != 0 else { return nil }
        numbers.append(ASNumber(number))
      }
      segments.append(Segment(kind: kind, numbers: numbers))
    }
  }

  /// Whether the path contains an AS number that does not fit in two octets.
  var needsFourOctets: Bool {
    segments.contains { $0.numbers.contains { $0.rawValue > UInt16.max } }
  }

  func encodedLength(fourOctets: Bool) -> Int {
    segments.reduce(0) { $0 + 2 + $1.numbers.count * (fourOctets ? 4 : 2) }
  }

  /// Encodes the path. A segment can hold at most 255 numbers, and the paths that we send are far shorter.
  func encode(fourOctets: Bool, into bytes: inout [UInt8]) {
    for segment in segments {
      bytes.append(segment.kind.rawValue)
      bytes.append(UInt8(truncatingIfNeeded: segment.numbers.count))
      for number in segment.numbers {
        if fourOctets {
          bytes.append(bigEndian: number.rawValue)
        } else {
          bytes.append(bigEndian: number.twoOctetValue)
        }
      }
    }
  }
}
