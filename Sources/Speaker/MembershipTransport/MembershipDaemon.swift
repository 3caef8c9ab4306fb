package import Logging
package import Membership
import NIOCore
import NIOPosix
import ServiceLifecycle
import Synchronization

/// A member of a memberlist cluster on the network. It runs a `MembershipStateMachine` on dedicated threads.
///
/// ```
///  UDP, timers ──▶ MembershipThread ────┐                      ┌─▶ UDP, TCP
///                                       ├─▶ MembershipDriver ──┤
///  TCP ──────────▶ MembershipEventLoop ─┘                      └─▶ MembershipView, events ─▶ observer
/// ```
///
/// The resources that other hosts can consume are bounded. The state machine limits nesting, decompression, message
/// sizes, the table size, and the number and duration of open streams. ``StreamTable`` limits the connections per host
/// and their total memory. Datagrams that cannot be sent immediately are dropped, because the protocol tolerates loss.
/// Messages about misbehaving peers are logged once per minute.
///
/// Only the caller can stop a running member. An error affects only its own datagram or stream, and a lost listening
/// socket is reopened.
package final class MembershipDaemon: ServiceLifecycle.Service {
  struct DesiredState {
    var peers: (addresses: Set<MemberAddress>, names: [String: MemberAddress])?
    var metadata: [UInt8]?
    var keys: [GossipKey]?
    var areKernelProbesEnabled: Bool?
    var isFastRejoinEnabled = false
    var hasLostLink = false

    var loop: MembershipEventLoop?
  }

  private let configuration: MembershipConfiguration
  private let metrics: MembershipMetrics
  private let logger: Logger
  private let observer: @Sendable (MembershipView, [MembershipStateMachine.Event]) -> Void
  private let desiredState = Mutex(DesiredState())

  /// Creates a member.
  ///
  /// - Parameter observer: Called after each change, with the new view and the events. Calls never overlap, and must not
  ///   block.
  package init(
    _ configuration: MembershipConfiguration, metrics: MembershipMetrics, logger: Logger,
    observer: @escaping @Sendable (MembershipView, [MembershipStateMachine.Event]) -> Void
  ) {
    self.configuration = configuration
    self.metrics = metrics
    self.logger = logger
    self.observer = observer
  }

  /// Sets the addresses of the peers that are expected to be members. This member does not join the cluster until
  /// this method has been called.
  ///
  /// - Parameter names: The expected address of each member, keyed by member name. If a member moves to its
  ///   expected address, the change is accepted immediately.
  package func setPeers(_ peers: Set<MemberAddress>, names: [String: MemberAddress] = [:]) {
    updateDesiredState { $0.peers = (peers, names) }
  }

  /// Changes the metadata that this member publishes to the cluster. It must not exceed `Limits.maximumMetadataSize`
  /// bytes.
  package func setMetadata(_ metadata: [UInt8]) {
    guard metadata.count <= Limits.maximumMetadataSize else {
      return assertionFailure("metadata must not exceed the size limit")
    }
    updateDesiredState { $0.metadata = metadata }
  }

  /// Replaces the keys. The first key encrypts by default, and any key can decrypt.
  package func setKeys(_ keys: [GossipKey]) {
    updateDesiredState { $0.keys = keys }
  }

  /// Enables or disables kernel probes, which determine whether an unresponsive member's node is up. Enable them only
  /// if every member does.
  package func setKernelProbesEnabled(_ isEnabled: Bool) {
    updateDesiredState(\.areKernelProbesEnabled, to: isEnabled)
  }

  /// Sets whether recently dead members are contacted continuously, so that they rejoin as soon as an outage ends.
  package func setFastRejoinEnabled(_ isEnabled: Bool) {
    updateDesiredState(\.isFastRejoinEnabled, to: isEnabled)
  }

  /// Sets whether this node has lost the link that gossip uses, which explains the silence of the other members.
  package func setLinkLost(_ isLost: Bool) {
    updateDesiredState(\.hasLostLink, to: isLost)
  }

  /// Leaves the cluster, and waits up to one second for the leave message to propagate.
  ///
  /// This member keeps responding until ``run()`` returns.
  package func leave() async {
    await desiredState.withLock { $0.loop }?.leave()
  }

  /// Runs the member until graceful shutdown or cancellation.
  ///
  /// On graceful shutdown, the member leaves the cluster unless ``leave()`` has already done so. On cancellation, it
  /// stops without leaving.
  ///
  /// - Throws: ``MembershipError`` if the member cannot start listening.
  package func run() async throws {
    let thread = try MembershipThread()
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let loop = MembershipEventLoop(
      configuration, eventLoop: group.next(), thread: thread, metrics: metrics, logger: logger)
    do {
      try await runMember(loop)
    } catch {
      await loop.close()
      updateDesiredState { $0.loop = nil }
      try? await group.shutdownGracefully()
      throw error
    }
    updateDesiredState { $0.loop = nil }
    try await group.shutdownGracefully()
  }

  private func runMember(_ loop: MembershipEventLoop) async throws {
    try await loop.start(observer: observer)
    updateDesiredState { $0.loop = loop }
    try await withGracefulShutdownHandler {
      try await loop.run()
    } onGracefulShutdown: {
      loop.eventLoop.execute { loop.assumeIsolated { $0.leaveAndClose() } }
    }
  }

  /// Sets one property of the desired state. The event loop is not woken if the value is unchanged.
  private func updateDesiredState<Value: Equatable & Sendable>(
    _ property: WritableKeyPath<DesiredState, Value>, to value: Value
  ) {
    guard desiredState.withLock({ $0[keyPath: property] }) != value else { return }
    updateDesiredState { $0[keyPath: property] = value }
  }

  /// Records a change to the desired state. The event loop applies all recorded changes together.
  private func updateDesiredState(_ change: (inout DesiredState) -> Void) {
    let loop = desiredState.withLock { desiredState in
      change(&desiredState)
      return desiredState.loop
    }
    guard let loop else { return }
    loop.eventLoop.execute { [self] in
      let desired = desiredState.withLock { $0 }
      loop.assumeIsolated { $0.update { $0.apply(desired) } }
    }
  }
}
