import LinuxNetwork
import NetworkAddresses
import NodeRules

/// The nftables table `inet metallb-bypass`, which exists only while a `Bypass` has translations.
///
/// ```
/// prerouting   -101  prerouting   while `lease` is valid, looks up a new connection's destination in `frontends`
///                    sources-N    returns unless the Service allows the client
///                    translate    sets kube-proxy's masquerade mark, and translates to a random backend
///              -100  kube-proxy translates all other connections
/// postrouting   100  kube-proxy masquerades the marked connections
///               101  postrouting  masquerades them if kube-proxy has not
/// ```
///
/// The map `backends-K` has the Kth backend of each frontend. `translate` tries the maps from the last to the first, and
/// uses map K with a probability of 1/K. A lookup fails if the frontend has fewer backends, so each of them is equally
/// likely. The number of rules therefore does not depend on the number of Services.
///
/// Filters see the same packets and marks as with kube-proxy's own translation. kube-proxy documents its mark as
/// private, so the table does not rely on it to masquerade.
enum BypassTable {
  static let name = "metallb-bypass"
  /// The lifetime of the lease. It is short, because the backends become outdated once the speaker has died.
  static let elementLifetime = Duration.seconds(15)
  static let renewalInterval = Duration.seconds(8)

  /// The only elements that expire, so that a renewal costs the same for any number of Services.
  private static let lease = [HostPort.Transport.tcp, .udp, .sctp].map {
    TableElement(NetfilterElement([$0.rawValue]), in: "lease")
  }

  /// A layout with everything that a bypass needs from the kernel.
  static var sample: TableLayout {
    layout(backendCounts: [.ipv4: 1], mark: 1, lifetime: elementLifetime)
  }

  static func table(
    for bypass: Bypass, masqueradeMark: UInt32, lifetime: Duration = elementLifetime
  ) -> RuleTable<Bypass.Frontend, Bypass.Translation> {
    var (backendCounts, sources) = ([AddressFamily: Int](), [AddressFamily: Set<Set<CIDRBlock>>]())
    for (frontend, translation) in bypass.translations {
      let family = frontend.address.family
      backendCounts[family] = max(backendCounts[family] ?? 0, translation.backends.count)
      if let ranges = translation.allowedSources { sources[family, default: []].insert(ranges) }
    }
    var layout = layout(backendCounts: backendCounts, mark: masqueradeMark, lifetime: lifetime)
    var chains: [AddressFamily: [Set<CIDRBlock>: String]] = [:]
    for (family, sources) in sources {
      for ranges in sources {
        let rules: [TableLayout.Rule] = ranges.sorted().map {
          NetfilterExpression.matchFamily(family) + [
            .load(.source(family)), .addressRange(AddressRange($0)),
            .verdict(.goto(chain: name("translate", family))),
          ]
        }
        chains[family, default: [:]][ranges] = layout.addBranch("sources", rules)
      }
    }
    let maps = backendCounts.reduce(into: [AddressFamily: [String]]()) { maps, entry in
      maps[entry.key] = (1...entry.value).map { backendMap($0, entry.key) }
    }
    return RuleTable(
      layout: layout, entries: bypass.translations, renewalInterval: renewalInterval, lease: lease
    ) {
      [chains] frontend, translation in
      let (family, key) = (
        frontend.address.family, frontend.address.bytes + frontend.port.keyFields
      )
      let chain =
        translation.allowedSources.flatMap { chains[family]?[$0] } ?? name("translate", family)
      let backends = zip(translation.backends, maps[family] ?? []).map { backend, map in
        let element = NetfilterElement(key, value: backend.address.bytes + backend.port.keyField)
        return TableElement(element, in: map)
      }
      return backends + [
        TableElement(
          NetfilterElement(key, verdict: .goto(chain: chain)), in: name("frontends", family))
      ]
    }
  }

  private static func layout(backendCounts: [AddressFamily: Int], mark: UInt32, lifetime: Duration)
    -> TableLayout
  {
    var layout = TableLayout(name: name)
    guard !backendCounts.isEmpty else { return layout }
    layout.sets = [NetfilterSet(name: "lease", keyFields: [.transportProtocol], timeout: lifetime)]
    var dispatch: [TableLayout.Rule] = [
      [.load(.transportProtocol), .lookup(set: "lease", isContained: false), .verdict(.return)]
    ]
    for family in AddressFamily.allCases {
      guard let count = backendCounts[family] else { continue }
      var rules: [TableLayout.Rule] = [[.setMark(.packet, mark, mask: mark)]]
      for number in (1...count).reversed() {
        let map = backendMap(number, family)
        layout.sets.append(
          NetfilterSet(
            name: map, keyFields: keyFields(family), valueFields: [.address(family), .port]))
        rules.append(
          [.load(.random(below: UInt32(number))), .compare([0, 0, 0, 0])] + loadKey(family)
            + [.translateDestination(map: map, family)])
      }
      layout.chains.append(.init(name("translate", family), rules))
      let map = name("frontends", family)
      layout.sets.append(
        NetfilterSet(name: map, keyFields: keyFields(family), isVerdictMap: true)
      )
      dispatch.append(loadKey(family) + [.dispatch(map: map)])
    }
    // IPS_DST_NAT is bit 5 of the status. The outer packet of a tunnel would inherit the mark.
    let masquerade: TableLayout.Rule =
      NetfilterExpression.hasBits(1 << 5, in: .connectionStatus)
      + NetfilterExpression.hasBits(mark, in: .mark(.packet))
      + [.setMark(.packet, 0, mask: mark), .masquerade]
    layout.chains += [
      .init("prerouting", hook: .init(.nat, .prerouting, priority: -101), dispatch),
      .init("postrouting", hook: .init(.nat, .postrouting, priority: 101), [masquerade]),
    ]
    return layout
  }

  private static func backendMap(_ number: Int, _ family: AddressFamily) -> String {
    "\(name("backends", family))-\(number)"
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
