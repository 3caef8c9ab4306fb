import CLinuxNetwork

/// A lock for one process at a time in a network namespace. The kernel releases it when its holder ends, even by a crash.
package struct NamespaceLock: ~Copyable, Sendable {
  private let socket: OwnedDescriptor

  /// Takes the lock in the namespace of the calling thread. Nil when another process has it.
  package init?(_ name: String) throws(LinuxError) {
    do {
      socket = try OwnedDescriptor(cln_name_socket(name), "acquire lock \(name)")
    } catch {
      guard error.isAddressInUse else { throw error }
      return nil
    }
  }
}
