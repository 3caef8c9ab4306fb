import ControllerRuntime
import Layer2
import Layer2Transport
import NetworkAddresses
import Synchronization
import Timekeeping

/// Publishes this node's interfaces in its gossip metadata.
///
/// Updates are delayed while the interface that carries gossip has no carrier. The kernel would queue such an update and
/// deliver it when the carrier returns, and other nodes would then take over the addresses of a node that has recovered.
final class InterfacePublisher: Sendable {
  /// The longest delay. It matters only if gossip finds another path, because other nodes otherwise detect the silence.
  static let carrierLossDelay = Duration.seconds(4)

  let queue: WorkQueue<SingleKey>
  private let announcer: any AddressAnnouncing
  private let gossipAddress: IPAddress?
  private let send: @Sendable ([InterfaceStatus]) -> Void
  /// When the interface that carries gossip lost its carrier.
  private let carrierLoss = Mutex<ContinuousClock.Instant?>(nil)

  init(
    announcer: any AddressAnnouncing, gossipAddress: IPAddress?, time: TimeSource,
    send: @escaping @Sendable ([InterfaceStatus]) -> Void
  ) {
    self.announcer = announcer
    self.gossipAddress = gossipAddress
    self.send = send
    queue = WorkQueue(time: time)
  }

  /// Publishes the current interfaces, or schedules another call through ``queue``.
  func publish(now: ContinuousClock.Instant) {
    // Hold the lock so that changes are published in order.
    carrierLoss.withLock { since in
      let interfaces = announcer.interfaces
      let isDown = interfaces.compactMap(\.responderInterface).contains {
        !$0.hasCarrier && carriesGossip($0)
      }
      since = isDown ? since ?? now : nil
      if let start = since, now - start < Self.carrierLossDelay {
        queue.add(SingleKey("interfaces"), after: Self.carrierLossDelay - (now - start))
      } else {
        send(interfaces)
      }
    }
  }

  private func carriesGossip(_ interface: ResponderInterface) -> Bool {
    guard let gossipAddress else { return false }
    if case .v4(let address) = gossipAddress { return interface.ipv4Address == address }
    return announcer.kernelAddresses.networks[interface.name, default: []]
      .contains { $0.contains(gossipAddress) }
  }
}
