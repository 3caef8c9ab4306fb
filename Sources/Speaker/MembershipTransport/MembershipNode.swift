package import Logging
package import Membership
import NIOCore
import NIOPosix
import ServiceLifecycle
import Synchronization

/// A member of a memberlist cluster on the network. It runs a `Memberlist` on a dedicated thread.
///
/// ```
///  UDP ──▶ DatagramReceiver ─┐                    ┌─▶ UDP
///  TCP ──▶ StreamHandler ────┼─▶ MembershipLoop ──┼─▶ TCP
///  timers ───────────────────┘    (Memberlist)    └─▶ MembershipView, events ─▶ observer
/// ```
///
/// The resources that other hosts can consume are bounded. The state machine limits nesting, decompression, message
/// sizes, the table size, and the number and duration of open streams. ``StreamTable`` limits the connections per host
/// and their total memory. Datagrams that cannot be sent immediately are dropped, because the protocol tolerates loss.
/// Messages about misbehaving peers are logged once per minute.
///
/// Only the caller can stop a running member. An error affects only its own datagram or stream, and lost sockets are
/// reopened.
package final class MembershipNode: ServiceLifecycle.Service {
  private struct Wishes {
    var peers: (addresses: Set<MemberAddress>, names: [String: MemberAddress])?
    var metadata: [UInt8]?
    var keys: [GossipKey]?
    var watchesNodes: Bool?
    var hasFastFailover = false
    var linkAddresses: [String: Set<MemberAddress>] = [:]
    var loop: MembershipLoop?
  }

  private let configuration: MembershipConfiguration
  private let metrics: MembershipMetrics
  private let logger: Logger
  private let observer: @Sendable (MembershipView, [Memberlist.Event]) -> Void
  private let wishes = Mutex(Wishes())
  private let lastView = Mutex(MembershipView())

  /// Creates a member.
  ///
  /// - Parameter observer: Called on the member's thread after each change, with the new view and the events. It must
  ///   not block.
  package init(
    _ configuration: MembershipConfiguration, metrics: MembershipMetrics, logger: Logger,
    observer: @escaping @Sendable (MembershipView, [Memberlist.Event]) -> Void
  ) {
    self.configuration = configuration
    self.metrics = metrics
    self.logger = logger
    self.observer = observer
  }

  /// The latest view of the cluster, which is empty before ``run()``.
  package var view: MembershipView { lastView.withLock { $0 } }

  /// Sets the addresses that should be members. This member does not join before the first call.
  ///
  /// - Parameter names: The expected address of each member name. A name that appears at its new address is accepted
  ///   immediately.
  package func setPeers(_ peers: Set<MemberAddress>, names: [String: MemberAddress] = [:]) {
    wish { $0.peers = (peers, names) }
  }

  /// Changes the metadata that all members receive. It must not exceed `Limits.metadata` bytes.
  package func setMetadata(_ metadata: [UInt8]) {
    guard metadata.count <= Limits.metadata else {
      return assertionFailure("metadata must not exceed the size limit")
    }
    wish { $0.metadata = metadata }
  }

  /// Replaces the keys. The first key encrypts, and any key can decrypt.
  package func setKeys(_ keys: [GossipKey]) {
    wish { $0.keys = keys }
  }

  /// Enables or disables kernel probes, which determine whether an unresponsive member's node is up. Enable them only
  /// if every member does.
  package func watchNodes(_ isOn: Bool) {
    guard wishes.withLock({ $0.watchesNodes }) != isOn else { return }
    wish { $0.watchesNodes = isOn }
  }

  /// Sets whether a silent node is declared dead without waiting for ``MemberlistParameters/toleratedSilence``.
  package func setFastFailover(_ isEnabled: Bool) {
    guard wishes.withLock({ $0.hasFastFailover }) != isEnabled else { return }
    wish { $0.hasFastFailover = isEnabled }
  }

  /// Sets each member's addresses on the links that it announces on, at which its kernel is also probed.
  package func setLinkAddresses(_ addresses: [String: Set<MemberAddress>]) {
    guard wishes.withLock({ $0.linkAddresses }) != addresses else { return }
    wish { $0.linkAddresses = addresses }
  }

  /// Leaves the cluster, and returns once the leave message has spread or after one second.
  ///
  /// This member keeps responding until ``run()`` returns.
  package func leave() async {
    await wishes.withLock { $0.loop }?.leave()
  }

  /// Runs the member until graceful shutdown or cancellation.
  ///
  /// On graceful shutdown, the member leaves the cluster unless ``leave()`` has already done so. On cancellation, it
  /// stops without leaving.
  ///
  /// - Throws: ``MembershipError`` if the member cannot start listening.
  package func run() async throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let loop = MembershipLoop(
      configuration, eventLoop: group.next(), metrics: metrics, logger: logger
    ) { [self] view, events in
      lastView.withLock { $0 = view }
      observer(view, events)
    }
    do {
      try await takePart(loop)
      await loop.close()
    } catch {
      await loop.close()
      wish { $0.loop = nil }
      try? await group.shutdownGracefully()
      throw error
    }
    wish { $0.loop = nil }
    try await group.shutdownGracefully()
  }

  private func takePart(_ loop: MembershipLoop) async throws {
    try await loop.start(configuration)
    wish { $0.loop = loop }
    await withTaskCancellationHandler {
      await withGracefulShutdownHandler {
        await loop.keepSockets(configuration)
      } onGracefulShutdown: {
        loop.eventLoop.execute { loop.assumeIsolated { $0.leaveAndClose() } }
      }
    } onCancel: {
      loop.eventLoop.execute { loop.assumeIsolated { $0.close() } }
    }
  }

  /// Records a change to the desired state. The event loop applies all recorded changes together.
  private func wish(_ change: (inout Wishes) -> Void) {
    let loop = wishes.withLock { wishes in
      change(&wishes)
      return wishes.loop
    }
    guard let loop else { return }
    loop.eventLoop.execute { [self] in
      loop.assumeIsolated { loop in
        let (peers, metadata, keys, watchesNodes) = wishes.withLock {
          ($0.peers, $0.metadata, $0.keys, $0.watchesNodes)
        }
        if let keys { loop.setKeys(keys) }
        // ``setMetadata(_:)`` has checked the length.
        if let metadata { try? loop.setMetadata(metadata) }
        loop.setLinkAddresses(wishes.withLock { $0.linkAddresses })
        loop.setFastFailover(wishes.withLock { $0.hasFastFailover })
        if let watchesNodes { loop.watchNodes(watchesNodes) }
        if let peers { loop.setPeers(peers.addresses, names: peers.names) }
      }
    }
  }
}
