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

    package init(type: UInt8, handling: ErrorHandling) {
      self.type = type
      self.handling = handling
    }
  }

  /// Whether the announced routes are treated as withdrawn.
  package var isTreatedAsWithdraw: Bool { errors.contains { $0.handling == .treatAsWithdraw } }

  /// Decodes the body of an UPDATE.
  ///
  /// - Throws: The NOTIFICATION to send in response, if an error makes the message impossible to parse.
  init(decoding body: ArraySlice<UInt8>, format: MessageFormat) throws(NotificationMessage) {
    var reader = ByteReader(body)
    // RFC 4271 §6.3, RFC 7606 §3 b
    guard let withdrawnLength = reader.uint16(), let withdrawn = reader.take(Int(withdrawnLength)),
      let attributesLength = reader.uint16(), let attributes = reader.take(Int(attributesLength))
    else { throw .malformedAttributeList }
    // RFC 7606 §5.3
    guard let withdrawn = PrefixList(.ipv4, decoding: withdrawn),
      let announced = PrefixList(.ipv4, decoding: reader.takeRest())
    else { throw .invalidNetworkField }
    message.withdrawn = withdrawn
    message.announced = announced
    try read(attributes, format)
    findMissingAttributes(format)
    // RFC 7606 §5.2: the error may hide the routes themselves.
    let hasRoutes = !announced.isEmpty || message.reachable != nil
    guard hasRoutes || !isTreatedAsWithdraw else { throw .malformedAttributeList }
  }

  private mutating func note(_ type: AttributeType?, _ handling: ErrorHandling) {
    errors.append(AttributeError(type: type?.rawValue ?? 0, handling: handling))
  }

  private mutating func read(
    _ attributes: ArraySlice<UInt8>, _ format: MessageFormat
  ) throws(NotificationMessage) {
    var reader = ByteReader(attributes)
    var seen = Set<AttributeType>()
    while !reader.isAtEnd {
      let start = attributes.endIndex - reader.remaining
      guard let flags = reader.uint8(), let number = reader.uint8(),
        let length = flags & 0x10 != 0
          ? reader.uint16().map(Int.init) : reader.uint8().map(Int.init),
        let value = reader.take(length)
      else {
        // RFC 7606 §4: the attributes so far cannot be trusted.
        return note(nil, .treatAsWithdraw)
      }
      let attribute = attributes[start..<value.endIndex]
      guard let type = AttributeType(rawValue: number) else {
        guard flags & 0x80 != 0 else { throw .unrecognizedWellKnownAttribute(attribute) }
        continue
      }
      guard seen.insert(type).inserted else {
        // RFC 7606 §3 g
        guard type != .reachable, type != .unreachable else { throw .malformedAttributeList }
        note(type, .attributeDiscard)
        continue
      }
      try take(type, flags: flags, value, of: attribute, format)
    }
  }

  private mutating func take(
    _ type: AttributeType, flags: UInt8, _ value: ArraySlice<UInt8>,
    of attribute: ArraySlice<UInt8>,
    _ format: MessageFormat
  ) throws(NotificationMessage) {
    let rule = AttributeRule.rule(for: type, format)
    if rule.isInternal, !format.isInternal { return note(type, .attributeDiscard) }
    if flags & 0xc0 != rule.flags { note(type, .treatAsWithdraw) }
    var isWellFormed = rule.length.allows(value.count)
    if isWellFormed {
      switch type {
      case .reachable: isWellFormed = takeReachable(value)
      case .unreachable: isWellFormed = takeUnreachable(value)
      default: isWellFormed = message.attributes.take(type, value, format)
      }
    }
    guard !isWellFormed else { return }
    // RFC 4760 §7
    guard rule.malformed != .sessionReset else { throw .optionalAttributeError(attribute) }
    note(type, rule.malformed)
  }

  /// Decodes MP_REACH_NLRI and returns false if it is malformed. Families other than IPv4 and IPv6 unicast are skipped,
  /// because they are never negotiated.
  private mutating func takeReachable(_ value: ArraySlice<UInt8>) -> Bool {
    var reader = ByteReader(value)
    guard let family = reader.routeFamily(), let length = reader.uint8(),
      let address = reader.take(Int(length)), reader.uint8() != nil
    else { return false }
    guard let family = family.unicast else { return true }
    guard let nextHop = NextHop(decoding: address),
      let prefixes = PrefixList(family, decoding: reader.takeRest())
    else { return false }
    if case .ipv4 = nextHop, family == .ipv6 { return false }
    message.reachable = UpdateMessage.Reachable(nextHop: nextHop, prefixes: prefixes)
    return true
  }

  private mutating func takeUnreachable(_ value: ArraySlice<UInt8>) -> Bool {
    var reader = ByteReader(value)
    guard let family = reader.routeFamily() else { return false }
    guard let family = family.unicast else { return true }
    message.unreachable = PrefixList(family, decoding: reader.takeRest())
    return message.unreachable != nil
  }

  /// RFC 7606 §3 d
  private mutating func findMissingAttributes(_ format: MessageFormat) {
    let attributes = message.attributes
    guard !message.announced.isEmpty || message.reachable != nil, !isTreatedAsWithdraw else {
      return
    }
    if attributes.origin == nil { note(.origin, .treatAsWithdraw) }
    if attributes.asPath == nil { note(.asPath, .treatAsWithdraw) }
    if attributes.nextHop == nil, !message.announced.isEmpty { note(.nextHop, .treatAsWithdraw) }
    if attributes.localPref == nil, format.isInternal { note(.localPref, .treatAsWithdraw) }
  }
}
