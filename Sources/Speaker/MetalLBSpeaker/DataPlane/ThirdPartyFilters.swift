import LinuxNetwork
import MetalLBAPI
import NetworkAddresses

/// Finds third-party nftables rules on this node that may drop packets to a Service. This includes rules added
/// through iptables. For example, Docker's rules allow forwarding only for Docker's own traffic.
enum ThirdPartyFilters {
  /// The maximum number of chains to report.
  private static let maximumChains = 5

  /// Returns a next step for each filter that may affect the addresses. Empty if the speaker lacks the NET_ADMIN
  /// capability.
  static func nextSteps(for addresses: [IPAddress], on node: String, dataPlane: DataPlane) async
    -> [String]
  {
    let chains = try? await NetworkThread.run(name: "nftables") {
      try NetfilterSocket().droppingChains()
    }
    return Array(
      nextSteps(chains ?? [], for: addresses, on: node, dataPlane: dataPlane).prefix(maximumChains))
  }

  /// Returns diagnostic output that lists all chains that drop packets, followed by the contents of MetalLB's own
  /// table. Returns nil if the speaker lacks the NET_ADMIN capability.
  static func allRules() async -> [String]? {
    try? await NetworkThread.run(name: "nftables") {
      let socket = try NetfilterSocket()
      let chains = Set(try socket.droppingChains().map { "chain \($0) drops packets" })
      return chains.sorted() + PingTable.listElements(from: socket)
    }
  }

  static func nextSteps(
    _ chains: [DroppingChain], for addresses: [IPAddress], on node: String, dataPlane: DataPlane
  )
    -> [String]
  {
    var steps: [String] = []
    for chain in chains where !belongsToMetalLBOrKubeProxy(chain) {
      var behavior = "drops packets by default"
      if let matchedValues = chain.matchedValues {
        guard let address = addresses.first(where: { matchedValues.contains($0.bytes) }) else {
          continue
        }
        behavior = "has a rule that drops packets to \(address)"
      } else if dataPlane.isOVN, chain.name.uppercased() == "FORWARD" {
        // OVN-Kubernetes sets this policy itself, and adds rules that accept Service traffic.
        continue
      }
      let step = "run \"nft list chain \(chain.description)\" on \(node); that chain \(behavior)"
      if !steps.contains(step) { steps.append(step) }
    }
    return steps
  }

  /// Whether the chain belongs to MetalLB or kube-proxy. kube-proxy drops the traffic that `loadBalancerSourceRanges`
  /// excludes.
  private static func belongsToMetalLBOrKubeProxy(_ chain: DroppingChain) -> Bool {
    [PingTable.name, HandoverTable.name, "kube-proxy"].contains(chain.table)
      || chain.name.hasPrefix("KUBE-")
  }
}
