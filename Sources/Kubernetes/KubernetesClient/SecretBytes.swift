/// Sensitive bytes, such as a token or a private key, that must not appear in logs, errors or dumps. The value is
/// redacted in descriptions and hidden from reflection.
package struct SecretBytes: Sendable, Hashable, CustomStringConvertible,
  CustomDebugStringConvertible,
  CustomReflectable
{
  package let bytes: [UInt8]

  package init(_ bytes: [UInt8]) { self.bytes = bytes }
  package init(_ text: some StringProtocol) { bytes = Array(text.utf8) }

  /// The secret as a string. Never include it in a log or error message.
  package var text: String { String(decoding: bytes, as: UTF8.self) }

  package var description: String { "<secret>" }
  package var debugDescription: String { "<secret>" }
  package var customMirror: Mirror { Mirror(self, children: [(label: String?, value: Any)]()) }
}
