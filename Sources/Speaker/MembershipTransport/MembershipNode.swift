package import Logging
package import Membership
import NIOCore
import NIOPosix
import ServiceLifecycle
import Synchronization

/// A member of a memberlist cluster on the network: runs a ``Memberlist`` on a thread of its own.
///
/// ```
///  UDP ──▶ DatagramReceiver ─┐                    ┌─▶ UDP
///  TCP ──▶ StreamHandler ────┼─▶ MembershipLoop ──┼─▶ TCP
///  timers ───────────────────┘    (Memberlist)    └─▶ MembershipView, events ─▶ observer
/// ```
///
/// Other hosts can use only limited resources: the core limits nesting, expansion, message sizes, the table, unfinished
/// streams and their time. ``StreamTable`` limits the connections of one host and the memory of all. Datagrams that cannot be
/// sent at once are dropped, as the protocol tolerates loss. Log lines about bad peers come once a minute.
///
/// Only the caller ends a running member. An error of a datagram or a stream concerns nothing else, and lost sockets are
/// opened again.
package final class MembershipNode: ServiceLifecycle.Service {
  private struct Wishes {
    var peers: (addresses: Set<MemberAddress>, names: [String: MemberAddress])?
    var metadata: [UInt8]?
    var keys: [GossipKey]?
    var watchesNodes: Bool?
    var loop: MembershipLoop?
  }

  private let configuration: MembershipConfiguration
  private let metrics: MembershipMetrics
  private let logger: Logger
  private let observer: @Sendable (MembershipView, [Memberlist.Event]) -> Void
  private let wishes = Mutex(Wishes())
  private let lastView = Mutex(MembershipView())

  /// - Parameter observer: called on the member's thread after each change, with the new view and the events. It must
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

  /// The last view of the members; empty before ``run()``.
  package var view: MembershipView { lastView.withLock { $0 } }

  /// Sets the addresses that should be members. This member does not join before the first call.
  ///
  /// - Parameter names: the known address of each name. A name at a new address counts as a member at once.
  package func setPeers(_ peers: Set<MemberAddress>, names: [String: MemberAddress] = [:]) {
    wish { $0.peers = (peers, names) }
  }

  /// Changes the metadata that all members receive. More than ``Limits/metadata`` bytes are refused.
  package func setMetadata(_ metadata: [UInt8]) {
    guard metadata.count <= Limits.metadata else {
      return assertionFailure("metadata must not exceed the size limit")
    }
    wish { $0.metadata = metadata }
  }

  /// Changes the keys: the first encrypts, all decrypt.
  package func setKeys(_ keys: [GossipKey]) {
    wish { $0.keys = keys }
  }

  /// Sets whether this member asks the kernels of silent nodes whether they live, which takes less than a second. For clusters
  /// in which every member does.
  package func watchNodes(_ isOn: Bool) {
    guard wishes.withLock({ $0.watchesNodes }) != isOn else { return }
    wish { $0.watchesNodes = isOn }
  }

  /// Leaves the cluster, and returns when enough others know, or after a second. This member still answers until
  /// ``run()`` ends.
  package func leave() async {
    await wishes.withLock { $0.loop }?.leave()
  }

  /// Runs until graceful shutdown, when it leaves the cluster unless ``leave()`` has done so, or until cancellation, when it
  /// does not.
  ///
  /// Throws ``MembershipError`` when it cannot listen at the start.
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

  /// Records a change. The event loop takes all recorded changes together.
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
        if let watchesNodes { loop.watchNodes(watchesNodes) }
        if let peers { loop.setPeers(peers.addresses, names: peers.names) }
      }
    }
  }
}
