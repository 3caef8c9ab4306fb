private import FoundationEssentials

/// Encodes bytes as Base64 (RFC 4648 §4) without line breaks.
package func encodeBase64(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }

/// Decodes Base64 (RFC 4648 §4), ignoring whitespace. Returns `nil` for invalid input.
package func decodeBase64(_ text: String) -> [UInt8]? {
  let digits = text.utf8.filter { !" \t\r\n".utf8.contains($0) }
  guard let data = Data(base64Encoded: Data(digits)),
    // Foundation accepts excess padding.
    digits.count == (data.count + 2) / 3 * 4
  else { return nil }
  return [UInt8](data)
}
