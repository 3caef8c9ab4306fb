package import Foundation
package import Testing

/// Compares text with the file `name` in the `Golden` directory next to the calling test.
///
/// With `METALLB_UPDATE_GOLDEN=1`, writes the file instead. Review the resulting diff.
package func expectGolden(
  _ text: String, _ name: String, file: String = #filePath,
  sourceLocation: SourceLocation = #_sourceLocation
) throws {
  let url = URL(filePath: file).deletingLastPathComponent()
    .appending(path: "Golden").appending(path: name)
  try expectFile(text, at: url, sourceLocation: sourceLocation)
}

/// Compares text with a generated file in the repository, and reports the first line that differs.
///
/// With `METALLB_UPDATE_GOLDEN=1`, writes the file instead.
///
/// - Throws: An error if the file cannot be read or written.
package func expectFile(
  _ text: String, at url: URL, sourceLocation: SourceLocation = #_sourceLocation
) throws {
  if ProcessInfo.processInfo.environment["METALLB_UPDATE_GOLDEN"] == "1" {
    try FileManager.default.createDirectory(
      at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
    try Data(text.utf8).write(to: url)
    return
  }
  let expected = String(decoding: try Data(contentsOf: url), as: UTF8.self)
  guard text != expected else { return }
  let difference = zip(
    text.split(separator: "\n", omittingEmptySubsequences: false),
    expected.split(separator: "\n", omittingEmptySubsequences: false)
  ).first { $0 != $1 }
  let detail = difference.map { "expected: \($1)\nactual:   \($0)" } ?? "The lengths differ."
  Issue.record(
    "\(url.path) is out of date. Run the test with METALLB_UPDATE_GOLDEN=1 to update it.\n\(detail)",
    sourceLocation: sourceLocation)
}
