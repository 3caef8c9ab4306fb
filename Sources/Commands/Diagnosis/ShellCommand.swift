/// A command for the user to paste into a shell, or a part of one.
///
/// The literal text is shell syntax. Each interpolated string is quoted, so that it stays within one argument, and an
/// interpolated array adds one argument per element. If quoting is not enough, the whole command is omitted.
package struct ShellCommand: Sendable, Hashable, CustomStringConvertible {
  private var text: String
  /// Whether a value is too long to show, cannot be passed to a process, or would be read as an option.
  private(set) var isOmitted = false

  package var description: String {
    isOmitted ? "# command omitted, because a value in it is unsafe to paste" : text
  }

  /// Repeats arguments from the user's own command line, which may be options.
  init(userArguments: [String]) { text = userArguments.map(\.singleQuoted).joined(separator: " ") }

  /// Returns the command followed by more arguments.
  package func appending(_ arguments: ShellCommand) -> ShellCommand {
    arguments.text.isEmpty ? self : "\(self) \(arguments)"
  }
}

extension ShellCommand: ExpressibleByStringInterpolation {
  package struct StringInterpolation: StringInterpolationProtocol {
    fileprivate var command: ShellCommand = ""

    package init(literalCapacity: Int, interpolationCount: Int) {}

    package mutating func appendLiteral(_ literal: StaticString) { command.text += "\(literal)" }

    package mutating func appendInterpolation(_ value: String) {
      let startsArgument = command.text.isEmpty || command.text.hasSuffix(" ")
      let isOption = startsArgument && value.utf8.first == UInt8(ascii: "-")
      let isTooLong = value.utf8.count > String.displayLimit
      if isOption || isTooLong || value.utf8.contains(0) { command.isOmitted = true }
      // In fish, a backslash can escape the closing single quote.
      let needsEscapes = value.escapedForDisplay != value || value.utf8.contains(UInt8(ascii: "\\"))
      command.text += needsEscapes ? value.dollarQuoted : value.singleQuoted
    }

    package mutating func appendInterpolation(_ values: [String]) {
      for (index, value) in values.enumerated() {
        if index > 0 { command.text += " " }
        appendInterpolation(value)
      }
    }

    package mutating func appendInterpolation(_ part: ShellCommand) {
      command.text += part.text
      if part.isOmitted { command.isOmitted = true }
    }
  }

  package init(stringLiteral literal: StaticString) { text = "\(literal)" }

  package init(stringInterpolation: StringInterpolation) { self = stringInterpolation.command }
}

extension [ShellCommand] {
  /// One command that runs the commands in order, and stops at the first failure.
  package var chained: ShellCommand { dropFirst().reduce(first ?? "") { "\($0) && \($1)" } }
}

extension String {
  /// The string, in single quotes unless a shell reads it as one word without them.
  fileprivate var singleQuoted: String {
    // zsh expands a word that starts with an equal sign.
    let isPlain =
      !isEmpty && !hasPrefix("=") && utf8.allSatisfy { $0.isAlphanumeric(or: "-_=./:@,+") }
    return isPlain ? self : "'\(replacing("'", with: #"'\''"#))'"
  }

  /// The string in dollar-single-quotes (POSIX.1-2024 §2.2.4). It contains no quote or space, so it is also one word in a
  /// shell that lacks this syntax.
  fileprivate var dollarQuoted: String {
    let bytes = utf8.map { byte -> String in
      guard !byte.isAlphanumeric(or: "-_=./@,+") else { return String(Unicode.Scalar(byte)) }
      let digits = String(byte, radix: 8)
      return "\\" + String(repeating: "0", count: 3 - digits.count) + digits
    }
    return "$'\(bytes.joined())'"
  }
}

extension UInt8 {
  fileprivate func isAlphanumeric(or punctuation: String) -> Bool {
    switch Unicode.Scalar(self) {
    case "a"..."z", "A"..."Z", "0"..."9": true
    default: punctuation.utf8.contains(self)
    }
  }
}
