import NodeRules
import LinuxNetwork
import NetworkAddresses

/// The nftables table `inet metallb-return-path`, and the routes, routing rules and neighbor entries that go with it.
///
/// ```
/// prerouting   -200  connection tracking
///              -140  prerouting   marks a request and its connection, or copies the connection's mark to a reply
///              -100  kube-proxy translates connections to Services
/// output       -140  output       marks the replies of host-network Pods, and the node's ICMP errors
/// routing            iif INTERFACE fwmark N lookup main
///                    fwmark N lookup TABLE               default via ROUTER dev INTERFACE
/// postrouting  -140  postrouting  clears the mark, which the outer packet of a tunnel would inherit
/// ```
///
/// A routing rule for the pool's addresses would not work, because a reply still has the Pod's address when it is routed.
///
/// Requests are marked so that the reverse path check finds the path's table if `src_valid_mark` is set. The first
/// routing rule keeps the requests themselves out of that table. A reply from a Pod on another node can arrive on the same
/// interface, and skips that rule because its mark has an additional flag.
struct ReturnPathTable: Sendable {
  static let name = "metallb-return-path"
  /// The routing protocol number of all entries, as in `ip route show table all proto 109`.
  static let owner: UInt8 = 109

  let settings: ReturnPathSettings
  let paths: [ReturnPath]

  // MARK: Routing

  /// The entries in the order in which they are added, so that no rule refers to an incomplete table.
  var routingEntries: [RoutingEntry] {
    paths.flatMap { path in
      let (address, interface) = (path.nextHop.address, path.nextHop.interface)
      let (mark, table) = (settings.mark(of: path.number), settings.table(of: path.number))
      var entries: [RoutingEntry] = path.subnets.sorted().map {
        .route($0, gateway: nil, interface: interface, table: table)
      }
      if let macAddress = path.staticMACAddress {
        entries.append(.neighbor(address, macAddress, interface: interface))
      }
      if let everything = CIDRBlock(address, prefixLength: 0) {
        entries.append(.route(everything, gateway: address, interface: interface, table: table))
      }
      let requests = RoutingEntry.Rule(
        path.family, priority: settings.firstRulePriority, mark: mark, mask: settings.mask,
        inputInterface: path.interfaceName, table: RoutingEntry.mainTable)
      let replies = RoutingEntry.Rule(
        path.family, priority: settings.firstRulePriority + 1, mark: mark,
        mask: settings.numberMask, table: table)
      return entries + [.rule(requests), .rule(replies)]
    }
  }

  /// Returns the paths that have a default route among the entries.
  static func installedPaths(in entries: Set<RoutingEntry>, settings: ReturnPathSettings)
    -> [NextHop: ReturnPathPlanner.InstalledPath]
  {
    var paths: [NextHop: ReturnPathPlanner.InstalledPath] = [:]
    for case .route(_, let gateway?, let interface, let table) in entries {
      guard
        let number = ReturnPathSettings.pathNumbers.first(where: { settings.table(of: $0) == table }
        )
      else { continue }
      paths[NextHop(gateway, interface: interface)] = .init(number: number)
    }
    for case .neighbor(let address, let macAddress, let interface) in entries {
      paths[NextHop(address, interface: interface)]?.staticMACAddress = macAddress
    }
    return paths
  }

  // MARK: nftables

  private typealias Rule = TableLayout.Rule

  /// The table, which exists only while there are paths.
  var table: RuleTable<Never, Never> {
    var layout = TableLayout(name: Self.name)
    layout.chains = chains
    return RuleTable(layout: layout)
  }

  private var chains: [TableLayout.Chain] {
    guard !paths.isEmpty else { return [] }
    var chains: [TableLayout.Chain] = []
    var (replies, returning, fromPeers, requests): ([Rule], [Rule], [Rule], [Rule]) = (
      [], [], [], []
    )
    for path in paths {
      let mark = settings.mark(of: path.number)
      let chain = "requests-\(path.family)-\(path.number)".lowercased()
      let markRequests: [Rule] = path.ranges.map {
        [
          .load(.destination(path.family)), .addressRange($0),
          .setMark(.connection, mark, mask: settings.numberMask),
          .setMark(.packet, mark, mask: settings.mask), .verdict(.accept),
        ]
      }
      chains.append(.init(chain, markRequests))

      let isFamily = NetfilterExpression.matchFamily(path.family)
      let arrivedOnPath = NetfilterExpression.matchInputInterface(path.interfaceName)
      let isReply = isFamily + [.load(.connectionDirection), .compare([1])] + matchConnection(mark)
      replies.append(isReply + [.setMark(.packet, mark, mask: settings.mask)])
      returning.append(
        arrivedOnPath + isReply + [
          .setMark(.packet, mark | settings.sameInterfaceFlag, mask: settings.mask)
        ])

      // Every request marks its connection again, so replies follow when another router takes over.
      let isRequest: Rule = arrivedOnPath + isFamily + [.load(.connectionDirection), .compare([0])]
      let jump = NetfilterExpression.verdict(.jump(chain: chain))
      requests.append(isRequest + [jump])
      if let macAddress = path.peerMACAddress {
        fromPeers.append(isRequest + [.load(.sourceMACAddress), .compare(macAddress.bytes), jump])
      }
    }
    let clear: Rule =
      matchConnection(0, isEqual: false) + [.setMark(.packet, 0, mask: settings.mask)]
    func base(_ kind: NetfilterChain.Hook.Kind, _ point: NetfilterChain.Hook.Point, _ rules: [Rule])
      -> TableLayout.Chain
    {
      .init("\(point)", hook: .init(kind, point, priority: -140), rules)
    }
    return chains + [
      base(.filter, .prerouting, replies + returning + fromPeers + requests),
      base(.route, .output, replies),
      base(.filter, .postrouting, [clear]),
    ]
  }

  private func matchConnection(_ mark: UInt32, isEqual: Bool = true) -> Rule {
    [
      .load(.mark(.connection)), .mask([UInt8](hostOrder: settings.numberMask)),
      .compare([UInt8](hostOrder: mark), isEqual: isEqual),
    ]
  }
}
