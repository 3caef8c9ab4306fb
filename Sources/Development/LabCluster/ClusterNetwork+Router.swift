package import NetworkAddresses
package import NetworkLab

extension ClusterTopology {
  /// The router's ASN, and the ASN that all nodes share.
  package static let routerASN: UInt32 = 64512
  package static let nodeASN: UInt32 = 64513

  /// The router's address on the local network.
  package var router: LabAddress {
    LabAddress(network.first.advanced(by: 3) ?? network.first, prefixLength: network.prefixLength)
  }

  /// Load balancer addresses outside all directly connected subnets, which makes them reachable only through the
  /// router. The block is in the Pod network, above all per-node Pod CIDRs.
  package var routedLoadBalancerCIDR: CIDRBlock? {
    podNetwork.first.advanced(by: 200 << 8).flatMap { CIDRBlock($0, prefixLength: 24) }
  }
}

extension ClusterNetwork {
  /// Adds a router that peers with every node over BGP, and routes the client's traffic through that router. Does not
  /// start the router.
  ///
  ///     client .2 ── router .3 ── nodes .11 …      all on the same local network
  package func addRouter(_ software: RouterSoftware) async throws -> LabRouter {
    guard case .v4(let address) = topology.router.address else {
      throw LabError.invalidName("\(topology.router)")
    }
    let namespace = try await lab.addNamespace("router")
    try await lab.connect(
      LinkEnd(switchNamespace, "router", bridge: "lan"),
      LinkEnd(
        namespace, "eth0", addresses: [topology.router],
        macAddress: MACAddress("02:4c:42:00:00:03")))
    let configuration = RouterConfiguration(
      address: address, asn: ClusterTopology.routerASN,
      neighbors: topology.nodes.map {
        .init(address: $0.address.address, asn: ClusterTopology.nodeASN)
      })
    let router = LabRouter(
      software, in: namespace, of: lab, configuration: try configuration.text(for: software))
    try await router.applySysctls()
    try await namespace.run(["nft", "-f", RouterConfiguration.samplePath("nftables.conf")])
    if let routed = topology.routedLoadBalancerCIDR {
      try await client.addRoute(to: routed, via: topology.router.address)
      // `metallb explain` connects to Services from this machine. The kernel removes the route together with the
      // interface.
      try await CommandRunner.run([
        "ip", "route", "replace", "\(routed)", "via", "\(topology.router.address)", "dev",
        machineInterface,
      ])
    }
    return router
  }
}
