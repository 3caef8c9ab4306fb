import NetworkAddresses

/// Reads a session password from an object or a Secret, in the same way for all backends.
///
/// Leading and trailing whitespace is removed, because a Secret created from a file ends with a newline.
extension BGPPassword {
  /// The maximum length of a TCP MD5 key on Linux, in bytes.
  private static let maximumLength = 80

  /// Trims and validates a password. Returns nil if it is missing or blank.
  ///
  /// - Throws: An error whose message never contains the password.
  init?(reading bytes: [UInt8]?, field: String) throws(FieldError) {
    guard let bytes, let first = bytes.firstIndex(where: \.isNonSpacePrintable),
      let last = bytes.lastIndex(where: \.isNonSpacePrintable)
    else { return nil }
    let trimmed = bytes[first...last]
    guard trimmed.allSatisfy({ $0.isNonSpacePrintable || $0 == UInt8(ascii: " ") }),
      let text = String(validating: trimmed, as: UTF8.self)
    else {
      throw FieldError(
        .invalidPassword, field: field,
        "the password contains a line break or a non-printable byte, which some backends and routers reject: choose a different password and set it on the router as well"
      )
    }
    guard trimmed.count <= Self.maximumLength else {
      throw FieldError(
        .invalidPassword, field: field,
        "the password is \(trimmed.count) bytes long, but TCP MD5 allows at most \(Self.maximumLength): choose a shorter password and set it on the router as well"
      )
    }
    self.init(text)
  }
}

extension String {
  /// Whether the kernel accepts the string as an interface name.
  var isInterfaceName: Bool {
    !isEmpty && utf8.count < 16 && utf8.allSatisfy(\.isNonSpacePrintable)
      && !contains { $0 == "/" || $0 == ":" } && self != "." && self != ".."
  }
}

extension UInt8 {
  /// Whether the byte is neither a space nor a control character.
  fileprivate var isNonSpacePrintable: Bool { self > 0x20 && self != 0x7F }
}
