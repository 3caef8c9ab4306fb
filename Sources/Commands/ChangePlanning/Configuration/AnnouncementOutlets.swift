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

/// The advertisements that select an address of a Service.
struct AddressAdvertisements: Hashable {
  fileprivate var family: AddressFamily
  fileprivate var layer2: [ConfiguredL2Advertisement]
  fileprivate var bgp: [ConfiguredBGPAdvertisement]
}

extension AnnouncementOutlets {
  /// Collects the outlets of a Service's addresses. Node selectors are not evaluated.
  init(_ addresses: [AddressAdvertisements], in configuration: ValidatedConfiguration) {
    self.init()
    for address in addresses {
      for advertisement in address.layer2 {
        if advertisement.interfaces.isEmpty { usesAllInterfaces = true }
        interfaces.formUnion(advertisement.interfaces)
      }
      for advertisement in address.bgp {
        usesBGP = true
        for peer in configuration.peers
        where advertisement.selectsPeer(peer.name) && peer.families.contains(address.family) {
          peers[peer.endpoint] = peer.name
        }
      }
    }
  }
}

extension ClusterState {
  /// Returns the outlets for the current addresses of a Service.
  func outlets(of service: Service, in configuration: ValidatedConfiguration) -> AnnouncementOutlets
  {
    AnnouncementOutlets(advertisements(of: service, in: configuration), in: configuration)
  }

  /// Returns an entry for each current address of a Service that is advertised.
  func advertisements(of service: Service, in configuration: ValidatedConfiguration)
    -> [AddressAdvertisements]
  {
    let isHandled =
      service.hasClass(loadBalancerClass) || configuration.announcesOtherClassService(service)
    guard isHandled, !sources.areSpeakersDisabled else { return [] }
    return service.ingressIPs.compactMap { text in
      guard let address = IPAddress(text), let pool = configuration.pool(containing: address) else {
        return nil
      }
      let entry = AddressAdvertisements(
        family: address.family, layer2: pool.l2Advertisements(selecting: service),
        bgp: pool.bgpAdvertisements(selecting: service))
      return entry.layer2.isEmpty && entry.bgp.isEmpty ? nil : entry
    }
  }
}
