import NetworkAddresses

/// Reads a session password from an object or a Secret, in the same way for all backends.
///
/// FRR does not allow spaces in a password. Leading and trailing whitespace is removed, because a Secret created from a
/// file ends with a newline. A password that contains spaces is invalid.
extension BGPPassword {
  /// The maximum length of a TCP MD5 key on Linux, in bytes.
  private static let limit = 80

  /// Returns nil if there is no password.
  ///
  /// - Throws: An error whose message never contains the password.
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
