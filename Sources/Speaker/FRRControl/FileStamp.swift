internal import Glibc

/// Identifies one version of a file. The stamp changes with every write, even if the contents are the same.
struct FileStamp: Equatable {
  private let inode: UInt
  /// The modification time in seconds since the Unix epoch.
  let modificationSeconds: Int
  private let modificationNanoseconds: Int

  /// Reads the stamp of a file. Returns nil if the file does not exist.
  init?(_ path: String) {
    var status = stat()
    guard stat(path, &status) == 0 else { return nil }
    inode = UInt(status.st_ino)
    (modificationSeconds, modificationNanoseconds) = (status.st_mtim.tv_sec, status.st_mtim.tv_nsec)
  }
}
