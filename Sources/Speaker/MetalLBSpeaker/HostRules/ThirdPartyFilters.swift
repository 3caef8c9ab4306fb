import LinuxNetwork
import MetalLBAPI
import NetworkAddresses

/// Finds third-party nftables rules on this node that may drop packets to a Service. This includes rules added
/// through iptables. For example, Docker's rules allow forwarding only for Docker's own traffic.
enum ThirdPartyFilters {
  /// The maximum number of chains to report.
  private static let maximumChains = 5

  /// Returns the filters that may affect the addresses. Returns nil if there are none or the speaker lacks the
  /// NET_ADMIN capability.
  static func find(affecting addresses: [IPAddress]) async -> [SpeakerResponse.Filter]? {
    let chains = try? await NetworkThread.run(name: "nftables") {
      try NetfilterSocket().droppingChains()
    }
    let filters = filters(chains ?? [], on: addresses)
    return filters.isEmpty ? nil : Array(filters.prefix(maximumChains))
  }

  /// Returns diagnostic output that lists all chains that drop packets, followed by the contents of MetalLB's own
  /// table. Returns nil if the speaker lacks the NET_ADMIN capability.
  static func allRules() async -> [String]? {
    try? await NetworkThread.run(name: "nftables") {
      let socket = try NetfilterSocket()
      let chains = Set(try socket.droppingChains().map { "chain \($0) drops packets" })
      return chains.sorted() + HostTable.listElements(from: socket)
    }
  }

  static func filters(
    _ chains: [DroppingChain], on addresses: [IPAddress]
  ) -> [SpeakerResponse.Filter] {
    var filters: [SpeakerResponse.Filter] = []
    for chain in chains where !belongsToMetalLBOrKubeProxy(chain) {
      var filter = SpeakerResponse.Filter(chain: chain.description)
      if let matchedValues = chain.matchedValues {
        guard let address = addresses.first(where: { matchedValues.contains($0.bytes) }) else {
          continue
        }
        filter.address = "\(address)"
      }
      if !filters.contains(filter) { filters.append(filter) }
    }
    return filters
  }

  /// Whether the chain belongs to MetalLB or kube-proxy. kube-proxy drops the traffic that `loadBalancerSourceRanges`
  /// excludes.
  private static func belongsToMetalLBOrKubeProxy(_ chain: DroppingChain) -> Bool {
    [HostTable.name, HandoverTable.name, "kube-proxy"].contains(chain.table)
      || chain.name.hasPrefix("KUBE-")
  }
}
