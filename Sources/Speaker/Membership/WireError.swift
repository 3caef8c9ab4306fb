/// An error in decoding bytes from the network. Every case is caused by the peer or by an attacker.
package enum WireError: Error, Hashable, Sendable {
  /// The bytes end in the middle of a value. On a stream, this only means that more bytes are needed.
  case truncated
  /// The bytes violate the wire format. They contain an unknown encoding, a value of the wrong type, a number out of
  /// range, or text that is not UTF-8.
  case malformed
  /// The type byte is not valid in this position.
  case unexpectedType(UInt8)
  /// A message exceeds the limit, before or after decompression.
  case tooLarge(limit: Int)
  /// Messages are nested beyond the depth limit. Legitimate senders never exceed this limit.
  case nestedTooDeep
  case checksumMismatch
  /// The gossip label is missing or differs from the local one.
  case labelMismatch
  /// No local key decrypts the message, or its encryption version is unknown.
  case notDecryptable
  /// The message is not encrypted, but encryption is required.
  case notEncrypted
  /// The message is encrypted, but no key is configured.
  case noKey
}

extension WireError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .truncated: "the message is truncated"
    case .malformed: "the message is malformed"
    case .unexpectedType(let type): "unexpected message type \(type)"
    case .tooLarge(let limit): "the message is longer than \(limit) bytes"
    case .nestedTooDeep: "the message is nested too deeply"
    case .checksumMismatch: "the checksum does not match"
    case .labelMismatch: "the memberlist label does not match"
    case .notDecryptable: "no installed key could decrypt the message"
    case .notEncrypted: "encryption is configured but the message is not encrypted"
    case .noKey: "the message is encrypted and encryption is not configured"
    }
  }
}
