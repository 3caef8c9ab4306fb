import NetworkAddresses

/// The label, encryption and compression settings used to frame gossip messages.
///
/// ```
/// datagram = [label header] encrypt?( [checksum header] compress?( message | compound ) )
/// stream   = [label header, from the initiator only] then per message: encrypt?( compress?( message ) )
/// label header = 244, length (1–255), label
/// ```
struct WireFormat: Sendable {
  /// The cluster label: at most 255 bytes, or empty for none. When encryption is enabled, the label is
  /// authenticated as associated data.
  var label: [UInt8] = []
  var cipher: GossipCipher?
  /// Whether to reject unencrypted messages when a key is configured.
  var verifiesIncoming = true
  /// Whether to encrypt outgoing messages when a key is configured.
  var verifiesOutgoing = true
  var isCompressionEnabled = true

  /// The length in bytes below which compression never saves as much as its header adds. Heartbeats and acks are shorter.
  static let minimumCompressibleLength = 24

  /// The cipher for outgoing messages, or nil if they are not encrypted.
  var sendingCipher: GossipCipher? { verifiesOutgoing ? cipher : nil }

  var labelHeader: [UInt8] {
    label.isEmpty
      ? [] : [MessageType.label.rawValue, UInt8(truncatingIfNeeded: label.count)] + label
  }

  /// The maximum framing overhead of a datagram, in bytes. As in memberlist, it excludes the checksum.
  var datagramOverhead: Int {
    labelHeader.count + (sendingCipher == nil ? 0 : GossipCipher.overhead(.unpadded))
  }

  /// Checks the label at the start of a datagram or stream, and returns the length of its header in bytes.
  func validateLabelHeader(of bytes: [UInt8]) throws(WireError) -> Int {
    guard bytes.first == MessageType.label.rawValue else {
      guard label.isEmpty else { throw .labelMismatch }
      return 0
    }
    guard let length = bytes.dropFirst().first.map(Int.init), bytes.count >= 2 + length else {
      throw .truncated
    }
    guard length > 0 else { throw .malformed }
    guard bytes[2..<2 + length].elementsEqual(label) else { throw .labelMismatch }
    return 2 + length
  }

  // MARK: Datagrams

  /// Frames a single or compound message as a datagram. Request a checksum only if the receiver supports it.
  ///
  /// The datagram is empty if encryption fails. A nil `key` selects the default.
  func encodeDatagram(
    _ message: [UInt8], withChecksum: Bool, key: GossipKey.Form? = nil,
    using generator: inout some RandomNumberGenerator
  ) -> [UInt8] {
    var bytes = message
    if isCompressionEnabled, message.count >= Self.minimumCompressibleLength {
      let compressed = CompressedMessage.encode(message)
      if compressed.count < message.count { bytes = compressed }
    }
    if withChecksum {
      var header = [MessageType.checksum.rawValue]
      header.append(bigEndian: CRC32.checksum(bytes))
      bytes = header + bytes
    }
    guard let sendingCipher else { return labelHeader + bytes }
    guard let sealed = sendingCipher.seal(bytes, key: key, authenticating: label, using: &generator)
    else {
      return []
    }
    return labelHeader + sealed
  }

  /// Checks and removes the label, and decrypts the rest. The key is nil if the datagram is not encrypted.
  func open(datagram: [UInt8]) throws(WireError) -> (bytes: ArraySlice<UInt8>, key: GossipKey.Form?)
  {
    let bytes = datagram.dropFirst(try validateLabelHeader(of: datagram))
    guard let cipher else { return (bytes, nil) }
    do throws(WireError) {
      let (plaintext, key) = try cipher.open(bytes, authenticating: label)
      return (plaintext[...], key)
    } catch {
      guard verifiesIncoming else { return (bytes, nil) }
      throw error
    }
  }

  /// Returns the messages of a datagram in order, and an error for each invalid message. Throws if the label or
  /// checksum is wrong, or if decryption fails.
  func decodeDatagram(_ datagram: [UInt8]) throws(WireError) -> DatagramMessages {
    let opened = try open(datagram: datagram)
    var bytes = opened.bytes
    if bytes.first == MessageType.checksum.rawValue, bytes.count >= 5 {
      let checksum = UInt32(bigEndianBytes: bytes.dropFirst().prefix(4))
      bytes = bytes.dropFirst(5)
      guard checksum == CRC32.checksum(bytes) else { throw .checksumMismatch }
    }
    var messages = DatagramMessages(key: opened.key)
    messages.add(bytes, depth: 0)
    return messages
  }

  // MARK: Streams

  /// Wraps one message for a stream. The connecting side first sends ``labelHeader``. Both sides authenticate the
  /// label. A nil `key` selects the default.
  func encodeStreamMessage(
    _ message: [UInt8], key: GossipKey.Form? = nil,
    using generator: inout some RandomNumberGenerator
  ) -> [UInt8] {
    let bytes = isCompressionEnabled ? CompressedMessage.encode(message) : message
    guard let sendingCipher else { return bytes }
    let length = bytes.count + GossipCipher.overhead(.unpadded)
    let header = Self.encryptedHeader(length: length)
    guard
      let sealed = sendingCipher.seal(
        bytes, key: key, authenticating: header + label, using: &generator)
    else { return [] }
    return header + sealed
  }

  static func encryptedHeader(length: Int) -> [UInt8] {
    var header = [MessageType.encrypted.rawValue]
    header.append(bigEndian: UInt32(truncatingIfNeeded: length))
    return header
  }
}

/// The messages decoded from one datagram, and an error for each invalid part.
struct DatagramMessages {
  /// The key that decrypted the datagram, if any.
  let key: GossipKey.Form?
  private(set) var messages: [Message] = []
  private(set) var errors: [WireError] = []
  private var decompressionBudget = Limits.maximumDecompressedDatagramSize

  fileprivate init(key: GossipKey.Form?) { self.key = key }

  fileprivate mutating func add(_ bytes: ArraySlice<UInt8>, depth: Int) {
    do throws(WireError) {
      try unwrap(bytes, depth: depth)
    } catch {
      errors.append(error)
    }
  }

  private mutating func unwrap(_ bytes: ArraySlice<UInt8>, depth: Int) throws(WireError) {
    guard depth <= Limits.maximumNestingDepth else { throw .nestedTooDeep }
    guard let first = bytes.first else { throw .truncated }
    guard let type = MessageType(rawValue: first) else { throw .unexpectedType(first) }
    let body = bytes.dropFirst()
    switch type {
    case .compound:
      for part in try CompoundMessage.decode(body) { add(part, depth: depth + 1) }
    case .compressed:
      let expanded = try CompressedMessage.decode(body.span.bytes, limit: decompressionBudget)
      decompressionBudget -= expanded.count
      add(expanded[...], depth: depth + 1)
    case .ping, .indirectPing, .ack, .suspect, .alive, .dead, .pushPull, .user, .encrypted, .nack,
      .checksum, .error, .label:
      messages.append(try Message(type: type, body.span.bytes))
    }
  }
}
