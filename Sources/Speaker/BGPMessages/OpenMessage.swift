package import NetworkAddresses

/// An OPEN message (RFC 4271 §4.2): version, AS, hold time, identifier and optional parameters.
package struct OpenMessage: Sendable, Hashable {
  /// The two-octet My Autonomous System field. Use ``asNumber`` for the full AS number.
  package var twoOctetASNumber: UInt16
  /// The proposed hold time in seconds. It is either 0, which disables the hold timer, or at least 3.
  package var holdTime: UInt16
  /// The BGP identifier, which can be any nonzero number (RFC 6286 §2.1).
  package var identifier: IPv4Address
  package var capabilities: [Capability]

  /// Creates an OPEN message that includes the four-octet AS number capability.
  package init(
    asNumber: ASNumber, holdTime: UInt16, identifier: IPv4Address, capabilities: [Capability]
  ) {
    twoOctetASNumber = asNumber.twoOctetValue
    self.holdTime = holdTime
    self.identifier = identifier
    self.capabilities = capabilities + [.fourOctetASNumber(asNumber)]
  }

  /// The sender's AS number, taken from the four-octet capability if present (RFC 6793 §4.1).
  package var asNumber: ASNumber {
    for case .fourOctetASNumber(let number) in capabilities { return number }
    return ASNumber(UInt32(twoOctetASNumber))
  }

  private static let version: UInt8 = 4
  private static let capabilitiesParameterType: UInt8 = 2
  /// The marker for two-byte parameter lengths (RFC 9072 §2). It appears in both the Optional Parameters Length
  /// field and the first parameter type field.
  private static let extendedLengthMarker: UInt8 = 255
}

// MARK: - Decoding

extension OpenMessage {
  /// Decodes an OPEN and performs all checks that do not depend on the configuration (RFC 4271 §6.2).
  init(decoding body: ArraySlice<UInt8>) throws(NotificationMessage) {
    var reader = body
    guard let version = reader.popFirst(), let number = reader.popInteger(UInt16.self),
      let holdTime = reader.popInteger(UInt16.self),
      let identifier = reader.popInteger(UInt32.self),
      let parameterLength = reader.popFirst()
    else { throw .malformedOpen }
    guard version == Self.version else { throw .unsupportedVersion }
    twoOctetASNumber = number
    self.holdTime = holdTime
    self.identifier = IPv4Address(rawValue: identifier)
    capabilities = []
    try readParameters(reader, length: parameterLength)
    // RFC 7607 §2: AS 0 is invalid.
    guard number != 0, asNumber.rawValue != 0 else { throw .badPeerAS }
    guard identifier != 0 else { throw .badIdentifier }
    guard holdTime == 0 || holdTime >= 3 else { throw .unacceptableHoldTime }
  }

  private mutating func readParameters(
    _ bytes: ArraySlice<UInt8>, length: UInt8
  ) throws(NotificationMessage) {
    var reader = bytes
    let isExtended = length != 0 && bytes.first == Self.extendedLengthMarker
    if isExtended {
      _ = reader.popFirst()
      guard let length = reader.popInteger(UInt16.self), Int(length) == reader.count else {
        throw .malformedOpen
      }
    } else if Int(length) != reader.count {
      throw .malformedOpen
    }
    while let type = reader.popFirst() {
      guard
        let length = isExtended
          ? reader.popInteger(UInt16.self) : reader.popFirst().map(UInt16.init),
        let value = reader.popFirst(Int(length))
      else { throw .malformedOpen }
      guard type == Self.capabilitiesParameterType else { throw .unsupportedOptionalParameter }
      var values = value
      while !values.isEmpty {
        guard let capability = Capability(reading: &values) else { throw .malformedOpen }
        capabilities.append(capability)
      }
    }
  }
}

// MARK: - Encoding

extension OpenMessage {
  /// Encodes the message with all capabilities in one parameter. Capabilities that do not fit in the parameter's 253
  /// bytes are omitted.
  package func encode(into bytes: inout [UInt8]) {
    var encoded: [UInt8] = []
    for capability in capabilities {
      let length = encoded.count
      capability.encode(into: &encoded)
      if encoded.count > 253 { encoded.removeLast(encoded.count - length) }
    }
    let parameters =
      encoded.isEmpty ? [] : [Self.capabilitiesParameterType, UInt8(encoded.count)] + encoded
    MessageHeader.encode(.open, bodyLength: 10 + parameters.count, into: &bytes)
    bytes.append(Self.version)
    bytes.append(bigEndian: twoOctetASNumber)
    bytes.append(bigEndian: holdTime)
    bytes.append(bigEndian: identifier.rawValue)
    bytes.append(UInt8(parameters.count))
    bytes.append(contentsOf: parameters)
  }
}
