package import NetworkAddresses

/// The BGP settings of a router, independent of its software. The router accepts all routes from its neighbors and
/// installs ECMP routes in the kernel.
package struct RouterConfiguration: Sendable, Hashable {
  package struct Neighbor: Sendable, Hashable {
    package var address: IPAddress
    package var asn: UInt32

    package init(address: IPAddress, asn: UInt32) {
      self.address = address
      self.asn = asn
    }
  }

  /// The router's address, which is also its router ID.
  package var address: IPv4Address
  package var asn: UInt32
  package var neighbors: [Neighbor]
  /// The prefixes that the router originates.
  package var networks: [CIDRBlock]
  /// Whether the router monitors its neighbors with BFD.
  package var usesBFD: Bool

  package init(
    address: IPv4Address, asn: UInt32, neighbors: [Neighbor], networks: [CIDRBlock] = [],
    usesBFD: Bool = true
  ) {
    self.address = address
    self.asn = asn
    self.neighbors = neighbors
    self.networks = networks
    self.usesBFD = usesBFD
  }

  /// The maximum number of next hops per prefix that BIRD accepts. FRR uses all next hops unless configured otherwise.
  static let maximumNextHops = 255

  package func text(for software: RouterSoftware) -> String {
    switch software {
    case .frr: frrText
    case .bird: birdText
    }
  }

  // MARK: Kernel

  /// The router's sysctls, which match `samples/routers/sysctl.conf`. As in that file, `*` matches every interface, as
  /// well as `all` and `default`.
  static let sysctls: KeyValuePairs<String, String> = [
    "net.ipv4.ip_forward": "1", "net.ipv6.conf.all.forwarding": "1",
    "net.ipv4.fib_multipath_hash_policy": "1", "net.ipv6.fib_multipath_hash_policy": "1",
    "net.ipv4.conf.*.send_redirects": "0", "net.ipv4.conf.*.rp_filter": "0",
  ]

  // MARK: FRR

  /// The configuration file for bgpd.
  private var frrText: String {
    var lines = [
      "log stdout informational", "!", "router bgp \(asn)", " bgp router-id \(address)",
      " ! By default, FRR accepts eBGP routes only with an import policy (RFC 8212).",
      " no bgp ebgp-requires-policy",
      " ! Use ECMP even if the nodes have different ASNs.",
      " bgp bestpath as-path multipath-relax",
    ]
    if !networks.isEmpty { lines.append(" no bgp network import-check") }
    for neighbor in neighbors {
      lines.append(" neighbor \(neighbor.address) remote-as \(neighbor.asn)")
      if usesBFD { lines.append(" neighbor \(neighbor.address) bfd") }
    }
    for family in AddressFamily.allCases {
      lines += [" !", " address-family \(family.keyword) unicast"]
      lines += networks.filter { $0.family == family }.map { "  network \($0)" }
      lines += neighbors.map { "  neighbor \($0.address) activate" }
      lines.append(" exit-address-family")
    }
    return lines.map { "\($0)\n" }.joined()
  }

  // MARK: BIRD

  private var birdText: String {
    var lines = [
      "log stderr all;", "router id \(address);", "", "protocol device {}",
      "# Required to resolve the next hops of iBGP and multihop neighbors.",
      "protocol direct { ipv4; ipv6; }", "",
    ]
    for family in AddressFamily.allCases {
      lines += [
        "protocol kernel {", "  \(family.keyword) { export where source = RTS_BGP; };",
        "  # Spread traffic across all nodes (ECMP).",
        "  merge paths yes limit \(Self.maximumNextHops);",
        "}",
      ]
      let prefixes = networks.filter { $0.family == family }
      if !prefixes.isEmpty {
        lines += ["protocol static {", "  \(family.keyword);"]
        lines += prefixes.map { "  route \($0) blackhole;" }
        lines.append("}")
      }
    }
    if usesBFD { lines.append("protocol bfd {}") }
    lines += [
      "", "template bgp node {", "  local as \(asn);",
      "  # Let a node reconnect quickly after a crash. The default delay is at least a minute.",
      "  error wait time 1, 5;",
    ]
    if usesBFD { lines.append("  bfd on;") }
    for family in AddressFamily.allCases {
      let prefixes = networks.filter { $0.family == family }.map(\.description)
      let export = prefixes.isEmpty ? "none" : "where net ~ [ \(prefixes.joined(separator: ", ")) ]"
      lines.append("  \(family.keyword) { import all; export \(export); };")
    }
    lines.append("}")
    lines += neighbors.map {
      "protocol bgp from node { neighbor \($0.address) as \($0.asn); }"
    }
    return lines.map { "\($0)\n" }.joined()
  }
}

extension AddressFamily {
  /// The address family keyword in FRR and BIRD configuration files.
  fileprivate var keyword: String { description.lowercased() }
}
