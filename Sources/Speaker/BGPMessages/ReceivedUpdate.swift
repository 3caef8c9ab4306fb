import NetworkAddresses

/// A received UPDATE, together with the errors found in it (RFC 7606).
package struct ReceivedUpdate: Sendable, Hashable {
  package private(set) var message = UpdateMessage()
  package private(set) var errors: [AttributeError] = []

  /// A malformed attribute and how the error is handled.
  package struct AttributeError: Sendable, Hashable {
    /// The attribute type code, or 0 if the attribute list itself is malformed.
    package var type: UInt8
    package var handling: ErrorHandling
  }

  /// Whether the announced routes are treated as withdrawn.
  package var isTreatedAsWithdraw: Bool { errors.contains { $0.handling == .treatAsWithdraw } }

  /// Decodes the body of an UPDATE.
  ///
  /// - Throws: The NOTIFICATION to send in response, if an error makes the message impossible to parse.
  init(decoding body: ArraySlice<UInt8>, format: MessageFormat) throws(NotificationMessage) {
    var reader = ByteReader(body)
    // A length that runs past the end of the message resets the session (RFC 4271 §6.3, RFC 7606 §3 b).
    guard let withdrawnLength = reader.readUInt16(),
      let withdrawn = reader.readBytes(count: Int(withdrawnLength)),
      let attributesLength = reader.readUInt16(),
      let attributes = reader.readBytes(count: Int(attributesLength))
    else { throw .malformedAttributeList }
    // A malformed prefix list resets the session (RFC 7606 §5.3).
    guard let withdrawn = PrefixList(.ipv4, decoding: withdrawn),
      let announced = PrefixList(.ipv4, decoding: reader.readRemainingBytes())
    else { throw .invalidNetworkField }
    message.withdrawn = withdrawn
    message.announced = announced
    try decodeAttributes(attributes, format)
    checkMandatoryAttributes(format)
    // RFC 7606 §5.2: if an UPDATE has a treat-as-withdraw error but announces no routes, the error may have
    // prevented the routes from being parsed. Reset the session in that case.
    let hasRoutes = !announced.isEmpty || message.reachable != nil
    guard hasRoutes || !isTreatedAsWithdraw else { throw .malformedAttributeList }
  }

  private mutating func recordError(_ type: AttributeType?, _ handling: ErrorHandling) {
    errors.append(AttributeError(type: type?.rawValue ?? 0, handling: handling))
  }

  private mutating func decodeAttributes(
    _ attributes: ArraySlice<UInt8>, _ format: MessageFormat
  ) throws(NotificationMessage) {
    var reader = ByteReader(attributes)
    var seen = Set<AttributeType>()
    while !reader.isAtEnd {
      let start = attributes.endIndex - reader.remainingCount
      guard let flags = reader.readUInt8(), let number = reader.readUInt8(),
        let length = flags & 0x10 != 0
          ? reader.readUInt16().map(Int.init) : reader.readUInt8().map(Int.init),
        let value = reader.readBytes(count: length)
      else {
        // RFC 7606 §4: the attributes parsed so far cannot be trusted.
        return recordError(nil, .treatAsWithdraw)
      }
      let attribute = attributes[start..<value.endIndex]
      guard let type = AttributeType(rawValue: number) else {
        guard flags & 0x80 != 0 else { throw .unrecognizedWellKnownAttribute(attribute) }
        continue
      }
      guard seen.insert(type).inserted else {
        // A duplicate multiprotocol attribute resets the session. Other duplicates are discarded (RFC 7606 §3 g).
        guard type != .mpReachNLRI, type != .mpUnreachNLRI else { throw .malformedAttributeList }
        recordError(type, .attributeDiscard)
        continue
      }
      try decodeAttribute(type, flags: flags, value: value, rawAttribute: attribute, format: format)
    }
  }

  private mutating func decodeAttribute(
    _ type: AttributeType, flags: UInt8, value: ArraySlice<UInt8>,
    rawAttribute attribute: ArraySlice<UInt8>,
    format: MessageFormat
  ) throws(NotificationMessage) {
    let rule = AttributeRule.rule(for: type, format)
    if rule.isInternalOnly, !format.isInternal { return recordError(type, .attributeDiscard) }
    if flags & 0xc0 != rule.flags { recordError(type, .treatAsWithdraw) }
    var isWellFormed = rule.length.allows(value.count)
    if isWellFormed {
      switch type {
      case .mpReachNLRI: isWellFormed = decodeMPReachNLRI(value)
      case .mpUnreachNLRI: isWellFormed = decodeMPUnreachNLRI(value)
      default: isWellFormed = message.attributes.decodeAttribute(type, value, format)
      }
    }
    guard !isWellFormed else { return }
    // A malformed multiprotocol attribute resets the session (RFC 4760 §7).
    guard rule.errorHandling != .sessionReset else { throw .optionalAttributeError(attribute) }
    recordError(type, rule.errorHandling)
  }

  /// Decodes MP_REACH_NLRI and returns false if it is malformed. Families other than IPv4 and IPv6 unicast are skipped,
  /// because they are never negotiated.
  private mutating func decodeMPReachNLRI(_ value: ArraySlice<UInt8>) -> Bool {
    var reader = ByteReader(value)
    guard let family = reader.readRouteFamily(), let length = reader.readUInt8(),
      let address = reader.readBytes(count: Int(length)), reader.readUInt8() != nil
    else { return false }
    guard let family = family.unicastFamily else { return true }
    guard let nextHop = NextHop(decoding: address),
      let prefixes = PrefixList(family, decoding: reader.readRemainingBytes())
    else { return false }
    if case .ipv4 = nextHop, family == .ipv6 { return false }
    message.reachable = UpdateMessage.Reachable(nextHop: nextHop, prefixes: prefixes)
    return true
  }

  private mutating func decodeMPUnreachNLRI(_ value: ArraySlice<UInt8>) -> Bool {
    var reader = ByteReader(value)
    guard let family = reader.readRouteFamily() else { return false }
    guard let family = family.unicastFamily else { return true }
    message.unreachable = PrefixList(family, decoding: reader.readRemainingBytes())
    return message.unreachable != nil
  }

  /// Records an error for each mandatory attribute that is missing (RFC 7606 §3 d).
  private mutating func checkMandatoryAttributes(_ format: MessageFormat) {
    let attributes = message.attributes
    guard !message.announced.isEmpty || message.reachable != nil, !isTreatedAsWithdraw else {
      return
    }
    if attributes.origin == nil { recordError(.origin, .treatAsWithdraw) }
    if attributes.asPath == nil { recordError(.asPath, .treatAsWithdraw) }
    if attributes.nextHop == nil, !message.announced.isEmpty {
      recordError(.nextHop, .treatAsWithdraw)
    }
    if attributes.localPref == nil, format.isInternal { recordError(.localPref, .treatAsWithdraw) }
  }
}
