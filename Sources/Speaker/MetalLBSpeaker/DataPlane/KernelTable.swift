import Glibc

/// Reads the tables in `/proc/net`.
///
/// The kernel returns less than a page for each read. Foundation treats a short read as the end of the file, so it
/// would return only the first two dozen rows.
enum KernelTable {
  /// Calls `body` with the first `limit` rows of a table, such as `tcp`. Does nothing if the table cannot be read.
  ///
  /// On a busy node, a whole table would not fit in the speaker's memory.
  static func forEachRow(of name: String, limit: Int = .max, _ body: (String) -> Void) {
    guard let file = fopen("/proc/net/\(name)", "re") else { return }
    var row: UnsafeMutablePointer<CChar>?
    var capacity = 0
    defer {
      free(row)
      fclose(file)
    }
    for _ in 0..<limit {
      guard getline(&row, &capacity, file) > 0, let row else { return }
      body(String(cString: row))
    }
  }
}
