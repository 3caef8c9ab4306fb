import CLinuxNetwork
package import NetworkAddresses

/// Manages this host's IPv6 multicast group memberships. Joining a group lets its frames through MLD-snooping
/// switches (RFC 4541) and the interface's multicast filter. Use this type from a single thread. It operates in
/// that thread's network namespace.
///
/// A socket's memory quota (net.core.optmem_max) allows a few hundred memberships, so more sockets are opened as
/// needed. Destroying this value drops all memberships.
package struct GroupMemberships: ~Copyable {
  private final class Socket {
    let descriptor: OwnedDescriptor

    init() throws(LinuxError) {
      descriptor = try OwnedDescriptor(cln_membership_socket(), "open membership socket")
    }
  }

  /// The socket to use for the next join. Full sockets are kept open by `socketsByMembership`.
  private var currentSocket: Socket?
  private var socketsByMembership: [MulticastMembership: Socket] = [:]

  package init() {}

  package mutating func join(_ membership: MulticastMembership) throws(LinuxError) {
    guard socketsByMembership[membership] == nil else { return }
    if let currentSocket {
      do {
        try join(membership, on: currentSocket)
        return
      } catch {
        guard error.isOutOfMemory else { throw error }
        // This socket's memory quota is exhausted, so open another socket.
      }
    }
    let socket = try Socket()
    try join(membership, on: socket)
    currentSocket = socket
  }

  private mutating func join(_ membership: MulticastMembership, on socket: Socket)
    throws(LinuxError)
  {
    try LinuxError.check(
      cln_join_group(socket.descriptor.rawValue, membership.interfaceIndex, membership.group.bytes),
      "join group \(membership.group)")
    socketsByMembership[membership] = socket
  }

  /// Leaves a group. This is harmless if the interface was deleted and the kernel has already removed the membership.
  package mutating func leave(_ membership: MulticastMembership) {
    guard let socket = socketsByMembership.removeValue(forKey: membership) else { return }
    _ = cln_leave_group(
      socket.descriptor.rawValue, membership.interfaceIndex, membership.group.bytes)
  }
}
