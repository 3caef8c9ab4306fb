package import Layer2
package import LinuxNetwork
package import Logging
package import Metrics
package import NetworkAddresses
import Synchronization

/// Announces addresses on this node's links: answers ARP requests and neighbour solicitations for them, and sends
/// gratuitous frames when an address moves here.
///
/// ``Layer2Responder`` decides what to send, and sits behind a lock. A thread of its own, in ``AnnouncerLoop``, owns
/// every socket: it reads frames and netlink notifications, asks the responder, and sends. Callers only change the
/// responder's state and wake the thread, so ``announce(_:interfaces:)`` returns at once and no other work of the
/// program delays an answer. The lock is held for one batch of frames at most.
package final class Layer2Announcer: Sendable {
  package struct Configuration: Sendable {
    /// Regular expressions; an interface whose name matches one is ignored.
    package var excludedInterfaces = InterfaceExclusion.defaultPatterns
    /// The network namespace of the links. Nil is that of the process.
    package var namespace: NetworkNamespace?
    package var timing = GratuitousSchedule<IPAddress>.Timing()
    /// Nil answers every request.
    package var requesterLimit: RequesterLimit? = RequesterLimit()
    /// The interval at which interfaces are read again, in case a notification was lost.
    package var resynchronizationInterval: Duration = .seconds(60)

    package init() {}
  }

  struct State {
    var responder: Layer2Responder
    var kernelAddresses = KernelAddresses()
    var recorder = FlightRecorder()
  }

  /// The thread holds this lock while it sends.
  let state: Mutex<State>
  /// Sorted by name. They have a lock of their own, as each decision about a Service reads them.
  let knownInterfaces = Mutex<[InterfaceStatus]>([])
  let signal: ThreadSignal
  let configuration: Configuration
  let logger: Logger
  let metricsFactory: any MetricsFactory
  let interfaceContinuation: AsyncStream<[InterfaceStatus]>.Continuation

  /// The interfaces, by name: once when they have been read, which is when answering begins, and after each change. For
  /// one consumer, which gets the newest state and may miss earlier ones. Ends with ``run()``.
  package let interfaceChanges: AsyncStream<[InterfaceStatus]>

  let inquiries = LinkInquiries()
  let sent = SentFrames()
  let reportContinuation: AsyncStream<AddressReport>.Continuation

  /// The events of addresses that come from the links or from timers. For one consumer, which loses the oldest when it
  /// falls thousands behind. Ends with ``run()``.
  package let reports: AsyncStream<AddressReport>

  /// Throws ``InterfaceExclusion/InvalidPattern``, or ``LinuxError`` when the process has no descriptors left.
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
          timing: configuration.timing, requesterLimit: configuration.requesterLimit)))
    (interfaceChanges, interfaceContinuation) = AsyncStream.makeStream(
      bufferingPolicy: .bufferingNewest(1))
    (reports, reportContinuation) = AsyncStream.makeStream(
      bufferingPolicy: .bufferingNewest(4096))
  }

  /// Announces an address on the given interfaces, those that exist now and those that come later. A repeated call
  /// changes nothing. With another selection, only interfaces that are new to the address get gratuitous frames. Other
  /// options take effect at once.
  package func announce(
    _ address: IPAddress, interfaces: NameSelection, options: AnnouncementOptions = .init()
  ) {
    state.withLock { state in
      let now = ContinuousClock.now
      let wasAnswered = state.responder.answers(address)
      state.responder.announce(address, on: interfaces, options: options, now: now)
      if !wasAnswered, state.responder.answers(address) {
        state.recorder.begin(address, now: now)
      }
    }
    signal.wake()
  }

  /// Stops answering for an address. When this returns, no further frame for it is sent.
  package func withdraw(_ address: IPAddress) {
    change { $0.withdraw(address) }
  }

  /// Still answers for an address until its next owner announces it, or the time is up. A report tells which.
  package func handOver(_ address: IPAddress, within duration: Duration) {
    change {
      let now = ContinuousClock.now
      $0.handOver(address, until: now + duration, now: now)
    }
  }

  /// Stops answering for an address, and regularly reports its owner.
  package func watch(_ address: IPAddress, interfaces: NameSelection) {
    change { $0.watch(address, on: interfaces, now: ContinuousClock.now) }
  }

  /// Answers for an address in the place of a node whose speaker is away for a moment, with that node's hardware address.
  package func assist(
    _ address: IPAddress, interfaces: NameSelection, as owner: LinkAddresses
  ) {
    change { $0.assist(address, on: interfaces, as: owner) }
  }

  /// Ends that once the owner announces the address itself, or the time is up.
  package func endAssistance(_ address: IPAddress, within duration: Duration) {
    change { $0.endAssistance(address, until: ContinuousClock.now + duration) }
  }

  /// Repeats the gratuitous frames of an announced address, after another host has claimed it.
  package func defend(_ address: IPAddress) {
    change { $0.defend(address, now: ContinuousClock.now) }
  }

  /// Sets the hosts that may legitimately answer for the same addresses as this one.
  package func setPeers(_ peers: Peers) {
    change { $0.setPeers(peers) }
  }

  /// Finds the hosts that answer for addresses on this node's links, and checks whether TCP ports open there. Questions are
  /// answered one after the other, each within a second or so, and delay no announcement.
  package func inquire(_ question: LinkQuestion) async -> LinkTestimony {
    await withCheckedContinuation { continuation in
      guard inquiries.add(question, continuation) else {
        continuation.resume(returning: LinkTestimony())
        return
      }
      signal.wake()
    }
  }

  /// The frames about some addresses that were sent since the start.
  package func sentFrames(about addresses: [IPAddress]) -> SentFrameCount {
    sent.count(addresses)
  }

  /// The frames around the last move of addresses to this node: 64 at most for each, as far as there are any.
  package func recordedFrames(about addresses: [IPAddress]) -> [LinkFrame] {
    let frames = state.withLock { state in addresses.flatMap { state.recorder.frames(about: $0) } }
    let interfaces = interfaces
    return frames.sorted { $0.time < $1.time }.map { frame in
      let name = interfaces.first { $0.index == frame.interface }?.name
      return LinkFrame(time: frame.time, interface: name ?? "", bytes: frame.bytes)
    }
  }

  private func change(_ body: (inout Layer2Responder) -> Void) {
    state.withLock { body(&$0.responder) }
    signal.wake()
  }

  /// The interfaces that are not excluded, by name, with the reason why one cannot be used. Empty before ``run()`` has
  /// read them.
  package var interfaces: [InterfaceStatus] { knownInterfaces.withLock { $0 } }

  /// The addresses of the kernel at the last resynchronization of interfaces.
  package var kernelAddresses: KernelAddresses { state.withLock { $0.kernelAddresses } }

  /// Announces until the calling task is cancelled or ``stop()`` is called, and then returns. Runs once.
  ///
  /// Throws ``LinuxError`` when it cannot begin: the namespace cannot be entered, or netlink or packet sockets are not
  /// permitted. Later errors do not end it; see ``AnnouncerLoop``.
  package func run() async throws {
    defer {
      inquiries.end()
      interfaceContinuation.finish()
      reportContinuation.finish()
    }
    try await NetworkThread.run(name: "layer2", in: configuration.namespace, signal: signal) {
      [self] in
      try AnnouncerLoop(self).run()
    }
  }

  /// Ends ``run()``. No frame is sent: the next owner of an address announces it.
  package func stop() {
    signal.stop()
  }
}
