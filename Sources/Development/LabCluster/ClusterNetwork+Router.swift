package import NetworkAddresses
package import NetworkLab

extension ClusterTopology {
  /// The AS of the router, and the one that all nodes are in.
  package static let routerASN: UInt32 = 64512
  package static let nodeASN: UInt32 = 64513

  /// The router's address on the local network.
  package var router: LabAddress {
    LabAddress(network.first.advanced(by: 3) ?? network.first, prefixLength: network.prefixLength)
  }

  /// Addresses for load balancers that only the router can reach, as they belong to no link. They lie above the Pods'
  /// networks of all nodes.
  package var routedLoadBalancers: CIDRBlock? {
    pods.first.advanced(by: 200 << 8).flatMap { CIDRBlock($0, prefixLength: 24) }
  }
}

extension ClusterNetwork {
  /// Adds a router with all nodes as neighbours, and a route of the client through it. The router does not run yet.
  ///
  ///     client .2 ── router .3 ── nodes .11 …      all of them on the one local network
  package func addRouter(_ software: RouterSoftware) async throws -> LabRouter {
    guard case .v4(let address) = topology.router.address else {
      throw LabError.invalidName("\(topology.router)")
    }
    let namespace = try await lab.addNamespace("router")
    try await lab.connect(
      LinkEnd(bridge, "router", bridge: "lan"),
      LinkEnd(
        namespace, "eth0", addresses: [topology.router],
        hardwareAddress: MACAddress("02:4c:42:00:00:03")))
    let router = LabRouter(
      software, in: namespace, of: lab,
      configuration: RouterConfiguration(
        address: address, asn: ClusterTopology.routerASN,
        neighbors: topology.nodes.map {
          .init(address: $0.address.address, asn: ClusterTopology.nodeASN)
        },
        usesBFD: try await software.isBFDOptional()))
    try await router.prepare()
    if let routed = topology.routedLoadBalancers {
      try await client.addRoute(to: routed, via: topology.router.address)
      // `metallb explain` connects to Services from this machine. The kernel removes the route together with the interface.
      try await Tool.run([
        "ip", "route", "replace", "\(routed)", "via", "\(topology.router.address)", "dev",
        machineInterface,
      ])
    }
    return router
  }
}
