import NetworkAddresses

/// Reads the password of a session from an object or a Secret, in the same way for all backends.
///
/// FRR allows no spaces in a password. Spaces and line breaks around a password are removed, as a Secret from a file ends with
/// one. A password with spaces inside is a fault.
extension BGPPassword {
  /// The longest key of TCP MD5 in Linux, in bytes.
  private static let limit = 80

  /// Nil without a password.
  ///
  /// - Throws: a fault without the password in its text.
  init?(reading bytes: [UInt8]?, field: String) throws(ConfigurationFault) {
    guard let bytes, let first = bytes.firstIndex(where: \.isInWord),
      let last = bytes.lastIndex(where: \.isInWord)
    else { return nil }
    let word = bytes[first...last]
    guard word.allSatisfy(\.isInWord), let text = String(validating: word, as: UTF8.self) else {
      throw ConfigurationFault(
        .invalidPassword, field: field,
        "the password contains a space, a line break or a non-printable byte, which some backends and routers reject: choose a different password and set it on the router as well"
      )
    }
    guard word.count <= Self.limit else {
      throw ConfigurationFault(
        .invalidPassword, field: field,
        "the password is \(word.count) bytes long, but TCP MD5 allows at most \(Self.limit): choose a shorter password and set it on the router as well"
      )
    }
    self.init(text)
  }
}

extension String {
  /// Whether the kernel accepts it as the name of an interface.
  var isInterfaceName: Bool {
    !isEmpty && utf8.count < 16 && utf8.allSatisfy(\.isInWord)
      && !contains { $0 == "/" || $0 == ":" } && self != "." && self != ".."
  }
}

extension UInt8 {
  /// Neither a space nor a control character.
  fileprivate var isInWord: Bool { self > 0x20 && self != 0x7F }
}
