import NetworkAddresses

/// Decides what this speaker publishes about its own node, and when.
///
/// Some conditions are published only after a delay, because reacting to them immediately would interrupt a node that
/// works.
package struct LocalNode: Sendable {
  /// How long a new speaker gives the running speakers to probe its node before it takes addresses from them.
  package static let probeWindow = Duration.seconds(2)
  /// How long a node that still serves traffic keeps its addresses while it is `NetworkUnavailable`. Calico sets that
  /// condition whenever its Pod restarts.
  package static let networkUnavailableTolerance = Duration.seconds(30)
  /// How long a speaker that started together with the others reports that more may follow. BGP sessions also get this
  /// much time to come up.
  private static let startupPeriod = Duration.seconds(10)
  /// The delay before the loss of the gossip interface's carrier is published.
  ///
  /// Without the delay, the kernel would queue the update and deliver it when the carrier returns. Other nodes would
  /// then take over this node's addresses just after it has recovered.
  private static let carrierLossDelay = Duration.seconds(4)

  var metadata: SpeakerMetadata
  /// The interfaces, or nil until they have been read.
  var interfaces: LocalInterfaces? { didSet { needsInterfaceUpdate = true } }
  /// The interfaces that advertisements name.
  var namedInterfaces: Set<String> = [] { didSet { needsInterfaceUpdate = true } }
  var areBGPSessionsDown = false

  private let gossipAddress: IPAddress?
  private var needsInterfaceUpdate = false
  private var startTime: ContinuousClock.Instant?
  private var carrierLossTime: ContinuousClock.Instant?
  private var networkUnavailableSince: ContinuousClock.Instant?

  init(_ settings: SpeakerStateMachine.Settings) {
    gossipAddress = settings.gossipAddress
    metadata = SpeakerMetadata()
    metadata.capabilities.set(.gracefulRestart, to: settings.usesGracefulRestart)
    metadata.flags = [.recentlyStarted, .awaitingProbes, .unknownInterfaces]
  }

  mutating func start(awaitsProbes: Bool, now: ContinuousClock.Instant) {
    startTime = now
    metadata.flags.set(.awaitingProbes, to: awaitsProbes)
  }

  /// Brings ``metadata`` up to date, and returns when to call this method again.
  ///
  /// - Parameter isMonitored: Whether other speakers would notice if this node stopped serving traffic.
  mutating func update(
    isNetworkUnavailable: Bool, isMonitored: Bool, now: ContinuousClock.Instant
  ) -> ContinuousClock.Instant? {
    var next: ContinuousClock.Instant?
    func hasPassed(_ delay: Duration, since start: ContinuousClock.Instant?) -> Bool {
      guard let deadline = start?.advanced(by: delay) else { return false }
      if now < deadline { next = min(next ?? deadline, deadline) }
      return deadline <= now
    }

    if metadata.flags.contains(.recentlyStarted) {
      let period = metadata.flags.contains(.awaitingProbes) ? Self.probeWindow : Self.startupPeriod
      if hasPassed(period, since: startTime) {
        metadata.flags.subtract([.recentlyStarted, .awaitingProbes])
      }
    }
    metadata.flags.set(
      .bgpSessionsDown, to: areBGPSessionsDown && hasPassed(Self.startupPeriod, since: startTime))

    networkUnavailableSince = isNetworkUnavailable ? networkUnavailableSince ?? now : nil
    let isConfirmed =
      metadata.flags.contains(.networkUnavailable) || !isMonitored
      || hasPassed(Self.networkUnavailableTolerance, since: networkUnavailableSince)
    metadata.flags.set(.networkUnavailable, to: isNetworkUnavailable && isConfirmed)

    guard needsInterfaceUpdate, let published = interfaces?.published else { return next }
    let isGossipLinkDown = published.contains { interface in
      interface.families.isEmpty && interface.links.contains { $0.address == gossipAddress }
    }
    carrierLossTime = isGossipLinkDown ? carrierLossTime ?? now : nil
    if carrierLossTime == nil || hasPassed(Self.carrierLossDelay, since: carrierLossTime) {
      // An interface that does not fit is assumed to work, so failed interfaces come first.
      func rank(_ interface: SpeakerMetadata.Interface) -> (Int, Int, String) {
        (
          namedInterfaces.contains(interface.name) ? 0 : interface.links.isEmpty ? 2 : 1,
          interface.families.isEmpty ? 0 : 1, interface.name
        )
      }
      metadata.interfaces = published.sorted { rank($0) < rank($1) }
      metadata.flags.remove(.unknownInterfaces)
      needsInterfaceUpdate = false
    }
    return next
  }
}
