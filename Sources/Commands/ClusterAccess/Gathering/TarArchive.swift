/// A tar archive of text files in the POSIX `ustar` format.
package struct TarArchive: Sendable {
  private static let blockSize = 512

  /// The modification time of all files, in seconds since the Unix epoch.
  private let modificationTime: Int64
  private var encodedEntries: [UInt8] = []

  package init(modificationTime: Int64) { self.modificationTime = modificationTime }

  /// - Parameter path: A path of up to 255 bytes whose last component has up to 100 bytes. Longer paths are truncated.
  package mutating func add(_ text: String, path: String) {
    let contents = Array(text.utf8)
    encodedEntries += header(path: path, size: contents.count)
    encodedEntries += contents
    let rest = contents.count % Self.blockSize
    if rest > 0 { encodedEntries += [UInt8](repeating: 0, count: Self.blockSize - rest) }
  }

  /// The complete archive, including the end-of-archive marker.
  package var bytes: [UInt8] { encodedEntries + [UInt8](repeating: 0, count: 2 * Self.blockSize) }

  private func header(path: String, size: Int) -> [UInt8] {
    var header = [UInt8](repeating: 0, count: Self.blockSize)
    func put(_ text: some Sequence<UInt8>, at offset: Int, length: Int) {
      for (index, byte) in text.prefix(length).enumerated() { header[offset + index] = byte }
    }
    /// Numbers are written as NUL-terminated octal digits.
    func put(_ number: Int64, at offset: Int, length: Int) {
      let digits = String(number, radix: 8)
      let zeros = String(repeating: "0", count: max(0, length - 1 - digits.count))
      put((zeros + digits).utf8, at: offset, length: length - 1)
    }
    var directory = ""
    var name = path
    if path.utf8.count > 100, let slash = path.lastIndex(of: "/") {
      directory = String(path[..<slash])
      name = String(path[path.index(after: slash)...])
    }
    put(name.utf8, at: 0, length: 100)
    put(0o644, at: 100, length: 8)
    put(0, at: 108, length: 8)
    put(0, at: 116, length: 8)
    put(Int64(size), at: 124, length: 12)
    put(modificationTime, at: 136, length: 12)
    put("        ".utf8, at: 148, length: 8)
    // The type flag of a regular file.
    put("0".utf8, at: 156, length: 1)
    put("ustar".utf8, at: 257, length: 6)
    put("00".utf8, at: 263, length: 2)
    put(directory.utf8, at: 345, length: 155)
    // The checksum is computed with its own field filled with spaces.
    put(header.reduce(0) { $0 + Int64($1) }, at: 148, length: 7)
    return header
  }
}
