import NetworkAddresses

/// A BFD Control packet without authentication (RFC 5880 §4.1), 24 bytes:
///
///     0  version 3 bits (1), diagnostic 5 bits
///     1  state 2 bits, then Poll, Final, Control plane independent, Authentication, Demand, Multipoint
///     2  detect multiplier
///     3  length
///     4  my discriminator               12  desired min TX interval
///     8  your discriminator             16  required min RX interval
///                                       20  required min Echo RX interval
///
/// Intervals are in microseconds.
package struct ControlPacket: Hashable, Sendable {
  package var diagnostic = Diagnostic.none
  package var state: BFDSessionState
  /// The Poll bit, which asks the peer to respond with ``isFinal`` set.
  package var isPoll = false
  package var isFinal = false
  /// Whether the sender's BFD keeps running while its control plane restarts.
  package var isControlPlaneIndependent = false
  /// The Demand bit, which asks the peer to stop sending periodic packets and only respond to polls.
  package var isDemand = false
  package var detectMult: UInt8 = 3
  package var myDiscr: UInt32
  package var yourDiscr: UInt32
  package var desiredMinTxInterval: UInt32 = 1_000_000
  /// The minimum receive interval, in microseconds. A value of 0 asks the peer not to send periodic packets.
  package var requiredMinRxInterval: UInt32 = 1_000_000
  /// The minimum echo receive interval, in microseconds. A value of 0 means that the sender does not loop back echo
  /// packets.
  package var requiredMinEchoRxInterval: UInt32 = 0

  package static let length = 24
}

// MARK: - Codec

extension ControlPacket {
  private enum Flag {
    static let poll: UInt8 = 0x20
    static let final: UInt8 = 0x10
    static let controlPlaneIndependent: UInt8 = 0x08
    static let authentication: UInt8 = 0x04
    static let demand: UInt8 = 0x02
    static let multipoint: UInt8 = 0x01
  }

  /// Decodes a packet and applies the checks of RFC 5880 §6.8.6 that need no session. Trailing bytes are ignored.
  package init(decoding bytes: RawSpan) throws(DropReason) {
    guard bytes.byteCount >= Self.length else { throw .truncated }
    let head = Self.word(0, of: bytes)
    let length = Int(head & 0xff)
    guard head >> 29 == 1 else { throw .version }
    guard Self.length...bytes.byteCount ~= length else { throw .length }
    let flags = UInt8(truncatingIfNeeded: head >> 16)
    detectMult = UInt8(truncatingIfNeeded: head >> 8)
    guard detectMult != 0 else { throw .detectMult }
    guard flags & Flag.multipoint == 0 else { throw .multipoint }
    // Authentication is not supported.
    guard flags & Flag.authentication == 0 else { throw .authentication }
    diagnostic = Diagnostic(rawValue: UInt8(truncatingIfNeeded: head >> 24 & 0x1f))
    state = BFDSessionState(rawValue: flags >> 6) ?? .adminDown
    isPoll = flags & Flag.poll != 0
    isFinal = flags & Flag.final != 0
    isControlPlaneIndependent = flags & Flag.controlPlaneIndependent != 0
    isDemand = flags & Flag.demand != 0
    myDiscr = Self.word(1, of: bytes)
    yourDiscr = Self.word(2, of: bytes)
    desiredMinTxInterval = Self.word(3, of: bytes)
    requiredMinRxInterval = Self.word(4, of: bytes)
    requiredMinEchoRxInterval = Self.word(5, of: bytes)
    guard myDiscr != 0 else { throw .discriminator }
    guard yourDiscr != 0 || state == .down || state == .adminDown else { throw .discriminator }
  }

  private static func word(_ index: Int, of bytes: RawSpan) -> UInt32 {
    UInt32(bigEndian: bytes.unsafeLoadUnaligned(fromByteOffset: index * 4, as: UInt32.self))
  }

  /// Appends the 24-byte encoding of the packet to `bytes`.
  package func encode(into bytes: inout [UInt8]) {
    let flags =
      state.rawValue << 6 | (isPoll ? Flag.poll : 0) | (isFinal ? Flag.final : 0)
      | (isControlPlaneIndependent ? Flag.controlPlaneIndependent : 0)
      | (isDemand ? Flag.demand : 0)
    bytes.append(1 << 5 | diagnostic.rawValue & 0x1f)
    bytes.append(flags)
    bytes.append(detectMult)
    bytes.append(UInt8(Self.length))
    bytes.append(bigEndian: myDiscr)
    bytes.append(bigEndian: yourDiscr)
    bytes.append(bigEndian: desiredMinTxInterval)
    bytes.append(bigEndian: requiredMinRxInterval)
    bytes.append(bigEndian: requiredMinEchoRxInterval)
  }
}
