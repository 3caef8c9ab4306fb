import Layer2
import LinuxNetwork
import Logging
import NetworkAddresses
import Synchronization

/// The event loop of a ``Layer2Daemon``, confined to its thread.
///
/// It owns the sockets and waits for frames, netlink notifications, wakeups and the next gratuitous round.
///
/// Startup fails if interfaces cannot be read or packet sockets are not permitted. Later errors do not stop the loop.
/// Each is logged once and counted, and the operation is retried at the next resynchronization.
final class Layer2EventLoop {
  let daemon: Layer2Daemon
  private let logger: Logger
  private let interfaceExclusion: InterfaceExclusion
  let poller: Poller
  private(set) var interfaceMonitor: InterfaceMonitor
  private var hostInterfaces = HostInterfaces()
  private var hostChange: HostChangeSignal
  private var throttle = NotificationThrottle()
  /// The time at which to read notifications again, or nil if they are not throttled.
  private var throttledUntil: ContinuousClock.Instant?
  private var multicastMemberships = GroupMemberships()
  private var sockets: [SocketKey: SocketBox] = [:]
  /// The link probes in progress.
  var activeLinkProbes: [ActiveLinkProbe] = []
  /// The source port of the latest link probe. It starts at random, to avoid the ports of the previous process.
  var linkProbePort = UInt16.random(in: LinkProbe.sourcePorts)
  private var metrics: Layer2Metrics
  private var nextResynchronization = ContinuousClock.now
  private var nextNeighborTableRead = ContinuousClock.now
  private var hasFinishedStartup = false
  private var isMonitoringInterfaces = true
  private var retryTracker = RetryTracker()
  private var groupsAwaitingJoin: Set<MulticastMembership> = []

  private static let neighborTableReadInterval = Duration.seconds(5)

  /// The poller tokens that do not belong to a packet socket.
  private static let signalToken = UInt64.max
  private static let monitorToken = UInt64.max - 1
  private static let hostChangeToken = UInt64.max - 2

  /// The maximum number of batches read from one socket before the other sockets are served.
  private static let batchesPerTurn = 8

  init(_ daemon: Layer2Daemon) throws {
    self.daemon = daemon
    logger = daemon.logger
    interfaceExclusion = try InterfaceExclusion(daemon.configuration.excludedInterfaces)
    metrics = Layer2Metrics(factory: daemon.metricsFactory, sentFrameCounters: daemon.frameCounters)
    poller = try Poller()
    interfaceMonitor = try InterfaceMonitor()
    hostChange = try HostChangeSignal()
    try poller.add(daemon.signal.descriptor, token: Self.signalToken)
    try poller.add(interfaceMonitor.descriptor, token: Self.monitorToken)
  }

  func run() throws {
    var buffers = FrameBuffers()
    var tokens: [UInt64] = []
    try resynchronize()
    hasFinishedStartup = true
    while !daemon.signal.isStopped {
      if daemon.state.withLock({ $0.namedInterfaces != hostInterfaces.includedNames })
        || ContinuousClock.now >= nextResynchronization
      {
        withMonitorRecovery(resynchronize)
      }
      withMonitorRecovery(resumeNotificationsIfDue)
      applyGroupChanges()
      sendGratuitousRounds(&buffers)
      sendProbes(&buffers)
      deliverEvents()
      removeReleasedCounters()
      let next = advanceLinkProbes(&buffers)
      try poller.wait(timeout: pollTimeout(additionalDeadline: next), into: &tokens)
      for token in tokens {
        switch token {
        case Self.signalToken: daemon.signal.clear()
        case Self.monitorToken: withMonitorRecovery(processNotifications)
        case Self.hostChangeToken: throttledUntil = .now
        case Self.linkProbeTokenBase...: readLinkProbeSockets(token, &buffers)
        default: readFrames(forToken: token, &buffers)
        }
      }
    }
  }

  /// Returns the time until the earliest deadline.
  ///
  /// - Parameter next: An additional deadline to consider.
  private func pollTimeout(additionalDeadline next: ContinuousClock.Instant?) -> Duration {
    let now = ContinuousClock.now
    let nextRound = daemon.state.withLock { $0.responder.nextDeadline(now: now) }
    let times = [nextRound, next, throttledUntil].compactMap(\.self)
    return times.reduce(nextResynchronization, min) - now
  }

  // MARK: Failures

  private func withMonitorRecovery(_ body: () throws(LinuxError) -> Void) {
    do throws(LinuxError) {
      try body()
    } catch {
      recordFailure(error, "cannot watch network interfaces")
      // A failed socket may stay readable forever.
      poller.remove(interfaceMonitor.descriptor)
      poller.remove(hostChange.descriptor)
      isMonitoringInterfaces = false
      throttledUntil = nil
    }
  }

  private func recordFailure(
    _ error: LinuxError, _ message: Logger.Message, _ metadata: Logger.Metadata = [:]
  ) {
    metrics.countFailure()
    let now = ContinuousClock.now
    let (isNew, next) = retryTracker.recordFailure("\(message) \(metadata)", now: now)
    nextResynchronization = min(nextResynchronization, next)
    guard isNew else { return }
    logger.warning(message, metadata: metadata.merging(["error": "\(error)"]) { $1 })
  }

  // MARK: Interfaces

  private func processNotifications() throws(LinuxError) {
    let start = ContinuousClock.now
    let (changes, concernsOnlyPods) = try hostChange.processNotifications(
      of: &interfaceMonitor, updating: &hostInterfaces)
    let didPublish = changes.isEmpty ? false : try apply(changes)
    let now = ContinuousClock.now
    throttledUntil = throttle.recordTurn(duration: now - start, didPublish: didPublish, now: now)
    if concernsOnlyPods, throttledUntil == nil {
      throttledUntil = now + HostChangeSignal.batchInterval
      try poller.add(hostChange.descriptor, token: Self.hostChangeToken)
    }
    if throttledUntil != nil { poller.remove(interfaceMonitor.descriptor) }
  }

  private func resumeNotificationsIfDue() throws(LinuxError) {
    guard let throttledUntil, throttledUntil <= .now else { return }
    self.throttledUntil = nil
    poller.remove(hostChange.descriptor)
    try poller.add(interfaceMonitor.descriptor, token: Self.monitorToken)
  }

  private func resynchronize() throws(LinuxError) {
    nextResynchronization = ContinuousClock.now + daemon.configuration.resynchronizationInterval
    hostInterfaces.includedNames = daemon.state.withLock { $0.namedInterfaces }
    retryTracker.beginAttempt()
    if !isMonitoringInterfaces {
      try interfaceMonitor.reopen()
      hostChange = try HostChangeSignal()
      try poller.add(interfaceMonitor.descriptor, token: Self.monitorToken)
      isMonitoringInterfaces = true
    }
    var changes = try interfaceMonitor.resynchronize()
    // An earlier failure may have dropped changes, so reapply the state of every interface. This also retries opening
    // any missing sockets.
    let interfaces = interfaceMonitor.interfaces
    let removedIndexes = Set(hostInterfaces.all.map(\.index)).subtracting(interfaces.map(\.index))
    changes += interfaces.map { .updated($0) }
    changes += removedIndexes.map { .removed(index: $0) }
    if try !apply(hostInterfaces.apply(changes)), !hasFinishedStartup {
      daemon.interfaceContinuation.yield(daemon.interfaces)
    }
    for group in groupsAwaitingJoin { join(group) }
    retryTracker.endAttempt()
  }

  /// Applies changes of host interfaces. Returns whether the result is new and has therefore been published.
  private func apply(_ changes: [InterfaceTable.Change]) throws(LinuxError) -> Bool {
    let oldStatuses = daemon.interfaces
    let interfaces = hostInterfaces.all
    let topology = LinkTopology(interfaces)
    for change in changes.coalesced() {
      if case .updated(let interface) = change, !interfaceExclusion.excludes(interface.name) {
        try updateInterface(InterfaceStatus(interface, in: topology))
      } else {
        removeInterface(at: change.index)
      }
    }
    // The kernel sends no notification for a bridge whose uplink has changed.
    for old in daemon.interfaces {
      guard let status = topology[old.index].map({ InterfaceStatus($0, in: topology) }),
        status != old
      else { continue }
      try updateInterface(status)
    }
    let statuses = daemon.interfaces
    let own = Set(interfaces.compactMap(\.macAddress)).subtracting([.zero])
    let kernel = KernelAddresses(
      interfaces, links: statuses.filter { $0.responderInterface != nil }.map(\.name))
    let oldKernel = daemon.state.withLock { state in
      state.responder.setLocalMACAddresses(own)
      defer { state.kernelAddresses = kernel }
      return state.kernelAddresses
    }
    let isChanged = statuses != oldStatuses || !kernel.isEquivalent(to: oldKernel)
    if isChanged { daemon.interfaceContinuation.yield(statuses) }
    return isChanged
  }

  /// Applies an interface's status to the sockets and the responder.
  private func updateInterface(_ status: InterfaceStatus) throws(LinuxError) {
    // Open the sockets first, because hosts send requests in response to gratuitous frames.
    try openSockets(for: status)
    daemon.state.withLock { state in
      if let interface = status.responderInterface {
        state.responder.update(interface, now: ContinuousClock.now)
      } else {
        state.responder.removeInterface(status.index)
      }
    }
    let old = publish(status, at: status.index)
    closeSockets(notNeededFor: status)
    if old != status { log(status) }
  }

  private func removeInterface(at index: Int32) {
    daemon.state.withLock { $0.responder.removeInterface(index) }
    let old = publish(nil, at: index)
    for family in AddressFamily.allCases { close(SocketKey(interface: index, family: family)) }
    guard let old else { return }
    logger.info("interface was removed", metadata: ["interface": "\(old.name)"])
  }

  /// Publishes an interface's status to other threads, or removes it if `status` is nil. Returns the previous status.
  private func publish(_ status: InterfaceStatus?, at index: Int32) -> InterfaceStatus? {
    daemon.knownInterfaces.withLock { known in
      let old = known.firstIndex { $0.index == index }.map { known.remove(at: $0) }
      if let status {
        known.insert(status, at: known.firstIndex { status.name < $0.name } ?? known.count)
      }
      return old
    }
  }

  private func log(_ status: InterfaceStatus) {
    switch status.usability {
    case .usable where !status.failedUplinks.isEmpty:
      logger.warning(
        "all uplinks of the interface have failed; other nodes are preferred for its addresses",
        metadata: [
          "interface": "\(status.name)",
          "uplinks": "\(status.failedUplinks.joined(separator: ","))",
        ])
    case .usable(let interface):
      logger.info(
        "interface is usable",
        metadata: [
          "interface": "\(interface.name)", "mac": "\(interface.macAddress)",
          "carrier": "\(interface.hasCarrier)", "arp": "\(interface.supportsARP)",
          "ndp": "\(interface.linkLocalAddress != nil)",
        ])
    case .unusable(let reason):
      logger.info(
        "interface is not usable",
        metadata: ["interface": "\(status.name)", "reason": "\(reason.rawValue)"])
    }
  }

  // MARK: Sockets

  /// Opens the missing sockets of an interface. Throws only at startup, if the process is not permitted to open packet
  /// sockets.
  private func openSockets(for status: InterfaceStatus) throws(LinuxError) {
    guard let interface = status.responderInterface else { return }
    for family in AddressFamily.allCases where interface.supports(family) {
      let key = SocketKey(interface: interface.index, family: family)
      guard sockets[key] == nil else { continue }
      do throws(LinuxError) {
        let box = SocketBox(
          try PacketSocket(
            interface: interface.index,
            filter: family == .ipv4 ? .arp : .neighborDiscovery),
          interfaceName: interface.name)
        try poller.add(box.socket.descriptor, token: key.token)
        sockets[key] = box
      } catch {
        guard hasFinishedStartup || !error.isPermissionDenied else { throw error }
        recordFailure(
          error, "cannot listen on interface",
          ["interface": "\(interface.name)", "family": "\(family)"])
      }
    }
  }

  private func closeSockets(notNeededFor status: InterfaceStatus) {
    for family in AddressFamily.allCases
    where status.responderInterface.map({ !$0.supports(family) }) ?? true {
      close(SocketKey(interface: status.index, family: family))
    }
  }

  private func close(_ key: SocketKey) {
    guard let box = sockets.removeValue(forKey: key) else { return }
    poller.remove(box.socket.descriptor)
  }

  /// Applies the responder's multicast group changes. If a join fails, the interface still receives any frames that
  /// the switch forwards and the NIC's multicast filter accepts.
  private func applyGroupChanges() {
    for change in daemon.state.withLock({ $0.responder.takeGroupChanges() }) {
      switch change {
      case .join(let group): join(group)
      case .leave(let group):
        groupsAwaitingJoin.remove(group)
        multicastMemberships.leave(group)
      }
    }
  }

  private func join(_ group: MulticastMembership) {
    do throws(LinuxError) {
      try multicastMemberships.join(group)
      groupsAwaitingJoin.remove(group)
    } catch {
      groupsAwaitingJoin.insert(group)
      recordFailure(error, "cannot join multicast group")
    }
  }

  // MARK: Frames

  private func readFrames(forToken token: UInt64, _ buffers: inout FrameBuffers) {
    let key = SocketKey(token: token)
    // A notification may have closed the socket in the same loop iteration.
    guard let box = sockets[key] else { return }
    for _ in 0..<Self.batchesPerTurn {
      do throws(LinuxError) {
        try box.socket.receive(into: &buffers.received)
      } catch {
        // The socket reports ENETDOWN once when the interface goes down. Netlink reports the change, too.
        logger.debug(
          "cannot receive frames",
          metadata: ["interface": "\(box.interfaceName)", "error": "\(error)"])
        return
      }
      reply(
        to: buffers.received, from: box, interface: key.interface, &buffers.outgoing,
        &buffers.outcomes)
      guard buffers.received.isFull else { return }
    }
  }

  private func reply(
    to received: borrowing ReceivedFrames, from box: SocketBox, interface: Int32,
    _ outgoing: inout OutgoingFrames, _ outcomes: inout [Layer2Responder.Outcome]
  ) {
    outgoing.removeAll()
    outcomes.removeAll(keepingCapacity: true)
    // Hold the lock while sending, so that no reply is sent after its address has been withdrawn.
    let now = ContinuousClock.now
    let sent = daemon.state.withLock { state in
      for index in 0..<received.count {
        let outcome = state.responder.handleFrame(
          received.frame(at: index), receivedOn: interface, now: now, into: &outgoing.bytes)
        outgoing.endFrame()
        outcomes.append(outcome)
      }
      return send(outgoing, on: box)
    }
    recordMetrics(for: outcomes, sent: sent)
    forwardToLinkProbes(received, on: interface, &outgoing)
    if logger.logLevel <= .debug { log(outcomes, on: box) }
  }

  private func recordMetrics(for outcomes: [Layer2Responder.Outcome], sent: Int) {
    var replies = 0
    for outcome in outcomes {
      switch outcome {
      case .replied(let address):
        replies += 1
        metrics.countRequest(for: address, didReply: replies <= sent)
      case .ignored(let reason):
        metrics.countIgnoredFrame(reason)
      }
    }
  }

  private func removeReleasedCounters() {
    let finished = daemon.state.withLock { state -> Set<IPAddress> in
      let released = state.releasedAddresses
      guard !released.isEmpty else { return [] }
      // A transfer can outlast its Service, and the next reply would create the counters again.
      state.releasedAddresses = released.filter { state.responder.handles($0) }
      return released.subtracting(state.releasedAddresses)
    }
    for address in finished { metrics.removeCounters(of: address) }
  }

  private func log(_ outcomes: [Layer2Responder.Outcome], on box: SocketBox) {
    for outcome in outcomes {
      switch outcome {
      case .replied(let address):
        logger.debug(
          address.family == .ipv4
            ? "got ARP request for service IP, sending response"
            : "got NDP request for service IP, sending response",
          metadata: ["interface": "\(box.interfaceName)", "ip": "\(address)"])
      case .ignored(let reason):
        logger.trace(
          "ignored frame",
          metadata: [
            "interface": "\(box.interfaceName)", "reason": "\(reason.rawValue)",
          ])
      }
    }
  }

  private func sendGratuitousRounds(_ buffers: inout FrameBuffers) {
    daemon.state.withLock { state in
      let now = ContinuousClock.now
      for target in state.responder.takeDueRounds(now: now) {
        let key = SocketKey(interface: target.interface, family: target.address.family)
        guard let box = sockets[key] else { continue }
        buffers.outgoing.removeAll()
        for frame in state.responder.gratuitousFrames(for: target) {
          buffers.outgoing.bytes += frame
          buffers.outgoing.endFrame()
        }
        metrics.countGratuitousFrames(send(buffers.outgoing, on: box), for: target.address)
      }
    }
  }

  /// Sends ARP requests and neighbor solicitations for the addresses that are being probed or watched.
  private func sendProbes(_ buffers: inout FrameBuffers) {
    let now = ContinuousClock.now
    let targets = daemon.state.withLock { $0.responder.takeDueProbes(now: now) }
    guard !targets.isEmpty else { return }
    readNeighborTableIfDue()
    daemon.state.withLock { state in
      for target in targets {
        guard let frame = state.responder.probeFrame(for: target) else { continue }
        send(frame, on: target.interface, target.address.family, &buffers.outgoing)
      }
    }
  }

  // MARK: Other hosts

  /// Publishes the responder's pending address events.
  ///
  /// Before publishing a claim by an unknown host, this method tries to identify the host from the kernel's neighbor
  /// table. Most peers have an entry in that table.
  private func deliverEvents() {
    let events = daemon.state.withLock { $0.responder.takeEvents() }
    for var event in events {
      if case .claimed(var claim) = event, claim.peer == nil {
        readNeighborTableIfDue()
        claim.peer = daemon.state.withLock { $0.responder.peerName(for: claim.macAddress) }
        event = .claimed(claim)
      }
      daemon.eventContinuation.yield(event)
    }
  }

  private func readNeighborTableIfDue() {
    let now = ContinuousClock.now
    guard daemon.state.withLock({ $0.responder.hasPeerAddresses }), now >= nextNeighborTableRead
    else {
      return
    }
    nextNeighborTableRead = now + Self.neighborTableReadInterval
    do throws(LinuxError) {
      let neighbors = try NetworkNeighbor.all()
      daemon.state.withLock { state in
        for neighbor in neighbors {
          state.responder.learn(neighbor.macAddress, for: neighbor.address)
        }
      }
    } catch {
      logger.debug("cannot read the neighbor table", metadata: ["error": "\(error)"])
    }
  }

  /// Sends one frame if the interface has a socket for the family.
  func send(
    _ frame: [UInt8], on interface: Int32, _ family: AddressFamily, _ buffer: inout OutgoingFrames
  ) {
    guard let box = sockets[SocketKey(interface: interface, family: family)] else { return }
    buffer.removeAll()
    buffer.bytes += frame
    buffer.endFrame()
    _ = send(buffer, on: box)
  }

  /// Sends frames and returns how many the kernel accepted.
  private func send(_ frames: borrowing OutgoingFrames, on box: SocketBox) -> Int {
    do throws(LinuxError) {
      return try box.socket.send(frames)
    } catch {
      logger.debug(
        "cannot send frames",
        metadata: ["interface": "\(box.interfaceName)", "error": "\(error)"])
      return 0
    }
  }
}

/// Buffers that are reused for every batch of frames.
struct FrameBuffers: ~Copyable {
  var received = ReceivedFrames()
  var outgoing = OutgoingFrames()
  /// The outcome of each received frame.
  var outcomes: [Layer2Responder.Outcome] = []
}

/// Identifies a packet socket by its interface and address family.
struct SocketKey: Hashable {
  var interface: Int32
  var family: AddressFamily

  /// The poller token, which consists of the interface index and one bit for the family.
  var token: UInt64 {
    UInt64(UInt32(bitPattern: interface)) << 1 | (family == .ipv6 ? 1 : 0)
  }
}

extension SocketKey {
  init(token: UInt64) {
    interface = Int32(truncatingIfNeeded: token >> 1)
    family = token & 1 == 1 ? .ipv6 : .ipv4
  }
}

/// Wraps a noncopyable socket so that it can be stored in a dictionary.
final class SocketBox {
  let socket: PacketSocket
  let interfaceName: String

  init(_ socket: consuming PacketSocket, interfaceName: String) {
    self.socket = socket
    self.interfaceName = interfaceName
  }
}
