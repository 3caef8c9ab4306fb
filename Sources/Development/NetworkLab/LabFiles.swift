private import Glibc

/// File system helpers for labs. Errors include the file path.
package enum LabFiles {
  package static func read(_ path: String) throws(LabError) -> String {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw errnoError(path: path, operation: "open") }
    defer { close(descriptor) }
    var content: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 64 * 1024)
    while true {
      let count = Glibc.read(descriptor, &buffer, buffer.count)
      if count < 0 && errno == EINTR { continue }
      guard count >= 0 else { throw errnoError(path: path, operation: "read") }
      if count == 0 { return String(decoding: content, as: UTF8.self) }
      content.append(contentsOf: buffer[..<count])
    }
  }

  /// Returns the last five lines of a log file, or an empty string if the file cannot be read.
  package static func lastLines(of path: String) -> String {
    ((try? read(path)) ?? "").split(separator: "\n").suffix(5).joined(separator: "\n")
  }

  /// Creates or replaces a file with exactly the given mode, regardless of the umask.
  package static func write(_ text: String, to path: String, mode: UInt32 = 0o644) throws(LabError)
  {
    try write(text, to: path, flags: O_TRUNC, mode: mode)
    try changeMode(of: path, to: mode)
  }

  /// Appends to a file, creating it if it does not exist.
  package static func append(_ text: String, to path: String) throws(LabError) {
    try write(text, to: path, flags: O_APPEND, mode: 0o644)
  }

  private static func write(_ text: String, to path: String, flags: Int32, mode: UInt32)
    throws(LabError)
  {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | flags, mode)
    guard descriptor >= 0 else { throw errnoError(path: path, operation: "open") }
    defer { close(descriptor) }
    var rest = ArraySlice(text.utf8)
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
      if count < 0 && errno == EINTR { continue }
      guard count > 0 else { throw errnoError(path: path, operation: "write") }
      rest = rest.dropFirst(count)
    }
  }

  /// Creates a directory and its parent directories.
  package static func makeDirectory(_ path: String, mode: UInt32 = 0o755) throws(LabError) {
    var prefix = path.hasPrefix("/") ? "" : "."
    for part in path.split(separator: "/") {
      prefix += "/\(part)"
      guard mkdir(prefix, mode) == 0 || errno == EEXIST else {
        throw errnoError(path: prefix, operation: "create the directory")
      }
    }
  }

  /// Returns the command line of a process, starting with the executable, or an empty array if the process has exited.
  package static func arguments(ofProcess process: Int32) -> [String] {
    ((try? read("/proc/\(process)/cmdline")) ?? "").split(separator: "\0").map(String.init)
  }

  /// Returns the fields of a process's proc(5) `stat` file, starting with field 3, which is the state. The array is
  /// empty if there is no such process.
  static func statFields(ofProcess process: Int32) -> [Substring] {
    // Field 2 is the process name in parentheses, which may contain spaces.
    guard let stat = try? read("/proc/\(process)/stat"), let end = stat.lastIndex(of: ")") else {
      return []
    }
    return stat[end...].dropFirst().split(separator: " ")
  }

  /// Returns whether a process has exited, even if it has not been reaped yet.
  package static func hasExited(process: Int32) -> Bool {
    statFields(ofProcess: process).first ?? "Z" == "Z"
  }

  package static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

  /// Returns whether this process may write to a file or directory. The result is false on a read-only file system.
  package static func isWritable(_ path: String) -> Bool { access(path, W_OK) == 0 }

  /// Returns the number of bytes that are available to root on a file system, or zero if the path does not exist.
  package static func freeBytes(in path: String) -> UInt64 {
    var status = statvfs()
    guard statvfs(path, &status) == 0 else { return 0 }
    return UInt64(status.f_bfree) * UInt64(status.f_frsize)
  }

  /// Returns the sorted entries of a directory without `.` and `..`, or an empty array if it does not exist.
  package static func list(_ path: String) -> [String] {
    guard let directory = opendir(path) else { return [] }
    defer { closedir(directory) }
    var names: [String] = []
    while let entry = readdir(directory) {
      let name = withUnsafePointer(to: &entry.pointee.d_name) { pointer in
        pointer.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
      }
      if name != "." && name != ".." { names.append(name) }
    }
    return names.sorted()
  }

  /// Creates or replaces a symbolic link atomically, so that readers never find it missing.
  package static func link(_ path: String, to target: String) throws(LabError) {
    let temporary = "\(path).new"
    unlink(temporary)
    guard symlink(target, temporary) == 0 else {
      throw errnoError(path: temporary, operation: "create the link")
    }
    guard rename(temporary, path) == 0 else { throw errnoError(path: path, operation: "replace") }
  }

  /// Creates a symbolic link. Returns false if the path already exists.
  static func linkIfAbsent(_ path: String, to target: String) throws(LabError) -> Bool {
    if symlink(target, path) == 0 { return true }
    guard errno == EEXIST else { throw errnoError(path: path, operation: "create the link") }
    return false
  }

  /// Returns the target of a symbolic link, or nil if the path is not a symbolic link.
  package static func target(ofLink path: String) -> String? {
    var buffer = [CChar](repeating: 0, count: 4096)
    let count = readlink(path, &buffer, buffer.count)
    guard count >= 0 else { return nil }
    return String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  /// Returns the absolute path of an existing file, with all symbolic links resolved.
  package static func resolve(_ path: String) throws(LabError) -> String {
    guard let resolved = realpath(path, nil) else {
      throw errnoError(path: path, operation: "resolve")
    }
    defer { free(resolved) }
    return String(cString: resolved)
  }

  /// Returns the directory that contains the running executable.
  package static func executableDirectory() throws(LabError) -> String {
    try resolve("/proc/self/exe").split(separator: "/").dropLast().map { "/\($0)" }.joined()
  }

  /// The checkout whose `.build` directory contains the running executable, or else the working directory.
  package static var checkoutDirectory: String {
    let binary = target(ofLink: "/proc/self/exe") ?? ""
    return binary.ranges(of: "/.build/").last.map { String(binary[..<$0.lowerBound]) } ?? "."
  }

  package static func changeMode(of path: String, to mode: UInt32) throws(LabError) {
    guard chmod(path, mode) == 0 else {
      throw errnoError(path: path, operation: "change the mode of")
    }
  }

  /// Removes a file or a directory tree, if it exists. Symbolic links are not followed.
  package static func remove(_ path: String) throws(LabError) {
    guard unlink(path) != 0, errno != ENOENT else { return }
    guard errno == EISDIR || errno == EPERM else {
      throw errnoError(path: path, operation: "remove")
    }
    for name in list(path) { try remove("\(path)/\(name)") }
    guard rmdir(path) == 0 || errno == ENOENT else {
      throw errnoError(path: path, operation: "remove")
    }
  }

  private static func errnoError(path: String, operation: String) -> LabError {
    .fileOperationFailed(path: path, operation: operation, code: errno)
  }
}
