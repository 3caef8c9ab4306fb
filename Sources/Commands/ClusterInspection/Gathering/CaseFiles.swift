/// The files of a support case, up to a size for all of them together.
package struct CaseFiles: Sendable {
  package struct File: Sendable, Hashable {
    package var path: String
    package var text: String
  }

  package private(set) var files: [File] = []
  /// Files that were cut or left out, with the reason.
  package private(set) var gaps: [String] = []
  /// Bytes that may follow.
  private(set) var rest: Int

  package init(limit: Int) { rest = limit }

  /// Adds a file. Of one that is too long, the end stays.
  ///
  /// - Parameter share: how many of the remaining bytes it may take at most; nil for all.
  mutating func add(_ text: String, path: String, share: Int? = nil) {
    let limit = min(rest, share ?? rest)
    guard !text.isEmpty else { return }
    guard limit > 0 else {
      gaps.append("\(path): omitted because the size limit was reached")
      return
    }
    var text = text
    let size = text.utf8.count
    if size > limit {
      let tail = text.utf8.suffix(limit)
      // Whole lines, and so whole characters.
      let start = tail.firstIndex(of: UInt8(ascii: "\n")).map { tail.index(after: $0) }
      text = String(decoding: tail[(start ?? tail.endIndex)...], as: UTF8.self)
      gaps.append("\(path): truncated to the last \(text.utf8.count) of \(size) bytes")
    }
    rest -= text.utf8.count
    files.append(File(path: path, text: text))
  }

  /// Adds the list of what is missing, which always fits.
  mutating func close(gaps others: [String]) {
    let lines = others + gaps
    guard !lines.isEmpty else { return }
    files.append(File(path: "missing.txt", text: lines.map { "\($0)\n" }.joined()))
  }
}
