import CodingErrorText
import FoundationEssentials
import NIOCore
import NIOPosix

#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

extension Error {
  /// A human-readable description of the error, for use in commands, logs, events, status and webhooks.
  ///
  /// This project's errors provide their own descriptions. Errors from the standard library and from dependencies would
  /// print Swift type and function names, so their descriptions are defined here.
  package var plainText: String {
    switch self {
    case let error as DecodingError: error.fieldDescription
    case let error as EncodingError: error.fieldDescription
    case is CancellationError: "the operation was canceled"
    case let error as POSIXError: errnoDescription(error.code.rawValue)
    case let error as CocoaError: error.fileDescription
    case let error as IOError: errnoDescription(error.errnoCode)
    case let error as NIOConnectionError: error.connectionDescription
    case let error as any PlainTextError: error.plainDescription
    case let error as any CustomStringConvertible: error.description
    default: caseDescription
    }
  }

  /// Describes an enum case by its name and associated values. `noSuchFile(path: "/a")` becomes `no such file: /a`.
  private var caseDescription: String {
    let mirror = Mirror(reflecting: self)
    guard mirror.displayStyle == .enum else {
      let details = mirror.children.compactMap { $0.value as? String }
      return details.isEmpty ? "unknown error" : details.joined(separator: ", ")
    }
    guard let payload = mirror.children.first else { return "\(self)".camelCaseWords }
    var details: [String] = []
    for value in [payload.value] + Mirror(reflecting: payload.value).children.map(\.value) {
      switch value {
      case let text as String: details.append(text)
      case let number as any BinaryInteger: details.append("\(number)")
      case let cause as any Error: details.append(cause.plainText)
      default: break
      }
    }
    return ([(payload.label ?? "").camelCaseWords] + details).joined(separator: ": ")
  }
}

/// An error that supplies its own `plainText`. Targets add this conformance to errors from packages that `Base` does
/// not depend on.
package protocol PlainTextError: Error {
  var plainDescription: String { get }
}

/// Returns the description of an errno, such as `address already in use`.
///
/// - Parameter code: A positive errno.
private func errnoDescription(_ code: Int32) -> String {
  strerror(code).map { String(cString: $0).lowercasedFirst } ?? "system error \(code)"
}

// MARK: The standard library

extension CocoaError {
  /// The error description without the file path, which the caller adds.
  fileprivate var fileDescription: String {
    switch code {
    case .fileNoSuchFile, .fileReadNoSuchFile: errnoDescription(ENOENT)
    case .fileReadNoPermission, .fileWriteNoPermission: errnoDescription(EACCES)
    case .fileWriteOutOfSpace: errnoDescription(ENOSPC)
    case .fileReadInapplicableStringEncoding, .fileReadUnknownStringEncoding, .fileReadCorruptFile:
      "the file is not valid UTF-8"
    default: underlying.map(\.plainText) ?? "cannot read or write the file"
    }
  }
}

// MARK: Dependencies

extension NIOConnectionError {
  /// The errors from the individual connection attempts, without duplicates.
  fileprivate var connectionDescription: String {
    var reasons: [String] = []
    for failure in connectionErrors {
      let reason = "\(failure.target.ipAddress ?? host): \(failure.error.plainText)"
      if !reasons.contains(reason) { reasons.append(reason) }
    }
    guard reasons.isEmpty else { return reasons.joined(separator: ", ") }
    guard let error = (dnsAError ?? dnsAAAAError) as? SocketAddressError.UnknownHost else {
      return "cannot resolve host \(host)"
    }
    let reason =
      switch error.errorCode {
      case Int(EAI_NONAME): "no such host"
      case Int(EAI_AGAIN): "the DNS server failed or did not respond"
      default: error.errorDescription.lowercasedFirst
      }
    return "cannot resolve host \(host): \(reason)"
  }
}

// MARK: Case conversion

extension String {
  /// The string split into lowercase words, so that `noSuchFile` becomes `no such file`. Acronyms such as `TLS` keep
  /// their case.
  package var camelCaseWords: String {
    var words: [String] = [""]
    var previous: Character = " "
    for character in self {
      if character.isUppercase, previous.isLowercase { words.append("") }
      words[words.count - 1].append(character)
      previous = character
    }
    return words.map { $0.allSatisfy(\.isUppercase) && $0.count > 1 ? $0 : $0.lowercased() }
      .joined(separator: " ")
  }

  /// The string with its first letter lowercased, unless it starts with an acronym, as in `TLS handshake timeout`.
  package var lowercasedFirst: String {
    guard let first, dropFirst().first?.isUppercase != true else { return self }
    return first.lowercased() + dropFirst()
  }
}
