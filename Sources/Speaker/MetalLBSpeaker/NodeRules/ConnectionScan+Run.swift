import LinuxNetwork
import NetworkAddresses
import NodeRules

extension ConnectionScan {
  /// Reads the conntrack table, the routes and the filters of the calling thread's network namespace.
  func run() throws(LinuxError) -> Result {
    var counter = ConnectionCounter(self)
    try NetfilterSocket().forEachTranslatedConnection {
      counter.add(from: $0.source, to: $0.destination)
    }
    let interfaces = try NetworkInterface.all()
    lazy var firewallFamilies = try? NetfilterSocket().reversePathFilterFamilies()
    return counter.result(interfaces: interfaces.compactMap(NodeInterface.init)) { client in
      (try? RouteLookup(to: client)).map { route in
        ClientRoute(
          interface: interfaces.first { $0.index == route.interfaceIndex }?.name,
          hasGateway: route.hasGateway, isLocal: route.isLocal)
      }
    } isStrict: { interface, family in
      let modes = ["all", interface.name].compactMap {
        try? KernelParameter.readInteger("net/ipv4/conf/\($0)/rp_filter")
      }
      // If the ruleset cannot be read, the link is not known to work.
      return family == .ipv4 && modes.max() == 1 || firewallFamilies?.contains(family) != false
    }
  }
}
