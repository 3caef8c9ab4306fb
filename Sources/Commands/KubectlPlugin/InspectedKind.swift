/// A kind of object that `status` or `explain` accepts on the command line.
package enum InspectedKind: String, CaseIterable, Sendable {
  case service, pool, node, gateway

  /// Parses a kind as kubectl does: singular, plural or abbreviated, in any case, with or without its API group.
  package init?(name: some StringProtocol) {
    switch name.prefix(while: { $0 != "." }).lowercased() {
    case "service", "services", "svc": self = .service
    case "pool", "pools", "ipaddresspool", "ipaddresspools", "addresspool", "addresspools":
      self = .pool
    case "node", "nodes", "no": self = .node
    case "gateway", "gateways", "gtw": self = .gateway
    default: return nil
    }
  }
}
