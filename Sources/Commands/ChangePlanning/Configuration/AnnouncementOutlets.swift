import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import NetworkAddresses
import ServiceAssignment

/// The interfaces and the BGP peers through which a configuration announces a Service.
struct AnnouncementOutlets {
  fileprivate var usesAllInterfaces = false
  fileprivate var interfaces: Set<String> = []
  fileprivate var usesBGP = false
  /// The names of the peers. They are keyed by endpoint, so that a renamed peer is not a new outlet.
  fileprivate var peers: [ConfiguredPeer.Endpoint: String] = [:]

  /// Returns the outlets that `other` does not have.
  func subtracting(_ other: Self) -> Self {
    Self(
      usesAllInterfaces: usesAllInterfaces && !other.usesAllInterfaces,
      interfaces: other.usesAllInterfaces ? [] : interfaces.subtracting(other.interfaces),
      usesBGP: usesBGP && !other.usesBGP, peers: peers.filter { other.peers[$0.key] == nil })
  }

  /// A text such as `it would be announced over BGP to router-a`, or nil if there are no outlets.
  var summary: String? {
    var parts: [String] = []
    if usesAllInterfaces {
      parts.append("in layer 2 mode on all interfaces")
    } else if !interfaces.isEmpty {
      parts.append("in layer 2 mode on \(interfaces.sorted().formattedList(limit: 3))")
    }
    if !peers.isEmpty {
      parts.append("over BGP to \(peers.values.sorted().formattedList(limit: 3))")
    } else if usesBGP {
      parts.append("over BGP")
    }
    return parts.isEmpty ? nil : "it would be announced \(parts.joined(separator: ", and "))"
  }
}

extension ClusterState {
  /// Returns the outlets for the current addresses of a Service. Node selectors are not evaluated.
  func outlets(of service: Service, in configuration: ValidatedConfiguration) -> AnnouncementOutlets
  {
    var outlets = AnnouncementOutlets()
    for (address, pool) in announceableAddresses(of: service, in: configuration) {
      for advertisement in pool.l2Advertisements(selecting: service) {
        if advertisement.interfaces.isEmpty { outlets.usesAllInterfaces = true }
        outlets.interfaces.formUnion(advertisement.interfaces)
      }
      for advertisement in pool.bgpAdvertisements(selecting: service) {
        outlets.usesBGP = true
        for peer in configuration.peers
        where advertisement.selectsPeer(peer.name) && peer.families.contains(address.family) {
          outlets.peers[peer.endpoint] = peer.name
        }
      }
    }
    return outlets
  }

  /// Returns whether a Service has any outlet.
  func isAdvertised(_ service: Service, in configuration: ValidatedConfiguration) -> Bool {
    announceableAddresses(of: service, in: configuration).contains { _, pool in
      !pool.l2Advertisements(selecting: service).isEmpty
        || !pool.bgpAdvertisements(selecting: service).isEmpty
    }
  }

  private func announceableAddresses(of service: Service, in configuration: ValidatedConfiguration)
    -> [(IPAddress, ConfiguredPool)]
  {
    let isHandled =
      service.hasClass(loadBalancerClass) || configuration.announcesOtherClassService(service)
    guard isHandled, !sources.areSpeakersDisabled else { return [] }
    return service.ingressIPs.compactMap { IPAddress($0) }.compactMap { address in
      configuration.pool(containing: address).map { (address, $0) }
    }
  }
}
