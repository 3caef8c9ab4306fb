import CLinuxNetwork

/// An inter-process lock that is scoped to a network namespace. The kernel releases it when the holder exits or
/// crashes.
package struct NamespaceLock: ~Copyable, Sendable {
  private let socket: OwnedDescriptor

  /// Acquires the lock in the calling thread's namespace. Returns nil if another process holds it.
  package init?(_ name: String) throws(LinuxError) {
    do {
      socket = try OwnedDescriptor(cln_name_socket(name), "acquire lock \(name)")
    } catch {
      guard error.isAddressInUse else { throw error }
      return nil
    }
  }
}
