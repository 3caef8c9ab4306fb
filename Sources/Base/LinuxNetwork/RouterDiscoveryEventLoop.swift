import NetworkAddresses
import Synchronization

/// The event loop that runs on the dedicated thread of a ``RouterDiscoveryDaemon``.
final class RouterDiscoveryEventLoop {
  private final class LinkDiscovery {
    let interface: NetworkInterface
    let socket: RouterDiscoverySocket
    var stateMachine: RouterDiscoveryStateMachine

    init(_ interface: NetworkInterface, now: ContinuousClock.Instant) throws(LinuxError) {
      self.interface = interface
      socket = try RouterDiscoverySocket(interface)
      stateMachine = RouterDiscoveryStateMachine(now: now)
    }
  }

  private let daemon: RouterDiscoveryDaemon
  private let poller: Poller
  private var monitor: InterfaceMonitor
  private var discoveriesByInterface: [String: LinkDiscovery] = [:]
  private var failuresByInterface: [String: (error: LinuxError, retry: ContinuousClock.Instant)] =
    [:]

  private static let signalToken = UInt64.max
  private static let monitorToken = UInt64.max - 1
  private static let retryInterval = Duration.seconds(10)

  init(_ daemon: RouterDiscoveryDaemon) throws(LinuxError) {
    self.daemon = daemon
    poller = try Poller()
    monitor = try InterfaceMonitor()
    try poller.add(daemon.signal.descriptor, token: Self.signalToken)
    try poller.add(monitor.descriptor, token: Self.monitorToken)
    _ = try monitor.resynchronize()
  }

  func run() throws(LinuxError) {
    var tokens: [UInt64] = []
    while !daemon.signal.isStopped {
      reconcileInterfaces()
      for discovery in discoveriesByInterface.values { sendDueMessages(for: discovery) }
      publishLinkStates()
      try poller.wait(timeout: pollTimeout, into: &tokens)
      for token in tokens {
        switch token {
        case Self.signalToken: daemon.signal.clear()
        case Self.monitorToken: _ = try monitor.processNotifications()
        default: receiveMessages(token: token)
        }
      }
    }
  }

  private var pollTimeout: Duration? {
    let due =
      discoveriesByInterface.values.map(\.stateMachine.nextAdvertisementTime)
      + failuresByInterface.values.map(\.retry)
    return due.min().map { $0 - ContinuousClock.now }
  }

  /// Starts router discovery on the requested links that are up, and stops it on all other links.
  private func reconcileInterfaces() {
    let requested = daemon.state.withLock { $0.requestedInterfaces }
    let usable = monitor.interfaces(named: requested).filter { interface in
      interface.flags.isSuperset(of: [.up, .running]) && interface.linkLocalAddress != nil
    }
    for (name, discovery) in discoveriesByInterface
    where !usable.contains(where: { $0.name == name && $0.index == discovery.interface.index }) {
      poller.remove(discovery.socket.descriptor)
      discoveriesByInterface[name] = nil
    }
    let now = ContinuousClock.now
    failuresByInterface = failuresByInterface.filter {
      requested.contains($0.key) && $0.value.retry > now
    }
    for interface in usable
    where discoveriesByInterface[interface.name] == nil
      && failuresByInterface[interface.name] == nil
    {
      do throws(LinuxError) {
        let discovery = try LinkDiscovery(interface, now: now)
        try poller.add(
          discovery.socket.descriptor, token: UInt64(UInt32(bitPattern: interface.index)))
        discoveriesByInterface[interface.name] = discovery
      } catch {
        failuresByInterface[interface.name] = (error, now + Self.retryInterval)
      }
    }
  }

  /// Sends an advertisement if one is due, plus a solicitation while no router is known. A failed send is retried at
  /// the next interval.
  private func sendDueMessages(for discovery: LinkDiscovery) {
    guard discovery.stateMachine.takeDueAdvertisement(now: ContinuousClock.now) else { return }
    try? discovery.socket.send(.advertisement)
    guard discovery.stateMachine.router == nil else { return }
    try? discovery.socket.send(.solicitation)
    let neighbors = (try? NetworkNeighbor.all()) ?? []
    discovery.stateMachine.inferRouter(
      from: neighbors.compactMap { neighbor in
        guard neighbor.interfaceIndex == discovery.interface.index,
          case .v6(let address) = neighbor.address
        else { return nil }
        return address.isLinkLocal ? address : nil
      })
  }

  private func receiveMessages(token: UInt64) {
    // Discovery on this link may have been stopped earlier in this iteration.
    guard
      let discovery = discoveriesByInterface.values.first(where: {
        $0.interface.index == Int32(truncatingIfNeeded: token)
      })
    else { return }
    // Errors are ignored: they mean that the link went down, which the interface monitor also reports.
    try? discovery.socket.receive { message, source in
      switch (message, source) {
      case (.advertisement, .v6(let router)):
        discovery.stateMachine.handleAdvertisement(from: router)
      case (.advertisement, .v4): break
      case (.solicitation, _): discovery.stateMachine.handleSolicitation(now: ContinuousClock.now)
      }
    }
  }

  private func publishLinkStates() {
    let links = daemon.state.withLock { state -> [String: RouterDiscoveryDaemon.LinkState]? in
      let interfaces = monitor.interfaces(named: state.requestedInterfaces).map(\.name)
      var links: [String: RouterDiscoveryDaemon.LinkState] = [:]
      for name in state.requestedInterfaces {
        links[name] =
          if let discovery = discoveriesByInterface[name] {
            discovery.stateMachine.router.map { .found($0, interface: discovery.interface.index) }
              ?? .searching
          } else if let failure = failuresByInterface[name] {
            .failed(failure.error)
          } else {
            interfaces.contains(name) ? .down : .noInterface
          }
      }
      guard links != state.publishedLinkStates else { return nil }
      state.publishedLinkStates = links
      return links
    }
    if let links { daemon.continuation.yield(links) }
  }
}
