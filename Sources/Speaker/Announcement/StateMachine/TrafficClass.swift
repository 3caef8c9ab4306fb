import NetworkAddresses

/// The traffic that one probe result applies to: one traffic policy, in one IP family, on one network.
///
/// The value is a 16-bit hash of these properties, so that it fits in the gossip metadata.
package struct TrafficClass: Sendable, Hashable {
  /// Stands for every class.
  package static let all = TrafficClass(rawValue: 0)

  package let rawValue: UInt16

  package init(rawValue: UInt16) { self.rawValue = rawValue }

  /// Returns the class of one of a Service's addresses. The network is the nodes' subnet that contains the address. If
  /// there is none, it is identified by the interfaces that the advertisements name.
  init(of address: IPAddress, _ service: EligibleService, _ cluster: ClusterView) {
    let network =
      cluster.subnet(containing: address)?.address.bytes
      ?? Array(service.layer2Interfaces.names.sorted().joined(separator: ",").utf8)
    let policy: UInt8 = service.info.hasLocalTrafficPolicy ? 1 : 0
    let hash = ([policy, UInt8(address.family.bitWidth)] + network).fnv1aHash
    rawValue = UInt16(1 + hash % UInt32(UInt16.max))
  }
}

extension EligibleService {
  /// Returns the classes that an announcing node should serve. Services that share an address must elect the
  /// same node, so their other addresses do not count.
  func trafficClasses(in cluster: ClusterView) -> Set<TrafficClass> {
    Set(
      (info.hasSharingAnnotation || sharingGroup != nil ? [primaryAddress] : addresses).map {
        TrafficClass(of: $0, self, cluster)
      })
  }
}

extension Sequence<UInt8> {
  /// The 32-bit FNV-1a hash.
  var fnv1aHash: UInt32 { reduce(0x811c_9dc5) { ($0 ^ UInt32($1)) &* 0x0100_0193 } }
}
