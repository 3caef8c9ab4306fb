import Announcement
import ControllerRuntime
import KubernetesAPI
import Logging
import NetworkAddresses
import Synchronization
import Timekeeping

/// Polls kube-proxy on this node while new addresses are waiting for its rules. This is the I/O layer around
/// ``ProxyWaits``.
final class ProxyWatch: Sendable {
  private static let interval = Duration.milliseconds(50)
  private static let key = SingleKey("kube-proxy")

  let queue: WorkQueue<SingleKey>
  private let time: TimeSource
  private let logger: Logger
  private let ask: @Sendable () async -> ProxyReport?
  private let state: Mutex<State>

  private struct State {
    var waits: ProxyWaits
    var handlers: [@Sendable (NamespacedName) -> Void] = []
  }

  /// - Parameter ask: returns nil when kube-proxy does not answer.
  init(
    node: String, time: TimeSource, logger: Logger,
    ask: @escaping @Sendable () async -> ProxyReport?
  ) {
    queue = WorkQueue(time: time)
    self.time = time
    self.logger = logger
    self.ask = ask
    state = Mutex(State(waits: ProxyWaits(node: node)))
  }

  /// Registers a handler that is called when a Service's addresses become ready to be announced.
  func onServed(_ handler: @escaping @Sendable (NamespacedName) -> Void) {
    state.withLock { $0.handlers.append(handler) }
  }

  /// Returns the addresses of a Service for which this node has no rules yet.
  ///
  /// - Parameter isOld: Whether the Service existed before this process started.
  func unservedAddresses(of service: ServiceSituation, isOld: Bool) -> Set<IPAddress> {
    let (now, wall) = (time.now, time.sinceEpoch)
    let addresses = state.withLock {
      $0.waits.addresses(of: service, isOld: isOld, now: now, time: wall)
    }
    if !addresses.isEmpty { queue.add(Self.key) }
    return addresses
  }

  func reconcile() async -> ReconcileResult {
    guard !state.withLock(\.waits.isEmpty) else { return .done }
    let report = await ask()
    let (now, wall) = (time.now, time.sinceEpoch)
    let (served, handlers, isOver) = state.withLock { state in
      (state.waits.take(report, now: now, time: wall), state.handlers, state.waits.isEmpty)
    }
    for service in served {
      logger.debug(
        "kube-proxy has programmed rules for the Service", metadata: [LogKey.service: "\(service)"])
      for handler in handlers { handler(service) }
    }
    return isOver ? .done : .requeue(after: Self.interval)
  }
}
