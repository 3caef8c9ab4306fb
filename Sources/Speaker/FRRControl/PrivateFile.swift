internal import FoundationEssentials
internal import Glibc

/// Writes files that contain passwords and must be readable only by their owner.
enum PrivateFile {
  /// Atomically replaces the file.
  static func write(_ text: String, to path: String) throws {
    let temporary = path + ".new"
    unlink(temporary)
    let file = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard file >= 0 else { throw POSIXError.last }
    do {
      defer { close(file) }
      var bytes = Array(text.utf8)[...]
      while !bytes.isEmpty {
        let count = bytes.withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
        guard count >= 0 || errno == EINTR else { throw POSIXError.last }
        bytes = bytes.dropFirst(max(count, 0))
      }
    }
    guard rename(temporary, path) == 0 else { throw POSIXError.last }
  }
}
