package import Reports

#if canImport(Glibc)
  private import Glibc
#else
  private import Darwin
#endif

/// Writes all of the text to standard output. If the reader has closed the stream, the rest is discarded.
package func writeToStandardOutput(_ text: String) { writeAll(Array(text.utf8), to: STDOUT_FILENO) }

/// Writes text to standard error, followed by a newline by default.
package func writeToStandardError(_ text: TerminalText, terminator: TerminalText = "\n") {
  writeAll(Array((text + terminator).description.utf8), to: STDERR_FILENO)
}

/// Writes all bytes to a file descriptor. If a write fails, the remaining bytes are discarded.
package func writeAll(_ bytes: [UInt8], to descriptor: Int32) {
  var rest = bytes[...]
  while !rest.isEmpty {
    let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
    guard count > 0 || errno == EINTR else { return }
    rest = rest.dropFirst(max(0, count))
  }
}
