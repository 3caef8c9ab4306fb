import KubernetesAPI
import KubernetesYAML

/// The files of a support bundle, subject to a total size limit. All of their text passes through ``BundleText``.
package struct SupportBundle: Sendable {
  /// A file in the archive.
  package struct File: Sendable, Hashable {
    package var path: String
    package var text: String
  }

  package private(set) var files: [File] = []
  /// The files that were truncated or omitted, with the reason.
  package private(set) var omissions: [String] = []
  /// The number of bytes that can still be added.
  private(set) var remainingBytes: Int

  package init(sizeLimit: Int) { remainingBytes = sizeLimit }

  /// Adds a file. If the file is too long, only its end is kept.
  ///
  /// - Parameter maximumSize: The size limit for this file in bytes, or nil to allow all remaining space.
  package mutating func add(_ text: String, path: String, maximumSize: Int? = nil) {
    store(BundleText.lines(text), path: path, maximumSize: maximumSize)
  }

  mutating func add(json value: JSONValue, path: String) {
    store(BundleText.strings(in: value).prettyPrinted(), path: path)
  }

  /// Adds objects, using at most a third of the remaining space. The largest are left out first, so that a tenant's
  /// objects cannot displace the others or the logs.
  mutating func add(yaml documents: [JSONValue], path: String) throws {
    let texts = try documents.map { try "---\n" + BundleText.strings(in: $0).yamlText() }
    var space = remainingBytes / 3
    let bySize = texts.indices.sorted { texts[$0].utf8.count < texts[$1].utf8.count }
    let kept = bySize.prefix { index in
      space -= texts[index].utf8.count
      return space >= 0
    }
    if kept.count < texts.count {
      let count = texts.count - kept.count
      omissions.append(
        "\(path): the largest \(count) of \(texts.count) objects exceed the size limit")
    }
    store(kept.sorted().map { texts[$0] }.joined(), path: path)
  }

  private mutating func store(_ text: String, path: String, maximumSize: Int? = nil) {
    let path = BundleText.line(path)
    let limit = min(remainingBytes, maximumSize ?? remainingBytes)
    guard !text.isEmpty else { return }
    guard limit > 0 else {
      omissions.append("\(path): omitted because the size limit was reached")
      return
    }
    var text = text
    let size = text.utf8.count
    if size > limit {
      let tail = text.utf8.suffix(limit)
      // Truncate at a line boundary, which is also a character boundary.
      let start = tail.firstIndex(of: UInt8(ascii: "\n")).map { tail.index(after: $0) }
      text = String(decoding: tail[(start ?? tail.endIndex)...], as: UTF8.self)
      omissions.append("\(path): truncated to the last \(text.utf8.count) of \(size) bytes")
    }
    remainingBytes -= text.utf8.count
    files.append(File(path: path, text: text))
  }

  /// Adds a file that lists the omitted content. This file does not count toward the size limit.
  mutating func addOmissionsFile(including others: [String]) {
    omissions = (others + omissions).map(BundleText.line)
    guard !omissions.isEmpty else { return }
    files.append(File(path: "missing.txt", text: omissions.map { "\($0)\n" }.joined()))
  }
}
