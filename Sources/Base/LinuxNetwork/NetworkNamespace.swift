import CLinuxNetwork

/// A network namespace, identified by the path of its namespace file.
///
/// The current namespace is a property of a thread, so entering one on Swift's cooperative pool would affect later
/// tasks. Therefore only ``NetworkThread`` enters namespaces, on dedicated threads. A socket stays in the namespace in
/// which it was created, no matter which thread uses it.
package struct NetworkNamespace: Hashable, Sendable {
  package let path: String

  /// Creates a reference to the namespace whose file is at `path`.
  package init(path: String) {
    self.path = path
  }

  /// The namespace that `ip netns add NAME` creates.
  package static func named(_ name: String) -> NetworkNamespace {
    NetworkNamespace(path: "/run/netns/\(name)")
  }

  /// Moves the calling thread into the namespace permanently.
  func enter() throws(LinuxError) {
    let file = try OwnedDescriptor(cln_open_namespace(path), "open namespace \(path)")
    try LinuxError.check(
      cln_set_namespace(file.rawValue, Int32(CLN_NAMESPACE_NETWORK.rawValue)),
      "enter namespace \(path)")
  }
}
