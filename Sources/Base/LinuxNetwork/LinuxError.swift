import CLinuxNetwork

/// A failed system call.
package struct LinuxError: Error, Hashable, Sendable {
  /// The attempted operation, such as `bind packet socket`.
  package let operation: String
  /// A positive errno.
  package let code: Int32

  package init(_ operation: String, code: Int32) {
    self.operation = operation
    self.code = code
  }

  /// Whether the process lacks the required privilege.
  package var isPermissionDenied: Bool { code == EPERM || code == EACCES }
  /// Whether the operation would block, because there is no data to read or no space to write.
  package var wouldBlock: Bool { code == EAGAIN }
  /// Whether the kernel ran out of buffer space or dropped messages for this socket.
  package var isOutOfBufferSpace: Bool { code == ENOBUFS }
  /// Whether the kernel is out of memory or the socket's memory quota is exhausted.
  package var isOutOfMemory: Bool { code == ENOMEM || code == ENOBUFS }
  /// Whether the interface is down or no longer exists.
  package var isInterfaceUnavailable: Bool {
    code == ENXIO || code == ENODEV || code == ENETDOWN
  }
  /// Whether another socket is already bound to the address or name.
  package var isAddressInUse: Bool { code == EADDRINUSE }
  /// Whether the kernel does not support the operation, either at all or in this context.
  package var isUnsupported: Bool { code == EOPNOTSUPP }
  /// Whether the file, directory or kernel object does not exist.
  package var isNotFound: Bool { code == ENOENT }

  /// Returns the result of a CLinuxNetwork function, or throws if the result is a negative errno.
  @discardableResult
  static func check(
    _ result: Int32, _ operation: @autoclosure () -> String
  ) throws(LinuxError) -> Int32 {
    guard result >= 0 else { throw LinuxError(operation(), code: 0 &- result) }
    return result
  }
}

extension LinuxError: CustomStringConvertible {
  package var description: String {
    let text = withUnsafeTemporaryAllocation(of: CChar.self, capacity: 128) { buffer in
      cln_error_text(code, buffer.baseAddress, 128)
      return buffer.baseAddress.map { String(cString: $0) } ?? ""
    }
    return "\(operation): \(text)"
  }
}
