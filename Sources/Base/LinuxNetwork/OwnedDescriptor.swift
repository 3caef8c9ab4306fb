import CLinuxNetwork

/// A file descriptor that is closed when this value is destroyed.
package struct OwnedDescriptor: ~Copyable, Sendable {
  package let rawValue: Int32

  /// Takes ownership of the descriptor in `result`, or throws if `result` is a negative errno.
  init(
    _ result: Int32, _ operation: @autoclosure () -> String
  ) throws(LinuxError) {
    rawValue = try LinuxError.check(result, operation())
  }

  deinit {
    _ = cln_close(rawValue)
  }
}
