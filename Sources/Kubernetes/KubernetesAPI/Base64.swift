private import FoundationEssentials

/// Encodes bytes as Base64 (RFC 4648 §4) without line breaks.
package func encodeBase64(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }

/// Decodes Base64 (RFC 4648 §4), ignoring whitespace. Returns `nil` for invalid input.
package func decodeBase64(_ text: String) -> [UInt8]? {
  let digits = text.utf8.filter { !" \t\r\n".utf8.contains($0) }
  // Validate the padding here, because Foundation accepts excess padding and trailing data after the padding.
  let padding = digits.drop { $0 != UInt8(ascii: "=") }
  guard padding.count <= 2, padding.allSatisfy({ $0 == UInt8(ascii: "=") }),
    digits.count.isMultiple(of: 4)
  else { return nil }
  return Data(base64Encoded: Data(digits)).map { [UInt8]($0) }
}
