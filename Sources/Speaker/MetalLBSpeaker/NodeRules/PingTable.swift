import LinuxNetwork
package import NetworkAddresses
package import NodeRules

/// The sets, chains and rules of the nftables table `inet metallb`.
///
/// ```
/// prerouting  -200  connection tracking
///             -150  filter-echo    drops echo requests to announced addresses without a working Service
///             -105  redirect-echo  redirects the remaining echo requests to this node, which replies to them
///             -100  kube-proxy translates connections to Services
///              -95  filter-ports   rejects new, untranslated connections to closed ports of announced addresses
/// ```
///
/// The same chains exist for locally generated packets. A connection that kube-proxy has translated or that is already
/// established is never rejected, regardless of the contents of the sets. Neither is a connection to a Service's port,
/// so other service proxies can translate it at any hook. Addresses that are assigned to the node itself, as with
/// kube-proxy in IPVS mode, are ignored.
package struct PingTable: Sendable {
  package static let name = "metallb"
  private static let renewalInterval = Duration.seconds(20)

  private let rejectsClosedPorts: Bool

  package init(rejectsClosedPorts: Bool = true) { self.rejectsClosedPorts = rejectsClosedPorts }

  /// Returns the table with the elements of each address, or no table if they are nil.
  package func table(for entries: [IPAddress: Set<PingElement>]?) -> RuleTable<
    IPAddress, Set<PingElement>
  > {
    var layout = TableLayout(name: Self.name)
    guard let entries else { return RuleTable(layout: layout) }
    let (rules, kinds) = (rules, setKinds)
    layout.sets = sets
    layout.chains = chains.map { chain in
      .init(
        chain.name, hook: chain.hook, rules.filter { $0.chain == chain.name }.map(\.expressions))
    }
    return RuleTable(layout: layout, entries: entries, renewalInterval: Self.renewalInterval) {
      address, elements in
      elements.map(Self.setElement).filter { kinds.contains($0.0) }.map {
        TableElement($1, in: $0.name(address.family))
      }
    }
  }

  /// Returns the addresses in the kernel's table, which a previous speaker process may have left behind.
  static func readAddresses(from socket: borrowing NetfilterSocket) -> Set<IPAddress> {
    var addresses: Set<IPAddress> = []
    for family in AddressFamily.allCases {
      let keys = (try? socket.keys(of: SetKind.addresses.name(family), in: name)) ?? []
      addresses.formUnion(keys.compactMap { IPAddress(bytes: $0) })
    }
    return addresses
  }

  /// Returns one line for each element in the kernel, such as `ports4: 192.0.2.1 protocol 6 port 80`.
  static func listElements(from socket: borrowing NetfilterSocket) -> [String] {
    var lines: [String] = []
    for family in AddressFamily.allCases {
      for kind in SetKind.allCases {
        for key in (try? socket.keys(of: kind.name(family), in: name)) ?? [] {
          guard let address = IPAddress(bytes: Array(key.prefix(family.byteWidth))) else {
            continue
          }
          let rest = Array(key.dropFirst(family.byteWidth))
          let detail =
            kind == .ports && rest.count == 8
            ? " protocol \(rest[0]) port \(Int(rest[4]) << 8 | Int(rest[5]))"
            : IPAddress(bytes: rest).map { " in the range starting at \($0)" } ?? ""
          lines.append("\(kind.name(family)): \(address)\(detail)")
        }
      }
    }
    return lines.sorted()
  }

  // MARK: Sets

  private enum SetKind: String, CaseIterable {
    /// `ports`, `restricted` and `sources` hold exceptions to the reject rules, so they expire last.
    case ports, restricted, sources, echo, addresses

    func name(_ family: AddressFamily) -> String { rawValue + (family == .ipv4 ? "4" : "6") }

    var timeout: Duration {
      switch self {
      case .ports, .restricted, .sources: .seconds(90)
      case .echo, .addresses: .seconds(60)
      }
    }
  }

  private var setKinds: [SetKind] {
    SetKind.allCases.filter { rejectsClosedPorts || ($0 != .ports && $0 != .sources) }
  }

  private var sets: [NetfilterSet] {
    setKinds.flatMap { kind in
      AddressFamily.allCases.map { family in
        let address = NetfilterSet.KeyField.address(family)
        let key: [NetfilterSet.KeyField] =
          switch kind {
          case .ports: [address, .transportProtocol, .port]
          case .sources: [address, address]
          case .restricted, .echo, .addresses: [address]
          }
        return NetfilterSet(
          name: kind.name(family), keyFields: key, timeout: kind.timeout,
          hasIntervals: kind == .sources)
      }
    }
  }

  private static func setElement(for element: PingElement) -> (SetKind, NetfilterElement) {
    let key = element.address.bytes
    switch element {
    case .address: return (.addresses, NetfilterElement(key))
    case .echo: return (.echo, NetfilterElement(key))
    case .restricted: return (.restricted, NetfilterElement(key))
    case .port(_, let port): return (.ports, NetfilterElement(key + port.keyFields))
    case .source(_, let block):
      return (.sources, NetfilterElement(key + block.first.bytes, through: key + block.last.bytes))
    }
  }

  // MARK: Chains

  private enum Chain: String {
    case filterEcho = "filter-echo"
    case dropEcho = "drop-echo"
    case redirectEcho = "redirect-echo"
    case filterPorts = "filter-ports"
    case reject = "reject-connection"
  }

  private var chains: [NetfilterChain] {
    var chains = [
      NetfilterChain(name: Chain.dropEcho.rawValue), NetfilterChain(name: Chain.reject.rawValue),
    ]
    for hookPoint in Self.hookPoints {
      for (chain, kind, priority) in [
        (Chain.filterEcho, NetfilterChain.Hook.Kind.filter, Int32(-150)),
        (.redirectEcho, .nat, -105),
        (.filterPorts, .filter, -95),
      ] {
        chains.append(
          NetfilterChain(
            name: Self.chainName(chain, at: hookPoint),
            hook: .init(kind, hookPoint, priority: priority)))
      }
    }
    return chains
  }

  private static let hookPoints: [NetfilterChain.Hook.Point] = [.prerouting, .output]

  private static func chainName(_ chain: Chain, at hookPoint: NetfilterChain.Hook.Point) -> String {
    hookPoint == .prerouting ? chain.rawValue : "\(chain.rawValue)-own"
  }

  // MARK: Rules

  private typealias Rule = (chain: String, expressions: [NetfilterExpression])

  private var rules: [Rule] {
    var rules: [Rule] = []
    for hookPoint in Self.hookPoints {
      func add(_ expressions: [NetfilterExpression], to chain: Chain) {
        rules.append((Self.chainName(chain, at: hookPoint), expressions))
      }
      for family in AddressFamily.allCases {
        let echo = NetfilterExpression.isEchoRequest(family)
        let isAnnounced = matchDestination(in: .addresses, family)
        add(echo + isAnnounced + [.verdict(.jump(chain: Chain.dropEcho.rawValue))], to: .filterEcho)
        add(echo + matchDestination(in: .echo, family) + [.redirect], to: .redirectEcho)
        guard rejectsClosedPorts else { continue }
        let isNew = NetfilterExpression.isNewConnection + NetfilterExpression.matchFamily(family)
        let rejectClosedPort =
          NetfilterExpression.loadDestinationAndPort(family) + [
            .lookup(set: SetKind.ports.name(family), isContained: false),
            .verdict(.goto(chain: Chain.reject.rawValue)),
          ]
        add(isNew + isAnnounced + rejectClosedPort, to: .filterPorts)
      }
    }
    return rules + dropEchoRules + (rejectsClosedPorts ? rejectRules : [])
  }

  /// The rules that drop unwanted echo requests.
  private var dropEchoRules: [Rule] {
    var rules = [NetfilterExpression.isLocalDestination + [.verdict(.return)]]
    for family in AddressFamily.allCases {
      let isFamily = NetfilterExpression.matchFamily(family)
      let hasNoEndpoint = matchDestination(in: .echo, family, isContained: false)
      rules.append(isFamily + hasNoEndpoint + [.verdict(.drop)])
      rules.append(isFamily + matchExcludedSource(family) + [.verdict(.drop)])
    }
    return rules.map { (Chain.dropEcho.rawValue, $0) }
  }

  private var rejectRules: [Rule] {
    var rules = [NetfilterExpression.isLocalDestination + [.verdict(.return)]]
    for family in AddressFamily.allCases {
      let isFamily = NetfilterExpression.matchFamily(family)
      rules.append(isFamily + matchExcludedSource(family) + [.verdict(.return)])
    }
    rules.append(NetfilterExpression.isSYN + [.reject(.tcpReset)])
    rules.append([.load(.transportProtocol), .compare([17]), .reject(.portUnreachable)])
    return rules.map { (Chain.reject.rawValue, $0) }
  }

  /// Matches packets whose destination is in a set, or is not in it if `isContained` is false.
  private func matchDestination(
    in kind: SetKind, _ family: AddressFamily, isContained: Bool = true
  ) -> [NetfilterExpression] {
    [
      .load(.destination(family)), .lookup(set: kind.name(family), isContained: isContained),
    ]
  }

  /// Matches packets from sources that none of the Services on the destination address allows.
  private func matchExcludedSource(_ family: AddressFamily) -> [NetfilterExpression] {
    matchDestination(in: .restricted, family)
      + (rejectsClosedPorts
        ? [
          .load(.destination(family)), .load(.source(family), at: family.byteWidth),
          .lookup(set: SetKind.sources.name(family), isContained: false),
        ] : [])
  }
}

extension HostPort {
  /// The protocol and the port, as the fields of a concatenated key.
  var keyFields: [UInt8] { [transport.rawValue, 0, 0, 0] + number.keyField }
}

extension UInt16 {
  /// The number as a field of a concatenated key.
  var keyField: [UInt8] { [UInt8(self >> 8), UInt8(truncatingIfNeeded: self), 0, 0] }
}

extension AddressFamily {
  fileprivate var byteWidth: Int { bitWidth / 8 }
}

extension NetfilterExpression {
  /// Matches echo requests: ICMP type 8 (RFC 792) or ICMPv6 type 128 (RFC 4443 section 4.1).
  fileprivate static func isEchoRequest(_ family: AddressFamily) -> [Self] {
    matchFamily(family) + [
      .load(.transportProtocol), .compare([family == .ipv4 ? 1 : 58]),
      .load(.transportHeader(offset: 0, length: 1)), .compare([family == .ipv4 ? 8 : 128]),
    ]
  }

  /// Matches the conntrack state "new", which is bit 3 (NF_CT_STATE_BIT).
  static var isNewConnection: [Self] { hasBits(1 << 3, in: .connectionState) }

  /// Matches the conntrack state "invalid" (NF_CT_STATE_INVALID_BIT).
  static var isInvalidConnection: [Self] { hasBits(1 << 0, in: .connectionState) }

  /// Matches if a 4-byte property has any of the bits.
  static func hasBits(_ bits: UInt32, in property: Property) -> [Self] {
    [
      .load(property), .mask([UInt8](hostOrder: bits)),
      .compare([UInt8](hostOrder: UInt32(0)), isEqual: false),
    ]
  }

  /// Matches packets whose destination is a local address (RTN_LOCAL).
  fileprivate static var isLocalDestination: [Self] {
    [.load(.destinationAddressType), .compare([UInt8](hostOrder: UInt32(2)))]
  }

  /// Matches TCP packets that have SYN set and ACK, RST and FIN clear. The conntrack state is not sufficient, because
  /// conntrack also classifies mid-stream packets of untracked connections as new.
  fileprivate static var isSYN: [Self] {
    [
      .load(.transportProtocol), .compare([6]), .load(.transportHeader(offset: 13, length: 1)),
      .mask([0x17]), .compare([0x02]),
    ]
  }
}
