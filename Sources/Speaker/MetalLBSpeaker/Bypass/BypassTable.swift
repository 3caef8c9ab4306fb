package import HostRules
import KubernetesAPI
package import LinuxNetwork
import MetalLBAPI
import NetworkAddresses

/// The nftables table `inet metallb-bypass`, which exists only while a `Bypass` has translations.
///
/// ```
/// prerouting  -101  prerouting    looks up the destination of a new connection in `frontends`
///                   sources-N     returns unless the Service allows the client
///                   translate     sets kube-proxy's masquerade mark, and translates to a random backend
///             -100  kube-proxy translates all other connections
/// ```
///
/// The map `backends-K` has the Kth backend of each frontend. `translate` tries the maps from the last to the first, and
/// uses map K with a probability of 1/K. A lookup fails if the frontend has fewer backends, so each of them is equally
/// likely. The number of rules therefore does not depend on the number of Services.
///
/// Filters see the same packets and marks as with kube-proxy's own translation. All elements expire.
package struct BypassTable: Hashable, Sendable {
  package static let name = "metallb-bypass"
  /// It is short, because the backends become outdated once the speaker has died.
  static let defaultLifetime = Duration.seconds(15)
  static let renewalInterval = Duration.seconds(10)
  /// The supported data planes, and their sections in kube-proxy's configuration.
  static let proxyModes: [DataPlane: String] = [
    .kubeProxyIPTables: "IPTables", .kubeProxyNftables: "NFTables",
  ]

  let bypass: Bypass
  /// The packet mark with which kube-proxy masquerades a connection, and lets it pass the `FORWARD` chain.
  let masqueradeMark: UInt32
  var lifetime = Self.defaultLifetime

  package init(_ bypass: Bypass, masqueradeMark: UInt32) {
    self.bypass = bypass
    self.masqueradeMark = masqueradeMark
  }

  /// Reads kube-proxy's mark from its `/configz` page, which has either its internal type or `v1alpha1`.
  static func masqueradeMark(inConfiguration page: String, of dataPlane: DataPlane) -> UInt32? {
    let settings = try? JSONValue(parsing: page)["kubeproxy.config.k8s.io"]
    guard let mode = proxyModes[dataPlane] else { return nil }
    let bit = settings?[mode]?["MasqueradeBit"] ?? settings?[mode.lowercased()]?["masqueradeBit"]
    guard case .integer(let number)? = bit, 0..<32 ~= number else { return nil }
    return 1 << number
  }

  /// The transaction that replaces the kernel's table.
  package var transaction: NetfilterTransaction {
    var transaction = NetfilterTransaction.removing(table: Self.name)
    transaction.addTable()
    transaction.add(
      NetfilterChain(name: "prerouting", hook: .init(.nat, .prerouting, priority: -101)))
    for family in AddressFamily.allCases {
      let translations = bypass.translations.filter { $0.key.address.family == family }
      guard !translations.isEmpty else { continue }
      addBackends(of: translations, family, to: &transaction)
      addFrontends(of: translations, family, to: &transaction)
    }
    return transaction
  }

  private func addBackends(
    of translations: [Bypass.Frontend: Bypass.Translation], _ family: AddressFamily,
    to transaction: inout NetfilterTransaction
  ) {
    var maps: [[NetfilterElement]] = []
    for (frontend, translation) in translations {
      let key = frontend.key
      for (index, backend) in translation.backends.enumerated() {
        if index == maps.count { maps.append([]) }
        maps[index].append(
          NetfilterElement(key, value: backend.address.bytes + backend.port.keyField))
      }
    }
    var rules: [[NetfilterExpression]] = [[.setMark(.packet, masqueradeMark, mask: masqueradeMark)]]
    for (index, elements) in maps.enumerated().reversed() {
      let map = "\(Self.name("backends", family))-\(index + 1)"
      transaction.add(
        NetfilterSet(
          name: map, keyFields: Self.keyFields(family), timeout: lifetime,
          valueFields: [.address(family), .port]))
      transaction.add(elements, to: map)
      rules.append(
        [.load(.random(below: UInt32(index + 1))), .compare([0, 0, 0, 0])] + Self.loadKey(family)
          + [.translateDestination(map: map, family)])
    }
    transaction.add(NetfilterChain(name: Self.name("translate", family)), rules: rules)
  }

  private func addFrontends(
    of translations: [Bypass.Frontend: Bypass.Translation], _ family: AddressFamily,
    to transaction: inout NetfilterTransaction
  ) {
    let translate = Self.name("translate", family)
    var chains: [Set<CIDRBlock>?: String] = [nil: translate]
    for case let ranges? in Set(translations.values.map(\.allowedSources)) {
      let chain = "\(Self.name("sources", family))-\(chains.count)"
      chains[ranges] = chain
      transaction.add(
        NetfilterChain(name: chain),
        rules: ranges.map {
          NetfilterExpression.matchFamily(family) + [
            .load(.source(family)), .addressRange(AddressRange($0)),
            .verdict(.goto(chain: translate)),
          ]
        })
    }
    let map = Self.name("frontends", family)
    transaction.add(
      NetfilterSet(
        name: map, keyFields: Self.keyFields(family), timeout: lifetime, isVerdictMap: true))
    transaction.add(
      translations.map { frontend, translation in
        NetfilterElement(
          frontend.key, verdict: chains[translation.allowedSources].map { .goto(chain: $0) })
      }, to: map)
    transaction.addRule(Self.loadKey(family) + [.dispatch(map: map)], to: "prerouting")
  }

  /// Deletes the conntrack entries of unanswered handshakes and of UDP flows that lead to an avoided Pod, so that their
  /// next packet is translated again.
  func restartConnections(through socket: borrowing NetfilterSocket) throws(LinuxError) {
    let avoided = Set(bypass.avoidedPods.values.joined().map(\.bytes))
    let connections = try socket.restartableConnections(isTranslated: true) { connection in
      guard let pod = connection.translatedDestination, avoided.contains(pod),
        case .port(let address, let port)? = HostRuleElement(connection)
      else { return false }
      return bypass.translations[Bypass.Frontend(address, port)] != nil
    }
    try socket.deleteConnections(connections)
  }

  private static func name(_ base: String, _ family: AddressFamily) -> String {
    base + (family == .ipv4 ? "4" : "6")
  }

  private static func keyFields(_ family: AddressFamily) -> [NetfilterSet.KeyField] {
    [.address(family), .transportProtocol, .port]
  }

  private static func loadKey(_ family: AddressFamily) -> [NetfilterExpression] {
    NetfilterExpression.matchFamily(family) + NetfilterExpression.loadDestinationAndPort(family)
  }
}

extension Bypass.Frontend {
  fileprivate var key: [UInt8] { address.bytes + port.keyFields }
}
