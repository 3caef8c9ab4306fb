import Announcement
import KubernetesAPI
import NetworkAddresses

/// Tracks the other nodes that send from this node's layer 2 addresses, and decides when to announce an address again.
///
/// A node that holds a connection replies to the client directly. A gateway that learns from routed packets, such as Cisco
/// ACI, then sends it new connections too. That is harmless until the node can no longer serve them.
struct OtherSenders: Sendable {
  /// The duration of a burst of announcements.
  private static let repeatInterval = Duration.seconds(5)
  /// The time for which a Pod may keep sending after it has stopped serving. Its node can hold a dead connection for much longer.
  private static let repeatLimit = Duration.seconds(60)

  /// The addresses that each responding peer holds.
  private var held: [String: AddressBitmap] = [:]
  /// The peers that no longer hold an address. The gateway may still send it to one of them.
  private var former: [IPAddress: Set<String>] = [:]
  private var owned: Set<IPAddress> = []
  /// For each owned address of a `Local` Service, the nodes with a Pod that still serves.
  private var servingNodes: [IPAddress: Set<String>] = [:]
  /// The addresses that a peer holds without such a Pod, and the remaining times at which to announce them.
  private var repeats: [IPAddress: ArraySlice<ContinuousClock.Instant>] = [:]

  var nextDeadline: ContinuousClock.Instant? { repeats.values.lazy.compactMap(\.first).min() }

  /// Returns the addresses to announce again.
  ///
  /// - Parameter addresses: The addresses that this node announces on layer 2. A new one is being announced anyway.
  mutating func update(owning addresses: Set<IPAddress>, peers: HandoverPeers, in pass: Pass)
    -> Set<IPAddress>
  {
    let before = exchange(&owned, with: addresses)
    let old = exchange(&held, with: peers.all.filter { !$0.value.isSilent }.mapValues(\.addresses))
    recordReleases(since: old)
    var affected: Set<IPAddress> = []
    for case let previous? in pass.changes.values {
      for address in previous.addresses { servingNodes[address] = nil }
    }
    for key in pass.changes.keys {
      guard let service = pass.services[key], service.hasLocalTrafficPolicy,
        service.isAnnouncedOnLayer2
      else { continue }
      let nodes = Set(service.slices.lazy.flatMap(\.endpoints).compactMap(\.node))
      for address in service.addresses { servingNodes[address] = nodes }
    }
    if old != held || !pass.changes.isEmpty {
      affected.formUnion(forgetFormerSenders())
      updateRepeats(now: pass.now)
    }
    for (address, times) in repeats where times.first.map({ $0 <= pass.now }) == true {
      affected.insert(address)
      repeats[address] = times.drop { $0 <= pass.now }
    }
    return affected.filter { addresses.contains($0) && before.contains($0) }
  }

  /// Records the peers that have released an address, because their connections have ended or they have gone silent.
  private mutating func recordReleases(since old: [String: AddressBitmap]) {
    for (node, bitmap) in old where held[node].map(bitmap.isSubset) != true {
      for address in owned where bitmap.contains(address) && held[node]?.contains(address) != true {
        former[address, default: []].insert(node)
      }
    }
  }

  /// Returns the addresses that a former sender can no longer serve.
  private mutating func forgetFormerSenders() -> [IPAddress] {
    let old = former
    for (address, nodes) in old {
      let serving = nodes.filter { held[$0] != nil && servingNodes[address]?.contains($0) != false }
      former[address] = serving.isEmpty || !owned.contains(address) ? nil : serving
    }
    return old.keys.filter { former[$0] != old[$0] }
  }

  private mutating func updateRepeats(now: ContinuousClock.Instant) {
    let old = exchange(&repeats, with: [:])
    for (address, nodes) in servingNodes {
      let bit = AddressBitmap.bit(of: address)
      guard held.contains(where: { $0.value.contains(bit: bit) && !nodes.contains($0.key) }) else {
        continue
      }
      let count = Int(Self.repeatLimit / Self.repeatInterval)
      repeats[address] = old[address] ?? (0...count).map { now + Self.repeatInterval * $0 }[...]
    }
  }
}
