package import Reports

#if canImport(Glibc)
  private import Glibc
#else
  private import Darwin
#endif

extension TerminalStyle {
  package static func standardOutput() -> TerminalStyle { TerminalStyle(descriptor: STDOUT_FILENO) }

  package static func standardError() -> TerminalStyle { TerminalStyle(descriptor: STDERR_FILENO) }

  /// Detects the style of an output stream. Respects `NO_COLOR` (no-color.org) and `TERM=dumb`.
  private init(descriptor: Int32) {
    let isTerminal = isatty(descriptor) == 1
    let isColorDisabled = getenv("NO_COLOR").map { $0.pointee != 0 } ?? false
    let isDumb = getenv("TERM").map { String(cString: $0) == "dumb" } ?? false
    self.init(isTerminal: isTerminal, hasColor: isTerminal && !isColorDisabled && !isDumb)
    var size = winsize()
    let hasSize = ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col > 20
    if hasSize { width = Int(size.ws_col) }
    if size.ws_row > 0 { height = Int(size.ws_row) }
  }
}
