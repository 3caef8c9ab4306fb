import Layer2
import Layer2Transport
import NetworkAddresses

/// Delays the publication of this node's interfaces while the interface that carries gossip has no carrier.
///
/// The kernel would queue such an update and deliver it when the carrier returns, and other nodes would then take over
/// the addresses of a node that has recovered.
struct CarrierLossDebouncer {
  /// The longest time that an update is held back. The limit matters only if gossip still works over another path.
  /// Otherwise, other nodes detect the failure themselves.
  private static let maximumDelay = Duration.seconds(4)

  /// The time at which the interface that carries gossip lost its carrier.
  private var carrierLossTime: ContinuousClock.Instant?

  /// Returns how long to wait before calling this method again, or nil if the interfaces can be published now.
  mutating func delay(
    for interfaces: [InterfaceStatus], gossipAddress: IPAddress?,
    kernel: @autoclosure () -> KernelAddresses, now: ContinuousClock.Instant
  ) -> Duration? {
    let isDown = interfaces.compactMap(\.responderInterface).contains { interface in
      guard !interface.hasCarrier, let gossipAddress else { return false }
      if case .v4(let address) = gossipAddress { return interface.ipv4Address == address }
      return kernel().networks[interface.name, default: []].contains { $0.contains(gossipAddress) }
    }
    carrierLossTime = isDown ? carrierLossTime ?? now : nil
    guard let carrierLossTime, now - carrierLossTime < Self.maximumDelay else { return nil }
    return Self.maximumDelay - (now - carrierLossTime)
  }
}
