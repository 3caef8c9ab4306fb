import CLinuxNetwork

/// A network namespace, identified by the path of its namespace file.
///
/// Each thread has its own current namespace. Entering a namespace on Swift's cooperative pool would affect
/// later tasks on the same thread, so only ``NetworkThread`` enters namespaces, using dedicated threads. A socket
/// stays in the namespace where it was created, no matter which thread uses it.
package struct NetworkNamespace: Hashable, Sendable {
  package let path: String

  /// Creates a reference to the namespace whose file is at `path`.
  package init(path: String) {
    self.path = path
  }

  /// Moves the calling thread into the namespace permanently.
  func enter() throws(LinuxError) {
    let file = try OwnedDescriptor(cln_open_namespace(path), "open namespace \(path)")
    try LinuxError.check(
      cln_set_namespace(file.rawValue, Int32(CLN_NAMESPACE_NETWORK.rawValue)),
      "enter namespace \(path)")
  }
}
