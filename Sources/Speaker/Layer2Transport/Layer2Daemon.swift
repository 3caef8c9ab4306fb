package import Layer2
package import LinuxNetwork
package import Logging
package import Metrics
package import NetworkAddresses
import Synchronization

/// Announces addresses on this node's links.
///
/// It replies to ARP requests and neighbor solicitations, and sends gratuitous frames when an address moves here.
///
/// `Layer2Responder` decides what to send and is protected by a lock. A dedicated thread, ``Layer2EventLoop``, owns all
/// sockets. It reads frames and netlink notifications, passes them to the responder and sends the result. Callers only
/// change the responder's state and wake the thread, so ``perform(_:)`` returns immediately and no
/// other work in the process delays a reply. The lock is held for at most one batch of frames.
package final class Layer2Daemon: Sendable {
  package struct Configuration: Sendable {
    /// Regular expressions for the names of interfaces to ignore.
    package var excludedInterfaces = InterfaceExclusion.defaultPatterns
    /// The network namespace of the links. Defaults to the namespace of the process.
    package var namespace: NetworkNamespace?
    package var gratuitousTiming = GratuitousSchedule<IPAddress>.Timing()
    /// The rate limit per requester, or nil to reply to every request.
    package var requesterLimit: ReplyRateLimit? = ReplyRateLimit()
    /// The interval between interface resyncs, which recover from lost netlink notifications.
    package var resynchronizationInterval: Duration = .seconds(60)

    package init() {}
  }

  struct State {
    var responder: Layer2Responder
    var kernelAddresses = KernelAddresses()
    var namedInterfaces: Set<String> = []
    /// The addresses whose counters the event loop thread has yet to remove.
    var releasedAddresses: Set<IPAddress> = []
  }

  /// The state shared with the event loop thread, which holds this lock while it sends frames.
  let state: Mutex<State>
  /// The interfaces, sorted by name. They have a separate lock, because every decision about a Service reads them.
  let knownInterfaces = Mutex<[InterfaceStatus]>([])
  let signal: ThreadSignal
  let configuration: Configuration
  let logger: Logger
  let metricsFactory: any MetricsFactory
  let interfaceContinuation: AsyncStream<[InterfaceStatus]>.Continuation

  /// Yields the interfaces, sorted by name. The first value arrives when the daemon has read them and starts replying.
  /// Another follows whenever the node's interfaces or addresses change.
  ///
  /// The stream supports one consumer, keeps only the newest state, and finishes when ``run()`` returns.
  package let interfaceChanges: AsyncStream<[InterfaceStatus]>

  let linkProbeQueue = LinkProbeQueue()
  let frameCounters = SentFrameCounters()
  let eventContinuation: AsyncStream<AddressEvent>.Continuation

  /// Events about addresses, such as claims by other hosts and completed transfers.
  ///
  /// The stream supports one consumer and finishes when ``run()`` returns. It drops the oldest events if the consumer
  /// falls 4,096 events behind.
  package let events: AsyncStream<AddressEvent>

  /// Creates a daemon.
  ///
  /// - Throws: `InterfaceExclusion.InvalidPattern`, or `LinuxError` if the process is out of file descriptors.
  package init(
    configuration: Configuration = Configuration(), logger: Logger,
    metricsFactory: any MetricsFactory
  ) throws {
    _ = try InterfaceExclusion(configuration.excludedInterfaces)
    self.configuration = configuration
    self.logger = logger
    self.metricsFactory = metricsFactory
    signal = try ThreadSignal()
    state = Mutex(
      State(
        responder: Layer2Responder(
          timing: configuration.gratuitousTiming, requesterLimit: configuration.requesterLimit)))
    (interfaceChanges, interfaceContinuation) = AsyncStream.makeStream(
      bufferingPolicy: .bufferingNewest(1))
    (events, eventContinuation) = AsyncStream.makeStream(
      bufferingPolicy: .bufferingNewest(4096))
  }

  /// Applies a command. After a withdrawal has returned, no further frame is sent for the address.
  package func perform(_ command: Layer2Command) {
    state.withLock { state in
      if case .announce(let address, _, _) = command { state.releasedAddresses.remove(address) }
      state.responder.perform(command, now: .now)
    }
    signal.wake()
  }

  /// Sets the hosts that may legitimately reply for the same addresses as this node.
  package func setPeers(_ peers: Layer2Peers) {
    state.withLock { $0.responder.setPeers(peers) }
    signal.wake()
  }

  /// Sets the interfaces that advertisements list by name. These are used even if they look like part of the Pod
  /// network, which is otherwise ignored.
  package func setNamedInterfaces(_ names: Set<String>) {
    let old = state.withLock { exchange(&$0.namedInterfaces, with: names) }
    if old != names { signal.wake() }
  }

  /// Finds the hosts that reply for addresses on this node's links, and checks whether their TCP ports are open.
  ///
  /// Link probes run concurrently, take up to about a second each, and do not delay announcements.
  package func probeLinks(_ request: LinkProbeRequest) async -> LinkProbeResult {
    await withCheckedContinuation { continuation in
      guard linkProbeQueue.enqueue(request, continuation) else {
        continuation.resume(returning: LinkProbeResult())
        return
      }
      signal.wake()
    }
  }

  /// Returns the number of frames sent for the addresses.
  package func sentFrameCount(for addresses: [IPAddress]) -> SentFrameCount {
    frameCounters.total(for: addresses)
  }

  /// Removes the frame counts and metrics of an address as soon as the daemon no longer replies for it.
  package func removeCounters(of address: IPAddress) {
    state.withLock { _ = $0.releasedAddresses.insert(address) }
    signal.wake()
  }

  /// The status of each interface that is neither excluded nor part of the Pod network, sorted by name. Empty until
  /// ``run()`` has read the interfaces.
  package var interfaces: [InterfaceStatus] { knownInterfaces.withLock { $0 } }

  /// The addresses configured in the kernel, except on interfaces of the Pod network. They are always current, but a new
  /// `arp_ignore` setting is noticed only at the next resynchronization.
  package var kernelAddresses: KernelAddresses { state.withLock { $0.kernelAddresses } }

  /// Announces addresses until the task is canceled or ``stop()`` is called. Call it only once.
  ///
  /// - Throws: `LinuxError` at startup if the namespace cannot be entered, or if netlink or packet sockets are not
  ///   permitted. Later errors do not stop the daemon; see ``Layer2EventLoop``.
  package func run() async throws {
    defer {
      linkProbeQueue.close()
      interfaceContinuation.finish()
      eventContinuation.finish()
    }
    try await NetworkThread.run(name: "layer2", in: configuration.namespace, signal: signal) {
      [self] in
      try Layer2EventLoop(self).run()
    }
  }

  /// Makes ``run()`` return. Stopping sends no frames, because each address is announced by its next owner.
  package func stop() {
    signal.stop()
  }
}
