package import LinuxNetwork
package import NetworkAddresses

/// The addresses configured on this node, and whether the kernel itself answers ARP requests for them.
///
/// By default, Linux answers ARP requests for any local address on any interface; `arp_ignore` restricts this. Some
/// service proxies assign Service addresses to a dummy interface: kube-proxy in IPVS mode uses `kube-ipvs0`, and
/// kube-router uses `kube-dummy-if`. Every node then replies for these addresses, not just the announcing node.
/// For IPv6, the kernel replies only for addresses on the receiving interface.
package struct KernelAddresses: Sendable, Hashable {
  /// The name of the interface that each address is assigned to.
  private var interfaceNamesByAddress: [IPv4Address: String] = [:]
  /// The effective `arp_ignore` of each link: the larger of the per-interface value and the `all` value (see the
  /// kernel's ip-sysctl documentation).
  private var arpIgnoreByLink: [String: Int] = [:]
  /// The directly connected subnets, keyed by interface name.
  package private(set) var networks: [String: [CIDRBlock]] = [:]
  /// The prefix length of each address that attaches an interface to a subnet, keyed by interface name.
  package var primaryAddresses: [String: [IPAddress: Int]] = [:]
  /// The node's own addresses, excluding loopback addresses, link-local addresses and those added by service proxies.
  package var configuredAddresses: Set<IPAddress> = []

  /// The name of the interface that a service proxy assigns Service addresses to, if there is one.
  private var serviceProxyInterface: String?

  /// Whether the kernel replies to ARP requests for the addresses of all Services.
  package var repliesToARPForServices: Bool {
    serviceProxyInterface != nil && arpIgnoreByLink.values.contains { $0 == 0 || $0 == 3 }
  }

  /// Compares everything that affects elections.
  func isEquivalent(to other: Self) -> Bool {
    configuredAddresses == other.configuredAddresses && primaryAddresses == other.primaryAddresses
      && Set(networks.values.joined()) == Set(other.networks.values.joined())
      && repliesToARPForServices == other.repliesToARPForServices
  }

  /// Describes where the kernel answers ARP requests for an address. The address is assigned to `interface`, and
  /// the kernel replies on `link`.
  package struct ARPExposure: Sendable, Hashable {
    package var interface: String
    package var link: String
    package var arpIgnore: Int
  }

  package init() {}

  package init(interfaceNamesByAddress: [IPv4Address: String], arpIgnoreByLink: [String: Int]) {
    self.interfaceNamesByAddress = interfaceNamesByAddress
    self.arpIgnoreByLink = arpIgnoreByLink
  }

  /// Reads the settings of the calling thread's network namespace. If a link's settings cannot be read, the kernel is
  /// assumed not to reply on that link.
  ///
  /// - Parameters:
  ///   - interfaces: All interfaces of the node.
  ///   - links: The names of the interfaces on which addresses are announced.
  package init(_ interfaces: [NetworkInterface], links: some Sequence<String>) {
    for interface in interfaces {
      networks[interface.name] = interface.addresses.compactMap(\.subnet)
      for entry in interface.addresses where entry.isPrimary {
        primaryAddresses[interface.name, default: [:]][entry.address] = entry.prefixLength
      }
      for case .v4(let address) in interface.addresses.lazy.map(\.address) {
        interfaceNamesByAddress[address] = interface.name
      }
    }
    serviceProxyInterface = interfaces.first(where: \.belongsToServiceProxy)?.name
    configuredAddresses = Self.configuredAddresses(on: interfaces)
    guard let all = Self.readARPIgnore(for: "all") else { return }
    for link in links {
      if let own = Self.readARPIgnore(for: link) { arpIgnoreByLink[link] = max(all, own) }
    }
  }

  private static func configuredAddresses(on interfaces: [NetworkInterface]) -> Set<IPAddress> {
    let addresses = interfaces.flatMap(\.addresses).filter { !$0.flags.contains(.dadFailed) }.map(
      \.address)
    return Set(addresses.filter { !$0.isLoopback && !$0.isLinkLocal })
  }

  private static func readARPIgnore(for link: String) -> Int? {
    try? KernelParameter.readInteger("net/ipv4/conf/\(link)/arp_ignore")
  }

  /// Returns the first link on which the kernel itself replies for an address, or nil if there is none.
  ///
  /// An address of a service proxy is looked up in the calling thread's network namespace.
  package func arpExposure(of address: IPAddress) -> ARPExposure? {
    guard case .v4(let ipv4) = address else { return nil }
    let isServiceProxyAddress = {
      repliesToARPForServices && (try? RouteLookup(to: address))?.isLocal == true
    }
    guard
      let interface = interfaceNamesByAddress[ipv4]
        ?? (isServiceProxyAddress() ? serviceProxyInterface : nil)
    else { return nil }
    let exposed = arpIgnoreByLink.filter { link, value in
      switch value {
      // The kernel replies for any local address. `arp_ignore=3` excludes addresses with host scope.
      case 0, 3: true
      // The kernel replies only for addresses of the link itself.
      case 1, 2: link == interface
      default: false
      }
    }
    return exposed.min { $0.key < $1.key }
      .map { ARPExposure(interface: interface, link: $0.key, arpIgnore: $0.value) }
  }
}
