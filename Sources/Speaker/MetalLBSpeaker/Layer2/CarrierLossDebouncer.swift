import Layer2
import Layer2Transport
import NetworkAddresses

/// Delays gossip updates about this node's interfaces while the gossip interface has no carrier.
///
/// Without the delay, the kernel would queue an update and deliver it when the carrier returns. Other nodes would
/// then take over this node's addresses just after it has recovered.
struct CarrierLossDebouncer {
  /// The maximum delay of an update. This limit matters only if gossip still works over another path. If gossip is
  /// down, other nodes detect the failure themselves.
  private static let maximumDelay = Duration.seconds(4)

  /// The time when the gossip interface lost its carrier.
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
