package import NetworkAddresses
import Synchronization

/// Discovers the router on links that have no configured neighbor address (BGP unnumbered), and lets the router
/// discover this host. Both sides send router advertisements. This node's advertisements have a router lifetime of 0,
/// so that no host uses this node as its gateway.
///
/// A dedicated thread tracks the interfaces, which may appear and disappear. Requires NET_RAW.
package final class RouterDiscoveryDaemon: Sendable {
  /// The state of router discovery on one link.
  package enum LinkState: Hashable, Sendable {
    case noInterface
    /// The interface is down, has no carrier, or has no link-local address yet.
    case down
    /// No router has sent an advertisement yet.
    case searching
    /// A router was found. The payload is its link-local address and the interface index.
    case found(IPv6Address, interface: Int32)
    /// The socket could not be opened. The daemon retries every ten seconds.
    case failed(LinuxError)
  }

  struct State {
    var requestedInterfaces: Set<String>
    var publishedLinkStates: [String: LinkState] = [:]
  }

  let state: Mutex<State>
  let signal: ThreadSignal
  private let namespace: NetworkNamespace?
  let continuation: AsyncStream<[String: LinkState]>.Continuation

  /// A single-consumer stream of the latest link states, keyed by interface name. The stream finishes when
  /// ``run()`` returns.
  package let changes: AsyncStream<[String: LinkState]>

  package init(
    interfaces: Set<String> = [], namespace: NetworkNamespace? = nil
  ) throws(LinuxError) {
    state = Mutex(State(requestedInterfaces: interfaces))
    signal = try ThreadSignal()
    self.namespace = namespace
    (changes, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
  }

  /// Sets the names of the interfaces on which to discover routers.
  package func setInterfaces(_ interfaces: Set<String>) {
    state.withLock { $0.requestedInterfaces = interfaces }
    signal.wake()
  }

  /// Runs discovery until the calling task is canceled. Call this method only once.
  package func run() async throws {
    defer { continuation.finish() }
    try await NetworkThread.run(name: "link-routers", in: namespace, signal: signal) { [self] in
      try RouterDiscoveryEventLoop(self).run()
    }
  }
}
