import Foundation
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
  if ProcessInfo.processInfo.environment["METALLB_UPDATE_GOLDEN"] == "1" {
    try write(text, to: url)
  }
  compare(text, with: url, fix: "Run the test with METALLB_UPDATE_GOLDEN=1", sourceLocation)
}

/// Compares text with a generated file in the repository. If they differ, leaves the text for `hack/generate`.
///
/// - Parameter path: The path of the file within the repository.
package func expectGenerated(
  _ text: String, at path: String, sourceLocation: SourceLocation = #_sourceLocation
) throws {
  let repository = URL(filePath: #filePath).appending(path: "../../../..").standardized
  if !compare(
    text, with: repository.appending(path: path), fix: "Run hack/generate", sourceLocation)
  {
    try write(text, to: repository.appending(path: ".build/generated/\(path)"))
  }
}

private func write(_ text: String, to url: URL) throws {
  try FileManager.default.createDirectory(
    at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
  try Data(text.utf8).write(to: url)
}

/// Returns whether the file contains the text. Otherwise, reports the first line that differs.
@discardableResult
private func compare(_ text: String, with url: URL, fix: String, _ sourceLocation: SourceLocation)
  -> Bool
{
  let expected = try? String(contentsOf: url, encoding: .utf8)
  guard text != expected else { return true }
  let difference = zip(
    text.split(separator: "\n", omittingEmptySubsequences: false),
    (expected ?? "").split(separator: "\n", omittingEmptySubsequences: false)
  ).first { $0 != $1 }
  let detail = difference.map { "expected: \($1)\nactual:   \($0)" } ?? "The lengths differ."
  Issue.record(
    "\(url.path) is out of date. \(fix) to update it.\n\(detail)",
    sourceLocation: sourceLocation)
  return false
}
