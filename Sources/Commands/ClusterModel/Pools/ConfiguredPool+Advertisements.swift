package import ClusterConfiguration
package import KubernetesAPI
import MetalLBAPI

extension ConfiguredPool {
  /// Whether any advertisement selects the pool.
  package var isAdvertised: Bool { !l2Advertisements.isEmpty || !bgpAdvertisements.isEmpty }

  /// The protocols of the advertisements that select the pool.
  package var advertisedProtocols: [AnnouncementProtocol] {
    AnnouncementProtocol.allCases.filter {
      switch $0 {
      case .layer2: !l2Advertisements.isEmpty
      case .bgp: !bgpAdvertisements.isEmpty
      }
    }
  }

  /// Returns the pool's L2Advertisements that select the Service.
  package func l2Advertisements(selecting service: Service) -> [ConfiguredL2Advertisement] {
    l2Advertisements.filter { $0.selectsService(labels: service.metadata.labels) }
  }

  /// Returns the pool's BGPAdvertisements that select the Service.
  package func bgpAdvertisements(selecting service: Service) -> [ConfiguredBGPAdvertisement] {
    bgpAdvertisements.filter { $0.selectsService(labels: service.metadata.labels) }
  }
}

extension [ConfiguredL2Advertisement] {
  /// Whether the network routes the addresses to their owner, instead of resolving them with ARP or NDP.
  package var areFloating: Bool {
    !isEmpty && allSatisfy { !$0.respondsToAddressResolution || $0.floatingIPHook != nil }
  }
}

extension ConfigurationSources {
  /// The pools that each advertisement lists, even if it is invalid, sorted by kind and then by name.
  package var poolSelections: [(advertisement: String, pools: [String], hasSelectors: Bool)] {
    let layer2 = l2Advertisements.sortedByName().map {
      ("L2", $0.metadata.name, $0.spec?.ipAddressPools, $0.spec?.ipAddressPoolSelectors)
    }
    let bgp = bgpAdvertisements.sortedByName().map {
      ("BGP", $0.metadata.name, $0.spec?.ipAddressPools, $0.spec?.ipAddressPoolSelectors)
    }
    return (layer2 + bgp).map { prefix, name, pools, selectors in
      ("\(prefix)Advertisement \(name)", pools ?? [], selectors?.isEmpty == false)
    }
  }
}
