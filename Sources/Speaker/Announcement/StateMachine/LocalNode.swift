import Membership
import NetworkAddresses

/// Decides what this speaker publishes about its own node, and when.
///
/// Whatever the node gains takes effect immediately. A loss takes effect once it has outlasted the tolerated outage.
/// The loss of a link is timed only while another node has that link, so an outage of all nodes moves nothing.
package struct LocalNode: Sendable {
  /// The state of the cluster that the published flags depend on.
  struct Context {
    /// All nodes, as all speakers see them.
    var nodes: [String: NodeState]
    /// Whether another speaker probes this node while it is `NetworkUnavailable`.
    var isMonitored: Bool
    var toleratedOutage: Duration
  }

  /// Something that the node has and can lose. The strings are interface names.
  private enum Fact: Hashable {
    /// An interface is configured for a family.
    case support(String, AddressFamily)
    /// An interface also has a carrier.
    case carrier(String, AddressFamily)
    case address(String, LinkAddress)
    case subnet(CIDRBlock)
    case bgpSession

    /// Returns whether the interruption of an interface explains the loss of this fact.
    func isInterrupted(with interface: SpeakerMetadata.Interface) -> Bool {
      switch self {
      case .carrier(let name, _): name == interface.name
      case .address(let name, let link):
        name == interface.name
          && (!interface.isWorking || interface.interruptedFamilies.contains(link.address.family))
      case .support, .subnet, .bgpSession: false
      }
    }
  }

  /// The time by which a loss must outlast the tolerated outage. Gossip has the same margin.
  private static let debounceMargin = Duration.milliseconds(500)

  var metadata: SpeakerMetadata
  /// The interfaces that decisions are based on.
  private(set) var interfaces = LocalInterfaces([:])
  /// The interfaces as the kernel reports them, or nil until they have been read.
  var currentInterfaces: LocalInterfaces? { didSet { hasNewInput = true } }
  /// The interfaces that advertisements name.
  var namedInterfaces: Set<String> = [] { didSet { hasNewInput = true } }
  var areBGPSessionsDown = false { didSet { hasNewInput = true } }

  private let name: String
  /// The facts that are in effect.
  private var facts: Set<Fact> = []
  /// The facts that are in effect although the node has lost them.
  private var losses: Set<Fact> = []
  /// The time since which each loss has been a disadvantage.
  private var lossTimes: [Fact: ContinuousClock.Instant] = [:]
  private var hasNewInput = true
  private var startTime: ContinuousClock.Instant?
  private var networkUnavailableSince: ContinuousClock.Instant?

  init(_ settings: SpeakerStateMachine.Settings) {
    name = settings.policy.node
    metadata = SpeakerMetadata()
    metadata.capabilities.set(.gracefulRestart, to: settings.usesGracefulRestart)
    metadata.capabilities.set(.serviceProbes, to: settings.usesServiceProbes)
    metadata.flags = [.recentlyStarted, .awaitingProbes, .returning, .unknownInterfaces]
    metadata.drainOn = settings.drainOn
    metadata.handover = settings.inheritsHandoverRules ? HandoverStatus() : nil
  }

  mutating func start(awaitsProbes: Bool, nodes: [String: NodeState], now: ContinuousClock.Instant)
  {
    startTime = now
    // A carrier that is missing from the start counts immediately, unless a running speaker has lost it too.
    let peers = nodes.filter { $0.key != name && $0.value.speaker == .running }.compactMap(
      \.value.metadata)
    for interface in interfaces.published where !interface.isWorking {
      let counterparts = peers.flatMap { $0.counterparts(of: interface) }
      let isShared = counterparts.contains { !$0.isWorking && !$0.interruptedFamilies.isEmpty }
      if !isShared { facts.subtract(losses.filter { $0.isInterrupted(with: interface) }) }
    }
    hasNewInput = true
    metadata.flags.set([.awaitingProbes, .returning], to: awaitsProbes)
  }

  /// Brings ``metadata`` and ``interfaces`` up to date, and returns when to call this method again.
  mutating func update(_ context: Context, now: ContinuousClock.Instant) -> ContinuousClock.Instant?
  {
    let node = context.nodes[name]
    let delay = context.toleratedOutage + Self.debounceMargin
    updateFacts(nodes: context.nodes, delay: delay, now: now)
    var next = lossTimes.values.min()?.advanced(by: delay)
    func hasPassed(_ delay: Duration, since start: ContinuousClock.Instant?) -> Bool {
      guard let deadline = start?.advanced(by: delay) else { return false }
      if now < deadline { next = min(next ?? deadline, deadline) }
      return deadline <= now
    }

    if metadata.flags.contains(.recentlyStarted) {
      let period =
        metadata.flags.contains(.awaitingProbes)
        ? OwnershipTiming.probeWindow : OwnershipTiming.startupPeriod
      if hasPassed(period, since: startTime) {
        metadata.flags.subtract([.recentlyStarted, .awaitingProbes])
      }
    }
    if metadata.flags.contains(.returning), !metadata.flags.contains(.awaitingProbes) {
      let isHeldBack = node?.unservedTraffic.isEmpty == false
      if !isHeldBack || hasPassed(OwnershipTiming.returnLimit, since: startTime) {
        metadata.flags.remove(.returning)
      }
    }
    let areSessionsDown = !facts.contains(.bgpSession)
    metadata.flags.set(
      .bgpSessionsDown,
      to: areSessionsDown && hasPassed(OwnershipTiming.startupPeriod, since: startTime))

    let isUnavailable = node?.isNetworkUnavailable == true
    networkUnavailableSince = isUnavailable ? networkUnavailableSince ?? now : nil
    let isConfirmed =
      metadata.flags.contains(.networkUnavailable) || !context.isMonitored
      || hasPassed(OwnershipTiming.networkUnavailableTolerance, since: networkUnavailableSince)
    metadata.flags.set(.networkUnavailable, to: isUnavailable && isConfirmed)
    return next
  }

  // MARK: Facts

  private var currentFacts: Set<Fact> {
    var current: Set<Fact> = areBGPSessionsDown ? [] : [.bgpSession]
    guard let currentInterfaces else { return current }
    current.formUnion(currentInterfaces.subnets.map(Fact.subnet))
    for case (let name, .usable(let families)) in currentInterfaces.supportByName {
      current.formUnion(families.map { .support(name, $0) })
    }
    for interface in currentInterfaces.published {
      current.formUnion(interface.families.map { .carrier(interface.name, $0) })
      current.formUnion(interface.links.map { .address(interface.name, $0) })
    }
    return current
  }

  private mutating func updateFacts(
    nodes: [String: NodeState], delay: Duration, now: ContinuousClock.Instant
  ) {
    if exchange(&hasNewInput, with: false) {
      let current = currentFacts
      if startTime == nil {
        // The previous speaker may have had any of the carriers.
        facts = []
        for case .support(let name, let family) in current { facts.insert(.carrier(name, family)) }
      }
      losses = facts.subtracting(current)
      facts = current.union(losses)
      lossTimes = lossTimes.filter { losses.contains($0.key) }
      updateInterfaces()
    }
    guard !losses.isEmpty else { return }
    let shared = interfaces.published.filter { isInterruptedEverywhere($0, nodes) }
    for loss in losses {
      let isShared = shared.contains(where: loss.isInterrupted)
      lossTimes[loss] = isShared ? nil : lossTimes[loss] ?? now
    }
    let lasting = lossTimes.filter { $0.value + delay <= now }.keys
    guard !lasting.isEmpty else { return }
    facts.subtract(lasting)
    losses.subtract(lasting)
    for loss in lasting { lossTimes[loss] = nil }
    updateInterfaces()
  }

  /// Returns whether an existing interface is interrupted, and no other node is known to have what it has lost.
  private func isInterruptedEverywhere(
    _ interface: SpeakerMetadata.Interface, _ nodes: [String: NodeState]
  ) -> Bool {
    guard !interface.interruptedFamilies.isEmpty,
      currentInterfaces?.supportByName[interface.name] != nil
    else {
      return false
    }
    if isCutOff(from: nodes) { return true }
    return !nodes.contains { other, node in
      other != name && node.gossip == .alive
        && node.metadata?.hasWorkingCounterpart(of: interface) == true
    }
  }

  /// Returns whether this node has lost the link that gossip uses. It then suspects one member after another, and its
  /// metadata of the remaining members is out of date.
  private func isCutOff(from nodes: [String: NodeState]) -> Bool {
    let hasLostNodeNetwork = nodeNetworkInterfaces(in: nodes).contains { !$0.isWorking }
    return hasLostNodeNetwork && nodes.values.contains { $0.gossip == .suspected }
  }

  /// Returns the interfaces that have a subnet with one of this node's Node addresses, which gossip uses.
  func nodeNetworkInterfaces(in nodes: [String: NodeState]) -> [SpeakerMetadata.Interface] {
    let addresses = nodes[name]?.addresses ?? []
    return interfaces.published.filter { interface in
      interface.links.contains { link in addresses.contains { link.subnet.contains($0) } }
    }
  }

  /// Derives ``interfaces`` from what the kernel reports and the ``losses``.
  private mutating func updateInterfaces() {
    guard let currentInterfaces else { return }
    let old = exchange(&interfaces, with: currentInterfaces)
    for case .subnet(let subnet) in losses { interfaces.subnets.append(subnet) }
    for case .support(let name, let family) in losses {
      if case .usable(let families) = interfaces.supportByName[name] {
        interfaces.supportByName[name] = .usable(families.union([family]))
      } else {
        interfaces.supportByName[name] = .usable([family])
        interfaces.explicitOnlyNames.set(name, isMember: old.explicitOnlyNames.contains(name))
      }
    }
    var published = Dictionary(currentInterfaces.published.map { ($0.name, $0) }) { $1 }
    for earlier in startTime == nil ? currentInterfaces.published : old.published {
      let name = earlier.name
      let families = AddressFamily.allCases.filter { losses.contains(.carrier(name, $0)) }
      let links = earlier.links.filter { losses.contains(.address(name, $0)) }
      guard !families.isEmpty || !links.isEmpty else { continue }
      var interface =
        published[name] ?? .init(name: name, macAddress: earlier.macAddress, families: [])
      interface.interruptedFamilies = Set(families)
      interface.families.formUnion(families)
      interface.links = (interface.links + links).sorted { $0.address < $1.address }
      published[name] = interface
    }
    interfaces.subnets.sort()
    interfaces.published = published.values.sorted { rank($0) < rank($1) }
    metadata.interfaces = interfaces.published
    metadata.flags.remove(.unknownInterfaces)
  }

  /// Orders the interfaces for publication. One that does not fit is assumed to work, so failed ones come first.
  private func rank(_ interface: SpeakerMetadata.Interface) -> (Int, Int, String) {
    (
      namedInterfaces.contains(interface.name) ? 0 : interface.links.isEmpty ? 2 : 1,
      interface.isWorking ? 1 : 0, interface.name
    )
  }
}
