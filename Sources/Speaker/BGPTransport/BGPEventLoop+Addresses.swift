import BGP
import LinuxNetwork
import Logging
import NIOCore
import NetworkAddresses

/// Tracks this node's addresses for next hop selection.
extension BGPEventLoop {
  /// Sets the node's addresses and the pool ranges. Any change triggers next hop selection again.
  func setNodeAndPoolAddresses(_ nodeAndPoolAddresses: NodeAndPoolAddresses) {
    guard nodeAndPoolAddresses != self.nodeAndPoolAddresses else { return }
    self.nodeAndPoolAddresses = nodeAndPoolAddresses
    updateNextHops()
  }

  /// Watches the interfaces until the calling task is canceled.
  func watchAddresses() async {
    do {
      let watcher = try InterfaceWatcher(namespace: configuration?.namespace)
      async let running: Void = watcher.run()
      for await interfaces in watcher.changes {
        updateListeners()
        updateNextHops(interfaces: interfaces)
      }
      try await running
    } catch {
      log.warn("cannot watch the node's addresses", error: error)
    }
  }

  /// Updates the next hops of all connections.
  ///
  /// - Parameter interfaces: The current interfaces, or nil to read them from the kernel.
  private func updateNextHops(interfaces: [NetworkInterface]? = nil) {
    let open = connections.openConnections
    guard !open.isEmpty, let interfaces = interfaces ?? (try? NetworkInterface.all()) else {
      return
    }
    for (id, channel) in open { updateNextHops(of: id, channel: channel, interfaces: interfaces) }
  }

  /// Updates the next hops of one connection.
  func updateNextHops(of id: ConnectionID, channel: any Channel, interfaces: [NetworkInterface]) {
    guard let old = stateMachine.addresses(of: id),
      let settings = stateMachine.settings(of: id.peer),
      let new = addresses(of: channel, settings: settings, previous: old, interfaces: interfaces)
    else { return }
    dispatch { $0.updateLocalAddresses(of: id, to: new, now: $1) }
  }

  /// Returns the connection's local address, remote address and next hops, or nil if the connection has closed.
  ///
  /// - Parameters:
  ///   - settings: The peer's settings, or nil if the peer has not been identified yet.
  ///   - old: The addresses that were previously returned for this connection.
  func addresses(
    of channel: any Channel, settings: PeerSettings?, previous old: ConnectionAddresses? = nil,
    interfaces: [NetworkInterface]? = nil
  ) -> ConnectionAddresses? {
    guard let local = channel.localAddress?.ip, let remote = channel.remoteAddress?.ip else {
      return nil
    }
    let interfaces = interfaces ?? (try? NetworkInterface.all()) ?? []
    return ConnectionAddresses(
      NextHopSelector(
        from: local, to: remote,
        over: PeerLink(
          from: local, to: remote, device: settings?.connection.device, interfaces),
        among: LocalAddress.all(of: interfaces), nodeAndPoolAddresses,
        isSourceAddressConfigured: settings?.connection.sourceAddress == local), since: old)
  }
}
