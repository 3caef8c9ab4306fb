private import Glibc

/// An error that occurs while building or using a lab.
package enum LabError: Error, Sendable, Equatable {
  /// This process lacks the privileges to create network namespaces. `missing` lists the missing capabilities.
  case notPrivileged(missing: [String])
  /// Tools that are not on the PATH, each with the Debian package that provides it.
  case missingTools([RequiredTool])
  /// A tool failed.
  case commandFailed(command: String, status: String, message: String)
  /// A name that the kernel or a file system would reject.
  case invalidName(String)
  /// A file operation failed. `code` is the `errno` value.
  case fileOperationFailed(path: String, operation: String, code: Int32)
  /// The packet stream of a capture is malformed.
  case malformedCapture(String)
  /// A wait timed out.
  case timedOut(String)
}

extension LabError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .notPrivileged(let missing):
      "the lab requires \(missing.joined(separator: " and ")) to create network namespaces: run it as root"
    case .missingTools(let tools):
      "required commands not found: \(tools.map(\.name).joined(separator: ", ")). "
        + "To install them, run: apt-get install \(Set(tools.map(\.package)).sorted().joined(separator: " "))"
    case .commandFailed(let command, let status, let message):
      "\(command) failed (\(status))\(message.isEmpty ? "" : ": \(message)")"
    case .invalidName(let name):
      "\"\(name)\" is not a valid namespace or interface name"
    case .fileOperationFailed(let path, let operation, let code):
      "could not \(operation) \(path): \(String(cString: strerror(code)))"
    case .malformedCapture(let reason):
      "invalid packet capture: \(reason)"
    case .timedOut(let what):
      "timed out waiting for \(what)"
    }
  }
}
